//! timerfds, and sleeps that bypass libc.

use super::*;
use crate::{fault, on};
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::time::TimerfdClockId::{Monotonic, Realtime};
use rustix::time::{Itimerspec, TimerfdFlags, TimerfdTimerFlags};
use rustix::time::{timerfd_create, timerfd_gettime, timerfd_settime};
use std::os::fd::OwnedFd;
use std::thread;
use std::time::{Instant, UNIX_EPOCH};
use tokio::io::{Interest, unix::AsyncFd};

const RELATIVE: TimerfdTimerFlags = TimerfdTimerFlags::empty();
const ABSOLUTE: TimerfdTimerFlags = TimerfdTimerFlags::ABSTIME;

fn set(timer: &OwnedFd, flags: TimerfdTimerFlags, times: [Duration; 2]) -> Result<Itimerspec> {
    let [it_value, it_interval] = times.map(|time| time.try_into().unwrap());
    Ok(timerfd_settime(timer, flags, &Itimerspec { it_value, it_interval })?)
}

fn read(timer: &OwnedFd) -> Result<u64> {
    let mut count = [0; 8];
    rustix::io::read(timer, &mut count)?;
    Ok(u64::from_ne_bytes(count))
}

fn watcher(timer: &OwnedFd) -> Result<OwnedFd> {
    let watcher = epoll::create(CreateFlags::CLOEXEC)?;
    epoll::add(&watcher, timer, EventData::new_u64(0), EventFlags::IN | EventFlags::ET)?;
    Ok(watcher)
}

fn wait(watcher: &OwnedFd, timeout: Duration) -> Result<usize> {
    let mut events = [epoll::Event { flags: EventFlags::IN, data: EventData::new_u64(0) }];
    Ok(epoll::wait(watcher, &mut events, Some(&timeout.try_into().unwrap()))?)
}

#[test]
fn a_timer_counts_its_expiries_and_reports_its_setting() {
    blocking_on_both(|_| {
        let timer = timerfd_create(Realtime, TimerfdFlags::NONBLOCK)?;
        let watcher = watcher(&timer)?;
        assert_fails(read(&timer), Errno::AGAIN);
        assert_fails(rustix::io::read(&timer, &mut [0; 7]), Errno::INVAL);
        assert_fails(timerfd_gettime(&watcher), Errno::INVAL);
        set(&timer, ABSOLUTE, [UNIX_EPOCH.elapsed().unwrap() - ms(250_000), ms(100_000)])?;
        assert_eq!([wait(&watcher, ms(9_000))?, wait(&watcher, ms(5))?], [1, 0]);
        assert_eq!((events(&timer), read(&timer)?), (PollFlags::IN, 3));
        let old = set(&timer, RELATIVE, [ms(1), ms(0)])?;
        assert!((40..50).contains(&old.it_value.tv_sec) && old.it_interval.tv_sec == 100);
        assert_eq!(wait(&watcher, ms(9_000))?, 1);
        assert_eq!(timerfd_gettime(&timer)?.it_value, Timespec::default());
        set(&timer, RELATIVE, [ms(0); 2])?;
        assert_eq!(events(&timer), PollFlags::empty());
        Ok(())
    });
}

#[test]
fn another_thread_can_arm_a_timer_that_is_awaited() {
    blocking_on_both(|_| {
        for first in [ms(0), ms(60_000)] {
            let timer = timerfd_create(Monotonic, TimerfdFlags::empty())?;
            set(&timer, RELATIVE, [first, ms(0)])?;
            let watcher = watcher(&timer)?;
            let copy = timer.try_clone()?;
            let waits = thread::spawn(move || wait(&watcher, ms(9_000)));
            thread::sleep(ms(5));
            set(&timer, RELATIVE, [ms(5), ms(0)])?;
            assert_eq!(waits.join().unwrap()?, 1);
            set(&timer, RELATIVE, [first, ms(0)])?;
            let reads = thread::spawn(move || read(&copy));
            thread::sleep(ms(5));
            set(&timer, ABSOLUTE, [ms(1), ms(0)])?;
            assert_eq!(reads.join().unwrap()?, 1);
        }
        Ok(())
    });
}

