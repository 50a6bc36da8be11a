//! Which rows can be recommended, and their Pareto frontier for each guarantee.
//!
//! A row counts with its worst run, and a [`Design`] with its worst row, for its guarantee and for
//! its numbers.

use crate::format::quantity::Quantity;
use crate::summary::design::Design;
use crate::summary::measure::{Certainty, Extent};
pub use crate::summary::observed::{Objection, Observed};
use crate::summary::row::Row;
use crate::words::title;
use aftermath_units::sorting::{sort, sort_by};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Why a measured value says nothing about the same job in production.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Drift {
    /// The tuples retained for replay grow with the stream.
    Grows,
    /// The job does not keep up with its input.
    Overloaded,
    /// Checkpoints time out without a fault.
    TimesOut,
    /// The recovery of a real program does much work that takes no time.
    Untimed,
    /// The input of an application is too short to show its longest recovery.
    CutShort,
}

impl Drift {
    pub fn of(row: &Row, quantity: Quantity) -> Option<Drift> {
        let grows = is_of_replay(quantity) || quantity == Quantity::RetainedMax;
        let lags = matches!(quantity, Quantity::LagMean | Quantity::LagP99);
        if grows && row.conditions.unbounded_memory {
            Some(Drift::Grows)
        } else if (grows || lags) && row.conditions.overload.is_some() {
            Some(Drift::Overloaded)
        } else if is_of_outage(quantity) && row[Quantity::UntimedWork].n > 0 {
            Some(Drift::Untimed)
        } else if grows && row.conditions.input_too_short {
            Some(Drift::CutShort)
        } else {
            (grows && row.conditions.checkpoint_timeouts.is_some()).then_some(Drift::TimesOut)
        }
    }
}

/// Whether a quantity is a time that includes the replay after a fault.
pub fn is_of_replay(quantity: Quantity) -> bool {
    use Quantity::{Detect, Down, Redirect, Restore};
    let is_earlier = matches!(quantity, Down | Detect | Redirect | Restore);
    quantity.is_of_last_fault() && quantity.is_time() && !is_earlier
}

/// Whether a quantity is the length of an outage or of a recovery, by any definition.
pub fn is_of_outage(quantity: Quantity) -> bool {
    use Quantity::{CaughtUp, ClientDowntime, DowntimeAfterHealing, ThroughputRecovery};
    is_of_replay(quantity)
        || matches!(quantity, CaughtUp | ClientDowntime | DowntimeAfterHealing | ThroughputRecovery)
}

/// The job, the load and the faults in the setting of a case. Cases that differ in them are no
/// alternatives to each other.
pub fn conditions(setting: &BTreeMap<String, Vec<String>>) -> Vec<&String> {
    const SECTIONS: [&str; 3] = ["fault", "input", "workload"];
    const JOB: [&str; 3] = ["name", "options", "operators"];
    let starts = |text: &str, names: [&str; 3]| names.iter().any(|name| text.starts_with(name));
    let is_condition = |section: &str, line: &str| match section {
        "pipeline" => starts(line, JOB),
        "draw" => {
            let key = line.trim_start_matches('"');
            starts(key, SECTIONS)
                || key.strip_prefix("pipeline.").is_some_and(|key| starts(key, JOB))
        }
        _ => starts(section, SECTIONS),
    };
    let lines = setting.iter().flat_map(|(name, lines)| lines.iter().map(move |line| (name, line)));
    lines.filter(|(section, line)| is_condition(section, line)).map(|(_, line)| line).collect()
}

/// For each design, whether it has the job, load and faults that most designs with faults share. Of
/// equally large groups, the first counts.
fn comparable(designs: &[Design]) -> Vec<bool> {
    fn of<'a>(design: &Design<'a>) -> BTreeSet<Vec<&'a String>> {
        let of_row = |row: &&'a Row| row.setting.as_ref().map_or_else(Vec::new, conditions);
        design.rows.iter().map(of_row).collect()
    }
    let mut groups = BTreeMap::new();
    for (at, design) in designs.iter().enumerate() {
        if design.rows[0][Quantity::FaultsStruck].total > 0 {
            groups.entry(of(design)).or_insert((0, Reverse(at))).0 += 1;
        }
    }
    let largest = groups.into_iter().max_by_key(|(_, rank)| *rank).map(|(shared, _)| shared);
    designs.iter().map(|it| largest.as_ref().is_none_or(|largest| *largest == of(it))).collect()
}

