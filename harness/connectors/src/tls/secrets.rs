//! The secrets of each connection to a stand-in. The stand-in writes them during the handshake, so
//! the simulator has them before the first request is sent.

use super::files;
use rustls::KeyLog;
use std::fs;
use std::path::{Path, PathBuf};

// The labels of the format that `SSLKEYLOGFILE` has.
/// In TLS 1.3, each direction has a secret of its own.
pub const OF_CLIENT: &str = "CLIENT_TRAFFIC_SECRET_0";
pub const OF_SERVER: &str = "SERVER_TRAFFIC_SECRET_0";
/// In TLS 1.2, both follow from the master secret.
pub const MASTER: &str = "CLIENT_RANDOM";

#[derive(Debug)]
pub struct Secrets(PathBuf);

impl Secrets {
    /// Those in the folder of a run's TLS.
    pub fn in_folder(folder: &Path) -> Secrets {
        Secrets(folder.join(files::SECRETS))
    }

    /// A secret of the connection whose client has sent this random value.
    pub fn get(&self, label: &str, client_random: &[u8]) -> Option<Vec<u8>> {
        fs::read(self.path(label, client_random)).ok()
    }

    fn path(&self, label: &str, client_random: &[u8]) -> PathBuf {
        let digits: Vec<String> = client_random.iter().map(|byte| format!("{byte:02x}")).collect();
        self.0.join(format!("{}.{label}", digits.concat()))
    }
}

impl KeyLog for Secrets {
    fn log(&self, label: &str, client_random: &[u8], secret: &[u8]) {
        if self.will_log(label) {
            // Without its secret, a connection still works. Its steps are then named by their size.
            let _ = fs::write(self.path(label, client_random), secret);
        }
    }

    fn will_log(&self, label: &str) -> bool {
        [OF_CLIENT, OF_SERVER, MASTER].contains(&label)
    }
}
