//! One log of a run: the lines of its hosts, its operations and its faults, in the order of virtual
//! time. Each line has the form of those in `cluster.log`.

use aftermath_core::cluster::MERGED_LOG;
use aftermath_core::workload::{LoadPlan, Recorded};

/// What stands in the column of the host for a line about a fault.
const FAULT: &str = "FAULT";

struct Line {
    /// From the start of the load, so the lines of the start-up have negative times.
    at_us: i64,
    host: String,
    text: String,
}

impl Line {
    fn new(at_ns: u64, host: &str, text: String) -> Line {
        Line { at_us: (at_ns as i64 + 500) / 1_000, host: host.to_string(), text }
    }

    /// Reads a line such as `   1.250000 n2 | elected`.
    fn parse(line: &str) -> Option<Line> {
        let (head, text) = line.split_once(" |")?;
        let (seconds, host) = head.trim().split_once(' ')?;
        Some(Line {
            at_us: seconds.replace('.', "").parse().ok()?,
            host: host.to_string(),
            text: text.strip_prefix(' ').unwrap_or(text).to_string(),
        })
    }
}

pub fn timeline(plan: &LoadPlan, run: &Recorded) -> String {
    let mut lines = Vec::new();
    for (number, fault) in run.faults.iter().enumerate() {
        let Some(at) = fault.at else { continue };
        let name = fault_name(plan, run, number);
        lines.push(Line::new(at, FAULT, format!("{name} starts")));
        let effects: String = fault.effects.iter().map(|effect| format!("; {effect}")).collect();
        lines.push(Line::new(fault.until, FAULT, format!("{name} ends{effects}")));
    }
    for event in &run.events {
        lines.push(Line::new(event.at_ns, &event.node, format!("[aftermath] {}", event.what)));
    }
    for operation in &run.history {
        let client = run.clients.get(operation.client as usize).map_or("?", |client| &client.name);
        lines.push(Line::new(operation.invoked_ns, client, format!("[call] {}", operation.call)));
        lines.push(Line::new(operation.completed_ns, client, format!("[result] {operation}")));
    }
    if let Some((_, log)) = run.logs.iter().find(|(name, _)| name == MERGED_LOG) {
        lines.extend(String::from_utf8_lossy(log).split('\n').filter_map(Line::parse));
    }

    lines.sort_by_key(|line| line.at_us);
    let width = lines.iter().map(|line| line.host.len()).max().unwrap_or(0);
    let mut log = String::new();
    for Line { at_us, host, text } in lines {
        log += &format!("{:11.6} {host:width$} | {text}\n", at_us as f64 / 1e6);
    }
    log
}

/// "fault 2, power-loss of n1,". The number is that of the folder with its disks.
fn fault_name(plan: &LoadPlan, run: &Recorded, number: usize) -> String {
    let kind = plan.faults[number].settings.entry().name;
    format!("fault {}, {kind} of {},", number + 1, run.faults[number].place)
}
