//! The names and the routes of stand-ins, and the stand-in for mail.

use super::*;
use crate::support::reader::{count, wrong};
use aftermath_core::servers::StandIn;

fn stand_in(keys: &str) -> StandIn {
    let spec = spec(&and_server(&shop(), &format!("pay = {{ use = 'http', {keys} }}")));
    spec.server_at("pay1").unwrap().stand_in.clone()
}

#[test]
fn only_a_known_provider_has_an_idempotency_header_by_default() {
    let header = |host: &str| stand_in(&format!("hosts = ['{host}']")).idempotency_header;
    assert_eq!(header("API.stripe.com").as_deref(), Some("Idempotency-Key"));
    assert_eq!(header("api.example.com"), None);
}

#[test]
fn a_route_keeps_what_it_does_not_set() {
    let routes =
        stand_in("status = 201, routes = { 'post /a.json' = { reply = { fee = 1.5 } } }").routes;
    let route = (&*routes[0].pattern, routes[0].status, &*routes[0].reply);
    assert_eq!(route, ("POST /a.json", 201, r#"{"fee":1.5}"#));
}

#[test]
fn mistakes_are_shown_in_their_line() {
    for (lines, expected) in [
        ("a = { use = 'http', hosts = ['https://api.example.com'] }", "is no domain name"),
        ("a = { use = 'http', hosts = ['payments'] }", "is no domain name"),
        ("a = { use = 'smtp', hosts = ['a'] }", "is no domain name"),
        ("a = { use = 'kafka', hosts = ['a b'] }", "is not a host name"),
        ("a = { use = 'smtp', status = 500 }", "does not apply to the recipe `smtp`"),
        ("a = { use = 'http', routes = { charges = {} } }", "can match no call"),
        ("a = { use = 'http', routes = { '/a' = 'ok' } }", "a route is a table"),
        ("a = { use = 'http', routes = { '/a' = { id = 1 } } }", "a route has no key `id`"),
        ("a = { use = 'http', routes = { '/a' = { status = 99 } } }", "from 200 to 599"),
        (
            "a = { use = 'http', hosts = ['a.example'] }\nb = { use = 'smtp', hosts = ['a.example'] }",
            "the server `a` has the host `a.example` too",
        ),
    ] {
        let line = format!(" | {}", lines.lines().last().unwrap());
        let errors = wrong(read(&and_server(&shop(), lines)), &[expected, &line]);
        assert_eq!(count(&errors), 1, "{errors}");
    }
    wrong(read(&with_output("mails = '*'")), &["NAME = \"smtp\""]);
}
