//! The handlers of the system calls that stop.
//!
//! # How a call travels
//!
//! The [filter](crate::filter) stops a thread as it enters a call. The scheduler makes a [`Call`]
//! of its registers, and [`World::answer`] gives that to a handler, which decides what happens:
//!
//! | The handler returns | Then |
//! |---|---|
//! | [`Outcome::Pass`] | The kernel makes the call, and the thread goes on. |
//! | [`Outcome::Unscheduled`] | The call has this result, and the thread goes on. |
//! | [`Outcome::Done`] | The call has this result. It takes 2 µs, and the turn of the thread ends. |
//! | [`Outcome::Blocked`] | The thread stays stopped. When it is woken, the handler runs again. |
//! | `fail(EINVAL)` | The call is done, and fails with this error. |
//! | `self.lack(call, "…", ENOSYS)` | The same, and the result notes that a feature was missing. |
//! | `refuse("…")` | The call cannot be simulated, so the run ends without a verdict. |
//!
//! A handler never waits. For example, thread A reads from a socket that has no data yet:
//!
//! ```text
//! thread A               scheduler              sys_read
//! read(5, buf, 100) ──▶  first attempt ───────▶ finds no data, and leaves A's waker
//!   (stays stopped)                    ◀─────── with the socket: Blocked
//!                        runs other threads
//!                        delivers 3 bytes to the socket, which wakes A
//!                        second attempt ──────▶ copies the bytes to buf
//! read returns 3    ◀──                 ◀────── Done(3)
//! ```
//!
//! # Rules for a handler
//!
//! - It runs from the top in every attempt, and a thread may be woken in vain. What must last from
//!   one attempt to the next, such as the deadline, goes into [`World::wait_state`].
//! - Before it returns `Blocked`, it arranges to be woken: it leaves the waker of the thread with
//!   an object, or sets an alarm with [`World::has_timed_out`]. A signal wakes the thread anyway.
//! - If it needs the kernel's result, it calls [`World::run_in_kernel`], in a form that cannot
//!   block. That returns a raw result, in which an error is a negative number such as `-EAGAIN`.
//! - It is named `sys_` and its call, and names the arguments first. The C signatures here are the
//!   kernel's, which differ from those of libc for a few calls.

mod ancillary;
mod clock;
mod dates;
mod descriptors;
mod disk;
mod futex;
mod machine;
mod message;
mod optional;
mod options;
mod readiness;
mod relay;
mod signals;
mod sockets;
mod timers;
mod transfer;
mod unix;
mod users;
mod waits;

pub use descriptors::copy_fd;

use crate::call::{Call, Failure, OnSignal, Outcome, Result, refuse};
use crate::stops::sends_signal;
use crate::supervisor::Answer;
use crate::thread::{Containment, Origin};
use crate::world::World;
use aftermath_interpose::trace::ASK;
use aftermath_interpose::trace::arch::calls::*;

