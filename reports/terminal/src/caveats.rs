//! The words for [`Conditions`]. Every format shows these sentences. A table gets each one once,
//! after the names of the rows that it is about.

use crate::engine_notes;
use crate::grid::clean;
use aftermath_record::format::conditions::{
    Checkpoints, Conditions, HeldBack, Loss, NuisanceCost, Overload, Reader, Restarts, SinkErrors,
    TimeoutInReach,
};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::step::Stepping;
use aftermath_record::summary::row::Row;
use aftermath_record::words::{amount, distinct, list, plural, share, shown_case, time};

/// The most rows, cases or strategies that a sentence names.
const NAMES_MAX: usize = 4;

/// Writes one kind of condition, if it applies. Numbers are the worst of several runs if the flag is
/// set.
type Sentence = fn(&Conditions, bool) -> Option<String>;

/// The causes of losses come first.
const SENTENCES: [Sentence; 25] = [
    |of, _| lost(of, Loss::TransactionTimeout),
    |of, _| lost(of, Loss::Overtaken),
    |of, _| lost(of, Loss::LateEvents),
    |of, _| lost(of, Loss::Failover),
    |of, _| lost(of, Loss::SourceCannotReplay),
    |of, _| lost(of, Loss::LostSave),
    |of, _| lost(of, Loss::Overwritten),
    |of, _| lost(of, Loss::RepeatedInputs),
    by_sink,
    |of, is_worst| nuisance_cost(of.nuisances?, is_worst),
    |of, _| of.timeout_in_reach.map(timeout_in_reach),
    |of, is_worst| of.without_fault.map(|restarts| restarting(restarts, is_worst)),
    |of, is_worst| of.checkpoint_timeouts.map(|count| timing_out(count, is_worst)),
    |of, is_worst| of.overload.as_ref().map(|overload| overloaded(overload, is_worst)),
    |of, is_worst| of.held_back.map(|held| held_back(held, is_worst)),
    |of, is_worst| of.latency_rise_ns.map(|ns| latency_rise(ns, is_worst)),
    |of, _| of.unbounded_memory.then(|| UNBOUNDED.to_owned()),
    |of, _| of.deduplicating_reader.map(deduplicated),
    |of, _| free_replay(of),
    |of, _| free_restore(of),
    |of, _| free_checkpoints(of),
    |of, _| engine_notes::whole_job_restarts(of),
    |of, _| engine_notes::skipped_checkpoints(of),
    |of, _| of.scale.map(sampled),
    |of, _| of.time_error_ppm.map(small_sample),
];

const UNBOUNDED: &str =
    "unbounded memory; the tuples kept for replay grow with uptime, and recovery time with them";

/// The sentences about one run.
pub fn of_run(conditions: &Conditions) -> Vec<String> {
    let own = SENTENCES.iter().filter_map(|sentence| sentence(conditions, false));
    conditions.notes.iter().cloned().chain(own).collect()
}

/// The sentences below a table of these rows, which are of one scenario.
pub fn of_rows(rows: &[Row]) -> Vec<String> {
    let shown: Vec<Conditions> = rows.iter().map(|row| not_evident(row, rows)).collect();
    let mut sentences = of_conditions(rows, &shown);
    sentences.extend(unlike_checkpoints(rows));
    sentences.extend(distinct(rows.iter().filter_map(common_options)));
    sentences
}

/// Those of [`of_rows`] that can change the choice among the rows. That a strategy without replay
/// loses outputs in a failover is no news beside their number.
pub(super) fn decisive(rows: &[Row]) -> Vec<String> {
    let mut shown: Vec<Conditions> = rows.iter().map(|row| not_evident(row, rows)).collect();
    for conditions in &mut shown {
        conditions.losses.remove(&Loss::Failover);
    }
    of_conditions(rows, &shown)
}

/// The sentences about the conditions that are `shown` of each row.
fn of_conditions(rows: &[Row], shown: &[Conditions]) -> Vec<String> {
    let of_kind = |sentence: &Sentence| {
        let mut worst = Conditions::default();
        let mut about = Vec::new();
        for (row, conditions) in rows.iter().zip(shown) {
            if sentence(conditions, false).is_some() {
                worst.merge(conditions);
                about.push(row);
            }
        }
        let text = sentence(&worst, about.iter().map(|row| row.runs).sum::<u64>() > 1)?;
        let is_of_all = about.len() == rows.len();
        Some(if is_of_all { text } else { format!("{}: {text}", names(&about, rows)) })
    };
    notes(rows).into_iter().chain(SENTENCES.iter().filter_map(of_kind)).collect()
}

/// Each note of the scenario once, after the names of its rows unless all have it.
fn notes(rows: &[Row]) -> Vec<String> {
    let mut sentences = Vec::new();
    for note in distinct(rows.iter().flat_map(|row| row.conditions.notes.clone())) {
        let about: Vec<&Row> =
            rows.iter().filter(|row| row.conditions.notes.contains(&note)).collect();
        let is_of_all = about.len() == rows.len();
        sentences.push(if is_of_all { note } else { format!("{}: {note}", names(&about, rows)) });
    }
    sentences
}

