//! Runs the checkers on a history.

use super::load::Load;
use super::replicas;
use crate::finding::Finding;
use aftermath_core::check::{
    self, AnomalyKind, Budget, CheckOptions, Checker, Consumers, DataType, Dependency, Operation,
    Tenure, Verdict, check_leaders, split_brain_ns,
};
use aftermath_core::workload::{Recorded, Workload};
use aftermath_record::history::{self, Anomaly, kind};
use aftermath_record::record::{self, Witness};
use aftermath_record::words::history::{NO_GAP_IN_A_POLL, SERVES_AGAIN, guarantee_against};
use aftermath_record::words::seconds;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The operations of a witness that a record keeps: the last ones, or the first of a cycle.
const WITNESS_MAX: usize = 50;
/// The characters of an operation that a record keeps.
const TEXT_MAX: usize = 160;

const SKIPS_UNCHECKED: &str = "records that are skipped between two polls were not checked; if the \
                               consumers do not seek, set `workload.consumers` to \"no-seek\"";

/// What the checkers found.
#[derive(Default)]
pub struct Checked {
    /// The guarantees that were checked, as phrases.
    pub guarantees: Vec<String>,
    pub anomalies: Vec<Anomaly>,
    /// The kinds of anomaly that the history had the evidence to count.
    pub counted: Vec<String>,
    /// Missing values that the system may still have had. They are not among the anomalies.
    pub pending: u64,
    pub split_brain_ns: Option<u64>,
    /// Why there is no verdict on the history, or none on a part of it.
    pub undecided: Vec<String>,
    /// What a reader could take to be checked, although it was not.
    pub notes: Vec<String>,
}

impl Checked {
    pub fn new(load: &Load, custom: Option<&Checker>) -> Checked {
        let workload = load.plan.workload();
        let recorded = load.recorded;
        let mut kinds = if custom.is_some() { vec![kind::CUSTOM] } else { detectable(workload) };
        kinds.retain(|name| {
            *name != kind::DUPLICATED || !(recorded.hides_duplicates || workload.idempotent)
        });
        let mut checked =
            Checked { guarantees: guarantees(workload, &kinds), ..Checked::default() };
        if !recorded.history.is_empty() {
            checked.check_operations(load, custom, kinds);
        }
        // A client that may hide duplicates has shown one, so the claim against them was tested.
        if checked.anomalies.iter().any(|found| found.kind == kind::DUPLICATED) {
            checked.guarantees = guarantees(workload, &detectable(workload));
        }
        if custom.is_none()
            && workload.consumers == Consumers::MaySeek
            && load.data_type().could_skip_records(&recorded.history)
        {
            checked.notes.push(SKIPS_UNCHECKED.to_string());
        }
        checked.check_leaders(workload, recorded);
        checked.undecided.extend(recorded.doubts.iter().cloned());
        checked
    }

    fn check_operations(&mut self, load: &Load, custom: Option<&Checker>, mut kinds: Vec<&str>) {
        let workload = load.plan.workload();
        let recorded = load.recorded;
        let model = workload.model;
        let history = &recorded.history[..];
        let mut cycles = BTreeMap::new();
        let mut values = BTreeMap::new();
        let (verdict, allowed) = match custom {
            Some(checker) => (run_custom(checker, history), Vec::new()),
            None => {
                let mut options = CheckOptions::from(workload.rules);
                options.isolation = workload.isolation;
                options.consumers = workload.consumers;
                let found = check::check_with(model, &options, Budget::default(), history);
                cycles = found.cycles;
                values = found.values;
                (found.report.verdict, found.report.allowed)
            }
        };
        let violations = match verdict {
            Verdict::Valid => Vec::new(),
            Verdict::Invalid(violations) => violations,
            Verdict::Undecided(why) => {
                self.undecided.push(format!("the checker reached no verdict: {why}"));
                kinds.clear();
                Vec::new()
            }
        };
        // One violation decides the verdict, even if other kinds could not be looked for.
        let has_lost =
            violations.iter().chain(&allowed).any(|anomaly| anomaly.kind == AnomalyKind::Lost);
        let may_be_open = !violations.is_empty() || workload.rules.may_lose;
        let is_open = may_be_open && !has_lost && !check::is_complete(model, history);
        if !has_final_read(load) {
            self.undecided.insert(0, missing_final_read(load));
            kinds.retain(|name| *name == kind::STALE);
        } else if is_open && !violations.is_empty() {
            kinds.retain(|name| *name == kind::STALE);
        } else if is_open {
            // A queue that may lose is valid even if nobody knows where its missing values went.
            kinds.retain(|name| *name != kind::LOST);
        }
        let data_type = load.data_type();
        let has_read = history.iter().any(|operation| data_type.is_successful_read(operation));
        if kinds.contains(&kind::STALE) && !has_read {
            kinds.retain(|name| *name != kind::STALE);
            let f = data_type.read_function().unwrap_or("read");
            self.undecided.push(format!(
                "no `{f}` succeeded, so a stale read could not be detected; implement it in the \
                 client, or remove `workload.reads`"
            ));
        }
        // A real node that is still starting may have the missing writes on its disk.
        let is_real = recorded.computer.is_some() || recorded.hash.is_some();
        let is_starting = is_real && !recorded.not_ready.is_empty();
        let violations = violations.into_iter().map(|anomaly| (anomaly, false));
        for (anomaly, allowed) in
            violations.chain(allowed.into_iter().map(|anomaly| (anomaly, true)))
        {
            if anomaly.kind == AnomalyKind::Lost && (recorded.pending.is_some() || is_starting) {
                self.pending += anomaly.count;
                kinds.retain(|name| *name != kind::LOST);
            } else {
                let cycle = cycles.remove(&anomaly.kind).unwrap_or_default();
                let values = values.remove(&anomaly.kind).unwrap_or_default();
                let values = values.into_iter().map(shorten).collect();
                let nodes = replicas::differing(model, recorded, anomaly.kind);
                let described = describe(anomaly, cycle, allowed, recorded);
                let text = described.text + &nodes.unwrap_or_default();
                self.anomalies.push(Anomaly { text, values, ..described });
            }
        }
        self.counted.extend(kinds.into_iter().map(str::to_string));
    }

