//! `aftermath history`: checks a history that was recorded elsewhere, or kept from a run.

use super::args::{Format, HistoryArgs};
use super::exit::Exit;
use super::output::{Output, UsageError, wrong};
use aftermath_core::check::{
    Anomaly, AnomalyKind, Budget, CheckOptions, Consumers, DataType, Dependency, Explained,
    HistoryFile, Model, Operation, ReadError, Report, Rules, StaleReads, Value, Verdict,
    check_with, read_history_within,
};
use aftermath_core::claims::Claims;
use aftermath_record::success::{Completeness, Standing, decide};
use aftermath_record::words::{list, plural};
use aftermath_tables::diagnostic::{Diagnostic, Source};
use aftermath_tables::files;
use serde_json::json;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};

/// The largest file, MiB. A buffer that grows by doubling stays at 1 GiB for it.
const FILE_MAX_MIB: u64 = 1_000;

/// The most memory for the history, MiB. The text, and later the search, take another GiB.
const HISTORY_MAX_MIB: u64 = 2_048;

/// The most operations of a witness that the text shows.
const WITNESS_MAX: usize = 20;

/// Follows the verdict on a log whose consumers may seek.
const SKIPS: &str = "\nnot checked: records that are skipped between two polls; if the consumers do \
                     not seek, add --consumers no-seek\n";

/// Checks the file and prints the verdict.
pub fn history(args: &HistoryArgs) -> Result<Exit, UsageError> {
    let options = options(args)?;
    let file = Arc::new(load(args).map_err(|error| UsageError(error.to_string()))?);
    let checked = check_in_time(args, options.clone(), &file);
    let level = args.model.has_transactions().then(|| options.isolation.name());
    let skips_unchecked = options.consumers == Consumers::MaySeek
        && DataType::of(args.model).could_skip_records(&file.operations);
    let mut output = Output::default();
    output.print_as(
        args.format,
        &match args.format {
            Format::Human if skips_unchecked => text(args.model, level, &file, &checked) + SKIPS,
            Format::Human => text(args.model, level, &file, &checked),
            Format::Json => json_line(args.model, level, &file, &checked, skips_unchecked),
        },
    );
    let standing = match checked.report.verdict {
        Verdict::Valid => Standing::Held,
        Verdict::Invalid(_) => Standing::Broken,
        Verdict::Undecided(_) => Standing::Inconclusive,
    };
    Ok(output.exit(decide(Completeness::Whole, [standing]).into()))
}

fn options(args: &HistoryArgs) -> Result<CheckOptions, UsageError> {
    let data_type = DataType::of(args.model);
    let check = |flag: &str, is_given: bool, applies: fn(&DataType) -> bool| {
        if !is_given || applies(data_type) {
            return Ok(());
        }
        let names = list(DataType::names_with(applies).into_iter().map(str::to_owned).collect());
        Err(wrong(format!("{flag} applies to {names}, not to {}", args.model.name())))
    };
    check("--guarantee", args.claims.is_some(), |data_type| data_type.settings.claims)?;
    check("--unordered", args.unordered, |data_type| data_type.settings.ordered)?;
    check("--consumers", args.consumers.is_some(), |data_type| data_type.settings.consumers)?;
    check("--allow-stale", args.allow_stale, |data_type| data_type.settings.stale)?;
    check("--deny-stale", args.deny_stale, |data_type| data_type.settings.stale)?;
    check("--isolation", args.isolation.is_some(), DataType::has_transactions)?;
    check("--initial", args.initial.is_some(), |data_type| data_type.initial.is_some())?;
    check("--allow-negative", args.allow_negative, |data_type| data_type.settings.negative)?;
    let mut options = CheckOptions::from(Rules {
        may_lose: args.claims == Some(Claims::AtMostOnce),
        may_duplicate: args.claims == Some(Claims::AtLeastOnce),
        may_reorder: args.unordered,
    });
    options.stale = match (args.allow_stale, args.deny_stale) {
        (true, _) => StaleReads::Allowed,
        (_, true) => StaleReads::Denied,
        _ => StaleReads::Usual,
    };
    options.isolation = args.isolation.unwrap_or_default();
    options.may_overdraw = args.allow_negative;
    options.consumers = args.consumers.unwrap_or_default();
    if let Some((initial, text)) = data_type.initial.zip(args.initial.as_deref()) {
        options.initial = initial.parse(text).map_err(|expected| {
            wrong(format!("--initial of a {} must be {expected}", args.model.name()))
        })?;
    }
    Ok(options)
}

