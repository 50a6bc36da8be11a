//! Takes the [dumps of stacks](crate::cluster::stacks) that a run is asked for, and then ends the run.
//!
//! ```text
//!  the call           its reply            all calls have come
//!     ├── held back ──────┼──────── … ────────────┼── no inputs ──┤
//!  InCall             Held  Released                             Idle
//! ```

use crate::cluster::stacks::runtime::Runtime;
use crate::cluster::stacks::{ANSWER_FILE, Dump, Moment, REQUEST_FILE, StackAnswer, StackRequest};
use aftermath_core::points::Point;
use aftermath_core::source_lines::WantedCall;
use aftermath_lockstep::{Caller, Event, FIRST_HOOK_FD, Host, Inspector, InspectorOrder, Unsent};
use std::collections::BTreeMap;
use std::fs;

const MILLISECOND: i64 = 1_000_000;

/// A process gets this long to write a dump. Go makes a system call for each word.
const DUMP_NS: i64 = 20 * MILLISECOND;
const FATAL_DUMP_NS: i64 = 500 * MILLISECOND;

/// A call is held back for this long, in which all other work comes to rest.
const HOLD_NS: i64 = 210 * MILLISECOND;

/// Whoever has waited for a reply has gone on this long after it.
const REACTION_NS: i64 = 10 * MILLISECOND;

/// The longest wait for a reply, for a call that is late, and for the work on the last input.
const PATIENCE_NS: i64 = 2_300 * MILLISECOND;

/// Node writes the stack of each synchronous call here before it, and an empty line after it.
const ANNOUNCEMENTS_FD: i32 = FIRST_HOOK_FD + 1;

pub struct Inspection {
    /// It has only the wishes whose calls have yet to come.
    request: StackRequest,
    answer: StackAnswer,
    /// The names of the nodes, and then of the clients.
    hosts: Vec<String>,
    nodes: usize,
    caller: Option<Caller>,
    /// The number of the socket and the message of the present call, if it sends.
    sent: Option<(u64, Unsent)>,
    /// The host of each process that has made a call.
    processes: BTreeMap<i32, usize>,
    /// By the thread.
    announced: BTreeMap<i32, String>,
    /// By the process, the index of the dump that it is writing, and until when.
    writing: BTreeMap<i32, (usize, i64)>,
    hold: Option<Hold>,
    /// The call of the latest hold.
    held_call: Option<WantedCall>,
    agenda: Vec<(i64, Task)>,
    orders: Vec<InspectorOrder>,
    now_ns: i64,
    /// Whether anything has been held back, so that calls may have changed places.
    is_disturbed: bool,
    is_ending: bool,
    is_done: bool,
}

#[derive(Clone, Copy)]
struct Hold {
    call: usize,
    caller: Caller,
    socket: Option<u64>,
    until_ns: i64,
}

enum Task {
    Dump(usize, Caller, Moment),
    /// Ends the hold of this call, if it is still on.
    EndHold(usize),
    StopInputs,
    DumpIdle,
    End,
}

impl Inspection {
    /// `None` unless the run is asked for stacks.
    pub fn requested(hosts: &[Host], nodes: usize) -> Option<Inspection> {
        Some(Inspection {
            request: serde_json::from_slice(&fs::read(REQUEST_FILE).ok()?).ok()?,
            answer: StackAnswer::default(),
            hosts: hosts.iter().map(|host| host.name.clone()).collect(),
            nodes,
            caller: None,
            sent: None,
            processes: BTreeMap::new(),
            announced: BTreeMap::new(),
            writing: BTreeMap::new(),
            hold: None,
            held_call: None,
            agenda: Vec::new(),
            orders: Vec::new(),
            now_ns: 0,
            is_disturbed: false,
            is_ending: false,
            is_done: false,
        })
    }

    pub fn start_load(&mut self, origin_ns: i64) {
        let wishes = &self.request.wishes;
        let last_ns = wishes.values().map(|(call, _)| call.point.at_ns).max().unwrap_or(0) as i64;
        let delay_ns = PATIENCE_NS * wishes.len() as i64;
        self.agenda.push((origin_ns + last_ns + delay_ns, Task::StopInputs));
    }

