//! What the caller of a run gives and gets.

use crate::delay::{Delay, StallOrder};
use crate::inspector::Inspector;
use crate::tap::Transfer;
use aftermath_core::computing::Usage;
use aftermath_core::dependencies::MachineChange;
use aftermath_core::finding::Access;
use aftermath_core::points::FileChange;
use aftermath_core::start::StartCost;
use aftermath_interpose::trace::{Begun, Clock, Cut, Edit, SyncCall};
use aftermath_service::network::Network;
use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

/// A machine on a /24 network. Hosts are numbered in the order in which they are given.
pub struct Host {
    pub name: String,
    pub address: Ipv4Addr,
}

/// A process of a host, other than its agent.
pub struct HostProcess {
    pub host: usize,
    pub id: i32,
    /// Whether it belongs to a probe or an operator's command.
    pub is_script: bool,
}

/// Injects faults. It runs outside virtual time, while all threads stand still.
pub trait Supervisor {
    /// Takes a message that a process of this host has passed to `trace::ask`.
    fn answer(
        &mut self,
        host: Option<usize>,
        now_ns: i64,
        message: &[u8],
        network: &mut Network,
    ) -> io::Result<Answer>;

    /// Whether it wants to be told of points. The answer must not change during a run.
    fn watches_points(&self) -> bool;

    /// Whether the log lines that programs write now are among those points.
    fn watches_logs(&self) -> bool;

    /// Whether the point of a write to a file says which bytes it has written.
    fn watches_extents(&self) -> bool;

    /// Takes something that the program of a host has just done.
    fn pass_point(&mut self, host: usize, now_ns: i64, event: Event) -> Reaction;

    /// Whether it wants to know if the program of that host handles SIGTERM now.
    fn asks_for_sigterm(&mut self) -> bool;

    /// Learns that the program of a host does.
    fn note_sigterm_handler(&mut self, host: usize);

    /// Learns of a call that may change lasting data and is no point, if it watches files.
    fn note_side_effect(&mut self, host: usize);

    /// Whether it wants to know if a host has now mapped a file for writing.
    fn asks_for_mappings(&self, host: usize) -> bool;

    /// Takes the answer.
    fn note_mappings(&mut self, host: usize, has_any: bool);

    /// What is to happen to the call whose points it has just been shown.
    fn take_delays(&mut self) -> Vec<Delay>;

    /// Whether it wants to be told of the files that programs use. The answer must not change.
    fn watches_files(&self) -> bool;

    /// Takes an absolute path that a program or a script has named, as its host sees it.
    fn use_file(&mut self, host: Option<usize>, path: PathBuf, access: Access);

    /// Takes such a path that is to be changed.
    fn change_file(&mut self, host: Option<usize>, path: PathBuf, change: MachineChange);

    /// Takes a call that is about to change a file by its name, from a process whose files are under
    /// `root`. It is told of each rename, and of the other calls only if it watches files.
    fn edit_file(&mut self, host: usize, root: &Path, edit: &Edit);

    /// Learns whether a host could connect to the Unix socket at an absolute path.
    fn note_unix_connection(&mut self, path: PathBuf, is_connected: bool);

    /// Learns that a host gives a file a date of its own choice.
    fn note_given_date(&mut self, host: usize);

    /// Takes the target of a symbolic link that a program or a script makes.
    fn link_to(&mut self, host: Option<usize>, target: PathBuf);

    /// Learns that the socket with this number is gone.
    fn forget_socket(&mut self, socket: u64);

    /// Takes the start of a sync of a process whose files are under `root`.
    fn begin_sync(&mut self, host: usize, root: &Path, sync: &SyncCall) -> io::Result<Begun>;

    /// Takes the end of the sync with this [`Begun::ticket`], just before its call returns.
    fn end_sync(&mut self, host: usize, ticket: u64) -> io::Result<()>;

    /// Takes a call that has set the length of a file.
    fn note_cut(&mut self, host: usize, cut: &Cut) -> io::Result<()>;

    /// Takes the file whose write was the last call of a host before a halt.
    fn note_last_write(&mut self, host: usize, file: &Path);

    /// Set in a run that asks its programs for their stacks.
    fn inspector(&mut self) -> Option<&mut dyn Inspector>;

    /// The time at which the run is to stop for good, once that is known.
    fn stop_ns(&self) -> Option<i64>;

