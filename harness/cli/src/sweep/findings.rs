//! The findings of a sweep of a strategy. One bug breaks runs at hundreds of protocol points, so the
//! runs that break in the same way are one finding, and one of them is its example.

use aftermath_record::record::Status;
use aftermath_record::words::{amount, plural, seconds};
use aftermath_streams::sweep::{FAULTS, Failure, PointKind, Role, Swept, Verdict};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::plan::Plan;

/// The broken runs of one case that have the same breach after the same kinds of failure.
pub struct StrategyFinding<'a> {
    /// The failures of the example; none if the scenario is broken without the sweep.
    pub failures: &'a [Failure],
    /// The number of the point at which the example's first failure begins.
    point: usize,
    verdict: &'a Verdict,
    runs: u64,
}

/// The findings of a case, the most frequent first. `base` is its verdict without a failure of the
/// sweep, which is the best example if it is broken too.
pub fn findings<'a>(swept: &'a Swept, base: &'a Verdict) -> Vec<StrategyFinding<'a>> {
    let mut findings: Vec<StrategyFinding> = Vec::new();
    if base.status == Status::Broken {
        findings.push(StrategyFinding { failures: &[], point: 0, verdict: base, runs: 0 });
    }
    for run in &swept.found {
        let Some(verdict) = run.verdict.as_ref().filter(|it| it.status == Status::Broken) else {
            continue;
        };
        match findings.iter_mut().find(|finding| finding.includes(&run.failures, verdict)) {
            Some(finding) => finding.runs += 1,
            None => {
                let failures = &run.failures;
                findings.push(StrategyFinding { failures, point: run.point, verdict, runs: 1 });
            }
        }
    }
    findings.sort_by_key(|finding| std::cmp::Reverse(finding.runs));
    findings
}

impl StrategyFinding<'_> {
    /// Whether a broken run belongs to this finding. A crash and a lost machine count as one kind.
    fn includes(&self, failures: &[Failure], verdict: &Verdict) -> bool {
        let kind = |failure: &Failure| Some(FAULTS[failure.kind]).filter(|kind| !kind.kills());
        let has_same_kinds = self.failures.iter().map(kind).eq(failures.iter().map(kind));
        self.verdict.breach == verdict.breach && (self.failures.is_empty() || has_same_kinds)
    }

    /// What failed, what that did, and how many runs are alike.
    pub fn sentence(&self, swept: &Swept, systems: &Plan) -> String {
        let damage = self.verdict.reasons.first().map_or("the run is broken", String::as_str);
        let judged = swept.found.iter().filter(|run| run.verdict.is_some()).count() as u64;
        let share = format!("{} of {}", amount(self.runs as f64), plural(judged, "run"));
        format!("{}: {damage} ({share} break in this way)", self.cause(swept, systems))
    }

    fn cause(&self, swept: &Swept, systems: &Plan) -> String {
        let Some(first) = self.failures.first() else {
            return "the scenario as it is written, without a failure of the sweep".to_string();
        };
        let point = swept.points.list[self.point];
        let kind = &swept.points.kinds[point.kind];
        let mut text = format!("{} {} at {}", machine(kind), fate(first), seconds(point.at));
        if let Some(second) = self.failures.get(1) {
            let name = &systems.node(second.address.node).name;
            text += &format!(", and then {name} {}", fate(second));
        }
        text
    }
}

fn machine(kind: &PointKind) -> String {
    match kind.role {
        Role::Leads => format!("the primary of {}", kind.operator),
        Role::StandsBy => format!("the standby of {}", kind.operator),
        Role::Coordinates => format!("the {}", kind.operator),
    }
}

fn fate(failure: &Failure) -> &'static str {
    match FAULTS[failure.kind] {
        FaultKind::MachineLoss => "lost its machine",
        FaultKind::Pause => "paused",
        FaultKind::StorageRefuse => "could not save",
        FaultKind::Redelivery => "began to get old messages",
        _ => "crashed",
    }
}
