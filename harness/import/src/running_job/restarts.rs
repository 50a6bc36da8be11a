//! Reads the restart strategy of a job, which Flink reports only as an English sentence.
//!
//! A job's code often sets another strategy than the cluster's configuration has.

use super::secrets::is_quantity;

pub const TYPE: &str = "restart-strategy.type";

/// A job with this description has the strategy of the cluster's configuration.
const OF_THE_CLUSTER: &str = "Cluster level default restart strategy";

/// Each strategy with its sentence. Braces contain the name of the option that stands there.
const SENTENCES: [(&str, &str); 4] = [
    ("disable", "Restart deactivated"),
    ("fixed-delay", "Restart with fixed delay ({delay}). #{attempts} restart attempts"),
    (
        "failure-rate",
        "Failure rate restart with maximum of {max-failures-per-interval} failures within interval \
         {failure-rate-interval} and fixed delay {delay}",
    ),
    (
        "exponential-delay",
        "Restart with exponential delay: starting at {initial-backoff}, increasing by \
         {backoff-multiplier}, with maximum {max-backoff}. Delay resets after {} with jitter {}",
    ),
];

/// The settings that a description stands for; `None` if it is not one of Flink's sentences.
pub fn settings(description: &str) -> Option<Vec<(String, String)>> {
    if description == OF_THE_CLUSTER {
        return Some(Vec::new());
    }
    let description = description.trim_end_matches('.');
    SENTENCES.iter().find_map(|(strategy, sentence)| matched(description, strategy, sentence))
}

fn matched(description: &str, strategy: &str, sentence: &str) -> Option<Vec<(String, String)>> {
    let mut settings = vec![(TYPE.to_string(), strategy.to_string())];
    let mut pieces = sentence.split('{');
    let mut rest = description.strip_prefix(pieces.next()?)?;
    for piece in pieces {
        let (option, words) = piece.split_once('}')?;
        let (value, after) = if words.is_empty() { (rest, "") } else { rest.split_once(words)? };
        if !is_quantity(value) {
            return None;
        }
        if !option.is_empty() {
            settings.push((format!("restart-strategy.{strategy}.{option}"), value.to_string()));
        }
        rest = after;
    }
    rest.is_empty().then_some(settings)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values(description: &str) -> Option<Vec<String>> {
        Some(settings(description)?.into_iter().map(|(_, value)| value).collect())
    }

    #[test]
    fn the_sentences_of_flink_1_and_2_are_read() {
        for (description, expected) in [
            (OF_THE_CLUSTER, &[][..]),
            ("Restart deactivated.", &["disable"]),
            (
                "Restart with fixed delay (PT7S). #4 restart attempts.",
                &["fixed-delay", "PT7S", "4"],
            ),
            (
                "Restart with fixed delay (10000 ms). #3 restart attempts.",
                &["fixed-delay", "10000 ms", "3"],
            ),
            (
                "Failure rate restart with maximum of 5 failures within interval PT1M and fixed \
                 delay PT15S.",
                &["failure-rate", "5", "PT1M", "PT15S"],
            ),
            (
                "Restart with exponential delay: starting at PT0.5S, increasing by 1,500000, with \
                 maximum PT1M. Delay resets after PT1H with jitter 0,100000",
                &["exponential-delay", "PT0.5S", "1,500000", "PT1M"],
            ),
        ] {
            assert_eq!(values(description).expect(description), expected);
        }
    }

    #[test]
    fn a_sentence_with_other_text_is_not_read() {
        assert_eq!(values("Restart deactivated. Ask admin:abcd"), None);
        assert_eq!(values("Restart with fixed delay (abcd). #4 restart attempts."), None);
    }
}