/// Names the options that the label of a row leaves out.
fn common_options(row: &Row) -> Option<String> {
    let options = row.common_options();
    (!options.is_empty()).then(|| format!("{} runs with {options}", row.strategy))
}

/// Sentences as indented lines for the terminal.
pub fn as_text(sentences: &[String]) -> String {
    sentences.iter().map(|sentence| format!("  ! {}\n", clean(sentence))).collect()
}

/// The conditions of a row, without a reader whose effect the table shows: it has the duplicates of
/// the same strategy at another sink.
fn not_evident(row: &Row, rows: &[Row]) -> Conditions {
    let sink = |row: &Row| row.setting.as_ref().and_then(|setting| setting.get("sink").cloned());
    let shows_duplicates = |other: &Row| {
        other[Quantity::Duplicates].total > 0
            && other.label() == row.label()
            && sink(other) != sink(row)
    };
    let mut conditions = row.conditions.clone();
    conditions.deduplicating_reader.take_if(|_| rows.iter().any(shows_duplicates));
    // A loss, or steps through every stage of a checkpoint, have settled what the timeout does.
    if conditions.losses.contains(&Loss::TransactionTimeout)
        || row.stepping == Some(Stepping::Whole)
    {
        conditions.timeout_in_reach = None;
    }
    conditions
}

/// The shortest way to name some rows: by their strategies, by their cases, or by both.
pub(super) fn names(some: &[&Row], all: &[Row]) -> String {
    let by = |name: fn(&Row) -> String| {
        let names = distinct(some.iter().map(|row| name(row)));
        let named = all.iter().filter(|row| names.contains(&name(row)));
        (named.count() == some.len()).then_some(names)
    };
    let whole = [by(Row::label), by(|row| shown_case(&row.case).to_owned())].into_iter().flatten();
    let mut names = whole.min_by_key(Vec::len).unwrap_or_else(|| {
        some.iter().map(|row| format!("{} / {}", shown_case(&row.case), row.label())).collect()
    });
    for name in names.iter_mut().filter(|name| name.contains(", ")) {
        *name = format!("\"{name}\"");
    }
    if names.len() > NAMES_MAX {
        let more = names.split_off(NAMES_MAX - 1).len();
        names.push(format!("{more} more"));
    }
    list(names)
}

fn lost(conditions: &Conditions, loss: Loss) -> Option<String> {
    let why = match loss {
        Loss::TransactionTimeout => {
            "because their transaction timed out before its commit; raise \
             `sink.transaction_timeout`"
        }
        Loss::Failover => "in a failover, and nothing replays them",
        Loss::SourceCannotReplay => "because the source cannot send their inputs again",
        Loss::LostSave => "because the store lost a checkpoint that it had reported durable",
        Loss::Overwritten => "because older rows replaced them in the table",
        Loss::RepeatedInputs => "because inputs were processed twice",
        Loss::Overtaken => {
            "because later ones overtook them, and deduplication by position took them for copies; \
             set source.dedup = \"id\""
        }
        Loss::LateEvents => {
            "as late events, behind the watermark; raise `source.max_disorder`, or \
             `source.idle_timeout` if their partition was down"
        }
        // The notes of the row have the reason.
        Loss::NotCovered => return None,
    };
    let what =
        if matches!(loss, Loss::Overtaken | Loss::LateEvents) { "inputs" } else { "outputs" };
    conditions.losses.contains(&loss).then(|| format!("{what} were lost {why}"))
}

fn by_sink(conditions: &Conditions, is_worst: bool) -> Option<String> {
    let of_sink = |(name, errors): (&String, &SinkErrors)| {
        let counts =
            [(errors.lost, "lost"), (errors.duplicates, "repeated"), (errors.wrong, "wrong")];
        let counts = counts.into_iter().filter(|(count, _)| *count > 0);
        let counts: Vec<_> =
            counts.map(|(count, fate)| format!("{} {fate}", amount(count as f64))).collect();
        if counts.is_empty() {
            format!("{name} has no lost, repeated or wrong output")
        } else {
            format!("{name} has {}{}", up_to(is_worst), list(counts))
        }
    };
    let has_errors = conditions.sinks.values().any(|errors| *errors != SinkErrors::default());
    has_errors.then(|| Vec::from_iter(conditions.sinks.iter().map(of_sink)).join("; "))
}

fn nuisance_cost(cost: NuisanceCost, is_worst: bool) -> Option<String> {
    let counts = [
        (cost.inputs_missing, "input", "missing"),
        (cost.inputs_repeated, "input", "counted twice"),
        (cost.lost, "output", "lost"),
        (cost.duplicates, "output", "duplicated"),
    ];
    let up_to = if is_worst { "up to " } else { "" };
    let counts = counts.into_iter().filter(|(count, ..)| *count > 0);
    let mut costs: Vec<String> = counts
        .map(|(count, noun, fate)| format!("{up_to}{} {fate}", plural(count, noun)))
        .collect();
    let delay = (cost.delay_ns > 0).then(|| time(cost.delay_ns as f64));
    costs.extend(delay.map(|delay| format!("outputs up to {delay} late")));
    (!costs.is_empty()).then(|| format!("the lasting faults alone leave {}", list(costs)))
}

