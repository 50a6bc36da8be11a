//! Lets a run skip the computing in the start of its programs.
//!
//! One run *records* the start. Later runs of the same seed *replay* it: they begin as always, but
//! when a recorded thread gets its turn, the tracer moves it straight to its next recorded stop. At
//! the end of the start, it loads the saved memory and registers, and the threads run again.
//!
//! # Why a replayed start equals a whole one
//!
//! The state of a run has four parts.
//!
//! 1. **The simulator and all other processes** are not restored. They run their ordinary code, and
//!    get the same calls with the same bytes, because each read of a replayed thread's memory is
//!    answered from the recording. The trace hash, which covers each scheduled call and each packet,
//!    must be the recorded one at the end.
//! 2. **The kernel's state** is rebuilt by the kernel. Each call that may change it is made again, by
//!    the same thread, with the recorded arguments and the memory that they point to. It must give the
//!    recorded result. At the end, the mappings, descriptors, locks, limits and signals of each
//!    process must be the recorded ones.
//! 3. **Memory and registers** are loaded. A replay writes only to pages that the recorded run has
//!    written too, so loading those leaves no trace of it. What a program has written to a mapped
//!    file is put there before the mapping goes away.
//! 4. **What a program remembers of this one run** is the same in every run, apart from the numbers
//!    of inodes and devices. For those, `stat` goes on showing the recorded ones.
//!
//! A call whose effects are not known ends the recording, and any difference ends the replay. No
//! check here can see a wrong page, so the caller must compare some runs with whole ones.
//!
//! | module | contents |
//! |---|---|
//! | `recorder`, `replayer` | one thread's way to its next stop, in the two kinds of run |
//! | `end_state` | what is saved, loaded and compared at the end of the start |
//! | `omissions` | the calls that only read files, which a replay leaves out |
//! | `inputs` | what each call reads of the memory of its process |
//! | `pages`, `shared` | private memory; shared mappings |
//! | `inodes` | the numbers that `stat` shows |
//! | `tape`, `format` | the events in their order; how they are stored |
//! | `processor` | what exists only for x86_64 |

mod end_state;
mod format;
mod inodes;
mod inputs;
mod omissions;
mod pages;
mod processor;
mod recorder;
mod replayer;
mod shared;
mod tape;

use crate::call::{Call, Failure, Result};
use crate::supervisor::{StartOrder, StartOutcome};
use crate::thread::Origin;
use crate::world::World;
use aftermath_core::start::StartCost;
use aftermath_interpose::trace::step::{Stop, Tracee, set_memory_proxy};
use format::{EndState, RecordingFile};
use std::any::Any;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::rc::Rc;
use tape::Tape;

/// The state of a recording or a replay.
struct Skipping {
    file: RecordingFile,
    hosts: BTreeSet<usize>,
    tape: Rc<Tape>,
    /// The processes whose threads are on the tape.
    processes: BTreeSet<Tracee>,
    recorder: recorder::Recorder,
    replayer: replayer::Replayer,
    inodes: inodes::ShownInodes,
    /// What a replay loads at its end.
    end_state: Option<EndState>,
    /// Set at the end of the start.
    cost: Option<StartCost>,
}

impl Skipping {
    fn begin(order: StartOrder) -> Skipping {
        let StartOrder { file, is_replay, hosts, files_since_ns } = order;
        let file = RecordingFile::new(file);
        let tape = Rc::new(Tape::new(is_replay));
        let mut end_state = None;
        if !processor::IS_SUPPORTED {
            tape.fail("it needs an x86_64 processor");
        } else if is_replay {
            match file.read_index() {
                Ok((events, state)) => {
                    tape.load(events);
                    end_state = Some(state);
                }
                Err(error) => tape.fail(&format!("the recording cannot be read ({error})")),
            }
        }
        set_memory_proxy(Some(Rc::clone(&tape) as _));
        Skipping {
            file,
            hosts,
            tape,
            processes: BTreeSet::new(),
            recorder: recorder::Recorder::default(),
            replayer: replayer::Replayer::default(),
            inodes: inodes::ShownInodes::new(files_since_ns),
            end_state,
            cost: None,
        }
    }
}

fn state_of(world: &World) -> Option<&Skipping> {
    world.skipping.as_ref()?.downcast_ref()
}

/// It takes only the field, so that the rest of the world stays accessible.
fn state_in(field: &mut Option<Box<dyn Any>>) -> Option<&mut Skipping> {
    field.as_mut()?.downcast_mut()
}

impl World {
    /// Begins to record or replay the start, if the supervisor asks for that.
    pub fn begin_skipping(&mut self) {
        self.skipping =
            self.supervisor.start_order().map(|order| Box::new(Skipping::begin(order)) as _);
    }

    /// Whether a replay has failed. The memory of its programs is then wrong, and the run must end.
    pub fn has_replay_failed(&self) -> bool {
        state_of(self).is_some_and(|it| it.tape.is_replay && it.tape.failure().is_some())
    }

