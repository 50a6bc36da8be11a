//! Notices nodes that exit by themselves, and restarts those whose role has `restart`.

use crate::cluster::host::protocol::{End, Exit};
use crate::cluster::node::Node;
use crate::cluster::run::Run;
use crate::error::Error;
use aftermath_core::hosts::{self, HostEnd};
use std::time::Duration;

const PERIOD: Duration = Duration::from_millis(10);

pub fn supervise(run: &Run) -> ! {
    loop {
        for node in &run.nodes {
            match node.supervise() {
                Ok(Some((end, command))) => report(run, node, &end, command),
                Ok(None) => {}
                Err(error) => {
                    run.abort(Error::Harness(format!("cannot restart {}: {error}", node.name())))
                }
            }
        }
        std::thread::sleep(PERIOD);
    }
}

fn report(run: &Run, node: &Node, end: &End, command: Option<usize>) {
    let name = node.name().to_string();
    node.host.log.note(&end.to_string());
    let has_load = run.load_start.get().is_some();
    let restarts = node.role.restart_ns.is_some();
    let is_bad_setup = match end {
        End::Start(exit) => exit.is_missing_program() || !(has_load || restarts),
        End::Prepare(_) | End::Broken(_) => true,
    };
    if has_load {
        let mut recorded = run.recorded.lock();
        let effect = format!("{name} {end}");
        recorded.exits.push(name.clone());
        let effects = command.map(|fault| &mut recorded.faults[fault].effects);
        effects
            .filter(|known| !known.contains(&effect))
            .into_iter()
            .for_each(|it| it.push(effect.clone()));
    }
    if is_bad_setup {
        let hint = match end {
            End::Start(Exit::SUCCESS) => "; `start` must stay in the foreground",
            _ => "",
        };
        let why = format!("the node {name} {end}{hint}; {}", node.host.log_ending());
        run.abort(match end {
            End::Start(_) | End::Prepare(_) => Error::Setup(why),
            End::Broken(_) => Error::Harness(why),
        });
    } else if has_load && restarts {
        run.report(node, &format!("{end} and was restarted"));
    } else if has_load && command.is_none() {
        let has_succeeded = matches!(end, End::Start(Exit::SUCCESS));
        let exit = if has_succeeded { hosts::Exit::Success } else { hosts::Exit::Error };
        let ended = HostEnd { at: run.now_ns(), host: name, exit, why: end.to_string() };
        run.recorded.lock().ended.push(ended);
    }
}
