//! Starts a stand-in on its ports.

use crate::http::stand_in::serve_stand_in;
use crate::listeners::Listener;
use crate::smtp::stand_in::serve_mail;
use crate::tls::{self, Acceptor};
use aftermath_core::servers::{Protocol, Server};
use std::io;
use std::path::Path;
use std::sync::Arc;

const HTTPS_PORT: u16 = 443;

/// The ports of relays, of submission, and of development servers such as Mailpit.
const SMTP_PORTS: [u16; 3] = [25, 587, 1025];
const SMTP_WITH_TLS_PORT: u16 = 465;

/// Runs the stand-in for a third party, which keeps what it receives in the working directory.
/// `tls_folder` is the folder of the run's TLS.
///
/// # Errors
/// Returns only if it cannot listen on its ports or write its file.
pub fn run_stand_in(server: &Server, tls_folder: &Path) -> io::Result<()> {
    let is_mail_server = server.protocol == Some(Protocol::Smtp);
    let mut listeners = Vec::new();
    let mut acceptor = None;
    if tls::is_spoken_by(server) {
        acceptor = Some(Arc::new(Acceptor::load(tls_folder)?));
        let port = if is_mail_server { SMTP_WITH_TLS_PORT } else { HTTPS_PORT };
        listeners.push(Listener::bind(port, acceptor.clone())?);
    }
    if is_mail_server {
        for port in SMTP_PORTS.into_iter().filter(|port| *port != server.port) {
            listeners.push(Listener::bind(port, None)?);
        }
    }
    // The stand-in counts as ready once its own port is open, so that one comes last.
    listeners.push(Listener::bind(server.port, None)?);
    if is_mail_server {
        serve_mail(listeners, Path::new("."), acceptor)
    } else {
        serve_stand_in(listeners, Path::new("."), &server.stand_in)
    }
}
