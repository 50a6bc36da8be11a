//! The differences from a baseline that come from measuring, and not from the program.
//!
//! | the runs | what varies | what a check makes of it |
//! |---|---|---|
//! | poll the outputs of an application | a time, by one poll | a change, but no regression |
//! | charge computing | every time, cost and count of repeated rows | nothing, within the noise and the speed of the machine |
//! | charge computing near the capacity of the job | a time, by any factor | inconclusive, if a time differs by more |
//! | leave much work untimed | the CPU time of that work | compared only after another change |

use super::Row;
use super::nature::Nature;
use super::value::{HASHES, MEAN, PROBE, Value, quantity};
use aftermath_core::application::Application;
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::Record;
use aftermath_record::summary::noise;
use aftermath_scenario::config::AnyCase;

/// A count of rows may also differ by this many, because a fault comes a little earlier or later.
const ROWS: u64 = 2;

/// From this utilisation on, a job counts as saturated, %. A backlog drains with the spare capacity,
/// so here a tenth more CPU time makes that take two thirds longer.
const SATURATED_PERCENT: u64 = 80;

/// What is known of the runs that were just made. No baseline stores it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Noise {
    poll_ns: u64,
    is_charged: bool,
    /// The CPU time that the cores of a node offer between two inputs, if computing is charged.
    capacity_ns: Option<u64>,
    /// Whether the input ended before a stepped fault had met the longest recovery.
    pub is_cut_short: bool,
}

impl Noise {
    pub fn of(case: AnyCase, records: &[&Record]) -> Noise {
        let application = case.application();
        Noise {
            poll_ns: application.map_or(0, Application::shortest_poll_ns),
            is_charged: records.iter().any(|record| record.is_charged()),
            capacity_ns: capacity_ns(case),
            is_cut_short: records.iter().any(|record| record.conditions.input_too_short),
        }
    }

    /// Whether the same program may have given both values.
    pub(super) fn hides(self, name: &str, [old, new]: [&Value; 2], machines: Machines) -> bool {
        if !self.is_charged {
            return false;
        }
        let nature = Nature::of(name);
        if HASHES.contains(&name) || nature == Nature::Derived {
            return true;
        }
        let (Some(old), Some(new)) = (exact(old), exact(new)) else { return false };
        let is_time = quantity(name).is_some_and(Quantity::is_time);
        let old = if is_time { machines.nearest(old, new) } else { old };
        let allowed = noise::of_baseline(old.min(new));
        match (nature, quantity(name)) {
            (_, Some(quantity)) if is_polled(quantity) => {
                old.abs_diff(new) <= allowed + self.poll_ns
            }
            // It is of the reference run, whose machine may have had another speed.
            (_, Some(Quantity::CpuPerInput)) => old.abs_diff(new) <= 3 * allowed,
            // Whether there is any harm is no matter of degree, but a mean is rounded.
            (Nature::Harm, _) if old.min(new) == 0 && !name.starts_with(MEAN) => false,
            (Nature::Harm, _) => old.abs_diff(new) <= allowed + ROWS,
            (Nature::Scope, _) => false,
            _ => old.abs_diff(new) <= allowed,
        }
    }

    /// Whether noise in the CPU time can change the time with this name by any factor. That is so if
    /// the baseline's work saturates either machine, and the work itself has not changed.
    pub(super) fn is_amplified(
        self,
        name: &str,
        cpu_per_input: [&Value; 2],
        machines: Machines,
    ) -> bool {
        let (Some(capacity_ns), Some(old_ns)) = (self.capacity_ns, exact(cpu_per_input[0])) else {
            return false;
        };
        let on_slower_ns = machines.nearest(old_ns, u64::MAX);
        quantity(name).is_some_and(is_polled)
            && on_slower_ns >= capacity_ns / 100 * SATURATED_PERCENT
            && self.hides(Quantity::CpuPerInput.name(), cpu_per_input, machines)
    }

    /// Whether two times are no more than one poll apart.
    pub(super) fn is_one_poll(self, name: &str, old: &Value, new: &Value) -> bool {
        let (Some(old), Some(new)) = (exact(old), exact(new)) else { return false };
        // A poll itself takes a little time.
        quantity(name).is_some_and(is_polled) && old.abs_diff(new) <= self.poll_ns / 10 * 11
    }
}

/// `None` also if all inputs come at once: their times are then proportional to the CPU time.
fn capacity_ns(case: AnyCase) -> Option<u64> {
    let cores = u64::from(case.cluster()?.computing?.cores);
    // A flow counts as one input.
    let messages = case.application()?.load().iter();
    let inputs = messages.filter(|it| it.flow.as_ref().is_none_or(|part| part.position == 0));
    let due_ns: Vec<u64> = inputs.map(|input| input.due_ns).collect();
    let span_ns = due_ns.iter().max()? - due_ns.iter().min()?;
    (span_ns > 0).then(|| span_ns / (due_ns.len() as u64 - 1) * cores)
}

