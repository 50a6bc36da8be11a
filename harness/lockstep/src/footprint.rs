//! Tells the supervisor which files the programs use, so that a finding can be sent with them, and
//! a sweep can tell whether they have changed.
//!
//! Most calls that only look at a file go to the kernel without a stop. A run that lists its files
//! stops them too. Such an extra stop reaches no handler, so the run stays the same.

use crate::call::Call;
use crate::filter::FILTER;
use crate::points::path_at;
use crate::side_effects::WITH_SIDE_EFFECTS;
use crate::thread::Origin;
use crate::world::World;
use aftermath_core::dependencies::MachineChange;
use aftermath_core::finding::Access;
use aftermath_interpose::trace::Edit;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::{Filter, Tracee};
use std::path::PathBuf;

/// The first process installs the filter, so this variable tells it that the run lists its files.
pub const LISTS_FILES: &str = "AFTERMATH_LISTS_FILES";

/// The calls whose first argument is a path.
const BY_NAME: [c_long; 7] =
    [SYS_open, SYS_stat, SYS_lstat, SYS_access, SYS_readlink, SYS_chdir, SYS_execve];

/// The calls whose first two arguments are a folder and a path in it.
const IN_FOLDER: [c_long; 7] = [
    SYS_openat,
    SYS_newfstatat,
    SYS_statx,
    SYS_faccessat,
    SYS_faccessat2,
    SYS_readlinkat,
    SYS_execveat,
];

/// The filter that the calling process must install.
pub fn filter() -> Filter {
    if std::env::var_os(LISTS_FILES).is_none() {
        return FILTER;
    }
    let mut allowed = FILTER.allowed.to_vec();
    allowed.retain(|number| !is_listed(*number));
    let mut allowed_unless = FILTER.allowed_unless.to_vec();
    allowed_unless.retain(|(number, ..)| !takes_path(*number));
    allowed_unless.push((SYS_mmap, 3, BPF_JSET, MAP_SHARED));
    Filter { allowed: allowed.leak(), allowed_unless: allowed_unless.leak(), ..FILTER }
}

impl World {
    /// Reports the path of the call that a thread has entered. Returns whether the thread has
    /// stopped only for this, and must be resumed as if it had not.
    pub fn report_file_use(&mut self, id: Tracee) -> bool {
        if !self.supervisor.watches_files() {
            return false;
        }
        let call = self.call_of(id);
        if self.is_tested(call.process) {
            self.report_paths(&call);
            if let Some(host) = call.host
                && WITH_SIDE_EFFECTS.contains(&call.number)
            {
                self.supervisor.note_side_effect(host);
            }
        }
        is_listed(call.number) && usually_passes(&call)
    }

    /// Reports what a process has just loaded. No call names the interpreter of a script.
    pub fn report_program(&mut self, process: Tracee) {
        if self.supervisor.watches_files()
            && self.is_tested(process)
            && let Ok(program) = std::fs::read_link(process.file("exe"))
        {
            self.supervisor.use_file(self.processes[&process].host, program, Access::Read);
        }
    }

    fn is_tested(&self, process: Tracee) -> bool {
        matches!(self.processes[&process].origin, Origin::Program | Origin::Script)
    }

    fn report_paths(&mut self, call: &Call) {
        if [SYS_symlink, SYS_symlinkat].contains(&call.number)
            && let Some(target) = path_at(call, AT_FDCWD, 0)
        {
            self.supervisor.link_to(call.host, target);
        }
        self.report_edits(call);
        if let Some((path, change)) = change_of_attributes(call) {
            self.supervisor.change_file(call.host, path, change);
        }
        if let Some(host) = call.host
            && sets_given_date(call)
        {
            self.supervisor.note_given_date(host);
        }
        if takes_path(call.number)
            && !is_fstat(call)
            && let Some(path) = first_path(call)
        {
            self.supervisor.use_file(call.host, path, access(call));
        }
    }