    /// Whether the start of the programs is to be recorded or replayed. It is asked once.
    fn start_order(&mut self) -> Option<StartOrder>;

    /// How much later than usual the clocks start.
    fn start_offset_ns(&self) -> i64;

    /// Takes the processes of the hosts when that time has come. They are stopped and no longer
    /// traced.
    fn stay_stopped(&mut self, processes: io::Result<Vec<HostProcess>>) -> !;
}

/// What a run is to do with the start of its programs.
pub struct StartOrder {
    /// A run that records needs an empty file.
    pub file: File,
    pub is_replay: bool,
    /// The hosts whose programs are recorded.
    pub hosts: BTreeSet<usize>,
    /// A real date, in ns, before which no file of this run existed.
    pub files_since_ns: i64,
}

/// What has become of a [`StartOrder`]: the cost of the recorded start, or why it has failed.
pub type StartOutcome = Result<StartCost, String>;

/// The syncs that the supervisor has begun for a blocked call.
#[derive(Clone)]
pub struct Syncing {
    pub syncs: Vec<Begun>,
    pub takes_ns: i64,
    /// The result of the call, unless a sync fails.
    pub result: i64,
}

/// The effect of a message.
pub enum Answer {
    Number(u64),
    /// The caller belongs to this host from now on, with all that it starts.
    Enter(usize),
    /// The programs have started. The call takes no virtual time, and ends no turn.
    EndStart,
    /// The caller's host gets this clock.
    SetClock(Clock),
    /// The caller waits until the run has an [`Ending::refusal`].
    AwaitRefusal,
    /// The caller waits until a host is halted, and its message is then passed again.
    AwaitHalt,
    /// This host goes on after a halt.
    Resume(usize),
    /// The caller gets the answer to this order.
    Stall(StallOrder),
    /// The caller gets the lowest id above `after` of a process of this host, or else 0.
    NextProcess {
        host: usize,
        after: u32,
    },
    /// This host only reads files from now on, so its turns no longer count as activity.
    Observer(usize),
    /// The caller gets a count that grows whenever a fault or this host may have changed a file.
    /// Without a host, it grows for any. The caller waits for as long as the count is the known one.
    Activity {
        host: Option<usize>,
        known: Option<u64>,
    },
}

/// Something that a program has done, and that others can see or that it has learnt from them.
pub enum Event {
    Transfer {
        transfer: Transfer,
        /// Whether [`Reaction::ResetAndHalt`] can still keep these bytes from the program.
        can_be_lost: bool,
    },
    File {
        change: FileChange,
        /// The path as the host sees it; `None` for a sync of many files.
        path: Option<PathBuf>,
        /// Set for a write if the supervisor watches extents.
        extent: Option<Extent>,
        /// The id of the thread, below whose root the path lies.
        thread: i32,
    },
    /// It has written these bytes to the log of its host.
    Log(Vec<u8>),
}

/// The part of a file that one call has written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Extent {
    pub start: u64,
    /// The offset after its last byte.
    pub end: u64,
    /// The length that the file had before the call.
    pub earlier_length: u64,
}

/// What becomes of a program after an [`Event`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Reaction {
    GoOn,
    /// Its processes stand still until [`Answer::Resume`]. They can be killed meanwhile.
    Halt,
    /// It halts too. Its call fails with `ECONNRESET` in place of the bytes that it has received,
    /// and the peer gets a reset.
    ResetAndHalt,
    /// It halts too. The bytes that it has sent never leave, and both ends get a reset.
    DropAndHalt,
}

#[derive(Default)]
pub struct Ending {
    /// Of all scheduled calls, with their threads, results and times, and of all packets.
    pub hash: u64,
    /// The number of scheduled calls.
    pub calls: u64,
    /// The first thing that could not be simulated: "`etcd` on n1 used …".
    pub refusal: Option<String>,
    /// What the reader of the result should know: "`mariadbd` ran as on a kernel without …".
    pub notes: Vec<String>,
    /// Whether the command has exited with status 0.
    pub has_succeeded: bool,
    /// Its samples have the times of the simulator, and the numbers of hosts.
    pub usage: Usage,
    /// Set if there was a [`StartOrder`]. If a replay has failed, the rest means nothing.
    pub start: Option<StartOutcome>,
}
