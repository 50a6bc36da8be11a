//! Unix sockets of std and tokio.

use super::*;
use crate::{fault, on};
use socket2::{Domain, SockAddr, SockRef, Socket, Type};
use std::io::{Read, Write};
use std::net::Shutdown;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::FileTypeExt;
use std::os::unix::net::{SocketAddr, UnixDatagram, UnixListener, UnixStream};
use std::{fs, thread};

#[test]
fn tokio_streams_carry_more_than_a_buffer_and_know_their_peers() {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    on_both(|dir| async move {
        let path = dir.join("s");
        let listener = tokio::net::UnixListener::bind(&path)?;
        let ((mut server, from), mut client) =
            tokio::try_join!(listener.accept(), tokio::net::UnixStream::connect(&path))?;
        assert!(from.is_unnamed());
        assert_eq!(client.peer_addr()?.as_pathname(), Some(&*path));
        assert_eq!(server.local_addr()?.as_pathname(), Some(&*path));
        assert_eq!(server.peer_cred()?.pid(), Some(std::process::id() as i32));
        assert_eq!(client.peer_cred()?.uid(), rustix::process::geteuid().as_raw());
        let sent = b"0123456".repeat(100_000);
        let mut got = Vec::new();
        let send = async { client.write_all(&sent).await.and(client.shutdown().await) };
        tokio::try_join!(send, server.read_to_end(&mut got))?;
        assert!(got == sent);
        Ok(())
    });
}

#[test]
fn a_path_is_a_file_that_outlives_its_socket() {
    blocking_on_both(|dir| {
        let [path, moved, file] = ["s", "moved", "file"].map(|name| dir.join(name));
        assert_fails(UnixStream::connect(&path), Errno::NOENT);
        assert_fails(UnixListener::bind(path.join("below")), Errno::NOENT);
        let listener = UnixListener::bind(&path)?;
        assert!(path.metadata()?.file_type().is_socket());
        assert!(dir.read_dir()?.next().unwrap()?.file_type()?.is_socket());
        assert_fails(fs::read(&path), Errno::NXIO);
        assert_fails(UnixDatagram::unbound()?.connect(&path), Errno::PROTOTYPE);
        fs::write(&file, "")?;
        assert_fails(UnixListener::bind(&file), Errno::ADDRINUSE);
        assert_fails(UnixStream::connect(&file), Errno::CONNREFUSED);
        fs::rename(&path, &moved)?;
        assert_eq!(UnixStream::connect(&moved)?.peer_addr()?.as_pathname(), Some(&*path));
        close(listener);
        assert_fails(UnixStream::connect(&moved), Errno::CONNREFUSED);
        assert_fails(UnixListener::bind(&moved), Errno::ADDRINUSE);
        fs::remove_file(&moved)?;
        UnixListener::bind(&moved).map(drop)
    });
}

/// Other tests start processes, which hold a copy of each real descriptor until their `exec`.
fn close(socket: impl AsFd) {
    drop(socket);
    thread::sleep(ms(250));
}

#[test]
fn an_abstract_name_ends_with_its_socket() {
    blocking_on_both(|dir| {
        let name = format!("{}\0x", dir.display());
        let address = SocketAddr::from_abstract_name(&name)?;
        let listener = UnixListener::bind_addr(&address)?;
        assert_fails(UnixListener::bind_addr(&address), Errno::ADDRINUSE);
        UnixDatagram::bind_addr(&address)?;
        let peer = UnixStream::connect_addr(&address)?.peer_addr()?;
        assert_eq!(peer.as_abstract_name(), Some(name.as_bytes()));
        close(listener);
        assert_fails(UnixStream::connect_addr(&address), Errno::CONNREFUSED);
        let automatic = UnixDatagram::bind("")?.local_addr()?;
        assert_eq!(automatic.as_abstract_name().map(<[u8]>::len), Some(5));
        UnixListener::bind_addr(&address).map(drop)
    });
}

#[test]
fn unread_bytes_and_unaccepted_connections_are_reset() {
    blocking_on_both(|dir| {
        let listener = UnixListener::bind(dir.join("s"))?;
        let mut client = UnixStream::connect(dir.join("s"))?;
        client.write_all(b"unread")?;
        listener.accept()?.0.write_all(b"bye")?;
        assert_eq!(client.read(&mut [0; 3])?, 3);
        assert_fails(client.read(&mut [0]), Errno::CONNRESET);
        assert_eq!(client.read(&mut [0])?, 0);
        assert_fails(client.write(b"x"), Errno::PIPE);
        let mut waiting = UnixStream::connect(dir.join("s"))?;
        drop(listener);
        assert_fails(waiting.read(&mut [0]), Errno::CONNRESET);
        Ok(())
    });
}

