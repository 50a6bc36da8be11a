//! The socket options that change what a connection does.

use super::pair::*;
use crate::{between, fault, on};
use socket2::{SockRef, TcpKeepalive};
use tokio::time::Instant;

#[test]
fn options_are_remembered_and_inherited_from_the_listener() {
    let client = |_| async {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        SockRef::from(&listener).set_tcp_nodelay(true)?;
        let stream = TcpStream::connect(listener.local_addr()?).await?;
        let (accepted, _) = listener.accept().await?;
        stream.set_ttl(7)?;
        let invalid =
            SockRef::from(&stream).set_tcp_keepalive(&TcpKeepalive::new().with_retries(0));
        let values = (stream.nodelay()?, accepted.nodelay()?, stream.ttl()?);
        Ok(format!("{values:?} {:?}", invalid.unwrap_err().kind()))
    };
    assert_on_both(echo, client, "(false, true, 7) InvalidInput");
}

#[test]
fn closing_without_lingering_resets_the_connection() {
    let server = |listener: TcpListener| async move {
        let (mut client, _) = listener.accept().await?;
        client.read_u8().await?;
        SockRef::from(&client).set_linger(Some(ms(0)))
    };
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        server.write_u8(1).await?;
        let errors = (server.read_u8().await.unwrap_err(), server.peer_addr().unwrap_err());
        Ok(format!("{:?} {:?}", errors.0.kind(), errors.1.kind()))
    };
    assert_on_both(server, client, "ConnectionReset NotConnected");
}

/// Reads for 2.9 s, and reports the error with its second.
async fn failure(mut server: TcpStream) -> io::Result<String> {
    let start = Instant::now();
    let Ok(read) = timeout(ms(2_900), server.read_u8()).await else { return Ok("open".into()) };
    Ok(format!("{:?} after {} s", read.unwrap_err().kind(), start.elapsed().as_secs()))
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn keep_alive_lets_a_reader_notice_a_lost_machine() {
    let client = |address| async {
        let server = TcpStream::connect(address).await?;
        let probes = TcpKeepalive::new().with_time(ms(1_000)).with_interval(ms(1_000));
        SockRef::from(&server).set_tcp_keepalive(&probes.with_retries(1))?;
        failure(server).await
    };
    let service = pair(echo, client);
    assert_result(&run(&service, &[]), "open");
    for (down_ms, expected) in [(5_000, "TimedOut after 2 s"), (100, "ConnectionReset after 1 s")] {
        let loss = fault(r#"{"machine-loss": {}}"#, on("server"), 100, down_ms);
        assert_result(&run(&service, &[loss]), expected);
    }
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_user_timeout_limits_the_wait_for_an_acknowledgement() {
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        SockRef::from(&server).set_tcp_user_timeout(Some(ms(2_000)))?;
        sleep(ms(200)).await;
        server.write_u8(1).await?;
        failure(server).await
    };
    let cut = fault(r#"{"partition": {}}"#, between("client", "server"), 100, 5_000);
    assert_result(&simulate(echo, client, &[cut]), "TimedOut after 2 s");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_user_timeout_of_under_a_second_spares_a_busy_connection_and_expires_on_time() {
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        SockRef::from(&server).set_tcp_user_timeout(Some(ms(300)))?;
        let start = Instant::now();
        while server.write_u8(1).await.is_ok() {
            sleep(ms(1)).await;
        }
        Ok(format!("{:.1} s", start.elapsed().as_secs_f64()))
    };
    let cut = fault(r#"{"partition": {}}"#, between("client", "server"), 500, 1_000);
    assert_result(&simulate(echo, client, &[cut]), "0.8 s");
}
