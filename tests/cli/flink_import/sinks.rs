//! The sinks of tables, and jobs with several sinks. `tables` was recorded. The other jobs are
//! invented, with the names and shapes that the sources of Iceberg and Paimon give their operators.

use super::cluster::Cluster;
use super::{Import, assert_near, cases_for, orders};
use crate::support::Scratch;
use serde_json::{Value, json};

/// Every invented job reads so many rows a second. Its writers send 0.25 messages a second.
const ROWS: f64 = 900.0;
const MESSAGES: f64 = 0.25;

/// A vertex: its parallelism, the position of the vertex that it reads, its name, and each of its
/// operators with its input rate. The first operator gets the input of the vertex.
type Vertex<'v> = (u64, Option<usize>, &'v str, &'v [(&'v str, f64)]);

const SOURCE: Vertex = (2, None, "Source: rows", &[]);

/// The cluster of `orders` with another graph. Vertices of equal parallelism are forwarded.
fn job(vertices: &[Vertex]) -> Cluster {
    let mut cluster = orders();
    let path = format!("jobs/{}", cluster.at("JOB")["jid"].as_str().unwrap());
    let two_subtasks = cluster.of_vertex(0, "")["subtasks"].clone();
    cluster.0.retain(|request, _| !request.contains("/vertices/"));
    let id = |position: usize| format!("{position:032}");
    let mut summaries = Vec::new();
    let mut nodes = Vec::new();
    for (position, &(parallelism, from, name, operators)) in vertices.iter().enumerate() {
        let inputs = from.map(|from| {
            let shipping = if vertices[from].0 == parallelism { "FORWARD" } else { "REBALANCE" };
            json!({"id": id(from), "ship_strategy": shipping})
        });
        summaries.push(json!({"id": id(position), "name": name}));
        nodes.push(json!({"id": id(position), "inputs": Vec::from_iter(inputs)}));
        let subtasks = &two_subtasks.as_array().unwrap()[..parallelism as usize];
        let vertex = format!("{path}/vertices/{}", id(position));
        cluster.0.insert(vertex.clone(), json!({"subtasks": subtasks}));
        let received = if from.is_some() { operators[0].1 } else { 0.0 };
        let metrics = metrics(parallelism, received, operators);
        cluster.0.insert(format!("{vertex}/subtasks/metrics"), metrics);
    }
    cluster.at("JOB")["vertices"] = json!(summaries);
    cluster.at("JOB")["plan"]["nodes"] = json!(nodes);
    cluster
}

fn metrics(parallelism: u64, received: f64, operators: &[(&str, f64)]) -> Value {
    let mut sums = vec![("busyTimeMsPerSecond".to_string(), 200.0)];
    let mut flows =
        vec![("numRecordsIn".to_string(), received), ("numRecordsOut".to_string(), ROWS)];
    for (name, rate) in operators {
        let name = name.replace([' ', '.', ':'], "_");
        if name.ends_with("__Committer") {
            sums.push((format!("{name}.successfulCommittables"), 20.0));
        }
        flows.push((format!("{name}.numRecordsIn"), *rate));
    }
    for (id, rate) in flows {
        sums.extend([(format!("{id}PerSecond"), rate), (id, 100.0 * rate)]);
    }
    let metric = |(id, sum): (String, f64)| {
        let each = sum / parallelism as f64;
        json!({"id": id, "max": each, "avg": each, "sum": sum})
    };
    sums.into_iter().map(metric).collect()
}

/// Imports a job, and checks that its saved responses give the same scenario.
fn import(cluster: &Cluster) -> Import {
    let scratch = Scratch::new("flink-sinks");
    let saved = scratch.at("saved");
    let import = Import::of(cluster, &["--save", &saved]);
    assert_eq!(Import::from(&saved, &[]).scenario, import.has(&[]).scenario);
    import
}

#[track_caller]
fn assert_writes_its_rows_exactly_once(vertices: &[Vertex]) {
    let import = import(&job(vertices));
    import.has(&[("input.rate_per_s", "900")]).says("900 to a sink");
    assert_eq!(import.scenario.matches("kind = \"sink\"").count(), 1, "{}", import.scenario);
    assert_eq!(import.cases(), cases_for("exactly once"));
    assert!(!import.ran.stdout.contains("WARNINGS"), "{}", import.ran.stdout);
}

#[test]
fn three_file_tables_of_a_real_job_have_their_rate_and_guarantee() {
    // The tables get 400, 200 and 100 rows a second. Two writers have the same name, for which Flink
    // reports 301.
    let import = import(&Cluster::recorded("tables"));
    import.says("400 records/s in, 700 to a sink").says("sink.rolling-policy");
    assert_eq!(import.cases(), cases_for("exactly once"));
    assert_eq!(import.scenario.matches("kind = \"sink\"").count(), 1, "{}", import.scenario);
    assert!(!import.ran.stdout.contains("WARNINGS"), "{}", import.ran.stdout);
}

#[test]
fn the_rows_of_an_iceberg_table_are_the_input_of_its_writer() {
    let (writer, committer) = ("lake-IcebergStreamWriter", "lake-IcebergFilesCommitter");
    for dummy in ["Sink: IcebergSink db.t", "IcebergSink db.t: Writer", "my name: Writer"] {
        let last = format!("{committer} -> {dummy}");
        assert_writes_its_rows_exactly_once(&[
            SOURCE,
            (2, Some(0), writer, &[(writer, ROWS)]),
            (1, Some(1), &last, &[(committer, MESSAGES), (dummy, 0.0)]),
        ]);
        // With one instance, all is one vertex.
        let operators = [(writer, ROWS), (committer, MESSAGES), (dummy, 0.0)];
        let all = format!("Source: rows -> {writer} -> {last}");
        assert_writes_its_rows_exactly_once(&[(1, None, &all, &operators)]);
    }
}

