//! SMTP. The command `DATA` and the text of the mail are one request, which is complete with the
//! last line of that text.

use std::collections::VecDeque;

use super::exchanges::{Content, Exchanges, Name, Ticket, Weight};
use super::input::{Input, Stop, decimal};
use super::protocol::{Protocol, enqueue};

/// The code of the reply that asks for the text of a mail.
const SEND_TEXT: usize = 354;

#[derive(Default)]
pub struct Smtp {
    /// The commands that wait for their replies. `DATA` has no ticket before its text.
    waiting: VecDeque<Option<Ticket>>,
    is_in_text: bool,
}

impl Protocol for Smtp {
    fn read_client(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let line = input.line()?;
        if self.is_in_text {
            if line == "." {
                self.is_in_text = false;
                enqueue(&mut self.waiting, Some(exchanges.request(Name::work("DATA"))))?;
            }
            return Ok(());
        }
        let verb = line.split(' ').next().unwrap_or_default().to_ascii_uppercase();
        let name = match verb.as_str() {
            "DATA" => None,
            "MAIL" => Some(Name::work("MAIL FROM")),
            "RCPT" => Some(Name::work("RCPT TO")),
            "RSET" => Some(Name::new(Weight::Setup, "RSET")),
            "NOOP" => Some(Name::new(Weight::Heartbeat, "NOOP")),
            "QUIT" => Some(Name::disconnect()),
            // These are EHLO, STARTTLS and the lines of a login, which must not be shown.
            _ => Some(Name::connect()),
        };
        enqueue(&mut self.waiting, name.map(|name| exchanges.request(name)))
    }

    fn read_server(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let line = input.line()?;
        let (code, rest) = line.split_at_checked(3).ok_or(Stop::Unknown)?;
        let code = decimal(code)?;
        if rest.starts_with('-') {
            return Ok(());
        }
        match self.waiting.pop_front() {
            Some(Some(ticket)) if code >= 400 => exchanges.reply(ticket, Content::Error),
            Some(Some(ticket)) => exchanges.reply(ticket, Content::Data),
            Some(None) => self.is_in_text = code == SEND_TEXT,
            // The greeting answers no command.
            None => {}
        }
        Ok(())
    }
}
