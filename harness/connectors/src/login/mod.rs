//! The arithmetic of MySQL's login, and the advice for a login that a server refuses.

pub mod rsa;

use std::fmt::Display;

/// The exclusive or of `bytes` with `mask`, which is repeated if it is shorter.
pub fn masked(bytes: &[u8], mask: &[u8]) -> Vec<u8> {
    bytes.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask).collect()
}

/// What a server has said about a wrong or missing password, with the settings to change.
pub fn refused(answer: impl Display) -> String {
    let answer = answer.to_string();
    format!(
        "{}. Set `user` and `password` in the server's recipe to a login that it accepts, or for \
         an image the variables of its account in `vars`",
        answer.trim_end_matches('.')
    )
}
