//! Kafka Streams. The defaults are those of version 4.3.

use super::durations::SECOND;
use super::scenario::{Job, detection, line, time};
use super::settings::{Names, Settings};
use super::{Engine, entries};

/// From the start of a rebalance until a task with little state runs on another instance, ms. It is
/// fitted to the real runs that docs/flink-kafka.md describes.
const REBALANCE: u64 = 100;

/// A broker looks for transactions that have timed out this often, by default.
const ABORT_PERIOD: u64 = 10 * SECOND;

/// What Spring, Quarkus and Micronaut put before the keys of Kafka Streams. Earlier ones override later ones.
const PREFIXES: [&str; 9] = [
    "spring.cloud.stream.kafka.streams.binder.configuration.",
    "spring.cloud.stream.kafka.streams.binder.",
    "spring.kafka.streams.properties.",
    "spring.kafka.streams.",
    "spring.kafka.properties.",
    "quarkus.kafka-streams.",
    "kafka-streams.",
    "kafka.streams.default.",
    "kafka.streams.",
];

/// Some keys that hardly a file for Kafka Streams lacks, by their ends.
const USUAL: [&str; 8] = [
    "num.standby.replicas",
    "application.id",
    "application-id",
    "bootstrap.servers",
    "bootstrap-servers",
    "processing.guarantee",
    "commit.interval.ms",
    "session.timeout.ms",
];

const SESSION: Names =
    &["main.consumer.session.timeout.ms", "consumer.session.timeout.ms", "session.timeout.ms"];
const HEARTBEAT: Names = &[
    "main.consumer.heartbeat.interval.ms",
    "consumer.heartbeat.interval.ms",
    "heartbeat.interval.ms",
];

const UNMODELLED: &[(Names, &str)] = &[
    (&["group.instance.id", "consumer.group.instance.id"], "the failed instance does not return"),
    (&["max.poll.interval.ms", "consumer.max.poll.interval.ms"], "only the session times out"),
    (
        &["acceptable.recovery.lag", "max.warmup.replicas", "probing.rebalance.interval.ms"],
        "a task moves once",
    ),
    (&["replication.factor", "acks", "producer.acks"], "brokers lose nothing"),
    (&["topic.min.insync.replicas", "task.timeout.ms"], "no case fails a broker"),
    (&["auto.offset.reset", "consumer.auto.offset.reset"], "offsets have been committed"),
    (&["num.stream.threads"], "one of two instances fails, with half of the tasks"),
    (
        &["statestore.cache.max.bytes", "cache.max.bytes.buffering", "state-store-cache-max-size"],
        "there is no cache",
    ),
];

pub const ENGINE: Engine = Engine {
    name: "kafka-streams",
    summary: "a scenario from a Kafka Streams job's properties, likewise",
    example: "streams.properties or application.yml",
    read: |source| match source.file.to_lowercase().rsplit('.').next() {
        Some("yaml" | "yml") => entries::yaml(source),
        _ => Ok(entries::properties(source)),
    },
    owns: |key| USUAL.iter().any(|it| own(key).0.ends_with(it)),
    translate,
};

/// A key without the prefix of a framework and the brackets that Spring allows, and the rank of that
/// prefix. Quarkus runs with the profile `prod`.
fn own(key: &str) -> (String, usize) {
    let of_profile = key.strip_prefix("%prod.");
    let key = of_profile.unwrap_or(key).replace(".[", ".").replace('[', ".").replace(']', "");
    let mut prefixes = PREFIXES.iter().zip(1..);
    let found = prefixes.find_map(|(prefix, rank)| Some((key.strip_prefix(prefix)?, rank)));
    let (key, rank) = found.unwrap_or((&key, 1));
    (key.to_string(), if of_profile.is_some() { 0 } else { rank })
}

