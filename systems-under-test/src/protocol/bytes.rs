//! Encoded values, for messages between machines and for storage.

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::fmt::{Debug, Formatter};
use std::ops::Deref;
use std::rc::Rc;

/// An encoded value. A clone shares the bytes.
#[derive(Clone, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct Bytes(Rc<[u8]>);

impl Bytes {
    /// The bytes for which an encoder has room at its start. Most messages and states fit, so their
    /// buffer never has to grow.
    pub(crate) const ENCODER_ROOM: usize = 1_024;

    /// Encodes a value; decode with [`decode`].
    pub fn encode<T: Serialize>(value: &T) -> Bytes {
        let mut bytes = Vec::with_capacity(Bytes::ENCODER_ROOM);
        postcard::to_extend(value, &mut bytes).expect("plain data always encodes");
        Bytes(bytes.into())
    }
}

/// Wraps bytes in an encoding other than that of [`Bytes::encode`].
impl From<Vec<u8>> for Bytes {
    fn from(bytes: Vec<u8>) -> Bytes {
        Bytes(bytes.into())
    }
}

impl Deref for Bytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0
    }
}

/// Prints the length and a checksum (FNV-1a), so traces stay short and still show differences.
impl Debug for Bytes {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        let sum = self
            .iter()
            .fold(0x811c_9dc5u32, |sum, byte| (sum ^ u32::from(*byte)).wrapping_mul(0x0100_0193));
        write!(f, "{} bytes #{sum:08x}", self.len())
    }
}

/// Reverses [`Bytes::encode`].
///
/// # Panics
/// If the bytes encode another type, which is a bug in the strategy.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> T {
    postcard::from_bytes(bytes).expect("the bytes must encode the type that is decoded")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_shown_by_number_and_checksum() {
        // The checksums of nothing and of "a" that are published with the algorithm.
        assert_eq!(format!("{:?}", Bytes::default()), "0 bytes #811c9dc5");
        assert_eq!(format!("{:?}", Bytes::from(b"a".to_vec())), "1 bytes #e40c292c");
        assert_eq!(Bytes::encode(&b'a'), Bytes::from(b"a".to_vec()));
        let numbers: Vec<u16> = (0..1000).collect();
        let bytes = Bytes::encode(&numbers);
        assert!(format!("{bytes:?}").len() < 32);
        assert_eq!(decode::<Vec<u16>>(&bytes), numbers);
    }
}
