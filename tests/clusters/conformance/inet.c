// Connections, addresses and options of TCP, and UDP.
#include "probe.h"
#include <netinet/tcp.h>

static int tcp(int flags) { return MUST(socket(AF_INET, SOCK_STREAM | flags, 0)); }

static void close_lingering(int fd, int seconds) {
    struct linger linger = {1, seconds};
    MUST(setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger));
    see("close", close(fd));
}

PROBE(tcp_accept) {
    int server = listener(), client = tcp(0);
    Address peer = {.size = sizeof peer.v6};
    WAKER(MUST(connect_to(client, local(server))));
    int fd = MUST(accept4(server, &peer.any, &peer.size, SOCK_NONBLOCK | SOCK_CLOEXEC));
    see_ip("peer", peer);
    see_if("ports", ntohs(peer.v4.sin_port) == port_of(client) && port_of(fd) == port_of(server));
    see("cloexec", fcntl(fd, F_GETFD));
    see_read(fd);
}

PROBE(tcp_nonblocking_connect) {
    int server = listener(), client = tcp(SOCK_NONBLOCK);
    nonblocking(server);
    see("accept", accept(server, NULL, NULL));
    see("connect", connect_to(client, local(server)));
    see_poll(client, POLLOUT);
    see_error("error", option(client, SOL_SOCKET, SO_ERROR));
    see_poll(server, POLLIN);
    see("inherited", fcntl(accept(server, NULL, NULL), F_GETFL) & O_NONBLOCK);
}

PROBE(tcp_connect_again) {
    int server = listener(), client = tcp(SOCK_NONBLOCK);
    see("first", connect_to(client, local(server)));
    await(client, POLLOUT);
    see("second", connect_to(client, local(server)));
    see("third", connect_to(client, local(server)));
}

PROBE(tcp_refused) {
    Address closed = local(bound(SOCK_STREAM, "127.0.0.1"));
    int client = tcp(SOCK_NONBLOCK);
    see("blocking", connect_to(tcp(0), closed));
    see("nonblocking", connect_to(client, closed));
    see_poll(client, POLLOUT);
    see_error("error", option(client, SOL_SOCKET, SO_ERROR));
    see_error("again", option(client, SOL_SOCKET, SO_ERROR));
}

PROBE(tcp_unconnected) {
    int fd = tcp(0);
    Address at = local(fd);
    see_ip("local", at);
    see("peer", getpeername(fd, &at.any, &at.size));
    see_poll(fd, 0);
    see_read(fd);
    see("send", send(fd, "x", 1, MSG_NOSIGNAL));
    see("accept", accept(fd, NULL, NULL));
    see("shutdown", shutdown(fd, SHUT_RDWR));
}

PROBE(tcp_bind) {
    int server = listener();
    Address at = local(server);
    see("taken", bind_to(tcp(0), at));
    see("twice", bind_to(server, address("127.0.0.1", 0)));
    close(server);
    see("freed", bind_to(tcp(0), at));
}

PROBE(tcp_port_on_two_addresses) {
    see("bind", bind_to(tcp(0), address("127.0.0.2", port_of(listener()))));
}

PROBE(tcp_port_with_connection) { see("bind", bind_to(tcp(0), local(tcp_pair().r))); }

PROBE(tcp_reuseport) {
    Address at = address("127.0.0.1", 0);
    for (int i = 0; i < 2; i++) {
        int fd = tcp(0);
        MUST(set_option(fd, SOL_SOCKET, SO_REUSEPORT, 1));
        see("bind", bind_to(fd, at));
        see("listen", listen(fd, 1));
        at = local(fd);
    }
}

PROBE(tcp_listener_closes) {
    int server = listener(), client = dial(SOCK_STREAM, local(server));
    await(server, POLLIN);
    close(server);
    see_read(client);
}

PROBE(tcp_shutdown_wakes_accept) {
    int server = listener();
    WAKER(MUST(shutdown(server, SHUT_RDWR)));
    see("accept", accept(server, NULL, NULL));
}

PROBE(tcp_linger_zero) {
    Pair p = tcp_pair();
    close_lingering(p.w, 0);
    see_poll(p.r, POLLIN);
    see_read(p.r);
    see_read(p.r);
}

PROBE(tcp_linger) {
    Pair p = tcp_pair();
    put(p.w, "last");
    close_lingering(p.w, 5);
    see_read(p.r);
    see_read(p.r);
}

PROBE(tcp_dual_stack) {
    int server = bound(SOCK_STREAM, "::");
    MUST(listen(server, 2));
    for (int i = 0; i < 2; i++) {
        Address peer = {.size = sizeof peer.v6};
        dial(SOCK_STREAM, address(i ? "::ffff:127.0.0.1" : "127.0.0.1", port_of(server)));
        MUST(accept(server, &peer.any, &peer.size));
        see_ip("peer", peer);
    }
}