fn translate(settings: &mut Settings) -> Job {
    if settings.drop_documents(&["spring.config.activate.on-profile", "spring.profiles"]) {
        settings.assume("No profile of Spring is active, so their documents were left out.");
    }
    settings.rename(own);
    let guarantees: &[Names] =
        &[&["at_least_once"], &["exactly_once_v2", "exactly_once", "exactly_once_beta"]];
    let is_exact =
        settings.word(&["processing.guarantee"], "at_least_once", guarantees) != "at_least_once";
    let interval = if is_exact { 100 } else { 30 * SECOND };
    // With 0, Kafka Streams commits as often as it can.
    let interval = settings.duration(&["commit.interval.ms"], interval, 0).max(10);
    let has_standby = has_standby(settings);
    let (heartbeat, session) = group(settings);
    let (heartbeat, misses, rest) = detection(heartbeat, session);
    // The others learn of the rebalance with their next heartbeat.
    let mut redirect = rest + heartbeat / 2 + REBALANCE;
    let mut reason = "a rebalance, which a heartbeat announces";
    let (strategy, tables) = if is_exact {
        let names = &["producer.transaction.timeout.ms", "transaction.timeout.ms"];
        let timeout = settings.duration(names, 10 * SECOND, 1);
        if timeout < interval {
            let message = "Kafka Streams does not start if `commit.interval.ms` is above the \
                           transaction timeout";
            let all = [&["commit.interval.ms"], &names[..]].concat();
            settings.reject(&all, message, "lower it, or raise `producer.transaction.timeout.ms`");
        }
        let wait = wait_for_abort(timeout, session + REBALANCE);
        if wait > 0 {
            redirect += wait;
            reason = "a rebalance, and the open transaction's abort";
            settings.assume("The brokers look for expired transactions every 10 s.");
        }
        let tables = "# The reader of the output is read_committed.\n[sink]\n\
                      kind = \"transactional\"\nreads = \"every-write\"\n\n[storage]\nlatency = \"10ms\"\n";
        (if has_standby { "passive-standby" } else { "checkpoint-rollback" }, tables.to_string())
    } else {
        settings.assume(
            "Each input gives an output at once. With a cache, which is the default, an aggregation \
             emits at each commit, and a failure duplicates less.",
        );
        ("uncoordinated", at_least_once(settings))
    };
    settings.unmodelled(UNMODELLED);
    settings.assume("The job's code changes none of these settings, and it has two instances.");
    let restore =
        "# restore_bytes_per_s = \"20MB\"       # from the changelog, without a standby\n";
    let tables = [
        tables.as_str(),
        if has_standby { "" } else { restore },
        "\n[timing]\n",
        &line("interval", &time(interval), "commit.interval.ms"),
        &line("heartbeat", &time(heartbeat), "heartbeat.interval.ms"),
        &line("misses", &misses.to_string(), "session.timeout.ms, in heartbeats"),
        &line("redirect", &time(redirect), reason),
    ];
    let lost = "# The group does not notice closed connections, and waits for the session.\n\
                machine-loss = { node = \"count/0\" }";
    let cases = [("killed", lost), ("paused", "pause = { node = \"count/0\" }")];
    Job {
        about: "a Kafka Streams job loses an instance",
        strategy,
        instances: 2,
        partition: "forward",
        interval,
        outage: session + redirect,
        settings: tables.concat(),
        cases: cases.map(|(name, fault)| (name.into(), String::new(), fault.into())).into(),
    }
}

fn has_standby(settings: &mut Settings) -> bool {
    let names: Names = &["num.standby.replicas"];
    if settings.is(&["group.protocol"], "streams") {
        settings
            .unmodelled(&[(names, "with this protocol the brokers decide, by default for none")]);
        return false;
    }
    let has_standby = settings.number(names, 0, 0) > 0;
    settings.assume(if has_standby {
        "The standby is up to date, so no state is restored."
    } else {
        "Restoring the state takes no time until you give its size and restore_bytes_per_s."
    });
    has_standby
}

/// The period of heartbeats, and the timeout of the session.
fn group(settings: &mut Settings) -> (u64, u64) {
    if settings.word(&["group.protocol"], "classic", &[&["classic"], &["streams"]]) == "streams" {
        settings.assume("The brokers have their defaults: a heartbeat of 5 s, a session of 45 s.");
        return (5 * SECOND, 45 * SECOND);
    }
    let mut read = |names: Names, default| {
        let names = if settings.has(names) { names } else { &names[2..] };
        settings.duration(names, default, 1)
    };
    let heartbeat = read(HEARTBEAT, 3 * SECOND);
    let session = read(SESSION, 45 * SECOND);
    if heartbeat >= session {
        let message = "Kafka needs a `session.timeout.ms` above `heartbeat.interval.ms`";
        settings.reject(&[SESSION, HEARTBEAT].concat(), message, "raise the timeout");
    }
    (heartbeat, session)
}

/// The mean time for which a successor that is `ready` after a failure still waits. It cannot read
/// the changelog, and nobody the output, until a broker has aborted the open transaction.
fn wait_for_abort(timeout: u64, ready: u64) -> u64 {
    match (timeout + ABORT_PERIOD).saturating_sub(ready) {
        latest @ ..ABORT_PERIOD => latest * latest / (2 * ABORT_PERIOD),
        latest => latest - ABORT_PERIOD / 2,
    }
}

fn at_least_once(settings: &mut Settings) -> String {
    let linger = settings.duration(&["producer.linger.ms", "linger.ms"], 100, 0);
    [
        "# The state goes to its changelog with each input, and the offsets with each commit.\n\
         [strategy]\nchangelog = \"yes\"\n\n[sink]\nreads = \"every-write\"\n\n[network.edges]\n",
        &line("\"count -> output\"", &format!("{{ buffer = {} }}", time(linger)), "linger.ms"),
        "\n[storage]\n",
        &line("latency", &time(linger + 5), "the changelog has the same producer"),
    ]
    .concat()
}
