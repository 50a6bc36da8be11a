//! The state of an operator as bytes, for checkpoints and for copies on other replicas.

use crate::protocol::Bytes;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

/// Operator state, or the changes of it, encoded; with the size it has in the modelled system.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// Our own encoding.
    pub bytes: Bytes,
    /// How many keyed entries it holds; the plan says how many bytes one is.
    pub entries: u64,
}

/// How much of a state is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Extent {
    /// Everything.
    Whole,
    /// The changes since the state was last written.
    Changes,
}

/// A part of an operator's state, such as a table of counts.
pub trait StatePart {
    /// Writes the part, or its changes since it was last written.
    fn write(&mut self, extent: Extent, to: &mut StateWriter);

    /// Replaces the part, or applies changes of it.
    fn read(&mut self, extent: Extent, from: &mut StateReader);

    /// Adds the entries of a whole part whose keys `keep` accepts.
    ///
    /// # Panics
    /// When the part is not a table by key: see [`Operator::is_split_by_key`].
    ///
    /// [`Operator::is_split_by_key`]: super::Operator::is_split_by_key
    fn read_keys(&mut self, _keep: &dyn Fn(u32) -> bool, _from: &mut StateReader) {
        unreachable!("only tables are split by key");
    }
}

/// A plain value is always written whole, and it counts as no entry.
impl<T: Serialize + DeserializeOwned> StatePart for T {
    fn write(&mut self, _extent: Extent, to: &mut StateWriter) {
        to.write(self, 0);
    }

    fn read(&mut self, _extent: Extent, from: &mut StateReader) {
        *self = from.read();
    }
}

/// Collects the parts of a state.
#[derive(Default)]
pub struct StateWriter {
    bytes: Vec<u8>,
    entries: usize,
}

impl StateWriter {
    /// Appends a value that holds `entries` keyed entries.
    pub fn write<T: Serialize + ?Sized>(&mut self, value: &T, entries: usize) {
        postcard::to_extend(value, &mut self.bytes).expect("plain data always encodes");
        self.entries += entries;
    }
}

/// Returns the values of a state in the order in which they were written.
pub struct StateReader<'a>(&'a [u8]);

impl StateReader<'_> {
    /// The next value.
    ///
    /// # Panics
    /// When the bytes are another operator's: our own bug.
    pub fn read<T: DeserializeOwned>(&mut self) -> T {
        let (value, rest) = postcard::take_from_bytes(self.0).expect("the state of this operator");
        self.0 = rest;
        value
    }
}

impl State {
    pub(super) fn write(parts: Vec<&mut dyn StatePart>, extent: Extent) -> State {
        let mut writer = StateWriter { bytes: Vec::with_capacity(Bytes::ENCODER_ROOM), entries: 0 };
        parts.into_iter().for_each(|part| part.write(extent, &mut writer));
        State { bytes: writer.bytes.into(), entries: writer.entries as u64 }
    }

    pub(super) fn read_keys(&self, parts: Vec<&mut dyn StatePart>, keep: &dyn Fn(u32) -> bool) {
        let mut reader = StateReader(&self.bytes);
        parts.into_iter().for_each(|part| part.read_keys(keep, &mut reader));
    }

    pub(super) fn read(&self, parts: Vec<&mut dyn StatePart>, extent: Extent) {
        let mut reader = StateReader(&self.bytes);
        parts.into_iter().for_each(|part| part.read(extent, &mut reader));
    }
}
