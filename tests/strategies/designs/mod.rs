//! Designs: a job under one strategy and one sink, judged against all of its failures.

mod any_machine;
mod month;
mod nuisances;
mod picks;

use crate::support::{campaign, parse};
use aftermath_core::seed::{Draw, Seed};
use aftermath_record::record::Record;

const MS: u64 = 1_000_000;

/// A join, whose copies the total behind it drops. Nothing drops those of the total.
const BILLING: &str = "
    seeds = '0..1'
    input = { generated = { tuples = 900, keys = 50 }, rate_per_s = 200 }
    source.watermark_every = '100ms'
    sink.reads = 'every-write'
    pipeline.capacity_per_s = { pair = 600, total = 600 }
    pipeline.operators.orders = { kind = 'source' }
    pipeline.operators.payments = { kind = 'source' }
    pipeline.operators.pair = { kind = 'join', from = ['orders', 'payments'], window = '500ms' }
    pipeline.operators.total = { kind = 'sum', from = 'pair' }
    pipeline.operators.bills = { kind = 'sink', from = 'total' }
";

fn records(text: &str) -> Vec<Record> {
    campaign(&parse(text, "design.toml")).records
}

/// The choices from which a seed makes a job.
struct Dice(Draw);

impl Dice {
    fn new(seed: u64) -> Dice {
        Dice(Seed(seed).stream("tests/designs"))
    }

    fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.0.below(choices.len() as u64) as usize]
    }
}