    fn check_leaders(&mut self, workload: &Workload, recorded: &Recorded) {
        match recorded.leaders.as_deref() {
            Some(tenures @ [_, ..]) => {
                let blind = blind_spot(recorded, tenures);
                let both_ns = split_brain_ns(tenures);
                if blind.is_none() || both_ns > 0 {
                    self.split_brain_ns = Some(both_ns);
                    self.counted.push(kind::SPLIT_BRAIN.to_string());
                } else if workload.single_leader {
                    self.undecided.extend(blind);
                }
                let allowed = !workload.single_leader;
                let found = check_leaders(tenures)
                    .map(|anomaly| describe(anomaly, Vec::new(), allowed, recorded));
                self.anomalies.extend(found);
            }
            _ if workload.single_leader => self.undecided.push(
                "no node was ever seen to lead, so split brain could not be detected; check how \
                 nodes report that they lead (`leads`), or remove `workload.single_leader`"
                    .to_string(),
            ),
            _ => {}
        }
    }

    /// One witness for each violation, in the form that all records share.
    pub fn witnesses(&self) -> Vec<Witness> {
        self.anomalies.iter().filter(|anomaly| !anomaly.allowed).take(10).map(witness).collect()
    }
}

/// Why two leaders may have gone unseen: a node was not observed while another led, or might have.
fn blind_spot(recorded: &Recorded, tenures: &[Tenure]) -> Option<String> {
    let others = tenures.iter().map(|it| (it, "led"));
    let others = others.chain(recorded.unobserved.iter().map(|it| (it, "was not observed either")));
    others.into_iter().find_map(|(other, what)| {
        let overlaps = |blind: &&Tenure| {
            blind.node != other.node
                && blind.from_ns < other.until_ns
                && other.from_ns < blind.until_ns
        };
        let blind = recorded.unobserved.iter().find(overlaps)?;
        Some(format!(
            "{} was not observed from {} to {}, while {} {what}, so split brain could not be \
             detected; its `leads` hung or could not run: let it ask only its own node, with a \
             short timeout",
            blind.node,
            seconds(blind.from_ns),
            seconds(blind.until_ns),
            other.node
        ))
    })
}

/// The kinds of anomaly that the checker of a workload looks for.
fn detectable(workload: &Workload) -> Vec<&'static str> {
    let data_type = DataType::of(workload.model);
    let has_reads = workload.reads || !data_type.settings.reads;
    let kinds = data_type.anomalies.iter().map(|anomaly| anomaly.name());
    let kinds = kinds.filter(|name| *name != kind::STALE || has_reads);
    let may_seek = workload.consumers == Consumers::MaySeek;
    let kinds = kinds.filter(|name| *name != kind::SKIPPED || !may_seek);
    let isolation = data_type.has_transactions().then_some(kind::ISOLATION);
    isolation.into_iter().chain(kinds).collect()
}

fn guarantees(workload: &Workload, kinds: &[&str]) -> Vec<String> {
    let data_type = DataType::of(workload.model);
    let rules = data_type.applicable(workload.rules);
    let is_allowed = |name: &str| match name {
        kind::LOST => rules.may_lose,
        kind::DUPLICATED => rules.may_duplicate,
        kind::REORDERED => rules.may_reorder,
        _ => false,
    };
    let claimed = kinds.iter().copied().filter(|name| !is_allowed(name));
    let claimed = claimed.chain(workload.single_leader.then_some(kind::SPLIT_BRAIN));
    let phrase = |name| match name {
        kind::ISOLATION => workload.isolation.name().replace('-', " "),
        kind::STALE if data_type.settings.consumers => NO_GAP_IN_A_POLL.to_string(),
        _ => guarantee_against(name).to_string(),
    };
    let phrases: Vec<String> = claimed.map(phrase).collect();
    if phrases.is_empty() { vec![SERVES_AGAIN.to_string()] } else { phrases }
}

