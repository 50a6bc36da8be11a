//! Phrases for one value or one run: guarantees, times, percentages, counts and findings. The judge
//! writes its reasons with them, and [`crate::summary`] and `aftermath_terminal` build on them.
//!
//! Most of this wording may change. The exceptions are the phrases that records contain and that
//! reports compare again: [`status`], [`NO_MARKED_HOST`], and the guarantees that a history was
//! checked for.
//!
//! This layer uses only [`crate::format`], and knows nothing of rows.

pub mod application;
pub mod history;
pub mod inputs;
pub mod matrix;
pub mod outcome;
pub mod step_run;
mod transactions;

use crate::format::quantity::{Quantity, Unit};
use crate::format::record::{
    Check, Guarantee, Rate, Record, RunIdentity, Status, Unreached, ValueClass, Witness,
};
use crate::format::timeline::Lane;
use crate::words::outcome::{NO_GUARANTEE, Outcome};
use std::collections::BTreeMap;
use std::collections::BTreeSet;

/// How often a probabilistic fault took effect: "27 of 541, 4.99% where 5% was set".
pub fn rate(rate: &Rate) -> String {
    let share = rate.changed as f64 * 1e6 / rate.of.max(1) as f64;
    let overtaken = match rate.overtaken {
        0 => String::new(),
        n => format!("; {n} overtaken"),
    };
    let set = percent(f64::from(rate.configured_ppm));
    format!("{} of {}, {} where {set} was set{overtaken}", rate.changed, rate.of, percent(share))
}

/// A guarantee in the words of the field: "exactly once", "at most once, wrong values; state
/// differs".
pub fn guarantee(g: &Guarantee) -> String {
    let outcome = Outcome::promised(g);
    let mut text = match g.value {
        // Wrong for a bounded time.
        ValueClass::Converges => {
            format!("{}, wrong values for a while", outcome.delivery.badge().words)
        }
        ValueClass::Same | ValueClass::Diverges => outcome.words(),
    };
    for (flag, name) in [
        (!g.state_same, "; state differs"),
        (g.memory_bounded == Some(false), "; unbounded memory"),
        (!g.settles, "; stuck"),
    ] {
        if flag {
            text.push_str(name);
        }
    }
    text
}

/// A status as one or two words.
pub fn status(status: Status) -> &'static str {
    match status {
        Status::Held => "held",
        Status::NotCovered => "not covered",
        Status::Inconclusive => "inconclusive",
        Status::Broken => "broken",
    }
}

/// Stands in the place of the verdict on a case that lacks runs and is not broken.
pub const INCOMPLETE: &str = "incomplete";

/// The same with the runs that there are.
pub fn incomplete(runs: u64) -> String {
    format!("{INCOMPLETE}: only {} done", plural(runs, "run"))
}

/// "of 2,000 outputs, 49 were lost and 3 were duplicates".
pub fn happened(record: &Record) -> String {
    if let Some(history) = &record.history {
        return history::happened(record, history);
    }
    if let Some(of_inputs) = inputs::happened(record) {
        return of_inputs;
    }
    let c = &record.counts;
    let parts = [
        (c.lost, if c.lost == 1 { "was lost" } else { "were lost" }),
        (c.pending, if c.pending == 1 { "was still pending" } else { "were still pending" }),
        (c.duplicates, if c.duplicates == 1 { "was a duplicate" } else { "were duplicates" }),
        (c.wrong, "had a wrong value"),
        (c.unexpected, if c.unexpected == 1 { "was unexpected" } else { "were unexpected" }),
    ];
    let parts = parts.into_iter().filter(|(count, _)| *count > 0);
    let parts: Vec<_> = parts.map(|(n, words)| format!("{} {words}", amount(n as f64))).collect();
    let of = outputs(c.expected as f64);
    let outputs = if !parts.is_empty() {
        format!("of {of}, {}", list(parts))
    } else if c.delivered == 0 && record.was_stopped() {
        "no output was compared".to_owned()
    } else if c.delivered == 0 {
        "no output was observed".to_owned()
    } else if record.is_unproven() {
        format!("{} arrived", plural(c.delivered, "output"))
    } else if c.expected == 1 {
        "the only output arrived once, with the right value".to_owned()
    } else {
        format!("all {of} arrived once, with the right value")
    };
    match record.refused.zip(record.inputs).and_then(|(some, all)| rejected_share(some, all)) {
        Some(share) => format!("{outputs}; {share} of inputs were rejected"),
        None => outputs,
    }
}