    /// Takes an event before its point. A second message on a held connection is held too, and whoever
    /// waits for that one would be taken for the author of the first.
    pub fn pass_event(&mut self, host: usize, now_ns: i64, event: &Event) {
        self.now_ns = now_ns;
        self.sent = None;
        let Event::Transfer { transfer, .. } = event else { return };
        if transfer.is_sent {
            let port = transfer.local.port();
            let message = Unsent { host, port, to: transfer.peer, datagram: None };
            self.sent = Some((transfer.socket, message));
        }
        if let Some(hold) = self.hold.filter(|hold| hold.socket == Some(transfer.socket)) {
            self.end_hold(!transfer.is_sent && now_ns + MILLISECOND >= hold.until_ns);
        }
    }

    /// Takes a point with those before it.
    pub fn pass_point(&mut self, point: &Point, points: &[Point]) {
        // The program has gone on without the reply, and waits for it only at some later line.
        if self.held_call.as_ref().is_some_and(|held| held.is_followed_by(point)) {
            self.end_hold(false);
        }
        let wishes = &mut self.request.wishes;
        let number = wishes.keys().copied().find(|call| wishes[call].0.is_named_like(point));
        let due = number.and_then(|call| wishes.remove_entry(&call));
        let (Some((call, (wanted, moment))), Some(caller)) = (due, self.caller) else {
            return;
        };
        if self.request.wishes.is_empty() {
            self.plan(0, Task::StopInputs);
        }
        let is_same = wanted.has_context_of(point, points);
        if self.is_ending || self.hold.is_some() || (!is_same && self.is_disturbed) {
            // The next run tries it again.
        } else if !is_same {
            self.answer.hopeless.insert(call);
        } else if moment == Moment::InCall {
            self.dump(Some(call), caller, moment);
        } else {
            self.held_call = Some(wanted);
            self.begin_hold(call, caller, moment);
        }
    }

    fn plan(&mut self, after_ns: i64, task: Task) {
        self.agenda.push((self.now_ns + after_ns, task));
    }

    fn begin_hold(&mut self, call: usize, caller: Caller, moment: Moment) {
        let (socket, message) = self.sent.take().unzip();
        self.orders.push(match message {
            Some(message) => InspectorOrder::Delay { message, by_ns: HOLD_NS },
            None => InspectorOrder::Stall { thread: caller.thread, for_ns: HOLD_NS },
        });
        self.hold = Some(Hold { call, caller, socket, until_ns: self.now_ns + HOLD_NS });
        self.is_disturbed = true;
        self.halt_clients(true);
        if moment == Moment::Held {
            self.plan(HOLD_NS - DUMP_NS, Task::Dump(call, caller, moment));
        }
        self.plan(if socket.is_some() { PATIENCE_NS } else { HOLD_NS }, Task::EndHold(call));
    }

    fn end_hold(&mut self, has_reply: bool) {
        let Some(Hold { call, caller, .. }) = self.hold.take() else { return };
        if has_reply {
            self.plan(REACTION_NS, Task::Dump(call, caller, Moment::Released));
        } else if !self.is_ending {
            self.answer.hopeless.insert(call);
            self.halt_clients(false);
        }
    }

    fn halt_clients(&mut self, is_halted: bool) {
        let clients = self.nodes..self.hosts.len();
        self.orders.extend(clients.map(|host| InspectorOrder::Halt { host, is_halted }));
    }

    fn dump(&mut self, call: Option<usize>, caller: Caller, moment: Moment) {
        let Caller { host, process, thread } = caller;
        let Some(runtime) = Runtime::of(process) else {
            return self.answer.hopeless.extend(call);
        };
        let mut text = String::new();
        if runtime == Runtime::Node && moment == Moment::InCall {
            text = self.announced.get(&thread).cloned().unwrap_or_default();
        } else {
            self.ask(caller, &runtime, moment);
        }
        self.answer.dumps.push(Dump {
            call,
            moment,
            node: self.hosts[host].clone(),
            runtime,
            thread: id_in_host(thread).unwrap_or(0),
            is_main_thread: thread == process,
            text,
        });
    }

    /// Python and Go answer in the thread that gets the signal. Ruby answers in its main thread and the
    /// JVM in one of its own, so a caller must wait for those.
    fn ask(&mut self, Caller { process, thread, .. }: Caller, runtime: &Runtime, moment: Moment) {
        let answers_in_place = matches!(runtime, Runtime::Python | Runtime::Go(_));
        let target = if moment == Moment::InCall && answers_in_place { thread } else { process };
        self.orders.push(InspectorOrder::Signal { thread: target, signal: runtime.signal() });
        if moment == Moment::InCall && target != thread {
            self.orders.push(InspectorOrder::Stall { thread, for_ns: DUMP_NS });
            self.is_disturbed = true;
        }
        let takes_ns = if runtime.dies_of_dump() { FATAL_DUMP_NS } else { DUMP_NS };
        self.writing.insert(process, (self.answer.dumps.len(), self.now_ns + takes_ns));
        if runtime.dies_of_dump() {
            self.end_soon();
        }
    }

