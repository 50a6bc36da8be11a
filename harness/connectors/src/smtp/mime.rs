//! Turns a mail into the columns that its reader would see.
//!
//! What a library generates anew for each attempt is left out: `Date`, `Message-ID` and all other
//! headers that are not listed here, the boundaries between parts, and their encoding.

use crate::rows::text_of;
use aftermath_core::application::Row;
use mail_parser::decoders::charsets::charset_decoder;
use mail_parser::{Encoding, HeaderForm, Message, MessageParser, MessagePart, PartFlags};

/// The headers that become columns, each with the name of its column.
const HEADERS: [(&str, &str); 4] =
    [("from", "from"), ("subject", "subject"), ("cc", "cc"), ("reply-to", "reply_to")];

#[derive(Default)]
struct Contents {
    texts: Vec<String>,
    html: Vec<String>,
    attachments: Vec<String>,
}

/// The columns of a mail, except for its recipient. `sender` is that of its envelope. The lines of
/// the mail end with a line feed alone.
pub fn columns(mail: &[u8], sender: &str) -> Row {
    let mail = with_ends_of_headers(mail, &[]);
    let boundaries: Vec<String> = parse(&mail).root().parts().filter_map(boundary_line).collect();
    let mail = with_ends_of_headers(&mail, &boundaries);
    let outline = without_false_boundaries(&mail, &boundaries);
    let message = parse(&outline);
    let whole = message.root().root_part();

    let mut row = Row::from([("from".to_string(), sender.to_string())]);
    for (name, column) in HEADERS {
        let mut headers = whole.headers().iter();
        if let Some(header) = headers.find(|header| header.raw_name().eq_ignore_ascii_case(name)) {
            let value = between(&mail, header.offset_start(), header.offset_end());
            row.insert(column.to_string(), header_text(value));
        }
    }
    let mut contents = Contents::default();
    if message.root().parts().any(is_beyond_limits) {
        // The parser has skipped something, in which two mails might differ.
        contents.texts.push(text_of(mail.trim_ascii_end()));
    } else {
        for part in message.root().parts().filter(|part| part.children().next().is_none()) {
            contents.add(part, between(&mail, part.offset_body(), part.offset_end()));
        }
    }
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

fn parse(mail: &[u8]) -> Message<'_> {
    MessageParser::new().parse(mail).unwrap_or_default()
}

/// Whether the part has more parts, levels or headers than the parser reads.
fn is_beyond_limits(part: MessagePart) -> bool {
    [PartFlags::LIMIT_REACHED, PartFlags::NESTING_LIMIT, PartFlags::HEADER_LIMIT]
        .into_iter()
        .any(|limit| part.flags().contains(limit))
}

fn between(mail: &[u8], start: u32, end: u32) -> &[u8] {
    mail.get(start as usize..end as usize).unwrap_or_default()
}

fn boundary_line(part: MessagePart) -> Option<String> {
    Some(format!("--{}", part.content_type()?.attribute("boundary")?))
}

/// Adds the empty line after the headers of a mail or a part that lacks it. A script may send its
/// text without any header, and the parser would skip that text as malformed headers.
fn with_ends_of_headers(mail: &[u8], boundaries: &[String]) -> Vec<u8> {
    let mut complete = Vec::new();
    let mut is_in_headers = true;
    let mut follows_header = false;
    for line in mail.split_inclusive(|byte| *byte == b'\n') {
        let is_boundary = boundaries.iter().any(|it| it.as_bytes() == line.trim_ascii_end());
        if is_in_headers {
            let is_named = line.iter().find(|byte| b": ".contains(byte)) == Some(&b':');
            let is_folded = follows_header && matches!(line, [b' ' | b'\t', ..]);
            follows_header = (is_named || is_folded) && !is_boundary;
            if !follows_header && line != b"\n" {
                complete.push(b'\n');
            }
        }
        is_in_headers = follows_header || is_boundary;
        complete.extend(line);
    }
    if is_in_headers {
        complete.push(b'\n');
    }
    complete
}

