//! Turns a mail into the columns that its reader would see.
//!
//! What a library generates anew for each attempt is left out: `Date`, `Message-ID` and all other
//! headers that are not listed here, the boundaries between parts, and their encoding.

use super::encodings;
use aftermath_core::application::Row;

/// The headers that become columns, each with the name of its column.
const HEADERS: [(&str, &str); 4] =
    [("from", "from"), ("subject", "subject"), ("cc", "cc"), ("reply-to", "reply_to")];

/// Parts that are nested more deeply count as attachments, which bounds the recursion.
const DEPTH_MAX: usize = 16;

/// A mail, or one of its parts. Its lines end with a line feed alone.
struct Part<'a> {
    /// Their names are in small letters.
    headers: Vec<(String, String)>,
    body: &'a [u8],
}

#[derive(Default)]
struct Contents {
    texts: Vec<String>,
    html: Vec<String>,
    attachments: Vec<String>,
}

/// The columns of a mail, except for its recipient. `sender` is that of its envelope.
pub fn columns(mail: &[u8], sender: &str) -> Row {
    let mail = Part::parse(mail);
    let mut row = Row::from([("from".to_string(), sender.to_string())]);
    for (header, column) in HEADERS {
        if let Some(value) = mail.header(header) {
            row.insert(column.to_string(), encodings::header(value));
        }
    }
    let mut contents = Contents::default();
    mail.add_to(&mut contents, 0);
    if contents.texts.is_empty() {
        contents.texts = std::mem::take(&mut contents.html);
    }
    row.insert("body".to_string(), contents.texts.join("\n"));
    if !contents.html.is_empty() {
        row.insert("html".to_string(), contents.html.join("\n"));
    }
    if !contents.attachments.is_empty() {
        row.insert("attachments".to_string(), contents.attachments.join(", "));
    }
    row
}

fn lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split_inclusive(|byte| *byte == b'\n')
}

impl Part<'_> {
    fn parse(bytes: &[u8]) -> Part<'_> {
        let mut headers: Vec<(String, String)> = Vec::new();
        let mut start_of_body = 0;
        for line in lines(bytes) {
            let text = String::from_utf8_lossy(line);
            let text = text.trim_end_matches('\n');
            if text.is_empty() {
                start_of_body += line.len();
                break;
            }
            match (headers.last_mut(), text.split_once(':')) {
                (Some((_, value)), _) if text.starts_with([' ', '\t']) => value.push_str(text),
                (_, Some((name, value))) if !name.contains(' ') => {
                    headers.push((name.to_ascii_lowercase(), value.to_string()));
                }
                // A script may send its text without any header.
                _ => break,
            }
            start_of_body += line.len();
        }
        Part { headers, body: &bytes[start_of_body..] }
    }

    fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(own, _)| own == name).map(|(_, value)| value.trim())
    }

    /// The value of a header without its parameters, in small letters.
    fn word(&self, header: &str) -> Option<String> {
        Some(self.header(header)?.split(';').next()?.trim().to_ascii_lowercase())
    }

    /// A parameter of a header, such as `charset` of `Content-Type`.
    fn parameter(&self, header: &str, name: &str) -> Option<&str> {
        let mut parameters = self.header(header)?.split(';').filter_map(|it| it.split_once('='));
        let is_wanted = |own: &str| own.trim().trim_end_matches('*').eq_ignore_ascii_case(name);
        let (_, value) = parameters.find(|(own, _)| is_wanted(own))?;
        Some(value.trim().trim_matches('"'))
    }

    fn add_to(&self, contents: &mut Contents, depth: usize) {
        let kind = self.word("content-type").unwrap_or_else(|| "text/plain".to_string());
        if let Some(boundary) = self.parameter("content-type", "boundary")
            && depth < DEPTH_MAX
        {
            for part in between_boundaries(self.body, boundary) {
                Part::parse(part).add_to(contents, depth + 1);
            }
            return;
        }
        let encoding = self.word("content-transfer-encoding").unwrap_or_default();
        let bytes = encodings::body(self.body, &encoding);
        let is_attached = self.word("content-disposition").is_some_and(|it| it == "attachment");
        let list = match kind.as_str() {
            "text/plain" if !is_attached => &mut contents.texts,
            "text/html" if !is_attached => &mut contents.html,
            _ => return contents.attachments.push(self.attachment(&kind, &bytes)),
        };
        let text = encodings::text(&bytes, self.parameter("content-type", "charset"));
        list.push(text.replace("\r\n", "\n").trim_end().to_string());
    }

    /// The name of an attachment. Its bytes are not compared, because a PDF or an archive has the
    /// time at which it was made.
    fn attachment(&self, kind: &str, bytes: &[u8]) -> String {
        let name = self.parameter("content-disposition", "filename");
        let name =
            encodings::header(name.or(self.parameter("content-type", "name")).unwrap_or(kind));
        if bytes.trim_ascii().is_empty() { format!("{name} (empty)") } else { name }
    }
}

fn between_boundaries<'a>(body: &'a [u8], boundary: &str) -> Vec<&'a [u8]> {
    let next = format!("--{boundary}");
    let last = format!("--{boundary}--");
    let mut parts = Vec::new();
    let mut start = None;
    let mut at = 0;
    for line in lines(body) {
        let is_next = line.trim_ascii_end() == next.as_bytes();
        if is_next || line.trim_ascii_end() == last.as_bytes() {
            parts.extend(start.map(|start| &body[start..at]));
            start = is_next.then_some(at + line.len());
        }
        at += line.len();
    }
    parts.extend(start.map(|start| &body[start..]));
    parts
}
