//! The tables, keys and files in which known libraries keep their own state.
//!
//! A job library counts attempts and names its workers, so its state differs after any crash. Whether
//! it still holds work is asked elsewhere. Only exact names count here: a table `jobs` or a key
//! `bull:17` may be anyone's.

use crate::pattern;

const TABLES: &[&str] = &[
    "celery_taskmeta",
    "dbos.*",
    "django_celery_beat_*",
    "django_celery_results_*",
    "good_job_*",
    "good_jobs",
    "graphile_worker.*",
    "oban_jobs",
    "oban_peers",
    "pgboss.*",
    "procrastinate_*",
    "river_job",
    "river_leader",
    "river_queue",
    "solid_queue_*",
];

/// For each library, a key that shows its presence, and the patterns of all its keys.
const KEYS: &[(&str, &[&str])] = &[
    ("_kombu.binding.*", &["_kombu.binding.*", "unacked", "unacked_index", "unacked_mutex"]),
    ("asynq:queues", &["asynq:*"]),
    ("bull:*:id", &["bull:*"]),
    ("celery-task*-meta-*", &["celery-task*-meta-*"]),
    ("dramatiq:__heartbeats__", &["dramatiq:*"]),
    ("rq:queues", &["rq:*"]),
    ("stat:processed", &["stat:processed*", "stat:failed*", "queues", "processes", "j|*", "h|*"]),
];

/// The keys that never hold work. Kombu keeps the routes to its queues in them.
pub const ROUTING_KEYS: &str = "_kombu.binding*";

/// The folders and files in which runtimes keep compiled code and counters. Stripe's SDK writes
/// `telemetry_id` at its first call.
const FILES: &[&str] =
    &["__pycache__", "bootsnap", "hsperfdata_*", "node-compile-cache", "telemetry_id"];

pub fn has_table(name: &str) -> bool {
    TABLES.iter().any(|table| pattern::matches(table, name))
}

/// Whether a file or a folder has such a name.
pub fn has_file(name: &str) -> bool {
    FILES.iter().any(|file| pattern::matches(file, name))
}

/// The patterns of the keys of those libraries that have one of these keys.
pub fn key_patterns(keys: &[&str]) -> Vec<String> {
    let present =
        KEYS.iter().filter(|(sign, _)| keys.iter().any(|key| pattern::matches(sign, key)));
    present.flat_map(|(_, patterns)| patterns.iter().map(|it| it.to_string())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_prefix_of_a_library_alone_exempts_no_key() {
        assert_eq!(key_patterns(&["bull:17", "rq:7"]), [""; 0]);
        assert_eq!(key_patterns(&["bull:mails:id", "bull:mails:17"]), ["bull:*"]);
    }
}
