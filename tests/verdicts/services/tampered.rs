//! Property: an exactly-once run of a service is no longer held once one output is tampered with.

use super::super::tamper::{Tamper, for_any_tampering};
use super::{relay, retrying, under};
use aftermath::builder::Fault;
use aftermath::{Registry, Scenario, Status, service};
use aftermath_core::hosts::{Output, RunResult};
use aftermath_judge::record::RunId;
use aftermath_judge::service::{ServiceRun, record};
use aftermath_judge::status::AfterHealing;
use aftermath_runner::subject::references::{ReferenceCache, ReferenceRun};
use aftermath_runner::subject::service::ServiceSubject;
use aftermath_scenario::parse;
use std::path::Path;

#[test]
fn one_tampered_output_breaks_the_run() {
    let entry = service("relay", |system| retrying(system.host("a", |_| relay())));
    let text = under(Fault::process_crash("a"), Scenario::of(entry.clone())).text();
    let registry = Registry::built_in().with_service(entry.clone());
    let scenario = &parse(&text, "relay", Path::new("."), &registry).expect("a scenario");
    let case = &scenario.services[0];
    let id = RunId { seed: 0, stratum: None };
    let subject = ServiceSubject { scenario, case, references: &ReferenceCache::default() };
    let reference = &subject.with_reference(id.seed, ReferenceRun::clone);
    let plan = &subject.plan(id, reference);
    let status = |run: RunResult| {
        let after_healing = AfterHealing::Served;
        let run = &Ok(run);
        let outliving_state = None;
        record(
            &ServiceRun { scenario, case, plan, run, reference, after_healing, outliving_state },
            id,
        )
        .status
    };
    let run = entry.hosts.run(plan).expect("a run");
    assert_eq!(status(run.clone()), Status::Held);
    for_any_tampering(256, run.outputs.len(), |tamper, at| {
        let output = run.outputs[at].clone();
        let mut run = run.clone();
        match tamper {
            Tamper::Drop => drop(run.outputs.remove(at)),
            Tamper::Repeat => run.outputs.insert(at, output),
            Tamper::Alter => run.outputs[at].value.push('x'),
            Tamper::Invent => run.outputs.insert(at, Output { input: 50 + at as u64, ..output }),
        }
        assert_eq!(status(run), Status::Broken);
    });
}
