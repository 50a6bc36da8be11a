//! The typed workload means the same as the table `[workload]`.

use crate::services::workloads::ms;
use aftermath::builder::{Expect, Quantity, Workload};
use aftermath::history::Model;
use aftermath::{Scenario, service};

#[test]
fn every_key_has_a_method() {
    let workload = Workload::of(Model::Queue).rate_per_s(7).reads().keys(3).unordered();
    let workload = workload.single_leader().length(ms(1500)).after(ms(20)).steady(0.5);
    let expect = Expect::default().each(Quantity::SplitBrain, ms(0)..=ms(5));
    let text = Scenario::of(service("queue", |_| ())).workload(workload).expect(expect).text();
    let file = r#"
        expect.split_brain = { min = "0ns", max = "5ms" }
        service = { name = "queue", guarantee = "exactly-once" }
        [workload]
        kind = "queue"
        rate_per_s = 7
        reads = true
        keys = 3
        ordered = false
        single_leader = true
        length = "1.5s"
        after = "20ms"
        steady = "50%"
    "#;
    assert_eq!(text.parse::<toml::Table>(), file.parse::<toml::Table>());
}

#[test]
fn a_case_replaces_the_workload_and_has_its_own_expectations() {
    let scenario = super::references(|system, _| {
        let client = |call| super::rpc::use_set("store", "store", call);
        system
            .host("store", |host| super::rpc::store(host.kept()))
            .clients("c", 1, move |_| client);
    });
    let scenario = scenario.variants(&["correct"]).workload(super::short(Model::Set).reads());
    let results = scenario
        .matrix("rate", [10, 40], |case, rate: u32| {
            // The load lasts 1.5 s, and one more write follows it.
            let writes = u64::from(rate) * 3 / 2 + 1;
            case.workload(super::short(Model::Set).rate_per_s(rate))
                .expect(Expect::default().each(Quantity::Acknowledged, writes..=writes))
        })
        .run();
    results.assert_held();
    assert_eq!(results.records().len(), 4);
}