#[test]
fn a_full_backlog_blocks_and_a_shutdown_ends_accept() {
    blocking_on_both(|dir| {
        let address = SockAddr::unix(dir.join("s"))?;
        let [listener, first, second] =
            [(); 3].map(|()| Socket::new(Domain::UNIX, Type::STREAM, None).unwrap());
        assert_fails(listener.listen(0), Errno::INVAL);
        listener.bind(&address)?;
        assert_fails(first.connect(&address), Errno::CONNREFUSED);
        assert_fails(first.send(b"x"), Errno::NOTCONN);
        listener.listen(0)?;
        assert_eq!(events(&listener), PollFlags::empty());
        first.connect(&address)?;
        assert_eq!(events(&listener), PollFlags::IN);
        second.set_write_timeout(Some(ms(10)))?;
        assert_fails(second.connect(&address), Errno::AGAIN);
        second.set_write_timeout(None)?;
        let connects = thread::spawn(move || second.connect(&address));
        thread::sleep(ms(10));
        listener.accept().and(listener.accept())?;
        listener.shutdown(Shutdown::Both)?;
        assert_fails(listener.accept(), Errno::INVAL);
        connects.join().unwrap()
    });
}

#[test]
fn datagrams_keep_their_bounds_and_senders() {
    blocking_on_both(|dir| {
        let [to, from] = ["to", "from"].map(|name| dir.join(name));
        let server = UnixDatagram::bind(&to)?;
        let named = UnixDatagram::bind(&from)?;
        let unnamed = UnixDatagram::unbound()?;
        assert_fails(named.send(b"x"), Errno::NOTCONN);
        named.connect(&to)?;
        assert_fails(
            named.send(&vec![0; SockRef::from(&named).send_buffer_size()?]),
            Errno::MSGSIZE,
        );
        named.send(b"cut off").and(unnamed.send_to(b"", &to))?;
        let (count, sender) = server.recv_from(&mut [0; 3])?;
        assert_eq!((count, sender.as_pathname()), (3, Some(&*from)));
        let (count, sender) = server.recv_from(&mut [0; 3])?;
        assert_eq!((count, sender.is_unnamed()), (0, true));
        assert_fails(unnamed.send_to(b"x", &from), Errno::PERM);
        server.shutdown(Shutdown::Read)?;
        assert_eq!(server.recv(&mut [0])?, 0);
        assert_fails(named.send(b"x"), Errno::PIPE);
        close(server);
        assert_fails(named.send(b"x"), Errno::CONNREFUSED);
        assert_fails(named.send(b"x"), Errno::NOTCONN);
        Ok(())
    });
}

#[test]
fn a_slow_receiver_holds_datagrams_back_and_loses_none() {
    on_both(|_| async {
        let (sender, receiver) = tokio::net::UnixDatagram::pair()?;
        let sends = tokio::spawn(async move {
            for nth in 0..2_000_u16 {
                sender.send(&nth.to_be_bytes().repeat(2_000)).await?;
            }
            Ok(())
        });
        tokio::time::sleep(ms(50)).await;
        assert!(!sends.is_finished());
        for nth in 0..2_000_u16 {
            let mut got = [0; 2];
            receiver.recv(&mut got).await?;
            assert_eq!(got, nth.to_be_bytes());
        }
        sends.await?
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_crash_leaves_a_stale_file_and_frees_abstract_names() {
    let service = hosts(|host| async move {
        if let Err(error) = UnixListener::bind("admin.sock") {
            assert_fails(Err::<(), _>(error), Errno::ADDRINUSE);
            assert_fails(UnixStream::connect("admin.sock"), Errno::CONNREFUSED);
            host.mark("stale");
        }
        fs::remove_file("admin.sock")?;
        std::mem::forget(UnixListener::bind("admin.sock")?);
        std::mem::forget(UnixListener::bind_addr(&SocketAddr::from_abstract_name("admin")?)?);
        fs::File::open("/")?.sync_all()?;
        UnixStream::connect("/admin.sock").map(|_| host.mark("up"))
    });
    for kind in [r#"{"process-crash": {}}"#, r#"{"power-loss": {}}"#] {
        assert_eq!(marks(&service, &[fault(kind, on("a"), 50, 10)]).0, ["up", "stale", "up"]);
    }
}
