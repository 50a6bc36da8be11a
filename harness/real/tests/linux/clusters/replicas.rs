//! The final reads of deterministic clusters: replicas that differ, and an open transaction.

use super::deterministic::Project;

/// Replays a case whose replicas differ, and returns the texts of all its anomalies.
#[track_caller]
fn anomalies(case: &str, code: i32) -> String {
    let project = Project::new(case, "replicas.toml");
    let record = project.record(&format!("replay replicas.toml --case {case}"), code);
    let anomalies = record["history"]["anomalies"].as_array().expect("a list");
    let texts: Vec<&str> = anomalies.iter().filter_map(|found| found["text"].as_str()).collect();
    texts.join("\n")
}

#[track_caller]
fn assert_broken(case: &str, parts: &[&str]) {
    let found = anomalies(case, 1);
    for part in parts {
        assert!(found.contains(part), "{case} lacks `{part}`: {found}");
    }
}

/// A project in which the client of the Kafka recipe runs without Kafka.
fn with_kafka_client(test: &str) -> Project {
    const RECIPES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/clusters");
    let project = Project::new(test, "open-transaction.toml");
    project.copy("confluent_kafka.py");
    for name in ["aftermath_client.py", "kafka_client.py", "kafka_topics.py"] {
        project.copy(&format!("{RECIPES}/{name}"));
    }
    project
}

pub fn an_allowed_loss_on_one_replica_hides_no_duplicate_on_the_next() {
    assert_broken("third-repeats", &["n3 (read by c3) repeats 3", "n2 (read by c2) lacks 2"]);
}

pub fn records_behind_an_open_transaction_are_pending_and_not_lost() {
    let project = with_kafka_client("stays-open");
    let record = project.record("replay open-transaction.toml --case stays-open", 3);
    assert_eq!(record["counts"]["lost"], 0);
    assert!(record["counts"]["pending"].as_u64() > Some(0), "{record}");
}

/// The other cases, which the gate skips.
pub mod wide {
    use super::*;

    pub fn every_replica_of_a_log_is_read_and_named() {
        let both = "n2 (read by c2) lacks 2 and n3 (read by c3) lacks 3 that others have";
        assert_broken("two-lack", &["4 acknowledged writes were lost", both]);
        assert_broken("first-lacks", &["n1 (read by c1) lacks 1 and n3 (read by c3) lacks 1"]);
        assert_eq!(anomalies("two-lag", 0), "");
    }

    pub fn the_replicas_of_other_data_types_are_read_and_named() {
        assert_broken("set-repeats", &["the nodes differ: n3 (read by c3) repeats 3"]);
        assert_broken("counter-repeats", &["the nodes differ: n3 (read by c3) repeats 3"]);
        assert_broken("lists-lack", &["n2 (read by c2) lacks 1 and n3 (read by c3) lacks 1"]);
        assert_broken("registers-lack", &["n1 (read by c1) lacks 1 and n3 (read by c3) lacks 1"]);
        assert_eq!(anomalies("lists-lag", 0), "");
    }

    pub fn a_run_holds_once_an_open_transaction_has_expired() {
        let project = with_kafka_client("expires");
        let record = project.record("replay open-transaction.toml --case expires", 0);
        assert_eq!(record["status"], "held");
    }
}
