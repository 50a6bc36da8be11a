//! Logs in to PostgreSQL: without a password, or with one in clear text, by MD5 or by SCRAM-SHA-256.

use super::postgres_wire::{PROTOCOL, error_field, read, server_error, write};
use crate::connector::SendError;
use crate::login::bytes::hex;
use crate::login::scram::{self, BadChallenge};
use crate::session::Connection;
use crate::{login, net, rows};
use aftermath_core::servers::Server;
use md5::{Digest, Md5};

const VERSION_3: u32 = 3 << 16;

// The kinds of the server's authentication messages.
const AUTHENTICATED: u32 = 0;
const WANTS_CLEARTEXT: u32 = 3;
const WANTS_MD5: u32 = 5;
const WANTS_SASL: u32 = 10;
const SASL_CHALLENGE: u32 = 11;
const SASL_SIGNATURE: u32 = 12;

/// The class of SQLSTATEs for a wrong user or password.
const INVALID_AUTHORIZATION: &str = "28";

/// Starts a session on a new connection.
pub fn log_in(connection: &mut Connection, server: &Server) -> Result<(), SendError> {
    let Server { user, database, password, .. } = server;
    let parameters = format!(
        "user\0{user}\0database\0{database}\0client_encoding\0UTF8\0application_name\0aftermath\0\0"
    );
    write(connection, b"", &[&VERSION_3.to_be_bytes(), parameters.as_bytes()].concat())?;
    loop {
        match next_request(connection)? {
            (AUTHENTICATED, _) => break,
            (WANTS_CLEARTEXT, _) => write(connection, b"p", format!("{password}\0").as_bytes())?,
            (WANTS_MD5, salt) => write(connection, b"p", md5_answer(server, &salt).as_bytes())?,
            (WANTS_SASL, mechanisms) if offers_scram(&mechanisms) => prove(connection, password)?,
            _ => {
                return Err(SendError::Rejected(format!(
                    "PostgreSQL asks `{user}` for a kind of authentication that aftermath lacks: \
                     use `scram-sha-256`, `md5`, `password` or `trust` in pg_hba.conf"
                )));
            }
        }
    }
    // The server's settings come before it is ready for a query.
    while next_message(connection)?.0 != b'Z' {}
    Ok(())
}

fn md5_answer(server: &Server, salt: &[u8]) -> String {
    let stored = hex(&Md5::digest(format!("{}{}", server.password, server.user)));
    format!("md5{}\0", hex(&Md5::digest([stored.as_bytes(), salt].concat())))
}

fn offers_scram(mechanisms: &[u8]) -> bool {
    mechanisms.split(|byte| *byte == 0).any(|name| name == scram::MECHANISM.as_bytes())
}

/// Goes through the four messages of SCRAM.
fn prove(connection: &mut Connection, password: &str) -> Result<(), SendError> {
    let first = scram::first_message();
    let length = (first.len() as u32).to_be_bytes();
    let choice = [scram::MECHANISM.as_bytes(), b"\0", &length, first.as_bytes()].concat();
    write(connection, b"p", &choice)?;

    let (SASL_CHALLENGE, challenge) = next_request(connection)? else { return Err(malformed()) };
    let answer = scram::answer(password, &rows::text_of(&challenge)).map_err(bad_challenge)?;
    write(connection, b"p", answer.proof.as_bytes())?;

    match next_request(connection)? {
        (SASL_SIGNATURE, signature) if signature == answer.signature.as_bytes() => Ok(()),
        _ => Err(malformed()),
    }
}

fn bad_challenge(error: BadChallenge) -> SendError {
    match error {
        BadChallenge::Malformed => malformed(),
        BadChallenge::TooManyRounds(rounds) => SendError::Rejected(format!(
            "PostgreSQL asks for {rounds} rounds of SCRAM: set `scram_iterations` to at most {} \
             before the password is set",
            scram::ROUNDS_MAX
        )),
    }
}

/// The kind and the data of the next authentication message.
fn next_request(connection: &mut Connection) -> Result<(u32, Vec<u8>), SendError> {
    loop {
        if let (b'R', body) = next_message(connection)? {
            let (kind, data) = body.split_first_chunk().ok_or_else(malformed)?;
            return Ok((u32::from_be_bytes(*kind), data.to_vec()));
        }
    }
}

/// The tag and the body of the next message. One that reports an error becomes that error.
fn next_message(connection: &mut Connection) -> Result<(u8, Vec<u8>), SendError> {
    let (tag, body) = read(connection)?;
    if tag != b'E' {
        return Ok((tag, body));
    }
    let error = server_error(&body, "");
    if error_field(&body, b'C').is_some_and(|code| code.starts_with(INVALID_AUTHORIZATION)) {
        return Err(SendError::Rejected(login::refused(error)));
    }
    Err(error)
}

fn malformed() -> SendError {
    net::malformed(PROTOCOL).into()
}
