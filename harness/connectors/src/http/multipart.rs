//! Reads a form that is sent as `multipart/form-data`.

use super::wire::{HEADERS_MAX, Headers};
use crate::rows;
use memchr::memmem;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

/// The same fields as a URL-encoded form; `None` if the body is not such a form. A file gives its
/// content, and its name as the field `NAME.filename`.
pub fn as_form(headers: &Headers, body: &[u8]) -> Option<String> {
    let content_type =
        headers.get("content-type").filter(|_| headers.mentions("content-type", "/form-data"))?;
    let delimiter = format!("\r\n--{}", parameter(content_type, "boundary")?);
    let body = [b"\r\n", body].concat();
    let starts = Vec::from_iter(memmem::find_iter(&body, &delimiter));
    if !body[starts.last()? + delimiter.len()..].starts_with(b"--") {
        return None;
    }
    let mut fields = Vec::new();
    for pair in starts.windows(2) {
        let part = body[pair[0] + delimiter.len()..pair[1]].strip_prefix(b"\r\n")?;
        let mut parsed = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let httparse::Status::Complete((length, parsed)) =
            httparse::parse_headers(part, &mut parsed).ok()?
        else {
            return None;
        };
        let headers = Headers::new(parsed);
        let disposition = headers.get("content-disposition")?;
        let name = parameter(disposition, "name")?;
        fields.push(field(name, &rows::text_of(&part[length..])));
        let filename = parameter(disposition, "filename");
        fields.extend(filename.map(|filename| field(&format!("{name}.filename"), filename)));
    }
    Some(fields.join("&"))
}

fn field(name: &str, value: &str) -> String {
    let [name, value] = [name, value].map(|text| utf8_percent_encode(text, NON_ALPHANUMERIC));
    format!("{name}={value}")
}

/// The value of a parameter in a header such as `form-data; name="a"`.
fn parameter<'a>(header: &'a str, wanted: &str) -> Option<&'a str> {
    let mut rest = header;
    loop {
        let (name, after) = rest.split_once(';')?.1.split_once('=')?;
        let (value, after) = match after.strip_prefix('"') {
            Some(quoted) => quoted.split_once('"')?,
            None => after.split_at(after.find(';').unwrap_or(after.len())),
        };
        if name.trim().eq_ignore_ascii_case(wanted) {
            return Some(value.trim());
        }
        rest = after;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_part_is_a_field_and_a_cut_body_is_no_form() {
        let value = b"multipart/form-data; boundary=\"b\"";
        let headers = Headers::new(&[httparse::Header { name: "Content-Type", value }]);
        let body = "--b\r\nContent-Disposition: form-data; name=order\r\n\r\n7\r\n\
                    --b\r\nContent-Disposition: form-data; filename=\"a;b\"; name=\"f\"\r\n\r\nx&\r\n\r\n\
                    --b--\r\n";
        let form = as_form(&headers, body.as_bytes()).unwrap();
        assert_eq!(form, "order=7&f=x%26%0D%0A&f%2Efilename=a%3Bb");
        assert_eq!(as_form(&headers, &body.as_bytes()[..body.len() - 9]), None);
    }
}
