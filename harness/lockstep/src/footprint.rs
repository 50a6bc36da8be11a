//! Tells the supervisor which files the programs use, so that a finding can be sent with them, and
//! a sweep can tell whether they have changed.
//!
//! Most calls that only look at a file go to the kernel without a stop. A run that lists its files
//! stops them too. Such an extra stop reaches no handler, so the run stays the same.

use crate::call::Call;
use crate::filter::FILTER;
use crate::points::path_at;
use crate::thread::Origin;
use crate::world::World;
use aftermath_core::finding::Access;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::{Filter, Tracee};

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
    allowed.retain(|number| !takes_path(*number));
    let mut allowed_unless = FILTER.allowed_unless.to_vec();
    allowed_unless.retain(|(number, ..)| !takes_path(*number));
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
        let makes_link = [SYS_symlink, SYS_symlinkat].contains(&call.number);
        if !takes_path(call.number) && !makes_link {
            return false;
        }
        let origin = self.processes[&call.process].origin;
        let is_tested = matches!(origin, Origin::Program | Origin::Script);
        if makes_link {
            if is_tested && let Some(target) = path_at(&call, AT_FDCWD, 0) {
                self.supervisor.link_to(call.host, target);
            }
            return false;
        }
        if is_tested {
            let is_by_name = BY_NAME.contains(&call.number);
            let index = usize::from(!is_by_name);
            let folder = if is_by_name { AT_FDCWD } else { call.int(0) };
            if let Some(path) = path_at(&call, folder, index) {
                self.supervisor.use_file(call.host, path, access(&call));
            }
            // The kernel loads the interpreter of a script without a call that names it.
            if let Ok(program) = std::fs::read_link(id.file("exe")) {
                self.supervisor.use_file(call.host, program, Access::Read);
            }
        }
        usually_passes(&call)
    }

    /// Whether a thread has stopped at a call only because files are listed.
    pub fn is_only_listed(&self, id: Tracee) -> bool {
        self.supervisor.watches_files() && {
            let call = self.call_of(id);
            takes_path(call.number) && usually_passes(&call)
        }
    }
}

fn takes_path(number: c_long) -> bool {
    BY_NAME.contains(&number) || IN_FOLDER.contains(&number)
}

fn access(call: &Call) -> Access {
    let flags = match call.number {
        SYS_execve | SYS_execveat => return Access::Executed,
        SYS_open => call.int(1),
        SYS_openat => call.int(2),
        _ => return Access::Looked,
    };
    let gets_no_data = flags & (O_PATH | O_TRUNC) != 0 || flags & O_ACCMODE == O_WRONLY;
    if gets_no_data { Access::Looked } else { Access::Read }
}

/// Whether the filter of an ordinary run lets this call go to the kernel without a stop.
fn usually_passes(call: &Call) -> bool {
    let rule = FILTER.allowed_unless.iter().find(|(number, ..)| *number == call.number);
    match rule {
        Some(&(_, index, BPF_JSET, bits)) => call.int(index as usize) & bits == 0,
        Some(&(_, index, _, value)) => call.int(index as usize) != value,
        None => FILTER.allowed.contains(&call.number),
    }
}