PROBE(tcp_v6_only) {
    int v4 = bound(SOCK_STREAM, "127.0.0.1"), v6 = MUST(socket(AF_INET6, SOCK_STREAM, 0));
    MUST(set_option(v6, IPPROTO_IPV6, IPV6_V6ONLY, 1));
    see("bind", bind_to(v6, address("::", port_of(v4))));
    MUST(listen(v6, 1));
    see("v4", connect_to(tcp(0), local(v4)));
}

PROBE(tcp_v6_loopback) {
    int server = MUST(socket(AF_INET6, SOCK_STREAM, 0));
    if (bind_to(server, address("::1", 0))) return see_error("bind", errno);
    MUST(listen(server, 1));
    see_ip("local", local(dial(SOCK_STREAM, local(server))));
}

PROBE(tcp_options) {
    int fd = tcp(0);
#define SET(level, name, to) see(#name, set_option(fd, level, name, to) ?: option(fd, level, name))
    SET(SOL_SOCKET, SO_REUSEADDR, 1);
    SET(SOL_SOCKET, SO_KEEPALIVE, 1);
    SET(SOL_TCP, TCP_NODELAY, 1);
    SET(SOL_TCP, TCP_KEEPIDLE, 15);
    SET(SOL_TCP, TCP_KEEPINTVL, 5);
    SET(SOL_TCP, TCP_KEEPCNT, 3);
    SET(SOL_TCP, TCP_USER_TIMEOUT, 9000);
    SET(SOL_IP, IP_TOS, 16);
}

PROBE(tcp_buffer_sizes) {
    int fd = tcp(0);
    SET(SOL_SOCKET, SO_SNDBUF, 32768);
    SET(SOL_SOCKET, SO_RCVBUF, 32768);
}

PROBE(tcp_identity) {
    int fd = listener();
    struct stat status;
    MUST(fstat(fd, &status));
    see_if("socket", S_ISSOCK(status.st_mode));
    see("domain", option(fd, SOL_SOCKET, SO_DOMAIN));
    see("type", option(fd, SOL_SOCKET, SO_TYPE));
    see("protocol", option(fd, SOL_SOCKET, SO_PROTOCOL));
    see("listens", option(fd, SOL_SOCKET, SO_ACCEPTCONN));
    see("seek", lseek(fd, 0, SEEK_CUR));
}

PROBE(tcp_info) {
    struct tcp_info info = {0};
    see("get", getsockopt(tcp_pair().w, SOL_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}));
    see_if("established", info.tcpi_state == TCP_ESTABLISHED);
}

PROBE(udp_reply) {
    Pair p = udp_pair();
    Address from = {.size = sizeof from.v6};
    WAKER(put(p.w, "ping"));
    see("recvfrom", recvfrom(p.r, scratch, 99, 0, &from.any, &from.size));
    see_ip("from", from);
    see("sendto", sendto(p.r, "pong", 4, 0, &from.any, from.size));
    see_read(p.w);
}

PROBE(udp_sizes) {
    Pair p = udp_pair();
    struct msghdr message = {.msg_iov = &(struct iovec){scratch, 2}, .msg_iovlen = 1};
    put(p.w, "hello");
    see("peek", recv(p.r, scratch, 1, MSG_PEEK | MSG_TRUNC));
    see("recvmsg", recvmsg(p.r, &message, 0));
    see_if("truncated", message.msg_flags == MSG_TRUNC);
    see("empty", send(p.w, "", 0, 0));
    see_read(p.r);
    see("too_long", send(p.w, scratch, 65508, 0));
    see("longest", send(p.w, scratch, 65507, 0));
    see("recv", recv(p.r, scratch, sizeof scratch, 0));
}

PROBE(udp_idle) {
    int fd = bound(SOCK_DGRAM, "127.0.0.1");
    see_poll(fd, 0);
    see("send", send(fd, "x", 1, 0));
    see("dontwait", recv(fd, scratch, 1, MSG_DONTWAIT));
    set_timeout(fd, SO_RCVTIMEO, SHORT_MS);
    see_read(fd);
}

PROBE(udp_refused) {
    Pair p = udp_pair();
    close(p.r);
    put(p.w, "x");
    set_timeout(p.w, SO_RCVTIMEO, 10000);
    see_read(p.w);
}

PROBE(udp_batches) {
    Pair p = udp_pair();
    struct msghdr one = {.msg_iov = &(struct iovec){scratch, 3}, .msg_iovlen = 1};
    struct mmsghdr out[] = {{one, 0}, {one, 0}}, in[] = {{one, 0}, {one, 0}};
    see("sendmmsg", sendmmsg(p.w, out, 2, 0));
    see("recvmmsg", recvmmsg(p.r, in, 2, 0, NULL));
    say("sizes=%u,%u", out[1].msg_len, in[1].msg_len);
}

// getaddrinfo does this to sort its results.
PROBE(udp_disconnect) {
    Pair p = udp_pair();
    see_ip("local", local(p.w));
    see("connect", connect_to(p.w, (Address){.any = {AF_UNSPEC, ""}, .size = 16}));
    see("send", send(p.w, "x", 1, 0));
}
