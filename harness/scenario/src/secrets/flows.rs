//! The secrets in the requests of logins and flows.

use super::Secrets;
use aftermath_core::application::{Application, Blank};

/// The starts of the placeholders for values that are known only during a run.
const LATE_PLACEHOLDERS: [&str; 4] = ["{cookie.", "{login.", "{reply", Blank::MARKER_START];

/// The tables of a request whose keys are the user's names.
const NAMED_TABLES: [&str; 3] = ["body", "form", "headers"];

impl Secrets {
    pub(super) fn add_flows(&mut self, application: &Application) {
        let of_logins = application.logins.iter().flat_map(|login| &login.requests);
        let of_flows = application.messages.iter().filter(|message| message.flow.is_some());
        for request in of_logins.chain(of_flows) {
            self.add_within(&request.path);
            self.add_within(&request.body);
            for (name, value) in &request.headers {
                self.add_named(name, value);
            }
            if !request.body.trim_start().starts_with(['{', '[']) {
                self.add_form(&request.body);
            }
        }
    }

    /// A log may have the fields of a form as they were sent, or decoded.
    fn add_form(&mut self, form: &str) {
        for (name, value) in form.split('&').filter_map(|field| field.split_once('=')) {
            let name = percent_decoded(name);
            self.add_named(&name, value);
            self.add_named(&name, &percent_decoded(value));
        }
    }
}

/// Whether a value only says where a secret comes from, as "Bearer {login.token}" does.
pub fn is_known_late(value: &str) -> bool {
    LATE_PLACEHOLDERS.iter().any(|start| value.contains(start))
}

/// The user's name for a value in a form, a login or a flow, given its path below the input. A value
/// such as "{password}" has none, because the secret is in the row.
pub fn name_in<'p>(path: &'p str, value: &str) -> Option<&'p str> {
    let (key, mut rest) = path.split_once('.')?;
    if ["login", "flow"].contains(&key) {
        let in_request =
            rest.trim_start_matches(|letter: char| letter.is_ascii_digit() || letter == '.');
        let (table, name) = in_request.split_once('.')?;
        rest = NAMED_TABLES.contains(&table).then_some(name)?;
    } else if key != "form" {
        return None;
    }
    let column = value.strip_prefix('{').and_then(|inner| inner.strip_suffix('}'));
    let is_column =
        column.is_some_and(|name| name.chars().all(|it| it.is_alphanumeric() || it == '_'));
    (!is_column).then_some(rest)
}

fn percent_decoded(text: &str) -> String {
    let mut pieces = text.split('%');
    let mut bytes = pieces.next().unwrap_or_default().as_bytes().to_vec();
    for piece in pieces {
        match piece.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => {
                bytes.push(byte);
                bytes.extend(piece[2..].bytes());
            }
            None => bytes.extend(format!("%{piece}").bytes()),
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
