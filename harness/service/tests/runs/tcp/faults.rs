//! Connections under faults of links and hosts.

use super::pair::*;
use crate::{between, fault, on};
use aftermath_core::hosts::Hosts;
use aftermath_core::seed::Seed;
use tokio::task::JoinSet;

#[test]
fn writes_to_a_crashed_process_fail_before_it_is_back() {
    let crash = fault(r#"{"process-crash": {}}"#, on("server"), 105, 4_000);
    assert_result(&simulate(echo, write_on, &[crash]), "broken");
}

#[test]
fn a_handshake_that_the_client_gave_up_does_not_keep_the_port_after_a_crash() {
    let client = |address: String| async {
        timeout(ms(50), TcpStream::connect(&address)).await.expect_err("the link is cut");
        sleep(ms(500)).await;
        ask(address).await
    };
    let cut = fault(r#"{"partition": {"in_flight": "held"}}"#, between("client", "server"), 0, 100);
    let crash = fault(r#"{"process-crash": {}}"#, on("server"), 200, 100);
    assert_result(&simulate(echo, client, &[cut, crash]), "hello");
}

#[test]
fn a_paused_client_connects_although_the_server_has_answered_and_closed() {
    let server =
        |listener: TcpListener| async move { listener.accept().await?.0.write_u8(7).await };
    let client =
        |address| async { Ok(TcpStream::connect(address).await?.read_u8().await?.to_string()) };
    let pause = fault(r#"{"pause": {}}"#, on("client"), 1, 100);
    assert_result(&simulate(server, client, &[pause]), "7");
}

#[test]
fn a_stream_goes_on_as_soon_as_a_long_partition_is_over() {
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        for _ in 0..1_700 {
            server.write_u8(1).await?;
            sleep(ms(1)).await;
        }
        timeout(ms(10), server.read_exact(&mut [0; 1_700])).await??;
        Ok("in time".into())
    };
    let cut = fault(r#"{"partition": {}}"#, between("client", "server"), 100, 1_500);
    assert_result(&simulate(echo, client, &[cut]), "in time");
}

#[test]
fn a_lost_machine_does_not_repeat_the_bytes_that_a_partition_has_dropped() {
    let server = |listener: TcpListener| async move {
        let (mut client, _) = listener.accept().await?;
        sleep(ms(150)).await;
        client.write_u8(7).await
    };
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        Ok(timeout(ms(1_000), server.read_u8()).await??.to_string())
    };
    let service = pair(server, client);
    for (link, end, expected) in [
        (r#"{"partition": {}}"#, r#"{"machine-loss": {}}"#, "TimedOut"),
        (r#"{"message-loss": {"probability": "100%"}}"#, r#"{"power-loss": {}}"#, "TimedOut"),
        // The kernel lives on, or the network has the bytes.
        (r#"{"partition": {}}"#, r#"{"process-crash": {}}"#, "7"),
        (r#"{"partition": {"in_flight": "held"}}"#, r#"{"machine-loss": {}}"#, "7"),
    ] {
        let link = fault(link, between("client", "server"), 100, 300);
        assert_result(&run(&service, &[link, fault(end, on("server"), 200, 100)]), expected);
    }
}

#[test]
fn a_machine_that_is_back_resets_old_connections_and_takes_new_ones() {
    let client = |address: String| async {
        let mut old = TcpStream::connect(&address).await?;
        sleep(ms(150)).await;
        old.write_u8(1).await?;
        let new = ask(address).await?;
        Ok(format!("{:?}, {new}", old.read_u8().await.unwrap_err().kind()))
    };
    let loss = fault(r#"{"machine-loss": {}}"#, on("server"), 100, 1_500);
    assert_result(&simulate(echo, client, &[loss]), "ConnectionReset, hello");
}

#[test]
fn a_client_gives_a_silent_machine_up_after_two_minutes() {
    let loss = fault(r#"{"machine-loss": {}}"#, on("server"), 0, 121_000);
    let seen = simulate(echo, ask, &[loss]);
    assert_result(&seen, "TimedOut");
    assert_eq!(seen.outputs[0].at / (1_000 * MS), 120);
}

#[test]
fn a_crash_closes_sockets_that_the_process_has_leaked() {
    let server = |listener: TcpListener| async move {
        std::mem::forget((listener.accept().await?, listener));
        Ok(())
    };
    let client = |address: String| async {
        let read = TcpStream::connect(&address).await?.read(&mut [0]).await?;
        sleep(ms(200)).await;
        TcpStream::connect(address).await.map(|_| format!("{read} bytes, connected"))
    };
    let crash = fault(r#"{"process-crash": {}}"#, on("server"), 100, 100);
    assert_result(&simulate(server, client, &[crash]), "0 bytes, connected");
}

#[test]
fn every_byte_comes_once_and_in_order_under_faults_that_overlap() {
    let client = |address| async {
        let (mut read, mut write) = TcpStream::connect(address).await?.into_split();
        let bytes: Vec<u8> = (0..500_000_u32).flat_map(u32::to_le_bytes).collect();
        let (slowly, at_once) = bytes.split_at(40_000);
        let send = async {
            for part in slowly.chunks(100) {
                write.write_all(part).await?;
                sleep(ms(1)).await;
            }
            write.write_all(at_once).await?;
            write.shutdown().await
        };
        let mut back = Vec::new();
        tokio::try_join!(send, read.read_to_end(&mut back))?;
        Ok(if back == bytes { "the same" } else { "others" }.into())
    };
    let service = pair(echo, client);
    let kinds = ["partition", "partition", "slow-link", "message-loss", "reorder", "pause"];
    for seed in 0..30 {
        let mut draw = Seed(seed).stream("faults");
        let faults = kinds.map(|kind| {
            let place = if kind == "pause" { on("server") } else { between("client", "server") };
            fault(&format!(r#"{{"{kind}": {{}}}}"#), place, draw.below(500), 1 + draw.below(300))
        });
        assert_result(&run(&service, &faults), "the same");
    }
}

/// Sends a 1 after 150 ms and a 2 after 170 ms. It reads nothing.
async fn send_two(listener: TcpListener) -> io::Result<()> {
    let (mut client, _) = listener.accept().await?;
    for (byte, after) in [(1, 150), (2, 20)] {
        sleep(ms(after)).await;
        client.write_u8(byte).await?;
    }
    pending().await
}

/// Sends a byte, and waits a second for one.
async fn first_byte(address: String) -> io::Result<String> {
    let mut server = TcpStream::connect(address).await?;
    server.write_u8(0).await?;
    Ok(timeout(ms(1_000), server.read_u8()).await??.to_string())
}

#[test]
fn bytes_behind_one_that_is_never_repeated_do_not_come() {
    let always = r#"{"message-loss": {"probability": "100%"}}"#;
    let loss = fault(always, between("client", "server"), 140, 20);
    let service = pair(send_two, first_byte);
    for (end, expected) in [
        (r#"{"pause": {}}"#, "1"),
        (r#"{"machine-loss": {}}"#, "TimedOut"),
        // A byte is unread, so the kernel resets the connection and forgets it.
        (r#"{"process-crash": {}}"#, "ConnectionReset"),
    ] {
        assert_result(&run(&service, &[loss.clone(), fault(end, on("server"), 200, 50)]), expected);
    }
}

#[test]
fn a_repetition_can_be_lost_too() {
    let always = r#"{"heartbeat-loss": {"probability": "100%", "port": 1}}"#;
    let loss = fault(always, between("client", "server"), 100, 700);
    let seen = simulate(send_two, first_byte, &[loss]);
    assert_result(&seen, "1");
    assert!(seen.outputs[0].at > 800 * MS, "{:?}", seen.outputs);
}

#[test]
fn a_broken_connection_is_silent_unless_its_ends_are_told() {
    let service = pair(send_two, first_byte);
    for (told, expected) in [("both", "ConnectionReset"), ("nobody", "TimedOut")] {
        let reset = format!(r#"{{"connection-reset": {{"told": "{told}"}}}}"#);
        let faults = [&reset, r#"{"partition": {}}"#];
        let faults = faults.map(|settings| fault(settings, between("client", "server"), 100, 10));
        assert_result(&run(&service, &faults), expected);
    }
}

#[test]
fn a_crash_resets_connections_that_were_not_accepted_and_refuses_new_ones() {
    let server = |listener| async {
        let _listener = listener;
        pending().await
    };
    let client = |address: String| async {
        let old = TcpStream::connect(&address).await?.read_u8().await.unwrap_err().kind();
        Ok(format!("{old:?}, {}", text(ask(address).await)))
    };
    let crash = fault(r#"{"process-crash": {}}"#, on("server"), 100, 100);
    assert_result(&simulate(server, client, &[crash]), "ConnectionReset, ConnectionRefused");
}

#[test]
fn a_killed_process_says_no_goodbye() {
    struct Polite(TcpStream);
    impl Drop for Polite {
        fn drop(&mut self) {
            self.0.try_write(b"bye").unwrap();
        }
    }
    let server = |listener: TcpListener| async move {
        let mut client = Polite(listener.accept().await?.0);
        client.0.read_u8().await?;
        pending().await
    };
    let crash = fault(r#"{"process-crash": {}}"#, on("server"), 100, 100);
    let seen = simulate(server, first_byte, &[crash]);
    assert_result(&seen, "UnexpectedEof");
    assert_eq!(seen.ended, []);
}

#[test]
fn a_writer_learns_of_a_silently_broken_connection() {
    let silent = r#"{"connection-reset": {"told": "nobody"}}"#;
    let reset = fault(silent, between("client", "server"), 100, 10);
    assert_result(&simulate(echo, write_on, &[reset]), "broken");
}

#[test]
fn a_run_waits_for_late_packets_and_for_the_first_probe_after_a_fault() {
    let service = pair(echo, ask);
    let slow = fault(r#"{"slow-link": {"by": "4s"}}"#, between("client", "server"), 0, 20);
    for fault in [slow, fault(r#"{"machine-loss": {}}"#, on("server"), 0, 20)] {
        let mut plan = plan(1);
        plan.faults = vec![fault];
        plan.quiet_ns = 100 * MS;
        assert_result(&service.run(&plan).unwrap(), "hello");
    }
}

#[test]
fn closed_connections_give_their_ports_back() {
    let client = |address: String| async move {
        // A host has 16,384 ports for its clients.
        for _ in 0..170 {
            let calls: JoinSet<_> = (0..100).map(|_| ask(address.clone())).collect();
            calls.join_all().await.into_iter().try_for_each(|answer| answer.map(drop))?;
        }
        Ok("all answered".into())
    };
    assert_result(&simulate(echo, client, &[]), "all answered");
}
