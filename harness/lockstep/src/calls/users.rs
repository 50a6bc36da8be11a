//! The calls about the user and the group of a process. They stop only in a container whose image
//! starts as root.
//!
//! A host has one real user, so no change can happen. But an entrypoint that has become another user
//! asks who it is, a database compares that with the owner of its folder, and Celery checks that it
//! cannot become root again. So the tracer keeps the ids that each process believes to have.

use crate::call::{Call, Outcome, Result, fail};
use crate::thread::Ids;
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;

const REAL: usize = 0;
const EFFECTIVE: usize = 1;
const SAVED: usize = 2;

/// As an argument, it leaves an id as it is.
const UNCHANGED: u32 = u32::MAX;

impl World {
    /// Tells the ids that a process has set, or else its real ones.
    ///
    /// ```c
    /// uid_t getuid(void);
    /// uid_t geteuid(void);
    /// int getresuid(uid_t *ruid, uid_t *euid, uid_t *suid);
    /// ```
    ///
    /// The calls for groups have the same forms.
    pub(super) fn sys_getuid(&mut self, call: &Call) -> Result {
        let Some(Ids { user, group, .. }) = self.process(call.process).ids else {
            return Ok(Outcome::Pass);
        };
        let is_of_user = matches!(call.number, SYS_getuid | SYS_geteuid | SYS_getresuid);
        let ids = if is_of_user { user } else { group };
        let result = match call.number {
            SYS_getuid | SYS_getgid => ids[REAL],
            SYS_geteuid | SYS_getegid => ids[EFFECTIVE],
            _ => {
                for (index, id) in ids.into_iter().enumerate() {
                    call.write_int(call.pointer(index), id as i32)?;
                }
                0
            }
        };
        Ok(Outcome::Unscheduled(result.into()))
    }

    /// Changes the ids of a process. It may choose any user until it has none that is root, and
    /// afterwards only among its own. It may always choose its group, because `setpriv` does that last,
    /// with capabilities that are not simulated.
    ///
    /// ```c
    /// int setuid(uid_t uid);
    /// int setreuid(uid_t ruid, uid_t euid);
    /// int setresuid(uid_t ruid, uid_t euid, uid_t suid);
    /// ```
    ///
    /// The calls for groups have the same forms.
    pub(super) fn sys_setuid(&mut self, call: &Call) -> Result {
        let mut ids = match self.process(call.process).ids {
            Some(ids) => ids,
            None => real_ids(call)?,
        };
        if matches!(call.number, SYS_setgid | SYS_setregid | SYS_setresgid) {
            ids.group = changed(ids.group, call);
        } else {
            let user = changed(ids.user, call);
            if !ids.is_privileged && user.iter().any(|id| !ids.user.contains(id)) {
                return fail(EPERM);
            }
            // A node may start as the owner of its data, which then stands in for root.
            ids.is_privileged &= user.contains(&0) || user[REAL] != user[EFFECTIVE];
            ids.user = user;
        }
        self.process(call.process).ids = Some(ids);
        Ok(Outcome::Unscheduled(0))
    }

    /// Lets a process that has changed its ids seem to own a file. The struct that describes the file has
    /// the user at the address `at`, and the group after it.
    pub(super) fn show_owner(&self, call: &Call, at: u64) -> Result<()> {
        let Some(ids) = self.processes[&call.process].ids else { return Ok(()) };
        let owner = [ids.user, ids.group].map(|ids| ids[EFFECTIVE].to_ne_bytes());
        Ok(call.thread.write_bytes(at, owner.as_flattened())?)
    }
}

/// The real, the effective and the saved id after a call.
fn changed(old: [u32; 3], call: &Call) -> [u32; 3] {
    let wanted = match call.number {
        SYS_setuid | SYS_setgid => [call.uint(0); 3],
        SYS_setresuid | SYS_setresgid => [REAL, EFFECTIVE, SAVED].map(|index| call.uint(index)),
        _ => [call.uint(REAL), call.uint(EFFECTIVE), UNCHANGED],
    };
    let mut new = old;
    for (id, wanted) in new.iter_mut().zip(wanted).filter(|(_, wanted)| *wanted != UNCHANGED) {
        *id = wanted;
    }
    let is_pair = matches!(call.number, SYS_setreuid | SYS_setregid);
    if is_pair && (wanted[REAL] != UNCHANGED || new[EFFECTIVE] != old[REAL]) {
        new[SAVED] = new[EFFECTIVE];
    }
    new
}

/// The ids of a process that has changed none. Its user namespace has only one of each.
fn real_ids(call: &Call) -> Result<Ids> {
    let only_id = |file: &str| -> Result<[u32; 3]> {
        let map = std::fs::read_to_string(call.thread.file(file))?;
        Ok([map.split_whitespace().next().and_then(|id| id.parse().ok()).unwrap_or(0); 3])
    };
    Ok(Ids { user: only_id("uid_map")?, group: only_id("gid_map")?, is_privileged: true })
}
