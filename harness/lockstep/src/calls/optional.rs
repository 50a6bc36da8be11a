//! What a program asks for that is not simulated, and that it must be able to do without.
//!
//! Kernels differ in their age and in how they were built, so programs try such a feature and fall
//! back on another. They get the error of a kernel that lacks it, and the result says so, because
//! the code that uses the feature was not tested.

use crate::call::{Call, Result, fail, refuse};
use crate::filter::describe;
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;

/// The calls from this number on came with Linux 5.1 or later.
const FIRST_RECENT_CALL: c_long = SYS_pidfd_send_signal;

/// The older calls that a kernel can be built without, or that Linux has removed.
#[rustfmt::skip]
const OPTIONAL_CALLS: &[c_long] = &[
    SYS_io_setup, SYS_io_destroy, SYS_io_submit, SYS_io_cancel, SYS_io_getevents, SYS_io_pgetevents,
    SYS_mq_open, SYS_mq_unlink, SYS_mq_timedsend, SYS_mq_timedreceive, SYS_mq_notify,
    SYS_mq_getsetattr, SYS_seccomp, SYS_bpf, SYS_kcmp, SYS_keyctl, SYS_add_key, SYS_request_key,
    SYS_fanotify_init, SYS_fanotify_mark, SYS_name_to_handle_at, SYS_open_by_handle_at,
    SYS_process_vm_readv, SYS_process_vm_writev, SYS_move_pages, SYS_migrate_pages,
    SYS_remap_file_pages, SYS_quotactl, SYS_syslog, SYS_acct, SYS_modify_ldt, SYS_sysfs, SYS_uselib,
    SYS__sysctl, SYS_lookup_dcookie,
];

impl World {
    /// Answers a call that has no handler.
    pub(super) fn answer_unknown(&mut self, call: &Call) -> Result {
        match call.number {
            // A host has no right to set the clock, in real time either.
            SYS_settimeofday | SYS_clock_settime => fail(EPERM),
            number if number >= FIRST_RECENT_CALL || OPTIONAL_CALLS.contains(&number) => {
                self.lack(call, &describe(number), ENOSYS)
            }
            number => refuse(&describe(number)),
        }
    }

    /// Lets a call fail with the `error` of a kernel that lacks `what`, and notes that.
    pub(super) fn lack(&mut self, call: &Call, what: &str, error: c_int) -> Result {
        self.notes.add_lacking(call, what);
        fail(error)
    }
}