/// A number of outputs, or a mean: "1 output", "2,000 outputs".
pub fn outputs(number: f64) -> String {
    let number = amount(number);
    format!("{number} output{}", if number == "1" { "" } else { "s" })
}

/// "34 %", if any input was rejected.
pub(crate) fn rejected_share(rejected: u64, inputs: u64) -> Option<String> {
    (rejected > 0 && inputs > 0).then(|| share(rejected as f64 * 1e6 / inputs as f64))
}

/// The observed guarantee of a run, if it shows one.
pub fn observed(record: &Record) -> String {
    if let Some(history) = &record.history {
        return history::observed(record, history);
    }
    if record.is_unproven() {
        NO_GUARANTEE.to_owned()
    } else {
        guarantee(&record.shown_guarantee())
    }
}

/// A number in the unit that people read: "289 ms", "13 %", "13,010".
pub fn in_unit(unit: Unit, number: f64) -> String {
    match unit {
        Unit::Nanoseconds => time(number),
        Unit::Millionths => share(number),
        Unit::Count => amount(number),
        Unit::Thousandths => amount(number / 1_000.0),
    }
}

impl Unit {
    /// A name with the unit that is shown, for an axis.
    pub fn beside(self, name: &str) -> String {
        match self {
            Unit::Count | Unit::Thousandths => name.to_owned(),
            Unit::Nanoseconds => format!("{name}, ms"),
            Unit::Millionths => format!("{name}, %"),
        }
    }
}

/// A number with three digits at least, if it has so many, and no more decimals than it needs.
pub fn digits(number: f64) -> String {
    let most = match number {
        n if n >= 99.5 || n.fract() == 0.0 => 0,
        n if n >= 9.95 => 1,
        n if n >= 0.0995 => 2,
        _ => 3,
    };
    decimals(number, most)
}

/// A number with at most so many decimals, and no more than it needs.
pub fn decimals(number: f64, most: usize) -> String {
    let text = format!("{number:.most$}");
    if text.contains('.') {
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    } else {
        text
    }
}

/// A count, or the mean of counts: "13,010", "12.5", "0.05".
pub fn amount(number: f64) -> String {
    if number > 0.0 && number < 0.0005 {
        return "<0.001".to_owned();
    }
    grouped(&digits(number))
}

/// "1 stale read", "1,200 stale reads".
pub fn counted(number: f64, noun: &str) -> String {
    let number = amount(number);
    format!("{number} {noun}{}", if number == "1" { "" } else { "s" })
}

/// A number with a comma between its thousands.
fn grouped(text: &str) -> String {
    let whole = text.find('.').unwrap_or(text.len());
    let mut grouped = String::new();
    for (at, digit) in text.chars().enumerate() {
        if at > 0 && at < whole && (whole - at).is_multiple_of(3) {
            grouped.push(',');
        }
        grouped.push(digit);
    }
    grouped
}

/// Nanoseconds with three digits: "289 ms", "1.12 s".
pub fn time(ns: f64) -> String {
    let rounded = |number: f64| format!("{number:.2}").parse::<f64>().unwrap_or(number);
    match ns {
        ns if ns >= 999.5e6 => format!("{} s", amount(rounded(ns / 1e9))),
        ns if ns >= 1e3 || ns == 0.0 => format!("{} ms", digits(ns / 1e6)),
        ns => format!("{} ns", digits(ns)),
    }
}

