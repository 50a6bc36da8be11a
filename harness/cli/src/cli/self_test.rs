//! `aftermath run --self-test`.

use super::exit::Exit;
use super::output::{Output, UsageError, wrong};
use aftermath_core::cluster::{Blindness, Control};
use aftermath_judge::record::RunId;
use aftermath_record::success::{Completeness, NoPass, Standing, decide};
use aftermath_record::words::clean;
use aftermath_record::words::shown_case;
use aftermath_runner::subject::recorded::RecordedSubject;
use aftermath_scenario::config::{Scenario, ServiceCase};

/// Runs the controls once for each distinct cluster and workload of the scenarios.
pub fn run(scenarios: &[Scenario]) -> Result<Exit, UsageError> {
    let is_cluster = |case: &ServiceCase| case.config.cluster().is_some();
    if let Some(other) =
        scenarios.iter().find(|it| !it.cases.is_empty() || !it.services.iter().all(is_cluster))
    {
        return Err(wrong(format!(
            "{}: --self-test is for clusters, which have [[nodes]]",
            other.path
        )));
    }
    let mut output = Output::default();
    let mut standings = Vec::new();
    for scenario in scenarios {
        let mut tested: Vec<&ServiceCase> = Vec::new();
        for case in &scenario.services {
            let Some(subject) = RecordedSubject::of(scenario, case) else { continue };
            if tested.iter().any(|earlier| is_same_recipe(earlier, case)) {
                continue;
            }
            tested.push(case);
            let name = clean(&format!("{}, {}", scenario.name, shown_case(&case.name)));
            output.print(&format!("self-test of {name}\n"));
            let plan = subject.plan(RunId { seed: 0, stratum: None });
            let controls = case.config.service.hosts.self_test(&plan).map_err(|why| {
                wrong(format!("{}: case \"{}\" could not be run: {why}", scenario.path, case.name))
            })?;
            for Control { blindness, text } in controls {
                let (sign, standing) = match blindness {
                    None => ('=', Standing::Held),
                    Some(Blindness::Reported) => ('○', Standing::Neutral),
                    Some(Blindness::Misleading) => ('?', Standing::Inconclusive),
                };
                output.print(&format!("  {sign} {text}\n"));
                standings.push(standing);
            }
        }
    }
    let decision = decide(Completeness::Whole, standings);
    output.print(match decision {
        Ok(_) => "\nself-test passed\n",
        Err(NoPass::Untested | NoPass::NothingHeld) => {
            "\nself-test inconclusive: no control has shown that a failure would be noticed\n"
        }
        Err(_) => {
            "\nself-test inconclusive: a run may hold although the system fails in a way marked ?\n"
        }
    });
    Ok(output.exit(decision.into()))
}

fn is_same_recipe(one: &ServiceCase, other: &ServiceCase) -> bool {
    let model = |case: &ServiceCase| case.config.workload().map(|workload| workload.model);
    let clusters = one.config.cluster().zip(other.config.cluster());
    clusters.is_some_and(|(one, other)| one.starts_like(other)) && model(one) == model(other)
}
