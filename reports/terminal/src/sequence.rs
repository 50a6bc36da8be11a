//! What a node did around a fault at a step, in the order of time. The figure of a sequence diagram
//! draws these entries, and [`as_text`] lists those next to the faults.

use aftermath_record::format::history::History;
use aftermath_record::format::program_steps::{PointAction, ShownPoint, StepFault};
use aftermath_record::format::record::{Fault, Record};
use aftermath_record::words::step_run::{
    ERROR_REPLY, LOST_REPLY, LOST_REQUEST, OVERLAP, manner, verb,
};
use aftermath_record::words::time;
use unicode_width::UnicodeWidthStr;

/// The entries on each side of a fault that the text shows.
const CONTEXT: usize = 4;
/// The entries after an overlap that the text shows. They are the request that went through.
const OVERLAP_CONTEXT: usize = 20;
/// A longer row of changes of files is shortened.
const FILE_ROW_MAX: usize = 3;
/// The most events in a sequence. A node that keeps exiting has hundreds.
const EVENTS_MAX: usize = 8;

/// One line of a sequence diagram.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Entry<'a> {
    /// The time from the first fault at a step, with its sign: "−1.2 ms".
    pub when: String,
    pub node: &'a str,
    pub kind: EntryKind<'a>,
    /// The name of a point, or what happened to the node: "XACK orders", "crashed".
    pub text: String,
    /// What the call is known to have done wrong.
    pub damage: Option<&'a str>,
    /// Whether the call is known to concern an input or a row of the finding, or is the last
    /// request of a client before a fault.
    is_key: bool,
    at_ns: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EntryKind<'a> {
    /// The node sent something to this host.
    Send(&'a str),
    /// The node received something from this host.
    Receive(&'a str),
    /// This host sent a reply, which a fault kept from the node.
    LostReply(&'a str),
    /// The node sent a request, which a fault kept from this host.
    LostRequest(&'a str),
    /// The node changed or synced a file.
    File,
    /// A fault started at the point before this entry.
    Fault,
    /// Something else happened to the node, such as an exit or a restart.
    Event,
}

impl<'a> EntryKind<'a> {
    /// The other host of a message.
    pub fn peer(self) -> Option<&'a str> {
        match self {
            EntryKind::Send(peer)
            | EntryKind::Receive(peer)
            | EntryKind::LostReply(peer)
            | EntryKind::LostRequest(peer) => Some(peer),
            EntryKind::File | EntryKind::Fault | EntryKind::Event => None,
        }
    }
}

impl<'a> Entry<'a> {
    fn new(at_ns: u64, node: &'a str, kind: EntryKind<'a>, text: String) -> Entry<'a> {
        Entry { when: String::new(), node, kind, text, damage: None, is_key: false, at_ns }
    }
}

/// The entries of a run; none if it has no fault at a step, or no points.
pub fn entries(record: &Record) -> Vec<Entry<'_>> {
    let Some(history) = record.history.as_deref() else { return Vec::new() };
    let steps = &history.steps;
    let (Some(first_fault), Some(first_point)) = (steps.faults.first(), steps.points.first())
    else {
        return Vec::new();
    };
    let mut entries: Vec<Entry> =
        steps.points.iter().map(|point| of_point(point, &steps.faults)).collect();
    for fault in &steps.faults {
        let text = match &fault.target {
            Some(target) => format!("triggered {} of {target}", fault.fault),
            None => verb(&fault.fault) + &manner(fault),
        };
        entries.push(Entry::new(fault.at_ns, &fault.node, EntryKind::Fault, text));
        if fault.target.is_none() {
            let injected = injected_for(fault, record);
            entries.extend(injected.and_then(healing));
            if let Some(overlap) = injected.filter(|_| fault.fault == OVERLAP) {
                delay_held_message(&mut entries, fault, overlap.healed_ns);
            }
        }
    }
    entries.extend(events(history, first_point.at_ns));
    // The sort is stable, so a fault stays behind its point, which has the same time.
    entries.sort_by_key(|entry| entry.at_ns);
    mark_requests(&mut entries, history);
    let mut entries = fold_files(entries);
    for entry in &mut entries {
        entry.when = offset(entry.at_ns, first_fault.at_ns);
    }
    entries
}

