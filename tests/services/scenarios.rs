//! Services as subjects of scenarios. A stand-in answers in the place of real hosts, so the judge,
//! the library and the search are tested without any process.

use aftermath::{Guarantee, Registry, Results, Scenario, ServiceEntry};
use aftermath_core::hosts::{
    HostAt, HostFault, HostMark, HostPlace, Hosts, InjectedFault, Output, Packet, PacketKind,
    Request, Response, RunError, RunResult, Sent,
};
use aftermath_harness::shrink::{Limits, shrink};
use aftermath_judge::record::RunId;
use aftermath_record::record::{Record, Status};
use aftermath_runner::explore::campaign::Campaign;
use aftermath_scenario::config::{self, Worlds};
use aftermath_scenario::parse;
use std::ops::Range;
use std::panic::catch_unwind;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

const MS: u64 = 1_000_000;

/// A queue on one host, `a`. While the host is down, the client waits or is refused.
struct Queue {
    /// Makes each run another one.
    runs: AtomicU64,
}

impl Hosts for Queue {
    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        let plan = request.inputs()?;
        let run = self.runs.fetch_add(1, Ordering::Relaxed);
        let variant = plan.variant.as_str();
        let downs: Vec<Range<u64>> = plan.faults.iter().filter_map(down).collect();
        let mut seen = RunResult {
            hosts: ["a", "client", "consumer"].map(str::to_string).into(),
            marks: vec![HostMark { at: 0, host: "a".into(), name: "leads".into() }],
            length_ns: plan.longest_ns,
            drained: true,
            ..RunResult::default()
        };
        for (id, input) in (0..).zip(&plan.inputs) {
            let down = downs.iter().find(|down| down.contains(&input.due));
            let at = down.map_or(input.due, |down| down.end) + MS;
            let bytes = if variant == "differs" { run as u32 } else { 100 };
            seen.packets.push(Packet {
                at,
                from: (1, 9),
                to: (0, 7000),
                kind: PacketKind::Data,
                bytes,
                hash: id,
            });
            if variant == "silent" || variant == "refuses" && down.is_some() {
                seen.sent.push(Sent::Refused { at, why: "connection refused".into() });
                continue;
            }
            seen.sent.push(Sent::Accepted { at });
            // What it accepted just before the crash.
            let is_last =
                downs.iter().any(|down| (input.due..input.due + 10 * MS).contains(&down.start));
            let output =
                Output { at: at + MS, input: id, what: String::new(), value: input.value.clone() };
            if variant == "repeats" && is_last {
                seen.outputs.push(Output { at: at + 700 * MS, ..output.clone() });
            }
            if variant != "loses" || !is_last {
                seen.outputs.push(output);
            }
        }
        seen.outputs.sort_by_key(|output| output.at);
        let struck = |fault: &HostFault| {
            let down = down(fault).unwrap_or(0..0);
            let effects =
                if down.is_empty() { vec![] } else { vec!["the process died".to_string()] };
            let at = (!down.is_empty()).then_some(down.start);
            InjectedFault { at, until: down.end, place: "a".into(), effects, left_out: None }
        };
        seen.faults = plan.faults.iter().map(struck).collect();
        Ok(Response::Inputs(seen))
    }
}

/// When a fault takes the host away.
fn down(fault: &HostFault) -> Option<Range<u64>> {
    let is_there = match &fault.place {
        HostPlace::Host(host) => host == "a",
        HostPlace::Marked(mark) => mark == "leads",
        HostPlace::Link { .. } => false,
    };
    let HostAt::Instant(at) = fault.at else { return None };
    is_there.then(|| at..at + fault.for_ns.unwrap_or(MS))
}

const VARIANTS: &[&str] = &["keeps", "loses", "repeats", "refuses", "silent", "differs"];

fn queue(variants: &'static [&'static str]) -> ServiceEntry {
    let hosts = Arc::new(Queue { runs: AtomicU64::new(0) });
    ServiceEntry { name: "queue", summary: "a queue on one host", variants, hosts }
}

/// A scenario with one of the variants.
fn text(variant: &str, more: &str) -> String {
    format!(
        r#"
        seeds = "0..3"
        service = {{ name = "queue", variants = ["{variant}"], claims = "at-least-once" }}
        input = {{ rate_per_s = 500, generated = {{ tuples = 500, keys = 3 }} }}
        {more}
        "#
    )
}

