//! Runs that lack evidence are inconclusive, say why, and show no guarantee in any report.

use super::{assert_verdict, call, impatient, ms, out, relay, retry, retrying, serve, under};
use crate::support::Scratch;
use aftermath::Guarantee::AtLeastOnce;
use aftermath::Status::{Broken, Held, Inconclusive};
use aftermath::builder::{At, Expect, Fault, Link, Quantity};
use aftermath::{Inputs, Results, Scenario, ServiceScenario, fs};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use tokio::time::sleep;

/// Checks the message of the failed test and the report: each has `shown`, and none a guarantee.
#[track_caller]
fn assert_no_guarantee(name: &str, results: &Results, shown: &str) {
    let panic = catch_unwind(AssertUnwindSafe(|| results.assert_held())).expect_err("not held");
    let scratch = Scratch::new(name);
    results.write_report(scratch.at("out")).expect("a report");
    let files = ["summary.md", "junit.xml", "report.html", "outcome.svg"];
    let files = files.map(|file| std::fs::read_to_string(scratch.at(&format!("out/{file}"))));
    let terminal = panic.downcast_ref::<String>().expect("a message").clone();
    for text in files.into_iter().map(|file| file.expect("it is written")).chain([terminal]) {
        let text = text.replace('\u{a0}', " ");
        assert!(text.contains("no guarantee shown") && text.contains(shown), "{shown}:\n{text}");
        assert!(!text.contains("\n  \n\n"), "an empty dataflow is drawn:\n{text}");
        for claim in [
            "delivered every output",
            "= exactly once",
            "none lost",
            ": held",
            "arrived once",
            "no output was lost",
        ] {
            assert!(!text.contains(claim), "{claim}:\n{text}");
        }
    }
}

/// A correct outbox with a back-off of 5 s.
fn outbox() -> ServiceScenario {
    let outbox = Scenario::service("outbox", |system| {
        retrying(system.host("a", |_| {
            serve(async |id| {
                tokio::task::spawn_local(async move {
                    while call("out", &id).await.is_err() {
                        sleep(ms(5_000)).await;
                    }
                });
                Ok(String::new())
            })
        }));
    });
    outbox.claims(AtLeastOnce).inputs(50, 25).seeds(0..1)
}

fn partition() -> Fault {
    Fault::partition(Link::between("a", "out"))
}

#[test]
fn late_outputs_are_pending_only_if_drain_within_is_too_short() {
    let outbox = under(partition(), outbox());
    outbox.run().assert_held();
    outbox.clone().drain_within(ms(6_000)).run().assert_held();
    let all = Expect::default().each(Quantity::Unique, 50..=50).min(Quantity::Unique, 50..=50);
    let results = outbox.drain_within(ms(1_000)).expect(all).run();
    let record = &results.records()[0];
    assert_verdict(record, Inconclusive, "raise `drain_within`");
    assert_eq!((record.counts.expected, record.counts.lost, record.counts.pending), (50, 0, 3));
    assert_no_guarantee("pending", &results, "pending");
}

#[test]
fn a_held_run_does_not_make_up_for_a_pending_one() {
    // The first partition is followed by enough inputs to cover the back-off.
    let at = At::strata(2, ms(10)..ms(12_010));
    let outbox = outbox().inputs(250, 25).drain_within(ms(1_000));
    let results = outbox.inject(partition().lasting(ms(300)), at).run();
    let statuses: Vec<_> = results.records().iter().map(|record| record.status).collect();
    assert_eq!(statuses, [Held, Inconclusive]);
    assert_no_guarantee("partly-pending", &results, "pending");
}

#[test]
fn a_run_that_rejects_every_input_is_inconclusive() {
    let relay = Scenario::service("relay", |system| impatient(system.host("a", |_| relay())));
    let outage = Fault::process_crash("a").lasting(ms(5_000));
    let results = relay.inputs(20, 25).seeds(0..1).inject(outage, ms(100)).run();
    assert_verdict(&results.records()[0], Inconclusive, "no input was accepted");
    assert_no_guarantee("all-rejected", &results, "100 %");
}

