//! Prints the debug messages of a run to stderr, in virtual time, if `RUST_LOG` asks for them.

use aftermath_streams::world::narrator;
use std::fmt;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::{FilterExt, ParseError, filter_fn};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;
use tracing_subscriber::prelude::*;

/// Prints milliseconds of virtual time, and a number that counts messages.
struct VirtualTime;

impl FormatTime for VirtualTime {
    fn format_time(&self, w: &mut Writer<'_>) -> fmt::Result {
        let (now, number) = narrator::clock();
        write!(w, "{:>12.6} ms {number:>6}", now as f64 / 1e6)
    }
}

#[derive(Debug, thiserror::Error)]
#[error("RUST_LOG is `{wanted}`: {error}")]
pub struct NoFilter {
    wanted: String,
    error: ParseError,
}

/// Does `something`, and prints its debug messages if `RUST_LOG` asks for any.
///
/// # Errors
///
/// When `RUST_LOG` is not a list of filters.
pub fn with_debug_log<T>(colour: bool, something: impl FnOnce() -> T) -> Result<T, NoFilter> {
    let wanted = std::env::var(EnvFilter::DEFAULT_ENV).unwrap_or_default();
    if wanted.is_empty() {
        return Ok(something());
    }
    let filter = EnvFilter::builder().parse(&wanted);
    let filter = filter.map_err(|error| NoFilter { wanted, error })?;
    // Messages of other crates have no virtual time.
    let ours = filter_fn(|metadata| metadata.target() == "aftermath");
    let layer = tracing_subscriber::fmt::layer()
        .with_timer(VirtualTime)
        .with_target(false)
        .with_ansi(colour)
        .with_writer(std::io::stderr)
        // A closed stderr would otherwise cause messages about itself.
        .log_internal_errors(false);
    let subscriber = tracing_subscriber::registry().with(layer.with_filter(filter.and(ours)));
    narrator::reset_clock();
    Ok(tracing::subscriber::with_default(subscriber, something))
}
