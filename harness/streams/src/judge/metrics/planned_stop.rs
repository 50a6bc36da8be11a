//! Measures the downtime and the recovery time of the stop for a rescaling.
//!
//! The reference run is rescaled too, so it cannot say when outputs are due. They are due after the
//! lag that was usual before the savepoint, or with the commit that would have come next. From
//! there on the stop is [measured like a fault](aftermath_judge::disruption), so a stop that ends
//! before the next commit has no downtime.
//!
//! The new instances may have another usual lag than the old ones. So an output is late only if it
//! was caught in the stop, or queued behind one that was.

use super::routes::{RouteNumbers, instances_on};
use crate::world::run::RunLog;
use aftermath_judge::disruption::Account;
use aftermath_judge::lag::{COMMIT_TOLERANCE, lag, lag_with_longest_commit};
use aftermath_judge::lateness::{ExpectedOutput, Fate, FaultSpan};
use aftermath_judge::ledger::Ledger;
use aftermath_record::record::{LAG_MARGIN, PlannedStop, Time};
use aftermath_systems::protocol::Nanos;

/// Returns `None` if the job was not stopped for a rescaling.
pub fn planned_stop(run: &RunLog, reference: &RunLog, ledger: &Ledger) -> Option<PlannedStop> {
    let span = stop_span(run)?;
    let usual = UsualLag::of(reference)?;
    let mut outputs = Vec::new();
    for (expected, first_copy, fate) in ledger.fates() {
        let is_concerned = match fate {
            Fate::Arrived(at) => at > span.from,
            Fate::Pending => true,
            // Only a fault loses outputs, and they count for that fault.
            Fate::Lost => false,
        };
        if is_concerned {
            outputs.push((first_copy.unwrap_or(expected), fate));
        }
    }
    outputs.sort_by_key(|(output, _)| output.scheduled);
    let mut routes = RouteNumbers::default();
    let route_of: Vec<usize> =
        outputs.iter().map(|(output, _)| routes.number(output.route)).collect();
    let account = Account {
        count: outputs.len(),
        nth: Box::new(|nth| {
            let (output, fate) = outputs[nth];
            usual.expect(output.scheduled, span.from, route_of[nth], fate)
        }),
        others: Vec::new(),
        parts: instances_on(&run.plan.systems, &routes),
        replacements: Vec::new(),
        period: 0,
        is_probed: false,
        is_drained: false,
        length: run.length_ns,
    };
    Some(PlannedStop {
        at_ns: span.from,
        running_again: match span.replaced {
            Some(resumed) => Time::Ns(resumed - span.from),
            None => Time::MoreThanNs(run.length_ns - span.from),
        },
        disruption: account.disruptions(&[span])[0],
    })
}

/// The time from the savepoint until the job resumed. Savepoints that failed earlier do not count.
pub(super) fn stop_span(run: &RunLog) -> Option<FaultSpan> {
    let resumed = times_of_mark(run, "rescaled").first().copied();
    let answered = resumed.unwrap_or(Nanos::MAX);
    let from = times_of_mark(run, "savepoint").into_iter().rfind(|at| *at <= answered)?;
    Some(FaultSpan { from, answered, replaced: resumed })
}

/// When the coordinators of the rescaled operator set this mark, ns, in ascending order.
fn times_of_mark(run: &RunLog, name: &str) -> Vec<Nanos> {
    let systems = &run.plan.systems;
    let Some(rescale) = systems.rescale else { return Vec::new() };
    let coordinators = systems.coordinators(systems.operator(rescale.operator).instances[0]);
    let marks = coordinators.iter().flat_map(|node| &run.nodes[node.index()].log.marks);
    let mut times: Vec<Nanos> =
        marks.filter(|mark| mark.name == name).map(|mark| mark.at).collect();
    times.sort_unstable();
    times
}

/// The lag of outputs that no stop delays. All times are lengths, ns.
struct UsualLag {
    /// The median lag. If outputs wait for commits, the time from a checkpoint to its commit.
    typical: Nanos,
    /// The longest lag that is not late.
    limit: Nanos,
    /// The time between two commits; `None` if outputs wait for none.
    commit_every: Option<Nanos>,
}

impl UsualLag {
    /// Returns `None` if the reference run has no outputs.
    fn of(reference: &RunLog) -> Option<UsualLag> {
        let plan = &reference.plan;
        let interval = plan.systems.settings.interval;
        let stop = stop_span(reference);
        let savepoint = stop.map_or(Nanos::MAX, |span| span.from);
        let resumed = stop.map_or(Nanos::MAX, |span| span.answered);
        let outputs = &reference.deliveries;
        // An output that waited for the stop is no example, even if its input came before.
        let earlier =
            outputs.iter().filter(|output| output.scheduled < savepoint && output.at < resumed);
        let margin = LAG_MARGIN + plan.longest_jitter_ns();
        if outputs.first()?.transaction_age_ms > 0 {
            let lags = earlier.map(|output| lag_with_longest_commit(output, interval));
            let before = lags.fold(interval, Nanos::max);
            let slowest = before.max(last_wait_for_a_commit(reference, savepoint).unwrap_or(0));
            return Some(UsualLag {
                typical: before - interval,
                limit: slowest + margin + interval / COMMIT_TOLERANCE + plan.tick_ns,
                commit_every: Some(interval),
            });
        }
        let mut lags: Vec<Nanos> =
            earlier.filter(|output| output.at <= savepoint).map(lag).collect();
        if lags.is_empty() {
            lags.extend(outputs.iter().map(lag).min());
        }
        lags.sort_unstable();
        Some(UsualLag {
            typical: lags[lags.len() / 2],
            limit: lags.last()? + margin,
            commit_every: None,
        })
    }

    /// Works out when an output would have arrived without the stop that began at `savepoint`.
    fn expect(
        &self,
        scheduled: Nanos,
        savepoint: Nanos,
        route: usize,
        fate: Fate,
    ) -> ExpectedOutput {
        // The savepoint takes the place of a checkpoint, so the next ones follow at the interval.
        // An output that just missed it is due with the first of them.
        let ready = match self.commit_every {
            Some(interval) => {
                savepoint + scheduled.saturating_sub(savepoint).max(1).next_multiple_of(interval)
            }
            None => scheduled,
        };
        let deadline = scheduled + self.limit;
        ExpectedOutput {
            route,
            scheduled,
            due: ready + self.typical,
            own_deadline: deadline,
            route_deadline: deadline,
            global_deadline: Nanos::MAX,
            fate,
        }
    }
}

/// How long the first output of the last transaction waited for its commit, ns. Fewer instances
/// have larger checkpoints, so this wait can be longer than any before the savepoint.
fn last_wait_for_a_commit(reference: &RunLog, savepoint: Nanos) -> Option<Nanos> {
    let committed = *times_of_mark(reference, "checkpoint-complete").last()?;
    let triggers = times_of_mark(reference, "checkpoint-triggered");
    let opened = triggers.into_iter().filter(|at| *at < committed).nth_back(1)?;
    (opened > savepoint).then(|| committed - opened)
}
