//! After the load: restarted nodes get ready, one leader remains, and one client shows that the
//! cluster serves again and reads what it has.

use super::load;
use super::run::Run;
use super::startup::wait_until_ready;
use super::sync::{in_parallel, poll_until, sleep_until};
use aftermath_core::final_phase::{FinalPhase, Step};
use std::time::Instant;

pub fn finish(run: &Run) -> Result<(), String> {
    let (load_end_ns, drain_ns) = (run.recorded.lock().load_end_ns, run.plan.drain_ns);
    let deadline = run.instant(load_end_ns + drain_ns);
    let restarted = run.nodes.iter().filter(|node| node.was_restarted());
    let not_ready = in_parallel(restarted, |node| {
        wait_until_ready(node, deadline).is_err().then(|| node.name().to_string())
    });
    run.recorded.lock().not_ready = not_ready.into_iter().flatten().collect();
    wait_for_one_leader(run, deadline);
    // If the waiting has used up the time, the reads still get a third of it.
    let start_ns = load_end_ns.max(run.now_ns().saturating_sub(drain_ns - drain_ns / 3));
    let mut phase = FinalPhase::new(&run.plan, start_ns);
    let (mut client, mut errors) = (choose_client(run, 0), 0);
    loop {
        let step = {
            let workload = &mut *run.workload.lock();
            phase.next(run.now_ns(), client as u64, &mut workload.generator, &workload.history)
        };
        match step {
            Step::Call(call) => {
                let (operation, pending) = load::perform(run, client, call)?;
                phase.observe(&operation, pending);
                if !operation.is_ok() {
                    errors += 1;
                    client = choose_client(run, errors);
                }
            }
            Step::WaitUntil(ns) => sleep_until(run.instant(ns)),
            Step::Done => break,
        }
    }
    run.recorded.lock().pending = phase.pending();
    Ok(())
}

fn wait_for_one_leader(run: &Run, deadline: Instant) {
    let begun = Instant::now();
    poll_until(deadline, || {
        let mut up = run.candidates().filter(|node| node.is_expected_up()).peekable();
        let is_over = up.peek().is_none()
            || up.all(|node| {
                node.running().is_none() || run.leaders.is_probed_since(node.host.number, begun)
            }) && run.leaders.current().len() == 1;
        is_over.then_some(())
    });
}

/// The leader's client. If there is none, the clients of running nodes take turns after errors.
fn choose_client(run: &Run, errors: usize) -> usize {
    let leader = run.leaders.current().pop();
    let of_leader = run.clients.iter().position(|slot| Some(slot.node) == leader);
    of_leader.unwrap_or_else(|| {
        let mut clients: Vec<usize> = (0..run.clients.len()).collect();
        let is_up = |client: &usize| run.nodes[run.clients[*client].node].running().is_some();
        if clients.iter().any(is_up) {
            clients.retain(is_up);
        }
        let recorded = run.recorded.lock();
        clients.sort_by_key(|client| recorded.clients[*client].is_affected);
        clients[errors % clients.len()]
    })
}
