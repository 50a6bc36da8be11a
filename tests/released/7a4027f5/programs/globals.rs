// A counter that exists only in a static, the wall clock, marks that must be reached, and a warning.

use super::{ms, server};
use aftermath::builder::Fault;
use aftermath::history::{Model, Value};
use aftermath::{Host, OptionDoc, OptionKind, Options, Scenario, ServiceEntry, Status, System};
use aftermath::{ServiceScenario, service, service_with_warning};
use std::io;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering::Relaxed};
use std::time::SystemTime;

static RELEASED_SUM: AtomicI64 = AtomicI64::new(0);

fn count_in_a_static(_host: Host, _variant: &str) -> io::Result<()> {
    server::serve(&mut |f, value| match f {
        "add" => {
            RELEASED_SUM.fetch_add(value.as_int().unwrap(), Relaxed);
            Ok(Value::Null)
        }
        _ => Ok(RELEASED_SUM.load(Relaxed).into()),
    })
}

fn crash(service: ServiceEntry, model: Model) -> ServiceScenario {
    let fault = Fault::process_crash("server").lasting(ms(100));
    Scenario::of(service).workload(server::short(model)).inject(fault, ms(1200)).seeds(0..1)
}

fn crash_the_counter(choose_globals: fn(&mut System) -> &mut System) -> ServiceScenario {
    let system = move |system: &mut System| {
        RELEASED_SUM.store(0, Relaxed);
        server::add(choose_globals(system), count_in_a_static);
    };
    crash(service("counter", system), Model::Counter)
}

#[test]
#[ignore = "gate"]
fn a_static_survives_a_crash_only_if_it_is_shared() {
    // All services are described before the first of them runs.
    let scenarios = [
        crash_the_counter(System::fresh_globals),
        crash_the_counter(|system| system),
        crash_the_counter(System::shared_globals),
        crash_the_counter(|system| system.fresh_globals().share(&RELEASED_SUM)),
        crash_the_counter(|system| system.fresh_globals().share_named("RELEASED_SUM")),
    ];
    let [fresh, by_default, on_purpose, by_address, by_name] = scenarios.map(|scenario| scenario.run());
    assert_eq!(fresh.records()[0].status, Status::Broken);
    for shared in [&by_default, &on_purpose, &by_address, &by_name] {
        shared.assert_held();
    }
    assert!(!by_default.notes().is_empty());
    assert!(fresh.notes().is_empty() && on_purpose.notes().is_empty());
}

fn mark_the_day(host: Host, _variant: &str) -> io::Result<()> {
    let day = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs() / 86_400;
    host.sometimes("2026-01-01", day == 20_454);
    host.sometimes("2028-02-29", day == 21_243);
    host.mark("started");
    server::serve(&mut |_, _| Ok(Value::Null))
}

#[test]
#[ignore = "gate"]
fn the_clock_starts_on_the_chosen_day_and_unreached_marks_are_named() {
    let system = |system: &mut System| {
        system.fresh_globals().start_date(2028, 2, 29).must_reach("started").must_reach("stopped");
        server::add(system, mark_the_day);
    };
    let results = crash(service("calendar", system), Model::Ping).run();
    let mut never_reached = results.never_reached();
    never_reached.sort();
    assert_eq!(never_reached, ["2026-01-01", "stopped"]);
    let marks = &results.records()[0].must_reach;
    assert!(marks["started"] && marks["2028-02-29"] && !marks["stopped"], "{marks:?}");
    // The run held, but its case is inconclusive.
    assert_eq!(results.records()[0].status, Status::Held);
    assert!(std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| results.assert_held())).is_err());
}

const OPTIONS: &[OptionDoc] =
    &[OptionDoc { name: "replicas", kind: OptionKind::Number(1, 9), default: "3", doc: "" }];

/// The number of replicas about which there was a warning.
static WARNED_OF: AtomicU64 = AtomicU64::new(0);

fn warn_of_ties(options: &Options) -> Option<String> {
    let replicas = options.number("replicas");
    if replicas % 2 == 1 {
        return None;
    }
    WARNED_OF.store(replicas, Relaxed);
    Some(format!("a vote of {replicas} replicas can be tied"))
}

#[test]
#[ignore = "gate"]
fn a_warning_sees_the_options_and_does_not_fail_the_test() {
    let system = |system: &mut System| {
        server::add(system.fresh_globals(), |_, _| server::serve(&mut |_, _| Ok(Value::Null)));
    };
    let service = service_with_warning("voters", OPTIONS, warn_of_ties, system);
    crash(service, Model::Ping).option("replicas", 4).run().assert_held();
    assert_eq!(WARNED_OF.load(Relaxed), 4);
}
