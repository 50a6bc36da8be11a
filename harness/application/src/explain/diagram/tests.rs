//! A shop takes orders from the client and charges them at a bank.

use super::annotate;
use aftermath_core::application::{
    Application, Change, Destination, Input, Message, Output, OutputLog, Row, Sent, Source,
};
use aftermath_core::points::{self, Action, FileChange, Peer, Point, Side};
use aftermath_core::workload::Recorded;
use aftermath_record::history::{Anomaly, History, kind};
use aftermath_record::program_steps::StepFault;
use aftermath_systems::protocol::MILLISECOND;

fn application() -> Application {
    let message = |n: u64| Message {
        input: 0,
        id: format!("orders-{n}"),
        due_ns: 0,
        path: String::new(),
        key: None,
        headers: [].into(),
        body: format!(r#"{{"n": {n}, "amount": 5}}"#),
        flow: None,
    };
    let destination =
        Destination::Http { method: "POST".into(), authority: "api".into(), port: 80 };
    let nodes = vec!["shop1".into()];
    Application {
        inputs: vec![Input {
            name: "orders".into(),
            nodes,
            destination,
            resends: true,
            ignored_in_reply: Vec::new(),
            may_be_refused: false,
        }],
        messages: vec![message(1), message(2)],
        logins: Vec::new(),
        outputs: vec![Output::new("charges", &["bank1".into()], Source::Calls("POST /pay".into()))],
        ..Application::default()
    }
}

/// A run in which the shop makes one point in each millisecond, from 1 ms on.
fn run(script: &[&str]) -> Recorded {
    let mut recorded = Recorded::default();
    for (ms, word) in (1..).zip(script) {
        let at_ns = ms * MILLISECOND;
        let (action, peer) = match *word {
            "request" => (Action::Receive(Some("POST /orders".into())), Some(("c1", Side::Client))),
            "answer" => (Action::Answer("POST /orders".into()), Some(("c1", Side::Client))),
            "pay" => (
                Action::Send(points::Message::Named("POST /pay".into())),
                Some(("bank1", Side::Server)),
            ),
            "write" => (Action::File(FileChange::Write, "db".into()), None),
            _ => (Action::File(FileChange::Sync, "db".into()), None),
        };
        if *word == "answer" {
            recorded
                .application
                .sent
                .push(Sent { acknowledged_ns: Some(at_ns + 9), ..Sent::default() });
        }
        let peer = peer.map(|(host, side)| Peer { host: host.into(), side, bytes: 1 });
        recorded.points.list.push(Point { at_ns, node: "shop1".into(), action, peer, nth: 1 });
    }
    recorded
}

/// The calls with a note after a fault at the last point, as "millisecond: about, damage".
fn notes(recorded: &Recorded, fault: &str, anomaly: &str, key: &str) -> Vec<String> {
    let last = recorded.points.list.last().unwrap();
    let mut history = History::default();
    history.steps.points.push(super::show_point(last));
    history.steps.faults.push(StepFault {
        fault: fault.into(),
        at_ns: last.at_ns,
        node: last.node.clone(),
        target: None,
        step: last.name(),
        nth: 1,
        after: String::new(),
        before: None,
        manner: None,
    });
    history.anomalies.push(Anomaly {
        kind: anomaly.into(),
        output: Some("charges".into()),
        count: 1,
        text: String::new(),
        values: vec![key.into()],
        allowed: false,
        witness: Vec::new(),
        cycle: Vec::new(),
    });
    annotate(&mut history, &application(), recorded);
    let mut notes = Vec::new();
    for point in history.steps.points {
        let damage = point.damage.map_or(String::new(), |damage| format!(", {damage}"));
        notes.extend(
            point.about.map(|about| format!("{}: {about}{damage}", point.at_ns / MILLISECOND)),
        );
    }
    notes
}

#[test]
fn the_answer_to_a_lost_input_is_blamed_only_if_nothing_can_have_stored_it() {
    let lose = |script: &[&str], fault, key| notes(&run(script), fault, kind::LOST, key);
    let hasty = ["request", "answer", "write", "request", "answer"];
    let blamed = ["4: orders-2", "5: orders-2, acknowledged the input before any work on it"];
    assert_eq!(lose(&hasty, "process-crash", "id = orders-2"), blamed);
    assert_eq!(lose(&hasty, "process-crash", "n = 2"), blamed);
    assert_eq!(lose(&hasty, "process-crash", "amount = 5"), [""; 0], "both orders have it");

    let unsynced = ["request", "write", "answer"];
    assert_eq!(lose(&unsynced, "process-crash", "n = 1"), ["1: orders-1", "3: orders-1"]);
    assert!(lose(&unsynced, "power-loss", "n = 1")[1].ends_with("before any sync"));
    let synced = ["request", "write", "sync", "answer"];
    assert_eq!(lose(&synced, "power-loss", "n = 1"), ["1: orders-1", "4: orders-1"]);
}

#[test]
fn the_call_that_made_the_second_copy_is_blamed_only_if_calls_and_rows_match() {
    let duplicate = |script: &[&str]| {
        let rows = |orders: &[&str]| -> Vec<Row> {
            orders.iter().map(|order| [("order".to_owned(), (*order).to_owned())].into()).collect()
        };
        let changes = vec![
            Change { at_ns: MILLISECOND + 1, gap_ns: MILLISECOND, rows: rows(&["a"]) },
            Change { at_ns: 9 * MILLISECOND, gap_ns: 7 * MILLISECOND, rows: rows(&["b", "a"]) },
        ];
        let mut recorded = run(script);
        let log = OutputLog { changes, rows: rows(&["a", "b", "a"]), ..OutputLog::default() };
        recorded.application.outputs.push(log);
        notes(&recorded, "process-crash", kind::DUPLICATED, "order = a")
    };
    let blamed = ["1: order = a", "4: order = a, duplicated a row of charges"];
    assert_eq!(duplicate(&["pay", "pay", "write", "pay"]), blamed);
    assert_eq!(duplicate(&["pay", "pay", "pay", "pay"]), ["1: order = a"], "one call made no row");
}