fn run_custom(checker: &Checker, history: &[Operation]) -> Verdict {
    match catch_unwind(AssertUnwindSafe(|| checker(history))) {
        Ok(Verdict::Invalid(found)) if found.is_empty() => {
            Verdict::invalid("the custom checker rejects the history", Vec::new())
        }
        Ok(verdict) => verdict,
        Err(panic) => {
            let text = panic.downcast_ref::<String>().map(String::as_str);
            let text = text.or(panic.downcast_ref::<&str>().copied()).unwrap_or("no message");
            Verdict::Undecided(format!("the custom checker panicked: {text}"))
        }
    }
}

fn final_reads<'a>(load: &Load<'a>, f: &str) -> impl DoubleEndedIterator<Item = &'a Operation> {
    let from = load.recorded.load_end_ns.max(load.healed_ns.unwrap_or(0));
    load.recorded
        .history
        .iter()
        .filter(move |operation| operation.call.f == f && operation.invoked_ns >= from)
}

/// Whether every key that the final phase tried to read was read.
fn has_final_read(load: &Load) -> bool {
    load.data_type().final_function().is_none_or(|f| {
        let Some(last) = final_reads(load, f).next_back() else { return false };
        final_reads(load, f).any(|read| read.is_ok() && read.call == last.call)
    })
}

fn missing_final_read(load: &Load) -> String {
    let f = load.data_type().final_function().unwrap_or("final");
    match final_reads(load, f).next_back() {
        Some(last) => format!(
            "the final read did not succeed, so a lost write could not be detected; the last \
             attempt was {}; fix `{f}` in the client, or raise `drain_within`; if it is only \
             slow, raise the operation timeout (`client.timeout`, or `service.patience`)",
            shorten(last.to_string())
        ),
        None => "there was no final read, so a lost write could not be detected".to_string(),
    }
}

fn describe(
    anomaly: check::Anomaly,
    cycle: Vec<Dependency>,
    allowed: bool,
    recorded: &Recorded,
) -> Anomaly {
    // The sentences of a cycle count its transactions from the first.
    let skipped =
        if cycle.is_empty() { anomaly.witness.len().saturating_sub(WITNESS_MAX) } else { 0 };
    let cycle = cycle.into_iter().take(WITNESS_MAX);
    let cycle =
        cycle.map(|it| history::Dependency { kind: it.kind.name().to_string(), text: it.text });
    let kept = anomaly.witness.iter().skip(skipped).take(WITNESS_MAX);
    let operations = kept.filter_map(|at| recorded.history.get(*at));
    let witness = operations.map(|operation| history::Operation {
        client: match recorded.clients.get(operation.client as usize) {
            Some(client) => client.name.clone(),
            None => format!("client {}", operation.client),
        },
        text: shorten(operation.to_string()),
        invoked_ns: operation.invoked_ns,
        completed_ns: (!operation.is_unknown()).then_some(operation.completed_ns),
    });
    Anomaly {
        output: None,
        kind: anomaly.kind.name().to_string(),
        count: anomaly.count,
        witness: witness.collect(),
        cycle: cycle.collect(),
        text: anomaly.text,
        values: Vec::new(),
        allowed,
    }
}

/// Cuts a long text.
pub fn shorten(text: String) -> String {
    match text.char_indices().nth(TEXT_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

pub fn finding(anomaly: &Anomaly) -> Finding {
    Finding::new(checker_of(anomaly), anomaly.text.clone())
}

fn checker_of(anomaly: &Anomaly) -> record::Checker {
    match &*anomaly.kind {
        kind::LOST => record::Checker::Lost,
        kind::WRONG => record::Checker::WrongValue,
        kind::STALE | kind::SKIPPED => record::Checker::Stale,
        kind::UNEXPECTED | kind::OFFSET_CONFLICT => record::Checker::Unexpected,
        kind::DUPLICATED => record::Checker::Duplicate,
        kind::REORDERED => record::Checker::Reordered,
        kind::NOT_LINEARIZABLE => record::Checker::NotLinearizable,
        kind::SPLIT_BRAIN => record::Checker::SplitBrain,
        name if kind::is_of_transactions(name) => record::Checker::Isolation,
        _ => record::Checker::Custom,
    }
}

pub fn witness(anomaly: &Anomaly) -> Witness {
    let last = anomaly.witness.last();
    Witness {
        checker: checker_of(anomaly),
        subject: match last {
            Some(step) => format!("{}, {}", step.client, step.text),
            None => anomaly.output.clone().unwrap_or_else(|| "the run".to_string()),
        },
        expected: guarantee_against(&anomaly.kind).to_string(),
        observed: anomaly.text.clone(),
        at_ns: last.map(|step| step.completed_ns.unwrap_or(step.invoked_ns)),
    }
}
