//! TLS in a build without the feature `https`, where no stand-in speaks it.

use crate::net::Stream;
use std::io::{self, ErrorKind};
use std::net::TcpStream;
use std::path::Path;

/// # Errors
/// Always.
pub fn issue(_names: &[String], _folder: &Path) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}

pub enum Acceptor {}

impl Acceptor {
    pub(crate) fn load(_folder: &Path) -> io::Result<Acceptor> {
        Err(ErrorKind::Unsupported.into())
    }

    pub(crate) fn accept(&self, _socket: TcpStream) -> io::Result<Box<dyn Stream>> {
        match *self {}
    }
}

pub struct Decryption;

impl Decryption {
    pub fn new(_folder: &Path) -> Decryption {
        Decryption
    }

    pub fn plain_text(&mut self, _is_from_client: bool, _bytes: &[u8]) -> Option<Vec<u8>> {
        None
    }
}
