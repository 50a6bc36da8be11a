//! The type-erased code of a host.

use aftermath_core::hosts::Exit;
use std::pin::Pin;

pub(crate) type Task = Pin<Box<dyn Future<Output = Result<(), String>>>>;

/// How a process ends whose `main` has this result.
pub(crate) fn outcome(result: Result<(), String>) -> (Exit, String) {
    match result {
        Ok(()) => (Exit::Success, "returned".to_string()),
        Err(why) => (Exit::Error, format!("returned Err({why})")),
    }
}
