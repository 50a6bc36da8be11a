//! A result names its conditions and causes, in the same words in every format, and only where they
//! apply.

use crate::support::{SMALL, Scratch, aftermath_at, assert_fits, campaign, parse};
use aftermath_record::conditions::{Conditions, Loss, Reader};
use aftermath_record::summary::Report;
use aftermath_terminal::caveats;

const LOSS: &str = "[[fault]]\nmachine-loss = { node = 'count' }\nat = '140ms'\n";

/// A checkpoint every minute, and transactions that time out after 90 s.
pub const TRANSACTIONS: &str = r#"
strategies = ["checkpoint-rollback"]
pipeline.name = "keyed-count"
pipeline.capacity_per_s = { count = 20 }
input = { generated = { tuples = 3500, keys = 200 }, rate_per_s = 5 }
timing = { heartbeat = "5s", interval = "60s" }
sink = { kind = "transactional", reads = "every-write", transaction_timeout = "90s" }
"#;

/// The store is so slow that a transaction times out before its commit.
pub const SLOW_STORE: &str =
    "[[fault]]\nstorage-slow = { node = 'count', by = '60s' }\nat = '400s'\nfor = '100s'\n";

fn report(text: &str) -> Report {
    let outcome = campaign(&parse(text, "job.toml"));
    Report::of(&outcome.records, &outcome.cases)
}

fn conditions(text: &str) -> Conditions {
    report(text).rows.remove(0).conditions
}

fn sentences(text: &str) -> Vec<String> {
    caveats::of_rows(&report(text).rows)
}

/// Every operator is protected, so the one before the sink is rolled back too.
fn whole_job(strategy: &str, rest: &str) -> String {
    format!("strategies = ['{strategy}']\n{}{rest}", SMALL.replace("protect = [\"count\"]", ""))
}

#[test]
fn a_reader_is_named_if_duplicates_would_show_without_it() {
    let reader = |sink: &str, fault: &str| {
        let text = whole_job("checkpoint-rollback", &format!("[sink]\n{sink}\n{fault}"));
        conditions(&text).deduplicating_reader
    };
    assert_eq!(reader("kind = 'append'", LOSS), Some(Reader::Idempotent));
    assert_eq!(reader("reads = 'upsert'", LOSS), Some(Reader::Upsert));
    assert_eq!(reader("reads = 'every-write'", LOSS), None);
    assert_eq!(reader("kind = 'transactional'", LOSS), None);
    assert_eq!(reader("kind = 'append'", ""), None);
    // Here `format` drops the duplicates, and no reader sees one.
    let inner = format!("strategies = ['checkpoint-rollback']\n{SMALL}{LOSS}");
    assert_eq!(conditions(&inner).deduplicating_reader, None);
}

#[test]
fn a_reader_is_not_named_if_the_table_shows_its_effect() {
    let cases = "[[case]]\nname = 'a'\nmatrix = { 'sink.reads' = ['every-write', 'idempotent'] }\n";
    let text = whole_job("checkpoint-rollback", &format!("{LOSS}{cases}"));
    assert_eq!(sentences(&text), [""; 0]);
}

#[test]
fn restarts_without_a_fault_are_named_with_their_cause() {
    // A checkpoint takes 50 s, so a transaction is open for 110 s.
    let large = "pipeline.state_bytes = { count = 5_000_000_000 }\n\
                 storage.bandwidth_bytes_per_s = 100_000_000\n\
                 storage.restore_bytes_per_s = '100GB'\n";
    let said = sentences(&format!("{TRANSACTIONS}{large}"));
    assert_eq!(said.len(), 1, "{said:?}");
    assert!(said[0].contains("times without a fault, because transactions time out"), "{said:?}");
    assert_eq!(sentences(TRANSACTIONS), [""; 0]);
}

#[test]
fn overload_is_named_with_its_operator_and_load() {
    let with = |service: &str| whole_job("amnesia", "").replace("500us", service);
    let overload = conditions(&with("2ms")).overload.expect("twice its capacity");
    assert_eq!(overload.operator.as_deref(), Some("count"));
    assert!((1_980_000..2_020_000).contains(&overload.load_ppm), "{overload:?}");
    assert!((290_000_000..320_000_000).contains(&overload.lag_ns), "{overload:?}");
    assert_eq!(conditions(&with("950us")).overload, None);
    // 100 bytes for each of 1,000 tuples a second.
    let narrow = with("1us") + "[network]\nbandwidth_bytes_per_s = 50_000\n";
    assert_eq!(conditions(&narrow).overload.map(|overload| overload.operator), Some(None));
}

