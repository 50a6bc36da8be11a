//! Logs in to MySQL and MariaDB.
//!
//! The server greets with a random *scramble* and the name of its default plugin. If the user has
//! another plugin, it then asks the client to switch to that one, with a new scramble.
//!
//! MySQL's default, `caching_sha2_password`, accepts a hash only from a user who has logged in since
//! the server started. So the first login after every crash sends the password itself, encrypted
//! with the server's public key.

use super::mysql_wire::{END_OR_SWITCH, OK, execute, malformed, read, write};
use crate::connector::SendError;
use crate::login::masked;
use crate::login::rsa::PublicKey;
use crate::rows;
use crate::session::Connection;
use aftermath_core::servers::Server;
use sha1::Sha1;
use sha2::{Digest, Sha256};

// The capabilities of the client.
const LONG_PASSWORD: u32 = 1;
const CONNECT_WITH_DB: u32 = 1 << 3;
const PROTOCOL_41: u32 = 1 << 9;
const TRANSACTIONS: u32 = 1 << 13;
const SECURE_CONNECTION: u32 = 1 << 15;
const MULTI_STATEMENTS: u32 = 1 << 16;
const MULTI_RESULTS: u32 = 1 << 17;
const PLUGIN_AUTH: u32 = 1 << 19;

const UTF8MB4: u8 = 45;

const NATIVE: &str = "mysql_native_password";
const CACHING_SHA2: &str = "caching_sha2_password";
/// MySQL may also name this old plugin to a user who does not exist.
const SHA256: &str = "sha256_password";

const SCRAMBLE_LENGTH: usize = 20;

/// The first byte of a packet from the server's plugin.
const FROM_PLUGIN: u8 = 0x01;
// What `caching_sha2_password` says about a hash.
const HASH_ACCEPTED: u8 = 0x03;
const WANTS_PASSWORD: u8 = 0x04;

// How each plugin is asked for the public key.
const SHA256_ASKS_FOR_KEY: u8 = 0x01;
const CACHING_SHA2_ASKS_FOR_KEY: u8 = 0x02;

struct Challenge {
    plugin: String,
    scramble: Vec<u8>,
}

/// Starts a session on a new connection.
pub fn log_in(connection: &mut Connection, server: &Server) -> Result<(), SendError> {
    let greeting = read(connection)?;
    let mut challenge = challenge_of_greeting(&greeting.body).ok_or_else(malformed)?;
    write(connection, greeting.sequence.wrapping_add(1), &introduction(server, &challenge)?)?;
    loop {
        let packet = read(connection)?;
        let reply = match &packet.body[..] {
            [OK, ..] => break,
            [END_OR_SWITCH, request @ ..] => {
                challenge = challenge_of_switch(request).ok_or_else(malformed)?;
                answer(server, &challenge)?
            }
            [FROM_PLUGIN, HASH_ACCEPTED] => continue,
            [FROM_PLUGIN, WANTS_PASSWORD] => vec![CACHING_SHA2_ASKS_FOR_KEY],
            [FROM_PLUGIN, key @ ..] => encrypted_password(server, &challenge, key)?,
            _ => return Err(malformed()),
        };
        write(connection, packet.sequence.wrapping_add(1), &reply)?;
    }
    execute(connection, "set names utf8mb4, autocommit = 1").map(drop)
}

fn challenge_of_greeting(greeting: &[u8]) -> Option<Challenge> {
    let mut rest = greeting.get(1..)?;
    let _version = take_name(&mut rest)?;
    let _connection_id = rest.split_off(..4)?;
    let start = rest.split_off(..8)?;
    // The capabilities, the character set and the status lie between the parts of the scramble.
    rest.split_off(..19)?;
    let end = rest.split_off(..SCRAMBLE_LENGTH - start.len())?;
    // Any other default is answered as the native plugin. The server switches if that is wrong.
    let is_caching = rest.get(1..).is_some_and(|name| name.starts_with(CACHING_SHA2.as_bytes()));
    let plugin = if is_caching { CACHING_SHA2 } else { NATIVE };
    Some(Challenge { plugin: plugin.to_string(), scramble: [start, end].concat() })
}

fn challenge_of_switch(mut request: &[u8]) -> Option<Challenge> {
    let plugin = take_name(&mut request)?;
    let scramble = request.iter().copied().take(SCRAMBLE_LENGTH).collect();
    Some(Challenge { plugin, scramble })
}

/// Takes a text that ends with a zero byte.
fn take_name(rest: &mut &[u8]) -> Option<String> {
    let length = rest.iter().position(|byte| *byte == 0)?;
    let name = rest.split_off(..=length)?;
    Some(rows::text_of(&name[..length]))
}

/// The client's first packet.
fn introduction(server: &Server, challenge: &Challenge) -> Result<Vec<u8>, SendError> {
    let capabilities = LONG_PASSWORD
        | CONNECT_WITH_DB
        | PROTOCOL_41
        | TRANSACTIONS
        | SECURE_CONNECTION
        | MULTI_STATEMENTS
        | MULTI_RESULTS
        | PLUGIN_AUTH;
    let answer = answer(server, challenge)?;
    let mut packet = capabilities.to_le_bytes().to_vec();
    packet.extend((1u32 << 30).to_le_bytes());
    packet.push(UTF8MB4);
    packet.extend([0; 23]);
    packet.extend(format!("{}\0", server.user).bytes());
    packet.push(answer.len() as u8);
    packet.extend(answer);
    packet.extend(format!("{}\0{}\0", server.database, challenge.plugin).bytes());
    Ok(packet)
}

/// The first answer to a plugin.
fn answer(server: &Server, challenge: &Challenge) -> Result<Vec<u8>, SendError> {
    let Server { user, password, .. } = server;
    let scramble = &challenge.scramble[..];
    match challenge.plugin.as_str() {
        _ if password.is_empty() => Ok(Vec::new()),
        NATIVE => {
            let hash = Sha1::digest(password);
            Ok(masked(&hash, &Sha1::digest([scramble, &Sha1::digest(hash)].concat())))
        }
        CACHING_SHA2 => {
            let hash = Sha256::digest(password);
            Ok(masked(&hash, &Sha256::digest([&Sha256::digest(hash), scramble].concat())))
        }
        SHA256 => Ok(vec![SHA256_ASKS_FOR_KEY]),
        other => Err(SendError::Rejected(format!(
            "the server asks `{user}` to log in with `{other}`, which aftermath lacks: name a \
             `user` who is identified with {CACHING_SHA2} or {NATIVE}"
        ))),
    }
}

fn encrypted_password(
    server: &Server,
    challenge: &Challenge,
    key: &[u8],
) -> Result<Vec<u8>, SendError> {
    let key = PublicKey::from_pem(&rows::text_of(key)).ok_or_else(|| {
        let advice = "MySQL has sent no RSA key for the password: let it make one with \
                      `caching_sha2_password_auto_generate_rsa_keys`";
        SendError::Rejected(advice.to_string())
    })?;
    let message = masked(format!("{}\0", server.password).as_bytes(), &challenge.scramble);
    key.encrypt(&message).ok_or_else(|| {
        SendError::Rejected(format!(
            "the password of `{}` is too long for MySQL's RSA key: choose one of at most {} bytes",
            server.user,
            key.capacity() - 1
        ))
    })
}
