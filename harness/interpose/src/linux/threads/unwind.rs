//! The start of unwinding, which shows a panic even if the service has replaced the panic hook.

use super::scheduler;
use crate::system::find;
use libc::{c_int, c_void};
use std::ffi::CStr;

const RAISE: &CStr = c"_Unwind_RaiseException";

pub(super) fn wrapper() -> (&'static CStr, *const c_void) {
    (RAISE, raise as *const c_void)
}

unsafe extern "C-unwind" fn raise(exception: *mut c_void) -> c_int {
    scheduler().inspect(|scheduler| scheduler.unwinds());
    // SAFETY: the unwinder's function has this signature, and the caller keeps its promises.
    unsafe { find::<unsafe extern "C-unwind" fn(*mut c_void) -> c_int>(RAISE)(exception) }
}
