// Calls, socket options and control messages that servers try, and the lists of sockets.
#include "probe.h"
#include <linux/aio_abi.h>
#include <linux/netlink.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <sys/timerfd.h>

#define SET(level, name, to) see(#name, set_option(fd, level, name, to) ?: option(fd, level, name))

// What Linux answers depends on how it was built, so both answers count as the same.
static void see_or_absent(const char *label, long result, int error) {
    see_if(label, result >= 0 || errno == error || errno == EPERM);
}

PROBE(optional_calls) {
    aio_context_t context = 0;
    see_or_absent("io_setup", syscall(SYS_io_setup, 1, &context), ENOSYS);
    see_or_absent("syslog", syscall(SYS_syslog, 10, NULL, 0), ENOSYS);
    see("unassigned", syscall(999));
}

// Netty tries whether these calls exist in this way.
PROBE(negative_descriptor) {
    see("sendmmsg", sendmmsg(-1, NULL, 0, 0));
    see("recvmmsg", recvmmsg(-1, NULL, 0, 0, NULL));
    see("read", read(-1, scratch, 1));
}

PROBE(optional_sockets) {
    see_or_absent("sctp", socket(AF_INET, SOCK_STREAM, IPPROTO_SCTP), EPROTONOSUPPORT);
    see_or_absent("diag", socket(AF_NETLINK, SOCK_RAW, NETLINK_SOCK_DIAG), EPROTONOSUPPORT);
    see("family", socket(AF_DECnet, SOCK_STREAM, 0));
}

PROBE(options_accepted) {
    int fd = MUST(socket(AF_INET6, SOCK_DGRAM, 0));
    SET(SOL_IP, IP_FREEBIND, 1);
    SET(SOL_IP, IP_RECVTTL, 1);
    SET(SOL_IPV6, IPV6_RECVTCLASS, 1);
    SET(SOL_IPV6, IPV6_RECVPKTINFO, 1);
    SET(SOL_IPV6, IPV6_DONTFRAG, 1);
    SET(SOL_SOCKET, SO_RCVLOWAT, 1);
    SET(SOL_IP, IP_TRANSPARENT, 0);
    see("unassigned", set_option(fd, SOL_SOCKET, 999, 1));
    see("bind", bind_to(fd, address("::", 0)));
}

PROBE(options_absent) {
    int fd = MUST(socket(AF_INET, SOCK_DGRAM, 0));
    SET(SOL_UDP, UDP_SEGMENT, 512);
    see("get", option(fd, SOL_UDP, UDP_SEGMENT));
    SET(SOL_SOCKET, SO_TIMESTAMP, 1);
}

PROBE(option_low_water_mark) {
    int fd = tcp_pair().r;
    SET(SOL_SOCKET, SO_RCVLOWAT, 10);
}

PROBE(option_free_bind_elsewhere) {
    int fd = MUST(socket(AF_INET, SOCK_STREAM, 0));
    see("bound", bind_to(fd, address("192.0.2.1", 0)));
    MUST(set_option(fd, SOL_IP, IP_FREEBIND, 1));
    see("free", bind_to(fd, address("192.0.2.1", 0)));
}

PROBE(timerfd_cancel_on_set) {
    int fd = MUST(timerfd_create(CLOCK_REALTIME, 0));
    struct itimerspec setting = {.it_value = soon(CLOCK_REALTIME)};
    see("set", timerfd_settime(fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &setting, NULL));
}

PROBE(tcp_no_urgent_data) { see("recv", recv(tcp_pair().r, scratch, 1, MSG_OOB)); }

// Receives a datagram with `room` bytes for control messages, and says what those are. It then
// answers with the same control messages, as DNS servers do.
static void see_controls(int fd, size_t room) {
    _Alignas(struct cmsghdr) char controls[256] = {0};
    Address from;
    struct msghdr message = {&from.any, sizeof from.v6, &(struct iovec){scratch, 9}, 1, controls, room, 0};
    message.msg_iov->iov_len = MUST(recvmsg(fd, &message, 0));
    say("length=%zu", message.msg_controllen);
    see_if("truncated", message.msg_flags & MSG_CTRUNC);
    for (struct cmsghdr *next = CMSG_FIRSTHDR(&message); next; next = CMSG_NXTHDR(&message, next)) {
        say("%d/%d:", next->cmsg_level, next->cmsg_type);
        for (size_t i = 0; CMSG_LEN(i) < next->cmsg_len; i++) dprintf(1, "%02x", CMSG_DATA(next)[i]);
    }
    if (!message.msg_flags) see("answer", sendmsg(fd, &message, 0));
}

static int reporting(const char *ip) {
    int fd = bound(SOCK_DGRAM, ip);
    MUST(set_option(fd, SOL_IP, IP_PKTINFO, 1));
    MUST(set_option(fd, SOL_IP, IP_RECVTTL, 1));
    MUST(set_option(fd, SOL_IP, IP_RECVTOS, 1));
    return fd;
}

PROBE(udp_controls) {
    int fd = reporting("0.0.0.0");
    int client = dial(SOCK_DGRAM, address("127.0.0.1", port_of(fd)));
    // The first is room for all. The others end within data, within a header, and at once.
    size_t rooms[] = {256, 20, 40, 0};
    for (int i = 0; i < 4; i++) {
        put(client, "ping");
        see_controls(fd, rooms[i]);
    }
    see_read(client);
    MUST(set_option(fd, SOL_IP, IP_PKTINFO, 0));
    put(client, "ping");
    see_controls(fd, 256);
}

PROBE(udp_controls_dual_stack) {
    int fd = reporting("::");
    MUST(set_option(fd, SOL_IPV6, IPV6_RECVPKTINFO, 1));
    MUST(set_option(fd, SOL_IPV6, IPV6_RECVTCLASS, 1));
    put(dial(SOCK_DGRAM, address("127.0.0.1", port_of(fd))), "ping");
    see_controls(fd, 256);
}

PROBE(udp_controls_own_address) {
    int fd = reporting("0.0.0.0");
    put(dial(SOCK_DGRAM, address(getenv("IP"), port_of(fd))), "ping");
    see_controls(fd, 256);
}

PROBE(socket_lists) {
    int server = MUST(socket(AF_INET, SOCK_STREAM, 0));
    MUST(bind_to(server, address("127.0.0.1", 4444)));
    MUST(listen(server, 1));
    int client = dial(SOCK_STREAM, local(server));
    int accepted = MUST(accept(server, NULL, NULL));
    put(client, "hello");
    await(accepted, POLLIN);
    MUST(bind_to(MUST(socket(AF_INET6, SOCK_DGRAM, 0)), address("::", 4444)));
    struct stat status;
    MUST(fstat(server, &status));
    // Of each socket on the port: its address, its state, its unread bytes, and whether it is `server`.
    sprintf(scratch,
            "awk '$2 ~ /:115C/ { print \" \" $2, $4, substr($5, 10), $10 == %lu }' "
            "/proc/net/tcp /proc/net/tcp6 /proc/net/udp /proc/net/udp6 | sort | tr -d '\\n'",
            status.st_ino);
    shell(scratch);
}