/// A row that has both quantities of a trade-off.
#[derive(Clone, PartialEq, Debug)]
pub struct Point<'a> {
    pub row: &'a Row,
    pub x: Extent,
    pub y: Extent,
    pub observed: Result<Observed, Objection>,
    /// Whether the design of the row has the [`conditions`] that most designs with faults share.
    pub is_comparable: bool,
}

impl Point<'_> {
    /// Whether it may be on a frontier: it has a guarantee, and comparable, exact and lasting values.
    pub fn is_eligible(&self) -> bool {
        let is_reliable = |extent: &Extent| {
            extent.certainty == Certainty::Exact && Drift::of(self.row, extent.quantity).is_none()
        };
        self.observed.is_ok() && self.is_comparable && is_reliable(&self.x) && is_reliable(&self.y)
    }
}

/// The points of the rows that have both quantities, in the order of the rows.
pub fn points(rows: &[Row], [x, y]: [Quantity; 2]) -> Vec<Point<'_>> {
    let designs = Design::all(rows);
    let mut points = Vec::new();
    for (design, is_comparable) in designs.iter().zip(comparable(&designs)) {
        points.extend(design.rows.iter().filter_map(|row| {
            let (x, y) = (Extent::of(row, x)?, Extent::of(row, y)?);
            Some(Point { row, x, y, observed: Observed::of(row), is_comparable })
        }));
    }
    points.sort_by_key(|point| std::ptr::from_ref(point.row));
    points
}

/// The designs that have both quantities, each with the point of its worst values. Only these points
/// can be recommended.
pub fn design_points(rows: &[Row], axes: [Quantity; 2]) -> Vec<(Design<'_>, Point<'_>)> {
    let designs = Design::all(rows);
    let comparable = comparable(&designs);
    let mut points = Vec::new();
    for (design, is_comparable) in designs.into_iter().zip(comparable) {
        let [Some(x), Some(y)] = axes.map(|quantity| design.extent(quantity)) else { continue };
        let drifts = |row: &&Row| axes.iter().any(|quantity| Drift::of(row, *quantity).is_some());
        let row = design.rows.iter().copied().find(drifts).unwrap_or(design.worst_row(axes[0]));
        let point = Point { row, x, y, observed: design.observed(), is_comparable };
        points.push((design, point));
    }
    points
}

/// The points that give a guarantee and that no other such point beats on both axes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Frontier {
    pub guarantee: Observed,
    /// Indices of points, from the best `x` to the best `y`.
    pub points: Vec<usize>,
}

