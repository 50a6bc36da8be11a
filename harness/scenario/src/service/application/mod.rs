//! `[inputs]` and `[outputs]`: a cluster whose clients are aftermath's own.
//!
//! | module | contents |
//! |---|---|
//! | this file | the application as a whole, and the keys that it does not have |
//! | `inputs` | an input |
//! | `messages` | the message that it makes of a row |
//! | `flows` | an input with several requests, or with a login |
//! | `blanks` | the placeholders of those, such as `{reply.id}` |
//! | `outputs` | an output |
//! | `access` | the headers and the login of an `http` output |
//! | `discovered` | the changes to discovered outputs |
//! | `places` | the server or the URL that an input or an output names |
//! | `redelivery` | the place of the fault `redelivery` |
//! | `rows` | the rows of an input, generated or from a file |
//! | `template` | placeholders such as `{n}` |

mod access;
mod blanks;
mod discovered;
mod flows;
mod inputs;
mod messages;
mod multipart;
mod outputs;
mod places;
pub mod redelivery;
mod rows;
mod template;

use super::entries::Entry;
use crate::application_sections::{DESTINATIONS, SOURCES};
use crate::config::ClusterSource;
use crate::run::Reader;
use crate::settings::Settings;
use crate::values::{Positive, Span};
use aftermath_core::application::{Application, MESSAGES_MAX};
use aftermath_core::check::Model;
use aftermath_core::claims::Claims;
use aftermath_core::cluster::{ClusterSpec, HOSTS_MAX};
use aftermath_core::load_times::LoadTimes;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use aftermath_tables::diagnostic::Problem;
use serde_json::{Value, json};

/// The timeout of one attempt to send an input or to read an output.
pub const TIMEOUT_NS: Nanos = 10 * SECOND;

/// The default delay after which a node that has exited is restarted.
pub const RESTART_NS: Nanos = SECOND;

/// The load lasts this long beyond the time at which the last message is due.
const TAIL_NS: Nanos = 500 * MILLISECOND;

/// Each output has a client, and one more client sends the inputs.
const OUTPUTS_MAX: usize = HOSTS_MAX as usize - 1;

/// The longest name of an input or an output.
const NAME_MAX: usize = 64;

/// Rejects the keys that an application does not have, and fills in those that it need not write.
/// This comes before the schema is checked, which would ask for them.
pub fn prepare(settings: &mut Settings) {
    let replaced = [
        ("client", "aftermath itself sends the inputs and reads the outputs: remove [client]"),
        ("input", "an application has named inputs: write [inputs.NAME]"),
    ];
    for (key, help) in replaced {
        if settings.get(key).is_some() {
            let problem = Problem::new(format!("`{key}` does not apply to an application"));
            settings.key_error(key, problem.help(help));
            settings.remove(key);
        }
    }
    prepare_workload(settings);
    for (table, kinds) in [("inputs", DESTINATIONS), ("outputs", SOURCES)] {
        let is_kind = |key: &&str| settings.text(&format!("{table}.{key}")).is_some();
        if let Some(key) = kinds.iter().copied().find(is_kind) {
            let problem = Problem::new(format!("each of the {table} needs a name"));
            let help = format!("write its keys below [{table}.NAME], such as [{table}.orders]");
            settings.key_error(&format!("{table}.{key}"), problem.help(help));
            settings.value[table] = json!({});
        }
    }
    redelivery::fill_in_places(settings);
}

fn prepare_workload(settings: &mut Settings) {
    for key in settings.keys("workload") {
        if !["length", "after"].contains(&key.as_str()) {
            let path = format!("workload.{key}");
            let problem = Problem::new(format!("`{path}` does not apply to an application"));
            let help = "its [workload] has only `length` and `after`; an input has `count` and \
                        `every`, and an output has `guarantee`";
            settings.key_error(&path, problem.help(help));
            settings.remove(&path);
        }
    }
    if let Some(Value::Object(workload)) = settings.value.get_mut("workload") {
        workload.insert("kind".to_string(), Model::Log.name().into());
    }
}

/// The number of clients of the application that these settings describe.
pub fn clients(settings: &Settings) -> u32 {
    let outputs = if discovers_outputs(settings) { 0 } else { settings.keys("outputs").len() };
    1 + outputs.min(OUTPUTS_MAX) as u32
}

/// Whether no output is written, apart from those of given-up work.
fn discovers_outputs(settings: &Settings) -> bool {
    let lists_given_up =
        |name: &String| settings.get(&format!("outputs.{name}.given_up")) == Some(&json!(true));
    settings.keys("outputs").iter().all(lists_given_up)
}

