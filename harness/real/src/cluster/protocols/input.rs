//! The unread bytes of one direction, in bounded memory, and the fields of a binary message.

/// Only this many bytes of a frame are kept, and no line may be longer.
pub const KEPT: usize = 64 * 1024;

/// Why parsing cannot go on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stop {
    /// More bytes are needed.
    Incomplete,
    /// The bytes are encrypted, belong to another protocol or make no sense.
    Unknown,
}

/// The bytes of one direction that have not been parsed yet.
#[derive(Default)]
pub struct Input {
    buffer: Vec<u8>,
    /// Number of bytes at the start of `buffer` that have been parsed.
    parsed: usize,
    /// Number of bytes that were dropped from the middle of the frame that is arriving.
    dropped: usize,
    /// The length of the frame that is arriving.
    awaited: usize,
}

impl Input {
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.drain(..self.parsed);
        self.parsed = 0;
        self.buffer.extend_from_slice(bytes);
    }

    pub fn unread(&self) -> &[u8] {
        &self.buffer[self.parsed..]
    }

    pub fn is_empty(&self) -> bool {
        self.unread().is_empty()
    }

    /// Returns the next `N` bytes without consuming them.
    pub fn peek<const N: usize>(&self) -> Result<[u8; N], Stop> {
        self.unread().first_chunk().copied().ok_or(Stop::Incomplete)
    }

    /// Consumes a frame of `length` bytes once it is whole, and returns its first [`KEPT`] bytes.
    pub fn frame(&mut self, length: usize) -> Result<&[u8], Stop> {
        // Bytes from the other direction may have changed what the protocol expects.
        if self.dropped > 0 && length != self.awaited {
            return Err(Stop::Unknown);
        }
        self.awaited = length;
        let start = self.parsed;
        let available = self.unread().len();
        let needed = length - self.dropped;
        if available < needed {
            self.dropped += available.saturating_sub(KEPT);
            self.buffer.truncate(start + KEPT);
            return Err(Stop::Incomplete);
        }
        self.parsed += needed;
        self.dropped = 0;
        Ok(&self.buffer[start..start + length.min(KEPT)])
    }

    /// Returns the next line, with its line break, without consuming it.
    pub fn peek_line(&self) -> Result<&[u8], Stop> {
        let unread = self.unread();
        match unread.iter().take(KEPT).position(|&byte| byte == b'\n') {
            Some(end) => Ok(&unread[..=end]),
            None if unread.len() >= KEPT => Err(Stop::Unknown),
            None => Err(Stop::Incomplete),
        }
    }

    /// Consumes the next line, and returns it without the white space at its end.
    pub fn line(&mut self) -> Result<String, Stop> {
        let length = self.peek_line()?.len();
        Ok(lossy(self.frame(length)?.trim_ascii_end()))
    }

    /// Consumes everything up to the end of `marker`.
    pub fn skip_past(&mut self, marker: &[u8]) -> Result<(), Stop> {
        if let Some(start) = find(self.unread(), marker) {
            self.parsed += start + marker.len();
            return Ok(());
        }
        self.parsed += self.unread().len().saturating_sub(marker.len());
        Err(Stop::Incomplete)
    }

    /// Consumes everything that has arrived.
    pub fn skip_all(&mut self) {
        self.parsed = self.buffer.len();
    }
}

/// The rest of a whole frame, with big-endian numbers. Reading past its end is [`Stop::Unknown`].
#[derive(Clone, Copy)]
pub struct Fields<'a>(pub &'a [u8]);

impl<'a> Fields<'a> {
    pub fn bytes(&mut self, length: usize) -> Result<&'a [u8], Stop> {
        let (bytes, rest) = self.0.split_at_checked(length).ok_or(Stop::Unknown)?;
        self.0 = rest;
        Ok(bytes)
    }

    pub fn array<const N: usize>(&mut self) -> Result<[u8; N], Stop> {
        let (array, rest) = self.0.split_first_chunk().ok_or(Stop::Unknown)?;
        self.0 = rest;
        Ok(*array)
    }

    pub fn u8(&mut self) -> Result<u8, Stop> {
        self.array().map(u8::from_be_bytes)
    }

    pub fn u16(&mut self) -> Result<u16, Stop> {
        self.array().map(u16::from_be_bytes)
    }

    pub fn u32(&mut self) -> Result<u32, Stop> {
        self.array().map(u32::from_be_bytes)
    }

    pub fn u64(&mut self) -> Result<u64, Stop> {
        self.array().map(u64::from_be_bytes)
    }

    /// Reads text up to a zero byte, or up to the end of a frame that was cut short.
    pub fn c_string(&mut self) -> String {
        let mut parts = self.0.splitn(2, |&byte| byte == 0);
        let text = lossy(parts.next().unwrap_or_default());
        self.0 = parts.next().unwrap_or_default();
        text
    }
}

pub fn lossy(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Returns where `needle`, which must not be empty, first occurs.
pub fn find(bytes: &[u8], needle: &[u8]) -> Option<usize> {
    bytes.windows(needle.len()).position(|window| window == needle)
}

/// Parses a length or a count. It has at most 32 bits, so that sums of lengths cannot overflow.
pub fn decimal(text: &str) -> Result<usize, Stop> {
    text.parse::<u32>().map(|number| number as usize).map_err(|_| Stop::Unknown)
}
