// Which waits a signal handler ends with EINTR, and which SA_RESTART resumes.
#include "probe.h"
#include <semaphore.h>
#include <sys/file.h>

static atomic_bool returned;
static void (*release)(void);
static Pair p;

// Signals are repeated, since one may arrive before the wait has begun.
static void interrupt(void) {
    for (nap(); !returned; nap()) {
        if (release && caught >= 3) return release();
        MUST(tgkill(getpid(), getpid(), SIGUSR1));
    }
}

// Makes a call under signals. After three of them, `end` gives it what it waits for.
#define INTERRUPTED(flags, end, call)                \
    do {                                             \
        caught = 0;                                  \
        returned = false;                            \
        release = end;                               \
        count_signal(SIGUSR1, flags);                \
        pthread_t thread = start(interrupt);         \
        see(flags ? "restart" : "plain", call);      \
        returned = true;                             \
        pthread_join(thread, NULL);                  \
    } while (0)
#define BOTH_WAYS(end, call)    \
    INTERRUPTED(0, NULL, call); \
    INTERRUPTED(SA_RESTART, end, call)

static void send_byte(void) { put(p.w, "x"); }
static void close_writer(void) { close(p.w); }
static void connect_client(void) { dial(SOCK_STREAM, local(p.r)); }

static void interrupt_read(Pair pair) {
    p = pair;
    BOTH_WAYS(send_byte, read(p.r, scratch, 1));
}

PROBE(eintr_pipe_read) { interrupt_read(pipe_pair()); }
PROBE(eintr_tcp_read) { interrupt_read(tcp_pair()); }
PROBE(eintr_udp_read) { interrupt_read(udp_pair()); }

PROBE(eintr_read_with_timeout) {
    p = tcp_pair();
    set_timeout(p.r, SO_RCVTIMEO, LONG_MS);
    BOTH_WAYS(NULL, read(p.r, scratch, 1));
}

PROBE(eintr_partial_write) {
    p = pipe_pair();
    char *data = pattern(LARGE_SIZE);
    INTERRUPTED(SA_RESTART, NULL, write(p.w, data, LARGE_SIZE));
    INTERRUPTED(0, NULL, write(p.w, data, LARGE_SIZE));
}

PROBE(eintr_accept) {
    p.r = listener();
    BOTH_WAYS(connect_client, accept(p.r, NULL, NULL) < 0 ? -1 : 0);
}

PROBE(eintr_wait) {
    p = pipe_pair();
    pid_t child = CHILD(await(p.r, POLLIN));
    BOTH_WAYS(send_byte, waitpid(child, NULL, 0) == child ? 0 : -1);
}

PROBE(eintr_flock) {
    p = (Pair){creat("lock", 0600), creat("lock", 0600)};
    MUST(flock(p.w, LOCK_EX));
    BOTH_WAYS(close_writer, flock(p.r, LOCK_EX));
}

static sem_t semaphore;
static void post(void) { sem_post(&semaphore); }

PROBE(eintr_futex) {
    MUST(sem_init(&semaphore, 0, 0));
    BOTH_WAYS(post, sem_wait(&semaphore));
    BOTH_WAYS(NULL, sem_timedwait(&semaphore, &(struct timespec){time(NULL) + 100, 0}));
}

PROBE(eintr_pause) { BOTH_WAYS(NULL, pause()); }
PROBE(eintr_poll) { BOTH_WAYS(NULL, poll(NULL, 0, -1)); }

PROBE(eintr_epoll) {
    BOTH_WAYS(NULL, epoll_wait(epoll_create(1), &(struct epoll_event){0}, 1, -1));
}

PROBE(eintr_sigtimedwait) {
    sigset_t other = block(SIGUSR2);
    BOTH_WAYS(NULL, sigtimedwait(&other, NULL, &SPEC(LONG_MS)));
}

// The time left is at least what the clock says, and at most the request and the timer's slack.
PROBE(eintr_nanosleep) {
    struct timespec left = {0};
    long end = now(CLOCK_MONOTONIC) + ns(SPEC(LONG_MS));
    BOTH_WAYS(NULL, nanosleep(&SPEC(LONG_MS), &left));
    see_if("left", ns(left) >= end - now(CLOCK_MONOTONIC) && ns(left) < ns(SPEC(LONG_MS + 1)));
}

PROBE(eintr_select) {
    struct timeval left = VAL(LONG_MS);
    BOTH_WAYS(NULL, select(0, NULL, NULL, NULL, &left));
    see_if("left", left.tv_sec > 0 && left.tv_sec < LONG_MS / 1000);
}
