//! Where the programs of a run were treated otherwise than they may be on Linux. The reader of the
//! result should know that, although the run goes on.

use crate::call::Call;
use crate::procfs;
use std::collections::{BTreeMap, BTreeSet};

/// Programs are known by their names, so that all nodes of a role share one note.
#[derive(Default)]
pub struct Notes {
    /// The features that each program has asked for in vain.
    lacking: BTreeMap<String, BTreeSet<String>>,
    /// The programs of which a thread was preempted.
    spinning: BTreeSet<String>,
}

impl Notes {
    pub fn add_lacking(&mut self, call: &Call, feature: &str) {
        if let Some(program) = program(call) {
            self.lacking.entry(program).or_default().insert(feature.into());
        }
    }

    pub fn add_spin(&mut self, call: &Call) {
        self.spinning.extend(program(call));
    }

    pub fn into_sentences(self) -> Vec<String> {
        let mut sentences = Vec::new();
        for (program, features) in self.lacking {
            let features: Vec<String> = features.into_iter().collect();
            let features = features.join(" and ");
            sentences.push(format!("`{program}` ran as on a kernel without {features}"));
        }
        for program in self.spinning {
            sentences.push(format!(
                "a thread of `{program}` spun without a system call, and was preempted"
            ));
        }
        sentences
    }
}

/// The name of the calling program, unless it is aftermath's controller.
fn program(call: &Call) -> Option<String> {
    call.host.map(|_| procfs::read(call.process, "comm").trim().escape_debug().to_string())
}
