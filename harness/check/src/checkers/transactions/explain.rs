//! A cycle in sentences. Its transactions are called T1, T2 and so on.

use super::cycles::{Cycle, Link};
use super::versions::{NONE, Succession, Versions};
use crate::verdict::{Dependency, DependencyKind};

pub fn dependencies(versions: &Versions, cycle: &Cycle) -> Vec<Dependency> {
    let explain = |(nth, link): (usize, &Link)| {
        let names = [nth, (nth + 1) % cycle.0.len()].map(|nth| format!("T{}", nth + 1));
        Dependency { kind: link.kind, text: sentence(versions, link, names) }
    };
    cycle.0.iter().enumerate().map(explain).collect()
}

fn sentence(versions: &Versions, link: &Link, [first, second]: [String; 2]) -> String {
    let wrote = if versions.are_lists { "appended" } else { "wrote" };
    let write = |version: u32| {
        let value = versions.get(version).value;
        let key = versions.key_of(version).name;
        format!("{wrote} {value} to key {key}")
    };
    match link.kind {
        DependencyKind::Session => format!("{first} ended before its client began {second}"),
        DependencyKind::RealTime => format!("{first} ended before {second} began"),
        DependencyKind::WriteRead => {
            format!("{first} {}, and {second} read that", write(link.about))
        }
        kind => {
            let Succession { before, after, is_chosen } = versions.successions[link.about as usize];
            let key = versions.key_of(before).name;
            let old = versions.get(before);
            let start = match (kind, versions.are_lists) {
                (DependencyKind::WriteWrite, _) => write(before),
                (_, true) if old.writer == NONE => format!("read key {key} as empty"),
                (_, true) => format!("read key {key} up to {}", old.value),
                (_, false) => format!("read {} from key {key}", old.value),
            };
            let why = if is_chosen {
                " (any other order of the writes has a cycle too)"
            } else if versions.are_lists && link.about as usize >= versions.listed {
                " (no read has that append, so it cannot have come earlier)"
            } else {
                ""
            };
            format!(
                "{first} {start}, and {second} {wrote} {} after it{why}",
                versions.get(after).value
            )
        }
    }
}
