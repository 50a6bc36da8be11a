//! Moves the fault of a design to each of its protected machines. The loss of a join may leave a plain
//! sink exactly once, because the next operator drops the copies. Nothing drops those of the last one.

use aftermath_record::words::distinct;
use aftermath_scenario::config::{
    ANY, Case, Expect, FaultAt, FaultPlace, Reach, RunConfig, Scenario, Target,
};

/// Makes the faults of a scenario that has one design faults at any protected machine. Returns
/// `false` if they are at any machine already. Expectations are removed, because they are about the
/// faults as they were written.
///
/// # Errors
/// Why no fault can be moved, as a clause.
pub fn spread_faults(scenario: &mut Scenario) -> Result<bool, &'static str> {
    let is_spread =
        |case: &Case| case.config.faults.iter().any(|it| case.config.is_at_any_machine(it));
    if scenario.cases.iter().all(is_spread) {
        return Ok(false);
    }
    let mut cases: Vec<Case> = Vec::new();
    let mut outcome = Err("there is no case");
    for case in &scenario.cases {
        let spread = spread(case);
        if outcome.is_err() {
            outcome = spread.as_ref().map(|_| true).map_err(|why| *why);
        }
        let is_covered = |spread: &RunConfig| {
            let machines: Vec<Target> =
                spread.failures().into_iter().filter_map(|it| it.target).collect();
            case.config
                .faults
                .iter()
                .flat_map(|it| it.place.targets())
                .all(|it| machines.contains(it))
        };
        if !spread.as_ref().is_ok_and(is_covered) {
            cases.push(case.clone());
        }
        // Cases that differed in their machine are now the same.
        if let Ok(config) = spread
            && cases.iter().all(|known| known.config.faults != config.faults)
        {
            let name = format!("{}, {ANY} machine", case.name);
            cases.push(Case { name, config, expect: Expect::default(), ..case.clone() });
        }
    }
    if outcome.is_ok() {
        scenario.cases = cases;
    }
    outcome
}

fn spread(case: &Case) -> Result<RunConfig, &'static str> {
    let mut config = RunConfig { reach: Reach::Protected, ..case.config.clone() };
    if case.draws.is_some() || config.swarm.is_some() {
        return Err("each seed draws faults or settings");
    }
    if config.faults.iter().any(|fault| fault.per_month.is_some()) {
        return Err("the rate of a failure is that of the machine which it names");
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