#[test]
fn replay_without_a_capacity_is_named() {
    let free = |strategy: &str, service: &str| {
        let text = format!("strategies = ['{strategy}']\n{SMALL}{LOSS}");
        let text = text.replace("service = { count = \"500us\" }", service);
        Vec::from_iter(conditions(&text).free_replay)
    };
    assert_eq!(free("passive-standby", ""), ["count"]);
    assert_eq!(free("passive-standby", "capacity_per_s = { count = 2000 }"), [""; 0]);
    assert_eq!(free("active-standby", ""), [""; 0]);
    assert_eq!(free("amnesia", ""), [""; 0]);
}

#[test]
fn an_idle_branch_is_named_and_a_long_window_is_not() {
    let job = |filter: &str| {
        format!(
            "strategies = ['amnesia']\n\
             input = {{ generated = {{ tuples = 400, keys = 10 }}, rate_per_s = 10 }}\n\
             timing = {{ heartbeat = '1s' }}\n\
             [pipeline.operators]\n\
             a = {{ kind = 'source' }}\n\
             b = {{ kind = 'source' }}\n\
             some = {{ kind = 'filter', from = 'b', {filter} }}\n\
             all = {{ kind = 'union', from = ['a', 'some'] }}\n\
             totals = {{ kind = 'tumbling-window', from = 'all', window = '15s' }}\n\
             out = {{ kind = 'sink', from = 'totals' }}\n"
        )
    };
    let idle = conditions(&job("below = 1"));
    assert_eq!(idle.held_back.map(|held| held.share_ppm), Some(1_000_000));
    assert_eq!(idle.overload, None);
    assert_eq!(conditions(&job("below = 90")), Conditions::default());
}

#[test]
fn losses_are_named_by_their_cause() {
    let losses = |text: &str| Vec::from_iter(conditions(text).losses);
    assert_eq!(losses(&format!("{TRANSACTIONS}{SLOW_STORE}")), [Loss::TransactionTimeout]);
    assert_eq!(losses(&whole_job("amnesia", LOSS)), [Loss::Failover]);
    let once = format!("[source]\nreplayable = false\n{LOSS}");
    assert_eq!(losses(&whole_job("passive-standby", &once)), [Loss::SourceCannotReplay]);
    assert_eq!(losses(&whole_job("passive-standby", LOSS)), []);
}

#[test]
fn checkpoints_of_the_same_kind_get_no_note_on_fairness() {
    let text = format!(
        "strategies = ['passive-standby', 'checkpoint-rollback']\n{SMALL}\
         [strategy.checkpoint-rollback]\nsnapshots = 'incremental'\n"
    );
    assert_eq!(sentences(&text), ["checkpoint-rollback runs with snapshots=incremental"]);
}

#[test]
fn markdown_and_page_say_each_thing_once_and_the_terminal_what_changes_the_choice() {
    let strategies = "['amnesia', 'upstream-backup', 'passive-standby', 'checkpoint-rollback']";
    let cases = "[[case]]\nname = 'a'\nmatrix = { 'timing.misses' = [3, 4] }\n";
    let scratch = Scratch::new("conditions");
    let path =
        scratch.write("job.toml", format!("strategies = {strategies}\n{SMALL}{LOSS}{cases}"));
    let ran = aftermath_at(80, &["run", &path, "--out", &scratch.at("out")]).exits(0);
    assert_fits(&ran, 80);
    let terminal = ran.stdout;
    let notes = terminal.lines().filter(|line| line.starts_with("  ! "));
    assert_eq!(notes.count(), 1, "{terminal}");
    assert!(terminal.contains("  ! upstream-backup: unbounded memory; the tuples"), "{terminal}");
    let read = |name: &str| std::fs::read_to_string(scratch.at(name)).expect("it was written");
    let letters = |text: &str| text.replace(|c: char| !c.is_alphabetic(), "");
    for text in [read("out/summary.md"), read("out/report.html")] {
        for sentence in [
            "amnesia: outputs were lost in a failover",
            "upstream-backup: unbounded memory; the tuples kept for replay grow with uptime",
            "are incremental under passive-standby, and full under checkpoint-rollback",
        ] {
            assert_eq!(letters(&text).matches(&letters(sentence)).count(), 1, "{sentence}\n{text}");
        }
    }
}