const CRASH: &str = r#"
    [[fault]]
    process-crash = { node = "a" }
    at = { between = ["700ms", "900ms"] }
    for = "200ms"
"#;

fn scenario(text: &str) -> config::Scenario {
    let registry = Registry::built_in().with_service(queue(VARIANTS));
    parse(text, "queue.toml", Path::new("."), &registry).unwrap_or_else(|wrong| panic!("{wrong}"))
}

fn records(text: &str) -> Vec<Record> {
    let scenario = scenario(text);
    let campaign = Campaign::of(std::slice::from_ref(&scenario));
    campaign.check().unwrap_or_else(|refused| panic!("{refused}"));
    campaign.run(&|_| ()).records
}

/// The reason why no run is made.
fn refusal(text: &str, worlds: Option<Worlds>) -> String {
    let scenario = scenario(text);
    let campaign = Campaign { worlds, ..Campaign::of(std::slice::from_ref(&scenario)) };
    campaign.check().expect_err("it cannot be judged").to_string()
}

#[test]
fn what_was_accepted_must_come_out() {
    let kept = records(&text("keeps", CRASH));
    assert_eq!(kept.len(), 3);
    assert!(kept.iter().all(|record| record.status == Status::Held), "{:?}", kept[0].reasons);
    let lost = &records(&text("loses", CRASH))[0];
    assert_eq!((lost.status, lost.counts.lost), (Status::Broken, 5));
    assert_eq!(lost.reasons, ["5 outputs are missing; at least once was claimed"]);
    assert!(lost.witnesses[0].subject.starts_with("input "), "{:?}", lost.witnesses);
}

#[test]
fn what_was_refused_may_be_missing_and_is_counted() {
    let refused = &records(&text("refuses", CRASH))[0];
    assert_eq!((refused.status, refused.counts.lost), (Status::Held, 0));
    assert_eq!(refused.refused, Some(100));
    let expected = text("refuses", &format!("expect = {{ refused = 0 }}\n{CRASH}"));
    let broken = &records(&expected)[0];
    assert_eq!(broken.status, Status::Broken);
}

#[test]
fn repeated_outputs_break_the_promise_of_exactly_once_only() {
    let text = text("repeats", CRASH);
    assert!(records(&text).iter().all(|record| record.status == Status::Held));
    let once = text.replace("at-least-once", "exactly-once");
    let reasons = &records(&once)[0].reasons;
    assert_eq!(reasons, &["5 outputs are duplicated; exactly once was claimed"]);
}

#[test]
fn recovery_is_measured_at_the_sink() {
    let fault = &records(&text("keeps", CRASH))[0].faults[0];
    let recovery = fault.recovery.expect("the fault had an effect");
    // The host is away for 200 ms, and an output takes 2 ms.
    assert!((199 * MS..203 * MS).contains(&recovery.silence_ns), "{recovery:?}");
    assert!(recovery.r3.ns().is_some_and(|r3| (200 * MS..206 * MS).contains(&r3)), "{recovery:?}");
}

#[test]
fn cases_with_the_same_input_share_the_run_without_faults() {
    let hosts = Arc::new(Queue { runs: AtomicU64::new(0) });
    let entry = ServiceEntry { hosts: Arc::clone(&hosts) as Arc<dyn Hosts>, ..queue(VARIANTS) };
    let registry = Registry::built_in().with_service(entry);
    let cases = r#"
        [[case]]
        name = "each"
        matrix = { "fault.0.for" = ["100ms", "200ms"], "input.rate_per_s" = [250, 500] }
    "#;
    let text = text("keeps", &format!("{cases}{CRASH}"));
    let scenario = parse(&text, "queue.toml", Path::new("."), &registry).expect("it is right");
    let records = Campaign::of(std::slice::from_ref(&scenario)).run(&|_| ()).records;
    assert_eq!(records.len(), 12);
    // Three seeds with two rates: six runs without faults.
    assert_eq!(hosts.runs.load(Ordering::Relaxed), 12 + 6);
}

