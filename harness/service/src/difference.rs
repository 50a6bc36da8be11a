//! Explains why two runs of one seed differ.

use aftermath_core::hosts::{Packet, RunResult};

/// The first difference between two runs of the same plan, its usual causes, and the remedies.
pub(crate) fn difference(first: &RunResult, second: &RunResult) -> Option<String> {
    if first == second {
        return None;
    }
    let same = first.packets.iter().zip(&second.packets).take_while(|(a, b)| a == b).count();
    let place = match (first.packets.get(same), second.packets.get(same)) {
        (None, None) => "All packets are the same; marks, responses or outputs differ.".to_string(),
        (a, b) => format!("First run:  {}\nSecond run: {}", told(first, a), told(second, b)),
    };
    // Where the seed decides random numbers and clocks, these are no cause.
    let seeded = "- a memory address that is printed, hashed or sorted by: use a number instead";
    let thread = if aftermath_interpose::REPLACES {
        "- a thread that was started outside a host's `main`: start it there"
    } else {
        "- a separate thread (`std::thread`, `spawn_blocking`): use `tokio::spawn`"
    };
    let system = "- the process id (`std::process::id`): use the host name\n\
                  - the order of a `HashMap` or `HashSet`: use a `BTreeMap`, or sort\n\
                  - `tokio::select!` without `biased;`\n\
                  - random numbers: seed the generator\n\
                  - `SystemTime` or `std::time::Instant`: use `tokio::time::Instant`\n";
    let system = if aftermath_interpose::REPLACES { "" } else { system };
    Some(format!(
        "two runs of one seed differ, so a failure could not be reproduced.\n{place}\n\
         Usual causes:\n{system}{seeded}\n{thread}"
    ))
}

fn told(seen: &RunResult, packet: Option<&Packet>) -> String {
    let Some(Packet { at, from, to, bytes, kind, hash }) = packet else {
        return "no more packets".to_string();
    };
    let end = |(host, port): &(u16, u16)| {
        format!("{}:{port}", seen.hosts.get(usize::from(*host)).map_or("?", |host| host))
    };
    let from = end(from);
    let to = end(to);
    // Every field is shown, so that two different packets never read the same.
    let ms = *at as f64 / 1e6;
    format!("at {ms} ms, {from} -> {to}, {bytes} bytes, {kind:?}, content {hash:016x}")
}
