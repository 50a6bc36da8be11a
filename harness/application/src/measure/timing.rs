//! Prepares one output of an application for the measurement of
//! [downtime and recovery time](aftermath_judge::disruption).
//!
//! Each new row or value of the plain reference run is due when it arrived there. Its route is its
//! key, so a partition without an owner shows although the other partitions go on. The rows of the
//! probe are left out, because each run sends that at another time.

use aftermath_core::application::cells::is_beside;
use aftermath_core::application::{OutputLog, Row, View};
use aftermath_core::workload::Recorded;
use aftermath_judge::disruption::Account;
use aftermath_judge::lateness::{ExpectedOutput, Fate, FaultSpan};
use aftermath_record::record::{Fault, Time};
use aftermath_record::words::step_run::OVERLAP;
use aftermath_systems::protocol::Nanos;
use std::collections::{BTreeMap, BTreeSet};

/// One output in a run and in the plain reference run.
pub struct OutputTiming<'a> {
    pub view: &'a View,
    /// The index of the output.
    pub number: usize,
    /// The time between two polls while the output changes.
    pub period_ns: Nanos,
    pub run: &'a Recorded,
    pub plain: &'a Recorded,
    /// Whether missing rows may still come.
    pub is_pending: bool,
}

/// The times of one output for one fault.
#[derive(Clone, Copy, Default)]
pub struct OutputTimes {
    pub downtime: Time,
    pub recovery: Time,
}

/// A row as one read showed it for the first time.
struct Arrival {
    at_ns: Nanos,
    row: Row,
}

impl OutputTiming<'_> {
    /// The times for each of these faults, which are in the order of their starts.
    pub fn measure(&self, faults: &[Fault]) -> Vec<OutputTimes> {
        let spans: Vec<FaultSpan> = faults.iter().map(span).collect();
        let (expected, account) = self.account();
        let disruptions = account.disruptions(&spans);
        // If the last rows that were due never came, no row shows when the outage ended.
        let ends_in_loss = expected.last().is_some_and(|row| row.fate == Fate::Lost);
        let mut times = Vec::new();
        for (fault, disruption) in faults.iter().zip(disruptions) {
            // The inputs wait for an overlap, so their rows are late although nothing is down.
            if fault.kind == OVERLAP {
                times.push(OutputTimes::default());
                continue;
            }
            // That no row was late says nothing if none was due.
            let was_due = expected.iter().any(|row| row.due >= fault.at_ns + self.period_ns);
            let or_zero = |time| if time == Time::None && was_due { Time::Ns(0) } else { time };
            let downtime = or_zero(disruption.downtime);
            let recovery = or_zero(disruption.recovery_time);
            times.push(if ends_in_loss && downtime.at_least_ns() > Some(0) {
                OutputTimes {
                    downtime: as_lower_bound(downtime),
                    recovery: as_lower_bound(recovery),
                }
            } else {
                OutputTimes { downtime, recovery }
            });
        }
        times
    }

    /// The longest time between two reads of which the second showed new rows.
    pub fn resolution_ns(&self) -> Nanos {
        let changes = self.log(self.run).changes.iter();
        changes.map(|change| change.gap_ns).fold(self.period_ns, Nanos::max)
    }

    fn log<'r>(&self, run: &'r Recorded) -> &'r OutputLog {
        &run.application.outputs[self.number]
    }

    /// When the output of the judged run first changed from a poll before this instant on.
    fn next_change_ns(&self, from_ns: Nanos) -> Option<Nanos> {
        let mut times = self.log(self.run).changes.iter().map(|change| change.at_ns);
        times.find(|at_ns| at_ns + self.period_ns > from_ns)
    }

    fn arrivals(&self, run: &Recorded) -> BTreeMap<Row, Vec<Arrival>> {
        let mut by_key: BTreeMap<Row, Vec<Arrival>> = BTreeMap::new();
        for change in self.log(run).changes.iter().filter(|change| change.at_ns > 0) {
            // One poll may show several updates of a key, and each is an arrival.
            for row in change.rows.chunks(1).flat_map(|row| self.view.reduce(row)) {
                if is_beside(&row) {
                    continue;
                }
                let arrivals = by_key.entry(self.view.key_of(&row)).or_default();
                // A row with a list comes again with each new element, and brings the old ones along.
                let is_known =
                    self.view.unfolds_rows() && arrivals.last().is_some_and(|last| last.row == row);
                if !is_known {
                    arrivals.push(Arrival { at_ns: change.at_ns, row });
                }
            }
        }
        by_key
    }

    fn account(&self) -> (Vec<ExpectedOutput>, Account<'static>) {
        let until_ns = self.plain.application.probe_ns.unwrap_or(self.plain.load_end_ns);
        let batch_ns = self.batch_ns(until_ns);
        let observed = self.arrivals(self.run);
        let normal = self.arrivals(self.plain);
        let missing = if self.is_pending { Fate::Pending } else { Fate::Lost };
        let final_rows = self.view.reduce(&self.log(self.plain).rows);
        let lasting: BTreeSet<Row> = final_rows.iter().map(|row| self.view.key_of(row)).collect();
        let mut sent = self.run.application.sent.iter().zip(&self.plain.application.sent);
        let has_all_inputs = sent
            .all(|(own, normal)| own.acknowledged_ns.is_some() || normal.acknowledged_ns.is_none());
        let mut expected = Vec::new();
        for (route, (key, due)) in normal.iter().enumerate() {
            let observed = observed.get(key).map_or(&[][..], Vec::as_slice);
            let exact = exact_arrivals(due, observed);
            // Without some input, a sum has other values for good, and those show no time.
            let came =
                if has_all_inputs { with_skipped_values(due, observed, &exact) } else { exact };
            for (arrival, at_ns) in due.iter().zip(came).filter(|(due, _)| due.at_ns <= until_ns) {
                // A row that does not stay, such as a count so far, may come and go between two polls.
                let is_transient = !lasting.contains(key);
                let at_ns = if at_ns.is_none() && is_transient {
                    self.next_change_ns(arrival.at_ns)
                } else {
                    at_ns
                };
                // The polls of two runs are up to one period apart, and each takes some time.
                let own_deadline = arrival.at_ns + self.period_ns * 3 / 2;
                expected.push(ExpectedOutput {
                    route,
                    scheduled: arrival.at_ns.saturating_sub(batch_ns + self.period_ns),
                    due: arrival.at_ns,
                    own_deadline,
                    route_deadline: own_deadline + batch_ns,
                    global_deadline: own_deadline + batch_ns,
                    fate: at_ns.map_or(missing, Fate::Arrived),
                });
            }
        }
        expected.sort_by_key(|row| row.due);
        let whole_output = normal.len();
        let rows = expected.clone();
        let account = Account {
            count: rows.len(),
            nth: Box::new(move |nth| rows[nth]),
            others: Vec::new(),
            parts: (0..normal.len()).map(|key| vec![key, whole_output]).collect(),
            replacements: Vec::new(),
            period: self.input_gap_ns(),
            is_probed: false,
            is_drained: true,
            length: self.run.length_ns,
        };
        (expected, account)
    }

    /// The shortest time between two inputs of the plain run.
    fn input_gap_ns(&self) -> Nanos {
        let history = &self.plain.history;
        let gaps = history.windows(2).map(|pair| pair[1].invoked_ns - pair[0].invoked_ns);
        gaps.min().unwrap_or(0)
    }

    /// For how long a row may wait for a batch, a commit or a poll of the application without any
    /// fault. A restart shifts the phase of those, and that makes no row late.
    fn batch_ns(&self, until_ns: Nanos) -> Nanos {
        let times = self.log(self.plain).changes.iter().map(|change| change.at_ns);
        let times = times.filter(|at_ns| (1..=until_ns).contains(at_ns));
        let mut previous_ns = self.plain.history.first().map_or(0, |input| input.invoked_ns);
        let mut longest_ns = 0;
        for at_ns in times {
            // Only the inputs since the last rows can have waited.
            let mut inputs = self.plain.history.iter().map(|input| input.invoked_ns);
            let oldest_ns = inputs.find(|invoked_ns| (previous_ns..at_ns).contains(invoked_ns));
            longest_ns = longest_ns.max(at_ns.saturating_sub(oldest_ns.unwrap_or(previous_ns)));
            previous_ns = at_ns;
        }
        longest_ns
    }
}

