//! What a run needs for an operator that gets another parallelism (`pipeline.rescale`).

use crate::config::RunConfig;
use crate::settings::Settings;
use aftermath_systems::options::readable_duration;
use aftermath_tables::diagnostic::Problem;

const PATH: &str = "pipeline.rescale";

/// Refuses strategies that cannot do it, and an instant after the stream.
pub fn check(settings: &Settings, config: &RunConfig) {
    let Some(rescale) = &config.rescale else { return };
    let operator = &rescale.operator;
    let (entry, options) = config.strategy_of(operator);
    let is_protected = config.protect.contains(operator);
    let length = config.input.length_ns(config.pace);
    if !config.mixture.is_empty() {
        let message = "the operators of `mixture` cannot take a common savepoint".to_string();
        settings
            .error(PATH, Problem::new(message).help("remove `mixture`, or keep the parallelism"));
    } else if !is_protected || !(entry.build)(options).built_in().rescales() {
        let message = if is_protected {
            format!("strategy `{}` cannot change the parallelism of `{operator}`", entry.name)
        } else {
            format!("`{operator}` takes no savepoints: it is not protected")
        };
        let help = "only checkpoint-rollback can rescale, if it covers all operators and uses \
                    `replay` and aligned barriers: write strategies = [\"checkpoint-rollback\"]";
        settings.error(&format!("{PATH}.operator"), Problem::new(message).help(help));
    } else if !config.cluster.source.replayable {
        let message =
            "the sources are not replayable: inputs after the savepoint would be lost".to_string();
        let help = "remove `source.replayable`, or keep the parallelism";
        settings.error(PATH, Problem::new(message).help(help));
    } else if rescale.at_ns + config.cluster.timing.interval.ns() >= length {
        let message = format!(
            "the stream may end before the savepoint: it ends at {}",
            readable_duration(length)
        );
        let help = "the operator stops at the first checkpoint after this time, and checkpoints \
                    are `timing.interval` apart";
        settings.error(&format!("{PATH}.at"), Problem::new(message).help(help));
    }
}
