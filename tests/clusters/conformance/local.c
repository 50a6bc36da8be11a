// FIFOs, named Unix sockets and eventfd.
#include "probe.h"
#include <sys/un.h>

PROBE(fifo_reader_first) {
    MUST(mkfifo("fifo", 0600));
    LATER(put(MUST(open("fifo", O_WRONLY)), "hello"));
    int fd = MUST(open("fifo", O_RDONLY));
    see_read(fd);
    see_read(fd);
}

PROBE(fifo_writer_first) {
    MUST(mkfifo("fifo", 0600));
    see("nonblocking", open("fifo", O_WRONLY | O_NONBLOCK));
    WAKER(see_read(MUST(open("fifo", O_RDONLY))));
    put(MUST(open("fifo", O_WRONLY)), "hello");
}

// With a backlog of 0, the second connection waits until the first is accepted.
PROBE(unix_path) {
    struct sockaddr_un at = {AF_UNIX, "socket"};
    int server = MUST(socket(AF_UNIX, SOCK_STREAM, 0));
#define CONNECT(flags) connect(socket(AF_UNIX, SOCK_STREAM | flags, 0), &at, sizeof at)
    see("missing", CONNECT(0));
    MUST(bind(server, &at, sizeof at));
    see("bound", CONNECT(0));
    MUST(listen(server, 0));
    see("first", CONNECT(0));
    see("full", CONNECT(SOCK_NONBLOCK));
    pid_t child = LATER(for (int i = 0; i < 2; i++) MUST(accept(server, NULL, NULL)));
    see("second", CONNECT(0));
    see_exit(child);
}

PROBE(unix_datagrams) {
    int fds[2], total = 0;
    MUST(socketpair(AF_UNIX, SOCK_DGRAM, 0, fds));
    CHILD(for (int i = 0; i < 20; i++) MUST(write(fds[1], scratch, 50000)));
    nap();
    for (int i = 0; i < 20; i++) total += MUST(read(fds[0], scratch, sizeof scratch));
    see("total", total);
}

static void see_count(int fd) {
    eventfd_t count;
    see("count", eventfd_read(fd, &count) ?: (long)count);
}

PROBE(eventfd_counter) {
    int fd = MUST(eventfd(0, 0));
    WAKER(eventfd_write(fd, 3));
    see_count(fd);
    fd = MUST(eventfd(2, EFD_SEMAPHORE | EFD_NONBLOCK));
    for (int i = 0; i < 3; i++) see_count(fd);
}

PROBE(eventfd_full) {
    int fd = MUST(eventfd(0, 0));
    MUST(eventfd_write(fd, UINT64_MAX - 1));
    see_poll(fd, 0);
    WAKER(MUST(read(fd, scratch, 8)));
    see("write", eventfd_write(fd, 5));
    see_count(fd);
}
