//! Tells the loops over the runs of one seed that the user has interrupted.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, LazyLock};

/// Set by the command line when the user interrupts. The further runs of a seed then do not start, and
/// its unit counts as not begun.
pub static INTERRUPTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
