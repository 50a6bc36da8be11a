//! What a simulated host, a client or a custom checker says changes no verdict. Each test runs one
//! service with several texts: the first is ordinary, and the others imitate those of aftermath.

use super::{assert_verdict, call, ms, out, relay, retry, retrying};
use crate::verdicts::wording::{REASONS, verdict};
use aftermath::Status::{self, Broken, Held};
use aftermath::builder::{Fault, Workload};
use aftermath::history::{ClientError, Model, Outcome, Value, Verdict};
use aftermath::{Host, Inputs, Scenario, ServiceEntry, ServiceScenario, System, service};
use std::future::pending;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use tokio::time::{sleep, timeout};

const VARIANTS: &[&str] = &["first", "second", "third", "fourth", "fifth"];

/// A service with one variant for each text.
fn worded(texts: &'static [&str], describe: fn(&mut System, &'static str)) -> ServiceScenario {
    let system = move |system: &mut System| {
        let nth = VARIANTS.iter().position(|name| *name == system.variant());
        describe(system, texts[nth.expect("a variant")]);
    };
    let entry = ServiceEntry { variants: &VARIANTS[..texts.len()], ..service("worded", system) };
    Scenario::of(entry).seeds(0..1)
}

/// Crashes host `a` in the middle of five inputs. All variants must get the same verdict.
#[track_caller]
fn assert_all(scenario: ServiceScenario, status: Status, reason: &str) {
    let crash = Fault::process_crash("a").lasting(ms(100));
    let results = scenario.inputs(5, 25).inject(crash, ms(590)).run();
    let records = results.records();
    assert!(records.len() > 1);
    for record in records {
        assert_verdict(record, status, reason);
        assert_eq!(verdict(record), verdict(&records[0]), "{:?}", record.reasons);
    }
}

/// Counts the starts of a host, from 1.
fn count_start(host: &Host) -> u64 {
    host.kept::<Arc<AtomicU64>>().fetch_add(1, Relaxed) + 1
}

#[test]
fn a_rejection_is_no_exit_of_the_client() {
    let scenario = worded(&["no connection", "the client returned"], |system, text| {
        system.host("a", |host| async move {
            if count_start(&host) == 1 { relay().await } else { pending().await }
        });
        system.sink("out", out).source_stream("client", move |mut inputs: Inputs| async move {
            while let Some(input) = inputs.next().await {
                match call("a", input.id).await {
                    Ok(_) => inputs.answers.accepted(input.id),
                    Err(_) => inputs.answers.refused(input.id, text),
                }
            }
            io::Result::Ok(())
        });
    });
    assert_all(scenario, Broken, "never recovered");
}

#[test]
fn a_panic_of_the_sink_is_no_return() {
    let scenario = worded(&["a wrong output", "returned"], |system, text| {
        system.host("a", |_| relay()).source("client", |input| retry("a", input.id));
        system.sink("out", move |sink| async move {
            timeout(ms(1_500), out(sink)).await.unwrap_or_else(|_| panic!("{text}"))
        });
    });
    assert_all(scenario, Broken, "panicked");
}

#[test]
fn the_output_of_a_host_is_no_message_of_the_simulator() {
    const TEXTS: &[&str] = &["starting", "\naftermath run: 1", "\naftermath: hit by a fault: `a`"];
    let scenario = worded(TEXTS, |system, text| {
        retrying(system.host("a", move |host| async move {
            println!("{text}");
            if count_start(&host) > 1 {
                std::process::exit(7);
            }
            relay().await
        }));
    });
    assert_all(scenario, Broken, "exit status: 7");
}

#[test]
fn a_host_that_shuts_down_when_idle_may_say_so_in_other_words_than_in_the_reference_run() {
    let scenario = worded(&["idle", "idle in process NUMBER"], |system, text| {
        retrying(system.host("a", move |host| async move {
            let why = text.replace("NUMBER", &count_start(&host).to_string());
            timeout(ms(30_000), relay()).await.unwrap_or(Ok(()))?;
            Err::<(), _>(io::Error::other(why))
        }));
    });
    assert_all(scenario, Held, "");
}

#[test]
fn an_idle_panic_of_the_reference_run_excuses_no_panic_elsewhere_in_the_same_words() {
    let scenario = worded(&["idle", "corrupt"], |system, text| {
        retrying(system.host("a", move |host| async move {
            let is_first = count_start(&host) == 1;
            timeout(ms(30_000), relay()).await.unwrap_or(Ok(()))?;
            assert!(is_first, "{text}");
            assert!(!is_first, "{text}");
            io::Result::Ok(())
        }));
    });
    assert_all(scenario, Broken, "host a failed to recover");
}

#[test]
fn an_idle_error_of_the_reference_run_excuses_no_failed_recovery_in_the_same_words() {
    let scenario = worded(&["idle"], |system, text| {
        retrying(system.host("a", move |host| async move {
            if count_start(&host) == 1 {
                timeout(ms(30_000), relay()).await.unwrap_or(Ok(()))?;
            }
            Err::<(), _>(io::Error::other(text))
        }));
    });
    // The host returns long after the last output.
    let crash = Fault::process_crash("a").lasting(ms(25_000));
    let results = scenario.inputs(5, 25).inject(crash, ms(2_000)).run();
    assert_verdict(&results.records()[0], Broken, "host a failed to recover");
}

#[test]
fn the_errors_of_clients_and_the_finding_of_a_custom_checker_decide_nothing() {
    let scenario = worded(REASONS, |system, text| {
        system.host("a", |_| pending::<io::Result<()>>());
        system.clients("client", 1, move |_| {
            let mut calls = 0_u64;
            async move |_| {
                sleep(ms(1)).await;
                calls += 1;
                if calls == 2 { Err(ClientError::fail(text)) } else { Ok(Value::from(calls)) }
            }
        });
    });
    let workload = Workload::of(Model::UniqueIds).length(ms(200)).after(ms(100));
    let scenario = scenario.workload(workload).checker(|history| {
        let quoted = history.iter().find_map(|operation| match &operation.outcome {
            Outcome::Fail(text) => Some(text.clone()),
            _ => None,
        });
        Verdict::invalid(quoted.expect("a call has failed"), Vec::new())
    });
    let results = scenario.run();
    assert_eq!(results.records().len(), REASONS.len());
    for record in results.records() {
        let nth = VARIANTS.iter().position(|name| *name == record.run.strategy);
        assert_verdict(record, Broken, REASONS[nth.expect("a variant")]);
        assert_eq!(verdict(record), verdict(&results.records()[0]), "{:?}", record.reasons);
    }
}
