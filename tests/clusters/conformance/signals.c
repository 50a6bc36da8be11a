// Masks, the delivery of signals, and what they do to a process.
#include "probe.h"
#include <setjmp.h>
#include <sys/signalfd.h>

static const sigset_t none;

static pid_t send_later(int signal) { return WAKER(MUST(kill(getppid(), signal))); }

PROBE(signal_mask) {
    int signals[] = {SIGUSR1, SIGRTMIN};
    for (int i = 0; i < 2; i++) {
        count_signal(signals[i], 0);
        sigset_t set = block(signals[i]), pending;
        for (int n = 0; n < 3; n++) kill(getpid(), signals[i]);
        sigpending(&pending);
        say("pending=%d blocked=%d", sigismember(&pending, signals[i]), caught);
        sigprocmask(SIG_UNBLOCK, &set, NULL);
        see("unblocked", atomic_exchange(&caught, 0));
    }
}

// The call unblocks a signal that is pending, and then one that comes later.
#define UNMASKING(name, call)                                 \
    PROBE(mask_of_##name) {                                   \
        count_signal(SIGUSR1, SA_RESTART);                    \
        sigset_t mask = block(SIGUSR1);                       \
        raise(SIGUSR1);                                       \
        see("pending", call);                                 \
        send_later(SIGUSR1);                                  \
        see("later", call);                                   \
        see("caught", caught);                                \
        sigprocmask(SIG_BLOCK, NULL, &mask);                  \
        see_if("blocked_again", sigismember(&mask, SIGUSR1)); \
    }
UNMASKING(sigsuspend, sigsuspend(&none))
UNMASKING(ppoll, ppoll(NULL, 0, NULL, &none))
UNMASKING(pselect, pselect(0, NULL, NULL, NULL, NULL, &none))
UNMASKING(epoll_pwait, epoll_pwait(epoll_create(1), &(struct epoll_event){0}, 1, -1, &none))

PROBE(mask_defers_signal) {
    Pair p = pipe_pair();
    count_signal(SIGUSR1, 0);
    sigset_t mask = block(SIGUSR1);
    WAKER(kill(getppid(), SIGUSR1); nap(); put(p.w, "x"));
    see("ppoll", ppoll(&(struct pollfd){p.r, POLLIN, 0}, 1, NULL, &mask));
    see("caught", caught);
}

PROBE(signal_timedwait) {
    sigset_t set = block(SIGUSR1);
    siginfo_t info;
    TIMED(see("idle", sigtimedwait(&set, &info, &SPEC(SHORT_MS))));
    pid_t sender = LATER(sigqueue(getppid(), SIGUSR1, (union sigval){42}));
    see("signal", sigwaitinfo(&set, &info));
    see("value", info.si_int);
    see_if("sender", info.si_pid == sender && info.si_code == SI_QUEUE);
}

// PostgreSQL's latch: SIGURG is ignored by default, but queued while it is blocked.
PROBE(signal_fd) {
    sigset_t set = block(SIGURG);
    int fd = MUST(signalfd(-1, &set, 0)), epoll = watch(fd, EPOLLIN);
    for (int i = 0; i < 2; i++) {
        struct signalfd_siginfo info;
        pid_t sender = send_later(SIGURG);
        if (i) see("epoll", epoll_wait(epoll, &(struct epoll_event){0}, 1, -1));
        see("read", read(fd, &info, sizeof info));
        see_if("sender", (pid_t)info.ssi_pid == sender);
    }
}

static void suspend(void) {
    sigsuspend(&none);
    see_if("in_thread", caught_by == gettid());
}

PROBE(signal_to_thread) {
    count_signal(SIGUSR1, 0);
    sigset_t set = block(SIGUSR1);
    pthread_t thread = start(suspend);
    sigprocmask(SIG_UNBLOCK, &set, NULL);
    nap();
    pthread_kill(thread, SIGUSR1);
    pthread_join(thread, NULL);
}

PROBE(signal_finds_unblocked_thread) {
    count_signal(SIGUSR1, 0);
    block(SIGUSR1);
    send_later(SIGUSR1);
    pthread_join(start(suspend), NULL);
}

PROBE(signal_ignored) {
    Pair p = pipe_pair();
    signal(SIGUSR1, SIG_IGN);
    WAKER(kill(getppid(), SIGUSR1); kill(getppid(), SIGWINCH); nap(); put(p.w, "x"));
    see("epoll", epoll_wait(watch(p.r, EPOLLIN), &(struct epoll_event){0}, 1, -1));
    send_later(SIGUSR1);
    TIMED(see("sleep", nanosleep(&SPEC(SHORT_MS), NULL)));
}

PROBE(signal_child) {
    count_signal(SIGCHLD, 0);
    block(SIGCHLD);
    int status;
    pid_t child = LATER(_exit(3));
    see("suspend", sigsuspend(&none));
    see_if("reaped", waitpid(-1, &status, WNOHANG) == child);
    see_status(status);
    signal(SIGCHLD, SIG_IGN);
    LATER(_exit(4));
    see("ignored", wait(NULL));
}

PROBE(signal_stop_and_continue) {
    Pair p = unix_pair();
    int status;
    pid_t child = CHILD(start(idle); await(p.r, POLLIN); put(p.r, "woke"); idle());
    nap();
    kill(child, SIGSTOP);
    MUST(waitpid(child, &status, WUNTRACED));
    see_status(status);
    put(p.w, "x");
    see("answers", poll(&(struct pollfd){p.w, POLLIN, 0}, 1, SHORT_MS));
    kill(child, SIGCONT);
    MUST(waitpid(child, &status, WCONTINUED));
    see_status(status);
    see_read(p.w);
    kill(child, SIGKILL);
}

PROBE(signal_kills_stopped) {
    pid_t child = CHILD(raise(SIGSTOP));
    MUST(waitpid(child, NULL, WUNTRACED));
    kill(child, SIGKILL);
    see_exit(child);
}

PROBE(signal_kills_threads) {
    for (int i = 0; i < 2; i++) {
        Pair p = pipe_pair();
        pid_t child = CHILD(start(idle); start(idle); put(p.w, "x"); sleep(100));
        await(p.r, POLLIN);
        nap();
        kill(child, i ? SIGKILL : SIGTERM);
        see_exit(child);
    }
}

PROBE(signal_abort_in_thread) { see_exit(CHILD(start(idle); nap(); start(abort); idle())); }

PROBE(signal_to_group) {
    pid_t first = CHILD(sleep(100)), second = CHILD(sleep(100));
    MUST(setpgid(first, first));
    MUST(setpgid(second, first));
    nap();
    see("kill", kill(-first, SIGTERM));
    see_exit(first);
    see_exit(second);
}

static sigjmp_buf recovery;
static volatile char *guard;

static void on_fault(int signal, siginfo_t *info, void *context) {
    stack_t stack;
    (void)context;
    sigaltstack(NULL, &stack);
    see_if("address", info->si_addr == guard && info->si_code == SEGV_ACCERR);
    see_if("own_stack", stack.ss_flags & SS_ONSTACK);
    siglongjmp(recovery, signal);
}

PROBE(signal_segv) {
    guard = shared(1);
    MUST(mprotect((void *)guard, 1, PROT_NONE));
    see_exit(CHILD(*guard = 1));
    MUST(sigaltstack(&(stack_t){scratch, 0, sizeof scratch}, NULL));
    struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    MUST(sigaction(SIGSEGV, &action, NULL));
    if (sigsetjmp(recovery, 1)) say("recovered");
    else *guard = 1;
}
