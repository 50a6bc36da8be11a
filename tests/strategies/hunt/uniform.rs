//! Swarms that are not aimed find most planted bugs in the bug's own scenario, some of them only
//! with settings that suit the bug. Honest code passes under the same schedules.

use super::{HELD_OUT, PAIRS, bare, path};
use crate::support::{campaign, parse};
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::Scenario;
use aftermath_systems::planted_bugs::ALL;

/// Seeds run before the results are looked at.
const STEP: u64 = 10;

/// A planted bug, the settings of the swarm that finds it, and the number of seeds that suffice.
struct Hunt {
    bug: &'static str,
    swarm: &'static str,
    seeds: u64,
}

/// No settings: any mixture of faults finds the bug.
const ANYTHING: &str = "";

/// For bugs that need a failure that is noticed at once.
const CRASHES: &str = "kinds = [\"process-crash\"]\nmost = 6\n";

/// For bugs that old messages trigger: only redelivery and crashes, many of them.
const OLD_MESSAGES: &str = "kinds = [\"redelivery\", \"process-crash\"]\nmost = 6\n";

/// For bugs of sources, which fail only if a swarm says so.
const SOURCES: &str = "sources = true\nkinds = [\"process-crash\"]\n";

/// For bugs of a coordinator that stands still for longer than its lease.
const PAUSES: &str = "kinds = [\"pause\"]\nmost = 6\n";

/// For bugs that need a machine to die while it cannot reach one of its receivers.
const CUT_OFF: &str =
    "kinds = [\"partition\", \"machine-loss\"]\nmost = 6\nfrom = \"400ms\"\nuntil = \"600ms\"\n";

/// For bugs that show when messages about a savepoint are late.
const LATE: &str = "kinds = [\"slow-link\"]\nmost = 6\nfrom = \"300ms\"\nuntil = \"700ms\"\n";

/// For bugs that need neighbours to fail at about the same time.
const TOGETHER: &str = "kinds = [\"machine-loss\"]\nmost = 6\noverlap = true\n";

/// For bugs of a primary that is replaced and keeps running.
const ZOMBIES: &str = "kinds = [\"partition\"]\nmost = 6\n";

/// For bugs that need checkpoints to fail for a long time.
const REFUSALS: &str = "kinds = [\"storage-refuse\"]\nmost = 6\n";

const HUNTS: [Hunt; 42] = [
    hunt("acknowledged-alone", CUT_OFF, 100),
    hunt("announce-to-known-only", ANYTHING, 100),
    hunt("commit-when-prepared", ANYTHING, 50),
    hunt("contained-inputs-taken", LATE, 300),
    hunt("cut-at-first-barrier", ANYTHING, 50),
    hunt("dedup-not-in-checkpoint", ANYTHING, 50),
    hunt("delta-skipped", ANYTHING, 50),
    hunt("expired-silently", REFUSALS, 50),
    hunt("forcing-input-covered", ANYTHING, 20),
    hunt("incomplete-checkpoint", ANYTHING, 50),
    hunt("kept-log-unsent", ANYTHING, 50),
    hunt("keys-left-behind", ANYTHING, 50),
    hunt("lease-outlived", PAUSES, 300),
    hunt("local-copy-cut-late", ANYTHING, 20),
    hunt("log-not-saved", TOGETHER, 20),
    hunt("missed-inputs-skipped", SOURCES, 50),
    hunt("needs-newest-only", ANYTHING, 50),
    hunt("never-trims", ANYTHING, 50),
    hunt("no-alignment", ANYTHING, 50),
    hunt("no-state-copy", ANYTHING, 50),
    hunt("old-checkpoint-applied", OLD_MESSAGES, 500),
    hunt("old-command-obeyed", OLD_MESSAGES, 500),
    hunt("old-stamp-taken", OLD_MESSAGES, 100),
    hunt("open-transaction-kept", ANYTHING, 50),
    hunt("passed-inputs-forgotten", ANYTHING, 50),
    hunt("pointer-forgotten", ANYTHING, 50),
    hunt("pointer-overtaken", CRASHES, 50),
    hunt("prepared-outputs-aborted", ANYTHING, 50),
    hunt("refusal-ignored", ANYTHING, 50),
    hunt("replaced-primary-trims", ZOMBIES, 20),
    hunt("resend-one-too-late", ANYTHING, 50),
    hunt("restart-without-parking", ANYTHING, 50),
    hunt("rewind-unmarked", ANYTHING, 50),
    hunt("sequence-restarts", ANYTHING, 50),
    hunt("session-unordered", ANYTHING, 50),
    hunt("standby-never-trimmed", ANYTHING, 50),
    hunt("static-role", ANYTHING, 50),
    hunt("term-forgotten", CRASHES, 50),
    hunt("trim-before-complete", ANYTHING, 50),
    hunt("trim-before-confirmed", ANYTHING, 50),
    hunt("trim-on-receipt", ANYTHING, 50),
    hunt("trim-without-ack", ANYTHING, 50),
];

