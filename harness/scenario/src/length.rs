//! How long a run can last in virtual time. Its machines note their memory and their queues at
//! every sampling instant and all of that is kept, so a run of months would fill any computer.

use crate::config::{Pace, RunConfig};
use aftermath_core::faults::{Effect, StorageEffect};
use aftermath_core::units::round_up;
use aftermath_systems::options::format_duration;
use aftermath_systems::protocol::{Nanos, SECOND};
use aftermath_tables::diagnostic::Problem;

/// A stream of this length runs in a few seconds, ns.
const SHORT: Nanos = 600 * SECOND;

/// The mistake of a run that could last longer than its machines can note down: the stream, and
/// then as long as it may stand still before it is given up.
pub fn problem(config: &RunConfig) -> Option<Problem> {
    let stream = config.input.length_ns(config.pace);
    let waits = waits(config);
    let sum = waits.iter().fold(0u64, |sum, (_, wait)| sum.saturating_add(*wait));
    let still = sum.saturating_mul(10).saturating_add(10 * SECOND);
    let all = stream.saturating_add(config.drain_within_ns.unwrap_or(still));
    if all <= config.longest_ns() {
        return None;
    }
    let given = config.drain_within_ns.map(|still| ("`drain_within`".to_string(), still));
    let named = given.map_or(waits, |given| vec![given]).into_iter();
    let longest = named.chain([("the stream".to_string(), stream)]).max_by_key(|(_, ns)| *ns);
    let (what, length) = longest.expect("the stream is one of them");
    let message = format!(
        "a run could last {} before it times out, but with memory sampled every {} the maximum \
         is {}",
        format_duration(all.div_ceil(SECOND) * SECOND),
        format_duration(config.sample_every_ns()),
        format_duration(config.longest_ns())
    );
    if let (Pace::Recorded { speed }, true) = (config.pace, what == "the stream") {
        let rest = all - stream;
        let possible = config.longest_ns().saturating_sub(rest).clamp(1, SHORT);
        let all = config.input.length_ns(Pace::Recorded { speed: 1 });
        let needed = round_up(all.div_ceil(possible).max(speed + 1));
        let wrong = Problem::new(message);
        return Some(
            wrong.help(format!("the stream takes {}: write speed = {needed}", days(stream))),
        );
    }
    let help = format!(
        "most of it is {what} ({}): shorten that, or increase both `timing.heartbeat` and \
         `timing.interval`, from which the sampling period is derived",
        format_duration(length)
    );
    Some(Problem::new(message).help(help))
}

fn days(ns: Nanos) -> String {
    let hours = ns / SECOND / 3_600;
    if hours < 48 { format!("{hours} hours") } else { format!("{} days", hours / 24) }
}

/// The waits of a run in which nothing moves, ns. `plan::schedule::still_bound` adds up the same.
fn waits(config: &RunConfig) -> Vec<(String, Nanos)> {
    let network = &config.cluster.network;
    let timing = &config.cluster.timing;
    let four_times = |all: Nanos, edges: &mut dyn Iterator<Item = Nanos>| {
        edges.fold(all, Nanos::max).saturating_mul(4)
    };
    let latency = four_times(network.latency.ns(), &mut network.latencies().into_values());
    let jitter = four_times(network.jitter.ns(), &mut network.jitters().into_values());
    let suspicion = timing.heartbeat.ns().saturating_mul(timing.misses + 2);
    let of_sections = [
        ("`timing.misses` times `timing.heartbeat`", suspicion),
        ("`timing.redirect`", timing.redirect.ns()),
        ("`timing.interval`", timing.interval.ns()),
        ("four times `network.latency`", latency),
        ("four times `network.jitter`", jitter),
    ];
    let of_faults = config.faults.iter().enumerate().map(|(number, fault)| {
        let late = match fault.settings.effect() {
            Effect::Storage(StorageEffect::Slow { by_ns }) => by_ns,
            effect => effect.late_ns(),
        };
        (format!("`fault.{number}.{}`", fault.settings.entry().name), late)
    });
    of_sections.into_iter().map(|(name, ns)| (name.to_string(), ns)).chain(of_faults).collect()
}
