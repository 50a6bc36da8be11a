//! The outputs of a scenario that has none: the stores that its inputs change.
//!
//! A run with the inputs is compared with one without any. If a program turns out to be a server, both
//! are made with a client for that server.

use super::{places, programs, stores};
use crate::plan::ReferenceVariation;
use aftermath_core::application::{
    Adjustment, Application, ApplicationPlan, Channel, Compare, Discovered, Observation, Output,
    Source, cells,
};
use aftermath_core::claims::Claims;
use aftermath_core::cluster::{ClusterSpec, HOSTS_MAX};
use aftermath_core::workload::Recorded;
use aftermath_record::words::list;
use std::sync::Arc;

/// Makes a reference run that knows what has been discovered so far.
pub type DiscoveryRuns<'a> =
    &'a dyn Fn(&Discovered, &ReferenceVariation) -> Result<Arc<Recorded>, String>;

/// Finds the outputs of an application.
///
/// # Errors
/// Says why a run has no result, or why there is nothing to compare.
pub fn discover(
    spec: &ClusterSpec,
    application: &Application,
    make: DiscoveryRuns,
) -> Result<Discovered, String> {
    let mut found = Discovered::default();
    let mut run = make(&found, &ReferenceVariation::Discovery)?;
    found.servers = programs::recognised_servers(spec, &run);
    if !found.servers.is_empty() {
        run = make(&found, &ReferenceVariation::Discovery).map_err(|why| {
            let nodes = list(found.servers.keys().cloned().collect());
            format!("{nodes} is a database or a broker, so move it to [servers]: {why}")
        })?;
    }
    if let Some(place) = run.application.unlisted.first() {
        return Err(format!("cannot discover the outputs of {place}\n  Write them in [outputs]."));
    }
    let idle = make(&found, &ReferenceVariation::Idle(run.length_ns))?;
    let mut changed = stores::changed_by_inputs(&run.application, &idle.application);
    found.unwatched.extend(changed.iter().filter(|it| it.is_exempt).map(|it| stores::describe(it)));
    changed.extend(run.application.stores.iter().filter(|store| stores::is_opaque(store)));
    let places = places::of(changed);
    check_adjustments(application, &Vec::from_iter(places.iter().map(|it| it.name.clone())))?;
    for places::Place { name, store } in places {
        let place = stores::describe(&store);
        match (adjusted(application, Output::new(&name, &store.nodes, store.source)), store.error) {
            (Some(output), None) => {
                tracing::debug!(target: "aftermath", "the inputs change {place}");
                found.outputs.push(output);
            }
            (Some(output), Some(error)) if matches!(output.source, Source::Files(_)) => {
                found.unreadable.push(format!(
                    "{place} cannot be compared, because {error}; use smaller inputs, or if it has \
                     no data, write {}",
                    places::dropping_line(&name)
                ));
            }
            (Some(_), Some(error)) => found.unreadable.push(format!(
                "{place} cannot be read ({error}); if the inputs do not change it, write {}",
                places::dropping_line(&name)
            )),
            (None, _) => found.unwatched.push(place),
        }
    }
    found.unreadable.extend(programs::unreadable(spec, application, [&run, &idle], &found.outputs));
    if found.outputs.is_empty() {
        return Err(found.unreadable.pop().unwrap_or_else(|| why_none(&run.application)));
    }
    for written in &application.beside_discovered {
        if found.outputs.iter().any(|it| it.name.eq_ignore_ascii_case(&written.name)) {
            return Err(format!(
                "the output `{}` has the name of a discovered one\n  Rename it in [outputs].",
                written.name
            ));
        }
        found.outputs.push(written.clone());
    }
    let plan = ApplicationPlan { discovered: found, ..ApplicationPlan::default() };
    if spec.for_plan(Some(&plan)).client.count > HOSTS_MAX {
        return Err(format!(
            "the inputs change more places than {} clients can read\n  Drop some with `NAME = false` \
             in [discovered]: {}.",
            HOSTS_MAX - 1,
            list(plan.discovered.outputs.into_iter().map(|output| output.name).collect())
        ));
    }
    Ok(plan.discovered)
}

fn why_none(run: &Observation) -> String {
    let is_any_accepted = run.sent.iter().any(|sent| sent.acknowledged_ns.is_some());
    match run.sent.iter().find_map(|sent| sent.error.as_ref()) {
        Some(why) if !is_any_accepted => format!(
            "no input was accepted; the first was rejected with: {why}\n  Correct the request in \
             [inputs].{}",
            run.log_endings
        ),
        _ => format!(
            "the scenario has no outputs, and its inputs change no table, file, stream or call that \
             could be one{}\n  Add [outputs.NAME] with, say, http = \"http://api:8000/orders\", or check \
             that the application reads its inputs.{}",
            turned_away(run).unwrap_or_default(),
            run.log_endings
        ),
    }
}

