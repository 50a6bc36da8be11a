//! What the checkers of several data types share, and the check of leaders, which needs no data type.

pub(crate) mod findings;
mod leaders;
pub(crate) mod linearizable;
pub(crate) mod part;
pub(crate) mod transactions;

pub use leaders::{check_leaders, split_brain_ns};