fn of_point<'a>(point: &'a ShownPoint, faults: &[StepFault]) -> Entry<'a> {
    let is_hit_by = |name: &str| {
        let mut own = faults.iter().filter(|fault| fault.node == point.node);
        own.any(|fault| fault.fault == name && fault.at_ns == point.at_ns)
    };
    let peer = point.peer.as_deref().unwrap_or("another host");
    let kind = match point.action {
        PointAction::Send if is_hit_by(LOST_REQUEST) => EntryKind::LostRequest(peer),
        PointAction::Send => EntryKind::Send(peer),
        PointAction::Receive if is_hit_by(LOST_REPLY) => EntryKind::LostReply(peer),
        PointAction::Receive => EntryKind::Receive(peer),
        PointAction::File => EntryKind::File,
    };
    let mut text = point.text.clone();
    if point.repeats > 0 {
        text += &format!(", {} times", point.repeats.saturating_add(1));
    }
    if let Some(about) = &point.about {
        text += &format!(" ({about})");
    }
    let damage = point.damage.as_deref();
    let is_key = damage.is_some() || point.about.is_some();
    Entry { damage, is_key, ..Entry::new(point.at_ns, &point.node, kind, text) }
}

/// Whether a host is one of aftermath's clients.
pub fn is_client(host: &str, history: &History) -> bool {
    let has_number = host.strip_prefix('c').is_some_and(|number| number.parse::<u32>().is_ok());
    has_number && !history.nodes.iter().any(|node| node == host)
}

/// Marks the last request that each node had got from a client when its fault came.
fn mark_requests(entries: &mut [Entry], history: &History) {
    for at in 0..entries.len() {
        if entries[at].kind != EntryKind::Fault {
            continue;
        }
        let node = entries[at].node;
        let request = entries[..at].iter_mut().rfind(|entry| {
            let is_request =
                matches!(entry.kind, EntryKind::Receive(peer) if is_client(peer, history));
            is_request && entry.node == node
        });
        if let Some(request) = request {
            request.is_key = true;
        }
    }
}

/// Shortens each long row of changes of files that lies between two other entries. The row that
/// leads up to a fault stays whole, because it shows which change was the last.
fn fold_files(entries: Vec<Entry>) -> Vec<Entry> {
    let has_messages = entries.iter().any(|entry| entry.kind.peer().is_some());
    let is_same_row = |one: &Entry, next: &Entry| {
        one.kind == EntryKind::File && next.kind == EntryKind::File && one.node == next.node
    };
    let mut folded = Vec::new();
    let mut rows = entries.chunk_by(is_same_row).peekable();
    while let Some(row) = rows.next() {
        let stays_whole = rows.peek().is_none_or(|next| next[0].kind == EntryKind::Fault);
        match row {
            [first, .., last] if has_messages && !stays_whole && row.len() > FILE_ROW_MAX => {
                let text = "further changes of files".to_owned();
                folded.extend([first.clone(), Entry { text, ..row[1].clone() }, last.clone()]);
            }
            _ => folded.extend_from_slice(row),
        }
    }
    folded
}

/// Moves the message that an overlap has held to the time at which its server got it. At the time
/// of its send, it would seem to have come before the request that overtook it.
fn delay_held_message(entries: &mut Vec<Entry>, fault: &StepFault, released_ns: u64) {
    let held = entries.iter().position(|entry| {
        let is_send = matches!(entry.kind, EntryKind::Send(_));
        is_send && entry.node == fault.node && entry.at_ns == fault.at_ns
    });
    if let Some(held) = held {
        let message = entries.remove(held);
        let text = format!("{}, held until now", message.text);
        entries.push(Entry { at_ns: released_ns.max(fault.at_ns), text, is_key: true, ..message });
    }
}

/// The record's entry for a fault at a step, which also says when the fault ended.
fn injected_for<'a>(fault: &StepFault, record: &'a Record) -> Option<&'a Fault> {
    let same_kind = record.faults.iter().filter(|injected| injected.kind == fault.fault);
    let same_node = same_kind.filter(|injected| injected.node == fault.node);
    same_node.min_by_key(|injected| injected.at_ns.abs_diff(fault.at_ns))
}

