//! Expands the records of Kafka and the layers of images.

use flate2::read::MultiGzDecoder;
use lz4_flex::frame::FrameDecoder as Lz4Decoder;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};
use std::io::{self, BufRead, Read};

/// The most bytes of one batch of records.
const BATCH_BYTES_MAX: usize = 256 << 20;

/// Java's clients put this and two version numbers before their blocks of Snappy.
const JAVA_SNAPPY: &[u8] = b"\x82SNAPPY\0";
const JAVA_SNAPPY_HEADER_BYTES: usize = 16;

/// Expands the records of a batch whose attributes name this codec.
pub(crate) fn kafka_records(codec: i16, stored: &[u8]) -> io::Result<Vec<u8>> {
    let reader: Box<dyn Read> = match codec {
        1 => Box::new(MultiGzDecoder::new(stored)),
        2 => return snappy(stored),
        3 => Box::new(Lz4Decoder::new(stored)),
        4 => Box::new(Zstd::new(stored)),
        _ => return Err(io::Error::other(format!("a record has the unknown compression {codec}"))),
    };
    let mut records = Vec::new();
    reader.take(BATCH_BYTES_MAX as u64 + 1).read_to_end(&mut records)?;
    check_size(records.len()).map(|()| records)
}

fn snappy(stored: &[u8]) -> io::Result<Vec<u8>> {
    let mut blocks = vec![stored];
    if stored.starts_with(JAVA_SNAPPY) {
        blocks.clear();
        let mut rest = stored.get(JAVA_SNAPPY_HEADER_BYTES..).unwrap_or_default();
        while let Some((length, after)) = rest.split_first_chunk() {
            let split = after.split_at_checked(u32::from_be_bytes(*length) as usize);
            let (block, after) = split.ok_or(io::ErrorKind::InvalidData)?;
            blocks.push(block);
            rest = after;
        }
    }
    let mut records = Vec::new();
    for block in blocks {
        check_size(records.len() + snap::raw::decompress_len(block)?)?;
        records.extend(snap::raw::Decoder::new().decompress_vec(block)?);
    }
    Ok(records)
}

fn check_size(bytes: usize) -> io::Result<()> {
    if bytes <= BATCH_BYTES_MAX {
        return Ok(());
    }
    Err(io::Error::other(format!("a batch of records expands to over {BATCH_BYTES_MAX} bytes")))
}

/// Reads a stream of zstd. Podman writes a frame for each file, and frames that a reader must skip.
pub struct Zstd<R> {
    stored: R,
    frame: FrameDecoder,
}

impl<R: BufRead> Zstd<R> {
    pub fn new(stored: R) -> Self {
        Zstd { stored, frame: FrameDecoder::new() }
    }

    fn start_frame(&mut self) -> io::Result<()> {
        match self.frame.reset(&mut self.stored) {
            Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                length,
                ..
            })) => io::copy(&mut (&mut self.stored).take(length.into()), &mut io::sink()).map(drop),
            started => started.map_err(io::Error::other),
        }
    }
}

impl<R: BufRead> Read for Zstd<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.frame.can_collect() == 0 {
            if !self.frame.is_finished() {
                let one_block = BlockDecodingStrategy::UptoBlocks(1);
                self.frame.decode_blocks(&mut self.stored, one_block).map_err(io::Error::other)?;
            } else if self.stored.fill_buf()?.is_empty() {
                return Ok(0);
            } else {
                self.start_frame()?;
            }
        }
        self.frame.read(buffer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What the program `zstd` makes of "ab".
    const FRAME: &[u8] = b"\x28\xb5\x2f\xfd\x00\x58\x11\x00\x00ab";

    #[test]
    fn all_frames_of_zstd_are_read_and_a_cut_one_is_an_error() {
        let skipped = b"\x50\x2a\x4d\x18\x03\0\0\0xyz";
        assert_eq!(kafka_records(4, &[FRAME, skipped, FRAME].concat()).unwrap(), b"abab");
        assert!(kafka_records(4, &FRAME[..FRAME.len() - 1]).is_err());
    }

    #[test]
    fn snappy_is_read_with_and_without_the_blocks_of_java() {
        let block = b"\x02\x04ab";
        assert_eq!(kafka_records(2, block).unwrap(), b"ab");
        let length = b"\0\0\0\x04";
        let framed = [JAVA_SNAPPY, b"\0\0\0\x01\0\0\0\x01", length, block, length, block].concat();
        assert_eq!(kafka_records(2, &framed).unwrap(), b"abab");
        assert!(kafka_records(2, &framed[..framed.len() - 1]).is_err());
    }
}
