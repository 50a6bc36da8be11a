//! Checkpoint modes and sinks, and simulated failures beside those of a real Flink: two tables and
//! a figure of docs/flink-accuracy.md.
//! `AFTERMATH_BLESS=1 cargo test flink:: -- --include-ignored` writes them again.

use crate::support::bless::{committed, committed_between};
use crate::support::{campaign, judge_logs, load, reference_of, run_one, text_of};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::{Record, Status};
use aftermath_reports::figures::points::{Series, points};
use aftermath_runner::explore::campaign::Outcome;
use aftermath_streams::world::run::RunLog;
use aftermath_systems::protocol::Nanos;

const PAGE: &str = "docs/flink-accuracy.md";
const FIGURE: &str = "reports/pictures/flink.svg";
const MARKS: [&str; 2] = ["<!-- modes -->\n", "<!-- end of modes -->"];
const BACK_PRESSURE_MARKS: [&str; 2] =
    ["<!-- back-pressure -->\n", "<!-- end of back-pressure -->"];

#[test]
#[ignore = "gate"]
fn the_table_of_checkpoint_modes_and_sinks_is_true() {
    let outcome = campaign(&load("scenarios/checkpoint-modes.toml"));
    for record in &outcome.records {
        assert_eq!(record.status, Status::Held, "{}: {:?}", record.replay, record.reasons);
    }
    committed_between(PAGE, MARKS, &table(&outcome));
}

fn mean(runs: &[&Record], quantity: Quantity) -> f64 {
    let numbers = runs.iter().filter_map(|run| quantity.read(run).and_then(Number::exact));
    numbers.map(|number| number as f64).sum::<f64>() / runs.len() as f64
}

/// The expectations of the scenario bound the barrier delay and the size of each row.
#[test]
fn under_back_pressure_aligned_checkpoints_lengthen_and_unaligned_ones_grow() {
    let outcome = campaign(&load("scenarios/back-pressure.toml"));
    for record in &outcome.records {
        assert_eq!(record.status, Status::Held, "{}: {:?}", record.replay, record.reasons);
    }
    let mut table =
        "| checkpoints | source lag | barrier delay | checkpoint duration | checkpoint \
                     size |\n|---|---|---|---|---|\n"
            .to_string();
    for case in &outcome.cases {
        let runs = outcome.records.iter().filter(|record| record.run.case == case.case);
        let runs: Vec<&Record> = runs.collect();
        table += &format!(
            "| {} | {:.1} s | {:.0} ms | {:.0} ms | {:.1} kB |\n",
            case.case,
            mean(&runs, Quantity::SourceLag) / 1e9,
            mean(&runs, Quantity::BarrierDelay) / 1e6,
            mean(&runs, Quantity::CheckpointDuration) / 1e6,
            mean(&runs, Quantity::CheckpointBytes) / 1e3,
        );
    }
    committed_between(PAGE, BACK_PRESSURE_MARKS, &table);
}

fn table(outcome: &Outcome) -> String {
    let mut lines = vec![
        "| checkpoints | the sink | state | outputs | latency | network overhead | downtime |"
            .to_string(),
        "|---|---|---|---|---|---|---|".to_string(),
    ];
    for case in &outcome.cases {
        let runs = outcome.records.iter().filter(|record| record.run.case == case.case);
        let runs: Vec<&Record> = runs.collect();
        let mean = |quantity| mean(&runs, quantity);
        let ms = |quantity| format!("{:.0} ms", mean(quantity) / 1e6);
        let state = if runs.iter().all(|run| run.observed.state_same) {
            "exact"
        } else {
            "some inputs counted twice"
        };
        let (mode, sink) = case.case.split_once(", sink ").expect("a case names mode and sink");
        let repeated = mean(Quantity::Duplicates);
        let outdated = mean(Quantity::Outdated);
        let mut outputs = if repeated > 0.0 {
            format!("{repeated:.0} duplicates")
        } else {
            "each once".to_string()
        };
        if outdated > 0.0 {
            outputs = format!("older rows again, for {:.0} ms", outdated / 1e6);
        }
        if mean(Quantity::Wrong) > 0.0 {
            outputs += ", wrong values";
        }
        let traffic = mean(Quantity::BytesPerHopPpm) / 1e4;
        let latency = ms(Quantity::LagMean);
        let stopped = ms(Quantity::Stopped);
        lines.push(format!(
            "| {mode} | {sink} | {state} | {outputs} | {latency} | {traffic:.1} % | {stopped} |"
        ));
    }
    lines.join("\n") + "\n"
}

