//! Turns the decision of [the rule for success](aftermath_record::success) into an exit code.

use super::exit::Exit;
use super::output::complain;
use aftermath_record::success::{NoPass, PassDecision};

const HOW_TO_ACCEPT: &str = "  To accept lost outputs:    expect.lost = { max = N }
  To accept missing inputs:  expect.inputs_missing = { max = N }
";

/// The exit code of a result that has been printed. A reason that no table shows goes to stderr.
pub fn conclude(decision: PassDecision) -> Exit {
    match decision {
        Err(why @ NoPass::UnacceptedLoss) => complain(&format!("failed: {why}\n{HOW_TO_ACCEPT}")),
        Err(why @ NoPass::NothingHeld) => complain(&format!(
            "inconclusive: {why}; name what must hold with --guarantee or `expect`\n"
        )),
        _ => {}
    }
    decision.into()
}
