//! The same server and client have the same result in a run and on Linux.

use super::net::lookup_host;
use super::pair::*;

#[test]
fn a_client_that_has_shut_its_half_down_gets_the_answer() {
    assert_on_both(echo, ask, "hello");
}

#[test]
fn writes_to_a_closed_socket_fail() {
    assert_on_both(|listener| async move { listener.accept().await.map(drop) }, write_on, "broken");
}

#[test]
fn an_answer_that_came_before_a_reset_can_be_read() {
    let server = |listener: TcpListener| async move {
        let (mut client, _) = listener.accept().await?;
        // The second byte is not read, so the end of the socket is a reset.
        client.read_u8().await?;
        client.write_u8(7).await
    };
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        server.write_u16(0).await?;
        sleep(ms(50)).await;
        Ok(format!("{}, {:?}", server.read_u8().await?, server.read_u8().await.unwrap_err().kind()))
    };
    assert_on_both(server, client, "7, ConnectionReset");
}

#[test]
fn a_port_with_open_connections_takes_a_new_listener() {
    let server = |listener: TcpListener| async move {
        let (mut first, _) = listener.accept().await?;
        let address = listener.local_addr()?;
        drop(listener);
        let listener = TcpListener::bind(address).await?;
        first.write_u8(1).await?;
        echo(listener).await
    };
    let client = |address: String| async {
        let mut first = TcpStream::connect(&address).await?;
        first.read_u8().await?;
        ask(address).await
    };
    assert_on_both(server, client, "hello");
}

#[test]
fn a_receiver_that_does_not_read_stops_its_sender() {
    let server = |listener: TcpListener| async move {
        let _client = listener.accept().await?;
        pending().await
    };
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        let block = vec![0; 1 << 20];
        for _ in 0..100 {
            let Ok(written) = timeout(ms(200), server.write_all(&block)).await else {
                return Ok("stopped".into());
            };
            written?;
        }
        Ok("all written".into())
    };
    assert_on_both(server, client, "stopped");
}

#[test]
fn a_host_reaches_itself_and_binds_a_port_once() {
    let client = |_| async {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let second = TcpListener::bind(address).await.unwrap_err().kind();
        tokio::spawn(echo(listener));
        Ok(format!("{second:?}, {}", ask(address.to_string()).await?))
    };
    assert_on_both(echo, client, "AddrInUse, hello");
}

#[test]
fn a_client_can_look_a_host_up_and_wait_for_readiness() {
    let client = |address| async {
        let server = TcpStream::connect(lookup_host(address).await?.next().unwrap()).await?;
        let early = server.try_read(&mut [0]).unwrap_err().kind();
        server.writable().await?;
        server.try_write(b"abc")?;
        server.readable().await?;
        let peeked = server.peek(&mut [0; 2]).await?;
        Ok(format!("{early:?}, {peeked}, {}", server.try_read(&mut [0; 8])?))
    };
    assert_on_both(echo, client, "WouldBlock, 2, 3");
}
