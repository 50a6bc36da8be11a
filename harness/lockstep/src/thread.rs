//! What the tracer knows of a thread and of a process.

use crate::accounts::{ProcessMeter, ThreadMeter};
use crate::file::File;
use crate::pace::Pace;
use crate::supervisor::Syncing;
use crate::time::Deadline;
use crate::watchers::lock;
use aftermath_interpose::trace::step::{Registers, Stop, Tracee};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::task::{Wake, Waker};

/// The threads that may be able to go on.
pub type Ready = Arc<Mutex<BTreeSet<Tracee>>>;

pub struct Thread {
    pub process: Tracee,
    /// At its last stop, or as it will go on.
    pub registers: Registers,
    /// Whether the kernel has yet to make its call.
    pub is_at_entry: bool,
    pub is_blocked: bool,
    pub wait: Wait,
    pub waker: Waker,
    /// When it is woken at the latest.
    pub alarm: Option<i64>,
    /// The child of its `vfork`, until that gives the memory back.
    pub lent_to: Option<Tracee>,
    /// Signals for this very thread.
    pub pending: u64,
    /// Its calls since it last waited or moved data.
    pub idle_calls: i64,
    /// When it last finished a scheduled call.
    pub last_call_ns: i64,
    /// The transactions that it has begun under a lock of a file since it last sent or received.
    pub transactions_in_a_row: u32,
    /// Its unscheduled calls since the last other call that stopped.
    pub unscheduled_calls: u32,
    /// Set while it has not taken a signal from the watchdog, to the most instructions of a round
    /// that the look at its loop should find.
    pub interruption: Option<usize>,
    /// Set while it is parked in a loop.
    pub spin: Option<Spin>,
    pub pace: Pace,
    pub meter: ThreadMeter,
    /// The real core to which it is bound.
    pub core: Option<usize>,
    /// Its `stat` in /proc, once that has been needed.
    pub stat_file: Option<std::fs::File>,
}

/// A loop in which a thread waits for another without a system call.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Spin {
    /// The length of one round.
    pub instructions: usize,
    /// How long the thread is parked before its next turn.
    pub pause_ns: i64,
}

/// How single-stepping has left a thread.
pub enum Stepped {
    /// It spins, and its turn has ended.
    Parked,
    /// It is not known to spin, and may run at full speed.
    Free,
    /// It has stopped for another reason than a step, and that stop is yet to be handled.
    Stopped(Stop),
}

/// What is kept between the attempts of one call.
#[derive(Default)]
pub struct Wait {
    pub deadline: Option<Deadline>,
    /// The object of the call, which stays open for it.
    pub file: Option<Arc<File>>,
    /// The bytes that it has moved.
    pub moved: usize,
    /// The address of the signal mask that holds during the call, or 0.
    pub mask_at: u64,
    /// Where an interrupted call reports the time that was left, and in which unit.
    pub left_at: Option<(u64, i64)>,
    pub syncing: Option<Syncing>,
    pub futex: Option<Futex>,
    /// The descriptor of the file that it has created or changed.
    pub changed_fd: Option<i32>,
    /// The length of that file before a write, if the supervisor watches extents.
    pub earlier_length: Option<u64>,
}

#[derive(Clone, Copy)]
pub struct Futex {
    pub address: u64,
    pub value: i32,
    pub bits: i32,
    pub is_private: bool,
    /// Waiters are woken in this order.
    pub serial: u64,
    pub is_woken: bool,
}

struct Wakeup(Tracee, Ready);

impl Wake for Wakeup {
    fn wake(self: Arc<Self>) {
        lock(&self.1).insert(self.0);
    }
}

impl Thread {
    pub fn new(id: Tracee, process: Tracee, registers: Registers, ready: &Ready) -> Thread {
        Thread {
            process,
            registers,
            is_at_entry: false,
            is_blocked: false,
            wait: Wait::default(),
            waker: Arc::new(Wakeup(id, Arc::clone(ready))).into(),
            alarm: None,
            lent_to: None,
            pending: 0,
            idle_calls: 0,
            last_call_ns: 0,
            transactions_in_a_row: 0,
            unscheduled_calls: 0,
            interruption: None,
            spin: None,
            pace: Pace::default(),
            meter: ThreadMeter::default(),
            core: None,
            stat_file: None,
        }
    }
}

