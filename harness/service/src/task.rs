//! The type-erased code of a host.

use std::pin::Pin;

pub(crate) type Task = Pin<Box<dyn Future<Output = Result<(), String>>>>;
