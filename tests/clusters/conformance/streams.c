// What all byte streams do: TCP connections, Unix sockets and pipes.
#include "probe.h"
#include <sys/sendfile.h>

#define ON_SOCKETS(name)                      \
    static void name(Pair p);                 \
    PROBE(tcp_##name) { name(tcp_pair()); }   \
    PROBE(unix_##name) { name(unix_pair()); } \
    static void name(Pair p)
#define ON_STREAMS(name)                      \
    static void name(Pair p);                 \
    PROBE(pipe_##name) { name(pipe_pair()); } \
    ON_SOCKETS(name)

static size_t overflow_size(Pair p) {
    return option(p.w, SOL_SOCKET, SO_DOMAIN) == AF_INET ? HUGE_SIZE : LARGE_SIZE;
}

ON_STREAMS(blocking_read) {
    LATER(put(p.w, "hello"); nap());
    close(p.w);
    see_read(p.r);
    see_read(p.r);
    see_poll(p.r, 0);
}

ON_STREAMS(nonblocking_read) {
    int unread;
    MUST(ioctl(p.r, FIONBIO, &(int){1}));
    see_read(dup(p.r));
    see("empty_read", read(p.r, scratch, 0));
    see("empty_write", write(p.w, "", 0));
    put(p.w, "hello");
    see_poll(p.r, POLLIN);
    MUST(ioctl(p.r, FIONREAD, &unread));
    see("unread", unread);
    see("readv", readv(p.r, (struct iovec[]){{scratch, 1}, {scratch + 1, 2}}, 2));
    see_read(p.r);
}

ON_STREAMS(large_write) {
    size_t size = overflow_size(p);
    pid_t reader = expect_pattern(p, size);
    see("write", write(p.w, pattern(size), size));
    close(p.w);
    see_exit(reader);
}

ON_STREAMS(large_writev) {
    size_t size = overflow_size(p);
    pid_t reader = expect_pattern(p, size);
    char *data = pattern(size);
    struct iovec parts[] = {{data, 7}, {data, 0}, {data + 7, size - 10}, {data + size - 3, 3}};
    see("writev", writev(p.w, parts, 4));
    see_if("parts_kept", parts[2].iov_base == data + 7 && parts[2].iov_len == size - 10);
    close(p.w);
    see_exit(reader);
}

ON_STREAMS(back_pressure) {
    struct epoll_event event;
    int epoll = watch(p.w, EPOLLOUT | EPOLLET);
    see("writable", epoll_wait(epoll, &event, 1, -1));
    long left = fill(p.w);
    pid_t reader = LATER(while (left) left -= MUST(read(p.r, scratch, sizeof scratch)));
    see("again", epoll_wait(epoll, &event, 1, -1));
    see_exit(reader);
}

ON_STREAMS(sigpipe) {
    close(p.r);
    see_exit(CHILD(for (;; nap()) put(p.w, "x")));
    count_signal(SIGPIPE, 0);
    see("write", write(p.w, "x", 1));
    see("nosignal", send(p.w, "x", 1, MSG_NOSIGNAL));
    see("caught", caught);
}

ON_STREAMS(killed_writer) {
    pid_t writer = CHILD(put(p.w, "last"); idle());
    close(p.w);
    see_read(p.r);
    WAKER(kill(writer, SIGKILL));
    see_read(p.r);
}

ON_STREAMS(dup_and_exec) {
    MUST(dup2(MUST(fcntl(p.w, F_DUPFD_CLOEXEC, 20)), 9));
    close(p.w);
    see_exit(CHILD(shell("printf inherited >&9")));
    see_read(p.r);
    close(20);
    see_poll(p.r, 0);
    MUST(dup2(0, 9));
    see_read(p.r);
}

ON_STREAMS(cloexec) {
    MUST(fcntl(p.w, F_SETFD, FD_CLOEXEC));
    pid_t child = LATER(shell("exec sleep 100"));
    close(p.w);
    see_read(p.r);
    kill(child, SIGKILL);
    see_exit(child);
}

ON_SOCKETS(half_close) {
    put(p.w, "question");
    MUST(shutdown(p.w, SHUT_WR));
    see_poll(p.r, POLLRDHUP);
    see_read(p.r);
    see_read(p.r);
    see("send", send(p.w, "x", 1, MSG_NOSIGNAL));
    put(p.r, "answer");
    close(p.r);
    see_poll(p.w, POLLRDHUP);
    see_read(p.w);
}

ON_SOCKETS(shutdown_wakes_reader) {
    WAKER(MUST(shutdown(p.r, SHUT_RD)));
    see_read(p.r);
}

ON_SOCKETS(close_unread) {
    put(p.w, "unread");
    await(p.r, POLLIN);
    close(p.r);
    see_read(p.w);
    see_read(p.w);
    see("send", send(p.w, "x", 1, MSG_NOSIGNAL));
}

ON_SOCKETS(peek) {
    see("dontwait", recv(p.r, scratch, 9, MSG_PEEK | MSG_DONTWAIT));
    WAKER(put(p.w, "hello"));
    see("peek", recv(p.r, scratch, 2, MSG_PEEK));
    see_read(p.r);
}

ON_SOCKETS(waitall) {
    LATER(put(p.w, "ab"); nap(); put(p.w, "cdef"));
    close(p.w);
    see("whole", recv(p.r, scratch, 5, MSG_WAITALL));
    see("rest", recv(p.r, scratch + 5, 5, MSG_WAITALL));
    say("'%.6s'", scratch);
}

// These timeouts count in ticks, which lag on a busy machine, so their length is not observed.
ON_SOCKETS(timeouts) {
    set_timeout(p.r, SO_RCVTIMEO, SHORT_MS);
    see_read(p.r);
    set_timeout(p.r, SO_RCVTIMEO, LONG_MS);
    WAKER(put(p.w, "in time"));
    see_read(p.r);
    set_timeout(p.w, SO_SNDTIMEO, SHORT_MS);
    while (write(p.w, scratch, sizeof scratch) > 0) continue;
    see_error("write", errno);
}

ON_SOCKETS(messages) {
    struct iovec out[] = {{"he", 2}, {"llo", 3}}, in[] = {{scratch + 4, 1}, {scratch, 4}};
    char name[128];
    struct msghdr message = {name, sizeof name, in, 2, NULL, 0, 0};
    see("sendmsg", sendmsg(p.w, &(struct msghdr){.msg_iov = out, .msg_iovlen = 2}, 0));
    see("recvmsg", recvmsg(p.r, &message, 0));
    say("'%.5s' name=%u flags=%d", scratch, message.msg_namelen, message.msg_flags);
}

ON_SOCKETS(send_file) {
    int file = MUST(open("file", O_CREAT | O_RDWR, 0600));
    MUST(write(file, pattern(LARGE_SIZE), LARGE_SIZE));
    pid_t reader = expect_pattern(p, LARGE_SIZE);
    off_t offset = 0;
    while (MUST(sendfile(p.w, file, &offset, LARGE_SIZE))) continue;
    see("offset", offset);
    close(p.w);
    see_exit(reader);
}

// Go's io.Copy between connections.
ON_SOCKETS(splice_echo) {
    Pair buffer = pipe_pair();
    WAKER(put(p.w, "hello"));
    see("in", MUST(splice(p.r, NULL, buffer.w, NULL, 99, 0)));
    see("out", MUST(splice(buffer.r, NULL, p.r, NULL, 5, 0)));
    see_read(p.w);
}

// While the message is in flight, no process has the descriptor.
ON_STREAMS(scm_rights) {
    Pair channel = unix_pair();
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(int))];
    } control = {{CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS}};
    struct msghdr message = {NULL, 0, &(struct iovec){scratch, 1}, 1, &control, sizeof control, 0};
    memcpy(CMSG_DATA(&control.header), &p.w, sizeof p.w);
    see("sendmsg", sendmsg(channel.w, &message, 0));
    close(p.w);
    LATER(MUST(recvmsg(channel.r, &message, 0));
          memcpy(&p.w, CMSG_DATA(&control.header), sizeof p.w); put(p.w, "passed"));
    see_read(p.r);
    see_read(p.r);
}
