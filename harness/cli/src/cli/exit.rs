//! Exit codes.

use aftermath_record::success::{NoPass, PassDecision};
use std::process::ExitCode;

/// How the program ends. A panic, our own bug as well, exits with 101 by itself.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Exit {
    /// The result passes, or a command that judges nothing has done its work.
    Held,
    /// A promise or an expectation was broken, or data was lost that nothing accepts.
    Broken,
    /// The command line, a scenario or a file is wrong, or something cannot be written.
    Usage,
    /// Nothing was broken, but the result is no evidence: it is inconclusive, cut or unfinished.
    Inconclusive,
    /// Nothing ran.
    NothingRan,
    /// A bug of aftermath: two worlds differ, or a run that was repeated.
    Bug,
    /// Ctrl-C or SIGTERM. All commands but `check` have written the finished runs.
    Interrupted,
}

impl Exit {
    /// The number.
    pub fn code(self) -> i32 {
        match self {
            Exit::Held => 0,
            Exit::Broken => 1,
            Exit::Usage => 2,
            Exit::Inconclusive => 3,
            Exit::NothingRan => 4,
            Exit::Bug => 101,
            Exit::Interrupted => 130,
        }
    }
}

impl From<PassDecision> for Exit {
    fn from(decision: PassDecision) -> Exit {
        match decision {
            Ok(_) => Exit::Held,
            Err(NoPass::Broken | NoPass::UnacceptedLoss) => Exit::Broken,
            Err(NoPass::Unfinished | NoPass::Cut | NoPass::Inconclusive | NoPass::NothingHeld) => {
                Exit::Inconclusive
            }
            Err(NoPass::Untested) => Exit::NothingRan,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> ExitCode {
        ExitCode::from(exit.code() as u8)
    }
}
