//! The scenarios that `init --from` writes predict the real runs of scenarios/data/calibration.csv,
//! which had the same configuration files. A table and two figures of docs/flink-accuracy.md come
//! from here; `AFTERMATH_BLESS=1 cargo test calibration:: -- --include-ignored` writes them again.

use crate::support::bless::{committed, committed_between};
use crate::support::{Scratch, aftermath, judge, parse, text_of};
use aftermath_record::quantity::{Number, Quantity};
use aftermath_record::record::Status;
use aftermath_reports::figures::points::{Series, with_lines};
use aftermath_systems::options::parse_duration;
use toml::{Table, Value};

const MARKS: [&str; 2] = ["<!-- calibration -->\n", "<!-- end of calibration -->"];
const SEEDS: u64 = 20;

/// Whether the constants of `init` were fitted to it, its case in the recipe, and its file.
const SETTINGS: [(bool, &str, &str); 12] = [
    (true, "at least once, killed", "fast.yaml"),
    (true, "exactly once, killed", "fast.yaml"),
    (true, "exactly once, paused", "fast.yaml"),
    (false, "at least once, slow, killed", "slow.yaml"),
    (false, "exactly once, slow, paused", "slow.yaml"),
    (false, "exactly once, one slot each, killed", "one-slot.yaml"),
    (true, "at least once, killed", "at-least-once.properties"),
    (true, "at least once, exact counts, standby, killed", "at-least-once-standby.properties"),
    (true, "exactly once, killed", "exactly-once.properties"),
    (false, "at least once, exact counts, killed", "at-least-once-slow.properties"),
    (false, "exactly once, standby, paused", "exactly-once-standby.properties"),
    (false, "exactly once, defaults, killed", "exactly-once-defaults.properties"),
];

/// Student's t for a two-sided interval of 95 %, from 2 runs on. More runs keep the last.
const T: [f64; 11] = [12.71, 4.3, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23, 2.2];

/// The wait for output from the fault on in seconds, and the lost, duplicated and wrong outputs of a run.
type Measures = [f64; 4];

struct Real {
    inputs_per_s: f64,
    fault_ms: f64,
    measures: Measures,
}

fn real_runs(recipe: &str, case: &str) -> Vec<Real> {
    let rows = text_of("scenarios/data/calibration.csv");
    let start = format!("{recipe},\"{case}\",");
    let run = |cells: &str| {
        let numbers = Vec::from_iter(cells.split(',').map(|cell| cell.parse::<f64>().unwrap()));
        let [_, inputs_per_s, fault_ms, downtime_ms, lost, duplicates, wrong] = numbers[..] else {
            panic!("{cells}")
        };
        Real { inputs_per_s, fault_ms, measures: [downtime_ms / 1e3, lost, duplicates, wrong] }
    };
    rows.lines().filter_map(|row| row.strip_prefix(&start)).map(run).collect()
}

fn generated(engine: &str, file: &str) -> Table {
    let scratch = Scratch::new("calibration");
    let from = format!("scenarios/clusters/kafka/settings/{file}");
    let out = scratch.at("out");
    aftermath(&["init", engine, "--from", &from, "--out", &out]).exits(0);
    text_of(&format!("{out}/{engine}.toml")).parse().unwrap()
}

/// Duplicates depend on the rate, and on the fault's place in an interval. Both are inputs of a real
/// run, whose load starts with a commit.
fn with_load_of(real: &Real, mut scenario: Table) -> Table {
    let input = &mut scenario["input"];
    let rate = real.inputs_per_s as i64;
    let tuples = input["generated"]["tuples"].as_integer().unwrap();
    input["generated"]["tuples"] =
        (tuples * rate / input["rate_per_s"].as_integer().unwrap()).into();
    input["rate_per_s"] = rate.into();
    let phases = Value::Table(toml::toml! { checkpoint = "0s" });
    scenario["timing"].as_table_mut().unwrap().insert("phases".into(), phases);
    for case in scenario["case"].as_array_mut().unwrap() {
        case["fault"][0]["at"] = format!("{}ms", real.fault_ms).into();
    }
    scenario
}

/// The real runs drew their fault times, so their mean is compared with that of drawn times too.
fn with_drawn_faults(mut scenario: Table) -> Table {
    let ms = |time: &Value| parse_duration(time.as_str().unwrap()).unwrap() / 1_000_000;
    let interval = ms(&scenario["timing"]["interval"]).max(1_000);
    for case in scenario["case"].as_array_mut().unwrap() {
        let from = ms(&case["fault"][0]["at"]["stepped_from"]);
        let between = [from, from + interval].map(|ms| format!("{ms}ms")).to_vec();
        case["fault"][0]["at"] = Value::Table(toml::toml! { between = between });
    }
    scenario
}