/// The end of a fault that lasts.
fn healing(fault: &Fault) -> Option<Entry<'_>> {
    let text = match &*fault.kind {
        LOST_REPLY | LOST_REQUEST | ERROR_REPLY | OVERLAP => return None,
        "process-crash" | "process-stop" | "power-loss" | "machine-loss" => {
            "was restarted".to_owned()
        }
        "pause" => "resumed".to_owned(),
        other => format!("no longer had {other}"),
    };
    Some(Entry::new(fault.healed_ns, &fault.node, EntryKind::Event, text))
}

/// The events of the shown nodes from `from_ns` on. They end with the last point, unless none
/// follows the last fault: then they may say why.
fn events(history: &History, from_ns: u64) -> Vec<Entry<'_>> {
    let steps = &history.steps;
    let last_fault_ns = steps.faults.last().map_or(0, |fault| fault.at_ns);
    let last_point_ns = steps.points.last().map_or(0, |point| point.at_ns);
    let until_ns = if last_point_ns > last_fault_ns { last_point_ns } else { u64::MAX };
    let mut entries = Vec::new();
    for event in &history.events {
        let is_shown_node = steps.faults.iter().any(|fault| fault.node == event.node);
        if is_shown_node && (from_ns..=until_ns).contains(&event.at_ns) {
            let text = event.what.lines().next().unwrap_or_default().to_owned();
            entries.push(Entry::new(event.at_ns, &event.node, EntryKind::Event, text));
        }
    }
    entries.truncate(EVENTS_MAX);
    entries
}

fn offset(at_ns: u64, origin_ns: u64) -> String {
    let sign = match at_ns.cmp(&origin_ns) {
        std::cmp::Ordering::Less => "−",
        std::cmp::Ordering::Equal => "",
        std::cmp::Ordering::Greater => "+",
    };
    format!("{sign}{}", time(at_ns.abs_diff(origin_ns) as f64))
}

/// The entries next to the faults of a run and the calls that concern its finding, one line each,
/// with "…" where some are left out. A call that did damage has a second line, which says so.
pub fn as_text(record: &Record) -> Vec<String> {
    let entries = entries(record);
    let has_overlap = record.faults.iter().any(|fault| fault.kind == OVERLAP);
    let reach = if has_overlap { OVERLAP_CONTEXT } else { CONTEXT };
    let is_shown = |at: usize| entries[at].is_key || is_near_fault(&entries, at, reach);
    let shown: Vec<Option<&Entry>> =
        (0..entries.len()).map(|at| is_shown(at).then(|| &entries[at])).collect();
    let time_width = shown.iter().flatten().map(|entry| entry.when.width()).max().unwrap_or(0);
    let mut lines = Vec::new();
    let mut follows_gap = false;
    for entry in shown {
        let Some(entry) = entry else {
            follows_gap = !lines.is_empty();
            continue;
        };
        if std::mem::take(&mut follows_gap) {
            lines.push(format!("{:>time_width$}", "…"));
        }
        lines.push(format!("{:>time_width$}  {}", entry.when, line(entry)));
        lines.extend(entry.damage.map(|damage| format!("{:time_width$}  ^ {damage}", "")));
    }
    lines
}

/// `reach` is the number of entries after a fault that count as near.
fn is_near_fault(entries: &[Entry], at: usize, reach: usize) -> bool {
    let near = &entries[at.saturating_sub(reach)..entries.len().min(at + CONTEXT + 1)];
    near.iter().any(|entry| entry.kind == EntryKind::Fault)
}

fn line(entry: &Entry) -> String {
    let Entry { node, text, .. } = entry;
    match entry.kind {
        EntryKind::Send(peer) => format!("{node} → {peer}: {text}"),
        EntryKind::Receive(peer) => format!("{node} ← {peer}: {text}"),
        EntryKind::LostReply(peer) | EntryKind::LostRequest(peer) => {
            format!("{node} ✕ {peer}: {text}")
        }
        EntryKind::File => format!("{node}: {text}"),
        EntryKind::Fault => format!("✕ {node} {text}"),
        EntryKind::Event => format!("{node} {text}"),
    }
}
