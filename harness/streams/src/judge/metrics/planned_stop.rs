//! Measures the downtime and the recovery time of the stop for a rescaling.
//!
//! The reference run is rescaled too, so it cannot say when outputs are due. They are due after the
//! lag that was usual before the savepoint, or with the commit that would have come next. From
//! there on the stop is [measured like a fault](aftermath_judge::disruption), so a stop that ends
//! before the next commit has no downtime.
//!
//! The new instances may have another usual lag than the old ones. So an output is late only if it
//! was caught in the stop, or queued behind one that was, and the recovery ends
//! [with the backlog](aftermath_judge::settling). A job is often rescaled because it is overloaded,
//! so a backlog from before the savepoint is not usual: it has to be worked off too.

use super::arbitrary::{is_repeatable, merge, processed_inputs, without_downtime};
use super::routes::{RouteNumbers, instances_on};
use super::settling::{Noise, Slack, has_drained, settling};
use crate::world::run::RunLog;
use aftermath_judge::disruption::Account;
use aftermath_judge::lag::{COMMIT_TOLERANCE, lag, lag_with_longest_commit};
use aftermath_judge::lateness::{ExpectedOutput, Fate, FaultSpan};
use aftermath_judge::ledger::Ledger;
use aftermath_judge::outputs::Delivery;
use aftermath_judge::settling::Settled;
use aftermath_record::record::{LAG_MARGIN, PlannedStop, Time};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeMap;

/// The measurements of the stop for a rescaling.
#[derive(Clone, Copy)]
pub struct MeasuredStop {
    pub times: PlannedStop,
    /// The lasting rise of the lag, ns.
    pub latency_rise: Option<Nanos>,
    /// Whether the job had a backlog at some time before the savepoint.
    pub had_backlog: bool,
}

/// An output or an input that the stop may have delayed.
#[derive(Clone, Copy)]
struct Concerned {
    route: usize,
    scheduled: Nanos,
    /// Its lag with the worst luck with commits, ns.
    lag: Nanos,
    fate: Fate,
}

/// Returns `None` if the job was not stopped for a rescaling.
pub fn planned_stop(run: &RunLog, reference: &RunLog, ledger: &Ledger) -> Option<MeasuredStop> {
    let span = stop_span(run)?;
    let systems = &run.plan.systems;
    let slack = Slack::of(&run.plan);
    let usual = UsualLag::of(reference, slack)?;
    let mut routes = RouteNumbers::default();
    let mut outputs = Vec::new();
    for (expected, first_copy, fate) in ledger.fates() {
        let is_concerned = match fate {
            Fate::Arrived(at) => at > span.from,
            Fate::Pending => true,
            // Only a fault loses outputs, and they count for that fault.
            Fate::Lost => false,
        };
        if is_concerned {
            let output = first_copy.unwrap_or(expected);
            outputs.push(Concerned {
                route: routes.number(output.route),
                scheduled: output.scheduled,
                lag: lag_with_longest_commit(output, systems.settings.interval),
                fate,
            });
        }
    }
    let mut settled = measure(run, span, &usual, outputs, instances_on(systems, &routes));
    if !is_repeatable(systems) {
        merge(&mut settled, of_inputs(run, span, slack));
    }
    let times = PlannedStop {
        at_ns: span.from,
        running_again: match span.replaced {
            Some(resumed) => Time::Ns(resumed - span.from),
            None => Time::MoreThanNs(run.length_ns - span.from),
        },
        disruption: settled.disruptions[0],
    };
    let latency_rise =
        settled.latency_rise.and_then(|rise| usual.rise_over_slowest_route(rise, reference));
    Some(MeasuredStop { times, latency_rise, had_backlog: usual.had_backlog })
}

/// The recovery of [arbitrary operators](super::arbitrary), whose outputs show no backlog.
fn of_inputs(run: &RunLog, span: FaultSpan, slack: Slack) -> Settled {
    let by_instance = processed_inputs(run);
    let mut inputs = Vec::new();
    for (route, of_instance) in by_instance.iter().enumerate() {
        for input in of_instance.iter().filter(|input| input.at > span.from) {
            let fate = Fate::Arrived(input.at);
            inputs.push(Concerned { route, scheduled: input.scheduled, lag: input.lag, fate });
        }
    }
    let least = by_instance.iter().flatten().map(|input| input.lag).min().unwrap_or(0);
    let margin = LAG_MARGIN + run.plan.longest_jitter_ns();
    let usual = UsualLag {
        typical: least,
        limit: least + slack.buffers + margin,
        margin,
        commit_every: None,
        had_backlog: false,
    };
    let parts = (0..by_instance.len()).map(|instance| vec![instance]).collect();
    let disruption = measure(run, span, &usual, inputs, parts).disruptions[0];
    Settled { disruptions: vec![without_downtime(disruption)], latency_rise: None }
}

