//! Offers the scheduler a switch of threads at a lock that is free.
//!
//! A free lock makes no system call, and an optimised build inlines its function. But the locks of
//! std, `parking_lot` and tokio all take it with the instruction `lock cmpxchg`. While locks are
//! watched, a breakpoint replaces the first byte of each such instruction. Its handler may block the
//! thread, and then performs the instruction. Other runs execute unchanged code.

mod callers;
mod instruction;

use super::scheduler;
use crate::system::{gate, globals, images};
use callers::Functions;
use instruction::{CompareExchange, LOCK};
use libc::{c_int, c_void, siginfo_t, ucontext_t};
use std::cell::Cell;
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering::Relaxed};

/// The instruction `int3`.
const BREAKPOINT: u8 = 0xcc;

/// Holds `None` if the program is stripped, or if its code cannot be changed.
static SITES: OnceLock<Option<Sites>> = OnceLock::new();

static IS_WATCHING: AtomicBool = AtomicBool::new(false);

thread_local! {
    /// Whether this thread is in the handler, whose own locks may have breakpoints too.
    static IS_HANDLING: Cell<bool> = const { Cell::new(false) };
}

/// The places at which the service may take a lock.
struct Sites {
    functions: Functions,
    /// In the order of their addresses.
    instructions: Vec<CompareExchange>,
}

/// Starts or stops calling [`Scheduler::preempt`](crate::threads::Scheduler::preempt). Does nothing
/// if the program is stripped, or if the system does not let it change its code.
pub fn watch_locks(is_on: bool) {
    if is_on == are_locks_watched() {
        return;
    }
    let Some(sites) = SITES.get_or_init(|| gate::unsimulated(prepare)) else { return };
    for instruction in &sites.instructions {
        // SAFETY: `prepare` has made the code writable, and either byte gives the same result.
        let first_byte = unsafe { AtomicU8::from_ptr(instruction.address as *mut u8) };
        first_byte.store(if is_on { BREAKPOINT } else { LOCK }, Relaxed);
    }
    IS_WATCHING.store(is_on, Relaxed);
}

/// Whether the breakpoints of [`watch_locks`] are in place.
pub fn are_locks_watched() -> bool {
    IS_WATCHING.load(Relaxed)
}

/// Finds the instructions, makes them writable, and installs the handler.
fn prepare() -> Option<Sites> {
    let functions = Functions::new(globals::program()?.symbols.functions());
    let mut instructions = Vec::new();
    for code in code_of_program() {
        // SAFETY: the loader has mapped this segment, and nothing changes it meanwhile.
        let bytes = unsafe { std::slice::from_raw_parts(code.start as *const u8, code.len()) };
        instructions.extend(instruction::find_all(bytes));
        make_writable(&code)?;
    }
    instructions.retain(|instruction| functions.may_lock_for_service(instruction.address));
    // SAFETY: all zeros is a valid `sigaction`, and `handle` has the signature of SA_SIGINFO.
    let is_installed = unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = handle as *const () as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
        libc::sigaction(libc::SIGTRAP, &action, std::ptr::null_mut()) == 0
    };
    is_installed.then_some(Sites { functions, instructions })
}

fn code_of_program() -> Vec<Range<usize>> {
    let program = &images::loaded()[0];
    let mut code = Vec::new();
    for segment in &program.segments {
        if segment.p_type == libc::PT_LOAD && segment.p_flags & libc::PF_X != 0 {
            let start = program.base + segment.p_vaddr as usize;
            code.push(start..start + segment.p_filesz as usize);
        }
    }
    code
}

fn make_writable(code: &Range<usize>) -> Option<()> {
    const PAGE: usize = 4096;
    let start = code.start / PAGE * PAGE;
    let access = libc::PROT_READ | libc::PROT_WRITE | libc::PROT_EXEC;
    let args = [start, code.end - start, access as usize, 0, 0, 0];
    // SAFETY: the pages stay readable and executable, and their mapping is private.
    (unsafe { gate::real(libc::SYS_mprotect, args) } == 0).then_some(())
}

unsafe extern "C" fn handle(_: c_int, _: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: the kernel passes the interrupted thread's registers.
    let registers = unsafe { &mut (*context.cast::<ucontext_t>()).uc_mcontext.gregs };
    let address = registers[libc::REG_RIP as usize] as usize - 1;
    let sites = SITES.get().and_then(Option::as_ref).expect("it is set before any breakpoint");
    let Ok(index) = sites.instructions.binary_search_by_key(&address, |site| site.address) else {
        // The program has a breakpoint of its own, for which the default is to end.
        std::process::abort();
    };
    if !IS_HANDLING.replace(true) {
        // SAFETY: every thread has its own errno.
        let errno = unsafe { *libc::__errno_location() };
        if let Some(scheduler) = scheduler()
            && scheduler.may_preempt()
            && sites.functions.is_lock_of_service(address)
        {
            scheduler.preempt();
        }
        // SAFETY: every thread has its own errno.
        unsafe { *libc::__errno_location() = errno };
        IS_HANDLING.set(false);
    }
    // SAFETY: the thread was about to execute this instruction with these registers.
    unsafe { sites.instructions[index].perform(registers) };
}
