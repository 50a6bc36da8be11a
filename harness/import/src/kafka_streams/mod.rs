//! Kafka Streams. `files` finds a job's keys, with the help of `profiles` and `frameworks`, and this
//! file translates them. No file names a version, so the defaults are those of 4.3.

mod application;
mod files;
mod frameworks;
mod profiles;
mod spring;
mod variables;

use super::durations::{MINUTE, SECOND};
use super::scenario::{Case, Detection, Guarantee, Job, line, quoted, time};
use super::settings::{Names, Settings};
use super::stand_in::{SINK, StandIn, WRITER, restore_hint};
use super::{Engine, Translation};
use aftermath_tables::diagnostic::Diagnostic;
use std::ops::RangeInclusive;

/// From the start of a rebalance until a task with little state runs on another instance, ms. It is
/// fitted to the real runs that docs/flink-accuracy.md describes.
const REBALANCE: u64 = 100;

/// The defaults of a broker: how often it looks for transactions that have timed out, the sessions
/// that it accepts, and the longest transaction timeout that it accepts.
const ABORT_PERIOD: u64 = 10 * SECOND;
const ACCEPTED_SESSIONS: RangeInclusive<u64> = 6 * SECOND..=30 * MINUTE;
const TRANSACTION_TIMEOUT_MAX: u64 = 15 * MINUTE;

/// The transaction timeout that Kafka Streams gives its producers.
const TRANSACTION_TIMEOUT: u64 = 10 * SECOND;

/// The rate of a restore from the changelog that the scenario suggests.
const RESTORE_MB_PER_S: u64 = 20;

const GUARANTEE: Names = &["processing.guarantee"];
const COMMIT: Names = &["commit.interval.ms"];
const STANDBYS: Names = &["num.standby.replicas"];
const TRANSACTION: Names = &["producer.transaction.timeout.ms", "transaction.timeout.ms"];
const SESSION: Names =
    &["main.consumer.session.timeout.ms", "consumer.session.timeout.ms", "session.timeout.ms"];
const HEARTBEAT: Names = &[
    "main.consumer.heartbeat.interval.ms",
    "consumer.heartbeat.interval.ms",
    "heartbeat.interval.ms",
];
const STATIC_MEMBER: Names =
    &["main.consumer.group.instance.id", "consumer.group.instance.id", "group.instance.id"];

const UNMODELLED: &[(Names, &str)] = &[
    (STATIC_MEMBER, "the failed instance does not return"),
    (
        &[
            "max.poll.interval.ms",
            "consumer.max.poll.interval.ms",
            "main.consumer.max.poll.interval.ms",
        ],
        "only the session times out",
    ),
    (
        &["acceptable.recovery.lag", "max.warmup.replicas", "probing.rebalance.interval.ms"],
        "a task moves once",
    ),
    (&["replication.factor", "acks", "producer.acks"], "brokers lose nothing"),
    (&["topic.min.insync.replicas", "task.timeout.ms"], "no case fails a broker"),
    (
        &["auto.offset.reset", "consumer.auto.offset.reset", "main.consumer.auto.offset.reset"],
        "offsets have been committed",
    ),
    (&["num.stream.threads"], "one of two instances fails, with half of the tasks"),
    (&["statestore.cache.max.bytes", "cache.max.bytes.buffering"], "there is no cache"),
];

pub const ENGINE: Engine = Engine {
    name: "kafka-streams",
    summary: "a scenario from Kafka Streams properties: pass them with --from",
    example: "streams.properties, application.yml or a ConfigMap with one of them",
    translate,
};

/// The settings of the group that decide how soon another instance takes over. Times are ms.
struct Group {
    heartbeat: u64,
    session: u64,
    has_standby: bool,
}

