//! Draws one change to the outputs of a run, from a fixed seed.

use proptest::sample::select;
use proptest::test_runner::{Config, RngSeed, TestRunner};

#[derive(Clone, Copy, Debug)]
pub enum Tamper {
    Drop,
    Repeat,
    Alter,
    Invent,
}

/// Calls `check` so many times, with a change and the index of one of so many outputs.
pub fn for_any_tampering(cases: u32, outputs: usize, check: impl Fn(Tamper, usize)) {
    let config = Config {
        cases,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..Config::default()
    };
    let kinds = select(&[Tamper::Drop, Tamper::Repeat, Tamper::Alter, Tamper::Invent][..]);
    let result = TestRunner::new(config).run(&(kinds, 0..outputs), |(tamper, at)| {
        check(tamper, at);
        Ok(())
    });
    result.unwrap_or_else(|failure| panic!("{failure}"));
}
