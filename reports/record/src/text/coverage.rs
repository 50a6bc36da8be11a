//! The coverage of an aimed swarm in words.

use crate::summary::coverage::Coverage;
use crate::words::plural;

impl Coverage {
    /// "amnesia: 50 of 52 pairs (4 points × 13 fault kinds) in 200 runs".
    pub fn headline(&self) -> String {
        let all = self.points.len() * self.kinds.len();
        let unseen: usize = self.points.iter().map(|point| self.unseen(point).len()).sum();
        format!(
            "{}: {} of {} ({} × {}) in {}",
            self.strategy,
            all - unseen,
            plural(all as u64, "pair"),
            plural(self.points.len() as u64, "point"),
            plural(self.kinds.len() as u64, "fault kind"),
            plural(self.runs, "run")
        )
    }

    /// What was covered at each point that lacks a kind of fault, and a line for all points that no
    /// run reached.
    pub fn gaps(&self) -> Vec<String> {
        let points = self.points.iter().map(String::as_str);
        let (unreached, reached): (Vec<_>, Vec<_>) = points.partition(|it| self.reaching(it) == 0);
        let gap = |point: &str| {
            let unseen = self.unseen(point);
            let seen = self.kinds.iter().map(String::as_str);
            let count = unseen.len();
            let seen = Vec::from_iter(seen.filter(|kind| !unseen.contains(kind)));
            match seen.len() {
                _ if count == 0 => None,
                0 => Some(format!("{point}: reached, no fault covered")),
                few if few < count => Some(format!("{point}: only {}", seen.join(", "))),
                _ => Some(format!("{point}: all except {}", unseen.join(", "))),
            }
        };
        let never =
            (!unreached.is_empty()).then(|| format!("never reached: {}", unreached.join(", ")));
        reached.into_iter().filter_map(gap).chain(never).collect()
    }
}