const WAYS: [&str; 4] = ["tokio", "read", "poll", "epoll"];

/// Hosts that wait in this way for four ticks of 100 ms, and mark the count of each.
fn ticking(way: &'static str, flags: TimerfdTimerFlags) -> Service {
    hosts(move |host| async move {
        let timer = timerfd_create(Realtime, TimerfdFlags::empty())?;
        let origin = if flags == ABSOLUTE { UNIX_EPOCH.elapsed().unwrap() } else { ms(0) };
        set(&timer, flags, [origin + ms(100), ms(100)])?;
        rustix::io::ioctl_fionbio(&timer, way != "read")?;
        if way == "tokio" {
            #[allow(deprecated, reason = "the descriptor is owned")]
            let timer = AsyncFd::new(timer)?;
            for _ in 0..4 {
                host.mark(&timer.async_io(Interest::READABLE, read).await?.to_string());
            }
            return Ok(());
        }
        let watcher = watcher(&timer)?;
        let tick = move |_| {
            match way {
                "poll" => poll(&mut [PollFd::new(&timer, PollFlags::IN)], None)?,
                "epoll" => wait(&watcher, ms(9_000))?,
                _ => 0,
            };
            read(&timer).map(|count| host.mark(&count.to_string()))
        };
        tokio::task::spawn_blocking(move || (0..4).try_for_each(tick)).await?
    })
}

#[track_caller]
fn assert_ticks(flags: TimerfdTimerFlags, faults: &[HostFault], counts: &str, times: [u64; 4]) {
    for (way, service) in WAYS.map(|way| (way, ticking(way, flags))) {
        let seen = marks(&service, faults);
        assert_eq!((&*seen.0.concat(), &*seen.1), (counts, &times[..]), "{way}");
    }
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn ticks_come_on_time_in_an_idle_host() {
    assert_ticks(RELATIVE, &[], "1111", [100, 200, 300, 400]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn ticks_add_up_during_a_pause() {
    let pause = fault(r#"{"pause": {}}"#, on("a"), 150, 200);
    assert_ticks(RELATIVE, &[pause], "1211", [100, 350, 400, 500]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn ticks_follow_a_drifting_clock() {
    let drift = fault(r#"{"clock-drift": {"rate": "100%"}}"#, on("a"), 150, 100);
    assert_ticks(RELATIVE, &[drift], "1111", [100, 175, 225, 300]);
}

fn jump() -> HostFault {
    fault(r#"{"clock-jump": {"by": "30ms"}}"#, on("a"), 150, 200)
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_jump_moves_an_absolute_timer() {
    assert_ticks(ABSOLUTE, &[jump()], "1111", [100, 170, 270, 400]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_jump_does_not_move_a_relative_timer() {
    assert_ticks(RELATIVE, &[jump()], "1111", [100, 200, 300, 400]);
}

#[test]
fn a_blocking_read_on_the_runtime_and_a_raw_sleep_take_time() {
    on_both(|_| async {
        let timer = timerfd_create(Monotonic, TimerfdFlags::empty())?;
        let start = Instant::now();
        set(&timer, RELATIVE, [ms(20), ms(0)])?;
        assert!(read(&timer)? == 1 && start.elapsed() >= ms(20));
        let sleep = || _ = rustix::thread::nanosleep(&ms(30).try_into().unwrap());
        tokio::task::spawn_blocking(sleep).await?;
        assert!(start.elapsed() >= ms(50));
        Ok(())
    });
}

#[test]
#[cfg_attr(kernel_before_6_4, ignore = "needs `PR_GET_AUXV`, which came with Linux 6.4")]
fn rustix_reads_the_clock_of_its_timers() {
    blocking_on_both(|_| {
        let now = || rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
        let due = Duration::try_from(now()).unwrap() + ms(50);
        let timer = timerfd_create(Monotonic, TimerfdFlags::empty())?;
        set(&timer, ABSOLUTE, [due, ms(0)])?;
        assert!(read(&timer)? == 1 && now() >= due.try_into().unwrap());
        Ok(())
    });
}
