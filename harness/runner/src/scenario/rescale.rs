//! What a run needs for an operator that gets another parallelism (`pipeline.rescale`).

use super::config::RunConfig;
use super::diagnostic::Mistake;
use super::settings::Settings;
use aftermath_systems::options::format_duration;

const PATH: &str = "pipeline.rescale";

/// Refuses strategies that cannot do it, and an instant after the stream.
pub fn check(settings: &Settings, config: &RunConfig) {
    let Some(rescale) = &config.rescale else { return };
    let operator = &rescale.operator;
    let (entry, options) = config.strategy_of(operator);
    let is_protected = config.protect.contains(operator);
    let length = config.input.length_ns(config.pace);
    if !config.mixture.is_empty() {
        let message = "the operators of `mixture` take no savepoint together".to_string();
        settings
            .error(PATH, Mistake::new(message).help("remove `mixture`, or keep the parallelism"));
    } else if !is_protected || !(entry.build)(options).rescales() {
        let message = match is_protected {
            true => {
                format!("strategy `{}` cannot change the parallelism of `{operator}`", entry.name)
            }
            false => format!("`{operator}` takes no savepoints: it is not protected"),
        };
        let help = "checkpoint-rollback can, for all operators together, with `replay` and without \
                    unaligned barriers: let the case run under strategies = [\"checkpoint-rollback\"]";
        settings.error(&format!("{PATH}.operator"), Mistake::new(message).help(help));
    } else if !config.cluster.source.replayable {
        let message = "sources have no log: inputs after the savepoint are lost".to_string();
        let help = "remove `source.replayable`, or keep the parallelism";
        settings.error(PATH, Mistake::new(message).help(help));
    } else if rescale.at_ns + config.cluster.timing.interval.ns() >= length {
        let message =
            format!("the stream may be over before: it ends at {}", format_duration(length));
        let help = "the operator stops at the first checkpoint after this instant, and they come \
                    once in `timing.interval`";
        settings.error(&format!("{PATH}.at"), Mistake::new(message).help(help));
    }
}
