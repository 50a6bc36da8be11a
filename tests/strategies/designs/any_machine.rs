//! Faults at any machine, and the review that they give.

use super::{BILLING, records};
use crate::support::reader::{read, wrong};
use crate::support::{Scratch, aftermath, aftermath_at, assert_fits, records_in};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::Report;

const ANY: &str = "{ machine-loss = { node = 'any' }, at = '2.2s', for = '1s' }";

fn job(strategy: &str, faults: &str) -> String {
    format!("strategies = ['{strategy}']\nfault = [{faults}]{BILLING}")
}

fn machines(records: &[Record]) -> Vec<&str> {
    records.iter().filter_map(|record| record.failed_machine.as_deref()).collect()
}

#[test]
fn each_machine_gives_the_run_that_a_written_fault_gives() {
    for (strategy, nodes) in [
        (
            "passive-standby",
            &["orders", "payments", "pair", "pair/0/1", "total", "total/0/1", "bills"][..],
        ),
        ("checkpoint-rollback", &["orders", "payments", "pair", "total", "bills", "coordinator"]),
    ] {
        let tried = records(&job(strategy, ANY));
        assert_eq!(tried.len(), nodes.len(), "{:?}", machines(&tried));
        for (record, node) in tried.iter().zip(nodes) {
            // Sources and sinks fail over by themselves, within the detection time.
            let is_end = ["orders", "payments", "bills"].contains(node);
            let fault =
                ANY.replace("any", node).replace("'1s'", if is_end { "'300ms'" } else { "'1s'" });
            let written = records(&job(strategy, &fault)).remove(0);
            assert_eq!((&record.trace_hash, record.counts), (&written.trace_hash, written.counts));
            assert_eq!(record.status, Status::Held, "{node}: {:?}", record.reasons);
        }
    }
}

#[test]
fn the_row_has_the_weakest_guarantee_and_the_failure_behind_it() {
    let pause = "{ pause = { node = 'any' }, at = '2.2s', for = '50ms' }";
    let tried = records(&job("passive-standby", &format!("{pause}, {ANY}")));
    assert!(tried.len() == 14 && tried.iter().all(|record| record.faults.len() == 1));
    let row = &Report::of(&tried, &[]).rows[0];
    assert_eq!(row.observed_words(), "at least once");
    let worst = row.worst_faults(Quantity::Duplicates).expect("it has duplicates");
    assert_eq!(worst.words(), "a lost machine at total");
}

#[test]
fn instances_are_tried_once_only_if_they_are_alike() {
    let parallel = format!("pipeline.parallelism.total = 2\n{}", job("amnesia", ANY));
    assert_eq!(machines(&records(&parallel)), ["orders", "payments", "pair", "total", "bills"]);
    let skewed = parallel.replace("keys = 50", "keys = 50, hot = '30%'");
    assert_eq!(
        machines(&records(&skewed)),
        ["orders", "payments", "pair", "total/0", "total/1", "bills"]
    );
    let slow = "fault = [{ slow-node = { node = 'total/1' }, at = '1s' }, ";
    let singled_out = parallel.replace("fault = [", slow);
    assert_eq!(
        machines(&records(&singled_out)),
        ["orders", "payments", "pair", "total/0", "total/1", "bills"]
    );
}

#[test]
fn a_fault_after_the_stream_tests_no_machine() {
    let tried = records(&job("passive-standby", &ANY.replace("2.2s", "20s")));
    assert!(tried.iter().all(|record| record.status == Status::Inconclusive));
}

#[test]
fn a_machine_may_be_idle_only_if_the_fault_disturbs_another() {
    let slow = job("checkpoint-rollback", &ANY.replace("machine-loss", "slow-node"));
    assert!(records(&slow).iter().all(|record| record.status == Status::Held));
    // Without a service time, no machine can be slowed, and a nuisance is no evidence for that.
    let lossy = "fault = [{ message-loss = { from = 'pair', to = 'total', probability = '5%' }, at = '1s' }, ";
    let free = slow.replace("pipeline.capacity_per_s", "# ").replace("fault = [", lossy);
    assert!(records(&free).iter().all(|record| record.status == Status::Inconclusive));
}

#[test]
fn an_operator_that_is_called_any_keeps_its_name() {
    let tried = records(&job("amnesia", ANY).replace("total", "any"));
    assert_eq!((tried.len(), &*tried[0].faults[0].node), (1, "any/0/0"));
}

#[test]
fn failures_that_cannot_be_tried_alone_are_rejected() {
    let rated = ANY.replace(" }, at", " }, per_month = 2, at");
    for (faults, expected) in [
        (ANY.replace("'2.2s'", "{ point = 'took-over' }"), "needs a time"),
        (format!("{ANY}, {}", ANY.replace("'2.2s'", "{ after = '1s' }")), "separate runs"),
        (ANY.replace("'any'", "['any', 'pair']"), "cannot be used here"),
        (format!("{rated}, {ANY}"), "this failure has no rate"),
        (format!("{rated}, {}", ANY.replace("any", "pair")), "this failure has no rate"),
        (rated.replace("= 2,", "= -1,"), "per_month"),
        (rated.replace("= 2,", "= 'often',"), "per_month"),
    ] {
        wrong(read(&job("amnesia", &faults)), &[expected]);
    }
    let drawn = format!("draw.'timing.interval' = ['1s', '2s']\n{}", job("amnesia", ANY));
    wrong(read(&drawn), &["cannot be combined with `draw`"]);
}

#[test]
fn a_run_is_replayed_with_its_record() {
    let scratch = Scratch::new("any-replayed");
    let strata = "{ pause = { node = 'any' }, at = { strata = 2, start = '1s', span = '1s' }, \
                  for = '1s', per_month = 1 }";
    let rated = ANY.replace(" }, at", " }, per_month = 2, at");
    let path = scratch.write("job.toml", job("checkpoint-rollback", &format!("{rated}, {strata}")));
    aftermath(&["run", &path, "--out", &scratch.at("out")]).exits(0);
    let stored = records_in(&scratch.at("out"));
    assert_eq!(stored.len(), 6 + 6 * 2);
    for number in [1, 6] {
        let ran =
            aftermath(&["replay", &path, "--stratum", &number.to_string(), "--format", "json"]);
        let replayed: Record = serde_json::from_str(&ran.exits(0).stdout).expect("a record");
        assert_eq!(replayed, stored[number]);
    }
}

#[test]
fn the_review_has_a_line_for_each_design_at_80_columns() {
    let scratch = Scratch::new("review");
    let matrix = "[[case]]\nmatrix = { 'fault.0.machine-loss.node' = ['pair', 'total'], \
                  'timing.interval' = ['250ms', '1s'] }";
    let text = job("passive-standby", &ANY.replace("any", "pair")) + matrix;
    let ran =
        aftermath_at(80, &["run", &scratch.write("job.toml", text), "--out", &scratch.at("out")]);
    assert_fits(&ran, 80);
    let printed = ran.exits(0).stdout;
    assert!(printed.contains("with a lost machine at pair or total"), "{printed}");
    assert_eq!(printed.matches("at least once").count(), 2, "{printed}");
    assert!(!printed.contains("exactly once"), "{printed}");
    let figure = std::fs::read_to_string(scratch.at("out/tradeoff.svg")).expect("a figure");
    assert!(
        figure.contains("What to pick for at least once, with a lost machine at pair or total")
    );
    assert!(!figure.contains("What to pick for exactly once"));
}
