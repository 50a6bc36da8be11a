//! A counter of visits over HTTPS, with an accept loop of its own on tokio-rustls and hyper.
//!
//! The buggy version awaits each handshake in that loop. One client that vanishes in the middle of
//! its handshake then keeps all others out for good.

use crate::support::http::{internal_error, read_json, request};
use crate::support::{DRAIN, Version, aimed, assert_broken, file, short};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::{Exploration, Explored, Scenario, System};
use axum::extract::State;
use axum::http::{Method, StatusCode};
use axum::routing::get;
use axum::{Json, Router};
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use parking_lot::Mutex;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::block_in_place;
use tokio::time::timeout;
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::server::TlsStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

const FILE: &str = "visits.json";

#[expect(deprecated, reason = "ring builds much faster than the recommended aws-lc")]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

/// A self-signed certificate for the host `counter`, and its private key.
#[derive(Clone)]
struct Identity {
    certificate: CertificateDer<'static>,
    key: Vec<u8>,
}

impl Identity {
    fn generate() -> Identity {
        let generated = rcgen::generate_simple_self_signed(["counter".to_owned()]).unwrap();
        let certificate = generated.cert.der().clone();
        Identity { certificate, key: generated.signing_key.serialize_der() }
    }

    fn acceptor(self) -> TlsAcceptor {
        let config = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![self.certificate], PrivatePkcs8KeyDer::from(self.key).into())
            .unwrap();
        Arc::new(config).into()
    }

    fn connector(&self) -> TlsConnector {
        let mut roots = RootCertStore::empty();
        roots.add(self.certificate.clone()).unwrap();
        let config = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        Arc::new(config).into()
    }
}

type Visits = Arc<Mutex<i64>>;

async fn add(State(visits): State<Visits>, Json(amount): Json<i64>) -> Result<(), StatusCode> {
    block_in_place(|| {
        let mut visits = visits.lock();
        file::save(FILE, &(*visits + amount)).map_err(internal_error)?;
        *visits += amount;
        Ok(())
    })
}

async fn total(State(visits): State<Visits>) -> Json<i64> {
    Json(*visits.lock())
}

async fn serve_connection(stream: TlsStream<TcpStream>, app: Router) {
    let server = hyper::server::conn::http1::Builder::new();
    // An error concerns only this client.
    let _ = server.serve_connection(TokioIo::new(stream), TowerToHyperService::new(app)).await;
}

async fn run(version: Version, identity: Identity) -> io::Result<()> {
    let visits = Arc::new(Mutex::new(file::load(FILE)?));
    let app = Router::new().route("/visits", get(total).post(add)).with_state(visits);
    let acceptor = identity.acceptor();
    let listener = TcpListener::bind("0.0.0.0:443").await?;
    loop {
        let (stream, _) = listener.accept().await?;
        let handshake = acceptor.accept(stream);
        let app = app.clone();
        match version {
            Version::Buggy => {
                let Ok(stream) = handshake.await else { continue };
                tokio::spawn(serve_connection(stream, app));
            }
            Version::Correct => {
                tokio::spawn(async move {
                    if let Ok(Ok(stream)) = timeout(Duration::from_secs(10), handshake).await {
                        serve_connection(stream, app).await;
                    }
                });
            }
        }
    }
}

/// Performs one call on a new connection.
async fn perform(connector: TlsConnector, call: Call) -> Result<Value, ClientError> {
    let stream = TcpStream::connect("counter:443").await.map_err(ClientError::fail)?;
    let name = ServerName::try_from("counter").unwrap();
    let stream = connector.connect(name, stream).await.map_err(ClientError::fail)?;
    let handshake = hyper::client::conn::http1::handshake(TokioIo::new(stream));
    let (mut sender, connection) = handshake.await.map_err(ClientError::fail)?;
    tokio::spawn(connection);
    let method = if call.f == "add" { Method::POST } else { Method::GET };
    let response = sender.send_request(request(method, "/visits", call.value.as_int().into()));
    Ok(Value::from_json(&read_json(response.await.map_err(io::Error::other)?).await?))
}

fn explore(version: Version, exploration: Exploration) -> Explored {
    let system = move |system: &mut System| {
        let identity = Identity::generate();
        let connector = identity.connector();
        system.fresh_globals().host("counter", move |_| run(version, identity.clone()));
        system.clients("client", 2, move |_| {
            let connector = connector.clone();
            move |call| perform(connector.clone(), call)
        });
    };
    Scenario::service("visits", system)
        .workload(short(Model::Counter))
        .drain_within(DRAIN)
        .explore(exploration)
}

#[test]
fn buggy_never_serves_again_once_a_client_vanishes() {
    assert_broken(&explore(Version::Buggy, aimed()), "never recovered");
}

#[test]
fn correct_holds() {
    explore(Version::Correct, aimed()).assert_held();
}

/// The server then learns of the end of each connection.
#[test]
fn buggy_holds_if_no_client_may_vanish() {
    explore(Version::Buggy, aimed().without(&["client-vanish"])).assert_held();
}