/// An availability in ppm, with all its nines: "99.9987 %".
pub fn availability(ppm: f64) -> String {
    format!("{} %", decimals(ppm.floor() / 10_000.0, 4))
}

/// Parts per million as a percentage with two digits: "13 %", "4.3 %", "0.05 %".
pub fn share(ppm: f64) -> String {
    let percent = ppm / 10_000.0;
    let most = match percent {
        p if p > 0.0 && p < 0.0001 => return "<0.0001 %".to_owned(),
        p if p >= 9.95 => 0,
        p if p >= 0.995 => 1,
        p if p >= 0.0095 => 2,
        _ => 4,
    };
    format!("{} %", grouped(&decimals(percent, most)))
}

/// The share that a fault affected of the outputs that were due during its recovery: "25 % of
/// outputs due meanwhile".
pub fn of_outputs(ppm: f64) -> String {
    format!("{} of outputs due meanwhile", share(ppm))
}

/// "a, b and c"; "a, at times, and b" if a part has a comma of its own.
pub fn list(mut parts: Vec<String>) -> String {
    match parts.pop() {
        Some(last) if !parts.is_empty() => {
            let comma = if parts.iter().any(|part| part.contains(", ")) { "," } else { "" };
            format!("{}{comma} and {last}", parts.join(", "))
        }
        last => last.unwrap_or_default(),
    }
}

/// Nanoseconds as milliseconds with one decimal.
pub fn ms(ns: f64) -> String {
    format!("{:.1}", ns / 1e6)
}

/// Nanoseconds as seconds with milliseconds.
pub fn seconds(ns: u64) -> String {
    format!("{}.{:03} s", ns / 1_000_000_000, ns / 1_000_000 % 1000)
}

/// Nanoseconds as milliseconds, to the microsecond where they are not whole.
pub fn milliseconds(ns: u64) -> String {
    if ns < 1_000 {
        return format!("{ns} ns");
    }
    let whole = ns / 1_000_000;
    let us = ns % 1_000_000 / 1_000;
    if us == 0 { format!("{whole} ms") } else { format!("{whole}.{us:03} ms") }
}

/// Parts per million as a percentage: "0 %", "0.06 %", "40.0 %".
pub fn percent(ppm: f64) -> String {
    let p = ppm / 10_000.0;
    match p {
        p if p <= 0.0 => "0 %".to_owned(),
        p if p < 0.0001 => "<0.0001 %".to_owned(),
        p if p < 0.001 => format!("{p:.4} %"),
        p if p < 0.01 => format!("{p:.3} %"),
        p if p < 10.0 => format!("{p:.2} %"),
        p if p < 100.0 => format!("{p:.1} %"),
        p => format!("{} %", grouped(&format!("{p:.0}"))),
    }
}

/// Options as one text: "m_ms=250, warm=true".
pub fn options_label(options: &BTreeMap<String, String>) -> String {
    options.iter().map(|(k, v)| format!("{k}={v}")).collect::<Vec<_>>().join(", ")
}

/// The name of a case in tables. A matrix loses its name if that is the default, `base`, or one of
/// its keys: `timing.interval=2s` for `interval, timing.interval=2s`.
pub fn shown_case(case: &str) -> &str {
    let Some((name, settings)) = case.split_once(", ") else { return case };
    let name = name.replace([' ', '-'], "_");
    let mut keys = settings.split(", ").filter_map(|setting| Some(setting.split_once('=')?.0));
    let says_nothing =
        |key: &str| name == "base" || key == name || key.ends_with(&format!(".{name}"));
    if keys.any(says_nothing) { settings } else { case }
}