fn translate(
    settings: &mut Settings,
    name: Option<&str>,
) -> Result<Option<Translation>, Diagnostic> {
    if !files::read(settings, name)? {
        return Ok(None);
    }
    settings.defaults_of("Kafka Streams 4.3".to_string());
    let guarantee = guarantee(settings);
    let is_exact = guarantee == Guarantee::ExactlyOnce;
    // With 0, Kafka Streams commits as often as it can.
    let interval = settings.duration(COMMIT, if is_exact { 100 } else { 30 * SECOND }, 0).max(10);
    let Group { heartbeat, session, has_standby } = group(settings);
    let Detection { heartbeat, misses, rest } = Detection::new(heartbeat, session);
    // The others learn of the rebalance with their next heartbeat.
    let mut redirect = rest + heartbeat / 2 + REBALANCE;
    let mut reason = "a rebalance, which a heartbeat announces";
    if is_exact {
        let wait = wait_for_abort(transaction_timeout(settings, interval), session + REBALANCE);
        if wait > 0 {
            redirect += wait;
            reason = "a rebalance, and the open transaction's abort";
            settings.assume("The brokers look for expired transactions every 10 s.");
        }
    }
    let tables = if is_exact { exactly_once(has_standby) } else { at_least_once(settings) };
    settings.unmodelled(UNMODELLED);
    settings.assume(if has_standby {
        "The standby is up to date, so no state is restored."
    } else {
        "Restoring the state takes no time until you give its size and restore_bytes_per_s."
    });
    settings.assume(
        "The job's code changes none of these settings. It has two instances, and the one that \
         survives takes over the tasks of the other.",
    );
    let restore_mb_per_s = (!has_standby).then_some(RESTORE_MB_PER_S);
    let tables = [
        tables.as_str(),
        &restore_mb_per_s.map(restore_hint).unwrap_or_default(),
        "\n[timing]\n",
        &line("interval", &time(interval), "commit.interval.ms"),
        &line("heartbeat", &time(heartbeat), "heartbeat.interval.ms"),
        &line("misses", &misses.to_string(), "session.timeout.ms, in heartbeats"),
        &line("redirect", &time(redirect), reason),
    ];
    let job = Job {
        about: "a Kafka Streams job loses an instance",
        strategy: if is_exact && has_standby { "passive-standby" } else { "uncoordinated" },
        interval,
        outage: session + redirect,
        further_outage: 0,
        settings: tables.concat(),
        cases: cases(guarantee),
    };
    let application = application::write(settings, &job);
    let stand_in = StandIn { job, instances: 2, partition: "forward", restore_mb_per_s };
    Ok(Some(Translation { stand_in, application }))
}

fn guarantee(settings: &mut Settings) -> Guarantee {
    let choices: &[Names] =
        &[&["at_least_once"], &["exactly_once_v2", "exactly_once", "exactly_once_beta"]];
    let word = settings.word(GUARANTEE, "at_least_once", choices);
    let written = settings.peek(GUARANTEE).unwrap_or(word).to_string();
    let mut spellings = choices.iter().flat_map(|spellings| spellings.iter());
    match spellings.find(|spelling| spelling.eq_ignore_ascii_case(&written)) {
        Some(spelling) if *spelling != written => {
            let message = "Kafka Streams takes `processing.guarantee` only in lower case";
            settings.reject(GUARANTEE, message, &format!("write `{word}`"));
        }
        Some(spelling) if *spelling != word => settings.warn(format!(
            "Kafka Streams refuses processing.guarantee = {spelling} from version 4.0 on, which \
             removed that value. The scenario is for {word}."
        )),
        _ => {}
    }
    if word == "at_least_once" { Guarantee::AtLeastOnce } else { Guarantee::ExactlyOnce }
}

fn group(settings: &mut Settings) -> Group {
    if settings.word(&["group.protocol"], "classic", &[&["classic"], &["streams"]]) == "streams" {
        if settings.has(STATIC_MEMBER) {
            settings.warn(
                "Before version 4.4, Kafka Streams does not start with a static member and \
                 group.protocol=streams.",
            );
        }
        let because = "the brokers decide it under group.protocol=streams";
        settings.ignore(&[STANDBYS, SESSION, HEARTBEAT].concat(), because);
        settings.assume(
            "The brokers have their defaults: a heartbeat of 5 s, a session of 45 s, and no standby.",
        );
        return Group { heartbeat: 5 * SECOND, session: 45 * SECOND, has_standby: false };
    }
    let has_standby = settings.number(STANDBYS, 0, 0) > 0;
    let heartbeat = settings.duration(HEARTBEAT, 3 * SECOND, 1);
    let session = settings.duration(SESSION, 45 * SECOND, 1);
    if heartbeat >= session {
        let message = "Kafka needs a `session.timeout.ms` above `heartbeat.interval.ms`";
        settings.reject(&[SESSION, HEARTBEAT].concat(), message, "raise the timeout");
    }
    if !ACCEPTED_SESSIONS.contains(&session) {
        settings.warn(
            "By default, brokers refuse a session.timeout.ms below 6 s or above 30 min, and the job \
             never joins its group. The scenario holds only if group.min.session.timeout.ms and \
             group.max.session.timeout.ms of your brokers allow it.",
        );
    }
    Group { heartbeat, session, has_standby }
}

