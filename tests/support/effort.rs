//! How much work a test does in each layer of checks.
//!
//! `cargo test` runs every test that is not ignored. The gate runs the ignored ones, in an optimised
//! build. `.ci/wide` runs some of those again with more seeds, which it gives in `AFTERMATH_SEEDS`,
//! and with other seeds each time, from `AFTERMATH_FIRST_SEED` on. Only it runs the ignored tests of a
//! module named `wide`.

use proptest::test_runner::{RngAlgorithm, TestRng};
use std::ops::Range;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effort {
    Quick,
    Gate,
}

impl Effort {
    pub fn pick<T>(self, quick: T, gate: T) -> T {
        match self {
            Effort::Quick => quick,
            Effort::Gate => gate,
        }
    }

    /// The number of seeds in this layer.
    pub fn seeds(self, quick: u64, gate: u64) -> u64 {
        seeds(self.pick(quick, gate))
    }
}

/// The number of seeds of a test: `AFTERMATH_SEEDS` if it is set.
pub fn seeds(default: u64) -> u64 {
    number("AFTERMATH_SEEDS").unwrap_or(default)
}

pub fn first_seed() -> u64 {
    number("AFTERMATH_FIRST_SEED").unwrap_or(0)
}

/// The seeds of a test that must pass with any seeds.
pub fn seed_range(default_count: u64) -> Range<u64> {
    first_seed()..first_seed() + seeds(default_count)
}

/// The randomness of a property test, which depends only on the first seed.
pub fn property_rng() -> TestRng {
    if first_seed() == 0 {
        return TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    }
    TestRng::from_seed(RngAlgorithm::ChaCha, &first_seed().to_le_bytes().repeat(4))
}

/// The number in an environment variable.
pub fn number(variable: &str) -> Option<u64> {
    let text = std::env::var(variable).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{variable} is `{text}`, which is not a number")))
}

/// Makes two tests of a function that takes an [`Effort`]: `NAME::quick`, and the ignored
/// `NAME::gate`.
macro_rules! quick_and_gate {
    ($name:ident) => {
        mod $name {
            use $crate::support::effort::Effort;

            #[test]
            fn quick() {
                super::$name(Effort::Quick);
            }

            #[test]
            #[ignore = "gate"]
            fn gate() {
                super::$name(Effort::Gate);
            }
        }
    };
}
pub(crate) use quick_and_gate;
