// How processes start and end.
#include "probe.h"
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/resource.h>

PROBE(child_wait4) {
    Pair p = pipe_pair();
    int status;
    pid_t child = CHILD(await(p.r, POLLIN); nap(); _exit(7));
    see("running", wait4(child, &status, WNOHANG, NULL));
    put(p.w, "x");
    see_if("reaped", wait4(-1, &status, 0, &(struct rusage){0}) == child);
    see_status(status);
    see("none", wait(NULL));
}

PROBE(child_waitid) {
    siginfo_t info;
    pid_t child = LATER(_exit(7));
    see("waitid", waitid(P_PID, child, &info, WEXITED | WNOWAIT));
    see_if("info", info.si_pid == child && info.si_code == CLD_EXITED && info.si_status == 7);
    see("zombie", kill(child, 0));
    see_exit(child);
}

PROBE(child_vfork) {
    static volatile bool written;
    pid_t child = vfork();
    if (child == 0) {
        nap();
        written = true;
        _exit(7);
    }
    see_if("shared_memory", written);
    see_exit(child);
}

PROBE(child_posix_spawn) {
    pid_t child;
    char *arguments[] = {"sh", "-c", "exit 7", NULL};
    see_error("spawn", posix_spawn(&child, "/bin/sh", NULL, NULL, arguments, environ));
    see_exit(child);
    see_error("missing", posix_spawn(&child, "missing", NULL, NULL, arguments, environ));
}

PROBE(child_shell) { see_status(system("sleep 0.01 & wait; exit $(echo 7 | cat)")); }

static void exec_shell(void) { shell("exit 7"); }
PROBE(child_exec_in_thread) { see_exit(CHILD(start(idle); start(exec_shell); idle())); }
PROBE(child_exec_beside_thread) { see_exit(CHILD(start(idle); nap(); exec_shell())); }

static void exit_all(void) { _exit(7); }
PROBE(child_exit_in_thread) { see_exit(CHILD(start(idle); start(exit_all); idle())); }

static pthread_t first;

static void outlive(void) {
    see_error("join", pthread_join(first, NULL));
    nap();
    _exit(7);
}

PROBE(child_main_thread_exits) {
    see_exit(CHILD(first = pthread_self(); start(outlive); pthread_exit(NULL)));
}

PROBE(child_pidfd) {
    siginfo_t info;
    int fd = MUST(syscall(SYS_pidfd_open, CHILD(idle()), 0));
    see_poll(fd, 0);
    WAKER(MUST(syscall(SYS_pidfd_send_signal, fd, SIGTERM, NULL, 0)));
    see_poll(fd, POLLIN);
    see("waitid", waitid(P_PIDFD, fd, &info, WEXITED));
    see("signal", info.si_status);
}

static void leave_orphan(void) {
    Pair p = pipe_pair();
    CHILD(MUST(prctl(PR_SET_PDEATHSIG, SIGTERM)); put(p.w, "x"); idle());
    await(p.r, POLLIN);
    nap();
}

PROBE(child_parent_dies) {
    MUST(prctl(PR_SET_CHILD_SUBREAPER, 1));
    see_exit(CHILD(leave_orphan()));
    see_exit(-1);
}
