//! Inputs with a login and several requests, in the designs of `programs/carts.py`, and an input that
//! appends to a file.

use super::project::{Project, findings};
use crate::support::text_of;
use aftermath_record::record::{Record, Status};
use std::path::Path;

const CRASH_AFTER_CART: &str = r#"
process-crash = { node = "api1" }
at = { step = "answer POST /carts from c1", nth = 2 }
for = "1s""#;

const CRASH_AFTER_CHARGE: &str = r#"
process-crash = { node = "api1" }
at = { step = "POST /charges to bank1", nth = 2 }
for = "1s""#;

const LOST_CART_REPLY: &str = r#"
lost-reply = { node = "api1" }
at = { step = "answer POST /carts from c1", nth = 2 }"#;

/// The payment of the next flow, for which its cart must be made first.
const TWO_PAYMENTS: &str = r#"
overlap = { node = "api1", with = "next" }
at = { step = "POST /charges to bank1", nth = 1 }
for = "1s""#;

fn shop(design: &str, fault: &str) -> Project {
    let mut scenario = text_of("tests/applications/processes/programs/carts.toml");
    scenario = scenario.replace("DESIGN = \"\"", &format!("DESIGN = \"{design}\""));
    if !fault.is_empty() {
        scenario += &format!("\n[[fault]]{fault}\n");
    }
    Project::of_program("carts.py", &scenario)
}

#[track_caller]
fn assert_inconclusive(record: &Record, reason: &str) {
    assert_eq!(record.status, Status::Inconclusive);
    assert!(format!("{:?}", record.reasons).contains(reason), "{:?}", record.reasons);
}

#[test]
#[ignore = "gate"]
fn the_correct_shop_holds_after_each_fault() {
    for fault in [CRASH_AFTER_CART, CRASH_AFTER_CHARGE, LOST_CART_REPLY, TWO_PAYMENTS] {
        let record = shop("", fault).run_once();
        assert_eq!(record.status, Status::Held, "{fault}: {:?}", record.reasons);
        assert_eq!(record.application().unwrap().acknowledged, 8);
    }
}

#[test]
#[ignore = "gate"]
fn a_cart_that_is_lost_after_its_answer_breaks_the_run() {
    assert_eq!(shop("answers-first", CRASH_AFTER_CART).run_once().status, Status::Broken);
}

#[test]
#[ignore = "gate"]
fn a_forgotten_session_is_opened_again() {
    let record = shop("memory-sessions", CRASH_AFTER_CART).run_once();
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
    assert!(format!("{:?}", record.history.unwrap().notes).contains("forgot a login"));
}

#[test]
#[ignore = "gate"]
fn a_field_that_the_reply_lacks_is_an_error() {
    let project = shop("", "");
    project.edit("app.toml", "reply.id", "reply.cart");
    let ran = project.aftermath(&["run", "app.toml"]).exits(2);
    assert!(ran.stderr.contains("has no field `cart`, only `id`"), "{}", ran.stderr);
}

#[test]
#[ignore = "gate"]
fn a_finding_replays_and_shows_neither_the_password_nor_the_session() {
    let project = shop("unkeyed", "");
    let sweep = ["sweep", "app.toml", "--faults", "process-crash", "--step", "charges"];
    project.aftermath(&sweep).exits(1);
    let texts = texts_below(Path::new(&project.folder.at("aftermath-out")));
    assert!(!texts.contains("sesame"));
    let sessions = texts.matches("new session ").count();
    assert!(sessions > 0 && texts.matches("new session *** for ***").count() == sessions);

    let saved = std::fs::read_dir(project.folder.at("aftermath-out/points")).unwrap();
    let saved = saved.map(|entry| entry.unwrap().path()).min().unwrap();
    let replayed = project.aftermath(&["replay", saved.to_str().unwrap()]);
    assert!(replayed.stdout.contains("the run repeated"), "{replayed:?}");
    assert!(replayed.stdout.contains("1 row of charges duplicated"), "{replayed:?}");
}

/// The contents of all files below a path.
fn texts_below(path: &Path) -> String {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| texts_below(&entry.unwrap().path())).collect(),
        Err(_) => String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned(),
    }
}

