//! An application as a function from the inputs that it has applied to its rows, so that the judge
//! can be tested without any process.

use aftermath_application::plan::{ReferenceVariation, application_run, reference};
use aftermath_application::{ApplicationRun, ExpectedOutputs, record};
use aftermath_core::Registry;
use aftermath_core::application::{Change, Observation, OutputLog, Row, Sent};
use aftermath_core::check::{Call, Operation, Outcome, Value};
use aftermath_core::hosts::{Capabilities, Hosts, InjectedFault, Request, Response, RunError};
use aftermath_core::seed::Seed;
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_judge::history::HistoryRun;
use aftermath_judge::record::RunId;
use aftermath_record::application::Output;
use aftermath_record::record::Record;
use aftermath_scenario::config::Scenario;
use aftermath_scenario::parse;
use std::cell::RefCell;
use std::path::Path;
use std::sync::Arc;

pub const MS: u64 = 1_000_000;

/// Six inputs, 100 ms apart. The worker is down from 250 ms to 1,250 ms.
const SCENARIO: &str = "
nodes = [{ role = 'worker', start = 'work' }]
fault = [{ process-crash = { node = 'worker1' }, at = '250ms', for = '1s' }]
";

/// One input that the application has applied.
#[derive(Clone, Copy)]
pub struct Applied {
    pub n: u64,
    pub at_ms: u64,
}

/// What the rows of an application may depend on.
pub struct World<'a> {
    pub applied: &'a [Applied],
    pub seed: u64,
    /// The first value of a sequence in an SQL server.
    pub first_serial: u64,
    pub length_ms: u64,
}

pub type Rows = fn(&World) -> Vec<Row>;

pub fn row<const N: usize>(cells: [(&str, u64); N]) -> Row {
    cells.into_iter().map(|(column, value)| (column.to_string(), value.to_string())).collect()
}

struct Unused;

impl Hosts for Unused {
    fn execute(&self, _: &Request) -> Result<Response, RunError> {
        Err("the runs are made by hand".into())
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::DETERMINISTIC_APPLICATIONS
    }
}

pub struct Model {
    scenario: Scenario,
    /// For each output.
    rows: Vec<Rows>,
    /// The reference runs that the judge has asked for, beyond the two main ones.
    pub asked: RefCell<Vec<ReferenceVariation>>,
}

impl Model {
    /// `keys` are the further keys of the one output.
    pub fn new(keys: &str, rows: Rows) -> Model {
        Model::of_outputs("", &[("rows", keys, rows)])
    }

    /// `input_keys` are the further keys of the input. Each output has a name and further keys, and
    /// they are in the order of their names.
    pub fn of_outputs(input_keys: &str, outputs: &[(&str, &str, Rows)]) -> Model {
        let mut text =
            format!("{SCENARIO}[inputs.orders]\ncommand = 'send'\ncount = 6\n{input_keys}\n");
        for (name, keys, _) in outputs {
            let has_source = keys.contains("calls =") || keys.contains("files =");
            let source = if has_source { "" } else { "command = 'read'" };
            text += &format!("[outputs.{name}]\n{source}\nevery = '50ms'\n{keys}\n");
        }
        if text.contains("calls =") {
            text += "[servers]\npartner = { use = 'http' }\n";
        }
        let registry = Registry::built_in().with_clusters(|_| Arc::new(Unused));
        let scenario = parse(&text, "test.toml", Path::new("."), &registry);
        let scenario = scenario.unwrap_or_else(|errors| panic!("{errors}"));
        let rows = outputs.iter().map(|(_, _, rows)| *rows).collect();
        Model { scenario, rows, asked: RefCell::default() }
    }

    /// Judges a run that has applied these inputs on time, all of them acknowledged.
    pub fn judge(&self, applied: &[u64]) -> Record {
        self.judge_changed(applied, |_| {})
    }

    pub fn judge_changed(&self, applied: &[u64], change: impl FnOnce(&mut Recorded)) -> Record {
        let timed = |(place, n): (usize, &u64)| {
            let is_probe = *n == 6 && place + 1 == applied.len();
            Applied { n: *n, at_ms: if is_probe { 5_050 } else { 100 * place as u64 + 50 } }
        };
        self.judge_timed(&applied.iter().enumerate().map(timed).collect::<Vec<_>>(), change)
    }

