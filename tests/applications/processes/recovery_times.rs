//! The recovery time of a job that replays its input since the last checkpoint: at the worst instant,
//! and with its CPU time.
//!
//! The job gets an input every 100 ms, and is down for 500 ms. With 20 ms for each input, it gains 80 ms
//! on its input with each one. After a checkpoint that is A old, it so needs 500 ms + (A + 500 ms) / 4.

use super::project::Project;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Status};
use std::ops::RangeInclusive;

const SCENARIO: &str = r#"
seeds = "0..1"
drain_within = "2s"
nodes = [{ role = "job", start = 'exec python3 -S "$HERE/scores.py"' }]
inputs.lines = { command = 'read -r line || true; echo "$line" >> "$RUN/log"', count = 50 }
outputs.scores = { sqlite = "scores.db", sql = "select id from scores", key = ["id"] }
"#;

const LATE: &str = "'3.2s'";
const STEPPED: &str = "{ stepped_from = '500ms', steps = 10 }";
const CHARGED: &str = "computing = {}";

fn project(vars: &str, at: &str, lines: &str) -> Project {
    let fault = format!("fault = [{{ process-crash.node = 'job1', at = {at}, for = '500ms' }}]");
    Project::of_program("scores.py", &format!("vars = {{ {vars} }}{SCENARIO}{fault}\n{lines}\n"))
}

fn ms(quantity: Quantity, record: &Record) -> u64 {
    quantity.read(record).unwrap_or_else(|| panic!("{quantity:?}")).at_least() / 1_000_000
}

#[track_caller]
fn assert_within(number: u64, range: RangeInclusive<u64>) {
    assert!(range.contains(&number), "{number} is not in {range:?}");
}

fn one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

