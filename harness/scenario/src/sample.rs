//! `input.scale`: a job with too many tuples is simulated with a sample of its keys.
//!
//! A sampled key keeps its own rate, so joins and windows do the same for it as in the whole job.
//! Each simulated tuple and entry of state stands for `scale` of them, and takes as much CPU time
//! and as many bytes as they do together. Loads and transfer times therefore stay the same.
//! The runner chooses the keys and tuples so that this holds for each instance.

use crate::config::{InputConfig, Pace, RunConfig};
use crate::sections::{Input, TUPLES_MAX};
use crate::settings::Settings;
use aftermath_core::units::round_up;
use aftermath_systems::dataflow::{Graph, OperatorSpec};
use aftermath_systems::kinds::Inputs;
use aftermath_tables::diagnostic::Problem;

const PATH: &str = "input.scale";
/// The most simulated tuples per second.
const RATE_MAX: u64 = 1_000_000;
/// With fewer keys for each instance, the load of an instance would depend on the sample.
const KEYS_MIN: u64 = 25;
/// With a single credit, a receiver would idle while the credit travels.
const CREDITS_MIN: u64 = 2;

/// The scale of an input, after checking that its sample is small enough. `may_sample`: whether the
/// input is that of a dataflow.
pub(crate) fn scale(settings: &Settings, said: &Input, may_sample: bool) -> u64 {
    let may_sample = may_sample && settings.get("input.generated").is_some();
    if said.scale.is_some() && !may_sample {
        let wrong = Problem::new("`scale` applies only to the generated input of a dataflow");
        settings.key_error(PATH, wrong.help("remove it"));
    }
    let scale = said.scale.filter(|_| may_sample).unwrap_or(1);
    let tuples = said.generated.as_ref().and_then(|generated| generated.tuples);
    let limits = [
        ("input.generated.tuples", tuples, TUPLES_MAX),
        ("input.rate_per_s", said.rate_per_s, RATE_MAX),
    ];
    for (path, value, most) in limits {
        let Some(value) = value.filter(|value| *value > most * scale) else { continue };
        let mut wrong = Problem::new(format!("`{path}` must be from 1 to {}", most * scale));
        if may_sample {
            // Runs of a fiftieth of the limit take about a second.
            let quick = round_up((50 * value).div_ceil(most));
            let help =
                format!("to simulate a sample of the keys, write scale = {quick} below [input]");
            wrong = wrong.help(help);
        }
        settings.error(path, wrong);
    }
    scale
}

/// A part of a whole number, rounded.
pub(crate) fn part(whole: u64, scale: u64) -> u64 {
    (whole + scale / 2) / scale
}

/// The sample of a whole job. Reports a sample that would not behave like the job.
pub(crate) fn of(settings: &Settings, whole: RunConfig) -> RunConfig {
    let scale = whole.scale;
    if let Some(wrong) = distortion(&whole).filter(|_| scale > 1) {
        settings.error(PATH, wrong);
    }
    let fewer = |count| part(count, scale).max(count.min(1));
    resized(whole, fewer, |cost| cost.saturating_mul(scale))
}

/// The job that a sample stands for.
pub fn whole(sample: &RunConfig) -> RunConfig {
    let scale = sample.scale;
    resized(sample.clone(), |count| count * scale, |cost| cost / scale)
}

/// Changes the numbers of tuples and keys, and what each of them costs.
fn resized(
    mut config: RunConfig,
    count: impl Fn(u64) -> u64,
    cost: impl Fn(u64) -> u64,
) -> RunConfig {
    if let InputConfig::Generated { tuples, keys, .. } = &mut config.input {
        *tuples = count(*tuples);
        *keys = count(u64::from(*keys)) as u32;
    }
    if let Pace::Even { in_ns, .. } = &mut config.pace {
        *in_ns = cost(*in_ns);
    }
    config.cluster.network.credits = count(config.cluster.network.credits);
    let sizes = &mut config.cluster.sizes;
    for each in config.service_ns.values_mut().chain([&mut sizes.tuple, &mut sizes.entry]) {
        *each = cost(*each);
    }
    for sink in config.cluster.sinks.values_mut().chain([&mut config.cluster.sink]) {
        sink.lookup_time.0 = cost(sink.lookup_time.0);
    }
    config
}

fn distortion(whole: &RunConfig) -> Option<Problem> {
    let InputConfig::Generated { tuples, keys, hot } = whole.input else { return None };
    let operators = &whole.graph.operators;
    if hot.0 > 0 && operators.iter().any(|spec| spec.kind.inputs == Inputs::Joined) {
        let wrong = Problem::new("a sample would have too few matches of the hot key in a join");
        return Some(wrong.help("remove `scale` and shorten the stream, or remove `hot`"));
    }
    if let Some(spec) = operators.iter().find(|spec| spec.kind.name == "rekey") {
        let message = format!("in a sample, the keys of `{}` would get too few tuples", spec.name);
        return Some(Problem::new(message).help("remove `scale`, and shorten the stream"));
    }
    if whole.pipeline == Graph::CUSTOM
        && whole.cluster.source.watermark_every.ns() == 0
        && let Some(merging) = operators.iter().find(|spec| waits_for_channels(whole, spec))
    {
        let name = merging.name;
        let message = format!("in a sample, `{name}` would wait too long for each of its channels");
        return Some(Problem::new(message).help("below [source], write watermark_every = \"1s\""));
    }
    let instances = operators.iter().map(|spec| whole.instances(spec.name)).max().unwrap_or(1);
    let needed = KEYS_MIN * u64::from(instances);
    let credits = whole.cluster.network.credits;
    let counts = [
        ("keys", keys.into(), needed),
        ("tuples", tuples, needed),
        ("credits", credits, CREDITS_MIN),
    ];
    let counts = counts.into_iter().filter(|(_, all, _)| *all > 0);
    let (what, all, needed) = counts.min_by_key(|(_, all, needed)| all / needed)?;
    let most = (all / needed).max(1);
    (whole.scale > most).then(|| {
        let message = format!("the sample needs at least {needed} of the {all} {what}");
        Problem::new(message).help(format!("write scale = {most} or less"))
    })
}

/// Whether an operator merges several channels by event time.
fn waits_for_channels(config: &RunConfig, spec: &OperatorSpec) -> bool {
    let channels: u16 = spec.inputs.iter().map(|(from, _)| config.instances(from)).sum();
    spec.reads_watermarks() && channels > 1
}
