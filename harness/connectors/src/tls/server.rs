//! A stand-in's end of a connection with TLS.
//!
//! It offers only what [`super::decryption`] can follow: AES-128-GCM, which TLS 1.3 demands of every
//! client, and no resumption. It negotiates no protocol, so clients speak HTTP/1.1.

use super::files;
use super::secrets::Secrets;
use crate::net::Stream;
use rustls::crypto::CryptoProvider;
use rustls::crypto::ring::cipher_suite::{
    TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, TLS13_AES_128_GCM_SHA256,
};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::server::NoServerSessionStorage;
use rustls::{AlertDescription, ServerConfig, ServerConnection, StreamOwned};
use std::fs;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// The alerts with which clients refuse a certificate.
const REFUSALS: [AlertDescription; 3] = [
    AlertDescription::UnknownCA,
    AlertDescription::BadCertificate,
    AlertDescription::CertificateUnknown,
];

pub struct Acceptor {
    config: Arc<ServerConfig>,
    folder: PathBuf,
    is_used: Arc<AtomicBool>,
}

impl Acceptor {
    /// Reads the certificate from the folder of a run's TLS.
    pub(crate) fn load(folder: &Path) -> io::Result<Acceptor> {
        let certificate = fs::read(folder.join(files::CERTIFICATE))?;
        let key = PrivatePkcs8KeyDer::from(fs::read(folder.join(files::KEY))?);
        #[allow(deprecated, reason = "the other provider is a large C library")]
        let provider = CryptoProvider {
            cipher_suites: vec![TLS13_AES_128_GCM_SHA256, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256],
            ..rustls::crypto::ring::default_provider()
        };
        let mut config = ServerConfig::builder_with_provider(provider.into())
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?
            .with_no_client_auth()
            .with_single_cert(vec![certificate.into()], key.into())
            .map_err(io::Error::other)?;
        config.send_tls13_tickets = 0;
        config.session_storage = Arc::new(NoServerSessionStorage {});
        config.key_log = Arc::new(Secrets::in_folder(folder));
        Ok(Acceptor {
            config: Arc::new(config),
            folder: folder.to_path_buf(),
            is_used: Arc::default(),
        })
    }

    /// Makes the handshake.
    pub(crate) fn accept(&self, mut socket: TcpStream) -> io::Result<Box<dyn Stream>> {
        let mut tls = ServerConnection::new(Arc::clone(&self.config)).map_err(io::Error::other)?;
        let mark = self.folder.join(files::UNUSED).join(socket.local_addr()?.ip().to_string());
        while tls.is_handshaking() {
            let progress = tls.complete_io(&mut socket);
            // Some clients, such as Node, check the certificate afterwards and leave without an alert.
            if tls.negotiated_cipher_suite().is_some() && !self.is_used.load(Ordering::SeqCst) {
                fs::create_dir_all(self.folder.join(files::UNUSED))?;
                fs::write(&mark, "")?;
                // Another connection may have got its request meanwhile.
                if self.is_used.load(Ordering::SeqCst) {
                    let _ = fs::remove_file(&mark);
                }
            }
            if let Err(error) = progress {
                if is_refusal(&error) {
                    fs::write(self.folder.join(files::DISTRUSTED), "")?;
                }
                return Err(error);
            }
        }
        Ok(Box::new(Encrypted {
            stream: StreamOwned::new(tls, socket),
            mark,
            is_used: Arc::clone(&self.is_used),
        }))
    }
}

fn is_refusal(error: &io::Error) -> bool {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
    matches!(cause, Some(rustls::Error::AlertReceived(alert)) if REFUSALS.contains(alert))
}

/// A connection that announces its end. Clients would otherwise take that end for an error.
struct Encrypted {
    stream: StreamOwned<ServerConnection, TcpStream>,
    /// The file that says that the stand-in is unused.
    mark: PathBuf,
    is_used: Arc<AtomicBool>,
}

impl Read for Encrypted {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.stream.read(buffer)?;
        if count > 0 && !self.is_used.swap(true, Ordering::SeqCst) {
            let _ = fs::remove_file(&self.mark);
        }
        Ok(count)
    }
}

impl Write for Encrypted {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.stream.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.stream.flush()
    }
}

impl Drop for Encrypted {
    fn drop(&mut self) {
        self.stream.conn.send_close_notify();
        // The client may have gone already.
        let _ = self.stream.conn.write_tls(&mut self.stream.sock);
    }
}
