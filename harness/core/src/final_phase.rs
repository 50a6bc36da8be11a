//! The end of a workload, after the faults have healed: a write that shows that the system serves
//! again, and then the final reads. This decides what to do next; a backend performs the calls.
//!
//! Late is not lost, so the reads are repeated while an acknowledged write is missing or the client
//! reports pending work. A write counts as lost only if successful reads missed it for some time.
//! That time starts again when pending work ends, because a read may have waited behind that work, as
//! behind an open transaction. Pending work counts as stuck only if neither its amount nor the reads
//! changed for some time.

use crate::workload::LoadPlan;
use aftermath_check::{Call, DataType, Generator, Model, Operation, Outcome, Value, is_complete};
use aftermath_units::sorting::sort;
use aftermath_units::{MILLISECOND, Nanos};

const FIRST_PAUSE_NS: Nanos = 50 * MILLISECOND;
/// The pause between attempts doubles until it is this fraction of the whole time.
const PAUSES: u64 = 30;

/// What the backend does next.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// Perform this call, add it to the history and pass it to [`FinalPhase::observe`].
    Call(Call),
    /// Ask again at this time.
    WaitUntil(Nanos),
    /// The run is over.
    Done,
}

/// The state of the final phase of one run.
#[derive(Clone, Debug)]
pub struct FinalPhase {
    model: Model,
    deadline_ns: Nanos,
    /// Incomplete reads end once their result has not changed for this long.
    stable_after_ns: Option<Nanos>,
    /// An incomplete result proves a loss once reads this far apart have returned it.
    settled_after_ns: Nanos,
    /// Pending work is stuck once nothing has changed for this long.
    stuck_after_ns: Nanos,
    /// A complete read is repeated once, this much later.
    confirm_after_ns: Option<Nanos>,
    pause_ns: Nanos,
    longest_pause_ns: Nanos,
    not_before_ns: Nanos,
    stage: Stage,
    /// The results of the last finished round of reads.
    previous: Option<Vec<Value>>,
    changed_at_ns: Nanos,
    /// Why the last round proves no loss, although it was incomplete.
    unsettled: Option<&'static str>,
    /// The work that the client reported in the last finished round.
    pending: u64,
    pending_changed_at_ns: Nanos,
    is_stuck: bool,
    has_written: bool,
}

#[derive(Clone, Debug)]
enum Stage {
    Write,
    /// The next round of reads has not started.
    BeforeRound,
    Round {
        calls: Vec<Call>,
        results: Vec<Value>,
        /// The most work that a read of this round has reported.
        pending: u64,
    },
    Done,
}

impl FinalPhase {
    /// A phase that starts at `start_ns` and has the plan's `drain_ns`.
    pub fn new(plan: &LoadPlan, start_ns: Nanos) -> FinalPhase {
        FinalPhase {
            model: plan.workload().model,
            deadline_ns: start_ns.saturating_add(plan.drain_ns),
            stable_after_ns: plan.default_drain.then_some(plan.drain_ns / 3),
            settled_after_ns: plan.drain_ns / 6,
            stuck_after_ns: plan.drain_ns / 3,
            confirm_after_ns: None,
            pause_ns: FIRST_PAUSE_NS,
            longest_pause_ns: (plan.drain_ns / PAUSES).max(FIRST_PAUSE_NS),
            not_before_ns: start_ns,
            stage: Stage::Write,
            previous: None,
            changed_at_ns: start_ns,
            unsettled: None,
            pending: 0,
            pending_changed_at_ns: start_ns,
            is_stuck: false,
            has_written: false,
        }
    }

    /// For virtual time, where waiting is cheap: waits for missing writes until the deadline, and
    /// repeats a complete read after `confirm_after_ns`, to see what a late retry does.
    #[must_use]
    pub fn thorough(self, confirm_after_ns: Nanos) -> FinalPhase {
        FinalPhase { stable_after_ns: None, confirm_after_ns: Some(confirm_after_ns), ..self }
    }

    /// No attempt is repeated after this time. The first write and the first reads are always made.
    /// If those reads come late and are incomplete, it moves by up to a sixth of the whole time.
    pub fn deadline_ns(&self) -> Nanos {
        self.deadline_ns
    }