impl World {
    /// Makes one attempt at a call, with the handler for its number.
    pub fn answer(&mut self, call: &Call) -> Result {
        match call.number {
            SYS_futex => self.sys_futex(call),
            // Any scheduled call may let another thread run.
            SYS_sched_yield => Ok(Outcome::Done(0)),

            SYS_time => self.sys_time(call),
            SYS_gettimeofday => self.sys_gettimeofday(call),
            SYS_clock_gettime => self.sys_clock_gettime(call),
            SYS_nanosleep => self.sys_nanosleep(call),
            SYS_clock_nanosleep => self.sys_clock_nanosleep(call),

            SYS_alarm => self.sys_alarm(call),
            SYS_setitimer => self.sys_setitimer(call),
            SYS_getitimer => self.sys_getitimer(call),
            SYS_timer_create => self.sys_timer_create(call),
            SYS_timer_settime => self.sys_timer_settime(call),
            SYS_timer_gettime => self.sys_timer_gettime(call),
            SYS_timer_getoverrun => self.sys_timer_getoverrun(call),
            SYS_timer_delete => self.sys_timer_delete(call),
            SYS_timerfd_create => self.sys_timerfd_create(call),
            SYS_timerfd_settime => self.sys_timerfd_settime(call),
            SYS_timerfd_gettime => self.sys_timerfd_gettime(call),

            SYS_read | SYS_readv | SYS_pread64 | SYS_preadv | SYS_preadv2 => self.sys_read(call),
            SYS_write | SYS_writev | SYS_pwrite64 | SYS_pwritev | SYS_pwritev2 => {
                self.sys_write(call)
            }
            SYS_sendfile => self.sys_sendfile(call),
            SYS_splice => self.sys_splice(call),

            SYS_socket => self.sys_socket(call),
            SYS_bind | SYS_listen | SYS_connect | SYS_accept | SYS_accept4 | SYS_shutdown
            | SYS_getsockname | SYS_getpeername | SYS_setsockopt | SYS_getsockopt | SYS_sendto
            | SYS_sendmsg | SYS_sendmmsg | SYS_recvfrom | SYS_recvmsg | SYS_recvmmsg => {
                self.answer_socket(call)
            }

            SYS_poll => self.sys_poll(call),
            SYS_ppoll => self.sys_ppoll(call),
            SYS_select => self.sys_select(call),
            SYS_pselect6 => self.sys_pselect6(call),
            SYS_epoll_create | SYS_epoll_create1 => self.sys_epoll_create(call),
            SYS_epoll_ctl => self.sys_epoll_ctl(call),
            SYS_epoll_wait | SYS_epoll_pwait | SYS_epoll_pwait2 => self.sys_epoll_wait(call),

            SYS_close => self.sys_close(call),
            SYS_close_range => self.sys_close_range(call),
            SYS_dup | SYS_dup2 | SYS_dup3 => self.sys_dup(call),
            SYS_fcntl => self.sys_fcntl(call),
            SYS_ioctl => self.sys_ioctl(call),

            SYS_open | SYS_creat => self.sys_open(call),
            SYS_openat => self.sys_openat(call),
            SYS_rename | SYS_renameat | SYS_renameat2 | SYS_link | SYS_linkat | SYS_unlink
            | SYS_unlinkat | SYS_symlink | SYS_symlinkat | SYS_mkdir | SYS_mkdirat | SYS_rmdir
            | SYS_truncate => self.change_path(call),
            SYS_ftruncate | SYS_fallocate => self.sys_ftruncate(call),
            SYS_copy_file_range => self.sys_copy_file_range(call),
            SYS_fsync | SYS_fdatasync | SYS_syncfs => self.sys_fsync(call),
            SYS_sync | SYS_msync => self.sys_sync(call),

            SYS_stat | SYS_fstat | SYS_lstat | SYS_newfstatat => self.sys_stat(call),
            SYS_statx => self.sys_statx(call),
            SYS_utime | SYS_utimes | SYS_futimesat => self.sys_utimes(call),
            SYS_utimensat => self.sys_utimensat(call),

            SYS_execve | SYS_execveat => Ok(Outcome::Pass),
            SYS_exit_group => self.sys_exit_group(call),
            SYS_exit => self.sys_exit(call),
            SYS_wait4 => self.sys_wait4(call),
            SYS_waitid => self.sys_waitid(call),
            SYS_flock => self.sys_flock(call),
            SYS_msgsnd | SYS_msgrcv => self.sys_msgsnd_or_msgrcv(call),
            SYS_semop | SYS_semtimedop => self.sys_semop(call),
            SYS_unshare => self.change_namespaces(call, call.int(0)),
            SYS_setns => self.change_namespaces(call, call.int(1)),

            SYS_getuid | SYS_geteuid | SYS_getresuid | SYS_getgid | SYS_getegid | SYS_getresgid => {
                self.sys_getuid(call)
            }
            SYS_setuid | SYS_setreuid | SYS_setresuid | SYS_setgid | SYS_setregid
            | SYS_setresgid => self.sys_setuid(call),

            number if sends_signal(number) => self.sys_kill(call),
            SYS_rt_sigaction => self.sys_rt_sigaction(call),
            // Only a signal ends it.
            SYS_pause => Ok(Outcome::Blocked(OnSignal::FailsWithEintr)),
            SYS_rt_sigsuspend => self.sys_rt_sigsuspend(call),
            SYS_rt_sigtimedwait => self.sys_rt_sigtimedwait(call),
            SYS_signalfd | SYS_signalfd4 => self.sys_signalfd(call),

            SYS_getrandom => self.sys_getrandom(call),
            SYS_getcpu => self.sys_getcpu(call),
            SYS_sched_getaffinity => self.sys_sched_getaffinity(call),
            // A host has one core, so there is nothing to choose.
            SYS_sched_setaffinity => Ok(Outcome::Done(0)),
            SYS_sysinfo => self.sys_sysinfo(call),
            SYS_getrusage => self.sys_getrusage(call),
            SYS_times => self.sys_times(call),
            SYS_adjtimex | SYS_clock_adjtime => self.sys_adjtimex(call),
            SYS_statfs | SYS_fstatfs => self.sys_statfs(call),

            SYS_seccomp if self.processes[&call.process].runs_agent_code => Ok(Outcome::Pass),
            ASK => self.ask_supervisor(call),
            _ => self.answer_unknown(call),
        }
    }

