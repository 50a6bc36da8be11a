//! rumqttc 0.23.0 drops the publishes that it is resending if the connection breaks again:
//! <https://github.com/bytebeamio/rumqtt/pull/780>.

use crate::gateway::{send, serve};
use crate::{BUDGET, assert_found, ms, runs};
use aftermath::{Guarantee, Scenario, ServiceScenario, Sink, Status, System};
use rumqttc::{AsyncClient, MqttOptions, QoS};
use set_server::Result;
use std::cell::Cell;
use std::rc::Rc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::spawn_local;

/// The only target of faults. rumqttc queues in memory, so no version survives a crash.
const LINK: &str = "gateway <-> broker";

const CONNECT: u8 = 1;
const PUBLISH: u8 = 3;
const PINGREQ: u8 = 12;

/// An MQTT broker that keeps one session and reports each publish.
async fn broker(sink: Sink) -> Result<()> {
    let listener = TcpListener::bind("0.0.0.0:1883").await?;
    let has_session = Rc::new(Cell::new(false));
    loop {
        spawn_local(answer(listener.accept().await?.0, sink.clone(), has_session.clone()));
    }
}

async fn answer(mut peer: TcpStream, sink: Sink, has_session: Rc<Cell<bool>>) -> Result<()> {
    loop {
        let kind = peer.read_u8().await? >> 4;
        let length = peer.read_u8().await?;
        let mut body = vec![0; length.into()];
        peer.read_exact(&mut body).await?;
        match kind {
            CONNECT => peer.write_all(&[0x20, 2, has_session.replace(true).into(), 0]).await?,
            PUBLISH => {
                sink.output(u64::from_be_bytes(body[5..].try_into()?), "published");
                peer.write_all(&[0x40, 2, body[3], body[4]]).await?;
            }
            PINGREQ => peer.write_all(&[0xd0, 0]).await?,
            _ => return Ok(()),
        }
    }
}

async fn gateway() -> Result<()> {
    let mut options = MqttOptions::new("gateway", "broker", 1883);
    options.set_clean_session(false).set_keep_alive(ms(5000)).set_pending_throttle(ms(10));
    let (client, mut events) = AsyncClient::new(options, 100);
    spawn_local(async move {
        loop {
            if events.poll().await.is_err() {
                tokio::time::sleep(ms(50)).await;
            }
        }
    });
    serve(async |id| Ok(client.publish("t", QoS::AtLeastOnce, false, id.to_be_bytes()).await?))
        .await
}

fn scenario() -> ServiceScenario {
    let system = |system: &mut System| {
        system.fresh_globals();
        system
            .host("gateway", |_| gateway())
            .sink("broker", broker)
            .source("client", |input| send(input.id));
    };
    Scenario::service("rumqttc", system)
        .claims(Guarantee::AtLeastOnce)
        .inputs(40, 50)
        .drain_within(ms(2000))
}

#[test]
fn benchmark() {
    assert_found(scenario(), runs(BUDGET).targets(&[LINK]), &["never arrived"]);
}

#[test]
fn breaks_while_it_resends() {
    assert_found(scenario(), runs(200).targets(&[LINK]), &["never arrived"]);
}

#[test]
fn control_with_written_faults() {
    let results = scenario()
        .fault("partition", LINK, "700ms", "300ms")
        .fault("connection-reset", LINK, "990ms", "20ms")
        .fault("connection-reset", LINK, "1060ms..1150ms", "20ms")
        .seeds(0..1)
        .run();
    assert_eq!(
        results.records()[0].status,
        if cfg!(feature = "fixed") { Status::Held } else { Status::Broken }
    );
}