#[test]
#[ignore = "gate"]
fn a_plain_sink_repeats_the_output_since_the_checkpoint_as_with_a_real_engine() {
    let scenario = load("scenarios/flink.toml");
    let cases = scenario.cases.iter().filter(|case| case.name.starts_with("killed, sink appends"));
    let mut simulated = Vec::new();
    for case in cases {
        for seed in scenario.seeds.clone() {
            let run = run_one(&case.config, seed, false);
            let reference = reference_of(&case.config, seed, false);
            let record = judge_logs(&scenario, case, seed, &run, &reference);
            assert_eq!(record.status, Status::Held, "{}: {:?}", record.replay, record.reasons);
            // The stream has one tuple a millisecond.
            let age = age_ms(&run, record.faults[0].at_ns);
            simulated.push((age, record.counts.duplicates as f64));
        }
    }
    let rows = text_of("scenarios/data/flink-runs.csv");
    let real: Vec<(f64, f64)> = rows.lines().skip(1).filter_map(killed_once).collect();
    assert_eq!((simulated.len(), real.len()), (30, 31));
    for (source, least, most) in [(&simulated, 0.99, 1.01), (&real, 0.98, 1.02)] {
        let (slope, constant) = line(source);
        println!("{slope:.3} ms of output for each ms of age, and {constant:.0} ms");
        assert!((least..most).contains(&slope), "{slope} ms of output for each ms of age");
        // Outputs in buffers, of up to 100 ms, had not been written and so are not repeated.
        assert!((-100.0..0.0).contains(&constant), "{constant} ms of output less than the age");
    }
    let figure = points(
        "flink",
        "After a kill, output is duplicated since the restored checkpoint",
        ("age of the checkpoint, ms", "duplicated output, ms of the stream"),
        &[
            Series { name: "Apache Flink 2.3".into(), points: real },
            Series { name: "checkpoint-rollback, simulated".into(), points: simulated },
        ],
    );
    assert_eq!(figure.flaws(), [""; 0]);
    let svg = figure.svg().expect("the figure can be painted");
    committed(FIGURE, &svg);
}

/// From the trigger of the checkpoint that was restored until the kill, ms.
fn age_ms(run: &RunLog, killed: Nanos) -> f64 {
    let systems = &run.plan.systems;
    let coordinator = systems.instance(systems.regions[0].coordinator).replicas[0];
    let marks = &run.nodes[coordinator.index()].log.marks;
    let last = |name: &str, until: Nanos| {
        let found = marks.iter().rfind(|mark| mark.name == name && mark.at <= until);
        found.expect("there were checkpoints before the kill").at
    };
    let restarted = marks.iter().find(|mark| mark.name == "restart").expect("a restart").at;
    let triggered = last("checkpoint-triggered", last("checkpoint-complete", restarted));
    killed.saturating_sub(triggered) as f64 / 1e6
}

/// Age and repeated output of a real run in which a worker was killed, ms. The stream had ten
/// records a millisecond.
fn killed_once(row: &str) -> Option<(f64, f64)> {
    let fields: Vec<&str> = row.split(',').collect();
    let is_plain = !["skew", "zombie"].iter().any(|word| fields[0].contains(word));
    Some((fields[2].parse().ok().filter(|_| is_plain)?, fields[3].parse::<f64>().ok()? / 10.0))
}

/// Slope and constant of the line with the least squares.
fn line(points: &[(f64, f64)]) -> (f64, f64) {
    let count = points.len() as f64;
    let mean = |of: fn(&(f64, f64)) -> f64| points.iter().map(of).sum::<f64>() / count;
    let x = mean(|point| point.0);
    let y = mean(|point| point.1);
    let both: f64 = points.iter().map(|(a, b)| (a - x) * (b - y)).sum();
    let slope = both / points.iter().map(|(a, _)| (a - x).powi(2)).sum::<f64>();
    (slope, y - slope * x)
}
