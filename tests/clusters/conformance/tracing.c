// What a tracer that runs one thread at a time could disturb or hide.
#include "probe.h"
#include <setjmp.h>
#include <sys/file.h>
#include <sys/un.h>

#ifdef __x86_64__
#include <x86intrin.h>
static unsigned long read_counter(void) { return __rdtsc(); }
#else
#include <sys/auxv.h>
static unsigned long read_counter(void) {
    unsigned long ticks;
    __asm__ volatile("mrs %0, cntvct_el0" : "=r"(ticks));
    return ticks;
}
#endif

static sigjmp_buf before_fault;
static void recover(int signal) { siglongjmp(before_fault, signal); }

PROBE(counter_keeps_fault_handler) {
    signal(SIGSEGV, recover);
    sigset_t set = block(SIGSEGV), old;
    see_if("counts", read_counter() > 0);
    sigprocmask(SIG_UNBLOCK, &set, &old);
    see_if("blocked", sigismember(&old, SIGSEGV));
    if (!sigsetjmp(before_fault, 1)) *(volatile int *)0 = 1;
    say("recovered");
}

#ifdef __aarch64__
// In virtual time, a real counter would fall far behind during the sleep.
PROBE(counter_follows_the_clock) {
    unsigned long frequency;
    __asm__ volatile("mrs %0, cntfrq_el0" : "=r"(frequency));
    unsigned long before = read_counter();
    sleep(5);
    see_if("follows", (double)(read_counter() - before) / frequency > 4.9);
}

PROBE(randomness_of_the_processor) {
    // This is `pacia1716`, which signs x17.
    register unsigned long pointer __asm__("x17") = (unsigned long)scratch;
    bool signs = false;
    for (unsigned long salt = 0; salt < 8; salt++) {
        pointer = (unsigned long)scratch;
        __asm__ volatile("mov x16, %1; hint #8" : "+r"(pointer) : "r"(salt) : "x16");
        signs |= pointer != (unsigned long)scratch;
    }
    see_if("offered", signs || getauxval(AT_HWCAP2) & HWCAP2_RNG);
}
#endif

PROBE(stat_stays_in_its_buffer) {
    struct {
        struct stat about;
        char after[32];
    } *end = (void *)((char *)shared(2 * getpagesize()) + getpagesize() - sizeof(struct stat));
    MUST(mprotect(end->after, getpagesize(), PROT_NONE));
    put(MUST(creat("file", 0600)), "x");
    see("stat", syscall(SYS_newfstatat, AT_FDCWD, "file", &end->about, 0));
    see_if("regular", S_ISREG(end->about.st_mode));
    see_if("recent", labs(end->about.st_mtime - time(NULL)) < 60);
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
