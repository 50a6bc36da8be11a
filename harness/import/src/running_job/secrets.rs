//! Decides which text of a cluster may be kept.
//!
//! Flink masks a setting only if its key looks secret, so a password in a JDBC URL is served in the
//! clear. The names of operators can contain SQL with its literals, connector options and URLs. No
//! list of patterns finds all of these, so only text of a few harmless forms is kept.

use crate::durations;

/// The prefixes of the settings that matter for recovery.
const GROUPS: &[&str] = &[
    "akka.ask.timeout",
    "execution.",
    "heartbeat.",
    "high-availability",
    "jobmanager.execution.",
    "jobmanager.scheduler",
    "kubernetes.jobmanager.replicas",
    "pekko.ask.timeout",
    "restart-strategy",
    "scheduler-mode",
    "slot.",
    "slotmanager.",
    "state.",
    "task.cancellation.",
    "taskmanager.memory.segment-size",
    "taskmanager.network.memory.",
];

/// The words that those settings take, in lower case and without hyphens or underscores.
const WORDS: &str = "true false none off disable fixeddelay failurerate exponentialdelay region \
                     full default adaptive reactive zookeeper kubernetes exactlyonce atleastonce \
                     hashmap rocksdb forst filesystem streaming";

const SIZE_UNITS: &[&str] = &["b", "bytes", "k", "kb", "kibibytes", "m", "mb", "mebibytes"];

/// What follows a word that contains one of these may be a secret.
const ANNOUNCEMENTS: &[&str] =
    &["auth", "basic", "bearer", "credential", "pass", "pwd", "secret", "token"];

const LABEL_WORDS_MAX: usize = 3;
const LABEL_LENGTH_MAX: usize = 30;

pub fn is_harmless_setting(key: &str, value: &str) -> bool {
    let is_known = GROUPS.iter().any(|group| key.starts_with(group))
        && key.chars().all(|letter| letter.is_ascii_alphabetic() || ".-".contains(letter));
    let plain = value.to_lowercase().replace(['-', '_'], "");
    is_known
        && !announces_secret(key)
        && (is_quantity(value) || WORDS.split(' ').any(|word| word == plain))
}

/// The word for a service of high availability. The setting may name a class, which is not kept.
pub fn high_availability(value: &str) -> &'static str {
    let value = value.to_lowercase();
    let known = ["kubernetes", "zookeeper"].into_iter().find(|word| value.contains(word));
    let is_off = ["none", "standalone"].contains(&value.as_str());
    known.unwrap_or(if is_off { "none" } else { "true" })
}

/// Whether a text is a number, a duration or a size.
pub fn is_quantity(text: &str) -> bool {
    let text = text.trim().trim_start_matches('-').to_lowercase();
    let unit =
        text.trim_start_matches(|digit: char| digit.is_ascii_digit() || ".,".contains(digit));
    let has_number = unit.len() < text.len();
    durations::parse(&text).is_some()
        || (has_number && (unit.is_empty() || SIZE_UNITS.contains(&unit.trim())))
}

/// Returns the leading digits and dots, since a custom build can append any text to its version.
pub fn version(text: &str) -> String {
    text.chars().take_while(|digit| digit.is_ascii_digit() || *digit == '.').collect()
}

/// The first plain words of the name of a job or of a chain of operators, joined with hyphens.
///
/// The label ends before the first word that has a digit or a sign in it. A word such as `user:` or
/// `name=` is therefore left out together with all that follows it.
pub fn label(name: &str) -> String {
    let name = name.strip_prefix("Source: ").or(name.strip_prefix("Sink: ")).unwrap_or(name);
    let first_operator = name.split(" -> ").next().unwrap_or(name);
    let before_details = first_operator.split(['(', '[', ',']).next().unwrap_or(first_operator);
    let before_details = before_details.strip_suffix(": Writer").unwrap_or(before_details);
    let mut words: Vec<&str> = Vec::new();
    for word in before_details.split([' ', '-', '_']).filter(|word| !word.is_empty()) {
        let length = words.iter().map(|kept| kept.len() + 1).sum::<usize>() + word.len();
        let is_plain = word.chars().all(|letter| letter.is_ascii_alphabetic());
        let fits = words.len() < LABEL_WORDS_MAX && length <= LABEL_LENGTH_MAX;
        if !is_plain || !fits || announces_secret(word) {
            break;
        }
        words.push(word);
    }
    words.join("-")
}

fn announces_secret(text: &str) -> bool {
    let text = text.to_lowercase();
    let says_key = text == "key" || text.contains("apikey") || text.ends_with(".key");
    says_key || ANNOUNCEMENTS.iter().any(|word| text.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_has_only_the_first_plain_words() {
        for (name, kept) in [
            ("Source: orders -> parse", "orders"),
            ("add profile -> large orders", "add-profile"),
            ("Source: page_views[1] -> Calc[2]", "page-views"),
            ("Calc(select=[a], where=[(pin = 'abcd')])", "Calc"),
            ("readings: Writer -> readings: Committer", "readings"),
            ("Sink: jdbc:postgresql://shop:abcd@db/orders", ""),
            ("Sink: to admin:abcd@db", "to"),
            ("Sink: api with token abcd", "api-with"),
            ("call key abcd", "call"),
            ("Source: AKIAIOSFODNN7EXAMPLE", ""),
            ("INSERT INTO t SELECT 'abcd'", "INSERT-INTO-t"),
            ("a\"\n[expect]", ""),
            ("größe", ""),
        ] {
            assert_eq!(label(name), kept, "{name}");
            assert_eq!(label(kept), kept, "a saved label is read as it was written");
        }
    }

    #[test]
    fn a_setting_is_kept_only_if_both_its_key_and_its_value_are_harmless() {
        for (key, value) in [
            ("heartbeat.interval", "10 s"),
            ("heartbeat.rpc-failure-threshold", "-1"),
            ("restart-strategy", "fixed-delay"),
            ("restart-strategy.exponential-delay.backoff-multiplier", "1.5"),
            ("taskmanager.memory.segment-size", "32kb"),
        ] {
            assert!(is_harmless_setting(key, value), "{key}");
        }
        for (key, value) in [
            ("execution.checkpointing.dir", "s3://id:abcd@bucket"),
            ("state.backend.type", "abcd"),
            ("state.store.password", "1234"),
            ("shop.pin", "1234"),
        ] {
            assert!(!is_harmless_setting(key, value), "{key}");
        }
    }
}
