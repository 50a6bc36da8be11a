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
        let (unreached, reached): (Vec<_>, Vec<_>) =
            points.partition(|point| self.reaching(point) == 0);
        let mut gaps: Vec<String> =
            reached.into_iter().filter_map(|point| self.gap_at(point)).collect();
        if !unreached.is_empty() {
            gaps.push(format!("never reached: {}", unreached.join(", ")));
        }
        gaps
    }

    /// Names the covered or the missing kinds of fault at a point, whichever are fewer. `None` if
    /// no kind is missing.
    fn gap_at(&self, point: &str) -> Option<String> {
        let missing = self.unseen(point);
        let kinds = self.kinds.iter().map(String::as_str);
        let covered: Vec<&str> = kinds.filter(|kind| !missing.contains(kind)).collect();
        if missing.is_empty() {
            None
        } else if covered.is_empty() {
            Some(format!("{point}: reached, no fault covered"))
        } else if covered.len() < missing.len() {
            Some(format!("{point}: only {}", covered.join(", ")))
        } else {
            Some(format!("{point}: all except {}", missing.join(", ")))
        }
    }
}
