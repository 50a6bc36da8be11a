//! The fields and cookies of a reply, and the requests that are completed with them.

use crate::http::{HOST, answer, post};
use crate::support::{Folder, message};
use aftermath_connectors::{Known, Reply};
use aftermath_core::application::{Blank, FlowPart, Message};

fn reply(headers: &str, body: &str) -> Reply {
    let destination = post(answer(&format!("HTTP/1.0 200 X\r\n{headers}\r\n{body}")).0);
    Folder::new().input(&[HOST], &destination).send_for_reply(&destination, &message("")).1
}

/// A request whose blanks are these fields of the first reply.
fn request(path: &str, body: &str, fields: &[&str]) -> Message {
    let blank = |field: &&str| Blank::Reply { position: 0, field: field.to_string() };
    let flow = FlowPart { blanks: fields.iter().map(blank).collect(), ..FlowPart::default() };
    Message { path: path.to_string(), flow: Some(flow), ..message(body) }
}

fn after(reply: &Reply) -> Known<'_> {
    Known { login: None, replies: vec![Some(reply)] }
}

#[test]
fn a_value_is_escaped_for_its_place() {
    let reply = reply("", r#"{"cart": {"id": 7}, "items": [{"name": "a/\"b"}], "gone": null}"#);
    let json = r#"{"id":~blank0~,"text":"~blank0~ ~blank1~"}"#;
    let fields = ["cart.id", "items.0.name"];
    let sent = after(&reply).complete(&request("/a/~blank1~", json, &fields)).unwrap();
    assert_eq!((&*sent.path, &*sent.body), ("/a/a%2F%22b", r#"{"id":7,"text":"7 a/\"b"}"#));
    let missing = after(&reply).complete(&request("/~blank0~", "", &["gone"])).unwrap_err();
    assert!(missing.starts_with("the reply to request 1 has no field `gone`, only `cart`"));
}

#[test]
fn a_page_has_the_fields_of_its_form_and_its_location() {
    let page = "<input data-name=x type=hidden name='token'\n value=\"a&#x2B;b\">";
    let reply = reply("Location: https://shop.example/orders/7/\r\n", page);
    let mut form = request("~blank0~pay", "token=~blank1~", &["location", "token"]);
    form.headers.insert("Content-Type".into(), "application/x-www-form-urlencoded".into());
    let sent = after(&reply).complete(&form).unwrap();
    assert_eq!((&*sent.path, &*sent.body), ("/orders/7/pay", "token=a%2Bb"));
}

#[test]
fn every_entity_is_decoded_once_and_the_header_is_the_location() {
    let page =
        "<input name=token value='&#43;&#x2F;&#039;&amp;lt;&x'><input name=location value=Rome>";
    let reply = reply("Location: /trips/7\r\n", page);
    assert_eq!(reply.fields["token"], "+/'&lt;&x");
    assert_eq!(reply.fields["location"], "/trips/7");
}

#[test]
fn a_flow_changes_the_cookies_of_its_login() {
    let login = reply("Set-Cookie: a=1; Path=/\r\nSet-Cookie: b=2\r\nSet-Cookie: c=3\r\n", "");
    let first = reply("set-cookie: a=x%3D\r\nSet-Cookie: b=\"\"; Max-Age=0\r\n", "");
    let blanks = ["a", "b"].map(|name| Blank::Cookie(name.to_string())).to_vec();
    let headers = [("A", "~blank0~"), ("B", "~blank1~")].map(|(a, b)| (a.into(), b.into())).into();
    let flow = Some(FlowPart { blanks, ..FlowPart::default() });
    let known = Known { login: Some(&login), ..after(&first) };
    let sent = known.complete(&Message { headers, flow, ..message("") }).unwrap();
    assert_eq!(format!("{:?}", sent.headers), r#"{"A": "x=", "Cookie": "a=x%3D; c=3"}"#);
}
