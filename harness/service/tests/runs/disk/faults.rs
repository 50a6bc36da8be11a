//! Files that survive a crash, and writes that a loss of power takes.

use crate::{HostFault, MS, Service, System, accepted, fault, on, plan};
use aftermath_core::hosts::Hosts;
use aftermath_service::Sink;
use aftermath_service::fs::{File, OpenOptions, read};
use aftermath_service::net::{TcpListener, TcpStream};
use std::collections::BTreeSet;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Writes the numbers that it gets, and tells them all when it gets the largest.
async fn store(synced: bool) -> io::Result<()> {
    let mut file = OpenOptions::new().create(true).append(true).open("numbers").await?;
    file.sync_all().await?;
    File::open("/").await?.sync_all().await?;
    let listener = TcpListener::bind("0.0.0.0:1").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        match client.read_u64().await? {
            u64::MAX => client.write_all(&read("numbers").await?).await?,
            number => {
                file.write_u64(number).await?;
                file.flush().await?;
                if synced {
                    file.sync_all().await?;
                }
                client.write_u8(1).await?;
            }
        }
    }
}

fn service(synced: bool) -> Service {
    let describe = move |system: &mut System| {
        system.host("store", move |_| store(synced));
        system.source("client", |input| async move {
            let mut store = TcpStream::connect("store:1").await?;
            store.write_u64(input.id).await?;
            store.read_u8().await
        });
        system.sink("reader", |sink: Sink| async move {
            tokio::time::sleep(Duration::from_millis(3_000)).await;
            let mut store = TcpStream::connect("store:1").await?;
            store.write_u64(u64::MAX).await?;
            while let Ok(number) = store.read_u64().await {
                sink.output(number, "kept");
            }
            io::Result::Ok(())
        });
    };
    Service::new("store", describe)
}

/// How many confirmed numbers are there at the end, and how many are not.
fn kept(synced: bool, faults: Vec<HostFault>) -> (usize, usize) {
    count(&service(synced), 7, faults)
}

/// The numbers of lost writes that eight seeds give.
fn losses(synced: bool, faults: &[HostFault]) -> BTreeSet<usize> {
    let service = service(synced);
    (0..8).map(|seed| count(&service, seed, faults.to_vec()).1).collect()
}

fn count(service: &Service, seed: u64, faults: Vec<HostFault>) -> (usize, usize) {
    let mut plan = plan(200);
    plan.quiet_ns = 3_000 * MS;
    plan.seed = seed;
    plan.faults = faults;
    let seen = service.run(&plan).unwrap();
    let is_kept = |id: &u64| seen.outputs.iter().any(|output| output.input == *id);
    let (kept, lost): (Vec<_>, Vec<_>) = accepted(&seen).into_iter().partition(is_kept);
    (kept.len(), lost.len())
}

fn crash() -> HostFault {
    fault(r#"{"process-crash": {}}"#, on("store"), 500, 100)
}

fn power_loss() -> HostFault {
    fault(r#"{"power-loss": {}}"#, on("store"), 500, 100)
}

#[test]
fn a_crash_of_the_process_loses_no_write() {
    let (kept, lost) = kept(false, vec![crash()]);
    assert!(kept > 150 && lost == 0, "{kept}, {lost}");
}

#[test]
fn a_loss_of_power_takes_all_or_a_part_of_what_was_not_synced() {
    // One every 5 ms from 100 ms on.
    let lost = losses(false, &[power_loss()]);
    assert!(lost.last() == Some(&80) && lost.len() > 2, "{lost:?}");
}

#[test]
fn a_crash_on_a_disk_that_tears_takes_all_or_a_part_of_what_was_not_synced() {
    let tear = fault(r#"{"storage-tear": {}}"#, on("store"), 400, 200);
    let lost = losses(false, &[tear, crash()]);
    assert!(lost.last() == Some(&80) && lost.len() > 2, "{lost:?}");
}

#[test]
fn a_loss_of_power_takes_nothing_that_was_synced() {
    assert_eq!(losses(true, &[power_loss()]), [0].into());
}

#[test]
fn a_crash_on_a_disk_that_tears_takes_nothing_that_was_synced() {
    let tear = fault(r#"{"storage-tear": {}}"#, on("store"), 400, 200);
    assert_eq!(losses(true, &[tear, crash()]), [0].into());
}

#[test]
fn a_disk_that_lies_loses_synced_writes_at_the_next_crash() {
    let lies = fault(r#"{"storage-lose": {}}"#, on("store"), 200, 310);
    let (_, lost) = kept(true, vec![lies, crash()]);
    assert!(lost > 50, "{lost}");
}

#[test]
fn a_lost_machine_comes_back_with_an_empty_disk() {
    let (_, lost) = kept(true, vec![fault(r#"{"machine-loss": {}}"#, on("store"), 500, 100)]);
    // The 80th is not fsynced and confirmed yet.
    assert_eq!(lost, 79);
}