/// Reads the inputs and outputs, and keeps their tables in `source`; `None` after an error.
pub fn read(
    settings: &Settings,
    reader: &Reader,
    spec: &ClusterSpec,
    source: &mut ClusterSource,
) -> Option<Application> {
    let input_entries = entries(settings, "inputs");
    let output_entries = entries(settings, "outputs");
    let mut application = Application::default();
    let mut are_inputs_valid = true;
    for entry in &input_entries {
        let added = entry.as_ref().and_then(|it| inputs::add(it, reader, spec, &mut application));
        are_inputs_valid &= added.is_some();
    }
    let outputs: Vec<_> = output_entries
        .iter()
        .map(|entry| outputs::read(entry.as_ref()?, spec, &application))
        .collect();
    if outputs.len() > OUTPUTS_MAX {
        let problem = Problem::new(format!("an application has at most {OUTPUTS_MAX} outputs"));
        settings.key_error("outputs", problem.help("read several tables with one query"));
        return None;
    }
    let adjustments = discovered::read(settings, !discovers_outputs(settings), source);
    application.outputs = outputs.into_iter().collect::<Option<_>>()?;
    if discovers_outputs(settings) {
        application.beside_discovered = std::mem::take(&mut application.outputs);
    }
    application.adjustments = adjustments?;
    if !are_inputs_valid {
        return None;
    }
    application.messages.sort_by_key(|message| message.due_ns);
    flows::gather_last(&mut application);
    let total = application.messages.len();
    if total > MESSAGES_MAX {
        let message = format!("the inputs have {total} messages; the maximum is {MESSAGES_MAX}");
        settings.key_error("inputs", Problem::new(message).help("lower their `count`"));
        return None;
    }
    let written = |entry: Entry| (entry.name, Value::Object(entry.keys));
    source.inputs = input_entries.into_iter().flatten().map(written).collect();
    source.outputs = output_entries.into_iter().flatten().map(written).collect();
    Some(application)
}

/// The entries of `[inputs]` or `[outputs]`, with their names checked. Only a scheduler has no input, and
/// its outputs cannot be discovered. For any other that is an error, and gives one `None`.
fn entries<'a>(settings: &'a Settings<'a>, table: &str) -> Vec<Option<Entry<'a>>> {
    let entries = Entry::all(settings, table);
    let is_scheduler = !settings.mentions("inputs") && !discovers_outputs(settings);
    if entries.is_empty() && table == "inputs" && !is_scheduler {
        report_missing_input(settings);
        return vec![None];
    }
    let mut names: Vec<&str> = Vec::new();
    for entry in entries.iter().flatten() {
        if let Some(problem) = invalid_name(&entry.name, table, &names) {
            entry.name_error(problem);
        }
        names.push(&entry.name);
    }
    entries
}

/// The table at which an error about the application as a whole is reported.
pub fn first_table(settings: &Settings) -> &'static str {
    ["inputs", "discovered"].into_iter().find(|it| settings.get(it).is_some()).unwrap_or("outputs")
}

fn report_missing_input(settings: &Settings) {
    let in_file = &settings.document.value;
    let is_malformed = settings.get("inputs").is_some_and(Value::is_null)
        || in_file["inputs"].as_object().is_some_and(|keys| keys.values().any(Value::is_string));
    // A misspelt or malformed table has its own error.
    if in_file.get("input").is_some() || is_malformed {
        return;
    }
    let problem = Problem::new("an application needs at least one input");
    let place = first_table(settings);
    let help = "add [inputs.NAME] with, say, http = \"POST http://api:8000/orders\"; a scheduler \
                needs none, but its outputs must be written";
    settings.key_error(place, problem.help(help));
}

/// Names become parts of file names and of message ids, so they are plain and differ in more than
/// their case.
fn invalid_name(name: &str, table: &str, earlier: &[&str]) -> Option<Problem> {
    let is_plain = name.len() <= NAME_MAX
        && name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    let help = if !is_plain {
        format!("use at most {NAME_MAX} letters, digits, `-` and `_`, and start with a letter")
    } else if let Some(other) = earlier.iter().find(|other| other.eq_ignore_ascii_case(name)) {
        format!("it differs from `{other}` only in its case: choose another name")
    } else if table == "outputs" && name.eq_ignore_ascii_case("history") {
        format!("the folder of a run has its own {name}.jsonl: choose another name")
    } else {
        return None;
    };
    let noun = table.trim_end_matches('s');
    Some(Problem::new(format!("an {noun} cannot be called `{name}`")).help(help))
}

/// The times of the load of an application, and the strictest claim of its outputs.
pub fn load(settings: &Settings, application: &Application) -> (LoadTimes, Claims) {
    let mut all_claims = application.outputs.iter().map(|output| output.claims);
    let first = all_claims.next().unwrap_or_default();
    let claims = if all_claims.all(|other| other == first) { first } else { Claims::ExactlyOnce };
    let last_ns = application.messages.last().map_or(0, |message| message.due_ns);
    let length_ns = settings.read::<Positive>("workload.length").map_or(0, Positive::ns);
    let load = LoadTimes {
        length_ns: length_ns.max(last_ns + TAIL_NS),
        after_ns: settings.read::<Span>("workload.after").map_or(SECOND, Span::ns),
    };
    (load, claims)
}
