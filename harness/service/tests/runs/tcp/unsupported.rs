//! A call that is not simulated fails the run with its name.

use super::IS_SIMULATED;
use super::pair::*;
use crate::{alone, fault, on};
use aftermath_core::hosts::Hosts;
use socket2::{Domain, Socket, Type};
use std::net::UdpSocket;
use std::sync::OnceLock;

#[track_caller]
fn assert_refused(call: fn() -> io::Result<()>, named: &str) {
    if !IS_SIMULATED {
        return;
    }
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
fn a_unix_socket_path() {
    let bind = || tokio::net::UnixListener::bind("service.sock").map(drop);
    assert_refused(bind, "the Unix socket `service.sock`");
}

#[test]
fn a_raw_socket() {
    assert_refused(|| Socket::new(Domain::IPV4, Type::RAW, None).map(drop), "a raw socket");
}

#[test]
fn an_ipv6_address() {
    assert_refused(|| UdpSocket::bind("[2001:db8::1]:1").map(drop), "IPv6 address [2001:db8::1]:1");
}

#[test]
fn an_unknown_option() {
    let set = || Socket::new(Domain::IPV4, Type::STREAM, None)?.set_out_of_band_inline(true);
    assert_refused(set, "the socket option 10 of level SOL_SOCKET");
}

#[test]
fn waiting_on_the_thread_of_the_runtime() {
    assert_refused(|| UdpSocket::bind("127.0.0.1:1")?.recv(&mut [0]).map(drop), "block");
}

#[test]
fn a_socket_that_has_outlived_its_process() {
    static SOCKET: OnceLock<UdpSocket> = OnceLock::new();
    let send = || {
        let socket = SOCKET.get_or_init(|| UdpSocket::bind("127.0.0.1:1").unwrap());
        socket.send_to(b"", "127.0.0.1:1").map(drop)
    };
    assert_refused(send, "a socket that another process of host `a` opened");
}
