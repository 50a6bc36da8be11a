//! The fields and cookies of a reply, and the requests that are completed with them.

use crate::http::{HOST, answer, post};
use crate::support::{Folder, await_that, message};
use aftermath_connectors::{Known, Reply};
use aftermath_core::application::{Blank, FlowPart, Message};
use std::time::{Duration, Instant};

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

/// The header `Cookie` of a request that follows a reply.
fn cookies_at(reply: &Reply, path: &str) -> String {
    let mut sent = after(reply).complete(&request(path, "", &[])).unwrap();
    sent.headers.remove("Cookie").unwrap_or_default()
}

fn setting(cookies: &[&str]) -> String {
    cookies.iter().map(|cookie| format!("Set-Cookie: {cookie}\r\n")).collect()
}

#[test]
fn the_path_of_a_request_chooses_among_the_cookies_of_one_name() {
    let set = ["a=all", "a=cart; Path=/cart", "b=\"2\"; path=/cart/", "a=; Path=/other; Max-Age=0"];
    let reply = reply(&setting(&set), "");
    for (path, cookies) in [
        ("/", "a=all; b=\"2\""),
        ("/carts", "a=all; b=\"2\""),
        ("/other", "a=all; b=\"2\""),
        ("/cart?next=/", "a=cart; a=all; b=\"2\""),
        ("cart/7", "b=\"2\"; a=cart; a=all"),
    ] {
        assert_eq!(cookies_at(&reply, path), cookies, "{path}");
    }
}

#[test]
fn a_placeholder_prefers_the_cookie_of_the_completed_path() {
    let set = setting(&["a=cart; Path=/cart", "a=orders; Path=/orders"]);
    let reply = reply(&format!("{set}Location: /cart/7\r\n"), "");
    let body_at = |path| {
        let mut message = request(path, "~blank1~", &["location"]);
        message.flow.as_mut().unwrap().blanks.push(Blank::Cookie("a".to_string()));
        after(&reply).complete(&message).unwrap().body
    };
    assert_eq!([body_at("~blank0~"), body_at("/elsewhere")], ["cart", "orders"]);
}

#[test]
fn an_expiry_date_counts_from_the_date_of_its_response() {
    let is_kept = |date: &str, attributes: &str| {
        let reply = reply(&format!("{date}Set-Cookie: a=1; {attributes}\r\n"), "");
        cookies_at(&reply, "/") == "a=1"
    };
    let date = "Date: Mon, 01 Jan 2001 00:00:00 GMT\r\n";
    assert!(is_kept(date, "Expires=Tue, 02 Jan 2001 00:00:00 GMT"));
    assert!(!is_kept("", "Expires=Tue, 02 Jan 2001 00:00:00 GMT"));
    assert!(is_kept("", "Expires=Fri, 31 Dec 9999 23:59:59 GMT"));
    assert!(is_kept(date, "Max-Age=99999999999999999999; Expires=Thu, 01 Jan 1970 00:00:00 GMT"));
    assert!(is_kept(date, "Expires=never"));
    for removal in [
        "Max-Age=-1",
        "Expires=Sun, 31 Dec 2000 23:59:59 GMT",
        "expires=Thu, 01-Jan-1970 00:00:01 GMT",
        "expires=Thu, 01 Jan 1970 00:00:00 UTC",
        "expires=Thu, 01 Jan 1970 00:00:00 -0000",
    ] {
        assert!(!is_kept(date, removal), "{removal}");
    }
}

#[test]
fn a_cookie_expires_also_after_its_reply_was_passed_on() {
    let json = serde_json::to_string(&reply(&setting(&["a=1; Max-Age=1", "b=2; Max-Age=600"]), ""));
    let start = Instant::now();
    let reply: Reply = serde_json::from_str(&json.unwrap()).unwrap();
    await_that(|| cookies_at(&reply, "/") == "b=2");
    assert!(start.elapsed() >= Duration::from_secs(1));
}