fn simulated(engine: &str, case: &str, file: &str, real: &[Real]) -> Vec<Measures> {
    let words = Vec::from_iter(case.split(", "));
    let guarantee = words[0];
    let fault = words[words.len() - 1];
    let name = if engine == "flink" { format!("{guarantee}, {fault}") } else { fault.to_string() };
    let table = generated(engine, file);
    let run = |seed: u64| {
        let table = match guarantee {
            "at least once" => with_load_of(&real[seed as usize % real.len()], table.clone()),
            _ => with_drawn_faults(table.clone()),
        };
        let scenario = parse(&table.to_string(), "generated.toml");
        let case = scenario.cases.iter().find(|case| case.name == name).unwrap();
        let record = judge(&scenario, case, seed);
        assert_eq!(record.status, Status::Held, "{file}, {name}: {:?}", record.reasons);
        // A real client waits from the fault on, and not only from the commit that was due next.
        let is_committed = guarantee == "exactly once" && engine == "flink";
        let quantity = if is_committed { Quantity::R2 } else { Quantity::Stopped };
        let downtime = quantity.read(&record).and_then(Number::exact).unwrap();
        let counts = record.counts;
        [downtime as f64 / 1e9, counts.lost as f64, counts.duplicates as f64, counts.wrong as f64]
    };
    (0..SEEDS.next_multiple_of(real.len() as u64)).map(run).collect()
}

/// The mean of one measure, and half of its 95 % interval.
fn estimate(runs: &[Measures], nth: usize) -> (f64, f64) {
    let count = runs.len() as f64;
    let mean = runs.iter().map(|run| run[nth]).sum::<f64>() / count;
    let variance = runs.iter().map(|run| (run[nth] - mean).powi(2)).sum::<f64>() / (count - 1.0);
    (mean, T[(runs.len() - 2).min(T.len() - 1)] * (variance / count).sqrt())
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn the_simulator_predicts_the_settings_that_it_was_not_fitted_to() {
        let mut table = "| Engine and case | Fitted | Runs | Wait for output, s | Predicted | \
                     Duplicates | Predicted |\n|---|---|--:|--:|--:|--:|--:|\n"
            .to_string();
        let mut figures = ["downtime", "duplicates"].map(|_| {
            ["predicted", "used for fitting"]
                .map(|name| Series { name: name.into(), points: Vec::new() })
        });
        let mut misses = Vec::new();
        for (is_fitted, case, file) in SETTINGS {
            let (engine, recipe, title) = if file.ends_with(".yaml") {
                ("flink", "flink-kafka", "Flink")
            } else {
                ("kafka-streams", "kafka-streams", "Streams")
            };
            let runs = real_runs(recipe, case);
            assert!(runs.len() >= if is_fitted { 3 } else { 5 }, "{title}, {case}");
            let predicted = simulated(engine, case, file, &runs);
            let real = Vec::from_iter(runs.iter().map(|run| run.measures));
            // The recipe lets that one case of Kafka Streams count too much.
            let checks_counts = (title, case) != ("Streams", "at least once, killed");
            for nth in (1..4).filter(|nth| *nth < 3 || checks_counts) {
                let [real, predicted] =
                    [&real, &predicted].map(|runs| estimate(runs, nth).0 == 0.0);
                assert_eq!(real, predicted, "{title}, {case}: whether measure {nth} is 0");
            }
            let fitted = if is_fitted { "yes" } else { "no" };
            table += &format!("| {title}: {case} | {fitted} | {} |", runs.len());
            for (figure, (nth, digits)) in figures.iter_mut().zip([(0, 1), (2, 0)]) {
                let (mean, half) = estimate(&real, nth);
                let (predicted, _) = estimate(&predicted, nth);
                if mean == 0.0 {
                    table += " 0 | 0 |";
                    continue;
                }
                let error = 100.0 * (predicted / mean - 1.0);
                table += &format!(
                    " {mean:.digits$} ± {half:.digits$} | {predicted:.digits$} ({error:+.0} %) |"
                );
                figure[usize::from(is_fitted)].points.push((mean, predicted));
                let is_near =
                    (predicted - mean).abs() <= half.max(0.2 * mean) && half <= 0.3 * mean;
                misses.extend((!is_fitted && !is_near).then(|| format!("{title}, {case}")));
            }
            table += "\n";
        }
        committed_between("docs/flink-accuracy.md", MARKS, &table);
        for ((name, unit), series) in [("downtime", ", s"), ("duplicates", "")].iter().zip(figures)
        {
            let measure = if *name == "downtime" { "wait for output" } else { name };
            let title = format!("Mean {measure} of each setting; the dashed lines are 20 % off");
            let axes = (&*format!("measured{unit}"), &*format!("simulated{unit}"));
            let figure = with_lines(name, &title, axes, &series, &[1.0, 0.8, 1.2]);
            assert_eq!(figure.flaws(), [""; 0]);
            committed(&format!("reports/pictures/predicted-{name}.svg"), &figure.svg().unwrap());
        }
        assert_eq!(misses, [""; 0], "{table}");
    }
}
