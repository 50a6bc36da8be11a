// Clocks, sleeps and timers.
#include "probe.h"
#include <sys/timerfd.h>

static long expirations(int fd) {
    long count;
    return read(fd, &count, sizeof count) < 0 ? -1 : count;
}

PROBE(sleep_relative) {
    TIMED(see("libc", nanosleep(&SPEC(SHORT_MS), NULL)));
    TIMED(see("raw", syscall(SYS_nanosleep, &SPEC(SHORT_MS), NULL)));
    see("zero", nanosleep(&SPEC(0), NULL));
    see("invalid", nanosleep(&(struct timespec){0, 1000000000}, NULL));
}

PROBE(sleep_absolute) {
    clockid_t clocks[] = {CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME};
    for (int i = 0; i < 3; i++) {
        struct timespec until = soon(clocks[i]);
        see_error("sleep", clock_nanosleep(clocks[i], TIMER_ABSTIME, &until, NULL));
        see_if("reached", now(clocks[i]) >= ns(until));
    }
    see_error("past", clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &SPEC(LONG_MS), NULL));
}

PROBE(clocks_agree) {
    struct timeval day;
    long before = now(CLOCK_REALTIME_COARSE) / 1000, seconds = time(NULL);
    MUST(gettimeofday(&day, NULL));
    long after = now(CLOCK_REALTIME) / 1000, us = day.tv_sec * 1000000 + day.tv_usec;
    see_if("gettimeofday", before <= us && us <= after);
    see_if("time", before / 1000000 <= seconds && seconds <= after / 1000000);
    see("unknown", clock_gettime(99, &SPEC(0)));
}

static void spin(clockid_t clock) {
    long last = now(clock), end = last + 2 * NS_PER_MS, next;
    while (last < end && (next = now(clock)) >= last) last = next;
    see_if("monotonic", last >= end);
}

PROBE(clock_busy_wait) { spin(CLOCK_MONOTONIC); }
PROBE(clock_of_cpu) { spin(CLOCK_THREAD_CPUTIME_ID); }

// In seconds, since some file systems keep no more.
PROBE(clock_of_files) {
    struct stat status;
    struct statx extended;
    long before = time(NULL);
    int fd = MUST(creat("file", 0600));
    put(fd, "x");
    MUST(fstat(fd, &status));
    MUST(statx(AT_FDCWD, "file", 0, STATX_MTIME, &extended));
    see_if("now", before <= status.st_mtime && ns(status.st_mtim) <= now(CLOCK_REALTIME));
    see_if("statx", extended.stx_mtime.tv_sec == status.st_mtime);
    MUST(futimens(fd, (struct timespec[]){{1000, 0}, {1000, 0}}));
    MUST(stat("file", &status));
    see("set", status.st_mtime);
}

PROBE(timerfd_once) {
    int fd = MUST(timerfd_create(CLOCK_MONOTONIC, 0));
    struct itimerspec old;
    MUST(timerfd_settime(fd, 0, &(struct itimerspec){.it_value = SPEC(LONG_MS)}, NULL));
    nap();
    TIMED(MUST(timerfd_settime(fd, 0, &(struct itimerspec){.it_value = SPEC(SHORT_MS)}, &old));
          see("read", expirations(fd)));
    see_if("old", ns(old.it_value) > 0 && ns(old.it_value) < ns(SPEC(LONG_MS)));
    MUST(timerfd_gettime(fd, &old));
    see("left", ns(old.it_value));
}

PROBE(timerfd_periodic) {
    int fd = MUST(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK));
    MUST(timerfd_settime(fd, 0, &(struct itimerspec){SPEC(1), SPEC(1)}, NULL));
    nanosleep(&SPEC(SHORT_MS), NULL);
    await(fd, POLLIN);
    see_if("accumulated", expirations(fd) >= SHORT_MS);
    see_poll(fd, POLLIN);
    MUST(timerfd_settime(fd, 0, &(struct itimerspec){0}, NULL));
    see("disarmed", expirations(fd));
}

PROBE(timerfd_absolute) {
    int fd = MUST(timerfd_create(CLOCK_REALTIME, 0)), epoll = watch(fd, EPOLLIN | EPOLLET);
    for (int i = 0; i < 2; i++) {
        struct itimerspec at = {.it_value = soon(CLOCK_REALTIME)};
        MUST(timerfd_settime(fd, TFD_TIMER_ABSTIME, &at, NULL));
        see("epoll", epoll_wait(epoll, &(struct epoll_event){0}, 1, -1));
        see_if("reached", now(CLOCK_REALTIME) >= ns(at.it_value));
    }
}

PROBE(timer_alarm) {
    sigset_t set = block(SIGALRM);
    long from = now(CLOCK_MONOTONIC);
    see("first", alarm(100));
    see_exit(CHILD(see("in_child", alarm(0))));
    see_if("left", alarm(1) > 1);
    see("signal", sigwaitinfo(&set, NULL));
    see_if("waited", now(CLOCK_MONOTONIC) - from >= ns(SPEC(1000)));
}

PROBE(timer_setitimer) {
    struct itimerval timer = {VAL(SHORT_MS / 2), VAL(SHORT_MS / 2)};
    count_signal(SIGALRM, SA_RESTART);
    TIMED(MUST(setitimer(ITIMER_REAL, &timer, NULL)); while (caught < 2) pause());
    MUST(setitimer(ITIMER_REAL, &(struct itimerval){0}, &timer));
    see("interval", timer.it_interval.tv_usec);
    MUST(getitimer(ITIMER_REAL, &timer));
    see("disarmed", timer.it_value.tv_usec);
}

PROBE(timer_survives_exec) { see_exit(CHILD(ualarm(50000, 0); shell("exec sleep 100"))); }

static timer_t arm(struct sigevent event, long interval_ms) {
    timer_t timer;
    MUST(timer_create(CLOCK_MONOTONIC, &event, &timer));
    MUST(timer_settime(timer, 0, &(struct itimerspec){SPEC(interval_ms), SPEC(SHORT_MS)}, NULL));
    return timer;
}

PROBE(timer_posix) {
    sigset_t set = block(SIGUSR1);
    siginfo_t info;
    timer_t timer;
    TIMED(timer = arm((struct sigevent){.sigev_signo = SIGUSR1, .sigev_value = {42}}, 0);
          see("signal", sigwaitinfo(&set, &info)));
    see_if("info", info.si_code == SI_TIMER && info.si_int == 42);
    see("delete", timer_delete(timer));
}

PROBE(timer_overrun) {
    sigset_t set = block(SIGUSR1);
    timer_t timer = arm((struct sigevent){.sigev_signo = SIGUSR1}, 1);
    nanosleep(&SPEC(2 * SHORT_MS), NULL);
    see("signal", sigwaitinfo(&set, NULL));
    see_if("overrun", timer_getoverrun(timer) >= SHORT_MS);
}

static void notify(union sigval fd) { put(fd.sival_int, "fired"); }

PROBE(timer_thread) {
    Pair p = pipe_pair();
    struct sigevent event = {.sigev_notify = SIGEV_THREAD, .sigev_value = {p.w}};
    event.sigev_notify_function = notify;
    TIMED(arm(event, 0); see_read(p.r));
}
