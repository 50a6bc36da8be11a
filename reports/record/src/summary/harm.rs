//! The numbers that stand beside the outcome of a row.

use crate::format::quantity::Quantity;
use crate::format::record::Status;
use crate::summary::Spread;
use crate::summary::row::Row;
use crate::words::{self, amount, plural};
use serde::Serialize;

/// Each kind of harm with its words and its class.
const KINDS: [(Quantity, &str, &str); 7] = [
    (Quantity::InputsMissing, "missing", "fewer"),
    (Quantity::InputsRepeated, "counted twice", "more"),
    (Quantity::Lost, "lost", "fewer"),
    (Quantity::Pending, "still pending", "more"),
    (Quantity::Duplicates, "duplicated", "more"),
    (Quantity::Wrong, "wrong", "wrong"),
    (Quantity::Unexpected, "unexpected", "wrong"),
];

/// A number of inputs that are missing or count twice, or of outputs that were lost, duplicated or
/// wrong.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Harm {
    /// The mean over the runs that had any: "13,010".
    pub number: String,
    /// "lost", and in how many runs if not in all: "lost, in 3 of 20 runs".
    pub words: String,
    pub class: &'static str,
}

impl Row {
    /// The numbers behind the outcome; none if everything arrived as without the fault. Of real
    /// processes also "0 of 20 runs broken (up to 14 % may still break)".
    pub fn harms(&self) -> Vec<Harm> {
        let harm = |(quantity, fate, class): (Quantity, &str, &'static str)| {
            let (mut number, share) = self.mean_of_harmed(quantity)?;
            let words = self.harm_words(quantity, fate, number == "1");
            if self.is_undercounted(quantity) {
                number.insert_str(0, "at least ");
            }
            Some(Harm { number, words: format!("{words}{share}"), class })
        };
        let held = self.count(Status::Held);
        let is_kept =
            self.is_real() && held > 0 && self.count(Status::Broken) == 0 && !self.is_unproven();
        let kept = is_kept.then(|| {
            let most = most_broken(held);
            let words = format!("of {} broken (up to {most} may still break)", plural(held, "run"));
            Harm { number: "0".to_owned(), words, class: "same" }
        });
        let rejected = self.rejected_share().map(|number| Harm {
            number,
            words: "of inputs rejected".to_owned(),
            class: "none",
        });
        KINDS.into_iter().filter_map(harm).chain(rejected).chain(kept).collect()
    }

    /// The words after the number of a harm. They name outputs only beside a number of inputs.
    fn harm_words(&self, quantity: Quantity, fate: &str, is_one: bool) -> String {
        let s = if is_one { "" } else { "s" };
        match quantity {
            Quantity::InputsMissing | Quantity::InputsRepeated => format!("input{s} {fate}"),
            _ if self.miscounts_inputs() => format!("output{s} {fate}"),
            Quantity::Duplicates => format!("duplicate{s}"),
            _ => fate.to_owned(),
        }
    }

    /// The share of all inputs that were not accepted, if there are any: "34 %".
    pub fn rejected_share(&self) -> Option<String> {
        words::rejected_share(self[Quantity::Refused].total as u64, self.inputs?)
    }

    /// The mean over the runs that had any such outputs, and how many they are if not all: "2.33"
    /// and ", in 3 of 4 runs". A mean over all runs would tell of none of them.
    ///
    /// The runs of a stepped fault stand for unequal times, so their number says nothing. Such a row
    /// has its mean over the whole cycle, and its largest number: "2.33" and ", up to 7".
    pub fn mean_of_harmed(&self, quantity: Quantity) -> Option<(String, String)> {
        let spread = self.reported(quantity);
        if spread.above_zero == 0 {
            return None;
        }
        if self.stepping.is_some() {
            let most = format!(", up to {}", amount(spread.max as f64));
            let most = if spread.min < spread.max { most } else { String::new() };
            return Some((amount(spread.mean()?), most));
        }
        Some((amount(spread.total as f64 / spread.above_zero as f64), share(spread, self.runs)))
    }
}

fn share(spread: &Spread, runs: u64) -> String {
    match spread.above_zero {
        all if all == runs => String::new(),
        some => format!(", in {some} of {}", plural(runs, "run")),
    }
}

/// The share of runs that may break a promise although none of `runs` has: if it were larger, one
/// of them would have broken it with a probability of 95 %. It is rounded up.
pub fn most_broken(runs: u64) -> String {
    let percent = 100.0 * (1.0 - 0.05_f64.powf(1.0 / runs as f64));
    if percent < 10.0 {
        format!("{:.1} %", (percent * 10.0).ceil() / 10.0)
    } else {
        format!("{} %", percent.ceil())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_runs_say_little_about_a_promise() {
        assert_eq!([1, 8, 30, 200].map(most_broken), ["95 %", "32 %", "9.6 %", "1.5 %"]);
    }
}
