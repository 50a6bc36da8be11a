//! Inputs that append each message to a file, as one line.

use crate::connector::{Connector, Context, SendError, cannot_take};
use crate::files::SHARED_PREFIX;
use aftermath_core::application::{Destination, Message};
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Opens a file such as `$RUN/in/orders.jsonl` at its end, and creates it if it is missing.
///
/// # Errors
/// If the shared folder cannot be written.
pub fn open_input_file(file: &str, shared_folder: &Path) -> io::Result<File> {
    let path = shared_folder.join(file.trim_start_matches(SHARED_PREFIX));
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    File::options().create(true).append(true).open(path)
}

pub struct Appender {
    shared_folder: PathBuf,
}

impl Appender {
    pub fn new(context: &Context) -> Appender {
        Appender { shared_folder: context.shared_folder.clone() }
    }
}

impl Connector for Appender {
    fn send(&mut self, destination: &Destination, message: &Message) -> Result<(), SendError> {
        let Destination::File(name) = destination else {
            return Err(cannot_take(destination));
        };
        let cannot_open = |error| SendError::NotDelivered(format!("cannot open {name}: {error}"));
        // It is opened for each message, because the application may move it away to take it.
        let mut file = open_input_file(name, &self.shared_folder).map_err(cannot_open)?;
        // One call writes the whole line, so that no reader sees a part of it.
        let line = format!("{}\n", message.body.trim_end_matches('\n'));
        Ok(file.write_all(line.as_bytes())?)
    }
}
