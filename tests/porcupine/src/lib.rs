//! Checks of `aftermath-check` that need another checker, public data or a clock.
//!
//! ```sh
//! cargo test --release                # agreement with porcupine-rs
//! cargo run --release                 # the benchmarks
//! AFTERMATH_HISTORIES=DIR cargo test --release -- --ignored    # histories with known verdicts
//! ```

pub mod random;
pub mod reference;

#[cfg(test)]
mod tests;

use aftermath_check::{Budget, Model, Operation, Rules, Verdict, check};

/// Our verdict, with the default rules and budget.
pub fn verdict(model: Model, history: &[Operation]) -> Verdict {
    check(model, Rules::default(), Budget::default(), history).verdict
}
