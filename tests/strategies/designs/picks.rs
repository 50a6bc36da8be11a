//! `pick` recommends no design that the failure of another machine breaks.

use super::{BILLING, Dice, MS, records};
use crate::support::effort::seed_range;
use crate::support::{Ran, Scratch, aftermath};
use aftermath_record::record::Status;
use aftermath_record::summary::Report;
use aftermath_record::summary::design::Design;
use serde_json::Value;

fn pick(text: &str, args: &[&str]) -> Ran {
    let scratch = Scratch::new("pick-design");
    let path = scratch.write("job.toml", text);
    aftermath(&[&["pick", &path, "--out", &scratch.at("out")], args].concat())
}

fn billing(rest: &str) -> String {
    format!(
        "strategies = ['passive-standby']
        fault = [{{ machine-loss = {{ node = 'pair' }}, at = '2.2s' }}]{BILLING}{rest}"
    )
}

#[test]
fn a_plain_sink_is_not_confirmed_because_only_the_join_was_failed() {
    let printed = pick(&billing(""), &[]).exits(1).unwrapped();
    let reason =
        "at each protected machine: at least once, but exactly once is required (at total)";
    assert!(printed.contains(reason), "{printed}");
}

#[test]
fn neither_a_rate_nor_another_fault_at_any_machine_keeps_the_loss_at_the_join() {
    let harmless = "at = '2.2s' }, { pause = { node = 'any' }, at = '4s', for = '5ms' }";
    for changed in ["at = '2.2s', per_month = 2 }", harmless] {
        let printed =
            pick(&billing("").replace("at = '2.2s' }", changed), &[]).exits(1).unwrapped();
        assert!(printed.contains("at least once, but exactly once is required"), "{printed}");
    }
}

#[test]
fn a_fault_that_misses_the_close_of_a_window_does_not_make_a_plain_sink_exactly_once() {
    let windows = billing("timing.interval = '250ms'")
        .replace("kind = 'sum'", "kind = 'tumbling-window', window = '2s'")
        .replace("node = 'pair' }, at = '2.2s'", "node = 'any' }, at = '3s'");
    let tried = records(&windows);
    assert!(tried.iter().all(|record| record.counts.duplicates == 0));
    let rows = Report::of(&tried, &[]).rows;
    assert_eq!(Design::all(&rows)[0].observed().expect("a guarantee").words(), "at least once");
    let printed = pick(&windows, &[]).exits(1).unwrapped();
    assert!(printed.contains("claims only at least once"), "{printed}");
}

/// Each operator checkpoints on its own, so the worst recovery is 4.4 s on seed 2 and 4.8 s on others.
#[test]
#[ignore = "gate"]
fn a_limit_that_only_some_offsets_of_checkpoints_meet_is_not_confirmed() {
    let job = "seeds = '1..2'
        strategies = ['passive-standby']
        input = { generated = { tuples = 6000, keys = 50 }, rate_per_s = 200 }
        source.watermark_every = '100ms'
        sink = { kind = 'transactional', reads = 'every-write' }
        timing.interval = '3s'
        fault = [{ machine-loss = { node = 'match' }, at = '10s', for = '1s' }]
        [pipeline]
        capacity_per_s = { match = 600, counts = 600 }
        [pipeline.operators]
        impressions = { kind = 'source' }
        clicks = { kind = 'source' }
        match = { kind = 'join', from = ['impressions', 'clicks'], window = '500ms' }
        counts = { kind = 'tumbling-window', from = 'match', window = '1s' }
        billing = { kind = 'sink', from = 'counts' }";
    let printed = pick(job, &["--require", "recovery < 4.6s"]).exits(1).unwrapped();
    assert!(printed.contains("seeds 2 to 9"), "{printed}");
    // No run misses this limit, but a further seed easily could.
    let printed = pick(job, &["--require", "recovery < 4.9s"]).exits(3).unwrapped();
    assert!(printed.contains("the worst case differs between seeds"), "{printed}");
}

#[test]
fn cases_with_other_options_are_other_designs() {
    let text = billing("[[case]]\nmatrix.'strategy.ship_output_log' = ['no', 'once']");
    assert_eq!(Design::all(&Report::of(&records(&text), &[]).rows).len(), 2);
    let ran = pick(&text, &["--require", "recovery < 1ms", "--format", "json"]).exits(1);
    let result: Value = serde_json::from_str(&ran.stdout).expect("one JSON object");
    assert_eq!(result["candidates"].as_array().map(Vec::len), Some(2));
}

#[test]
fn the_page_marks_every_operator_that_failed() {
    let scratch = Scratch::new("design-page");
    let path = scratch.write("job.toml", billing("").replace("node = 'pair'", "node = 'any'"));
    aftermath(&["run", &path, "--out", &scratch.at("out")]).exits(0);
    let page = std::fs::read_to_string(scratch.at("out/report.html")).expect("a page");
    let (_, sketch) = page.split_once("aria-label=\"Dataflow").expect("a dataflow");
    let (sketch, _) = sketch.split_once("</svg>").expect("its end");
    assert_eq!(sketch.matches("<circle").count(), 5, "{sketch}");
    assert!(sketch.contains("lost machine, one at a time"), "{sketch}");
    assert!(page.contains("<code>at = { stepped_from = TIME }</code>"));
}

#[test]
fn rates_in_several_cases_give_no_month() {
    let cases = "[[case]]\nmatrix.'fault.0.per_month' = [1, 2]";
    let ran = pick(&billing(cases), &["--require", "monthly.downtime < 1s"]);
    ran.exits(2).complains("put all failures into one case");
}

