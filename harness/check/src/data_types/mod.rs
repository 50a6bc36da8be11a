//! One file for each data type.

pub(crate) mod bank;
pub(crate) mod counter;
pub(crate) mod log;
pub(crate) mod queue;
pub(crate) mod set;
pub(crate) mod unique_ids;