#[test]
fn what_follows_the_committer_of_a_sink_v2_is_no_output() {
    let aggregator = "db.t: Sink pre-commit aggregator: db.t";
    assert_writes_its_rows_exactly_once(&[
        SOURCE,
        (2, Some(0), "db.t: Writer", &[("db.t: Writer", ROWS)]),
        (1, Some(1), aggregator, &[(aggregator, MESSAGES)]),
        (2, Some(2), "db.t: Committer", &[("db.t: Committer", MESSAGES)]),
        (1, Some(3), "db.t: Lock remover", &[("db.t: Lock remover", MESSAGES)]),
    ]);
}

#[test]
fn the_rows_of_a_paimon_table_are_the_input_of_its_writer() {
    for (writer, committer, end) in [
        ("Writer : t", "Global Committer : t", "end: Writer"),
        ("Writer(write-only) : t", "Global Committer : t", "Sink: end"),
        ("Writer -> t", "Global Committer -> t", "Sink: end"),
        ("CDC MultiplexWriter", "Multiplex Global Committer", "end: Writer"),
    ] {
        let last = format!("{committer} -> {end}");
        assert_writes_its_rows_exactly_once(&[
            SOURCE,
            (2, Some(0), writer, &[(writer, ROWS)]),
            (1, Some(1), "Compact Coordinator: t", &[("Compact Coordinator: t", MESSAGES)]),
            (2, Some(2), "Compact Worker: t", &[("Compact Worker: t", MESSAGES)]),
            (1, Some(3), &last, &[(committer, MESSAGES), (end, MESSAGES)]),
        ]);
    }
}

#[test]
fn one_committer_for_all_pipelines_makes_all_of_them_restart() {
    let writer = "StreamingFileWriter";
    let writing: Vertex = (2, None, "Source: rows -> StreamingFileWriter", &[(writer, ROWS)]);
    let end: Vertex = (1, Some(0), "Sink: end", &[("Sink: end", MESSAGES)]);
    assert_writes_its_rows_exactly_once(&[writing, end]);
    import(&job(&[writing, end])).has(&[("strategy.failover", "full")]);
}

#[test]
fn a_sink_named_end_is_a_sink_if_no_table_is_before_it() {
    let import = import(&job(&[SOURCE, (2, Some(0), "Sink: end", &[("Sink: end", ROWS)])]));
    import.says("900 to a sink").says("does not show whether the sink of `end` has transactions");
    assert_eq!(import.cases().len(), 6);
}

#[test]
fn a_sink_that_gets_only_commit_messages_is_called_not_understood() {
    let import = import(&job(&[
        SOURCE,
        (2, Some(0), "stream_write: t", &[("stream_write: t", ROWS)]),
        (1, Some(1), "Sink: commits", &[("Sink: commits", MESSAGES)]),
    ]));
    import.says("the sink is not understood");
    let notes = import.scenario.split_once("notes = [").unwrap().1;
    assert!(notes.contains("the sink is not understood"), "{notes}");
}

#[test]
fn namesakes_whose_rates_nothing_shows_are_a_stated_guess() {
    let name = "Sink: Unnamed";
    let both = "split -> (Sink: Unnamed, Sink: Unnamed)";
    let import = import(&job(&[SOURCE, (2, Some(0), both, &[("split", ROWS), (name, 300.0)])]));
    import.says("600 to a sink").says("Several sinks in `split` have the same name");
}

#[test]
#[ignore = "gate"]
fn a_plain_sink_beside_a_transactional_one_has_its_own_duplicates() {
    let books = [("books: Writer", ROWS), ("books: Committer", MESSAGES)];
    let alerts = [("alerts: Writer", 450.0)];
    let all = [books[0], books[1], alerts[0]];
    let apart: &[Vertex] = &[
        (1, None, "Source: rows", &[]),
        (2, Some(0), "books: Writer -> books: Committer", &books),
        (2, Some(0), "alerts: Writer", &alerts),
    ];
    let name = "check -> (books: Writer -> books: Committer, alerts: Writer)";
    let chained: &[Vertex] = &[apart[0], (2, Some(0), name, &all)];
    for vertices in [apart, chained] {
        let import = import(&job(vertices));
        assert_eq!(import.cases(), cases_for("mixed sinks"));
        // The checkpoint is 6 s old, and only the 450 alerts a second are written again.
        let scratch = Scratch::new("flink-two-sinks");
        let (ran, record) = import.run_at("mixed sinks, killed", "22s", &scratch);
        assert_near(record.counts.duplicates as f64, 6.0 * 450.0);
        assert!(ran.unwrapped().contains("The job is not exactly once"), "{ran:?}");
    }
}

#[test]
fn of_two_writers_with_one_committer_one_is_plain() {
    let writers = [("lake: Writer", ROWS), ("alerts: Writer", ROWS)];
    let import = import(&job(&[
        SOURCE,
        (2, Some(0), "check -> (lake: Writer, alerts: Writer)", &writers),
        (1, Some(1), "lake: Committer", &[("lake: Committer", MESSAGES)]),
    ]));
    assert_eq!(import.cases(), cases_for("mixed sinks"));
    import.says("The job is not exactly once").says("an equal part of their rows");
}
