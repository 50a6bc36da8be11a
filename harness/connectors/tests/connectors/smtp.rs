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
