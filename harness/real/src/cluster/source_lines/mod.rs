//! Finds the user's lines that have made some calls, in further runs that are never judged.
//!
//! 1. The stack of the calling thread is asked for first.
//! 2. A library often sends from a task or a thread of its own. The call is then held back, to see who
//!    waits for it: that stack is there during the hold, and gone just after the reply.
//!
//! A stack that the idle program has too is that of a main loop, and says nothing about the call. If
//! several stacks remain, the call gets no line. `project` decides which frames are the user's.

mod project;

use super::sandbox;
use super::stacks::frames::{Stack, is_whole, stacks};
use super::stacks::runtime::Runtime;
use super::stacks::{ANSWER_FILE, Dump, Moment, REQUEST_FILE, StackAnswer, StackRequest};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::points::Side;
use aftermath_core::source_lines::{SourceLine, WantedCall};
use aftermath_core::workload::LoadPlan;
use project::Project;

/// Each dump ends a Go program, so it needs up to three runs for a call.
const RUNS_MAX: usize = 24;

/// The user's frames of a stack, the innermost first.
type Lines = Vec<SourceLine>;

struct Search<'a> {
    calls: &'a [WantedCall],
    project: Project<'a>,
    /// The answers of all runs so far.
    known: StackAnswer,
}

pub fn find(spec: &ClusterSpec, plan: &LoadPlan, calls: &[WantedCall]) -> Vec<Lines> {
    // A hook's work must not take time.
    let spec = &ClusterSpec { computing: None, ..spec.clone() };
    let mut search = Search { calls, project: Project::of(spec), known: StackAnswer::default() };
    for _ in 0..RUNS_MAX {
        let Some(answer) = search.next_request().and_then(|it| ask(spec, plan, &it)) else { break };
        if answer.dumps.is_empty() && answer.hopeless.is_empty() {
            break;
        }
        search.known.dumps.extend(answer.dumps);
        search.known.hopeless.extend(answer.hopeless);
        search.known.has_idle |= answer.has_idle;
    }
    let lines_of = |call| search.caller(call).or_else(|| search.waiter(call)).unwrap_or_default();
    (0..calls.len()).map(lines_of).collect()
}

fn ask(spec: &ClusterSpec, plan: &LoadPlan, request: &StackRequest) -> Option<StackAnswer> {
    let run =
        sandbox::run_with_file(spec, plan, (REQUEST_FILE, &serde_json::to_vec(request).ok()?))?;
    serde_json::from_slice(&std::fs::read(run.folder().join(ANSWER_FILE)).ok()?).ok()
}

impl Search<'_> {
    fn next_request(&self) -> Option<StackRequest> {
        let wish = |call: usize| Some((call, (self.calls[call].clone(), self.next_moment(call)?)));
        let mut request = StackRequest {
            wishes: (0..self.calls.len()).filter_map(wish).collect(),
            nodes: self.calls.iter().map(|call| call.point.node.clone()).collect(),
            wants_idle: !self.known.has_idle,
        };
        // A dump has ended the first run before the program was idle.
        if request.wants_idle && !self.known.dumps.is_empty() {
            request.wishes.clear();
            return Some(request);
        }
        (!request.wishes.is_empty()).then_some(request)
    }

    fn next_moment(&self, call: usize) -> Option<Moment> {
        if self.known.hopeless.contains(&call) {
            return None;
        }
        let Some(first) = self.dump(call, Moment::InCall) else { return Some(Moment::InCall) };
        let may_be_awaited = match &self.calls[call].point.peer {
            Some(peer) => peer.side == Side::Server,
            // Event loops leave files to a pool of threads.
            None => {
                !first.is_main_thread && matches!(first.runtime, Runtime::Node | Runtime::Python)
            }
        };
        if !may_be_awaited || self.caller(call).is_some() {
            return None;
        }
        let Some(held) = self.dump(call, Moment::Held) else { return Some(Moment::Held) };
        let has_candidate = self.own_stacks(held).iter().any(|it| !self.is_idle(&held.node, it));
        (has_candidate && self.dump(call, Moment::Released).is_none()).then_some(Moment::Released)
    }

    fn dump(&self, call: usize, moment: Moment) -> Option<&Dump> {
        self.known.dumps.iter().find(|dump| (dump.call, dump.moment) == (Some(call), moment))
    }

    fn own_lines(&self, dump: &Dump, stack: &Stack) -> Option<Lines> {
        let own = stack.frames.iter().filter_map(|frame| self.project.line_of(dump, frame));
        let mut lines = Lines::from_iter(own);
        lines.dedup();
        (!lines.is_empty()).then_some(lines)
    }

    fn own_stacks(&self, dump: &Dump) -> Vec<Lines> {
        stacks(&dump.runtime, &dump.text).iter().filter_map(|it| self.own_lines(dump, it)).collect()
    }

    fn is_idle(&self, node: &str, lines: &Lines) -> bool {
        let idle =
            self.known.dumps.iter().filter(|it| it.moment == Moment::Idle && it.node == node);
        !self.known.has_idle || idle.flat_map(|dump| self.own_stacks(dump)).any(|it| it == *lines)
    }

    fn caller(&self, call: usize) -> Option<Lines> {
        let dump = self.dump(call, Moment::InCall)?;
        let all = stacks(&dump.runtime, &dump.text);
        let stack = all.iter().find(|stack| stack.is_of_caller(&dump.runtime, dump.thread))?;
        self.own_lines(dump, stack).filter(|lines| !self.is_idle(&dump.node, lines))
    }

    fn waiter(&self, call: usize) -> Option<Lines> {
        let (held, released) = (self.dump(call, Moment::Held)?, self.dump(call, Moment::Released)?);
        if !is_whole(&held.runtime, &held.text) || !is_whole(&released.runtime, &released.text) {
            return None;
        }
        let mut gone = self.own_stacks(held);
        for remaining in self.own_stacks(released) {
            if let Some(index) = gone.iter().position(|lines| *lines == remaining) {
                gone.swap_remove(index);
            }
        }
        gone.sort();
        gone.dedup();
        // Node leaves some promises of a finished call pending for ever, so an idle one has those too.
        if held.runtime != Runtime::Node {
            gone.retain(|lines| !self.is_idle(&held.node, lines));
        }
        only_innermost(&gone).cloned()
    }
}

/// The one stack that all others are a part of. In Node, each function of a chain waits by itself.
fn only_innermost(all: &[Lines]) -> Option<&Lines> {
    let is_caller = |lines: &Lines| all.iter().any(|other| other[1..].contains(&lines[0]));
    let mut innermost = all.iter().filter(|lines| !is_caller(lines));
    let longest = innermost.clone().max_by_key(|lines| lines.len())?;
    innermost.all(|lines| lines[0] == longest[0]).then_some(longest)
}
