//! A connection to a database that is kept open between requests, and the ways in which a request
//! can fail.

use crate::connector::SendError;
use crate::net;
use aftermath_core::servers::Server;
use std::io::{self, BufReader};
use std::net::TcpStream;
use std::time::Duration;

/// A connection whose reads are buffered.
pub type Connection = BufReader<TcpStream>;

/// Logs in on a new connection.
pub type LogIn = fn(&mut Connection, &Server) -> Result<(), SendError>;

/// Connects when it is first used, and again after an error.
pub struct Session {
    host: String,
    pub server: Server,
    pub timeout: Duration,
    log_in: LogIn,
    connection: Option<Connection>,
}

impl Session {
    pub fn new(host: &str, server: &Server, timeout: Duration, log_in: LogIn) -> Session {
        let host = host.to_string();
        Session { host, server: server.clone(), timeout, log_in, connection: None }
    }

    /// A further session with the same login.
    pub fn in_database(&self, name: &str) -> Session {
        let server = Server { database: name.to_string(), ..self.server.clone() };
        Session::new(&self.host, &server, self.timeout, self.log_in)
    }

    /// Makes a request. Any error closes the connection, since it may leave a transaction open or a
    /// reply unread.
    pub fn request<T>(
        &mut self,
        exchange: impl FnOnce(&mut Connection) -> Result<T, SendError>,
    ) -> Result<T, SendError> {
        let mut connection = match self.connection.take() {
            Some(connection) if !net::is_stale(&connection) => connection,
            _ => self.open().map_err(|error| SendError::NotDelivered(error.to_string()))?,
        };
        let reply = exchange(&mut connection)?;
        self.connection = Some(connection);
        Ok(reply)
    }

    /// Gives up the connection, so that the next request has a new one.
    pub fn detach(&mut self) -> Option<Connection> {
        self.connection.take()
    }

    fn open(&self) -> Result<Connection, SendError> {
        let mut connection =
            BufReader::new(net::connect(&self.host, self.server.port, self.timeout)?);
        (self.log_in)(&mut connection, &self.server)?;
        Ok(connection)
    }
}

/// A socket that fails during a request leaves its outcome unknown.
impl From<io::Error> for SendError {
    fn from(error: io::Error) -> SendError {
        SendError::Unknown(net::explained(error).to_string())
    }
}
