//! TLS for the stand-ins. It needs the feature `https`.
//!
//! All files of a run's TLS are in one folder, which the stand-ins and the simulator share.
//!
//! | module | contents |
//! |---|---|
//! | `files` | the names of those files |
//! | `authority` | makes the authority of a run, and the certificate of its stand-ins |
//! | `server` | a stand-in's end of a connection |
//! | `secrets` | the secrets of each connection, which the stand-in leaves for the simulator |
//! | `decryption` | reads a connection with those secrets, so that its steps have names |
//! | `absent` | takes the place of the last four in a build without the feature |

pub mod files;

#[cfg(feature = "https")]
mod authority;
#[cfg(feature = "https")]
mod decryption;
#[cfg(feature = "https")]
mod secrets;
#[cfg(feature = "https")]
mod server;
#[cfg(feature = "https")]
pub use {authority::issue, decryption::Decryption, server::Acceptor};

#[cfg(not(feature = "https"))]
mod absent;
#[cfg(not(feature = "https"))]
pub use absent::{Acceptor, Decryption, issue};

use aftermath_core::servers::{Protocol, Server};

/// Whether this build has TLS.
pub const IS_BUILT_IN: bool = cfg!(feature = "https");

/// What to do if it has none.
pub const HOW_TO_GET: &str = "this build of aftermath lacks the feature `https`; install the wheel \
    or the archive, which have it, or build with `--features https`";

/// Whether a server is a stand-in that speaks TLS in this build.
pub fn is_spoken_by(server: &Server) -> bool {
    let is_mail_server = server.protocol == Some(Protocol::Smtp);
    IS_BUILT_IN && (is_mail_server || !server.stand_in.hosts.is_empty())
}
