//! The stand-in for a mail server, and the rows of its mails.

use crate::support::{Folder, assert_has, shown};
use aftermath_connectors::{serve_mail, to_server};
use aftermath_core::application::Source;
use aftermath_core::servers::{Protocol, Server};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::{fs, thread};

const HOST: &str = "127.0.0.1";
const ENVELOPE: &str = "MAIL FROM:<shop@x.example> SIZE=9\nRCPT TO:<ann@x.example>\n";

/// Sends lines to a new stand-in, and returns its replies and the rows for some recipients.
fn deliver(lines: &str, recipients: &str) -> (String, String) {
    let folder = Folder::new();
    let own_folder = folder.path.join(HOST);
    fs::create_dir(&own_folder).unwrap();
    let listener = TcpListener::bind((HOST, 0)).unwrap();
    let mut stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    thread::spawn(move || serve_mail(vec![listener.into()], &own_folder, None));
    stream.write_all(lines.replace('\n', "\r\n").as_bytes()).unwrap();
    stream.shutdown(Shutdown::Write).unwrap();
    let mut replies = String::new();
    stream.read_to_string(&mut replies).unwrap();
    let server = Server { protocol: Some(Protocol::Smtp), ..Server::default() };
    let mut connector = to_server(HOST, &server, &folder.context());
    (replies, shown(&mut *connector, &Source::Mails(recipients.to_string())))
}

#[test]
fn each_recipient_is_a_row_without_the_generated_headers() {
    let mail = "Date: now\nMessage-ID: <1@x>\nSubject: Your\n order\n\n..5 EUR\n.\n";
    let lines =
        format!("EHLO a\nAUTH LOGIN\nYQ==\nYg==\n{ENVELOPE}RCPT TO:<bob@y.example>\nDATA\n{mail}");
    let (replies, rows) = deliver(&lines, "*");
    assert_has(replies, "334 VXNlcm5hbWU6\r\n334 UGFzc3dvcmQ6\r\n235 ");
    let row = "body=.5 EUR from=shop@x.example subject=Your order to=";
    assert_eq!(rows, format!("{row}ann@x.example | {row}bob@y.example"));
    assert_eq!(deliver(&lines, "*@Y.example").1, format!("{row}bob@y.example"));
}

#[test]
fn a_mail_that_is_cut_off_or_has_no_recipient_has_no_effect() {
    assert_eq!(deliver(&format!("{ENVELOPE}DATA\nSubject: a\n\nhalf\n"), "*").1, "");
    assert_has(deliver(&format!("{ENVELOPE}RSET\nDATA\n"), "*").0, "503 ");
}

#[test]
fn parts_and_headers_are_decoded() {
    let mail = "Subject: =?utf-8?b?Wm/Dqw==?=\n =?iso-8859-1?q?_=E9?= x\n\
        Content-Type: multipart/mixed;\n boundary=\"==1==\"\n\n\
        --==1==\nContent-Type: multipart/alternative; boundary=2\n\n\
        --2\nContent-Transfer-Encoding: quoted-printable\n\n5 =E2=82=\n=AC\n\
        --2\nContent-Type: text/html\nContent-Transfer-Encoding: base64\n\nPGI+\nNQ==\n--2--\n\
        --==1==\nContent-Type: application/pdf; name=a.pdf\n\n\n--==1==--\n.\n";
    assert_eq!(
        deliver(&format!("{ENVELOPE}DATA\n{mail}"), "*").1,
        "attachments=a.pdf (empty) body=5 € from=shop@x.example html=<b>5 subject=Zoë é x \
         to=ann@x.example"
    );
}

/// The columns of a mail, apart from those of its envelope.
fn columns(mail: &str) -> String {
    let rows = deliver(&format!("{ENVELOPE}DATA\n{mail}.\n"), "*").1;
    rows.replace(" from=shop@x.example", "").replace(" to=ann@x.example", "")
}

fn in_charset(charset: &str, body: &str) -> String {
    columns(&format!(
        "Content-Type: text/plain; charset={charset}\n\
         Content-Transfer-Encoding: quoted-printable\n\n{body}\n"
    ))
}

#[test]
fn a_text_is_read_in_its_character_set() {
    assert_eq!(in_charset("windows-1252", "5 =80"), "body=5 €");
    assert_eq!(in_charset("KOI8-R", "=C4=C1"), "body=да");
    assert_eq!(in_charset("shift_jis", "=93=FA=96{"), "body=日本");
    assert_eq!(in_charset("utf-8", "a=\nb =ZZ Zo=C3=AB"), "body=ab =ZZ Zoë");
    assert_eq!(in_charset("us-ascii", "Zo=C3=AB"), "body=Zoë");
    assert_eq!(columns("Subject: =?iso-8859-2?q?=A3=F3d=BC?=\n\n"), "body= subject=Łódź");
}

#[test]
fn bytes_that_cannot_be_decoded_still_differ() {
    for charset in ["utf-8", "made-up", "shift_jis", "iso-2022-kr"] {
        assert_eq!(in_charset(charset, "Zo=EB"), r"body=Zo\xeb", "{charset}");
    }
    assert_eq!(columns("Subject: =?utf-8?q?Zo=EB?=\n\n"), "body= subject==?utf-8?q?Zo=EB?=");
}

#[test]
fn text_that_follows_no_empty_line_is_not_lost() {
    assert_eq!(columns("Order 7 is paid: 5 EUR\n\nBye\n"), "body=Order 7 is paid: 5 EUR\n\nBye");
    assert_eq!(columns("Subject: a\npaid\n"), "body=paid subject=a");
    assert_eq!(columns("Subject: a\n"), "body= subject=a");
    assert_eq!(columns(""), "body=");
    let head = "Content-Type: multipart/mixed; boundary=b\n\n";
    assert_eq!(columns(&format!("{head}--b\none\n--b\ntwo\n--b--\n")), "body=one\ntwo");
    assert_eq!(columns(&format!("{head}--b\n\nnot closed\n")), "body=not closed");
    assert_eq!(columns(&format!("{head}no part\n")), "body=no part");
}

#[test]
fn text_beyond_the_limits_of_the_parser_is_not_lost() {
    let level =
        |depth| format!("Content-Type: multipart/mixed; boundary=b{depth}x\n\n--b{depth}x\n");
    let deep: String = (0..70).map(level).collect();
    assert!(columns(&format!("{deep}\ninnermost\n")).ends_with("innermost"));
    let long = "X: y\n".repeat(70_000);
    assert!(columns(&format!("{long}Subject: last\n\ntext\n")).contains("last"));
}

#[test]
fn only_a_whole_line_is_a_boundary() {
    let mail = "Content-Type: multipart/mixed; boundary=b\n\n--b\n\nuse --b\n--bb\nend\n--b--\n";
    assert_eq!(columns(mail), "body=use --b\n--bb\nend");
}

#[test]
fn addresses_keep_their_spelling_and_attachments_have_their_names() {
    let mail = "Cc: \"Doe, Al\" <al@x.example>,\n\t=?utf-8?q?Zo=C3=AB?= <z@x.example>\n\
        Content-Type: multipart/mixed; boundary=b\n\n--b\n\nhello\n\
        --b\nContent-Disposition: attachment; filename*=utf-8''Zo%C3%AB.txt\n\nx\n\
        --b\nContent-Type: message/rfc822\n\nSubject: inner\n\nforwarded\n--b--\n";
    assert_eq!(
        columns(mail),
        "attachments=Zoë.txt, message/rfc822 body=hello \
         cc=\"Doe, Al\" <al@x.example>, Zoë <z@x.example>"
    );
}
