//! A call that is not simulated fails the run with its name.

use super::pair::*;
use crate::{alone, fault, on};
use aftermath_core::hosts::Hosts;
use nix::sys::signal::{SigEvent, SigSet, SigevNotify, Signal};
use socket2::{Domain, Socket, Type};
use std::net::UdpSocket;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::sync::OnceLock;

#[track_caller]
fn assert_refused(call: fn() -> io::Result<()>, named: &str) {
    let service = alone(move || async move {
        // The run must fail even if the service carries on.
        let _ = call();
        pending().await
    });
    let mut plan = plan(1);
    plan.faults.push(fault(r#"{"process-crash": {}}"#, on("a"), 50, 10));
    let error = format!("{:?}", service.run(&plan).expect_err("the call is not simulated"));
    assert!(error.contains("host `a` used") && error.contains(named), "{error}");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn passing_a_descriptor() {
    use rustix::net::{SendAncillaryBuffer, SendAncillaryMessage, SendFlags, sendmsg};
    let send = || {
        let (socket, peer) = UnixStream::pair()?;
        let mut space = [std::mem::MaybeUninit::uninit(); 64];
        let fds = [peer.as_fd()];
        let mut control = SendAncillaryBuffer::new(&mut space);
        control.push(SendAncillaryMessage::ScmRights(&fds));
        Ok(sendmsg(socket, &[], &mut control, SendFlags::empty()).map(drop)?)
    };
    assert_refused(send, "`SCM_RIGHTS`");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn sequenced_packets() {
    let send = || Socket::pair(Domain::UNIX, Type::SEQPACKET, None)?.0.send(b"x").map(drop);
    assert_refused(send, "`SOCK_SEQPACKET`");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_thread_that_waits_for_signals() {
    let start = || {
        let wait = || while SigSet::from(Signal::SIGTERM).wait().is_err() {};
        std::thread::Builder::new().spawn(wait).map(drop)
    };
    assert_refused(start, "`rt_sigtimedwait` to wait for a signal");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_posix_timer_that_expires() {
    use nix::sys::timer::{Expiration, Timer, TimerSetTimeFlags};
    let arm = || {
        let event =
            SigEvent::new(SigevNotify::SigevSignal { signal: Signal::SIGALRM, si_value: 0 });
        let timer = Box::leak(Box::new(Timer::new(nix::time::ClockId::CLOCK_MONOTONIC, event)?));
        Ok(timer.set(Expiration::OneShot(ms(20).into()), TimerSetTimeFlags::empty())?)
    };
    assert_refused(arm, "`timer_create`, whose timer expired at 20 ms");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn an_alarm_only_once_it_expires() {
    let service = alone(|| async {
        nix::unistd::alarm::set(1);
        sleep(ms(300)).await;
        assert_eq!(nix::unistd::alarm::set(1), Some(1));
        pending().await
    });
    let error = service.run(&plan(300)).unwrap_err().to_string();
    assert!(error.contains("`alarm` or `setitimer`, which expired at 1300 ms"), "{error}");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_raw_socket() {
    assert_refused(|| Socket::new(Domain::IPV4, Type::RAW, None).map(drop), "a raw socket");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn an_ipv6_address() {
    assert_refused(|| UdpSocket::bind("[2001:db8::1]:1").map(drop), "IPv6 address [2001:db8::1]:1");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn an_unknown_option() {
    let set = || Socket::new(Domain::IPV4, Type::STREAM, None)?.set_out_of_band_inline(true);
    assert_refused(set, "the socket option SO_OOBINLINE of level SOL_SOCKET");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn waiting_on_the_thread_of_the_runtime() {
    assert_refused(|| UdpSocket::bind("127.0.0.1:1")?.recv(&mut [0]).map(drop), "block");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_socket_that_has_outlived_its_process() {
    static SOCKET: OnceLock<UdpSocket> = OnceLock::new();
    let send = || {
        let socket = SOCKET.get_or_init(|| UdpSocket::bind("127.0.0.1:1").unwrap());
        socket.send_to(b"", "127.0.0.1:1").map(drop)
    };
    assert_refused(send, "a socket that another process of host `a` opened");
}
