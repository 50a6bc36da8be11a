//! In the place of clients that are left out of this program. Scenarios can name their engines, and
//! are told how to build the clients in before anything runs.

use super::engine::{Client, Count, Delivery, Message};
use aftermath_core::Options;
use std::io;

/// There is none.
pub enum Connection {}

impl Client for Connection {
    const IS_BUILT_IN: bool = false;

    async fn connect(_: u16, _: &Options) -> io::Result<Connection> {
        Err(io::Error::other("this program is built without the feature `engines`"))
    }

    async fn publish(&mut self, _: &[Message]) -> io::Result<()> {
        match *self {}
    }

    async fn take(&mut self, _: usize) -> io::Result<Vec<Delivery>> {
        match *self {}
    }

    async fn acknowledge(&mut self, _: &[Delivery]) -> io::Result<Vec<bool>> {
        match *self {}
    }

    async fn count(&mut self) -> io::Result<Count> {
        match *self {}
    }
}