/// A copy of the same length, in which only whole lines look like boundaries. The parser would end a
/// part at `--b` in the middle of a line, and drop the rest of its text.
fn without_false_boundaries(mail: &[u8], boundaries: &[String]) -> Vec<u8> {
    let is_boundary = |text: &[u8]| boundaries.iter().any(|it| it.as_bytes() == text);
    let mut copy = mail.to_vec();
    for line in copy.split_inclusive_mut(|byte| *byte == b'\n') {
        let text = line.trim_ascii_end();
        if is_boundary(text) || text.strip_suffix(b"--").is_some_and(is_boundary) {
            continue;
        }
        for at in 0..line.len() {
            if line[at] == b'-' && boundaries.iter().any(|it| line[at..].starts_with(it.as_bytes()))
            {
                line[at] = b'_';
            }
        }
    }
    copy
}

/// The text of a header, which may have words such as `=?utf-8?q?Zo=C3=AB?=`.
fn header_text(value: &[u8]) -> String {
    let written = text_of(value).split_whitespace().collect::<Vec<_>>().join(" ");
    let line = format!("{written}\n");
    match HeaderForm::Text.parse(line.as_bytes()).value().as_text() {
        Some(text) if text.contains(char::REPLACEMENT_CHARACTER) => written,
        text => text.unwrap_or_default().to_string(),
    }
}

impl Contents {
    fn add(&mut self, part: MessagePart, body: &[u8]) {
        let kind = match part.content_type().map(|kind| (kind.ctype(), kind.subtype())) {
            // A part that only claims to have parts is shown as it is.
            None | Some(("multipart", _)) => "text/plain".to_string(),
            Some((kind, Some(subtype))) => format!("{kind}/{subtype}"),
            Some((kind, None)) => kind.to_string(),
        };
        let bytes = transfer_decoded(part, body);
        let is_attached = part.content_disposition().is_some_and(|it| it.is_attachment());
        let list = match kind.as_str() {
            "text/plain" if !is_attached => &mut self.texts,
            "text/html" if !is_attached => &mut self.html,
            // The bytes are not compared, because a PDF or an archive has the time at which it was
            // made.
            _ => {
                let name = part.attachment_name().unwrap_or(&kind);
                let remark = if bytes.trim_ascii().is_empty() { " (empty)" } else { "" };
                return self.attachments.push(format!("{name}{remark}"));
            }
        };
        list.push(body_text(part, &bytes).replace("\r\n", "\n").trim_end().to_string());
    }
}

/// The bytes of a body without its base64 or quoted-printable. What is malformed stays as it is.
fn transfer_decoded(part: MessagePart, body: &[u8]) -> Vec<u8> {
    match part.encoding() {
        // The line feed before a boundary is not in the body, but may belong to a soft break.
        Encoding::QuotedPrintable => {
            Encoding::QuotedPrintable.decode(&[body, b"\n"].concat()).into_owned()
        }
        encoding => match encoding.decode_checked(body) {
            (bytes, false) => bytes.into_owned(),
            (_, true) => body.to_vec(),
        },
    }
}

/// The text of a body. The parser's own text replaces all bytes that it cannot decode by the same
/// character, so two different mails could become equal. Here they are written like `\xe9`.
fn body_text(part: MessagePart, bytes: &[u8]) -> String {
    let charset = part.content_type().and_then(|kind| kind.attribute("charset"));
    // Programs that declare ASCII often send UTF-8.
    let charset = charset.filter(|name| !name.to_ascii_lowercase().ends_with("ascii"));
    match charset.and_then(|name| charset_decoder(name.as_bytes())).map(|decode| decode(bytes)) {
        Some(text) if !text.contains(char::REPLACEMENT_CHARACTER) => text,
        _ => text_of(bytes),
    }
}
