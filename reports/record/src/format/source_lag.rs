//! How far a stream job fell behind its input.

use crate::format::time::Time;
use serde::{Deserialize, Serialize};

/// The peak of what a Kafka user calls consumer lag, measured in the run with its faults. A job
/// that rolls back has to read its inputs again, so they count as waiting again.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SourceLag {
    /// The longest time for which an input waited to be processed. It is a lower bound if the lag
    /// was still growing when the stream ended.
    pub peak: Time,
    /// The most inputs that waited at once. It is a lower bound if `peak` is one.
    pub peak_backlog: u64,
}
