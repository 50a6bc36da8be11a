//! Moves the fault of a design to each of its protected machines. The loss of a join may leave a plain
//! sink exactly once, because the next operator drops the copies. Nothing drops those of the last one.

use aftermath_record::words::distinct;
use aftermath_scenario::config::{
    ANY, Case, Expect, FaultAt, FaultPlace, Reach, RunConfig, Scenario, Target,
};

/// Adds to a scenario that has one design each of its faults at any protected machine. Returns `false`
/// if they are at any machine already. The new cases expect nothing, and have no rates, because both
/// are about the faults as they were written.
///
/// # Errors
/// Why no fault can be moved, as a clause.
pub fn spread_faults(scenario: &mut Scenario) -> Result<bool, &'static str> {
    let mut cases: Vec<Case> = Vec::new();
    let mut outcome = Ok(false);
    for case in &scenario.cases {
        let mut is_replaced = false;
        for named in with_named_faults(&case.config) {
            let config = match spread(case, named) {
                Ok(config) => config,
                Err(why) => {
                    outcome = if outcome == Ok(true) { outcome } else { Err(why) };
                    continue;
                }
            };
            outcome = Ok(true);
            let machines: Vec<Target> =
                config.failures().into_iter().filter_map(|it| it.target).collect();
            let mut written = case.config.faults.iter().flat_map(|fault| fault.place.targets());
            is_replaced =
                case.config.failures().is_empty() && written.all(|it| machines.contains(it));
            // Cases that differed in their machine are now the same.
            if cases.iter().all(|known| known.config.faults != config.faults) {
                let name = format!("{}, {ANY} machine", case.name);
                cases.push(Case { name, config, expect: Expect::default(), ..case.clone() });
            }
        }
        cases.extend((!is_replaced).then(|| case.clone()));
    }
    scenario.cases = cases;
    outcome
}

/// One configuration for each kind of run of a case in which a fault names its place.
fn with_named_faults(config: &RunConfig) -> Vec<RunConfig> {
    let failures = config.failures();
    let shared = config.without_failures();
    let is_tested = failures.is_empty() || !shared.faults.iter().all(|it| it.is_lasting_nuisance());
    let named = failures.into_iter().filter(|failure| failure.target.is_none());
    let rated = named.map(|failure| config.with_failure(failure).with_plain_faults());
    is_tested.then_some(shared).into_iter().chain(rated).collect()
}

fn spread(case: &Case, named: RunConfig) -> Result<RunConfig, &'static str> {
    let mut config = RunConfig { reach: Reach::Protected, ..named };
    if case.draws.is_some() || config.swarm.is_some() {
        return Err("each seed draws faults or settings");
    }
    let mut of_machines = config
        .faults
        .iter()
        .enumerate()
        .filter(|(_, fault)| !fault.place.targets().is_empty() && !fault.is_lasting_nuisance());
    let (number, fault) = of_machines.next().ok_or("no machine fails")?;
    if of_machines.next().is_some() || fault.place.targets().len() > 1 {
        return Err("several machines fail in each run");
    }
    if config.faults.iter().any(|fault| fault.at.is_awaited()) {
        return Err("a fault waits for a protocol point");
    }
    let fault = &mut config.faults[number];
    fault.place =
        FaultPlace::nodes(vec![Target { operator: ANY.into(), instance: 0, replica: None }]);
    if let FaultAt::Stepped { any_instance, .. } = &mut fault.at {
        *any_instance = None;
    }
    if !config.is_at_any_machine(&config.faults[number]) {
        return Err("an operator is called `any`");
    }
    if config.failures().is_empty() {
        return Err("no operator is protected");
    }
    Ok(config)
}

/// The operators and coordinators that [`spread_faults`] has left out of a scenario.
pub fn untried_machines(spread: &Scenario) -> Vec<String> {
    let mut all = Vec::new();
    let mut tried = Vec::new();
    for config in spread.cases.iter().map(|case| &case.config) {
        for fault in &config.faults {
            let names =
                |reach| config.machines(fault, reach).into_iter().map(|(it, _)| it.operator);
            if config.is_at_any_machine(fault) {
                all.extend(names(Reach::All));
                tried.extend(names(config.reach));
            }
            tried.extend(fault.place.targets().iter().map(|target| target.operator.clone()));
        }
    }
    distinct(all.into_iter().filter(|name| !tried.contains(name)))
}