/// These need three or more faults at the right places and times, and are left to the aimed search.
const AIMED_ONLY: [&str; 7] = [
    "old-go-obeyed",
    "aborted-barrier-counted",
    "hello-said-once",
    "old-answer-taken",
    "old-state-adopted",
    "old-takeover-followed",
    "old-term-applied",
];

const fn hunt(bug: &'static str, swarm: &'static str, seeds: u64) -> Hunt {
    Hunt { bug, swarm, seeds }
}

impl Hunt {
    /// The scenario of the bug with random faults in place of its own.
    fn scenario(&self, honest: bool, seeds: std::ops::Range<u64>) -> Scenario {
        let text = format!("{}\n[faults.swarm]\n{}", bare(self.bug, honest), self.swarm);
        Scenario { seeds, ..parse(&text, &path(self.bug)) }
    }

    /// The first broken run by seed, and the number of runs up to it.
    fn found(&self) -> Option<(Record, u64)> {
        let mut runs = 0;
        for start in (0..self.seeds).step_by(STEP as usize) {
            let scenario = self.scenario(false, start..self.seeds.min(start + STEP));
            let records = campaign(&scenario).records;
            // The lowest seed, because the cases of a scenario run one after the other.
            let broken = records.iter().filter(|record| record.status == Status::Broken);
            if let Some(first) = broken.min_by_key(|record| record.run.seed) {
                let before =
                    records.iter().filter(|record| record.run.seed <= first.run.seed).count();
                return Some((first.clone(), runs + before as u64));
            }
            runs += records.len() as u64;
        }
        None
    }
}

#[test]
fn every_planted_bug_is_hunted_once() {
    let mut hunted: Vec<&str> = HUNTS.iter().map(|hunt| hunt.bug).collect();
    hunted.extend(PAIRS.iter().map(|pairs| pairs.bug));
    hunted.extend(AIMED_ONLY.into_iter().chain(HELD_OUT));
    hunted.sort_unstable();
    let mut all: Vec<&str> = ALL.iter().map(|bug| bug.name).collect();
    all.sort_unstable();
    assert_eq!(hunted, all);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn honest_code_passes_under_the_same_schedules() {
        for hunt in HUNTS {
            for record in campaign(&hunt.scenario(true, 0..hunt.seeds)).records {
                let reasons = record.reasons.join("; ");
                assert_ne!(
                    record.status,
                    Status::Broken,
                    "{}: {}: {reasons}",
                    hunt.bug,
                    record.replay
                );
            }
        }
    }

    #[test]
    #[ignore = "wide"]
    fn swarms_find_most_planted_bugs() {
        for hunt in HUNTS {
            let (record, runs) = hunt.found().unwrap_or_else(|| panic!("{} escapes", hunt.bug));
            println!("{}: by a swarm, after {runs} runs: {}", hunt.bug, record.reasons.join("; "));
        }
    }
}
