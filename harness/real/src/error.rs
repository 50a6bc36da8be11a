//! Why a run could not be made. A failure of the system under test is never an error: it is part
//! of the result, and the judge finds it there.

use aftermath_core::hosts::RunError;
use std::{fmt, io};

pub type Result<T, E = Error> = std::result::Result<T, E>;

/// The cause of an error, with its message for the user. Neither cause accuses the system under
/// test, so both lead to the same verdict.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Error {
    /// The scenario, its programs or this machine do not allow the run, and the user can change
    /// that. For example, a server is not installed, or a client breaks the protocol.
    Setup(String),
    /// Aftermath's own work has failed. For example, it could not start a subprocess, or its tracer
    /// has missed a system call.
    Harness(String),
}

impl Error {
    /// Puts what was being done before the message, as in "cannot start n1: …". The cause stays.
    pub fn context(self, what: String) -> Error {
        match self {
            Error::Setup(why) => Error::Setup(format!("{what}: {why}")),
            Error::Harness(why) => Error::Harness(format!("{what}: {why}")),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        let (Error::Setup(why) | Error::Harness(why)) = self;
        formatter.write_str(why)
    }
}

impl std::error::Error for Error {}

/// A failed call to the operating system counts as aftermath's own failure, unless the caller knows
/// better.
impl From<io::Error> for Error {
    fn from(error: io::Error) -> Error {
        Error::Harness(error.to_string())
    }
}

impl From<Error> for RunError {
    fn from(error: Error) -> RunError {
        error.to_string().into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn context_keeps_the_cause_and_users_see_only_the_message() {
        let setup = Error::Setup("no file matches".into()).context("cannot inject".into());
        assert_eq!(setup, Error::Setup("cannot inject: no file matches".into()));
        assert_eq!(RunError::from(setup), RunError::from("cannot inject: no file matches"));
        let harness = Error::from(io::Error::other("no memory")).context("cannot start n1".into());
        assert_eq!(harness, Error::Harness("cannot start n1: no memory".into()));
    }
}
