//! Flows, logins, forms and files as inputs: their messages, their mistakes and their secrets.

use super::*;
use crate::support::reader::{count, wrong};
use aftermath_core::application::Blank;
use aftermath_scenario::{Secrets, service_setting};

const FLOW: &str = r#"
count = 3
values = { who = ["ann", "bob"] }
login = [{ http = "http://api:8000/login", form = { user = "{who}", password = "hush hush!" } }]
headers = { Authorization = "Bearer {login.token}" }
flow = [
    "POST /carts",
    { http = "PUT /carts/{reply.cart.id}", body = { id = "{reply1.id}", rate = 1.5, note = "{{reply.id}}" } },
]"#;

#[test]
fn each_request_of_a_flow_is_a_message() {
    let application = application(&with_input(FLOW));
    let ids: Vec<_> = application.messages.iter().map(|message| message.id.as_str()).collect();
    assert_eq!(ids[..3], ["orders-1.1", "orders-1.2", "orders-2.1"]);
    let second = &application.messages[3];
    assert_eq!(second.due_ns, 300_000_000);
    assert_eq!(second.path, "/carts/~blank0~");
    assert_eq!(second.body, r#"{"id":~blank1~,"rate":1.5,"note":"{reply.id}"}"#);
    assert_eq!(second.headers["Idempotency-Key"], "orders-2.2");
    assert_eq!(second.headers["Content-Type"], "application/json");
    let of_first = |field: &str| Blank::Reply { position: 0, field: field.to_string() };
    let blanks = [of_first("cart.id"), of_first("id"), Blank::Login("token".to_string())];
    assert_eq!(second.flow.as_ref().unwrap().blanks, blanks);
    assert_eq!(application.earlier_in_flow(3), [2]);
    assert_eq!(application.load().len(), 4, "the whole last flow is held back");
}

#[test]
fn each_user_logs_in_once() {
    let application = application(&with_input(FLOW));
    let bodies: Vec<_> = application.logins.iter().map(|login| &login.requests[0].body).collect();
    assert_eq!(bodies, ["user=ann&password=hush%20hush%21", "user=bob&password=hush%20hush%21"]);
    assert_eq!(application.messages[4].flow.as_ref().unwrap().login, Some(0));
}

#[test]
fn a_form_has_lists_and_tables() {
    let keys = "http = 'http://api/a'\nform = { tag = ['a&b', '{n}'], card = { cvc = 7 } }";
    let message = application(&with_input(keys)).messages.remove(0);
    assert_eq!(message.body, "tag=a%26b&tag=1&card%5Bcvc%5D=7");
    assert_eq!(message.headers["Content-Type"], "application/x-www-form-urlencoded");
}

#[test]
fn without_a_flow_or_a_login_a_name_with_a_dot_is_no_placeholder() {
    let message = application(&with_input("http = 'http://api/a'\nbody = '{reply.id}'"));
    assert_eq!(message.messages[0].body, "{reply.id}");
}

#[test]
fn mistakes_are_shown_in_their_line() {
    for (keys, expected) in [
        ("flow = []", "`flow` has no request"),
        ("flow = ['POST /carts']", "must start with `http://`"),
        ("flow = ['http://api/{reply.id}']", "names no request before request 1"),
        ("flow = ['http://api/', '/{reply2.id}']", "names no request before request 2"),
        ("flow = ['http://api/{login.id}']", "needs a `login`"),
        ("flow = ['http://api/{replay.id}']", "unknown placeholder `{replay.id}`"),
        ("flow = [{ http = 'http://api/', form = { a = '{m}' } }]", "unknown placeholder `{m}`"),
        ("flow = [{ http = 'http://api/', bdy = 'a' }]", "did you mean `body`?"),
        ("flow = [{ body = 'a' }]", "flow.0.http` is missing"),
        ("flow = ['http://api/']\nbody = 'a'", "`body` does not apply to a `flow`"),
        ("http = 'http://api/'\nflow = ['/a']", "mutually exclusive"),
        ("http = 'http://api/'\nbody = 'a'\nform = { a = 1 }", "mutually exclusive"),
        ("http = 'http://api/'\nlogin = ['http://web/']", "no node or role `web`"),
        (
            "http = 'http://api/'\nlogin = [{ http = 'http://api/', may_be_refused = true }]",
            "a login must be accepted",
        ),
        ("list = 'a'\nlogin = ['http://api/']", "`login` does not apply to `list`"),
        ("list = 'a'\nform = { a = 1 }", "`form` does not apply to `list`"),
        ("append = 'orders.jsonl'", "$RUN/orders.jsonl"),
        ("append = '$RUN/../orders'", "$RUN/orders.jsonl"),
    ] {
        let line = format!(" | {}", keys.lines().last().unwrap());
        let errors = wrong(read(&with_input(keys)), &[expected, &line]);
        assert_eq!(count(&errors), 1, "{errors}");
    }
}

#[test]
fn the_password_of_a_login_is_masked_and_found_again() {
    let in_row = FLOW.replace("hush hush!", "{password}");
    let in_row = in_row.replace("values = { ", "values = { password = ['hush hush!'], ");
    for keys in [FLOW, &in_row] {
        let text = with_input(keys);
        assert_eq!(Secrets::of(&spec(&text)).mask("hush hush! hush%20hush%21"), "*** ***");
        let setting = service_setting(&good(read(&text)).services[0], Path::new("."));
        assert!(!format!("{setting:?}").contains("hush"), "{setting:?}");

        let scratch = Scratch::new("written-login");
        let case = config(load(&scratch, "shop.toml", &text));
        let (written, again) = write_and_read(&scratch, "report/scenario.toml", &case);
        assert!(!written.contains("hush") && written.contains("{login.token}"), "{written}");
        assert_eq!(again.cluster(), case.cluster());
    }
}

#[test]
fn the_last_flow_comes_after_the_requests_of_other_inputs() {
    let flow = "count = 1\nflow = ['POST http://api:8000/carts', 'POST /pay', 'POST /ship']";
    let application = application(&with_input(&format!("{flow}\n[inputs.others]\n{flow}")));
    let ids: Vec<_> = application.messages.iter().map(|message| message.id.as_str()).collect();
    let flows = ["orders", "others"].map(|name| [1, 2, 3].map(|nth| format!("{name}-1.{nth}")));
    assert_eq!(ids, flows.as_flattened());
    assert!(application.messages.is_sorted_by_key(|message| message.due_ns));
    assert_eq!(application.probe_length(), 3);
}
