//! Compiles and runs the frozen programs.

use crate::support::{SMALL, Scratch, parse, plan};
use aftermath::strategy::{Item, NodeId, StrategyEntry};
use aftermath::{Scenario, Status};
use aftermath_systems::blocks::{Alignment, Step};
use aftermath_systems::context::Cx;

#[rustfmt::skip]
#[allow(deprecated, unused, clippy::all)]
#[path = "ab02119/programs/first_strategy.rs"]
mod first_strategy;

#[allow(deprecated, unused, clippy::all)]
mod campaign_test {
    use super::first_strategy;
    include!("ab02119/programs/keeps_its_claims.rs");
}

#[allow(deprecated, unused, clippy::all)]
mod shared_standby {
    include!("ab02119/programs/shared_standby.rs");
    pub const VARIANTS: [Entry; 3] = [ENTRY, TRIMS_EARLY, NEVER_LOADS];
}

#[rustfmt::skip]
#[allow(deprecated, unused, clippy::all)]
#[path = "26e94f0/programs/resend_all.rs"]
mod resend_all;

#[allow(deprecated, unused, clippy::all)]
mod strategy {
    use super::resend_all;
    include!("26e94f0/programs/strategy.rs");
}

#[cfg(unix)]
#[allow(deprecated, unused, clippy::all)]
mod service {
    include!("26e94f0/programs/service.rs");
    include!("26e94f0/programs/surroundings.rs");
}

#[rustfmt::skip]
#[allow(deprecated, unused, clippy::all)]
#[path = "f5b96282/programs/mod.rs"]
mod f5b96282;

#[rustfmt::skip]
#[allow(deprecated, unused, clippy::all)]
#[path = "7a4027f5/programs/mod.rs"]
mod of_7a4027f5;

#[rustfmt::skip]
#[allow(deprecated, unused, clippy::all)]
#[path = "3457ea28/programs/mod.rs"]
mod of_3457ea28;

#[rustfmt::skip]
#[allow(deprecated, unused, clippy::all)]
#[path = "2f82e5d7/programs/mod.rs"]
mod of_2f82e5d7;

#[rustfmt::skip]
#[allow(deprecated, unused, clippy::all)]
#[path = "c9289e31/programs/operator.rs"]
mod of_c9289e31;

fn after_machine_loss(strategy: StrategyEntry) -> Status {
    let scratch = Scratch::new("released-strategy");
    let fault = "[[fault]]\nmachine-loss = { node = 'count' }\nat = '150ms'\n";
    let path = scratch.write("loss.toml", format!("{SMALL}{fault}"));
    Scenario::load(path).with(strategy).run().records()[0].status
}

#[test]
fn strategies_of_ab02119_hold_and_their_bugs_are_found() {
    let examples = [first_strategy::RESEND_ALL, first_strategy::RESEND_AND_FORGET];
    assert_eq!(examples.map(after_machine_loss), [Status::Held, Status::Broken]);
    let statuses = shared_standby::VARIANTS.map(after_machine_loss);
    assert_eq!(statuses, [Status::Held, Status::Broken, Status::Broken]);
}

#[test]
fn alignment_cuts_at_the_last_barrier_and_ignores_old_ones() {
    let text = "strategies = ['checkpoint-rollback']\npipeline.name = 'diamond'\n\
                input = { rate_per_s = 100, generated = { tuples = 10, keys = 1 } }";
    let run = plan(&parse(text, "diamond.toml").cases[0].config, 0, 0);
    let union = run.systems.instances.iter().find(|instance| instance.inputs.len() == 2).unwrap();
    let me: NodeId = union.replicas[0];
    let cx = Cx { now: 0, me, plan: &run.systems };
    let mut alignment = Alignment::after(1);
    let steps = [(0, 1), (1, 1), (0, 2), (0, 2), (1, 2)]
        .map(|(input, number)| alignment.step(&cx, union.inputs[input], &Item::Barrier(number)));
    assert_eq!(steps, [Step::Wait, Step::Wait, Step::Wait, Step::Wait, Step::Cut(2)]);
}

#[test]
fn the_released_tables_of_keys_and_faults_are_still_written() {
    let keys = aftermath_harness::scenario::table_of_keys(&aftermath::Registry::built_in());
    assert!(keys.contains("| `[timing]` |") && keys.contains("| `[[fault]]` |"), "{keys}");
    let faults = aftermath_harness::scenario::table_of_faults();
    assert!(faults.contains("| `process-crash` | `node`"), "{faults}");
}