/// The name of a run within its scenario.
pub fn run_name(run: &RunIdentity) -> String {
    let mut text = format!("{} / {}", run.case, run.strategy);
    let options = options_label(&run.options);
    let planted = run.planted.as_ref().map(|bug| format!("planted {bug}"));
    for part in [Some(options).filter(|options| !options.is_empty()), planted].into_iter().flatten()
    {
        text.push_str(&format!(" [{part}]"));
    }
    format!("{text}, {}", seed_name((run.seed, run.stratum)))
}

/// The crash that the sweep of a service added to a run: "power-loss at the 12th send of a". Such a
/// run has a stratum that no command can name.
pub fn crash_point(record: &Record) -> Option<String> {
    let is_swept = record.run.stratum.is_some() && !record.replay.contains(" --stratum ");
    let points = record
        .faults
        .iter()
        .filter_map(|fault| Some(format!("{} at the {}", fault.kind, fault.point.as_ref()?)));
    let points: Vec<String> = points.collect();
    (is_swept && !points.is_empty()).then(|| list(points))
}

/// The name of a run among those of all scenarios.
pub fn full_run_name(run: &RunIdentity) -> String {
    format!("{}: {}", run.scenario, run_name(run))
}

/// A run within its case and strategy, by its seed and stratum: "seed 7", "seed 0, stratum 12".
pub fn seed_name((seed, stratum): (u64, Option<u32>)) -> String {
    let stratum = stratum.map_or(String::new(), |stratum| format!(", stratum {stratum}"));
    format!("seed {seed}{stratum}")
}

impl Lane {
    /// The machine's role as reports show it. Stored timelines call the primary `first machine`.
    pub fn role(&self) -> &str {
        if self.part == "first machine" { "primary" } else { &self.part }
    }
}

/// A piece of evidence as one line.
pub fn witness(w: &Witness) -> String {
    let at = w.at_ns.map(|ns| format!(" at {}", seconds(ns))).unwrap_or_default();
    format!("{}: {}: expected {}; observed {}{at}", w.checker, w.subject, w.expected, w.observed)
}

/// Says that downtime and recovery time lack some CPU time, in one run or in the worst of several.
pub fn untimed_work(ns: u64, is_worst: bool) -> String {
    let up_to = if is_worst { "up to " } else { "" };
    format!(
        "downtime and recovery time leave out {up_to}{} of CPU time, because computing takes no \
         virtual time; add [computing] to the scenario to count it",
        time(ns as f64)
    )
}

/// The name of a quantity in sentences and on axes.
pub fn title(quantity: Quantity) -> &'static str {
    match quantity {
        Quantity::NormalAgain => "recovery time",
        Quantity::ThroughputRecovery => "recovery time of throughput",
        Quantity::Stopped => "downtime",
        Quantity::Affected => "share of outputs affected",
        Quantity::BytesPerHopPpm => "network overhead",
        Quantity::BytesPerWrite => "bytes per write",
        Quantity::CallsPerInput => "calls per input",
        Quantity::SyncsPerInput => "syncs per input",
        Quantity::BytesPerInput => "bytes per input",
        Quantity::SavedBytesPerInput => "bytes written per input",
        Quantity::CpuPerInput => "CPU time per input",
        Quantity::RowLatency => "p99 latency of rows",
        Quantity::UntimedWork => "untimed CPU time",
        Quantity::FromResends => "rows from resends",
        Quantity::CpuPerOutput => "CPU per output",
        Quantity::Saves => "saves to storage",
        Quantity::SavedBytes => "bytes written to storage",
        Quantity::RetainedMax => "peak tuples retained",
        Quantity::OverheadBytesPerS => "overhead in bytes per second",
        Quantity::SavedBytesPerS => "bytes stored per second",
        Quantity::Machines => "machines",
        Quantity::SinkCpu => "CPU time of sinks per output",
        Quantity::SinkIdsBytes => "ids kept by sinks",
        Quantity::DedupBytes => "memory for deduplication",
        Quantity::RunningAgain => "time to run again",
        Quantity::PeakSourceLag => "peak source lag",
        Quantity::MonthlyDowntime => "downtime per month",
        Quantity::Availability => "availability",
        Quantity::MonthlyLostTime => "lost time per month",
        Quantity::MonthlyLost => "lost outputs per month",
        Quantity::MonthlyDuplicates => "duplicates per month",
        Quantity::LagMax => "maximum latency",
        Quantity::LagMean => "mean latency",
        Quantity::LagP99 | Quantity::LatencyP99 => "p99 latency",
        _ => quantity.name(),
    }
}