/// The expected time follows from the CPU time that the same run has measured, so it fits any machine.
#[test]
#[ignore = "gate"]
fn a_charged_recovery_has_its_replay_and_repeats_from_its_charges() {
    let project = project("WORK = 'compute', CHECKPOINT = '30'", "'2.2s'", CHARGED);
    let record = project.run_once();
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
    assert_eq!(Quantity::UntimedWork.read(&record), None);
    let replay_ms = 22 * ms(Quantity::CpuPerInput, &record);
    assert_within(ms(Quantity::Stopped, &record), 400 + replay_ms / 2..=700 + replay_ms * 2);

    let mut shell = project.command("sh");
    shell.args(["-c", &format!("{} --format json", record.replay)]);
    let ran = crate::support::finish(shell).exits(0);
    let again: Record = serde_json::from_str(&ran.stdout).unwrap();
    assert_eq!((&again.trace_hash, &again.twin_hash), (&record.trace_hash, &record.twin_hash));
    assert!(!ran.stderr.contains("measured anew"), "{}", ran.stderr);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_pick_is_confirmed_at_the_worst_instant_and_not_beyond_the_input() {
        let cases = "[[case]]\nmatrix = { 'vars.CHECKPOINT' = ['0.5', '2', '30'] }";
        let project = project("WORK = 'sleep', CHECKPOINT = '1', STATE = '5000'", "'600ms'", cases);
        let pick = |limit| {
            let ran =
                project.aftermath(&["pick", "app.toml", "--least", "storage", "--require", limit]);
            one_line(&ran.exits(0).stdout)
        };
        // The written fault comes so early that all three meet this limit.
        let strict = pick("recovery < 900ms");
        assert!(strict.contains("pick: application, case \"vars.CHECKPOINT=0.5\""), "{strict}");
        let lax = pick("recovery < 3s");
        assert!(lax.contains("CHECKPOINT=2\" chosen") && lax.contains("with more input"), "{lax}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_check_passes_an_unchanged_job_and_fails_a_longer_interval() {
        for lines in [CHARGED, ""] {
            // The job starts 2 s before its input, so at the longer interval it replays all of that.
            let project = project("WORK = 'compute', CHECKPOINT = '0.8'", "'5.5s'", lines);
            project.edit("app.toml", "count = 50", "count = 80");
            let check = |flags: &[&str]| {
                project.aftermath(&[&["check", "app.toml", "--baseline", "b.toml"], flags].concat())
            };
            check(&["--bless"]).exits(0);
            assert_eq!(check(&[]).exits(0).stdout, "");
            project.edit("app.toml", "'0.8'", "'8'");
            let ran = check(&["--fail-on", "regression"]).exits(1);
            assert!(ran.stdout.contains("time") && ran.stdout.contains("worse"), "{}", ran.stdout);
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_sweep_with_charges_finds_a_loss_and_accuses_no_correct_job() {
        for (design, code) in [("saves first", 1), ("saves later", 0)] {
            let vars = format!("WORK = 'compute', CHECKPOINT = '0.3', DESIGN = '{design}'");
            let project = project(&vars, LATE, CHARGED);
            project.edit("app.toml", "count = 50", "count = 6");
            project.aftermath(&["sweep", "app.toml", "--faults", "process-crash"]).exits(code);
            for record in project.records() {
                let notes = &record.history.unwrap().notes;
                assert!(notes.iter().all(|note| !note.contains("does not repeat")), "{notes:?}");
            }
        }
    }

    /// The median of the times that the job has measured for one input, and its CPU time for one, in ms.
    fn work_ms(work: &str, computing: &str) -> (u64, u64) {
        let project = project(&format!("WORK = '{work}', CHECKPOINT = '30'"), "'100ms'", computing);
        project.edit("app.toml", "count = 50", "count = 12");
        project.edit(
            "app.toml",
            "select id from scores\"",
            "select * from scores\", ignore = ['took']",
        );
        let record = project.run_once();
        let folder = record.history.as_ref().unwrap().folder.as_ref().unwrap();
        let file = project.folder.at(&format!("aftermath-out/{folder}/scores.reference.jsonl"));
        let took = |line: &str| {
            let row: serde_json::Value = serde_json::from_str(line).unwrap();
            (row["took"].as_str().unwrap().parse::<f64>().unwrap() * 1e3) as u64
        };
        let mut times = Vec::from_iter(std::fs::read_to_string(file).unwrap().lines().map(took));
        times.sort_unstable();
        (times[times.len() / 2], ms(Quantity::CpuPerInput, &record))
    }

    #[test]
    #[ignore = "wide"]
    fn the_clock_of_a_program_shows_its_work_and_python_gains_nothing_from_cores() {
        for work in ["compute", "threads"] {
            let (took_ms, cpu_ms) = work_ms(work, "computing.cores = 4");
            assert_within(took_ms, cpu_ms * 7 / 10..=cpu_ms * 13 / 10);
        }
    }

    /// A checkpoint of 2 MB takes 200 ms, and the job stands still for that long once a second.
    #[test]
    #[ignore = "wide"]
    fn a_slow_disk_makes_a_large_checkpoint_take_time() {
        let vars = "WORK = 'sleep', CHECKPOINT = '1', STATE = '2000000'";
        let record = project(vars, LATE, "computing.disk_bytes_per_s = '10MB'").run_once();
        assert_within(ms(Quantity::RowLatency, &record), 150..=330);
        let written = Quantity::SavedBytesPerInput.read(&record).unwrap().at_least();
        assert_within(written, 4 * 2_000_000 / 49..=5 * 2_000_000 / 49 + 20_000);
    }

    #[test]
    #[ignore = "wide"]
    fn a_recovery_says_how_much_work_it_leaves_out_and_no_limit_is_confirmed() {
        let project = project("WORK = 'compute', CHECKPOINT = '30'", LATE, "");
        let ran =
            project.aftermath(&["pick", "app.toml", "--require", "recovery < 700ms"]).exits(3);
        assert!(one_line(&ran.stdout).contains("leaves out much CPU time"), "{}", ran.stdout);
        for file in ["summary.md", "report.html", "junit.xml"] {
            let text =
                std::fs::read_to_string(project.folder.at(&format!("aftermath-pick/{file}")));
            assert!(one_line(&text.unwrap()).to_lowercase().contains("plus cpu time"), "{file}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn the_worst_step_comes_just_before_a_checkpoint_takes_effect() {
        let project = project("WORK = 'sleep', CHECKPOINT = '2'", STEPPED, "");
        project.aftermath(&["run", "app.toml"]).exits(0);
        let records = project.records();
        let times = Vec::from_iter(records.iter().map(|record| ms(Quantity::NormalAgain, record)));
        // These are 1,125 and 625 ms, less an input that came in time, and give or take a poll.
        assert_within(*times.iter().max().unwrap(), 1_000..=1_200);
        assert_within(*times.iter().min().unwrap(), 500..=700);
        let steps = Vec::from_iter(records.iter().map(|record| record.step.unwrap()));
        assert!(steps.len() == 10 && steps.iter().all(|step| !step.is_partial), "{steps:?}");
        let faults =
            records.iter().flat_map(|record| &record.history.as_ref().unwrap().steps.faults);
        let stages = Vec::from_iter(faults.map(|fault| fault.step.as_str()));
        assert!(stages.contains(&"sync position.new") && stages.contains(&"rename position.new"));
    }
}
