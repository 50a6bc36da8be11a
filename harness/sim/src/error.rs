//! The error of the methods that do not panic.

use std::fmt;

/// Why a scenario cannot run, or why its results do not pass. It prints the message with which
/// [`Scenario::run`](crate::Scenario::run) or [`Results::assert_held`](crate::Results::assert_held)
/// would panic.
///
/// ```
/// # use aftermath_sim as aftermath;
/// let error = aftermath::Scenario::load("missing.toml").try_run().unwrap_err();
/// assert!(error.to_string().contains("there is no such file"));
/// ```
#[derive(Clone)]
pub struct Error(pub(crate) String);

impl Error {
    #[track_caller]
    pub(crate) fn panic(self) -> ! {
        panic!("{self}")
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A test or a `main` that returns an error prints this form, and the message has several lines.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Error {}