    fn end_soon(&mut self) {
        self.is_ending = true;
        self.plan(FATAL_DUMP_NS, Task::End);
    }

    fn perform(&mut self, task: &Task) {
        match *task {
            Task::End => self.is_done = true,
            _ if self.is_ending => {}
            Task::Dump(call, caller, moment) => {
                self.dump(Some(call), caller, moment);
                if self.hold.is_none() && !self.request.wishes.is_empty() {
                    self.halt_clients(false);
                }
            }
            Task::EndHold(call) => {
                if let Some(hold) = self.hold.filter(|hold| hold.call == call) {
                    self.end_hold(hold.socket.is_none());
                }
            }
            Task::StopInputs => {
                self.answer.hopeless.extend(std::mem::take(&mut self.request.wishes).into_keys());
                self.halt_clients(true);
                let last = if self.request.wants_idle { Task::DumpIdle } else { Task::End };
                self.plan(PATIENCE_NS + DUMP_NS, last);
            }
            Task::DumpIdle => {
                for (process, host) in self.processes.clone() {
                    self.dump(None, Caller { host, process, thread: process }, Moment::Idle);
                }
                self.answer.has_idle = true;
                self.end_soon();
            }
        }
    }

    fn is_wanted(&self, host: usize) -> bool {
        self.request.nodes.contains(&self.hosts[host])
    }
}

impl Inspector for Inspection {
    fn variable_for(&mut self, caller: Caller, variables: &[String]) -> Option<String> {
        if !self.is_wanted(caller.host) {
            return None;
        }
        Runtime::by_name(caller.process)?.install_hook(variables)
    }

    fn begin_call(&mut self, caller: Caller) {
        self.caller = Some(caller);
        if self.is_wanted(caller.host) {
            self.processes.insert(caller.process, caller.host);
        }
    }

    fn take_output(&mut self, caller: Caller, fd: i32, bytes: &[u8]) {
        let text = String::from_utf8_lossy(bytes);
        if fd == ANNOUNCEMENTS_FD {
            self.announced.insert(caller.thread, text.into());
        } else if let Some(&(dump, until_ns)) = self.writing.get(&caller.process) {
            let dump = &mut self.answer.dumps[dump];
            // The program's own log may have stack traces too.
            let is_answer = match dump.runtime {
                Runtime::Python | Runtime::Node => fd == FIRST_HOOK_FD,
                Runtime::Ruby => text.starts_with("\nThread nid="),
                Runtime::Jvm => status(caller.thread, "Name:").as_deref() == Some("VM Thread"),
                Runtime::Go(_) => fd == nix::libc::STDERR_FILENO,
            };
            if is_answer && self.now_ns < until_ns {
                dump.text += &text;
            }
        }
    }

    fn take_orders(&mut self, now_ns: i64) -> Vec<InspectorOrder> {
        self.now_ns = now_ns;
        while let Some(due) = self.agenda.iter().position(|(at_ns, _)| *at_ns <= now_ns) {
            let (_, task) = self.agenda.remove(due);
            self.perform(&task);
        }
        std::mem::take(&mut self.orders)
    }

    fn next_ns(&self) -> Option<i64> {
        self.agenda.iter().map(|(at_ns, _)| *at_ns).min()
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}

/// However the run ends, it answers with what it has. Without an answer, findings only lack their lines.
impl Drop for Inspection {
    fn drop(&mut self) {
        let _ = fs::write(ANSWER_FILE, serde_json::to_vec(&self.answer).unwrap_or_default());
    }
}

fn status(thread: i32, key: &str) -> Option<String> {
    let text = fs::read_to_string(format!("/proc/{thread}/status")).ok()?;
    text.lines().find_map(|line| Some(line.strip_prefix(key)?.trim().to_string()))
}

fn id_in_host(thread: i32) -> Option<u32> {
    status(thread, "NSpid:")?.split_whitespace().last()?.parse().ok()
}
