//! The functions that answer in place of those of libc.

mod addresses;
mod children;
mod clock;
pub(crate) mod counter;
mod dispatch;
mod files;
mod filter;
mod gate;
pub(crate) mod globals;
mod images;
mod outside;
mod random;
pub(crate) mod signals;
mod sockets;
mod table;
mod threads;
mod trap;
mod unfiltered;
mod unsupported;
mod vdso;

pub use addresses::with_fixed_addresses;
pub use children::next_child;
pub use clock::{has_spun, set_now};
pub use gate::{refusal, unsimulated};
pub use outside::has_escaped;
pub use threads::preemption::{are_locks_watched, watch_locks};
pub use threads::{
    MainThread, Thread, blocking_call, end_program, halt, is_helper, run_exit_handlers,
    spawn_local, stuck_stack, suspend,
};

use libc::{c_char, c_int, c_void, clockid_t, timespec};
use std::ffi::CStr;
use std::mem::transmute_copy;
use std::sync::OnceLock;

/// Whether this crate replaces functions of the system here.
pub const REPLACES: bool = true;

/// The functions of libc for threads that have not called `begin`.
struct Libc {
    clock_gettime: unsafe extern "C" fn(clockid_t, *mut timespec) -> c_int,
    dlsym: unsafe extern "C" fn(*mut c_void, *const c_char) -> *mut c_void,
}

static LIBC: OnceLock<Libc> = OnceLock::new();

fn real() -> &'static Libc {
    LIBC.get().expect("set before the first function is replaced")
}

/// The function of libc that has this name.
///
/// # Safety
/// `F` must be a pointer to a function with its signature.
unsafe fn find<F>(name: &CStr) -> F {
    // SAFETY: the name ends with a zero, and the caller knows the type.
    unsafe {
        let found = libc::dlsym(libc::RTLD_DEFAULT, name.as_ptr());
        assert!(
            !found.is_null(),
            "no shared library has {name:?}. If this program is linked statically, build it with \
             AFTERMATH_NO_STILL=1"
        );
        transmute_copy::<*mut c_void, F>(&found)
    }
}

/// From here on, this thread draws random numbers from `seed`, and its clock stands still. Call it
/// first in a new thread: hash tables draw their keys once in each.
pub fn begin(seed: u64) {
    // SAFETY: the fields have the signatures that libc documents.
    LIBC.get_or_init(|| unsafe {
        Libc { clock_gettime: find(c"clock_gettime"), dlsym: find(c"dlsym") }
    });
    gate::DISPATCH.get_or_init(|| dispatch::syscall);
    let mut ours = dispatch::wrappers();
    ours.extend([
        (c"getrandom", GETRANDOM),
        (c"clock_gettime", clock_gettime as *const c_void),
        (c"gettimeofday", gettimeofday as *const c_void),
        (c"time", time as *const c_void),
        (c"dlsym", dlsym as *const c_void),
    ]);
    // SAFETY: each function takes and returns the same as the one that it replaces.
    unsafe { table::replace(&ours) };
    adopt(seed);
}

/// Sends the file system calls of this thread, and of those it starts, to `files`. This installs
/// the seccomp filter, which cannot be removed, so call it on a thread that ends with the run.
pub fn install_files(files: &'static dyn crate::files::Files) {
    let is_filtered = trap::install() && filter::install();
    files::install(files, is_filtered);
    if !is_filtered {
        // SAFETY: the functions that it asks for take at most six integers or pointers.
        unfiltered::install(|name| unsafe { find(name) });
    }
}

/// From here on, a thread outside the run cannot change a file or use the network, except in
/// [`unsimulated`]; see [`has_escaped`]. This holds for the whole process and for good, so call it
/// only in a process that ends with the run, and before [`install_files`].
pub fn guard_other_threads() {
    files::logs::find_all();
    gate::GUARD.get_or_init(|| outside::syscall);
    // Without seccomp, the guard still sees the calls that go through the GOT.
    if trap::install() {
        filter::install_everywhere(files::logs::any());
    }
}

/// Makes this thread part of the run, with random numbers from `seed`.
fn adopt(seed: u64) {
    threads::note_thread();
    gate::join_run();
    random::seed(seed);
}

const GETRANDOM: *const c_void = gate::thin::<{ libc::SYS_getrandom }, 3> as *const c_void;

unsafe extern "C" fn clock_gettime(clock: clockid_t, to: *mut timespec) -> c_int {
    if !gate::is_in_run() {
        // SAFETY: the caller keeps the promises of `clock_gettime`.
        return unsafe { (real().clock_gettime)(clock, to) };
    }
    let now = clock::read(clock, clock::Source::Clock);
    let time = timespec { tv_sec: now.as_secs() as i64, tv_nsec: now.subsec_nanos().into() };
    // SAFETY: the caller gives a place for the time.
    unsafe { to.write(time) };
    0
}

