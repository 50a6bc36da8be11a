//! Checks that a stepped fault fits into the stream.

use crate::config::RunConfig;
use crate::settings::Settings;
use aftermath_systems::options::format_duration;
use aftermath_tables::diagnostic::Problem;

/// Rejects steps after the end of the stream. A fault there delays nothing, so the worst case would
/// be missed and the mean would be too low.
pub fn check(settings: &Settings, config: &RunConfig) {
    (0..config.faults.len()).for_each(|number| check_fault(settings, config, number));
}

fn check_fault(settings: &Settings, config: &RunConfig, number: usize) {
    let Some(instants) = config.stepped_instants(&config.faults[number]) else { return };
    let stream_ns = config.input.length_ns(config.pace);
    if instants.end < stream_ns {
        return;
    }
    let message = format!(
        "the fault is stepped until {}, but the stream ends at {}",
        format_duration(instants.end),
        format_duration(stream_ns)
    );
    let help = format!(
        "make the input longer, or start earlier: the steps cover {}, and the job must recover \
         from the last one",
        format_duration(instants.end - instants.start)
    );
    settings.error(&format!("fault.{number}.at.stepped_from"), Problem::new(message).help(help));
}
