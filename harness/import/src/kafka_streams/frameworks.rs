//! The prefixes under which Spring, Quarkus and Micronaut pass keys to Kafka Streams, and those
//! under which they only seem to.

use crate::entries::Entry;

const BINDER: &str = "spring.cloud.stream.kafka.streams.binder.";
const SPRING: &str = "spring.kafka.streams.";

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

/// The prefixes that only a job of Kafka Streams has.
const OWN_PREFIXES: [&str; 5] =
    [BINDER, SPRING, "quarkus.kafka-streams.", "kafka-streams.", "kafka.streams."];

/// What a framework does with the keys under a prefix.
#[derive(Clone, Copy)]
enum Passed {
    AsItIs,
    /// Spring Cloud Stream also gives a client's key the prefix of that client.
    AlsoToClients,
    WithPrefix(&'static str),
    /// Spring Cloud Stream passes it with this prefix, and Spring Boot alone does not.
    OnlyByBinder(&'static str),
    /// Not at all, for this reason, unless it is one of a few named fields.
    Not(&'static str),
}

/// An earlier prefix overrides a later one, and is tried first.
const PREFIXES: [(&str, Passed); 13] = [
    (
        "spring.cloud.stream.kafka.streams.binder.consumer-properties.",
        Passed::WithPrefix("consumer."),
    ),
    (
        "spring.cloud.stream.kafka.streams.binder.producer-properties.",
        Passed::WithPrefix("producer."),
    ),
    ("spring.cloud.stream.kafka.streams.binder.configuration.", Passed::AlsoToClients),
    (BINDER, Passed::Not("the binder passes only the keys below its `configuration`")),
    ("spring.kafka.consumer.properties.", Passed::OnlyByBinder("consumer.")),
    ("spring.kafka.producer.properties.", Passed::OnlyByBinder("producer.")),
    ("spring.kafka.streams.properties.", Passed::AsItIs),
    (SPRING, Passed::Not("Spring Boot passes only the keys below spring.kafka.streams.properties")),
    ("spring.kafka.properties.", Passed::AlsoToClients),
    ("quarkus.kafka-streams.", Passed::AsItIs),
    ("kafka-streams.", Passed::AsItIs),
    ("kafka.streams.default.", Passed::AsItIs),
    ("kafka.streams.", Passed::AsItIs),
];

/// The fields of Spring that stand for keys which matter to recovery.
const NAMED_FIELDS: [(&str, &str); 2] = [
    ("replication-factor", "replication.factor"),
    ("state-store-cache-max-size", "statestore.cache.max.bytes"),
];

/// Whether a key has a prefix that only a job of Kafka Streams has.
pub fn has_own_prefix(key: &str) -> bool {
    OWN_PREFIXES.iter().any(|prefix| key.starts_with(prefix))
}

/// Whether a framework reads this key, and so replaces its placeholders.
pub fn is_of_framework(key: &str) -> bool {
    key.starts_with("spring.") || has_own_prefix(key)
}

/// Whether a key shows that a file that was passed for Kafka Streams is meant for it.
pub fn owns(key: &str) -> bool {
    let key = canonical(key);
    has_own_prefix(&key) || USUAL.iter().any(|end| key.ends_with(end))
}

/// A key without the brackets and the camel case that Spring allows.
fn canonical(key: &str) -> String {
    let key = key.replace(".[", ".").replace('[', ".").replace(']', "");
    let key = key.replace("consumerProperties.", "consumer-properties.");
    key.replace("producerProperties.", "producer-properties.")
}

/// The function of Spring Cloud Stream that a key configures, and the rest of the key.
fn split_function(key: &str) -> Option<(&str, &str)> {
    key.strip_prefix(BINDER)?.strip_prefix("functions.")?.split_once('.')
}

/// Each function of Spring Cloud Stream is a job of its own. These are the ones that have keys.
pub fn functions(entries: &[Entry]) -> Vec<&str> {
    let mut names: Vec<&str> =
        entries.iter().filter_map(|entry| Some(split_function(&entry.key)?.0)).collect();
    names.sort_unstable();
    names.dedup();
    names
}

/// The entries as Kafka Streams gets them for this function. A later one overrides an earlier one.
pub fn passed_on(entries: &[Entry], function: Option<&str>) -> Vec<Entry> {
    let has_binder = entries.iter().any(|entry| entry.key.starts_with(BINDER));
    let has_spring = has_binder || entries.iter().any(|entry| entry.key.starts_with(SPRING));
    let mut ranked = Vec::new();
    for entry in entries {
        let key = canonical(&entry.key);
        let mut entry = Entry { key: key.clone(), ..entry.clone() };
        let mut prefixes = PREFIXES.iter().zip(1..);
        let found = prefixes.find(|((prefix, _), _)| key.starts_with(prefix));
        if let Some((name, rest)) = split_function(&key) {
            if let Some(own) =
                rest.strip_prefix("configuration.").filter(|_| function == Some(name))
            {
                ranked.push((0, Entry { key: own.to_string(), ..entry }));
            }
        } else if let Some(((prefix, passed), rank)) = found {
            pass(&mut entry, &key[prefix.len()..], *passed, has_binder);
            ranked.push((rank, entry));
        } else {
            if has_spring {
                entry.ignored = Some("Spring passes no key from the top of its file");
            }
            ranked.push((1, entry));
        }
    }
    ranked.sort_by_key(|(rank, _)| std::cmp::Reverse(*rank));
    ranked.into_iter().map(|(_, entry)| entry).collect()
}

fn pass(entry: &mut Entry, key: &str, passed: Passed, has_binder: bool) {
    entry.key = key.to_string();
    match passed {
        Passed::AsItIs => {}
        Passed::AlsoToClients if has_binder => entry.key.insert_str(0, client_of(key)),
        Passed::AlsoToClients => {}
        Passed::OnlyByBinder(_) if !has_binder => {
            entry.ignored = Some("Spring Boot gives it only to plain consumers or producers");
        }
        Passed::WithPrefix(prefix) | Passed::OnlyByBinder(prefix) => {
            if !key.starts_with(prefix) {
                entry.key.insert_str(0, prefix);
            }
        }
        Passed::Not(because) => match NAMED_FIELDS.iter().find(|(field, _)| *field == key) {
            Some((_, name)) => entry.key = name.to_string(),
            None => entry.ignored = Some(because),
        },
    }
}

fn client_of(key: &str) -> &'static str {
    match key {
        "session.timeout.ms" | "heartbeat.interval.ms" => "consumer.",
        "transaction.timeout.ms" | "linger.ms" => "producer.",
        _ => "",
    }
}
