//! The outputs of a scenario that has none: the stores that a run without faults changes.

use super::stores;
use crate::rows::wording;
use aftermath_core::application::{Adjustment, Application, Channel, Compare, Output, Source};
use aftermath_core::claims::Claims;
use aftermath_core::cluster::HOSTS_MAX;
use aftermath_core::workload::Recorded;
use aftermath_record::words::list;

/// The longest name of a discovered output, before the number that may tell it from another.
const NAME_MAX: usize = 40;

/// The outputs for what a discovery has changed.
///
/// # Errors
/// Says so if that is nothing.
pub fn outputs(application: &Application, discovery: &Recorded) -> Result<Vec<Output>, String> {
    let changed = stores::changed(&discovery.application);
    let mut outputs: Vec<Output> = Vec::new();
    // One client sends the inputs, and each output has another.
    let with_data = changed.filter(|store| store.size > 0 && stores::has_data(store));
    for store in with_data.take(HOSTS_MAX as usize - 1) {
        let name = free_name(&store.name, &outputs);
        outputs.push(Output::new(&name, &store.nodes, store.source.clone()));
    }
    let names = Vec::from_iter(outputs.iter().map(|output| output.name.clone()));
    check_adjustments(application, &names)?;
    let outputs = Vec::from_iter(outputs.into_iter().filter_map(|it| adjusted(application, it)));
    if let Some(place) = discovery.application.unlisted.first() {
        return Err(format!("cannot discover the outputs of {place}\n  Write them in [outputs]."));
    }
    if outputs.is_empty() {
        let sent = &discovery.application.sent;
        let is_any_accepted = sent.iter().any(|sent| sent.acknowledged_ns.is_some());
        if let Some(why) = sent.iter().find_map(|sent| sent.error.as_ref())
            && !is_any_accepted
        {
            return Err(format!(
                "no input was accepted; the first was rejected with: {why}\n  Correct the request \
                 in [inputs].{}",
                discovery.application.log_endings
            ));
        }
        return Err(format!(
            "the scenario has no outputs, and its inputs change no table, stream or call that could \
             be one\n  Add [outputs.NAME] with, say, files = \"out/*.jsonl\", or check that the \
             application reads its inputs.{}",
            discovery.application.log_endings
        ));
    }
    Ok(outputs)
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
    let entry = application.adjustments.get(&output.name).cloned();
    let Adjustment { key, ignore, claims, is_end_to_end, is_ordered, is_independent } =
        entry.unwrap_or(Some(Adjustment::default()))?;
    Some(Output {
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

/// The name for a store, such as `charges` for "POST /v1/charges".
fn free_name(store: &str, taken: &[Output]) -> String {
    let path = store.split_once(" /").map_or(store, |(_, path)| path);
    let mut words = wording::words_in(path);
    words.retain(|word| word.is_ascii() && word != "v");
    let mut stem = words.join("_");
    stem.truncate(NAME_MAX);
    // The folder of a run has a `history.jsonl` of its own.
    if ["", "history"].contains(&stem.as_str()) {
        stem += "rows";
    }
    let names =
        (1..).map(|number| if number == 1 { stem.clone() } else { format!("{stem}_{number}") });
    let mut free = names.filter(|name| taken.iter().all(|output| output.name != *name));
    free.next().expect("the names have no end")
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
        Source::Files(_) | Source::Command(_) | Source::Http { .. } => {}
    }
    match &output.nodes[..] {
        [] => {}
        [node] => lines.push(line("on", node)),
        // The first node of a role has that role's name and a 1.
        [first, ..] => lines.push(line("on", first.strip_suffix('1').unwrap_or(first))),
    }
    lines.push(if matches!(output.source, Source::Mails(_)) {
        format!("{}  # SMTP cannot drop a repeated mail", line("guarantee", "at-least-once"))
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
