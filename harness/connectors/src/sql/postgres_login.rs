//! Logs in to PostgreSQL: without a password, or with one in clear text, by MD5 or by SCRAM-SHA-256.
//!
//! In virtual time the system's randomness follows from the seed, and so does the nonce of SCRAM.

use super::postgres_wire::{error_field, malformed, read, server_error, write};
use crate::connector::SendError;
use crate::login;
use crate::session::Connection;
use aftermath_core::servers::Server;
use fallible_iterator::FallibleIterator;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::backend::Message;
use postgres_protocol::message::frontend;

/// The class of SQLSTATEs for a wrong user or password.
const INVALID_AUTHORIZATION: &str = "28";

/// Starts a session on a new connection.
pub fn log_in(connection: &mut Connection, server: &Server) -> Result<(), SendError> {
    let Server { user, database, password, .. } = server;
    let parameters = [
        ("user", user.as_str()),
        ("database", database),
        ("client_encoding", "UTF8"),
        ("application_name", "aftermath"),
    ];
    write(connection, |out| frontend::startup_message(parameters, out))?;
    loop {
        let answer = match next_message(connection)? {
            Message::AuthenticationOk => break,
            Message::AuthenticationCleartextPassword => password.clone(),
            Message::AuthenticationMd5Password(request) => {
                md5_hash(user.as_bytes(), password.as_bytes(), request.salt())
            }
            Message::AuthenticationSasl(offer)
                if offer.mechanisms().any(|name| Ok(name == SCRAM_SHA_256))? =>
            {
                prove(connection, password)?;
                continue;
            }
            _ => {
                return Err(SendError::Rejected(format!(
                    "PostgreSQL asks `{user}` for a kind of authentication that aftermath lacks: \
                     use `scram-sha-256`, `md5`, `password` or `trust` in pg_hba.conf"
                )));
            }
        };
        write(connection, |out| frontend::password_message(answer.as_bytes(), out))?;
    }
    // The server's settings come before it is ready for a query.
    while !matches!(next_message(connection)?, Message::ReadyForQuery(_)) {}
    Ok(())
}

/// Goes through the four messages of SCRAM.
fn prove(connection: &mut Connection, password: &str) -> Result<(), SendError> {
    let mut scram = ScramSha256::new(password.as_bytes(), ChannelBinding::unsupported());
    write(connection, |out| frontend::sasl_initial_response(SCRAM_SHA_256, scram.message(), out))?;

    let Message::AuthenticationSaslContinue(challenge) = next_message(connection)? else {
        return Err(malformed().into());
    };
    scram.update(challenge.data()).map_err(|error| {
        SendError::Rejected(format!(
            "cannot answer PostgreSQL's challenge: {error}. Check that `scram_iterations` was at \
             most 100000 when the password was set"
        ))
    })?;
    write(connection, |out| frontend::sasl_response(scram.message(), out))?;

    match next_message(connection)? {
        Message::AuthenticationSaslFinal(proof) if scram.finish(proof.data()).is_ok() => Ok(()),
        _ => Err(malformed().into()),
    }
}

/// The next message that is no notice. One that reports an error becomes that error.
fn next_message(connection: &mut Connection) -> Result<Message, SendError> {
    loop {
        match read(connection)? {
            Message::NoticeResponse(_) => {}
            Message::ErrorResponse(fields) => {
                let error = server_error(&fields, "");
                let code = error_field(&fields, b'C').unwrap_or_default();
                if code.starts_with(INVALID_AUTHORIZATION) {
                    return Err(SendError::Rejected(login::refused(error)));
                }
                return Err(error);
            }
            message => return Ok(message),
        }
    }
}
