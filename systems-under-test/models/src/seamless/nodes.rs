//! The hosts that a frame passes: client, sender, one or two LANs, receiver and application.

use super::discard::Discard;
use crate::wire::{decode, encode};
use aftermath_sim::net::UdpSocket;
use aftermath_sim::{Input, Sink};
use serde::{Deserialize, Serialize};
use std::io::Result;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::sync::mpsc::unbounded_channel;
use tokio::time::{Instant, sleep, sleep_until};

const PORT: u16 = 7000;
/// `HSR_SEQNR_START`. FRER starts at 0, which changes nothing: its recovery compares distances.
const FIRST_SEQUENCE: u16 = u16::MAX - 1024;

/// Like short Ethernet frames, all have the same size on every hop.
#[derive(Serialize, Deserialize)]
struct Frame {
    /// The number in the PRP trailer, HSR tag or R-TAG; the sender fills it in.
    #[serde(with = "postcard::fixint::be")]
    sequence: u16,
    #[serde(with = "postcard::fixint::be")]
    input: u64,
}

async fn listen() -> Result<UdpSocket> {
    UdpSocket::bind(("0.0.0.0", PORT)).await
}

async fn receive(socket: &UdpSocket) -> Result<(Frame, SocketAddr)> {
    let mut bytes = [0; size_of::<Frame>()];
    let (length, from) = socket.recv_from(&mut bytes).await?;
    Ok((decode(&bytes[..length])?, from))
}

async fn send(socket: &UdpSocket, frame: &Frame, host: &str) -> Result<()> {
    socket.send_to(&encode(frame), (host, PORT)).await.map(drop)
}

/// Stands for the application's call of `send`. An input is accepted once the sender has put it on
/// every LAN, and is never repeated.
pub async fn client(input: Input) -> Result<()> {
    let socket = UdpSocket::bind("0.0.0.0:0").await?;
    send(&socket, &Frame { sequence: 0, input: input.id }, "sender").await?;
    while receive(&socket).await?.0.input != input.id {}
    Ok(())
}

/// Numbers each frame and sends it on every LAN. The counter does not survive a reboot.
pub async fn sender(lans: &[&str], reboot_interval: Duration) -> Result<()> {
    sleep(reboot_interval).await;
    let socket = listen().await?;
    let mut sequence = FIRST_SEQUENCE;
    loop {
        let (frame, client) = receive(&socket).await?;
        let frame = Frame { sequence, ..frame };
        sequence = sequence.wrapping_add(1);
        for lan in lans {
            send(&socket, &frame, lan).await?;
        }
        socket.send_to(&encode(&frame), client).await?;
    }
}

/// The switches of one path, which forward each frame after `delay`, in order.
pub async fn lan(delay: Duration) -> Result<()> {
    let socket = listen().await?;
    let (queue, mut queued) = unbounded_channel();
    let ingress = async {
        while queue.send((receive(&socket).await?.0, Instant::now() + delay)).is_ok() {}
        Result::Ok(())
    };
    let egress = async {
        while let Some((frame, due)) = queued.recv().await {
            sleep_until(due).await;
            send(&socket, &frame, "receiver").await?;
        }
        Ok(())
    };
    tokio::try_join!(biased; ingress, egress).map(drop)
}

/// Hands on the frames that pass, whichever LAN they come from. It detects no failure.
pub async fn receiver(mut discard: impl Discard) -> Result<()> {
    let socket = listen().await?;
    loop {
        let (frame, _) = receive(&socket).await?;
        if discard.passes(frame.sequence, Instant::now()) {
            send(&socket, &frame, "application").await?;
        }
    }
}

/// Reports every frame that the receiver hands on.
pub async fn application(sink: Sink) -> Result<()> {
    let socket = listen().await?;
    loop {
        sink.output(receive(&socket).await?.0.input, "");
    }
}