/// The frontier of each observed guarantee, the strongest first. That of a weaker guarantee is left
/// out if it gains nothing over a stronger one.
pub fn frontiers(points: &[Point<'_>]) -> Vec<Frontier> {
    let mut eligible: Vec<(usize, &Observed)> = (points.iter().enumerate())
        .filter(|(_, point)| point.is_eligible())
        .filter_map(|(at, point)| Some((at, point.observed.as_ref().ok()?)))
        .collect();
    // Of equal points, the one with the stronger guarantee comes first.
    sort_by(&mut eligible, |(a, of_a), (b, of_b)| {
        let a = &points[*a];
        let b = &points[*b];
        let by_x = a.x.cost().total_cmp(&b.x.cost());
        by_x.then(a.y.cost().total_cmp(&b.y.cost())).then(of_a.cmp(of_b))
    });
    let mut guarantees: Vec<&Observed> = eligible.iter().map(|(_, observed)| *observed).collect();
    sort(&mut guarantees);
    guarantees.dedup();
    let mut frontiers = Vec::new();
    for guarantee in guarantees {
        let mut kept = Vec::new();
        let mut least = f64::INFINITY;
        let mut gains = false;
        for (at, observed) in eligible.iter().filter(|(_, observed)| observed.implies(guarantee)) {
            if points[*at].y.cost() < least {
                least = points[*at].y.cost();
                gains |= *observed == guarantee;
                kept.push(*at);
            }
        }
        if gains {
            frontiers.push(Frontier { guarantee: guarantee.clone(), points: kept });
        }
    }
    frontiers
}

impl Drift {
    pub fn words(self, quantity: Quantity) -> String {
        let title = title(quantity);
        match self {
            Drift::Grows => format!("{title} grows with uptime"),
            Drift::Overloaded => format!("overloaded, so {title} depends on uptime"),
            Drift::Untimed => format!("{title} leaves out much CPU time; add [computing]"),
            Drift::CutShort => format!("{title} may be longer with more input"),
            Drift::TimesOut => format!("checkpoints time out, so {title} depends on uptime"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::record::{Record, SERVICE, Status, Time};
    use crate::sample;
    use crate::summary::Report;

    const AXES: [Quantity; 2] = [Quantity::NormalAgain, Quantity::BytesPerHopPpm];

    fn run(strategy: &str, recovery_ms: u64, percent: u64) -> Record {
        let mut record = sample::record("s", "c", strategy, recovery_ms);
        record.faults.push(sample::crash(300, Some(recovery_ms)));
        record.overhead.bytes_per_hop_ppm = percent * 10_000;
        record
    }

    /// Each frontier as "guarantee: strategy strategy".
    fn found(records: &[Record], axes: [Quantity; 2]) -> Vec<String> {
        let rows = Report::of(records, &[]).rows;
        let points: Vec<_> = design_points(&rows, axes).into_iter().map(|(_, it)| it).collect();
        let text = |frontier: &Frontier| {
            let names: Vec<_> = frontier.points.iter().map(|at| points[*at].row.label()).collect();
            format!("{}: {}", frontier.guarantee.words(), names.join(" "))
        };
        frontiers(&points).iter().map(text).collect()
    }

    #[test]
    fn the_worst_run_places_a_point() {
        let mut records = vec![run("slow", 900, 1), run("fast", 400, 90), run("mid", 500, 40)];
        records.push(run("beaten", 600, 40));
        assert_eq!(found(&records, AXES), ["exactly once: fast mid slow"]);
        records.push(run("mid", 650, 40));
        assert_eq!(found(&records, AXES), ["exactly once: fast beaten slow"]);
    }

    #[test]
    fn a_weaker_guarantee_has_a_frontier_if_it_gains_something() {
        let mut records = vec![run("weak", 400, 90), run("strong", 400, 90)];
        records[0].counts.duplicates = 1;
        assert_eq!(found(&records, AXES), ["exactly once: strong"]);
        records.push(run("lossy", 500, 0));
        records[2].counts.lost = 1;
        assert_eq!(found(&records, AXES), ["exactly once: strong", "at most once: strong lossy"]);
    }

    #[test]
    fn one_bad_run_keeps_the_best_point_off_every_frontier() {
        let changes: [fn(&mut Record); 13] = [
            |run| run.conditions.unbounded_memory = true,
            |run| run.conditions.checkpoint_timeouts = Some(1),
            |run| run.status = Status::Broken,
            |run| run.status = Status::Inconclusive,
            |run| run.status = Status::NotCovered,
            |run| run.counts.wrong = 1,
            |run| run.counts.unexpected = 1,
            |run| (run.counts.lost, run.counts.duplicates) = (1, 1),
            |run| run.observed.state_same = false,
            |run| run.faults.clear(),
            |run| run.faults[0].recovery = None,
            |run| run.faults[0].recovery.as_mut().unwrap().r3 = Time::MoreThanNs(1),
            |run| run.faults[0].recovery.as_mut().unwrap().r3 = Time::None,
        ];
        let records = [run("sound", 900, 50), run("best", 400, 1), run("best", 401, 1)];
        assert_eq!(found(&records, AXES), ["exactly once: best"]);
        for (nth, change) in changes.iter().enumerate() {
            let mut records = records.clone();
            change(&mut records[2]);
            assert_eq!(found(&records, AXES), ["exactly once: sound"], "change {nth}");
        }
    }

    #[test]
    fn the_worst_run_is_replayed_in_any_order_of_the_records() {
        let mut records = [run("a", 400, 1), run("a", 900, 1), run("a", 500, 1)];
        let seed = |records: &[Record], quantity| {
            let rows = Report::of(records, &[]).rows;
            Some(rows[0].worst_replay(quantity)?.rsplit(' ').next()?.to_owned())
        };
        for _ in 0..3 {
            records.rotate_left(1);
            assert_eq!(AXES.map(|axis| seed(&records, axis).unwrap()), ["900", "400"]);
        }
        records[2].faults[0].recovery.as_mut().unwrap().r3 = Time::MoreThanNs(1);
        assert_eq!(seed(&records, AXES[0]).unwrap(), "500");
        assert_eq!(seed(&records, Quantity::BytesPerWrite), None);
    }

    #[test]
    fn a_milder_fault_is_no_better_strategy() {
        let mut records = [run("mild", 400, 1), run("a", 900, 50), run("b", 500, 60)];
        records[0].setting.insert("fault".to_owned(), vec!["pause".to_owned()]);
        assert_eq!(found(&records, AXES), ["exactly once: b a"]);
    }

    #[test]
    fn a_design_is_placed_by_the_worst_of_its_faults() {
        let mut records =
            [run("a", 400, 1), run("a", 900, 1), run("b", 500, 60), run("b", 600, 60)];
        for (record, node) in records.iter_mut().zip(["join", "sum", "join", "sum"]) {
            record.run.case = node.to_owned();
            record.setting.insert("fault".to_owned(), vec![node.to_owned()]);
        }
        assert_eq!(found(&records, AXES), ["exactly once: b a"]);
        records[1].counts.duplicates = 1;
        assert_eq!(found(&records, AXES), ["exactly once: b", "at least once: b a"]);
        records[0].counts.lost = 1;
        assert_eq!(found(&records, AXES), ["exactly once: b"]);
    }

    #[test]
    fn another_job_is_no_better_strategy() {
        let mut records = [run("other", 400, 1), run("a", 900, 50), run("b", 500, 60)];
        records[0].setting.insert("pipeline".to_owned(), vec!["name = \"join\"".to_owned()]);
        assert_eq!(found(&records, AXES), ["exactly once: b a"]);
    }

    #[test]
    fn the_last_of_several_recoveries_does_not_stand_for_the_run() {
        let mut records = [run("twice", 400, 1), run("once", 900, 50)];
        records[0].faults.insert(0, sample::crash(300, Some(1_500)));
        records[0].faults[0].at_ns = records[0].faults[1].at_ns + 1;
        assert_eq!(found(&records, AXES), ["exactly once: once"]);
    }

    #[test]
    fn a_failover_that_delays_no_output_takes_no_time() {
        let mut records = [run("seamless", 900, 50), run("other", 400, 50)];
        records[0].faults[0].recovery.as_mut().unwrap().late = Some(false);
        assert_eq!(found(&records, AXES), ["exactly once: seamless"]);
    }

    #[test]
    fn an_unknown_time_is_not_drawn_as_zero() {
        let mut records = [run("unknown", 900, 1), run("unknown", 901, 1)];
        records[0].faults[0].recovery.as_mut().unwrap().late = Some(false);
        records[1].faults[0].recovery.as_mut().unwrap().r3 = Time::None;
        let rows = Report::of(&records, &[]).rows;
        assert_eq!(points(&rows, AXES), []);
        records[0] = run("unknown", 900, 1);
        let rows = Report::of(&records, &[]).rows;
        assert_eq!(points(&rows, AXES)[0].x.worst_text(), "> 900 ms");
    }

    #[test]
    fn more_throughput_is_better_and_services_have_no_saves() {
        let mut records = [0, 1].map(|seed| sample::cluster("s", &format!("case {seed}"), seed));
        records[1].history.as_mut().unwrap().steady_per_s = Some(1_000_000);
        let rows = Report::of(&records, &[]).rows;
        let points = points(&rows, [Quantity::ThroughputPerS; 2]);
        assert_eq!(frontiers(&points)[0].points, [1]);
        let mut service = run("service", 400, 1);
        service.run.world = SERVICE.to_owned();
        assert_eq!(found(&[service], [Quantity::NormalAgain, Quantity::Saves]), [""; 0]);
    }
}