    /// Reports the files that a call is about to change by their names.
    pub fn report_edits(&mut self, call: &Call) {
        use MachineChange::{Append, MoveAway, Overwrite};
        for edit in Edit::enter(call.thread, call.number, call.args) {
            if let Some(host) = call.host {
                self.supervisor.edit_file(host, call.thread.file("root").as_ref(), &edit);
            }
            let supervisor = &mut self.supervisor;
            match edit {
                Edit::Contents { path, is_append: true } => {
                    supervisor.change_file(call.host, path, Append)
                }
                Edit::Contents { path, .. } | Edit::Name(path) => {
                    supervisor.change_file(call.host, path, Overwrite);
                }
                // It matters whether a folder that a task has made is still there.
                Edit::NewFolder(path) => supervisor.use_file(call.host, path, Access::Looked),
                Edit::Move { from, to } => {
                    supervisor.change_file(call.host, from, MoveAway);
                    supervisor.change_file(call.host, to, Overwrite);
                }
            }
        }
    }

    /// Whether a thread has stopped at a call only because files are listed.
    pub fn is_only_listed(&self, id: Tracee) -> bool {
        self.supervisor.watches_files() && self.stops_only_for_listing(&self.call_of(id))
    }

    /// The same for a call at which a thread has stopped.
    pub fn stops_only_for_listing(&self, call: &Call) -> bool {
        is_listed(call.number) && usually_passes(call)
    }
}

fn is_listed(number: c_long) -> bool {
    takes_path(number) || WITH_SIDE_EFFECTS.contains(&number)
}

fn takes_path(number: c_long) -> bool {
    BY_NAME.contains(&number) || IN_FOLDER.contains(&number)
}

fn first_path(call: &Call) -> Option<PathBuf> {
    if BY_NAME.contains(&call.number) {
        path_at(call, AT_FDCWD, 0)
    } else {
        path_at(call, call.int(0), 1)
    }
}

/// Whether a call asks about an open file, which was listed when it was opened.
fn is_fstat(call: &Call) -> bool {
    [SYS_newfstatat, SYS_statx].contains(&call.number)
        && call.int(0) != AT_FDCWD
        && call.read_bytes(call.pointer(1), 1).is_ok_and(|path| path == [0])
}

fn open_flags(call: &Call) -> Option<c_int> {
    match call.number {
        SYS_open => Some(call.int(1)),
        SYS_openat => Some(call.int(2)),
        _ => None,
    }
}

/// The file whose dates, mode or owner a call tries to set, if its path can be read.
fn change_of_attributes(call: &Call) -> Option<(PathBuf, MachineChange)> {
    use MachineChange::{Append, Mode};
    let by_name = |change| Some((path_at(call, AT_FDCWD, 0)?, change));
    let in_folder = |change| Some((path_at(call, call.int(0), 1)?, change));
    match call.number {
        SYS_utime | SYS_utimes => by_name(Append),
        SYS_futimesat | SYS_utimensat => in_folder(Append),
        SYS_chmod | SYS_chown | SYS_lchown => by_name(Mode),
        SYS_fchmodat | SYS_fchmodat2 | SYS_fchownat => in_folder(Mode),
        _ => None,
    }
}

/// Without a pointer to dates, these calls take the present one.
fn sets_given_date(call: &Call) -> bool {
    match call.number {
        SYS_utime | SYS_utimes => call.pointer(1) != 0,
        SYS_futimesat | SYS_utimensat => call.pointer(2) != 0,
        _ => false,
    }
}

fn access(call: &Call) -> Access {
    if [SYS_execve, SYS_execveat].contains(&call.number) {
        return Access::Executed;
    }
    let Some(flags) = open_flags(call) else { return Access::Looked };
    let gets_no_data = flags & (O_PATH | O_TRUNC) != 0
        || flags & (O_CREAT | O_EXCL) == O_CREAT | O_EXCL
        || flags & O_ACCMODE == O_WRONLY;
    if gets_no_data { Access::Looked } else { Access::Read }
}

/// Whether the filter of an ordinary run lets this call go to the kernel without a stop.
pub fn usually_passes(call: &Call) -> bool {
    let rule = FILTER.allowed_unless.iter().find(|(number, ..)| *number == call.number);
    match rule {
        Some(&(_, index, BPF_JSET, bits)) => call.int(index as usize) & bits == 0,
        Some(&(_, index, _, value)) => call.int(index as usize) != value,
        None => {
            let has_command = |(number, commands): &(c_long, &[c_long])| {
                *number == call.number && commands.contains(&call.uint(1).into())
            };
            FILTER.allowed.contains(&call.number) || FILTER.allowed_commands.iter().any(has_command)
        }
    }
}