/// The subject of an expectation with the title of its quantity: "mean downtime" for
/// `mean output.stopped`.
pub fn with_title(what: &str) -> String {
    let name = what.rsplit(' ').next().unwrap_or(what);
    let over = &what[..what.len() - name.len()];
    let title = Quantity::named(name).map_or(name, |quantity| title(quantity));
    let is_over_outputs = title.starts_with("mean ") || title.starts_with("maximum ");
    format!("{over}{}{title}", if is_over_outputs && !over.is_empty() { "of the " } else { "" })
}

/// An expectation that did not hold as one line.
pub fn failed_check(check: &Check) -> String {
    format!("{} is {}, expected {}", with_title(&check.what), check.measured, check.expected)
}

/// A fault that was never injected as one line.
pub fn unreached(fault: &Unreached) -> String {
    format!("{} of {}: its point was never reached ({})", fault.kind, fault.node, fault.point)
}

/// The same in a run that has a history, where faults also wait for a leader.
pub fn not_injected(fault: &Unreached) -> String {
    let Unreached { kind, node, point } = fault;
    let is_role = ["leader", "follower"].iter().any(|role| node.contains(role));
    let why = if is_role && point == NO_MARKED_HOST {
        "no node had that role at the time; check `leads`, or inject it later".to_owned()
    } else {
        format!("it waited for {point}")
    };
    format!("{kind} of {node} was never injected: {why}")
}

/// The trigger point of a fault whose target is a mark that no host had set.
pub const NO_MARKED_HOST: &str = "a host with this mark";

/// A client's error for a sentence. The errors of a service need only implement `Debug`, so they
/// arrive in that form. Strings and I/O errors are reduced to their message; others stay.
pub fn client_error(debug: &str) -> String {
    let inside = |start: &str, end: &str| debug.strip_prefix(start)?.strip_suffix(end);
    if let Some(kind) = inside("Kind(", ")").filter(|kind| kind.chars().all(char::is_alphabetic)) {
        let words = kind.replace("Eof", "EndOfFile");
        let spaced =
            words.chars().flat_map(|c| c.is_uppercase().then_some(' ').into_iter().chain([c]));
        return spaced.collect::<String>().trim_start().to_lowercase();
    }
    let fields = ["Os { code: ", "Custom { kind: ", "Error { kind: "]
        .into_iter()
        .find_map(|start| inside(start, " }"));
    let message = fields.and_then(|fields| {
        fields.split_once(", message: ").or_else(|| fields.split_once(", error: "))
    });
    match message.map_or(debug, |(_, message)| message) {
        "Elapsed(())" => "timed out".to_owned(),
        text => serde_json::from_str(text).unwrap_or_else(|_| debug.to_owned()),
    }
}

/// Each name once, in the order in which they come first.
pub fn distinct(names: impl Iterator<Item = String>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    names.filter(|name| seen.insert(name.clone())).collect()
}

/// The text with a capital at its beginning.
pub fn capital(text: &str) -> String {
    let mut chars = text.chars();
    let first = chars.next().map(|first| first.to_uppercase().collect::<String>());
    first.unwrap_or_default() + chars.as_str()
}

/// A noun with its number: "1 run", "2 runs".
pub fn plural(n: u64, noun: &str) -> String {
    format!("{n} {noun}{}", if n == 1 { "" } else { "s" })
}

/// Control characters could move the cursor or end a line.
pub fn clean(text: &str) -> String {
    valid_markup(&text.replace(char::is_control, " "))
}