    /// The next step for `client`. Call this when no operation is in flight.
    pub fn next(
        &mut self,
        now_ns: Nanos,
        client: u64,
        generator: &mut Generator,
        history: &[Operation],
    ) -> Step {
        loop {
            match &mut self.stage {
                Stage::Done => return Step::Done,
                _ if now_ns < self.not_before_ns => return Step::WaitUntil(self.not_before_ns),
                Stage::Write => return Step::Call(generator.recovery_write(client)),
                Stage::BeforeRound => {
                    let calls = generator.final_calls();
                    self.stage = if calls.is_empty() {
                        Stage::Done
                    } else {
                        Stage::Round { calls, results: Vec::new(), pending: 0 }
                    };
                }
                Stage::Round { calls, results, pending } => {
                    if let Some(call) = calls.get(results.len()) {
                        return Step::Call(call.clone());
                    }
                    let results = std::mem::take(results);
                    if std::mem::replace(&mut self.pending, *pending) != *pending {
                        self.pending_changed_at_ns = now_ns;
                    }
                    self.end_round(now_ns, results, is_complete(self.model, history));
                }
            }
        }
    }

    /// Takes the outcome of the last [`Step::Call`], with the work that the client reported as
    /// pending.
    pub fn observe(&mut self, operation: &Operation, pending: u64) {
        let Outcome::Ok(value) = &operation.outcome else {
            return self.retry(operation.completed_ns);
        };
        if let Stage::Round { results, pending: most_pending, .. } = &mut self.stage {
            let mut value = value.clone();
            if let Value::List(values) = &mut value {
                sort(values);
            }
            results.push(value);
            *most_pending = pending.max(*most_pending);
        } else {
            self.has_written = true;
            self.stage = Stage::BeforeRound;
            self.pause_ns = FIRST_PAUSE_NS;
        }
    }

    /// Whether the write has succeeded, which shows that the system serves again.
    pub fn has_written(&self) -> bool {
        self.has_written
    }

    /// The pending work if it has stopped moving, and otherwise 0, for `Recorded::stuck`.
    pub fn stuck(&self) -> u64 {
        if self.is_stuck { self.pending } else { 0 }
    }

    /// The evidence that missing writes may still have come, for `Recorded::pending`.
    pub fn pending(&self) -> Option<String> {
        match self.pending {
            0 => self.unsettled.map(str::to_string),
            1 => Some("the client reported 1 pending item".to_string()),
            items => Some(format!("the client reported {items} pending items")),
        }
    }

    fn end_round(&mut self, now_ns: Nanos, results: Vec<Value>, is_complete: bool) {
        let has_changed = self.previous.as_ref().is_some_and(|previous| {
            // A read that removes what it returns has changed whenever it returns more.
            if DataType::of(self.model).final_read_consumes() {
                results.iter().any(|result| matches!(result, Value::List(new) if !new.is_empty()))
            } else {
                *previous != results
            }
        });
        if has_changed || self.previous.is_none() {
            self.changed_at_ns = now_ns;
        }
        if self.previous.is_none() && !is_complete {
            self.deadline_ns = self.deadline_ns.max(now_ns.saturating_add(self.settled_after_ns));
        }
        let at_rest_ns = now_ns - self.changed_at_ns.max(self.pending_changed_at_ns);
        self.is_stuck = at_rest_ns >= self.stuck_after_ns;
        self.unsettled = if is_complete || at_rest_ns >= self.settled_after_ns {
            None
        } else if self.pending_changed_at_ns > self.changed_at_ns {
            Some("pending work ended only just before the last final read")
        } else if has_changed || now_ns >= self.deadline_ns {
            Some("the final read was still changing")
        } else {
            // This remains only if no later round succeeds.
            Some("the final read lacked values, and failed when it was repeated")
        };
        self.previous = Some(results);
        self.stage = Stage::BeforeRound;
        let is_stable = self.stable_after_ns.is_some_and(|after| at_rest_ns >= after);
        if self.pending > 0 || !(is_complete || is_stable) {
            self.retry(now_ns);
        } else if let Some(after) = self.confirm_after_ns.take() {
            self.resume_after(now_ns, after);
        } else {
            self.stage = Stage::Done;
        }
    }

