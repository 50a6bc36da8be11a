//! System calls beyond those of the facade give the same results in a run and on Linux.

use super::pair::*;
use socket2::{Domain, SockRef, Socket, Type};
use std::io::{IoSlice, IoSliceMut, Read, Write};
use std::net::{SocketAddr, ToSocketAddrs};
use tokio::net::unix::pipe;
use tokio::net::{TcpSocket, UdpSocket, UnixStream, lookup_host};
use tokio::task::spawn_blocking;

fn kind<T>(result: io::Result<T>) -> String {
    text(result.map(|_| "ok".into()))
}

#[test]
fn a_port_refuses_connections_until_its_socket_listens() {
    let client = |_| async {
        let socket = TcpSocket::new_v4()?;
        socket.bind(([127, 0, 0, 1], 0).into())?;
        let address = socket.local_addr()?;
        let early = kind(TcpStream::connect(address).await);
        tokio::spawn(echo(socket.listen(8)?));
        Ok(format!("{early}, {}", ask(address.to_string()).await?))
    };
    assert_on_both(echo, client, "ConnectionRefused, hello");
}

#[test]
fn a_socket_that_was_refused_can_connect_again() {
    fn call() -> io::Result<String> {
        let [server, client] = [(); 2].map(|()| Socket::new(Domain::IPV4, Type::STREAM, None));
        let server = server?;
        let client = client?;
        server.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into())?;
        let address = server.local_addr()?;
        let early = [(); 2].map(|()| kind(client.connect(&address))).join(" ");
        server.listen(1)?;
        client.connect(&address)?;
        let again = client.connect(&address).unwrap_err().raw_os_error();
        Ok(format!("{early} {}", again == Some(libc::EISCONN)))
    }
    let client = |_| async { spawn_blocking(call).await? };
    assert_on_both(echo, client, "ConnectionRefused ConnectionRefused true");
}

#[test]
fn a_bound_client_keeps_its_address() {
    let client = |_| async {
        let listener = TcpListener::bind("0.0.0.0:0").await?;
        let socket = TcpSocket::new_v4()?;
        socket.bind(([127, 0, 0, 1], 0).into())?;
        let own = socket.local_addr()?;
        let _stream =
            socket.connect(([127, 0, 0, 1], listener.local_addr()?.port()).into()).await?;
        Ok((listener.accept().await?.1 == own).to_string())
    };
    assert_on_both(echo, client, "true");
}

#[test]
fn a_full_accept_queue_ignores_new_clients() {
    let client = |_| async {
        let socket = TcpSocket::new_v4()?;
        socket.bind(([127, 0, 0, 1], 0).into())?;
        let listener = socket.listen(3)?;
        let mut streams = Vec::new();
        while let Ok(stream) = timeout(ms(300), TcpStream::connect(listener.local_addr()?)).await {
            streams.push(stream?);
        }
        Ok(streams.len().to_string())
    };
    assert_on_both(echo, client, "4");
}

#[test]
fn a_duplicate_keeps_a_connection_open_and_vectors_are_transferred_whole() {
    let client = |address| async {
        let first = TcpStream::connect(address).await?.into_std()?;
        let second = TcpStream::from_std(first.try_clone()?)?;
        drop(first);
        second.writable().await?;
        let sent = second.try_write_vectored(&[b"ab", &b""[..], b"cde"].map(IoSlice::new))?;
        second.readable().await?;
        let mut head = [0; 3];
        let mut tail = [0; 4];
        let got = second.try_read_vectored(&mut [&mut head[..], &mut tail].map(IoSliceMut::new))?;
        Ok(format!("{sent} {got} {}", String::from_utf8_lossy(&[&head, &tail[..2]].concat())))
    };
    assert_on_both(echo, client, "5 5 abcde");
}

#[test]
fn a_datagram_can_be_peeked_and_is_cut_to_the_buffer() {
    let client = |_| async {
        let a = UdpSocket::bind("0.0.0.0:0").await?;
        let b = UdpSocket::bind("127.0.0.1:0").await?;
        let unconnected = kind(a.send(b"x").await);
        let large = vec![0; 70_000];
        a.connect(b.local_addr()?).await?;
        assert_eq!(a.send(&large).await.unwrap_err().raw_os_error(), Some(libc::EMSGSIZE));
        a.send(b"abcd").await?;
        a.send(b"").await?;
        let (peeked, from) = b.peek_from(&mut [0; 8]).await?;
        let cut = b.recv(&mut [0; 2]).await?;
        let empty = b.recv(&mut [0; 2]).await?;
        Ok(format!("{} {peeked} {cut} {empty} {}", unconnected != "ok", from == a.local_addr()?))
    };
    assert_on_both(echo, client, "true 4 2 0 true");
}