/// Replaces the characters that XML and HTML forbid, with which a viewer may reject a whole file.
pub fn valid_markup(text: &str) -> String {
    let is_forbidden = |c: char| {
        (c.is_control() && !matches!(c, '\t' | '\n' | '\r')) || matches!(c, '\u{fffe}' | '\u{ffff}')
    };
    text.replace(is_forbidden, "\u{fffd}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn g(gap: bool, duplicates: bool, value: ValueClass) -> Guarantee {
        let memory_bounded = Some(true);
        Guarantee { gap, duplicates, value, state_same: true, memory_bounded, settles: true }
    }

    #[test]
    fn guarantees_are_named_in_the_words_of_the_field() {
        use ValueClass::{Converges, Diverges, Same};
        for (given, words) in [
            (g(false, false, Same), "exactly once"),
            (g(false, true, Same), "at least once"),
            (g(false, true, Diverges), "at least once, wrong values"),
            (g(true, false, Same), "at most once"),
            (g(true, false, Diverges), "at most once, wrong values"),
            (g(true, true, Converges), "loss and duplicates, wrong values for a while"),
            (g(false, false, Diverges), "wrong values"),
        ] {
            assert_eq!(guarantee(&given), words);
        }
        let mut bad = g(false, false, Same);
        bad.state_same = false;
        assert_eq!(guarantee(&bad), "exactly once; state differs");
        bad.memory_bounded = Some(false);
        bad.settles = false;
        assert_eq!(guarantee(&bad), "exactly once; state differs; unbounded memory; stuck");
    }

    #[test]
    fn errors_of_clients_are_reduced_to_their_message() {
        use std::io::{Error, ErrorKind};
        let shown = |error: &dyn std::fmt::Debug| client_error(&format!("{error:?}"));
        assert_eq!(shown(&Error::from(ErrorKind::ConnectionRefused)), "connection refused");
        assert_eq!(shown(&Error::other("no \"leader\"")), "no \"leader\"");
        assert_eq!(shown(&"busy"), "busy");
        let os = "Os { code: 32, kind: BrokenPipe, message: \"Broken pipe\" }";
        assert_eq!(client_error(os), "Broken pipe");
        assert_eq!(client_error("Elapsed(())"), "timed out");
        for other in ["no answer in time", "NotLeader { term: 3 }"] {
            assert_eq!(client_error(other), other);
        }
    }

    #[test]
    fn numbers_have_three_digits_and_never_round_to_nothing() {
        let amounts = [0.0, 0.0001, 0.05, 0.333, 12.5, 805.4, 13_010.2, 1_234_567.0];
        assert_eq!(
            amounts.map(amount),
            ["0", "<0.001", "0.05", "0.33", "12.5", "805", "13,010", "1,234,567"]
        );
        let times = [0.0, 5.0, 2_500_000.0, 288_600_000.0, 999_700_000.0, 1_124_300_000.0, 61e9];
        assert_eq!(times.map(time), ["0 ms", "5 ns", "2.5 ms", "289 ms", "1 s", "1.12 s", "61 s"]);
        let shares = [0.0, 0.5, 600.0, 43_000.0, 125_500.0, 2_000_000.0];
        assert_eq!(shares.map(share), ["0 %", "<0.0001 %", "0.06 %", "4.3 %", "13 %", "200 %"]);
        assert_eq!([share(3_074e4), percent(16_666_677e4)], ["3,074 %", "16,666,677 %"]);
        assert_eq!(seconds(61_002_999_999), "61.002 s");
    }

    #[test]
    fn a_case_does_not_repeat_the_key_of_its_matrix() {
        assert_eq!(shown_case("interval, timing.interval=2s"), "timing.interval=2s");
        for whole in ["slow, timing.interval=2s", "val, timing.interval=2s", "slow, then fast"] {
            assert_eq!(shown_case(whole), whole);
        }
    }
}