/// The wall clock of this thread: simulated in a run, otherwise real.
fn wall_clock() -> timespec {
    let mut now = timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: there is a place for the time.
    unsafe { clock_gettime(libc::CLOCK_REALTIME, &mut now) };
    now
}

unsafe extern "C" fn gettimeofday(to: *mut libc::timeval, zone: *mut [c_int; 2]) -> c_int {
    let now = wall_clock();
    // SAFETY: each pointer is null or a place for its value.
    unsafe {
        if !to.is_null() {
            to.write(libc::timeval { tv_sec: now.tv_sec, tv_usec: now.tv_nsec / 1000 });
        }
        if !zone.is_null() {
            zone.write([0; 2]);
        }
    }
    0
}

unsafe extern "C" fn time(to: *mut libc::time_t) -> libc::time_t {
    let seconds = wall_clock().tv_sec;
    if !to.is_null() {
        // SAFETY: the caller gives a place for the time.
        unsafe { to.write(seconds) };
    }
    seconds
}

/// Later versions of the crate `getrandom` look the function up by its name.
unsafe extern "C" fn dlsym(library: *mut c_void, name: *const c_char) -> *mut c_void {
    // SAFETY: the caller gives a name that ends with a zero.
    unsafe {
        if CStr::from_ptr(name) == c"getrandom" {
            return GETRANDOM.cast_mut();
        }
        (real().dlsym)(library, name)
    }
}

#[cfg(test)]
#[expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "the system is asked")]
mod tests {
    use super::*;
    use std::time::{Duration, Instant, SystemTime};

    /// Held by a test that causes refusals, which the whole process shares.
    static REFUSALS: std::sync::Mutex<()> = std::sync::Mutex::new(());

    /// Random numbers and times in a thread of its own.
    fn drawn(seed: Option<u64>) -> (Vec<u64>, Duration, SystemTime) {
        let draws = move || {
            seed.into_iter().for_each(begin);
            use std::hash::{BuildHasher, RandomState};
            let keys = (0..3).map(|number| RandomState::new().hash_one(number)).collect();
            let start = Instant::now();
            set_now(5_000_000);
            (keys, start.elapsed(), SystemTime::now())
        };
        std::thread::spawn(draws).join().unwrap()
    }

    #[test]
    fn a_thread_that_began_draws_from_its_seed_and_no_other_does() {
        let first = drawn(Some(1));
        assert_eq!(first, drawn(Some(1)));
        assert_eq!(first.1, Duration::from_millis(5));
        assert_ne!(first.0, drawn(Some(2)).0);
        let system = drawn(None);
        let again = drawn(None);
        assert_ne!(system.0, again.0);
        assert_ne!(system.2, first.2);
    }

    #[test]
    fn gettimeofday_and_time_read_the_simulated_clock_only_in_a_run() {
        fn read() -> (i64, i64, i64) {
            let mut now = libc::timeval { tv_sec: 0, tv_usec: 0 };
            let mut seconds = 0;
            // SAFETY: both calls get a place for their result.
            unsafe {
                assert_eq!(libc::gettimeofday(&mut now, std::ptr::null_mut()), 0);
                assert_eq!(libc::time(&mut seconds), seconds);
            }
            (now.tv_sec, now.tv_usec, seconds)
        }
        let in_run = || {
            begin(1);
            set_now(2_005_000_000);
            read()
        };
        let simulated = std::thread::spawn(in_run).join().unwrap();
        assert_eq!(simulated, (1_767_225_602, 5_000, 1_767_225_602));
        assert_ne!(read(), simulated);
    }

    #[test]
    fn select_is_refused() {
        let select = || {
            begin(1);
            assert!(trap::install() && filter::install());
            let none = std::ptr::null_mut();
            let mut time = libc::timeval { tv_sec: 0, tv_usec: 1 };
            // SAFETY: the sets may be null, and the timeout outlives the call.
            assert_eq!(unsafe { libc::select(0, none, none, none, &mut time) }, -1);
            assert_eq!(refusal().map(|call| call.what), Some("select or pselect"));
        };
        let _only = REFUSALS.lock();
        std::thread::spawn(select).join().unwrap();
    }

    #[test]
    fn sleeping_and_sockets_are_refused_and_told() {
        let calls = || {
            begin(1);
            std::thread::sleep(Duration::from_secs(3600));
            assert_eq!(refusal().map(|call| call.what), Some("std::thread::sleep"));
            assert!(std::net::UdpSocket::bind("127.0.0.1:0").is_err());
            assert_eq!(
                refusal().map(|call| call.what),
                Some("a socket for 127.0.0.1:0 outside the `main` of a host")
            );
            assert_eq!(refusal(), None);
        };
        let _only = REFUSALS.lock();
        std::thread::spawn(calls).join().unwrap();
    }
}
