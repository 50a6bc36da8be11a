// A probe makes system calls in a process and a folder of its own, and says what it observed.
// What it says must not depend on the load of the machine: it never bounds a time from above, and
// naps only to make it likely that another thread blocks first, where both orders say the same.
#pragma once
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

void add_probe(const char *name, void (*run)(void));
#define PROBE(name)                                                                              \
    static void probe_##name(void);                                                              \
    __attribute__((constructor)) static void add_##name(void) { add_probe(#name, probe_##name); } \
    static void probe_##name(void)

// Observations.
#define say(...) dprintf(1, " " __VA_ARGS__)
void see(const char *label, long result); // the result, or the name of errno for -1
void see_error(const char *label, int error);
void see_if(const char *label, bool fact);
void see_read(int fd);
void see_poll(int fd, short awaited); // all events, once one of `awaited` is there; 0 does not wait
void see_status(int status);
void see_exit(pid_t child);
// A step of the set-up, which ends the probe if it returns -1.
#define MUST(call) must(#call, (long)(call))
long must(const char *call, long result);

// Time. A wait of SHORT_MS runs out, and one of LONG_MS never should.
enum { SHORT_MS = 10, LONG_MS = 100000, NS_PER_MS = 1000000 };
#define SPEC(ms) ((struct timespec){(ms) / 1000, (ms) % 1000 * NS_PER_MS})
#define VAL(ms) ((struct timeval){(ms) / 1000, (ms) % 1000 * 1000})
long ns(struct timespec time);
long now(clockid_t clock);
struct timespec soon(clockid_t clock);
void nap(void);
// Runs statements, and says whether they took SHORT_MS or more.
#define TIMED(...)                                                               \
    do {                                                                         \
        long from = now(CLOCK_MONOTONIC);                                        \
        __VA_ARGS__;                                                             \
        see_if("waited", now(CLOCK_MONOTONIC) - from >= SHORT_MS * NS_PER_MS);   \
    } while (0)

// Processes and threads. CHILD and LATER run statements in a new process, and return its id.
#define CHILD(...)                   \
    ({                               \
        pid_t forked = MUST(fork()); \
        if (forked == 0) {           \
            __VA_ARGS__;             \
            _exit(0);                \
        }                            \
        forked;                      \
    })
#define LATER(...) CHILD(nap(); __VA_ARGS__)
// The same, but it stays until the probe ends, so that its exit cannot hide a missed wake-up.
#define WAKER(...) LATER(__VA_ARGS__; close(1); idle())
pthread_t start(void (*run)(void));
void idle(void);
void shell(const char *script);
void *shared(size_t size);

// Signals.
extern atomic_int caught, caught_by;
void count_signal(int signal, int flags);
sigset_t block(int signal);

// Descriptors. Bytes that are written to `w` arrive at `r`, which in TCP is the accepted socket.
typedef struct {
    int r, w;
} Pair;
typedef struct {
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    };
    socklen_t size;
} Address;
Address address(const char *ip, int port);
Address local(int fd);
int port_of(int fd);
void see_ip(const char *label, Address at);
int bind_to(int fd, Address at);
int connect_to(int fd, Address at);
int bound(int type, const char *ip);
int listener(void);
int dial(int type, Address at);
Pair tcp_pair(void), udp_pair(void), unix_pair(void), pipe_pair(void);
int set_option(int fd, int level, int name, int value);
int option(int fd, int level, int name);
void set_timeout(int fd, int name, long ms);
void nonblocking(int fd);
void await(int fd, short events);
int watch(int fd, unsigned events); // a new epoll instance
void put(int fd, const char *text);
long fill(int fd); // makes it non-blocking, and writes until it is full

// More than the buffers of a TCP connection hold, and more than those of a pipe or Unix socket.
enum { HUGE_SIZE = 6 << 20, LARGE_SIZE = 1 << 20 };
char *pattern(size_t size);
// Leaves `r` to a child that reads to the end. It exits with 0 if that was `pattern(size)`.
pid_t expect_pattern(Pair pair, size_t size);
extern char scratch[1 << 16];