#[test]
fn a_diagram_shows_every_fault_that_had_an_effect() {
    let crash = |at: &str| CRASH.replace(r#"{ between = ["700ms", "900ms"] }"#, at);
    let faults = format!("{}{}", crash("\"700ms\""), crash("\"1.2s\""));
    let scenario = scenario(&text("keeps", &faults));
    let campaign = Campaign::of(std::slice::from_ref(&scenario));
    let timeline = campaign.blocks()[0].timeline(RunId { seed: 0, stratum: None });
    let timeline = timeline.expect("a service has timelines");
    assert_eq!(timeline.moments.len(), 2, "{:?}", timeline.stretch);
}

#[test]
fn a_fault_after_the_stream_tests_nothing() {
    let late = CRASH.replace(r#"["700ms", "900ms"]"#, r#"["20s", "21s"]"#);
    for record in records(&text("loses", &late)) {
        assert_eq!(record.status, Status::Inconclusive);
        let reason = &record.reasons[0];
        assert!(reason.contains("the stream ended at 1.5"), "{reason}");
    }
}

#[test]
fn a_service_from_which_nothing_comes_is_no_success() {
    let why = refusal(&text("silent", CRASH), None);
    let told = "the reference run, which has no faults, produced no output; \
                the first rejected input was 0: connection refused";
    assert!(why.contains(told), "{why}");
}

#[test]
fn a_seed_that_runs_differently_is_told_before_anything_is_judged() {
    let why = refusal(&text("differs", CRASH), None);
    assert!(why.contains("seed 0: two runs of one seed differ"), "{why}");
}

#[test]
fn a_fault_on_a_host_that_there_is_not_is_told_with_those_that_there_are() {
    let why = refusal(&text("keeps", &CRASH.replace("\"a\"", "\"consumr\"")), None);
    assert!(why.contains("did you mean `consumer`? there are the hosts `a`, `client`"), "{why}");
    let client = refusal(&text("keeps", &CRASH.replace("\"a\"", "\"client\"")), None);
    assert!(client.contains("a fault kills `client`, which sends the inputs"), "{client}");
    let marked = records(&text("keeps", &CRASH.replace("\"a\"", "\"leads\"")));
    assert_eq!(marked[0].faults[0].node, "a");
}

#[test]
fn no_other_world_runs_a_service() {
    let why = refusal(&text("keeps", CRASH), Some(Worlds::Both));
    let expected = "not supported for services: there is no simulator to choose; omit `--world`";
    assert!(why.contains(expected), "{why}");
}

fn from_a_test(variants: &'static [&'static str]) -> Results {
    let scenario = Scenario::of(queue(variants)).claims(Guarantee::AtLeastOnce);
    scenario.fault("process-crash", "a", "700ms..900ms", "200ms").inputs(500, 500).seeds(0..3).run()
}

#[test]
fn a_test_and_a_file_give_the_same_runs() {
    let of_test = from_a_test(&["loses"]);
    let mut of_file = records(&text("loses", CRASH).replace("keys = 3", "keys = 1"));
    let mut records = of_test.records().to_vec();
    records.iter_mut().chain(&mut of_file).for_each(|record| record.replay.clear());
    assert_eq!(records, of_file);
}

#[test]
fn a_test_fails_with_the_input_that_was_lost_and_a_line_that_runs_it_again() {
    let panic = catch_unwind(|| from_a_test(&["loses"]).assert_held()).expect_err("it is broken");
    let text = panic.downcast_ref::<String>().expect("the panic has a text");
    for told in ["queue: case base under loses is broken", "never arrived", "AFTERMATH_SEED=0"] {
        assert!(text.contains(told), "{told}:\n{text}");
    }
    from_a_test(&["keeps"]).assert_held();
}

#[test]
fn a_broken_run_shrinks_to_one_fault_and_few_inputs() {
    let more =
        "network = { latency = \"3ms\" }\n[[fault]]\npause = { node = \"a\" }\nat = \"1.2s\"\n";
    let scenario = scenario(&text("loses", &format!("{more}{CRASH}")));
    let stop = AtomicBool::new(false);
    let path = Path::new("small.toml");
    let limits = Limits { budget: 500, path, stop: &stop, progress: &|_| () };
    let id = RunId { seed: 0, stratum: None };
    let shrunk = shrink(&scenario, &scenario.services[0], id, &limits).expect("it is broken");
    assert!(shrunk.is_smallest, "{}", shrunk.evaluations);
    assert_eq!((shrunk.after.faults, shrunk.after.tuples), (1, 1), "{}", shrunk.text);
    assert!(shrunk.text.contains("guarantee = \"at-least-once\""), "{}", shrunk.text);
    assert_eq!(records(&shrunk.text)[0].status, Status::Broken);
}
