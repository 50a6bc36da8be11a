//! Inputs that append each message to a file, as one line.

use crate::connector::{Connector, Context, SendError, cannot_take};
use crate::files::SHARED_PREFIX;
use aftermath_core::application::{Destination, Message};
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::PathBuf;

pub struct Appender {
    path: PathBuf,
}

impl Appender {
    /// `file` starts with `$RUN/`.
    pub fn new(file: &str, context: &Context) -> Appender {
        Appender { path: context.shared_folder.join(file.trim_start_matches(SHARED_PREFIX)) }
    }

    /// The file is opened for each message, because the application may move it away to take it.
    fn open(&self) -> io::Result<File> {
        self.path.parent().map_or(Ok(()), fs::create_dir_all)?;
        File::options().create(true).append(true).open(&self.path)
    }
}

impl Connector for Appender {
    /// Creates the file, so that the application can wait at its end.
    fn ping(&mut self) -> io::Result<()> {
        self.open().map(drop)
    }

    fn send(&mut self, destination: &Destination, message: &Message) -> Result<(), SendError> {
        let Destination::File(name) = destination else {
            return Err(cannot_take(destination));
        };
        let cannot_open = |error| SendError::NotDelivered(format!("cannot open {name}: {error}"));
        let mut file = self.open().map_err(cannot_open)?;
        // One call writes the whole line, so that no reader sees a part of it.
        let line = format!("{}\n", message.body.trim_end_matches('\n'));
        Ok(file.write_all(line.as_bytes())?)
    }
}
