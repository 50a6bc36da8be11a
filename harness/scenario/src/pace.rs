//! When the tuples of a stream are due: at an even rate, or at the times of recorded events.

use crate::config::{InputConfig, Pace};
use crate::sections::Input;
use crate::settings::Settings;
use aftermath_tables::diagnostic::Problem;

/// Reads the pace of a stream. That one of the keys is there, the schema knows.
pub fn read(settings: &Settings, said: &Input, input: Option<&InputConfig>) -> Pace {
    let ways = ["rate_per_s", "every", "speed"];
    let path = |way: &str| format!("input.{way}");
    let mut said_so = ways.into_iter().filter(|way| settings.get(&path(way)).is_some());
    if let (Some(first), Some(second)) = (said_so.next(), said_so.next()) {
        let wrong = Problem::new(format!("`{first}` and `{second}` are mutually exclusive"));
        settings.key_error(&path(second), wrong.help("keep one of them"));
    }
    let even = match (said.rate_per_s, said.every) {
        (None, Some(every)) => Pace::Even { tuples: 1, in_ns: every.ns() },
        (rate, _) => Pace::per_s(rate.unwrap_or(1)),
    };
    let Some(speed) = said.speed else { return even };
    let wrong = match input {
        Some(InputConfig::Events(events)) if events.columns.time.is_some() => {
            return Pace::Recorded { speed };
        }
        Some(InputConfig::Events(_)) => {
            Problem::new("`speed` needs event timestamps").help("write time = \"COLUMN\"")
        }
        Some(_) => Problem::new("`speed` applies only to your recorded events with timestamps")
            .help("write rate_per_s = 2500"),
        // The mistake in the input has been told.
        None => return even,
    };
    settings.key_error("input.speed", wrong);
    even
}