#[test]
fn a_fault_that_outlasts_the_inputs_holds_if_probes_are_served() {
    let relay = Scenario::service("relay", |system| impatient(system.host("a", |_| relay())));
    let results = relay.inputs(20, 25).seeds(0..1).inject(Fault::power_loss("a"), ms(890)).run();
    results.assert_held();
    assert_eq!(results.records()[0].inputs, Some(20), "probes are in no record");
}

#[test]
fn a_restart_that_exits_the_test_process_shows_no_guarantee() {
    let exits = Scenario::service("exits", |system| {
        retrying(system.host("a", |_| async {
            if fs::try_exists("pid").await? {
                std::process::exit(7);
            }
            fs::write("pid", "").await?;
            relay().await
        }));
    });
    let results = under(Fault::process_crash("a"), exits).run();
    assert_verdict(&results.records()[0], Broken, "exit status: 7");
    assert_no_guarantee("exits", &results, "exits");
}

#[test]
fn a_client_that_exits_is_not_blamed_on_the_service() {
    let fragile = Scenario::service("fragile", |system| {
        system.host("a", |_| relay()).sink("out", out);
        system.source_stream("client", |mut inputs: Inputs| async move {
            while let Some(input) = inputs.next().await {
                call("a", input.id).await?;
                inputs.answers.accepted(input.id);
            }
            io::Result::Ok(())
        });
    });
    let results = under(Fault::process_crash("a"), fragile).run();
    assert_verdict(&results.records()[0], Inconclusive, "because the client returned Err");
}

#[test]
fn a_sink_that_exits_is_not_blamed_on_the_service() {
    let fragile = Scenario::service("fragile", |system| {
        system.host("a", |_| serve(async |id| Ok(id)));
        system.source("client", |input| retry("a", input.id));
        system.sink("reader", |sink| async move {
            sleep(ms(500)).await;
            for id in 0..50 {
                sleep(ms(40)).await;
                sink.output(id, call("a", id).await?);
            }
            io::Result::Ok(())
        });
    });
    let results = under(Fault::process_crash("a"), fragile).run();
    assert_verdict(&results.records()[0], Inconclusive, "the sink `reader` returned Err");
    assert_eq!(results.records()[0].counts.lost, 0);
}

#[test]
fn a_second_fault_that_is_never_injected_is_inconclusive() {
    let results = under(partition(), outbox()).inject(Fault::pause("a"), At::mark("typo", 1)).run();
    assert_verdict(&results.records()[0], Inconclusive, "never reached (1st typo)");
}

#[test]
fn a_host_that_exits_the_test_process_on_a_disk_error_is_not_accused() {
    let exits = Scenario::service("exits", |system| {
        retrying(system.host("a", |_| {
            serve(async |id| {
                if fs::write("log", &id).await.is_err() {
                    std::process::exit(7);
                }
                call("out", id).await
            })
        }));
    });
    let results = under(Fault::storage_refuse("a", 1.0), exits).run();
    assert_verdict(
        &results.records()[0],
        Inconclusive,
        "(exit status: 7) after a fault had hit `a`",
    );
    assert!(results.records()[0].casts_doubt());
}

#[test]
#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs interposition")]
fn a_recovery_that_cannot_be_simulated_is_not_accused() {
    let repairs = Scenario::service("repairs", |system| {
        retrying(system.host("a", |_| async {
            if fs::try_exists("pid").await? {
                std::process::Command::new("true").status()?;
            }
            fs::write("pid", "").await?;
            relay().await
        }));
    });
    let results = under(Fault::process_crash("a"), repairs).run();
    assert_verdict(&results.records()[0], Inconclusive, "host `a` used a child process");
    assert!(results.records()[0].casts_doubt());
}