/// Why a process runs.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub enum Origin {
    /// It is the controller, or belongs to no host yet.
    #[default]
    Controller,
    /// It is the first process of a host.
    Agent,
    /// It descends from the main thread of an agent, which starts the program under test.
    Program,
    /// It descends from another thread of an agent, as probes and an operator's commands do.
    Script,
}

impl Origin {
    /// The origin of a process that a thread of a process of this origin starts.
    pub fn of_child(self, is_of_main_thread: bool) -> Origin {
        match self {
            Origin::Agent if is_of_main_thread => Origin::Program,
            Origin::Agent => Origin::Script,
            Origin::Controller | Origin::Program | Origin::Script => self,
        }
    }
}

/// Where a process stands towards the container of its host, which has a PID namespace of its own.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub enum Containment {
    #[default]
    Outside,
    /// It is a copy of the agent that only waits for its child, which joins or begins the container.
    Relay {
        joins: bool,
    },
    /// It is process 1, which the kernel spares each signal that it does not handle.
    First,
    Inside,
}

impl Containment {
    pub fn of_child(self) -> Containment {
        match self {
            Containment::Outside => Containment::Outside,
            Containment::Relay { joins: false } => Containment::First,
            Containment::Relay { joins: true } | Containment::First | Containment::Inside => {
                Containment::Inside
            }
        }
    }
}

/// The real, the effective and the saved ids that a process believes to have.
#[derive(Clone, Copy)]
pub struct Ids {
    pub user: [u32; 3],
    pub group: [u32; 3],
    /// Whether it may still become any user.
    pub is_privileged: bool,
}

#[derive(Default)]
pub struct Process {
    pub host: Option<usize>,
    pub origin: Origin,
    /// Whether it is an agent, or a copy of one that has loaded no other program.
    pub runs_agent_code: bool,
    pub containment: Containment,
    /// Set once it or an ancestor has changed its user or its group.
    pub ids: Option<Ids>,
    pub parent: Option<Tracee>,
    pub threads: BTreeSet<Tracee>,
    /// All simulated descriptors, and the real ones that it has used.
    pub files: BTreeMap<i32, Arc<File>>,
    /// Its threads that wait on a futex, by the address and the [`Futex::serial`]. The entry of a
    /// thread that was killed stays.
    pub futex_waits: BTreeMap<(u64, u64), Tracee>,
    /// Its threads that sleep beyond their deadlines, because all others wait.
    pub oversleepers: Vec<Tracee>,
    /// The numbers of its timers, by the ids that it knows them by.
    pub timers: BTreeMap<i32, u64>,
    /// Signals for any of its threads.
    pub pending: u64,
    pub fault_handler: Option<FaultHandler>,
    pub has_signalfd: bool,
    /// The thread that Linux would give those to, and that therefore runs first.
    pub signalled: Option<Tracee>,
    /// Whether SIGSTOP is pending. It is never delivered, and SIGCONT takes it back.
    pub is_paused: bool,
    /// Whether it stands still at a point, until the fault that waits for that point has started.
    pub is_halted: bool,
    /// Whether it has done something that is not simulated, and stands still for good.
    pub is_refused: bool,
    /// The virtual time that its calls have taken.
    pub cpu_ns: i64,
    pub meter: ProcessMeter,
}

/// The action of a process that catches SIGSEGV.
#[derive(Clone, Copy)]
pub struct FaultHandler {
    pub action: [u8; 32],
    /// Whether the kernel has removed it because of a read of the counter.
    pub is_lost: bool,
}

pub struct Timer {
    pub host: Option<usize>,
    /// Whether absolute times are those of the wall clock.
    pub is_wall: bool,
    pub next: Option<Deadline>,
    pub interval: i64,
    /// The expiries since its last signal.
    pub overruns: i64,
    pub expiry: Expiry,
}

pub enum Expiry {
    Counts(std::sync::Weak<crate::file::Level>),
    /// A signal of 0 is not sent.
    Signals {
        process: Tracee,
        thread: Option<Tracee>,
        signal: i32,
        id: i32,
        value: i64,
    },
}
