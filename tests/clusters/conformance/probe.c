// What the probes share; see probe.h.
#include "probe.h"

atomic_int caught, caught_by;
char scratch[1 << 16];

void see_error(const char *label, int error) {
    const char *name = strerrorname_np(error);
    if (name) say("%s=%s", label, name);
    else say("%s=errno%d", label, error);
}

void see(const char *label, long result) {
    if (result == -1) see_error(label, errno);
    else say("%s=%ld", label, result);
}

void see_if(const char *label, bool fact) { say("%s=%s", label, fact ? "yes" : "no"); }

void see_read(int fd) {
    char text[32];
    int size = read(fd, text, sizeof text);
    if (size > 0) say("read='%.*s'", size, text);
    else see("read", size);
}

void see_poll(int fd, short awaited) {
    if (awaited) await(fd, awaited);
    struct pollfd entry = {fd, POLLIN | POLLOUT | POLLRDHUP, 0};
    MUST(poll(&entry, 1, 0));
#define BIT(name) entry.revents & POLL##name ? "+" #name : ""
    say("poll=(%s%s%s%s%s%s)", BIT(IN), BIT(OUT), BIT(RDHUP), BIT(HUP), BIT(ERR), BIT(NVAL));
}

void see_status(int status) {
    if (WIFEXITED(status)) say("exit=%d", WEXITSTATUS(status));
    else if (WIFSIGNALED(status)) say("killed=%s", sigabbrev_np(WTERMSIG(status)));
    else if (WIFSTOPPED(status)) say("stopped=%s", sigabbrev_np(WSTOPSIG(status)));
    else say("continued");
}

void see_exit(pid_t child) {
    int status;
    MUST(waitpid(child, &status, 0));
    see_status(status);
}

long must(const char *call, long result) {
    if (result != -1) return result;
    see(call, result);
    _exit(1);
}

long ns(struct timespec time) { return time.tv_sec * 1000000000 + time.tv_nsec; }

long now(clockid_t clock) {
    struct timespec time;
    MUST(clock_gettime(clock, &time));
    return ns(time);
}

struct timespec soon(clockid_t clock) {
    long at = now(clock) + SHORT_MS * NS_PER_MS;
    return (struct timespec){at / 1000000000, at % 1000000000};
}

void nap(void) { nanosleep(&SPEC(3), NULL); }

static void *call(void *run) {
    ((void (*)(void))run)();
    return NULL;
}

pthread_t start(void (*run)(void)) {
    pthread_t thread;
    MUST((errno = pthread_create(&thread, NULL, call, run)) ? -1 : 0);
    return thread;
}

void idle(void) {
    for (;;) pause();
}

void shell(const char *script) { MUST(execl("/bin/sh", "sh", "-c", script, NULL)); }

void *shared(size_t size) {
    return (void *)MUST(mmap(0, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
}

static void count(int signal) {
    (void)signal;
    caught_by = gettid();
    caught++;
}

void count_signal(int signal, int flags) {
    MUST(sigaction(signal, &(struct sigaction){.sa_handler = count, .sa_flags = flags}, NULL));
}

sigset_t block(int signal) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    MUST(sigprocmask(SIG_BLOCK, &set, NULL));
    return set;
}

Address address(const char *ip, int port) {
    Address at = {.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)}, .size = sizeof at.v6};
    if (inet_pton(AF_INET6, ip, &at.v6.sin6_addr)) return at;
    return (Address){.v4 = {AF_INET, htons(port), {inet_addr(ip)}, {0}}, .size = sizeof at.v4};
}

Address local(int fd) {
    Address at = {.size = sizeof at.v6};
    MUST(getsockname(fd, &at.any, &at.size));
    return at;
}

int port_of(int fd) { return ntohs(local(fd).v4.sin_port); }

void see_ip(const char *label, Address at) {
    void *ip = at.any.sa_family == AF_INET ? (void *)&at.v4.sin_addr : &at.v6.sin6_addr;
    char text[INET6_ADDRSTRLEN] = "none";
    inet_ntop(at.any.sa_family, ip, text, sizeof text);
    say("%s=%s size=%u", label, text, at.size);
}

int bind_to(int fd, Address at) { return bind(fd, &at.any, at.size); }

int connect_to(int fd, Address at) { return connect(fd, &at.any, at.size); }

int bound(int type, const char *ip) {
    Address at = address(ip, 0);
    int fd = MUST(socket(at.any.sa_family, type, 0));
    MUST(bind_to(fd, at));
    return fd;
}

int listener(void) {
    int fd = bound(SOCK_STREAM, "127.0.0.1");
    MUST(listen(fd, 16));
    return fd;
}

int dial(int type, Address at) {
    int fd = MUST(socket(at.any.sa_family, type, 0));
    MUST(connect_to(fd, at));
    return fd;
}

Pair tcp_pair(void) {
    int server = listener(), w = dial(SOCK_STREAM, local(server));
    int r = MUST(accept(server, NULL, NULL));
    close(server);
    return (Pair){r, w};
}

Pair udp_pair(void) {
    int r = bound(SOCK_DGRAM, "127.0.0.1");
    return (Pair){r, dial(SOCK_DGRAM, local(r))};
}

Pair unix_pair(void) {
    int fds[2];
    MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, fds));
    return (Pair){fds[0], fds[1]};
}

Pair pipe_pair(void) {
    int fds[2];
    MUST(pipe(fds));
    return (Pair){fds[0], fds[1]};
}

int set_option(int fd, int level, int name, int value) {
    return setsockopt(fd, level, name, &value, sizeof value);
}

int option(int fd, int level, int name) {
    int value;
    return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) ? -1 : value;
}

void set_timeout(int fd, int name, long ms) {
    MUST(setsockopt(fd, SOL_SOCKET, name, &VAL(ms), sizeof(struct timeval)));
}

void nonblocking(int fd) { MUST(fcntl(fd, F_SETFL, O_NONBLOCK)); }

void await(int fd, short events) { MUST(poll(&(struct pollfd){fd, events, 0}, 1, -1)); }

int watch(int fd, unsigned events) {
    int epoll = MUST(epoll_create1(0));
    MUST(epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){events, {.fd = fd}}));
    return epoll;
}

void put(int fd, const char *text) { MUST(write(fd, text, strlen(text))); }

long fill(int fd) {
    long total = 0, size;
    nonblocking(fd);
    while ((size = write(fd, scratch, sizeof scratch)) > 0) total += size;
    see("full", size);
    return total;
}

char *pattern(size_t size) {
    unsigned *words = malloc(size);
    if (!words) abort();
    for (size_t i = 0; i < size / sizeof *words; i++) words[i] = i;
    return (char *)words;
}

static bool reads_pattern(int fd, size_t size) {
    char *expected = pattern(size);
    size_t total = 0;
    for (size_t got; (got = MUST(read(fd, scratch, sizeof scratch))); total += got)
        if (total + got > size || memcmp(scratch, expected + total, got)) return false;
    return total == size;
}

pid_t expect_pattern(Pair pair, size_t size) {
    pid_t child = LATER(close(pair.w); _exit(!reads_pattern(pair.r, size)));
    close(pair.r);
    return child;
}