    pub fn judge_timed(&self, applied: &[Applied], change: impl FnOnce(&mut Recorded)) -> Record {
        let scenario = &self.scenario;
        let case = &scenario.services[0];
        let spec = case.config.cluster().unwrap();
        let application = spec.application.as_ref().unwrap();
        let plan = &application_run(&case.config, Seed(5), 0).unwrap();
        let references = &|variation: &ReferenceVariation| {
            let mut asked = self.asked.borrow_mut();
            let is_main =
                matches!(variation, ReferenceVariation::Plain | ReferenceVariation::Shifted);
            if !is_main && !asked.contains(variation) {
                asked.push(variation.clone());
            }
            Ok(Arc::new(self.without_faults(&reference(plan, spec, application, variation))))
        };
        let mut recorded = self.run(plan, applied, 5_000);
        recorded.faults = vec![InjectedFault {
            at: Some(250 * MS),
            until: 1_250 * MS,
            place: "worker1".to_string(),
            left_out: None,
            effects: vec!["worker1 was killed".to_string()],
        }];
        change(&mut recorded);
        let run = HistoryRun { scenario, case, plan, result: &Ok(recorded), folder: None };
        let expectation = &ExpectedOutputs::new(application, references);
        let judged = ApplicationRun { run, spec, application, expectation, references };
        record(&judged, RunId { seed: 5, stratum: None })
    }

    fn without_faults(&self, plan: &LoadPlan) -> Recorded {
        let own = plan.application().unwrap();
        let probe_ms = own.sends.last().unwrap().due_ns / MS + 15_000;
        let mut applied = Vec::new();
        for (place, send) in own.sends.iter().chain(&own.probe).chain(&own.late).enumerate() {
            let sent_ms = if place < own.sends.len() { send.due_ns / MS } else { probe_ms };
            let input = Applied { n: send.message as u64 + 1, at_ms: sent_ms + 50 };
            applied.extend(vec![input; send.copies as usize]);
        }
        self.run(plan, &applied, probe_ms)
    }

    fn run(&self, plan: &LoadPlan, applied: &[Applied], probe_ms: u64) -> Recorded {
        let own = plan.application().unwrap();
        let length_ms = (probe_ms + 130_000).max(own.min_length_ns / MS);
        let first_serial = if own.skips_sequences { 1_001 } else { 1 };
        let world = World { applied, seed: plan.seed, first_serial, length_ms };
        let times_ns =
            own.sends.iter().map(|send| send.due_ns).chain(vec![probe_ms * MS; 1 + own.late.len()]);
        let history: Vec<Operation> = times_ns.map(acknowledged).collect();
        let sent = history.iter().map(|input| Some(input.completed_ns));
        let application = Observation {
            sent: sent.map(|acknowledged_ns| Sent { acknowledged_ns, ..Sent::default() }).collect(),
            outputs: self.rows.iter().map(|rows| log_of(*rows, &world)).collect(),
            probe_ns: Some(probe_ms * MS),
            quiet_for_ns: Some(130_000 * MS),
            ..Observation::default()
        };
        Recorded {
            nodes: vec!["worker1".to_string()],
            history,
            application,
            load_end_ns: probe_ms * MS,
            length_ns: length_ms * MS,
            ..Recorded::default()
        }
    }
}

/// The output as it is after each input.
fn log_of(rows_of: Rows, world: &World) -> OutputLog {
    let mut log = OutputLog::default();
    for count in 0..=world.applied.len() {
        let applied = &world.applied[..count];
        let rows = rows_of(&World { applied, ..*world });
        let new: Vec<Row> = rows.iter().filter(|row| !log.rows.contains(row)).cloned().collect();
        if !new.is_empty() {
            let at_ns = applied.last().map_or(0, |input| input.at_ms * MS);
            log.changes.push(Change { at_ns, gap_ns: 50 * MS, rows: new });
        }
        log.rows = rows;
    }
    log
}

fn acknowledged(at_ns: u64) -> Operation {
    let call = Call { f: "send".to_string(), key: Value::Null, value: Value::Null };
    let outcome = Outcome::Ok(Value::Null);
    Operation { client: 0, call, invoked_ns: at_ns, completed_ns: at_ns + MS, outcome }
}

pub fn output(record: &Record) -> &Output {
    &record.application().unwrap().outputs[0]
}

/// The rows that were lost, duplicated, wrong and unexpected.
pub fn harm(record: &Record) -> [u64; 4] {
    let counts = record.counts;
    [counts.lost, counts.duplicates, counts.wrong, counts.unexpected]
}