pub fn as_lower_bound(time: Time) -> Time {
    time.at_least_ns().map_or(Time::None, Time::MoreThanNs)
}

fn span(fault: &Fault) -> FaultSpan {
    FaultSpan { from: fault.at_ns, answered: fault.healed_ns, replaced: Some(fault.healed_ns) }
}

/// When each of the due values of one key arrived, if it did.
fn exact_arrivals(due: &[Arrival], observed: &[Arrival]) -> Vec<Option<Nanos>> {
    let mut times = vec![None; due.len()];
    let mut places: BTreeMap<&Row, Vec<usize>> = BTreeMap::new();
    for (place, value) in due.iter().enumerate() {
        places.entry(&value.row).or_default().push(place);
    }
    let mut next = 0;
    for arrival in observed {
        let Some(places) = places.get(&arrival.row) else { continue };
        if let Some(place) = places.get(places.partition_point(|place| *place < next)) {
            times[*place] = Some(arrival.at_ns);
            next = place + 1;
        }
    }
    times
}

/// A value that never shows, as in another batch or after a wrong sum, arrives with a later one, or
/// with the key's first other value from its due time on.
fn with_skipped_values(
    due: &[Arrival],
    observed: &[Arrival],
    exact: &[Option<Nanos>],
) -> Vec<Option<Nanos>> {
    let values = BTreeSet::from_iter(due.iter().map(|value| &value.row));
    let others = observed.iter().filter(|arrival| !values.contains(&arrival.row));
    let others = BTreeSet::from_iter(others.map(|arrival| arrival.at_ns));
    let mut times = exact.to_vec();
    let mut later = None;
    for (time, value) in times.iter_mut().zip(due).rev() {
        later = time.or(later);
        let other = others.range(value.at_ns..).next().copied();
        *time = time.or_else(|| later.into_iter().chain(other).min());
    }
    times
}
