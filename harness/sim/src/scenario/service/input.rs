//! The builder's methods for the keys of `[input]`.

use super::super::values::{Keys, duration, list, string};
use super::ServiceScenario;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

impl ServiceScenario {
    /// Sends `number` inputs at `per_s` per second; 1000 and 500 by default. The first is sent
    /// after the [warm-up](Self::warm_up).
    #[must_use]
    pub fn inputs(self, number: u64, per_s: u64) -> ServiceScenario {
        let keys = self.generated.1;
        self.generate(number, keys).rate_per_s(per_s)
    }

    /// The number of distinct keys of generated inputs; 1 by default.
    #[must_use]
    pub fn keys(self, keys: u32) -> ServiceScenario {
        let number = self.generated.0;
        self.generate(number, keys)
    }

    /// Sends `per_s` inputs per second.
    #[must_use]
    pub fn rate_per_s(self, per_s: u64) -> ServiceScenario {
        self.pace("rate_per_s", per_s)
    }

    /// Sends one input per `interval`.
    #[must_use]
    pub fn every(self, interval: Duration) -> ServiceScenario {
        self.pace("every", duration(interval))
    }

    /// Replays recorded inputs at their [timestamps](Self::time_column), `factor` times faster.
    #[must_use]
    pub fn speed(self, factor: u64) -> ServiceScenario {
        self.pace("speed", factor)
    }

    /// Reads the inputs from a CSV or JSON lines file. `key` is the column of their keys.
    #[must_use]
    pub fn recorded(mut self, file: impl AsRef<Path>, key: &str) -> ServiceScenario {
        self.input.remove(&["generated"]);
        self.input().set("recorded", string(&file.as_ref().to_string_lossy()));
        self.input().set("key", string(key));
        self
    }

    /// The column with the values of recorded inputs.
    #[must_use]
    pub fn value_column(mut self, column: &str) -> ServiceScenario {
        self.input().set("value", string(column));
        self
    }

    /// The column with the timestamps of recorded inputs.
    #[must_use]
    pub fn time_column(mut self, column: &str) -> ServiceScenario {
        self.input().set("time", string(column));
        self
    }

    /// Skips and counts recorded rows that cannot be read, instead of failing.
    #[must_use]
    pub fn skip_malformed(mut self) -> ServiceScenario {
        self.input().set("malformed", string("skip"));
        self
    }

    /// Uses only the first rows of a recorded file.
    #[must_use]
    pub fn take(mut self, rows: u64) -> ServiceScenario {
        self.input().set("take", rows);
        self
    }

    /// Keeps only these inputs, at their original instants.
    #[must_use]
    pub fn only(mut self, ranges: impl IntoIterator<Item = Range<u64>>) -> ServiceScenario {
        let ranges = ranges.into_iter().map(|range| string(&format!("{range:?}")));
        self.input().set("only", list(ranges));
        self
    }

    fn input(&mut self) -> &mut Keys {
        self.sets_input = true;
        &mut self.input
    }

    fn generate(mut self, number: u64, keys: u32) -> ServiceScenario {
        self.generated = (number, keys);
        self.input().set("generated", format!("{{ tuples = {number}, keys = {keys} }}"));
        self
    }

    fn pace(mut self, key: &str, value: impl ToString) -> ServiceScenario {
        self.input.remove(&["rate_per_s", "every", "speed"]);
        self.input().set(key, value);
        self
    }
}
