//! The runs of an engine, as scenarios and the judge see them.

use super::consumer::CustomConsumer;
use super::engine::Engine;
use super::run::fault::{Action, action};
use super::run::{Baseline, HOSTS};
use super::sandbox::{self, exchange::Job, places};
use super::source::leaves;
use super::values;
use crate::cluster::machine;
use crate::os::installed;
use crate::tracer;
use aftermath_core::hosts::{
    Capabilities, Hosts, HostsPlan, Input, Output, Request, Response, RunError, RunResult, Sent,
};
use aftermath_core::{Options, Program};
use std::marker::PhantomData;
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock};

/// The most reference runs that are kept.
const REMEMBERED: usize = 1000;

type Reference = Result<(RunResult, Baseline), RunError>;
type References = Vec<(HostsPlan, Arc<OnceLock<Reference>>)>;

pub struct Runs<E> {
    options: Options,
    /// The consumer, if it is not our own.
    consumer: Option<Program>,
    references: Mutex<References>,
    engine: PhantomData<fn() -> E>,
}

impl<E: Engine> Runs<E> {
    pub fn new(options: Options, consumer: Option<Program>) -> Runs<E> {
        Runs { options, consumer, references: Mutex::default(), engine: PhantomData }
    }

    fn run_once(&self, plan: &HostsPlan, baseline: Option<Baseline>) -> Reference {
        let consumer = match &self.consumer {
            Some(program) => {
                let folder = places::folder_of(program)?;
                Some(CustomConsumer { command: program.command.clone(), folder })
            }
            None => None,
        };
        let options = self.options.iter().map(|(name, value)| (name.into(), value.into()));
        let job = Job {
            engine: E::NAME.to_string(),
            options: options.collect(),
            consumer,
            plan: plan.clone(),
            baseline,
        };
        Ok(sandbox::run(job, places::cover(self.consumer.as_ref())?)??)
    }

    /// The reference run of a custom consumer, made once for each plan.
    fn reference(&self, plan: &HostsPlan) -> Reference {
        let plan = fault_free(plan);
        let mut references = self.references.lock().expect("no run panics with it");
        let known = references.iter().find(|(known, _)| *known == plan);
        let reference = known.map(|(_, reference)| Arc::clone(reference)).unwrap_or_else(|| {
            // The first ones stay for the report, and the latest ones for runs in progress.
            if references.len() >= REMEMBERED {
                references.remove(REMEMBERED / 2);
            }
            let reference = Arc::default();
            references.push((plan.clone(), Arc::clone(&reference)));
            reference
        });
        drop(references);
        reference.get_or_init(|| self.run_once(&plan, None)).clone()
    }
}

impl<E: Engine> Hosts for Runs<E> {
    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        let plan = request.inputs()?;
        if self.consumer.is_none() {
            return Ok(Response::Inputs(self.run_once(plan, Some(Baseline::default()))?.0));
        }
        let (reference, baseline) = self.reference(plan)?;
        let (mut result, _) = self.run_once(plan, Some(baseline))?;
        if !values::differing(&reference.outputs, &result.outputs).is_empty() {
            let (second, _) = self.run_once(&fault_free(plan), None)?;
            result.unstable_values =
                values::unstable(&reference.outputs, &result.outputs, &second.outputs);
        }
        Ok(Response::Inputs(result))
    }

    fn note(&self) -> Option<String> {
        // `check` has reported the error.
        let notes = places::notes(self.consumer.as_ref()?).ok()?;
        (!notes.is_empty()).then(|| notes.join("\n      "))
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::REAL_ENGINES
    }

    /// The built-in consumer needs no run: each input comes out once, with its value.
    fn without_faults(&self, plan: &HostsPlan) -> Result<RunResult, RunError> {
        let hosts = HOSTS.map(str::to_string).to_vec();
        if self.consumer.is_some() {
            // A failed set-up makes the runs of this case inconclusive, and lets other cases run.
            return Ok(match self.reference(plan) {
                Ok((result, _)) => result,
                Err(why) => {
                    RunResult { impossible: Some(why.to_string()), hosts, ..RunResult::default() }
                }
            });
        }
        let output = |(input, id): (&Input, u64)| Output {
            at: leaves(input.due),
            input: id,
            what: String::new(),
            value: input.value.clone(),
        };
        let outputs: Vec<Output> = plan.inputs.iter().zip(0..).map(output).collect();
        Ok(RunResult {
            hosts,
            sent: outputs.iter().map(|output| Sent::Accepted { at: output.at }).collect(),
            length_ns: outputs.last().map_or(0, |output| output.at),
            outputs,
            drained: true,
            ..RunResult::default()
        })
    }

    fn check(&self, request: &Request) -> Result<(), RunError> {
        for fault in &request.inputs()?.faults {
            if action(fault)? == Action::CutPower {
                tracer::probe(false).map_err(|error| {
                    error.context("`power-loss` cannot be injected here".into())
                })?;
            }
        }
        E::check(&self.options)?;
        self.consumer.as_ref().map_or(Ok(()), check_consumer)?;
        Ok(sandbox::probe()?)
    }
}

fn check_consumer(program: &Program) -> Result<(), RunError> {
    let name = &program.command[0];
    if !is_there(name, &program.folder) {
        return Err(format!("there is no program `{name}` for the consumer: install it").into());
    }
    places::cover(Some(program))?;
    // Only some of these words name files, and the others are ignored.
    let words = Vec::from_iter(program.command.iter().map(String::as_str));
    match machine::folder::lack(&places::folder_of(program)?, &words) {
        Some(lack) => Err(format!("{}\n  {}", lack.what, lack.remedies.join("\n  ")).into()),
        None => Ok(()),
    }
}

/// The plan of the reference run. Real runs ignore `longest_ns`, which depends on the faults.
fn fault_free(plan: &HostsPlan) -> HostsPlan {
    HostsPlan { faults: Vec::new(), longest_ns: 0, ..plan.clone() }
}

/// Whether a program can be started: from this folder if its name is a path.
fn is_there(program: &str, folder: &Path) -> bool {
    if program.contains('/') {
        folder.join(program).is_file()
    } else {
        installed::find(program).is_some()
    }
}