    /// At the end of the run, says what has become of the supervisor's order.
    pub fn finish_skipping(&mut self) -> Option<StartOutcome> {
        let skipping = state_in(&mut self.skipping)?;
        set_memory_proxy(None);
        Some(match skipping.tape.failure() {
            Some(why) => Err(why),
            None => skipping.cost.take().ok_or_else(|| "the programs did not start".to_string()),
        })
    }

    /// Works like [`World::advance`] for any thread, and records or replays that if it must.
    pub fn advance_on_tape(&mut self, id: Tracee, signal: i32) -> Result<Option<Stop>> {
        if self.is_replayed(id) {
            let reached = self.replay_advance(id, signal);
            self.end_replay_if_refused(reached)
        } else if self.is_recorded(id) {
            self.record_advance(id, signal)
        } else {
            self.advance(id, signal)
        }
    }

    /// Records or replays what the kernel needs for a call that the tracer has it make.
    pub fn before_kernel_call(&mut self, call: &Call) -> Result<()> {
        if self.is_replayed(call.thread) {
            let prepared = self.replay_served_call(call);
            return self.end_replay_if_refused(prepared);
        }
        if self.is_recorded(call.thread) {
            self.record_served_call(call);
        }
        Ok(())
    }

    /// Records or compares the result of such a call.
    pub fn after_kernel_call(&mut self, call: &Call, result: i64) {
        if let Some(skipping) = state_of(self)
            && skipping.tape.has(call.thread)
        {
            skipping.tape.pass_result(call.number, result);
        }
    }

    /// Takes a new thread, which is on the tape if the thread that has created it is.
    pub fn add_to_tape(&mut self, parent: Tracee, child: Tracee) -> Result<()> {
        let [parent_process, process] = [parent, child].map(|id| self.threads[&id].process);
        let Some(skipping) = state_in(&mut self.skipping).filter(|it| it.tape.has(parent)) else {
            return Ok(());
        };
        skipping.tape.set_member(child, true);
        skipping.processes.insert(process);
        skipping.recorder.shared.inherit(parent_process, process);
        if skipping.tape.is_replay {
            // The parent had blocked all signals for the call.
            child.block_signals(parent.blocked_signals()?)?;
        }
        Ok(())
    }

    /// Takes a process that has just loaded a program. aftermath's own programs are never on the
    /// tape, because they read the plan of their run.
    pub fn add_program_to_tape(&mut self, id: Tracee) {
        let process = &self.processes[&id];
        let Some(skipping) = state_in(&mut self.skipping).filter(|it| it.tape.is_running()) else {
            return;
        };
        let identity = |path: String| fs::metadata(path).map(|it| (it.dev(), it.ino())).ok();
        let is_member = matches!(process.origin, Origin::Program | Origin::Script)
            && process.host.is_some_and(|host| skipping.hosts.contains(&host))
            && identity(id.file("exe")) != identity("/proc/self/exe".to_string());
        skipping.tape.set_member(id, is_member);
        if is_member {
            skipping.processes.insert(id);
            skipping.replayer.note_unfinished_call(id);
            skipping.tape.pass_program(id);
        } else {
            skipping.processes.remove(&id);
        }
    }

    /// Takes a thread that has ended.
    pub fn remove_from_tape(&mut self, id: Tracee) {
        if let Some(skipping) = state_of(self) {
            skipping.tape.set_member(id, false);
        }
    }

    /// Saves or loads the state of the programs, which run as always from now on.
    pub fn end_start(&mut self) {
        let Some(tape) = state_of(self).map(|it| Rc::clone(&it.tape)) else { return };
        if !tape.is_running() {
            return;
        }
        set_memory_proxy(None);
        let ended = if tape.is_replay { self.load_end_state() } else { self.save_end_state() };
        match ended {
            Ok(cost) => self.skipping().cost = Some(cost),
            Err(failure) => tape.fail(&describe(failure)),
        }
        tape.stop();
    }

    pub fn is_recorded(&self, id: Tracee) -> bool {
        state_of(self).is_some_and(|it| !it.tape.is_replay && it.tape.has(id))
    }

    fn is_replayed(&self, id: Tracee) -> bool {
        state_of(self).is_some_and(|it| it.tape.is_replay && it.tape.has(id))
    }

    fn skipping(&mut self) -> &mut Skipping {
        state_in(&mut self.skipping).expect("only a run with a tape has threads on it")
    }

    fn end_replay_if_refused<T>(&mut self, result: Result<T>) -> Result<T> {
        match result {
            Ok(_) | Err(Failure::Gone) => result,
            Err(failure) => {
                let why = describe(failure);
                self.skipping().tape.fail(&why);
                Err(Failure::Refused(why))
            }
        }
    }
}

fn describe(failure: Failure) -> String {
    match failure {
        Failure::Refused(why) => why,
        Failure::Errno(number) => {
            format!("a process cannot be traced ({})", std::io::Error::from_raw_os_error(number))
        }
        Failure::Gone => "a process has ended unexpectedly".to_string(),
    }
}

/// Ends a recording or a replay, for this reason.
fn give_up<T>(why: impl Into<String>) -> Result<T> {
    Err(Failure::Refused(why.into()))
}
