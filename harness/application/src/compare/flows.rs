//! Finds a flow that a fault has kept from its end.
//!
//! The rows of such a flow are right as far as it went, because the reference run that explains them
//! sends the same requests. But the application has not shown that its client can finish.
//!
//! | a request that is normally acknowledged | the run |
//! |---|---|
//! | was not sent, since one before it failed and `resend = false` | may hold: its client gave up |
//! | was not sent for another reason | is inconclusive |
//! | was rejected for good, although those before it were acknowledged | is inconclusive |
//! | fails in the same way without faults, in the order that explains the run | may hold |

use super::comparison::RunComparison;

/// Why the run cannot hold, if it is explained by a reference run with these copies.
pub fn unfinished(comparison: &RunComparison, copies: &[u32]) -> Option<String> {
    let messages = 0..comparison.application.messages.len();
    let missing: Vec<usize> =
        messages.filter(|message| copies[*message] == 0 && is_owed(comparison, *message)).collect();
    if missing.is_empty() {
        return None;
    }
    // An overlap may have given the last item to another flow, which rightly ends this one.
    let mut all_copies = copies.to_vec();
    for message in &missing {
        all_copies[*message] = 1;
    }
    let whole = comparison.with_copies(&all_copies).ok();
    let succeeds = |message: &usize| {
        whole.as_ref().is_none_or(|run| run.application.sent[*message].acknowledged_ns.is_some())
    };
    missing.into_iter().find(succeeds).map(|message| reason(comparison, message))
}

fn is_owed(comparison: &RunComparison, message: usize) -> bool {
    let RunComparison { application, run, expectation, .. } = comparison;
    let sent = &run.application.sent;
    let earlier = application.earlier_in_flow(message);
    let is_normally_acknowledged =
        expectation.plain.application.sent[message].acknowledged_ns.is_some();
    if earlier.is_empty() || !is_normally_acknowledged {
        return false;
    }
    let follows_success = earlier.iter().all(|earlier| sent[*earlier].acknowledged_ns.is_some());
    let own = &sent[message];
    if own.attempts() == 0 {
        follows_success || application.inputs[application.messages[message].input].resends
    } else {
        follows_success && own.is_rejected && !own.is_conflict
    }
}

fn reason(comparison: &RunComparison, message: usize) -> String {
    let RunComparison { application, run, .. } = comparison;
    let sent = &run.application.sent;
    let id = &application.messages[message].id;
    let error_of = |message: usize| sent[message].error.as_deref().unwrap_or("no answer");
    let earlier = application.earlier_in_flow(message);
    let may_be_cut = |earlier: &usize| {
        sent[*earlier].attempts() == 1 && run.application.unframed_replies.contains(earlier)
    };
    let follows_cut_reply = earlier.iter().any(may_be_cut);
    match earlier.into_iter().find(|earlier| sent[*earlier].acknowledged_ns.is_none()) {
        Some(failed) => format!(
            "{id} was never sent, because {} was refused after a fault ({}); let a repeated request \
             get its first reply, or write `resend = false` if a client may give up then",
            application.messages[failed].id,
            error_of(failed)
        ),
        None if sent[message].attempts() == 0 && follows_cut_reply => format!(
            "{id} was never sent after a fault ({}); that reply has no Content-Length, so the fault \
             may have cut it short; let the program send that header",
            error_of(message)
        ),
        None if sent[message].attempts() == 0 => format!(
            "{id} was never sent after a fault ({}); let a repeated request get its first reply",
            error_of(message)
        ),
        None => format!(
            "{id} was refused after a fault, although the requests before it were acknowledged ({}); \
             let an output read what those store, to see whether it was lost",
            error_of(message)
        ),
    }
}