    fn retry(&mut self, now_ns: Nanos) {
        self.resume_after(now_ns, self.pause_ns);
        self.pause_ns = (2 * self.pause_ns).min(self.longest_pause_ns);
    }

    fn resume_after(&mut self, now_ns: Nanos, pause_ns: Nanos) {
        self.not_before_ns = now_ns.saturating_add(pause_ns).min(self.deadline_ns);
        if now_ns >= self.deadline_ns {
            self.stage = Stage::Done;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workload::{Traffic, Workload};
    use aftermath_check::Rules;

    const SECOND: Nanos = 1000 * MILLISECOND;

    fn phase(default_drain: bool) -> FinalPhase {
        let workload = Workload {
            model: Model::Set,
            rules: Rules::default(),
            isolation: Default::default(),
            rate_per_s: 20,
            reads: false,
            keys: 1,
            single_leader: false,
            idempotent: false,
            consumers: Default::default(),
            length_ns: 0,
            after_ns: 0,
            steady_ppm: 0,
            commit_interval_ns: 0,
            overlap_ppm: None,
            bursts: Vec::new(),
        };
        let plan = LoadPlan {
            follows_steps: false,
            observes_points: false,
            charging: Default::default(),
            variant: String::new(),
            seed: 0,
            traffic: Traffic::Workload(workload),
            start_ns: 0,
            latency_ns: 0,
            faults: Vec::new(),
            timeout_ns: SECOND,
            drain_ns: 30 * SECOND,
            default_drain,
        };
        FinalPhase::new(&plan, 0)
    }

    /// Runs the phase against a set that is down until `up_s`. `read` gives the result of `final`
    /// and the pending work from the time and the added values. Returns the history.
    fn drive(
        phase: &mut FinalPhase,
        up_s: u64,
        read: impl Fn(Nanos, &[Value]) -> (Vec<Value>, u64),
    ) -> Vec<Operation> {
        drive_within(phase, up_s..60, read)
    }

    /// The same for a set that is up only within `up_s`.
    fn drive_within(
        phase: &mut FinalPhase,
        up_s: std::ops::Range<u64>,
        read: impl Fn(Nanos, &[Value]) -> (Vec<Value>, u64),
    ) -> Vec<Operation> {
        let mut generator = Generator::new(Model::Set, 0, false, 1);
        let mut now = 0;
        let mut history = Vec::new();
        let mut added = Vec::new();
        loop {
            let call = match phase.next(now, 0, &mut generator, &history) {
                Step::Done => return history,
                Step::WaitUntil(until) => {
                    now = until;
                    continue;
                }
                Step::Call(call) => call,
            };
            let (outcome, pending) = if !up_s.contains(&(now / SECOND)) {
                (Outcome::Fail("down".to_string()), 0)
            } else if call.f == "add" {
                added.push(call.value.clone());
                (Outcome::Ok(Value::Null), 0)
            } else {
                let (values, pending) = read(now, &added);
                (Outcome::Ok(Value::List(values)), pending)
            };
            let operation =
                Operation { client: 0, call, invoked_ns: now, completed_ns: now + 1, outcome };
            now += 2;
            generator.observe(&operation);
            phase.observe(&operation, pending);
            history.push(operation);
        }
    }

    fn seconds(history: &[Operation]) -> u64 {
        history.last().expect("a write is always tried").invoked_ns / SECOND
    }

    #[test]
    fn a_healthy_system_gets_one_write_and_one_read() {
        let history = drive(&mut phase(true), 0, |_, added| (added.to_vec(), 0));
        let calls: Vec<&str> = history.iter().map(|operation| &*operation.call.f).collect();
        assert_eq!(calls, ["add", "final"]);
    }

    #[test]
    fn writes_are_retried_until_the_deadline() {
        let history = drive(&mut phase(true), 20, |_, added| (added.to_vec(), 0));
        assert_eq!((seconds(&history), &*history[history.len() - 1].call.f), (20, "final"));
        let history = drive(&mut phase(true), 31, |_, added| (added.to_vec(), 0));
        assert_eq!(seconds(&history), 30);
        assert!(history.iter().all(|operation| operation.call.f == "add"));
    }

    #[test]
    fn a_missing_write_is_awaited_for_a_third_of_the_default_time_or_all_of_a_written_one() {
        for (mut phase, expected) in
            [(phase(true), 10), (phase(false), 30), (phase(true).thorough(SECOND), 30)]
        {
            assert_eq!(seconds(&drive(&mut phase, 0, |_, _| (Vec::new(), 0))), expected);
            assert_eq!(phase.pending(), None);
        }
    }

    #[test]
    fn pending_work_and_a_changing_result_are_awaited_and_reported() {
        let mut busy = phase(true);
        assert_eq!(seconds(&drive(&mut busy, 0, |_, added| (added.to_vec(), 2))), 30);
        assert_eq!(busy.pending().as_deref(), Some("the client reported 2 pending items"));
        let mut changing = phase(true);
        let history = drive(&mut changing, 0, |now, _| (vec![Value::Int(-(now as i64))], 0));
        assert_eq!(seconds(&history), 30);
        assert_eq!(changing.pending().as_deref(), Some("the final read was still changing"));
    }

    #[test]
    fn pending_work_is_stuck_only_if_nothing_moves() {
        let mut stuck = phase(true);
        drive(&mut stuck, 0, |_, _| (Vec::new(), 2));
        assert_eq!(stuck.stuck(), 2);

        // A worker needs 8 s for each job, and has finished none in the last 6 s.
        let mut draining = phase(true);
        drive(&mut draining, 0, |now, _| (Vec::new(), 100 - now / (8 * SECOND)));
        assert_eq!(draining.stuck(), 0);
        assert_eq!(draining.pending().as_deref(), Some("the client reported 97 pending items"));

        let mut changing = phase(true);
        drive(&mut changing, 0, |now, _| (vec![Value::Int(-(now as i64))], 2));
        assert_eq!(changing.stuck(), 0);
    }

    #[test]
    fn reads_that_waited_behind_pending_work_prove_no_loss() {
        // A transaction is open until `ends_s`, and the records behind it show at `shows_s`.
        let run = |ends_s: u64, shows_s: u64| {
            let mut phase = phase(true);
            let history = drive(&mut phase, 0, |now, added| {
                let values = if now < shows_s * SECOND { Vec::new() } else { added.to_vec() };
                (values, u64::from(now < ends_s * SECOND))
            });
            (seconds(&history), phase.pending())
        };
        assert_eq!(run(15, 17), (17, None));
        assert_eq!(run(15, 99), (25, None));
        let reason = "pending work ended only just before the last final read";
        assert_eq!(run(28, 99), (30, Some(reason.to_string())));
    }

    #[test]
    fn a_short_look_at_an_incomplete_result_proves_no_loss() {
        for (down_s, is_proven) in [(1, false), (7, true)] {
            let mut phase = phase(true);
            drive_within(&mut phase, 0..down_s, |_, _| (Vec::new(), 0));
            assert_eq!(phase.pending().is_none(), is_proven, "down from {down_s} s");
        }
        let mut slow = phase(true);
        drive(&mut slow, 0, |now, _| (vec![Value::Int(-((now / (4 * SECOND)) as i64))], 0));
        assert_eq!(slow.pending().as_deref(), Some("the final read was still changing"));
    }

    #[test]
    fn a_system_that_recovers_at_the_deadline_gets_time_to_catch_up() {
        for (complete_s, end_s) in [(32, 32), (99, 35)] {
            let mut phase = phase(true);
            let history = drive(&mut phase, 30, |now, added| {
                (if now < complete_s * SECOND { Vec::new() } else { added.to_vec() }, 0)
            });
            assert_eq!((seconds(&history), phase.pending()), (end_s, None));
        }
    }

    #[test]
    fn a_thorough_phase_reads_again_later() {
        let mut phase = phase(true).thorough(7 * SECOND);
        let history = drive(&mut phase, 0, |_, added| (added.to_vec(), 0));
        assert_eq!((history.len(), seconds(&history)), (3, 7));
    }
}
