//! System calls that bypass libc, as those of rustix do.

use super::pair::*;
use crate::{fault, on};
use aftermath_core::hosts::{HostAt, HostFault, PointKind};
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::event::{EventfdFlags, Timespec, eventfd};
use rustix::net::{MMsgHdr, SendAncillaryBuffer, SendFlags, sendmmsg};
use rustix::net::{RecvAncillaryBuffer, RecvFlags, ReturnFlags, recvmsg};
use std::io::{IoSlice, IoSliceMut};
use tokio::net::UdpSocket;

#[test]
fn epoll_reports_levels_edges_and_single_shots() {
    let client = |_| async {
        let mut reports = Vec::new();
        for mode in [EventFlags::empty(), EventFlags::ET, EventFlags::ONESHOT] {
            let watcher = epoll::create(CreateFlags::CLOEXEC)?;
            let counter = eventfd(0, EventfdFlags::NONBLOCK)?;
            epoll::add(&watcher, &counter, EventData::new_u64(1), EventFlags::IN | mode)?;
            let mut counts = String::new();
            for step in ["idle", "write", "idle", "write", "read"] {
                match step {
                    "write" => rustix::io::write(&counter, &1_u64.to_ne_bytes())?,
                    "read" => rustix::io::read(&counter, &mut [0; 8])?,
                    _ => 0,
                };
                let mut events = [epoll::Event { flags: mode, data: EventData::new_u64(0) }; 4];
                counts +=
                    &epoll::wait(&watcher, &mut events, Some(&Timespec::default()))?.to_string();
            }
            reports.push(counts);
        }
        Ok(reports.join(" "))
    };
    assert_on_both(echo, client, "01110 01010 01000");
}

#[test]
fn a_message_reports_its_sender_and_that_it_was_cut() {
    let client = |_| async {
        let socket = UdpSocket::bind("127.0.0.1:0").await?;
        socket.send_to(b"abcd", socket.local_addr()?).await?;
        socket.readable().await?;
        let mut bytes = [0; 3];
        let mut control = RecvAncillaryBuffer::default();
        let got =
            recvmsg(&socket, &mut [IoSliceMut::new(&mut bytes)], &mut control, RecvFlags::TRUNC)?;
        let is_own = got.address == Some(socket.local_addr()?.into());
        Ok(format!("{} {} {is_own}", got.bytes, got.flags.contains(ReturnFlags::TRUNC)))
    };
    assert_on_both(echo, client, "4 true true");
}

#[test]
fn sendmmsg_sends_datagrams_until_one_fails() {
    let client = |_| async {
        let socket = UdpSocket::bind("127.0.0.1:0").await?;
        let large = vec![0; 70_000];
        socket.connect(socket.local_addr()?).await?;
        let parts = [&b"ab"[..], b"c", &large, b"d"].map(|bytes| [IoSlice::new(bytes)]);
        let mut controls: [SendAncillaryBuffer; 4] = Default::default();
        let messages = parts.iter().zip(&mut controls);
        let mut messages: Vec<_> = messages.map(|(part, none)| MMsgHdr::new(part, none)).collect();
        let count = sendmmsg(&socket, &mut messages, SendFlags::empty())?;
        let error = sendmmsg(&socket, &mut messages[count..], SendFlags::empty()).unwrap_err();
        assert_eq!(error, rustix::io::Errno::MSGSIZE);
        let sent: Vec<_> = messages.iter().map(MMsgHdr::bytes_sent).collect();
        let got = [socket.recv(&mut [0; 8]).await?, socket.recv(&mut [0; 8]).await?];
        Ok(format!("{count} {sent:?} {got:?} {}", socket.try_recv(&mut [0]).is_ok()))
    };
    assert_on_both(echo, client, "2 [2, 1, 0, 0] [2, 1] false");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_host_knows_its_name() {
    let client = |_| async { Ok(rustix::system::uname().nodename().to_string_lossy().into()) };
    assert_result(&simulate(echo, client, &[]), "client");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn nothing_leaves_after_the_send_at_which_a_process_dies() {
    let server = |listener: TcpListener| async move {
        let (client, _) = listener.accept().await?;
        for byte in b"abc" {
            let _ = rustix::io::write(&client, &[*byte]);
        }
        pending().await
    };
    let client = |address| async {
        let mut got = String::new();
        TcpStream::connect(address).await?.read_to_string(&mut got).await.map(|_| got)
    };
    let at = HostAt::Point { kind: PointKind::Send, nth: 2 };
    let crash = HostFault { at, ..fault(r#"{"process-crash": {}}"#, on("server"), 0, 100) };
    assert_result(&simulate(server, client, &[crash]), "ab");
}