/// `parts` has the instances on each route.
fn measure(
    run: &RunLog,
    span: FaultSpan,
    usual: &UsualLag,
    mut concerned: Vec<Concerned>,
    parts: Vec<Vec<usize>>,
) -> Settled {
    concerned.sort_by_key(|output| output.scheduled);
    let slack = Slack::of(&run.plan);
    // The results of windows are too far apart to queue behind each other. So a route has a backlog
    // until one of its later outputs shows none.
    let mut behind_until = vec![Nanos::MAX; parts.len()];
    for output in concerned.iter().rev() {
        if output.scheduled > span.answered
            && output.fate != Fate::Pending
            && output.lag <= usual.limit + slack.ripple
        {
            behind_until[output.route] = output.scheduled;
        }
    }
    let account = Account {
        count: concerned.len(),
        nth: Box::new(|nth| {
            let Concerned { route, scheduled, fate, .. } = concerned[nth];
            let mut expected = usual.expect(scheduled, span.from, route, fate);
            if scheduled < behind_until[route] {
                expected.global_deadline = expected.route_deadline;
            }
            expected
        }),
        others: Vec::new(),
        parts,
        replacements: Vec::new(),
        period: 0,
        is_probed: false,
        is_drained: false,
        length: run.length_ns,
    };
    let usual_lag = usual.typical + usual.commit_every.unwrap_or(0);
    let extra_lag = |nth: usize| concerned[nth].lag.saturating_sub(usual_lag);
    settling(run, vec![span], slack, usual.margin, &Noise::default()).measure(
        &account,
        &[span],
        &extra_lag,
    )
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
    /// Two lags that differ by no more than this are the same.
    margin: Nanos,
    /// Whether lags from before the savepoint were left out, because they show a backlog.
    had_backlog: bool,
}

impl UsualLag {
    /// Returns `None` if the reference run has no outputs.
    fn of(reference: &RunLog, slack: Slack) -> Option<UsualLag> {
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
            let margin = margin + interval / COMMIT_TOLERANCE + plan.tick_ns;
            let lags = earlier.map(|output| lag_with_longest_commit(output, interval));
            let worst = lags.clone().fold(interval, Nanos::max);
            // The first transaction may be shorter than an interval.
            let least = lags.filter(|lag| *lag >= interval).min().unwrap_or(interval);
            // Checkpoints also take longer as the state grows, which is no backlog.
            let had_backlog = worst > least + slack.ripple + interval / 4;
            let before = if had_backlog { least } else { worst };
            // A barrier that waits behind a backlog makes its checkpoint slow.
            let keeps_up = has_drained(reference).iter().all(|has_drained| *has_drained);
            let after = if keeps_up { last_wait_for_a_commit(reference, savepoint) } else { None };
            return Some(UsualLag {
                typical: before - interval,
                limit: before.max(after.unwrap_or(0)) + margin,
                commit_every: Some(interval),
                margin,
                had_backlog,
            });
        }
        let mut lags: Vec<Nanos> =
            earlier.filter(|output| output.at <= savepoint).map(lag).collect();
        if lags.is_empty() {
            lags.extend(outputs.iter().map(lag).min());
        }
        lags.sort_unstable();
        let least = lag_without_queues(outputs);
        let is_backlog = |lag: Nanos| lag > least + slack.ripple + margin;
        let median = lags[lags.len() / 2];
        let worst = *lags.last()?;
        let typical = if is_backlog(median) { least } else { median };
        let had_backlog = is_backlog(worst);
        let limit = if had_backlog { typical.max(least + slack.buffers) } else { worst };
        Some(UsualLag { typical, limit: limit + margin, commit_every: None, margin, had_backlog })
    }

    /// Turns a rise over the typical lag into one over the median of the route that was slowest before
    /// the savepoint, ns. A route that was always slower than the others has not risen, and a job
    /// that was behind has no earlier latency to compare with.
    fn rise_over_slowest_route(&self, rise: Nanos, reference: &RunLog) -> Option<Nanos> {
        if self.had_backlog {
            return None;
        }
        if self.commit_every.is_some() {
            return Some(rise);
        }
        let savepoint = stop_span(reference)?.from;
        let mut by_route: BTreeMap<_, Vec<Nanos>> = BTreeMap::new();
        for output in reference.deliveries.iter().take_while(|output| output.at <= savepoint) {
            by_route.entry(output.route).or_default().push(lag(output));
        }
        let medians = by_route.into_values().map(|mut lags| {
            lags.sort_unstable();
            lags[lags.len() / 2]
        });
        (self.typical + rise).checked_sub(medians.max()?).filter(|rise| *rise > self.margin)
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

/// The least lag at the sink where that is longest, ns.
fn lag_without_queues(outputs: &[Delivery]) -> Nanos {
    let mut by_sink = BTreeMap::new();
    for output in outputs {
        let least = by_sink.entry(output.route.sink).or_insert(Nanos::MAX);
        *least = lag(output).min(*least);
    }
    by_sink.into_values().max().unwrap_or(0)
}

/// How long the first output of the last transaction waited for its commit, ns. Fewer instances
/// have larger checkpoints, so this wait can be longer than any before the savepoint.
fn last_wait_for_a_commit(reference: &RunLog, savepoint: Nanos) -> Option<Nanos> {
    let committed = *times_of_mark(reference, "checkpoint-complete").last()?;
    let triggers = times_of_mark(reference, "checkpoint-triggered");
    let opened = triggers.into_iter().filter(|at| *at < committed).nth_back(1)?;
    (opened > savepoint).then(|| committed - opened)
}