    /// Passes a message to the supervisor, and carries out its answer. This is aftermath's own
    /// call, with which the controller and the agents on the hosts inject faults.
    ///
    /// ```c
    /// long ask(const void *message, size_t length);
    /// ```
    fn ask_supervisor(&mut self, call: &Call) -> Result {
        let message = call.pointer(0);
        let length = call.size(1);

        let bytes = call.read_bytes(message, length)?;
        let answer = self.supervisor.answer(call.host, self.time.now, &bytes, &mut self.network);
        match answer.map_err(Failure::untraceable)? {
            Answer::Number(number) => return Ok(Outcome::Done(number as i64)),
            Answer::Enter(host) => {
                let process = self.process(call.process);
                process.host = Some(host);
                process.origin = Origin::Agent;
                process.runs_agent_code = true;
            }
            Answer::EndStart => {
                self.end_start();
                return Ok(Outcome::Unscheduled(0));
            }
            Answer::Stall(order) => return Ok(Outcome::Done(self.obey(order) as i64)),
            Answer::NextProcess { host, after } => {
                let of_host = self.processes.iter().filter(|(_, it)| it.host == Some(host));
                let next = of_host.map(|(id, _)| id.id()).find(|id| *id as u32 > after);
                return Ok(Outcome::Done(next.unwrap_or(0).into()));
            }
            Answer::Observer(host) => self.activity.add_observer(host),
            Answer::Activity { host, known } => {
                let count = self.activity.count(host);
                if known != Some(count.value) {
                    return Ok(Outcome::Done(count.value as i64));
                }
                count.watch(&self.threads[&call.thread].waker);
                return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
            }
            Answer::Resume(host) => self.resume_host(host),
            Answer::AwaitHalt => {
                self.awaiting_halt.add(Some(&self.threads[&call.thread].waker));
                return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
            }
            Answer::SetClock(clock) => {
                if let Some(host) = call.host {
                    self.time.clocks[host] = clock;
                }
                // The deadlines of the host's blocked calls now come at other times.
                for (id, process) in &self.processes {
                    if process.host == call.host {
                        self.wake_process(*id);
                    }
                }
            }
            Answer::AwaitRefusal if self.refusal.is_some() => {}
            Answer::AwaitRefusal => {
                self.parents.add(Some(&self.threads[&call.thread].waker));
                return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
            }
        }
        Ok(Outcome::Done(0))
    }

    /// Gives the caller its own copy of what it shares with others, or lets it join their namespaces.
    /// The tracer keeps one network for each host and one table of descriptors for each process, so a
    /// host must go on sharing those. Only the controller and an agent may join a namespace.
    ///
    /// ```c
    /// int unshare(int flags);
    /// int setns(int fd, int flags);
    /// ```
    fn change_namespaces(&mut self, call: &Call, flags: c_int) -> Result {
        if call.host.is_none() {
            return Ok(Outcome::Pass);
        }
        let process = self.process(call.process);
        let joins = call.number == SYS_setns;
        if flags & (CLONE_NEWNET | CLONE_FILES) != 0 || joins && !process.runs_agent_code {
            return refuse("a namespace of its own");
        }
        if process.runs_agent_code && flags & CLONE_NEWPID != 0 {
            process.containment = Containment::Relay { joins };
        }
        Ok(Outcome::Pass)
    }
}
