//! The aimed order of `explore`, and marks that some run must reach.

mod marks;
mod store;

use aftermath::{Exploration, ServiceScenario, Status};
use store::{VARIANTS, store};

fn aimed(runs: usize) -> Exploration {
    Exploration::runs(runs).aimed().shrink_runs(0)
}

/// Makes the calls of a printed reproduction.
fn paste(mut scenario: ServiceScenario, reproduction: &str) -> ServiceScenario {
    for call in reproduction.replace("\\\"", "'")[1..].split(").") {
        let (method, arguments) = call.split_once('(').expect("a call");
        let texts = Vec::from_iter(arguments.split('"').skip(1).step_by(2));
        scenario = match (method, &texts[..]) {
            ("variants", names) => scenario.variants(names),
            ("seeds", []) => {
                let (from, to) = arguments.split_once("..").expect("a range");
                scenario.seeds(from.parse().unwrap()..to.parse().unwrap())
            }
            ("fault", [kind, place, at, lasts]) => scenario.fault(kind, place, at, lasts),
            ("fault_with", [kind, place, at, lasts, settings]) => {
                scenario.fault_with(kind, place, at, lasts, settings)
            }
            ("run", []) => scenario,
            _ => panic!("unexpected call {call}"),
        };
    }
    scenario
}

#[test]
#[ignore = "gate"]
fn a_missing_fsync_is_found_within_five_runs_whatever_the_seed() {
    let buggy = store(|_| ()).variants(&["never-syncs"]);
    for seed in 0..10 {
        let explored = buggy.clone().seeds(seed..seed + 1).explore(aimed(5));
        assert_eq!(explored.cases()[0].status(), Status::Broken, "seed {seed}: {explored}");
    }
}

#[test]
#[ignore = "gate"]
fn a_correct_store_holds_under_every_kind_of_fault_on_any_number_of_threads() {
    let store = store(|_| ());
    let [one, five] = [1, 5].map(|threads| store.explore(aimed(75).threads(threads)));
    one.assert_held();
    assert_eq!(one.to_string(), five.to_string());
    // The first two need UDP, and the third needs threads.
    assert!(one.to_string().contains("not tested: duplicate, reorder, preemption\n"), "{one}");
}

#[test]
#[ignore = "gate"]
fn a_server_that_waits_for_a_vanished_client_never_recovers() {
    let correct = store(|_| ());
    let buggy = correct.clone().variants(&[store::WITHOUT_TIMEOUT]);
    let crashes = || aimed(20).only(&["process-crash"]);
    let explored = buggy.explore(aimed(20));
    let [case] = explored.cases() else { panic!("not one case") };
    assert!(case.example().reasons[0].contains("never recovered"), "{case}");
    assert_eq!(case.example().faults[0].kind, "client-vanish", "{case}");
    assert_eq!(
        paste(buggy.clone(), &case.reproduction()).run().records()[0].status,
        Status::Broken
    );

    buggy.explore(aimed(20).without(&["client-vanish"])).assert_held();
    buggy.explore(crashes()).assert_held();
    let explored = correct.explore(aimed(20));
    explored.assert_held();
    assert!(explored.to_string().contains("client-vanish 1"), "{explored}");
    // Long faults leave 75 silent connections, whose timeouts outlast `drain_within`.
    let flooded = correct.explore(aimed(20).only(&["client-vanish"]));
    assert_eq!(flooded.cases()[0].status(), Status::Inconclusive, "{flooded}");
}

#[test]
#[ignore = "gate"]
fn a_bug_beyond_the_fault_model_is_not_reached() {
    let buggy = store(|_| ()).variants(&["rewrites-at-its-start"]);
    let crashes = || aimed(30).only(&["process-crash", "connection-reset"]);
    assert_eq!(buggy.explore(crashes()).cases()[0].status(), Status::Broken);
    buggy.explore(crashes().at_most_faults(1)).assert_held();
    buggy.explore(crashes().targets(&["a <-> *"])).assert_held();
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn bugs_that_need_two_faults_are_found_shrunk_and_reproduced() {
        let store = store(|_| ());
        let explored = store.clone().variants(&VARIANTS[2..6]).explore(aimed(150).shrink_runs(15));
        for case in explored.cases() {
            println!("{} runs: {}", case.runs(), case.reproduction());
            assert!(case.status() == Status::Broken && case.example().counts.lost > 0, "{case}");
            assert!(case.example().faults.len() <= 2, "{case}");
            let pasted = paste(store.clone(), &case.reproduction()).run();
            let [again] = pasted.records() else { panic!("not one run") };
            assert_eq!(
                (again.status, &again.trace_hash),
                (Status::Broken, &case.example().trace_hash)
            );
        }
    }
}