/// A line about the first request that was rejected, or else redirected.
fn turned_away(run: &Observation) -> Option<String> {
    if let Some(why) = run.sent.iter().find_map(|sent| sent.error.as_ref()) {
        return Some(format!("\n  An input was rejected with: {why}"));
    }
    let location = run.replies.values().flatten().find_map(cells::redirect_of)?;
    Some(format!("\n  A request was redirected to {location}, so check its path and its `login`."))
}

/// Fails if `[discovered]` adjusts an output that has none of these names. To drop such a place does
/// no harm, and other cases of the scenario may have it.
fn check_adjustments(application: &Application, names: &[String]) -> Result<(), String> {
    let mut entries = application.adjustments.iter();
    match entries.find(|(name, entry)| entry.is_some() && !names.contains(name)) {
        Some((name, _)) if !names.is_empty() => Err(format!(
            "[discovered] has `{name}`, but the inputs change only {}\n  Correct that name, or \
             remove its line.",
            list(names.iter().map(|name| format!("`{name}`")).collect())
        )),
        _ => Ok(()),
    }
}

/// A discovered output as the scenario wants it; `None` if that drops it.
fn adjusted(application: &Application, output: Output) -> Option<Output> {
    if application.drops(&output.name) {
        return None;
    }
    let entry = application.adjustments.get(&output.name).cloned().flatten();
    let Adjustment { key, ignore, claims, is_end_to_end, is_ordered, is_independent } =
        entry.unwrap_or_default();
    let dropped = application.adjustments.iter().filter(|(_, entry)| entry.is_none());
    Some(Output {
        // A table without data has no work either.
        not_pending: dropped.map(|(name, _)| name.clone()).collect(),
        compare: if key.is_empty() { Compare::Multiset } else { Compare::Key },
        key,
        ignore,
        claims: claims.unwrap_or(Claims::AtLeastOnce),
        is_end_to_end,
        is_ordered,
        is_independent,
        is_discovered: true,
        lacks_guarantee: claims.is_none(),
        ..output
    })
}

/// Says where the keys of some advice belong, if they are for an output that the scenario lacks.
pub fn placed(output: &Output, advice: String) -> String {
    if output.is_discovered && advice.contains("write ") && !advice.contains(" in [") {
        format!("{advice} (below [discovered.{}])", output.name)
    } else {
        advice
    }
}

/// The lines of a scenario that make a discovered output one of its own.
pub fn definition(output: &Output) -> Vec<String> {
    let line = |key: &str, text: &str| format!("{key} = {}", toml::Value::from(text));
    let mut lines = vec![format!("[outputs.{}]", output.name)];
    match &output.source {
        Source::Sql(query) => lines.push(line("sql", query)),
        Source::Sqlite { file, query } => lines.extend([line("sqlite", file), line("sql", query)]),
        Source::Channel(Channel::Topic(name)) => lines.push(line("topic", name)),
        Source::Channel(Channel::Stream(name)) => lines.push(line("stream", name)),
        Source::Channel(Channel::List(name)) => lines.push(line("list", name)),
        Source::Channel(Channel::Queue(name)) => lines.push(line("queue", name)),
        Source::Keys(pattern) => lines.push(line("keys", pattern)),
        Source::Calls(pattern) => lines.push(line("calls", pattern)),
        Source::Mails(pattern) => lines.push(line("mails", pattern)),
        Source::Files(pattern) => lines.push(line("files", pattern)),
        Source::Command(_) | Source::Http { .. } => {}
    }
    match &output.nodes[..] {
        [] => {}
        [node] => lines.push(line("on", node)),
        // The first node of a role has that role's name and a 1.
        [first, ..] => lines.push(line("on", first.strip_suffix('1').unwrap_or(first))),
    }
    lines.push(if matches!(output.source, Source::Mails(_)) {
        format!("{}  # SMTP cannot drop a repeated mail", line("guarantee", "at-least-once"))
    } else if matches!(output.source, Source::Files(_)) {
        format!("{}  # a retry may leave a further file", line("guarantee", "at-least-once"))
    } else {
        format!("{}  # or \"at-least-once\"", line("guarantee", "exactly-once"))
    });
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_once_is_proposed_for_calls_and_not_for_mails() {
        let proposal = |source| definition(&Output::new("sent", &[], source)).concat();
        assert!(proposal(Source::Calls("*".into())).contains("exactly-once"));
        assert!(!proposal(Source::Mails("*".into())).contains("exactly-once"));
    }
}