#[test]
fn cases_that_differ_only_in_their_faults_are_one_candidate() {
    let cases = "[[case]]\nname = 'join'\n\
                 [[case]]\nname = 'writer'\nset.'fault.0.machine-loss.node' = 'total'";
    let printed = pick(&billing(cases), &[]).exits(1).unwrapped();
    assert!(printed.contains("nearest miss: passive-standby, case \"join + writer\""), "{printed}");
}

#[test]
#[ignore = "gate"]
fn a_pick_names_the_machines_that_it_has_not_tried() {
    let printed = pick(&billing("pipeline.protect = ['pair']"), &[]).exits(0).unwrapped();
    assert!(printed.contains("tried with a lost machine at pair"), "{printed}");
    assert!(
        printed.contains("not protected, and not tried: orders, payments, total and bills"),
        "{printed}"
    );
}

/// Lets `pick` choose a design for a random job, from a fault at one machine or at any. Then fails each
/// machine of that design with a written fault. Returns whether there was a pick.
fn pick_survives_every_machine(seed: u64) -> bool {
    let mut dice = Dice::new(seed);
    let kinds = ["kind = 'map'", "kind = 'sum'", "kind = 'tumbling-window', window = '50ms'"];
    let mut job = String::from("pipeline.operators.op0 = { kind = 'source' }\n");
    let operators = dice.one_of(&[2, 3]);
    let mut machines = vec!["coordinator".to_string()];
    for number in 1..=operators {
        // Only a map can follow a window.
        let kind = dice.one_of(&kinds[..if number == operators { 3 } else { 2 }]);
        let instances = if number == operators { dice.one_of(&[1, 2]) } else { 1 };
        job += &format!(
            "pipeline.operators.op{number} = {{ from = 'op{}', partition = 'key', {kind} }}
            pipeline.parallelism.op{number} = {instances}
            pipeline.capacity_per_s.op{number} = {}\n",
            number - 1,
            dice.one_of(&[500, 800, 2_000]),
        );
        for instance in 0..instances {
            machines.extend([0, 1].map(|replica| format!("op{number}/{instance}/{replica}")));
        }
    }
    job += &format!(
        "pipeline.operators.out = {{ kind = 'sink', from = 'op{operators}' }}
        input = {{ generated = {{ tuples = 600, keys = {} }}, rate_per_s = 250 }}
        timing = {{ heartbeat = '20ms', interval = '{}' }}\n",
        dice.one_of(&[10, 60]),
        dice.one_of(&["100ms", "200ms"]),
    );
    let kind = dice.one_of(&["machine-loss", "process-crash", "pause"]);
    let fault = |node: &str, at: u64| {
        format!("fault = [{{ {kind} = {{ node = '{node}' }}, at = '{at}ms', for = '150ms' }}]\n")
    };
    let sinks = [
        (
            "plain",
            "'active-standby', 'passive-standby', 'checkpoint-rollback'",
            "append",
            "every-write",
        ),
        ("keyed", "'active-standby', 'passive-standby'", "append", "idempotent"),
        ("committing", "'checkpoint-rollback'", "transactional", "every-write"),
    ];
    let cases = sinks.map(|(name, strategies, kind, reads)| {
        format!(
            "[[case]]\nname = '{name}'\nstrategies = [{strategies}]\n\
             set.sink = {{ kind = '{kind}', reads = '{reads}' }}\n"
        )
    });
    let guarantee = dice.one_of(&["exactly-once", "exactly-once", "at-least-once"]);
    let limit_ms = dice.one_of(&[300, 500, 900]);
    let text = format!(
        "seeds = '{seed}..{}'\n{job}{}{}",
        seed + 1,
        fault(dice.one_of(&["op1", "op1", "any"]), 600),
        cases.concat()
    );
    let limit = format!("recovery < {limit_ms}ms");
    let ran = pick(&text, &["--guarantee", guarantee, "--require", &limit, "--format", "json"]);
    let result: Value = serde_json::from_str(&ran.stdout).expect(&ran.stderr);
    let Some(strategy) = result["pick"]["strategy"].as_str() else { return false };
    let (.., sink, reads) = sinks.iter().find(|it| result["pick"]["case"] == it.0).expect("a case");
    for machine in &machines[usize::from(strategy != "checkpoint-rollback")..] {
        let written = format!(
            "seeds = '{}..{}'\nstrategies = ['{strategy}']\n\
             sink = {{ kind = '{sink}', reads = '{reads}' }}\n{job}{}",
            seed + 1,
            seed + 2,
            fault(machine, 500 + dice.0.below(300)),
        );
        let record = records(&written).remove(0);
        let shown = record.shown_guarantee();
        let recovery = record.recovery_time();
        let is_kept = record.status != Status::Broken
            && !shown.gap
            && (!shown.duplicates || guarantee == "at-least-once")
            && recovery.ns() == recovery.at_least_ns()
            && recovery.ns().unwrap_or(0) < limit_ms * MS;
        assert!(is_kept, "{guarantee}, {limit}: {shown:?} {recovery:?}\n{written}\n{result:#}");
    }
    true
}

#[test]
#[ignore = "gate"]
fn the_picks_for_some_jobs_survive_every_machine() {
    assert!((0..4).filter(|seed| pick_survives_every_machine(*seed)).count() > 0);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "gate"]
    fn the_picks_for_a_hundred_jobs_survive_every_machine() {
        let seeds = seed_range(100);
        let picks = seeds.clone().filter(|seed| pick_survives_every_machine(*seed)).count();
        println!("{picks} of {} jobs had a pick", seeds.clone().count());
        assert!(2 * picks > seeds.count(), "{picks}");
    }
}
