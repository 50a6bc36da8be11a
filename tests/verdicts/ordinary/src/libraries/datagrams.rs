//! The socket layer of quinn, and the options that other libraries set.

use crate::store::*;
use quinn_udp::{EcnCodepoint, RecvMeta, Transmit, UdpSocketState};
use std::io::IoSliceMut;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::os::fd::AsRawFd;

/// A datagram as its receiver sees it.
#[derive(PartialEq, Debug)]
struct Datagram {
    bytes: Vec<u8>,
    from: IpAddr,
    to: Option<IpAddr>,
    ecn: Option<EcnCodepoint>,
}

struct Endpoint {
    socket: UdpSocket,
    state: UdpSocketState,
}

impl Endpoint {
    fn bind(address: impl std::net::ToSocketAddrs) -> io::Result<Endpoint> {
        let socket = UdpSocket::bind(address)?;
        let state = UdpSocketState::new((&socket).into())?;
        Ok(Endpoint { socket, state })
    }

    /// Waits for datagrams, and splits those that the kernel has joined.
    async fn receive(&self) -> io::Result<(SocketAddr, Vec<Datagram>)> {
        let mut buffer = [0; 2048];
        let mut metas = [RecvMeta::default()];
        let socket = &self.socket;
        while let Err(error) =
            self.state.recv(socket.into(), &mut [IoSliceMut::new(&mut buffer)], &mut metas)
        {
            if error.kind() != io::ErrorKind::WouldBlock {
                return Err(error);
            }
            tokio::time::sleep(ms(1)).await;
        }
        let [meta] = metas;
        let datagrams = buffer[..meta.len].chunks(meta.stride).map(|bytes| Datagram {
            bytes: bytes.into(),
            from: meta.addr.ip(),
            to: meta.dst_ip,
            ecn: meta.ecn,
        });
        Ok((meta.addr, datagrams.collect()))
    }

    fn send(&self, transmit: &Transmit) -> io::Result<()> {
        self.state.try_send((&self.socket).into(), transmit)
    }
}

fn transmit(destination: SocketAddr, contents: &[u8]) -> Transmit<'_> {
    Transmit {
        destination,
        ecn: Some(EcnCodepoint::Ect0),
        contents,
        segment_size: None,
        src_ip: None,
    }
}

/// Sends three datagrams in one call between two sockets that are bound to `bound`.
async fn assert_batch_arrives(bound: &str, source: &str, destination: &str) -> R {
    let receiver = Endpoint::bind((bound, 0))?;
    // With a timestamp, Linux has no room for the ECN bits of a batch in the control buffer of
    // quinn-udp 0.6. A host declines that option, so it has none to turn off.
    _ = set_timestamps(&receiver.socket, false);
    let sender = Endpoint::bind((bound, 0))?;
    let from: IpAddr = source.parse()?;
    let to = SocketAddr::new(destination.parse()?, receiver.socket.local_addr()?.port());
    sender.send(&Transmit {
        segment_size: Some(2),
        src_ip: Some(from),
        ..transmit(to, b"abcde")
    })?;
    let mut seen = Vec::new();
    while seen.len() < 3 {
        seen.extend(tokio::time::timeout(ms(5000), receiver.receive()).await??.1);
    }
    let expected = ["ab", "cd", "e"].map(|text| Datagram {
        bytes: text.into(),
        from,
        to: Some(to.ip()),
        ecn: Some(EcnCodepoint::Ect0),
    });
    assert_eq!(seen, expected);
    Ok(())
}

async fn assert_ipv4_batch_arrives() -> R {
    assert_batch_arrives("0.0.0.0", "127.0.0.3", "127.0.0.2").await
}

async fn assert_ipv6_batches_arrive() -> R {
    assert_batch_arrives("::", "::ffff:127.0.0.3", "::ffff:127.0.0.2").await?;
    assert_batch_arrives("::", "::1", "::1").await
}

#[tokio::test]
async fn batches_arrive_on_linux() {
    assert_ipv4_batch_arrives().await.unwrap();
}

#[tokio::test]
#[ignore = "needs IPv6 on the loopback"]
async fn batches_arrive_on_linux_over_ipv6() {
    assert_ipv6_batches_arrive().await.unwrap();
}

#[test]
fn batches_arrive_in_a_host_as_on_linux() {
    async fn main() -> R {
        assert_ipv4_batch_arrives().await?;
        assert_ipv6_batches_arrive().await?;
        plain(false).await
    }
    let scenario = set(|system, _| store(system, main)).variants(&["correct"]);
    scenario.fault("process-crash", "a", "300ms", "50ms").seeds(0..1).run().assert_held();
}

/// The server answers from the address at which the request has arrived, as quinn does.
#[test]
fn a_store_on_quic_sockets() {
    async fn main(buggy: bool) -> R {
        let mut log = Log::open(!buggy)?;
        let server = Endpoint::bind("[::]:4433")?;
        loop {
            let (peer, requests) = server.receive().await?;
            for request in requests {
                let number = i64::from_be_bytes(request.bytes[..].try_into()?);
                let bytes = response(log.answer(number)?);
                server.send(&Transmit { src_ip: request.to, ..transmit(peer, &bytes) })?;
            }
        }
    }
    async fn perform(call: Call) -> Result<Value, ClientError> {
        let server = aftermath::net::lookup_host("a:4433").await?.next().ok_or("no address")?;
        let client = Endpoint::bind("0.0.0.0:0")?;
        client.send(&transmit(server, &request(&call).to_be_bytes()))?;
        let (_, responses) = client.receive().await?;
        assert_eq!((responses[0].from, responses[0].ecn), (server.ip(), Some(EcnCodepoint::Ect0)));
        let (numbers, _) = responses[0].bytes[8..].as_chunks();
        Ok(outcome(&call, numbers.iter().copied().map(i64::from_be_bytes).collect()))
    }
    let system = |system: &mut System, buggy| {
        system.host("a", move |_| main(buggy)).clients("client", 2, |_| perform);
    };
    right(set(system), runs(10).without(&["duplicate"]));
}

fn turn_on_timestamps() -> io::Result<()> {
    set_timestamps(&UdpSocket::bind("0.0.0.0:0")?, true)
}

fn set_timestamps(socket: &UdpSocket, on: bool) -> io::Result<()> {
    let on = libc::c_int::from(on);
    let value = (&raw const on).cast();
    // SAFETY: the value is an int of four bytes, which outlives the call.
    let result = unsafe {
        libc::setsockopt(socket.as_raw_fd(), libc::SOL_SOCKET, libc::SO_TIMESTAMPNS, value, 4)
    };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

#[test]
fn a_service_can_do_without_a_declined_option() {
    async fn main(buggy: bool) -> R {
        assert_eq!(turn_on_timestamps().unwrap_err().raw_os_error(), Some(libc::ENOPROTOOPT));
        plain(buggy).await
    }
    right(set(|system, buggy| store(system, move || main(buggy))), runs(10));
}

#[test]
#[should_panic(expected = "used the socket option SO_TIMESTAMPNS")]
fn a_service_that_needs_a_declined_option_is_not_accused() {
    async fn main() -> R {
        turn_on_timestamps()?;
        plain(false).await
    }
    set(|system, _| store(system, main)).run();
}