/// A limit in bytes. It grows in proportion to a `--memory` above the default.
fn limit(args: &HistoryArgs, mib: u64) -> u64 {
    let default = Budget::default().memory_bytes >> 20;
    (mib.saturating_mul(args.memory.max(default)) / default).min(1 << 40) << 20
}

fn load(args: &HistoryArgs) -> Result<HistoryFile, Diagnostic> {
    let text = files::text(&args.file, limit(args, FILE_MAX_MIB)).map_err(|unread| {
        let error = Diagnostic::from(unread);
        let help = if error.message.contains("is larger than") {
            Some("check its keys in separate files, or raise `--memory`".to_owned())
        } else {
            // The hint about the encoding ends with advice for spreadsheets.
            error.help.map(|help| help.split(';').next().unwrap_or_default().to_owned())
        };
        Diagnostic { help, ..error }
    })?;
    let file = read_history_within(&text, args.model, limit(args, HISTORY_MAX_MIB));
    file.map_err(|ReadError { line, message, help }| {
        let start: usize = text.split_inclusive('\n').take(line - 1).map(str::len).sum();
        let source = Source { file: &args.file.display().to_string(), text: &text };
        Diagnostic { help: Some(help.to_owned()), ..source.at(start..text.len(), message) }
    })
}

/// The checkers count steps and have no clock. After the timeout, their thread is left behind, and
/// ends with the process.
fn check_in_time(args: &HistoryArgs, options: CheckOptions, file: &Arc<HistoryFile>) -> Explained {
    let budget = Budget { steps: args.steps, memory_bytes: args.memory.saturating_mul(1 << 20) };
    let model = args.model;
    let shared = Arc::clone(file);
    let check = move || check_with(model, &options, budget, &shared.operations);
    let Some(timeout) = args.timeout else { return check() };
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || sender.send(check()).ok());
    receiver.recv_timeout(timeout).unwrap_or_else(|error| {
        assert_eq!(error, RecvTimeoutError::Timeout, "the checker panicked");
        Explained::from(Report {
            verdict: Verdict::Undecided(format!("the check needs more than --timeout {timeout:?}")),
            allowed: Vec::new(),
            acknowledged_writes: count(file, |operation| model.is_acknowledged_write(operation)),
        })
    })
}

fn count(file: &HistoryFile, is_counted: impl Fn(&Operation) -> bool) -> u64 {
    file.operations.iter().filter(|operation| is_counted(operation)).count() as u64
}

/// The name of the verdict, and the reason if it is undecided.
fn verdict(report: &Report) -> (&'static str, Option<&str>) {
    match &report.verdict {
        Verdict::Valid => ("valid", None),
        Verdict::Invalid(_) => ("invalid", None),
        Verdict::Undecided(reason) => ("undecided", Some(reason)),
    }
}

/// Every anomaly, and whether the claimed guarantee allows it.
fn anomalies(report: &Report) -> impl Iterator<Item = (&Anomaly, bool)> {
    let forbidden = if let Verdict::Invalid(found) = &report.verdict { &found[..] } else { &[] };
    let allowed = report.allowed.iter().map(|anomaly| (anomaly, true));
    forbidden.iter().map(|anomaly| (anomaly, false)).chain(allowed)
}

fn cycle<'a>(checked: &'a Explained, anomaly: &Anomaly) -> &'a [Dependency] {
    checked.cycles.get(&anomaly.kind).map_or(&[], Vec::as_slice)
}

/// The name of a process, which has quotes only if it is no plain word or could be taken for a number.
fn process_name(process: &Value) -> String {
    let quoted = process.to_string();
    let name = quoted.trim_matches('"');
    let is_word = name.chars().all(|c| c.is_alphanumeric() || "-_.:/@".contains(c));
    if is_word && name.contains(|c: char| !c.is_ascii_digit()) { name.to_owned() } else { quoted }
}