/// The speeds of the machines of a run and of its baseline, as the times of the same work.
#[derive(Clone, Copy)]
pub(super) struct Machines {
    old_ns: u64,
    new_ns: u64,
}

impl Machines {
    /// Takes each row with the place of the run in it.
    pub(super) fn of(old: (&Row, usize), new: (&Row, usize)) -> Machines {
        let probe_ns = |(row, at): (&Row, usize)| exact(&row.values.get(PROBE)?[at]);
        match (probe_ns(old), probe_ns(new)) {
            (Some(old_ns @ 1..), Some(new_ns @ 1..)) => Machines { old_ns, new_ns },
            _ => Machines { old_ns: 1, new_ns: 1 },
        }
    }

    /// Of the times that `old` may have become on the new machine, the nearest to `new`. It stays if all
    /// of it was waiting, and changes with the speed if all was work.
    fn nearest(self, old: u64, new: u64) -> u64 {
        let scaled = u128::from(old) * u128::from(self.new_ns) / u128::from(self.old_ns);
        let scaled = u64::try_from(scaled).unwrap_or(u64::MAX);
        new.clamp(old.min(scaled), old.max(scaled))
    }

    /// Says so if the speeds differ by so much that a real change could pass for that.
    pub(super) fn warning(self) -> Option<String> {
        let ratio = self.new_ns as f64 / self.old_ns as f64;
        (!(0.6..=1.6).contains(&ratio)).then(|| {
            format!(
                "work takes {ratio:.1} times as long as on the machine of the baseline, and times may \
                 differ by as much; bless on this machine to compare them closely"
            )
        })
    }
}

/// Whether the untimed work of a recovery has grown by more than another machine could explain.
/// `old_recovery` is the recovery time beside `old`.
pub(super) fn has_grown(old: &Value, new: &Value, old_recovery: Option<&Value>) -> bool {
    let least_ns = noise::least_untimed_ns(old_recovery.and_then(exact).unwrap_or(0));
    let old_ns = exact(old).unwrap_or(least_ns);
    exact(new).is_some_and(|new_ns| new_ns > 2 * old_ns)
}

fn is_polled(quantity: Quantity) -> bool {
    matches!(quantity, Quantity::Stopped | Quantity::NormalAgain | Quantity::RowLatency)
}

fn exact(value: &Value) -> Option<u64> {
    value.number().and_then(Number::exact)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;
    const CHARGED: Noise = Noise {
        poll_ns: 50 * MS,
        is_charged: true,
        capacity_ns: Some(100 * MS),
        is_cut_short: false,
    };
    const ALIKE: Machines = Machines { old_ns: 100, new_ns: 100 };

    fn value(number: u64) -> Value {
        Value::Number(Number::Exactly(number))
    }

    #[test]
    fn a_slower_machine_explains_a_longer_time_and_nothing_else() {
        let hides =
            |name, old, new, machines| CHARGED.hides(name, [&value(old), &value(new)], machines);
        let slower = Machines { old_ns: 100, new_ns: 140 };
        assert!(hides("output.normal_again", 1_700 * MS, 2_100 * MS, ALIKE));
        assert!(!hides("output.normal_again", 1_700 * MS, 2_300 * MS, ALIKE));
        assert!(hides("output.normal_again", 1_700 * MS, 2_300 * MS, slower));
        assert!(!hides("output.normal_again", 1_700 * MS, 3_100 * MS, slower));
        assert!(!hides("output.normal_again", 1_700 * MS, 1_200 * MS, slower));
        assert!(!hides("overhead.saved_bytes_per_input", 1_000, 1_400, slower));
        assert!(hides("duplicates", 20, 23, ALIKE) && !hides("duplicates", 0, 1, ALIKE));
    }

    #[test]
    fn only_the_times_of_a_saturated_job_with_the_same_work_cannot_be_compared() {
        let is_amplified = |name, old_ms, new_ms, machines| {
            CHARGED.is_amplified(name, [&value(old_ms * MS), &value(new_ms * MS)], machines)
        };
        let slower = Machines { old_ns: 100, new_ns: 250 };
        assert!(is_amplified("overhead.row_latency", 91, 104, ALIKE));
        assert!(is_amplified("mean.output.normal_again", 37, 93, slower));
        assert!(!is_amplified("output.normal_again", 37, 40, ALIKE));
        assert!(!is_amplified("output.normal_again", 60, 95, ALIKE));
        assert!(!is_amplified("output.normal_again", 91, 200, ALIKE));
        assert!(!is_amplified("duplicates", 91, 104, ALIKE));
    }

    #[test]
    fn without_charges_nothing_is_hidden_but_one_poll_is_known() {
        let free = Noise { is_charged: false, ..CHARGED };
        let [old, later, much_later] = [901, 951, 1_001].map(|ms| value(ms * MS));
        assert!(!free.hides("output.stopped", [&old, &later], ALIKE));
        assert!(free.is_one_poll("outputs.rows.output.stopped", &old, &later));
        assert!(!free.is_one_poll("output.stopped", &old, &much_later));
        assert!(!Noise::default().is_one_poll("output.stopped", &old, &later));
    }
}
