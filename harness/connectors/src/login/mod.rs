//! The arithmetic of logins, and the advice for a login that a server refuses.
//!
//! Nothing here draws a random number, because a seed must give the same bytes in every run. Where a
//! protocol asks for one, it gets a constant. That is safe only because these clients talk to the
//! servers of a test, inside its sandbox.
//!
//! | module | contents |
//! |---|---|
//! | `scram` | the client's side of SCRAM-SHA-256 |
//! | `hmac` | HMAC-SHA-256, and the salted password that is made with it |
//! | `rsa` | encrypts a password with a server's public key |
//! | `bytes` | masks and hexadecimal digits |

pub mod bytes;
mod hmac;
pub mod rsa;
pub mod scram;

use std::fmt::Display;

/// What a server has said about a wrong or missing password, with the settings to change.
pub fn refused(answer: impl Display) -> String {
    let answer = answer.to_string();
    format!(
        "{}. Set `user` and `password` in the server's recipe to a login that it accepts, or for \
         an image the variables of its account in `vars`",
        answer.trim_end_matches('.')
    )
}