fn text(model: Model, level: Option<&str>, file: &HistoryFile, checked: &Explained) -> String {
    let report = &checked.report;
    let (name, reason) = verdict(report);
    let mut text = format!(
        "{name}{}\n{}{}, {}: {} ok, {} failed, {} unknown\n",
        reason.map(|reason| format!(": {reason}")).unwrap_or_default(),
        model.name(),
        level.map(|level| format!(" at {level}")).unwrap_or_default(),
        plural(file.operations.len() as u64, "operation"),
        count(file, Operation::is_ok),
        count(file, Operation::is_fail),
        count(file, Operation::is_unknown),
    );
    if let Some((count, first)) = file.skipped {
        text +=
            &format!("skipped {} without an event, from line {first} on\n", plural(count, "line"));
    }
    if file.faults > 0 {
        text += &format!("skipped {} of the nemesis\n", plural(file.faults, "event"));
    }
    for (anomaly, is_allowed) in anomalies(report) {
        let note = if is_allowed { " (allowed)" } else { "" };
        text += &format!("\n{}{note}: {}\n", anomaly.kind.name(), anomaly.text);
        let places = anomaly.witness.iter().map(|index| match file.lines[*index] {
            (invoked, Some(completed)) => format!("lines {invoked}-{completed}"),
            (invoked, None) => format!("line {invoked}"),
        });
        let width = places.clone().map(|place| place.len()).max().unwrap_or(0);
        let cycle = cycle(checked, anomaly);
        for (nth, (place, index)) in (1..).zip(places.zip(&anomaly.witness)).take(WITNESS_MAX) {
            let operation = &file.operations[*index];
            let name = if cycle.is_empty() { String::new() } else { format!("T{nth}  ") };
            let process = process_name(&file.process(operation.client));
            text += &format!("  {name}{place:width$}  process {process}  {operation}\n");
        }
        text.extend(cycle.iter().take(WITNESS_MAX).map(|it| format!("  {}.\n", it.text)));
        if let more @ 1.. = anomaly.witness.len().saturating_sub(WITNESS_MAX) {
            text += &format!("  … and {more} more; --format json has all\n");
        }
    }
    text
}

/// An operation of a witness. Its `process` is always a number, so a name has a field of its own.
fn json_operation(file: &HistoryFile, index: usize) -> serde_json::Value {
    let operation = &file.operations[index];
    let (invoked, completed) = file.lines[index];
    let mut fields = json!({
        "process": operation.client,
        "text": operation.to_string(),
        "invocation_line": invoked,
        "completion_line": completed,
    });
    let name = file.process(operation.client);
    if name != operation.client.into() {
        fields["process_name"] = name.to_json();
    }
    fields
}

fn json_line(
    model: Model,
    level: Option<&str>,
    file: &HistoryFile,
    checked: &Explained,
    skips_unchecked: bool,
) -> String {
    let report = &checked.report;
    let anomalies = anomalies(report).map(|(anomaly, is_allowed)| {
        let witness = anomaly.witness.iter().map(|index| json_operation(file, *index));
        let cycle = cycle(checked, anomaly).iter();
        let cycle = cycle.map(|it| json!({ "kind": it.kind.name(), "text": it.text }));
        json!({
            "kind": anomaly.kind.name(),
            "count": anomaly.count,
            "text": anomaly.text,
            "allowed": is_allowed,
            "witness": witness.collect::<Vec<_>>(),
            "cycle": cycle.collect::<Vec<_>>(),
        })
    });
    let (name, reason) = verdict(report);
    let line = json!({
        "verdict": name,
        "reason": reason,
        "model": model.name(),
        "isolation": level,
        "skipped_lines": file.skipped.map_or(0, |(count, _)| count),
        "ok": count(file, Operation::is_ok),
        "failed": count(file, Operation::is_fail),
        "unknown": count(file, Operation::is_unknown),
        "acknowledged_writes": report.acknowledged_writes,
        "anomalies": anomalies.collect::<Vec<_>>(),
        "not_checked": skips_unchecked.then_some(AnomalyKind::Skipped.name()).as_slice(),
    });
    format!("{line}\n")
}