fn transaction_timeout(settings: &mut Settings, interval: u64) -> u64 {
    let timeout = settings.duration(TRANSACTION, TRANSACTION_TIMEOUT, 1);
    // The producers get either key, but the check at the start sees only the one with the prefix.
    let checked = if settings.has(&TRANSACTION[..1]) { timeout } else { TRANSACTION_TIMEOUT };
    if checked < interval {
        let message = "Kafka Streams does not start if `commit.interval.ms` is above \
                       `producer.transaction.timeout.ms`, which is 10 s by default";
        let help = "lower it, or raise that timeout, with the prefix `producer.`";
        settings.reject(&[COMMIT, TRANSACTION].concat(), message, help);
    } else if timeout < interval {
        settings.warn(
            "transaction.timeout.ms is below commit.interval.ms, so brokers abort transactions \
             without any failure. The scenario does not show that.",
        );
    }
    if timeout > TRANSACTION_TIMEOUT_MAX {
        settings.warn(
            "By default, brokers refuse a transaction.timeout.ms above 15 min, and the job does not \
             start. The scenario holds only if transaction.max.timeout.ms of your brokers allows it.",
        );
    }
    timeout
}

/// The mean time for which a successor that is `ready` after a failure still waits. It cannot read
/// the changelog, and nobody the output, until a broker has aborted the open transaction.
fn wait_for_abort(timeout: u64, ready: u64) -> u64 {
    match (timeout + ABORT_PERIOD).saturating_sub(ready) {
        latest @ ..ABORT_PERIOD => latest * latest / (2 * ABORT_PERIOD),
        latest => latest - ABORT_PERIOD / 2,
    }
}

/// The tables up to the latency of `[storage]`.
fn exactly_once(has_standby: bool) -> String {
    let changelog = "# The changes of the state, the offsets and the outputs are committed together.\n\
                     [strategy]\nchangelog = \"transactional\"\n\n";
    [
        "# Topics between operators are transactional too, so none gets a record twice.\n\
         [protection]\ndedup = \"receiver\"\n\n",
        if has_standby { "" } else { changelog },
        "# The reader of the output is read_committed.\n\
         [sink]\nkind = \"transactional\"\nreads = \"every-write\"\n\n[storage]\nlatency = \"10ms\"\n",
    ]
    .concat()
}

/// The tables up to the latency of `[storage]`.
fn at_least_once(settings: &mut Settings) -> String {
    let linger = settings.duration(&["producer.linger.ms", "linger.ms"], 100, 0);
    settings.assume(
        "Each input gives an output at once. With a cache, which is the default, an aggregation \
         emits at each commit, and a failure duplicates less.",
    );
    [
        "# Kafka Streams drops no record that it gets twice.\n[protection]\ndedup = \"off\"\n\n\
         # The state goes to its changelog with each input, and the offsets with each commit.\n\
         [strategy]\nchangelog = \"yes\"\n\n[sink]\nreads = \"every-write\"\n\n[network.edges]\n",
        &line(
            &quoted(&format!("{WRITER} -> {SINK}")),
            &format!("{{ buffer = {} }}", time(linger)),
            "linger.ms",
        ),
        "\n[storage]\n",
        &line("latency", &time(linger + 5), "the changelog has the same producer"),
    ]
    .concat()
}

fn cases(guarantee: Guarantee) -> Vec<Case> {
    let lost = "# The group does not notice closed connections, and waits for the session.\n\
                machine-loss = { node = \"count\" }";
    let faults = [("killed", lost), ("paused", "pause = { node = \"count\" }")];
    let case = |(name, fault): (&str, &str)| Case {
        name: name.to_string(),
        set: Vec::new(),
        guarantee,
        fault: fault.to_string(),
        lasts: None,
    };
    faults.into_iter().map(case).collect()
}