#[test]
fn pipes_and_socket_pairs_have_back_pressure_and_an_end() {
    let client = |_| async {
        let (mut a, mut b) = UnixStream::pair()?;
        let (mut into, mut out) = pipe::pipe()?;
        tokio::spawn(async move { a.write_all(&vec![7; 1 << 20]).await });
        tokio::spawn(async move { tokio::io::copy(&mut b, &mut into).await });
        let count = out.read_to_end(&mut Vec::new()).await?;
        let mut widowed = pipe::pipe()?.0;
        Ok(format!("{count} {}", kind(widowed.write_u8(1).await)))
    };
    assert_on_both(echo, client, "1048576 BrokenPipe");
}

#[test]
fn threads_can_use_blocking_sockets() {
    let server = |listener: TcpListener| async move {
        let listener = listener.into_std()?;
        listener.set_nonblocking(false)?;
        let serve = move || {
            let (client, _) = listener.accept()?;
            io::copy(&mut &client, &mut &client).map(drop)
        };
        spawn_blocking(serve).await?
    };
    fn call(address: &str) -> io::Result<String> {
        let address = address.to_socket_addrs()?.next().expect("it is known");
        let mut server = std::net::TcpStream::connect_timeout(&address, ms(5_000))?;
        server.set_read_timeout(Some(ms(20)))?;
        let early = kind(server.read(&mut [0]));
        server.set_read_timeout(None)?;
        let mut writer = server.try_clone()?;
        let writer = std::thread::spawn(move || {
            let count = writer.write(&vec![1; 3 << 20])?;
            writer.shutdown(std::net::Shutdown::Write).map(|()| count)
        });
        let count = server.read_to_end(&mut Vec::new())?;
        Ok(format!("{early} {count} {}", writer.join().expect("it does not panic")?))
    }
    let client = |address: String| async { spawn_blocking(move || call(&address)).await? };
    assert_on_both(server, client, "WouldBlock 3145728 3145728");
}

#[test]
fn a_thread_can_have_its_own_runtime() {
    let client = |address| async {
        let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build();
        spawn_blocking(move || runtime()?.block_on(ask(address))).await?
    };
    assert_on_both(echo, client, "hello");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn names_resolve_to_simulated_hosts_only() {
    let client = |_| async {
        let mut found = Vec::new();
        for name in ["SERVER:1", "localhost:2", "elsewhere.invalid:3"] {
            found.push(lookup_host(name).await.map_or(Vec::new(), Vec::from_iter));
        }
        Ok(format!("{found:?}"))
    };
    let expected = "[[192.168.0.1:1], [127.0.0.1:2, [::1]:2], []]";
    assert_result(&simulate(echo, client, &[]), expected);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn the_ipv6_wildcard_is_dual_stack_unless_that_is_turned_off() {
    let client = |_| async {
        let both = TcpListener::bind("[::]:1").await?;
        let mut peers = Vec::new();
        for address in ["client:1", "[::1]:1"] {
            let _stream = TcpStream::connect(address).await?;
            peers.push(both.accept().await?.1.ip());
        }
        let only = TcpSocket::new_v6()?;
        let _ipv4 = TcpListener::bind("0.0.0.0:2").await?;
        let refused = kind(TcpStream::connect("[::1]:2").await);
        SockRef::from(&only).set_only_v6(true)?;
        let beside = kind(only.bind(([0; 16], 2).into()));
        Ok(format!("{peers:?} {} {refused} {beside}", kind(TcpListener::bind("0.0.0.0:1").await)))
    };
    let expected = "[::ffff:192.168.0.3, ::1] AddrInUse ConnectionRefused ok";
    assert_result(&simulate(echo, client, &[]), expected);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_real_listener_is_out_of_reach() {
    static ADDRESS: std::sync::OnceLock<SocketAddr> = std::sync::OnceLock::new();
    // The process of the run repeats these lines, and so has a listener too.
    let listener = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    listener.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
    listener.listen(8).unwrap();
    ADDRESS.set(listener.local_addr().unwrap().as_socket().unwrap()).unwrap();
    let client = |_| async { Ok(kind(TcpStream::connect(ADDRESS.get().unwrap()).await)) };
    assert_result(&simulate(echo, client, &[]), "ConnectionRefused");
}
