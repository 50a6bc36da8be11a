//! Makes `rdtsc` and `rdtscp` fault, and answers them in the handler of SIGSEGV.
//!
//! Only Rust code gets the virtual counter. The vDSO needs the real one for the threads outside the
//! run, and cryptographic libraries in C abort if they find no jitter in it.

use crate::Refusal;
use crate::system::clock::{self, Source};
use crate::system::{find, gate, globals, images, table};
use libc::{REG_RAX, REG_RCX, REG_RDX, REG_RIP, c_int, c_void, siginfo_t, ucontext_t};
use std::ffi::CStr;
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

const RDTSC: &[u8] = &[0x0f, 0x31];
const RDTSCP: &[u8] = &[0x0f, 0x01, 0xf9];

/// The handler of real faults. A stack overflow does not reach it, because ours needs the stack.
static PREVIOUS: OnceLock<libc::sigaction> = OnceLock::new();

/// Set if a read of the counter must fail the run.
static REFUSAL: OnceLock<Refusal> = OnceLock::new();

/// The addresses of the program, as opposed to its shared libraries.
static PROGRAM_MEMORY: OnceLock<Range<usize>> = OnceLock::new();

/// Traps the counter in this thread and in those that it starts. Returns false if Linux cannot.
pub(super) fn install(refusal: Option<Refusal>) -> bool {
    if let Some(refusal) = refusal {
        REFUSAL.get_or_init(|| refusal);
    }
    // The handler must not be the first to read the symbols, since that allocates.
    globals::program();
    PROGRAM_MEMORY.get_or_init(|| images::loaded()[0].extent());
    // SAFETY: all zeros is a valid `sigaction`, `handle` has the signature of SA_SIGINFO, and the
    // replacements take the six arguments of `posix_spawn`.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        let mut previous = action;
        action.sa_sigaction = handle as *const () as usize;
        // The handler may switch threads, so it cannot use the one alternate stack.
        action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
        if libc::sigaction(libc::SIGSEGV, &action, &mut previous) != 0 {
            return false;
        }
        PREVIOUS.get_or_init(|| previous);
        // Another program would inherit the trap without its handler.
        libc::pthread_atfork(None, None, Some(stop_trapping));
        table::replace(&[
            (SPAWN[0], spawn::<0> as *const c_void),
            (SPAWN[1], spawn::<1> as *const c_void),
        ]);
    }
    set_mode(libc::PR_TSC_SIGSEGV)
}

fn set_mode(mode: c_int) -> bool {
    let args = [libc::PR_SET_TSC as usize, mode as usize, 0, 0, 0, 0];
    // SAFETY: the call takes no pointer.
    unsafe { gate::real(libc::SYS_prctl, args) == 0 }
}

extern "C" fn stop_trapping() {
    set_mode(libc::PR_TSC_ENABLE);
}

fn without_trap<T>(work: impl FnOnce() -> T) -> T {
    stop_trapping();
    let result = work();
    set_mode(libc::PR_TSC_SIGSEGV);
    result
}

const SPAWN: [&CStr; 2] = [c"posix_spawn", c"posix_spawnp"];

unsafe extern "C" fn spawn<const INDEX: usize>(
    pid: usize,
    path: usize,
    actions: usize,
    attributes: usize,
    arguments: usize,
    environment: usize,
) -> c_int {
    type Spawn = unsafe extern "C" fn(usize, usize, usize, usize, usize, usize) -> c_int;
    // SAFETY: libc's function takes six pointers, which are those of the caller.
    without_trap(|| unsafe {
        find::<Spawn>(SPAWN[INDEX])(pid, path, actions, attributes, arguments, environment)
    })
}

unsafe extern "C" fn handle(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: the kernel passes the signal's details and the interrupted thread's registers. With
    // SI_KERNEL it has fetched the instruction, which is compared no further than it matches.
    unsafe {
        let registers = &mut (*context.cast::<ucontext_t>()).uc_mcontext.gregs;
        let address = registers[REG_RIP as usize] as usize;
        let is_at_address =
            |code: &&[u8]| (address..).zip(*code).all(|(at, byte)| *(at as *const u8) == *byte);
        let is_privileged = (*info).si_code == libc::SI_KERNEL;
        let instruction = is_privileged.then(|| [RDTSC, RDTSCP].into_iter().find(is_at_address));
        let Some(instruction) = instruction.flatten() else {
            // The instruction faults again, and then reaches the previous handler.
            let previous = PREVIOUS.get().expect("it is set before the first trap");
            libc::sigaction(signal, previous, std::ptr::null_mut());
            return;
        };
        let errno = *libc::__errno_location();
        let count = read(address);
        registers[REG_RAX as usize] = (count & 0xffff_ffff) as i64;
        registers[REG_RDX as usize] = (count >> 32) as i64;
        if instruction == RDTSCP {
            // This is the number of the processor.
            registers[REG_RCX as usize] = 0;
        }
        registers[REG_RIP as usize] += instruction.len() as i64;
        *libc::__errno_location() = errno;
    }
}

/// The counter for the instruction at this address.
fn read(address: usize) -> u64 {
    if gate::is_in_run() && is_rust(address) {
        match REFUSAL.get() {
            Some(refusal) => gate::refuse(refusal.what, refusal.hint),
            None => return clock::read(libc::CLOCK_MONOTONIC, Source::Counter).as_nanos() as u64,
        }
    }
    // SAFETY: every x86_64 processor has the instruction.
    without_trap(|| unsafe { std::arch::x86_64::_rdtsc() })
}

/// Whether this address is in Rust code. Without symbols, all of the program counts as Rust.
fn is_rust(address: usize) -> bool {
    // A search of the symbols is slow, and an allocator may be the reader. So answers are kept in
    // fixed slots, each with an address and the answer in the lowest bit.
    static ANSWERS: [AtomicUsize; 251] = [const { AtomicUsize::new(0) }; 251];
    let slot = &ANSWERS[address % ANSWERS.len()];
    if slot.load(Relaxed) >> 1 != address {
        let is_rust = match globals::program() {
            Some(program) => program
                .symbols
                .functions()
                .find(|function| function.memory.contains(&address))
                .is_some_and(|function| function.path().next().is_some()),
            None => PROGRAM_MEMORY.get().is_some_and(|memory| memory.contains(&address)),
        };
        slot.store(address << 1 | usize::from(is_rust), Relaxed);
    }
    slot.load(Relaxed) & 1 == 1
}
