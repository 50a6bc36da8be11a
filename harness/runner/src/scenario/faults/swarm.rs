//! Reads `[faults.swarm]` and checks its instants.

use super::super::diagnostic::Mistake;
use super::super::settings::Settings;
use super::super::swarm::Swarm;
use super::super::values::Time;
use super::FaultContext;
use aftermath_systems::options::format_duration;

/// Reads `[faults.swarm]`.
pub fn read(settings: &Settings, context: &FaultContext) -> Option<Swarm> {
    let said: Swarm = settings.read("faults.swarm")?;
    let is_wrong =
        |key: &str| settings.get(&format!("faults.swarm.{key}")).is_some_and(|v| v.is_null());
    if is_wrong("from") || is_wrong("until") {
        return None;
    }
    let end = context.stream_ns;
    let (from_ns, until_ns) = (
        said.from.map_or(context.tick_ns, |from| from.ns()),
        said.until.map(|until| until.ns()).or(end)?,
    );
    if let Some(end) = end.filter(|end| until_ns > *end) {
        let message = format!(
            "`faults.swarm.until` is after the end of the stream ({})",
            format_duration(end)
        );
        let wrong =
            Mistake::new(message).help("remove it to inject faults until the end of the stream");
        settings.error("faults.swarm.until", wrong);
    } else if from_ns >= until_ns {
        let message = format!(
            "no fault can start at or after {} and before {}",
            format_duration(from_ns),
            format_duration(until_ns)
        );
        let wrong = Mistake::new(message);
        match (said.until, said.from) {
            (None, None) => {
                settings.key_error("faults.swarm", wrong.help("the stream is too short"))
            }
            (until, _) => {
                let key = if until.is_some() { "until" } else { "from" };
                let wrong = wrong.help("`from` must be before `until`");
                settings.error(&format!("faults.swarm.{key}"), wrong);
            }
        }
    }
    Some(Swarm { from: Some(Time(from_ns)), until: Some(Time(until_ns)), ..said })
}
