//! Plans and judges the runs of an application: real programs with inputs and outputs.
//!
//! Nobody tells aftermath what the outputs should be. It learns that from *reference runs*, which
//! have no faults. This crate starts no process and prints nothing: it asks for a run through
//! [`ReferenceRuns`], and gets plain values back.
//!
//! Suppose that a shop stores each order and charges it at a bank, and that it crashes between the
//! two. Order 3 passes through the modules in this order:
//!
//! | module | what it does with order 3 |
//! |---|---|
//! | [`plan`] | sends it at 200 ms, in the run with the crash and in the reference runs |
//! | `expect` | learns that it gives one row in `orders` and one in `charges`, whose `id` is random |
//! | `rows` | finds that the run with the crash has the order, and lacks the charge |
//! | `compare` | sends it never, once and twice without faults, and no such run has these rows |
//! | `explain` | says that the order has had only a part of its effect |
//! | `measure` | finds how late the rows of the other orders came |
//! | `verdict` | records the charge as lost, which breaks the run |
//!
//! A module uses only those above it, except that `expect` builds on `rows`. Apart from
//! these, `guesses` has all that is inferred from names, and [`targets`] finds the places at which a
//! fault such as that crash is worth trying.

mod compare;
mod expect;
mod explain;
mod guesses;
mod measure;
pub mod plan;
mod rows;
pub mod targets;
mod verdict;

pub use expect::discovery::discover;
pub use expect::expectation::ExpectedOutputs;
pub use expect::programs::recognised_servers;
pub use plan::references::{ReferenceRuns, touched_seeds};
pub use verdict::{ApplicationRun, record};