fn timeout_in_reach(TimeoutInReach { age_ns, timeout_ns }: TimeoutInReach) -> String {
    format!(
        "a fault just before a commit may lose outputs: the interval and the restart take up to {}, \
         and `sink.transaction_timeout` is {}; raise it, or test that instant with `at = {{ \
         stepped_from = TIME }}`",
        time(age_ns as f64),
        time(timeout_ns as f64)
    )
}

fn up_to(is_worst: bool) -> &'static str {
    if is_worst { "up to " } else { "" }
}

fn restarting(Restarts { restarts, transaction_timeouts }: Restarts, is_worst: bool) -> String {
    let times = match restarts {
        1 => "once".to_owned(),
        _ => format!("{}{} times", up_to(is_worst), amount(restarts as f64)),
    };
    let why = match transaction_timeouts {
        0 => "",
        _ => ", because transactions time out; raise `sink.transaction_timeout`",
    };
    format!("the job restarts {times} without a fault{why}")
}

fn timing_out(count: u64, is_worst: bool) -> String {
    let checkpoints = match count {
        1 => "a checkpoint times".to_owned(),
        _ => format!("{}{} checkpoints time", up_to(is_worst), amount(count as f64)),
    };
    format!("{checkpoints} out without a fault; raise `strategy.checkpoint_timeout`")
}

fn sampled(scale: u64) -> String {
    format!(
        "counts are estimates from a sample of 1 key in {} (`input.scale`); \
         reasons, witnesses and diagrams show the sample",
        amount(scale as f64)
    )
}

fn small_sample(error_ppm: u64) -> String {
    let error = share(error_ppm as f64);
    format!("the sample is small, so times may be off by up to {error}; lower `input.scale`")
}

fn overloaded(overload: &Overload, is_worst: bool) -> String {
    let cause = overload.operator.as_ref().map_or_else(String::new, |operator| {
        let load = share(overload.load_ppm as f64);
        format!("{operator} needs {}{load} of its capacity, and ", up_to(is_worst))
    });
    let lag = time(overload.lag_ns as f64);
    format!("overloaded without a fault; {cause}outputs lag by up to {lag}")
}

fn held_back(held: HeldBack, is_worst: bool) -> String {
    format!(
        "an idle branch holds {}{} of the outputs back until the stream ends, for up to {}, \
         without a fault; see `source.idle_timeout`",
        up_to(is_worst),
        share(held.share_ppm as f64),
        time(held.lag_ns as f64)
    )
}

fn latency_rise(ns: u64, is_worst: bool) -> String {
    format!("latency stays {}{} higher after the backlog is gone", up_to(is_worst), time(ns as f64))
}

fn deduplicated(reader: Reader) -> String {
    let reads = match reader {
        Reader::Idempotent => "idempotent",
        Reader::Upsert => "upsert",
    };
    format!(
        "the reader deduplicates (`sink.reads = \"{reads}\"`); with \"every-write\", as in a log, \
         duplicates would show"
    )
}

fn free_replay(conditions: &Conditions) -> Option<String> {
    (!conditions.free_replay.is_empty()).then(|| {
        let operators = list(conditions.free_replay.iter().cloned().collect());
        format!(
            "replay takes no CPU time, so recovery looks too fast; set `pipeline.capacity_per_s` \
             for {operators}"
        )
    })
}

fn free_restore(conditions: &Conditions) -> Option<String> {
    (!conditions.free_restore.is_empty()).then(|| {
        let operators = list(conditions.free_restore.iter().cloned().collect());
        format!(
            "the state of {operators} is restored in no time, so recovery looks too fast; set \
             `storage.restore_bytes_per_s`"
        )
    })
}

fn free_checkpoints(conditions: &Conditions) -> Option<String> {
    (!conditions.free_checkpoints.is_empty()).then(|| {
        let operators = list(conditions.free_checkpoints.iter().cloned().collect());
        format!(
            "checkpoints contain nothing of the `state_bytes` of {operators}, so they look too \
             cheap; set `pipeline.state_changes`"
        )
    })
}

/// Says so if the overheads of different strategies are those of different kinds of checkpoints.
fn unlike_checkpoints(rows: &[Row]) -> Option<String> {
    let with = |kind: Checkpoints| -> Vec<&Row> {
        rows.iter().filter(|row| row.conditions.checkpoints.iter().eq([&kind])).collect()
    };
    let changes = with(Checkpoints::Changes);
    let whole = with(Checkpoints::WholeState);
    let has_other = |row: &&Row| whole.iter().any(|other| other.strategy != row.strategy);
    changes.iter().any(has_other).then(|| {
        format!(
            "overheads are not like for like: checkpoints are incremental under {}, and full \
             under {}",
            names(&changes, rows),
            names(&whole, rows)
        )
    })
}
