// What a tracer that runs one thread at a time could disturb or hide.
#include "probe.h"
#include <setjmp.h>
#include <sys/file.h>
#include <sys/un.h>
#include <x86intrin.h>

static sigjmp_buf before_fault;
static void recover(int signal) { siglongjmp(before_fault, signal); }

PROBE(counter_keeps_fault_handler) {
    signal(SIGSEGV, recover);
    sigset_t set = block(SIGSEGV), old;
    see_if("counts", __rdtsc() > 0);
    sigprocmask(SIG_UNBLOCK, &set, &old);
    see_if("blocked", sigismember(&old, SIGSEGV));
    if (!sigsetjmp(before_fault, 1)) *(volatile int *)0 = 1;
    say("recovered");
}

PROBE(unix_datagram_to_full_receiver) {
    struct sockaddr_un to = {AF_UNIX, "full"};
    int r = socket(AF_UNIX, SOCK_DGRAM, 0), w = socket(AF_UNIX, SOCK_DGRAM, 0);
    MUST(bind(r, (void *)&to, sizeof to));
    while (sendto(w, "x", 1, MSG_DONTWAIT, (void *)&to, sizeof to) > 0) {}
    WAKER(recv(r, scratch, 1, 0));
    see("sendto", sendto(socket(AF_UNIX, SOCK_DGRAM, 0), "x", 1, 0, (void *)&to, sizeof to));
}

PROBE(select_with_largest_count) {
    memset(scratch, 1, sizeof scratch);
    fd_set *set = (fd_set *)scratch;
    FD_ZERO(set);
    FD_SET(1, set);
    see("select", select(getdtablesize(), NULL, set, NULL, NULL));
}

PROBE(file_seen_between_truncate_and_write) {
    put(MUST(creat("file", 0600)), "x");
    CHILD(close(1); for (;;) {
        int fd = creat("file", 0600);
        put(fd, "x");
        close(fd);
    });
    for (struct stat about; MUST(stat("file", &about)), about.st_size > 0;) usleep(1);
    say("empty");
}

PROBE(file_reopened_keeps_date) {
    struct stat first, second;
    fstat(MUST(open("lock", O_CREAT | O_RDWR, 0600)), &first);
    nap();
    fstat(MUST(open("lock", O_CREAT | O_RDWR, 0600)), &second);
    see_if("same", ns(first.st_mtim) == ns(second.st_mtim));
}