#[test]
#[ignore = "gate"]
fn a_worker_that_follows_a_file_must_save_each_line_with_its_position() {
    for (design, exit_code) in [("together", 0), ("position-first", 1)] {
        let scenario = format!(
            r#"
drain_within = "3s"
vars.DESIGN = "{design}"
nodes = [{{ role = "worker", start = 'exec /usr/bin/python3 -S "$HERE/follower.py"' }}]
inputs.orders = {{ append = "$RUN/in/orders.jsonl", count = 3 }}
outputs.lines = {{ sqlite = "app.db", sql = "select line from lines" }}"#
        );
        let sweep = ["sweep", "app.toml", "--faults", "process-crash", "--step", "sync"];
        Project::of_program("follower.py", &scenario).aftermath(&sweep).exits(exit_code);
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_sweep_lets_the_payments_of_two_flows_race_for_the_last_item() {
        for (design, exit_code) in [("", 0), ("racy", 1)] {
            let project = shop(design, "");
            project.edit("app.toml", "vars = { ", "vars = { STOCK = 1, ");
            project.aftermath(&["sweep", "app.toml", "--faults", "overlap"]).exits(exit_code);
            let found = findings(&project.records());
            let is_sold_twice = found.iter().any(|finding| finding.ends_with(" charges"));
            assert_eq!(is_sold_twice, design == "racy", "{found:?}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_whole_flow_can_overtake_the_first_request_of_another() {
        for (design, exit_code) in [("", 0), ("stale-stock", 1)] {
            let project = shop(design, "");
            project.edit("app.toml", "count = 4", "count = 2");
            let sweep = ["sweep", "app.toml", "--faults", "overlap", "--step", "lock"];
            project.aftermath(&sweep).exits(exit_code);
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_flow_goes_on_with_the_cart_of_its_resent_request() {
        let record = shop("second-carts", LOST_CART_REPLY).run_once();
        assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
        assert_eq!(record.application().unwrap().resent, 1);
    }

    #[test]
    #[ignore = "wide"]
    fn a_flow_that_cannot_go_on_holds_only_if_its_client_may_give_up() {
        let project = shop("conflicts", LOST_CART_REPLY);
        assert_inconclusive(&project.run_once(), "orders-2.2 was never sent");
        project.edit("app.toml", "count = 4", "count = 4\nresend = false");
        assert_eq!(project.run_once().status, Status::Held);
    }

    #[test]
    #[ignore = "wide"]
    fn a_lost_cart_that_no_output_shows_never_holds() {
        let project = shop("memory-carts", CRASH_AFTER_CART);
        project.edit("app.toml", "count = 4", "count = 4\nresend = false");
        assert_inconclusive(&project.run_once(), "the requests before it were acknowledged");
    }

    #[test]
    #[ignore = "wide"]
    fn what_a_repeated_login_writes_is_no_violation() {
        let project = shop("memory-sessions counts-logins", CRASH_AFTER_CART);
        project.edit(
            "app.toml",
            "select items from stock",
            "select items, count from stock, logins",
        );
        assert_inconclusive(&project.run_once(), "changes with each login");
    }

    #[test]
    #[ignore = "wide"]
    fn a_renewed_session_and_a_redirect_to_a_page_after_the_login_reject_nothing() {
        for design in ["renews-sessions", "shows-new-cart"] {
            let project = shop(design, CRASH_AFTER_CART);
            project.edit("app.toml", "} },\n]", "} },\n'GET /carts/new',\n]");
            let record = project.run_once();
            assert_eq!(record.status, Status::Held, "{design}: {:?}", record.reasons);
            assert_eq!(record.application().unwrap().acknowledged, 8, "{design}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_request_that_every_flow_fails_at_never_holds() {
        let project = shop("", CRASH_AFTER_CART);
        project.edit("app.toml", "{reply.id}/pay\",", "{reply.id}/pay\", 'POST /carts/0/pay',");
        assert_inconclusive(&project.run_once(), "orders-1.3 is rejected");
    }

    #[test]
    #[ignore = "wide"]
    fn the_whole_last_flow_must_work_after_the_faults() {
        let fault = CRASH_AFTER_CART.replace("nth = 2", "nth = 3");
        assert_inconclusive(&shop("no-more-carts", &fault).run_once(), "the last input failed");
    }

    #[test]
    #[ignore = "wide"]
    fn a_request_in_the_middle_must_show_in_an_output() {
        let project = shop("", CRASH_AFTER_CART);
        let with_coupon = "{reply.id}/coupon\", \"POST /carts/{reply1.id}/pay";
        project.edit("app.toml", "{reply.id}/pay", with_coupon);
        assert_inconclusive(&project.run_once(), "the table `coupons`");
    }
}
