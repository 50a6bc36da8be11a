//! The server that stands in for a mail provider. It accepts any login, sender and recipient.
//!
//! A mail takes effect when it is stored, which is before its reply. SMTP has no idempotency keys,
//! so a program that loses that reply must choose between a lost mail and a second one.

use super::mails::{FILE_NAME, Mail};
use super::mime;
use crate::http::errors::OrderedError;
use crate::journal::Journal;
use crate::limits::MESSAGE;
use crate::listeners::{self, Ending, Listener, Service};
use crate::net::Stream;
use crate::tls::{self, Acceptor};
use std::io::{self, BufReader, ErrorKind, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

const OK: &str = "250 2.0.0 ok";
const UNAVAILABLE: &str = "451 4.3.0 the service is unavailable";

/// The prompts of the mechanism LOGIN, which are "Username:" and "Password:" in base64.
const ASK_FOR_USER: &str = "334 VXNlcm5hbWU6";
const ASK_FOR_PASSWORD: &str = "334 UGFzc3dvcmQ6";

/// Serves SMTP, and keeps the accepted mails in a folder. With `tls`, it offers STARTTLS.
///
/// # Errors
/// Returns only if it cannot accept connections or write its file.
pub fn serve_mail(
    listeners: Vec<Listener>,
    folder: &Path,
    tls: Option<Arc<Acceptor>>,
) -> io::Result<()> {
    let (journal, _) = Journal::open::<Mail>(folder, FILE_NAME).map_err(listeners::cannot_store)?;
    let journal = Mutex::new(journal);
    listeners::serve(listeners, MailServer { folder: folder.to_path_buf(), journal, tls })
}

struct MailServer {
    folder: PathBuf,
    journal: Mutex<Journal>,
    tls: Option<Arc<Acceptor>>,
}

struct Session {
    connection: BufReader<Box<dyn Stream>>,
    ordered_error: OrderedError,
    /// The address of `MAIL FROM`, while a mail is under way.
    sender: Option<String>,
    recipients: Vec<String>,
}

impl Service for MailServer {
    fn converse(&self, socket: TcpStream, tls: Option<&Acceptor>) -> Result<(), Ending> {
        let mut upgrade = if tls.is_some() { None } else { self.tls.as_deref() };
        let mut session = Session {
            ordered_error: OrderedError::at(&self.folder, socket.peer_addr()?.port()),
            connection: BufReader::new(listeners::open(socket.try_clone()?, tls)?),
            sender: None,
            recipients: Vec::new(),
        };
        session.say("220 aftermath ESMTP")?;
        loop {
            let line = String::from_utf8_lossy(&session.read_line()?).trim().to_string();
            let (verb, argument) = line.split_once(' ').unwrap_or((&line, ""));
            if session.ordered_error.for_next_call().is_some() {
                session.say(UNAVAILABLE)?;
                continue;
            }
            match (verb.to_ascii_uppercase().as_str(), upgrade) {
                ("EHLO", _) => session.greet(upgrade.is_some())?,
                ("HELO" | "RSET", _) => session.reset()?,
                ("STARTTLS", Some(tls)) => {
                    session.say("220 2.0.0 go ahead")?;
                    session.connection = BufReader::new(tls.accept(socket.try_clone()?)?);
                    upgrade = None;
                }
                ("STARTTLS", None) if !tls::IS_BUILT_IN => {
                    session.say(&format!("502 5.5.1 {}", tls::HOW_TO_GET))?;
                }
                ("AUTH", _) => session.log_in(argument)?,
                ("MAIL", _) => session.begin_mail(argument)?,
                ("RCPT", _) => session.add_recipient(argument)?,
                ("DATA", _) => self.receive(&mut session)?,
                ("NOOP", _) => session.say(OK)?,
                ("QUIT", _) => return Ok(session.say("221 2.0.0 bye")?),
                _ => session.say("502 5.5.1 unknown command")?,
            }
        }
    }
}

impl MailServer {
    fn receive(&self, session: &mut Session) -> Result<(), Ending> {
        if session.recipients.is_empty() {
            return Ok(session.say("503 5.5.1 send RCPT TO first")?);
        }
        session.say("354 end with a line that has only a dot")?;
        let text = session.read_mail()?;
        let sender = session.sender.take().unwrap_or_default();
        let recipients = std::mem::take(&mut session.recipients);
        let (takes_effect, reply) = match session.ordered_error.for_next_call() {
            None => (true, OK),
            Some(is_after_effect) => (is_after_effect, UNAVAILABLE),
        };
        if takes_effect {
            let mail = Mail { recipients, columns: mime::columns(&text, &sender) };
            let mut journal = self.journal.lock().expect("the journal does not panic");
            journal.append(&mail).map_err(Ending::CannotStore)?;
        }
        Ok(session.say(reply)?)
    }
}

impl Session {
    fn say(&mut self, reply: &str) -> io::Result<()> {
        self.connection.get_mut().write_all(format!("{reply}\r\n").as_bytes())
    }

    fn read_line(&mut self) -> io::Result<Vec<u8>> {
        let line = MESSAGE.read_line(&mut self.connection)?;
        if line.ends_with(b"\n") { Ok(line) } else { Err(ErrorKind::UnexpectedEof.into()) }
    }

    /// Reads up to the line with one dot. A mail that is cut off is an error, and has no effect.
    fn read_mail(&mut self) -> io::Result<Vec<u8>> {
        let mut text = Vec::new();
        loop {
            let line = self.read_line()?;
            let line = line.strip_suffix(b"\r\n").unwrap_or(&line[..line.len() - 1]);
            if line == b"." {
                return Ok(text);
            }
            text.extend(line.strip_prefix(b".").unwrap_or(line));
            text.push(b'\n');
            MESSAGE.check(text.len())?;
        }
    }

    fn greet(&mut self, offers_tls: bool) -> io::Result<()> {
        self.sender = None;
        self.recipients.clear();
        let tls = if offers_tls { "250-STARTTLS\r\n" } else { "" };
        self.say(&format!(
            "250-aftermath\r\n{tls}250-8BITMIME\r\n250-SMTPUTF8\r\n250 AUTH PLAIN LOGIN"
        ))
    }

    fn reset(&mut self) -> io::Result<()> {
        self.sender = None;
        self.recipients.clear();
        self.say(OK)
    }

    /// Asks for the parts of a login that did not come with its command, and keeps none of them.
    fn log_in(&mut self, argument: &str) -> io::Result<()> {
        let mut words = argument.split_whitespace();
        let is_in_two_parts = words.next().is_some_and(|it| it.eq_ignore_ascii_case("LOGIN"));
        let prompts: &[&str] =
            if is_in_two_parts { &[ASK_FOR_USER, ASK_FOR_PASSWORD] } else { &["334 "] };
        for prompt in prompts.iter().skip(words.count()) {
            self.say(prompt)?;
            self.read_line()?;
        }
        self.say("235 2.7.0 accepted")
    }

    fn begin_mail(&mut self, argument: &str) -> io::Result<()> {
        self.sender = Some(address_in(argument));
        self.recipients.clear();
        self.say(OK)
    }

    fn add_recipient(&mut self, argument: &str) -> io::Result<()> {
        if self.sender.is_none() {
            return self.say("503 5.5.1 send MAIL FROM first");
        }
        // A mail server delivers one copy to an address that is named twice.
        let address = address_in(argument);
        if !self.recipients.contains(&address) {
            self.recipients.push(address);
        }
        self.say(OK)
    }
}

/// The address in an argument such as `FROM:<ann@example.com> SIZE=120`.
fn address_in(argument: &str) -> String {
    let path = argument.split_once(':').map_or(argument, |(_, path)| path).trim();
    let address = match path.strip_prefix('<') {
        Some(rest) => rest.split('>').next(),
        None => path.split(' ').next(),
    };
    address.unwrap_or_default().to_string()
}
