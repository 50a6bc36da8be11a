//! Tests of the grouping of points, on workers that are written out by hand.

use super::*;
use aftermath_core::check::{Call, Operation, Outcome};
use aftermath_core::points::{Peer, Side};

/// The points of `worker1`, which each take a microsecond unless a wait is added.
#[derive(Default)]
struct Worker {
    points: Vec<Point>,
    now_ns: Nanos,
}

impl Worker {
    fn pass(&mut self, action: Action, peer: Option<&str>) {
        self.now_ns += 1_000;
        let peer = peer.map(|host| Peer { host: host.into(), side: Side::Server, bytes: 50 });
        let node = "worker1".to_string();
        self.points.push(Point { at_ns: self.now_ns, node, action, peer, nth: 1 });
    }

    fn send(&mut self, request: &str) {
        self.pass(Action::Send(Message::Named(request.into())), Some("db1"));
    }

    fn reply(&mut self, request: &str, content: Content, wait_ms: u64) {
        self.now_ns += wait_ms * MILLISECOND;
        self.pass(Action::Reply(Message::Named(request.into()), content), Some("db1"));
    }

    fn call(&mut self, request: &str, wait_ms: u64) {
        self.send(request);
        self.reply(request, Content::Data, wait_ms);
    }

    fn file(&mut self, change: FileChange, path: &str) {
        self.pass(Action::File(change, path.into()), None);
    }

    fn steps(&self) -> Vec<String> {
        let roles = [("worker1", "worker"), ("db1", "db")];
        let roles = roles.map(|(node, role)| (node.to_string(), role.to_string()));
        let steps = Steps::of(&self.points, &roles.into_iter().collect());
        steps.list.into_iter().map(|step| step.name).collect()
    }
}

#[test]
fn steps_stand_in_the_order_of_the_program_with_a_rare_one_at_its_branch() {
    let mut worker = Worker::default();
    // The load begins in the middle of an order.
    worker.reply("ACK", Content::Data, 0);
    worker.send("POP");
    worker.reply("POP", Content::Data, 50);
    for order in 0..10 {
        worker.call("INSERT", 1);
        if order == 7 {
            worker.call("AUDIT", 1);
        }
        worker.call("ACK", 1);
        worker.call("POP", 50);
    }
    let expected =
        ["POP to db1", "reply to POP from db1", "INSERT to db1", "AUDIT to db1", "ACK to db1"];
    assert_eq!(worker.steps(), expected);
}

#[test]
fn polls_of_another_thread_do_not_disturb_the_order() {
    let mut worker = Worker::default();
    for _ in 0..5 {
        for request in ["Produce", "EndTxn", "OffsetCommit"] {
            worker.call("Fetch", 20);
            worker.call(request, 0);
        }
    }
    let expected = [
        "Fetch to db1",
        "reply to Fetch from db1",
        "Produce to db1",
        "EndTxn to db1",
        "OffsetCommit to db1",
    ];
    assert_eq!(worker.steps(), expected);
}

#[test]
fn a_poll_that_never_waits_has_an_input_if_it_can_be_empty() {
    let mut worker = Worker::default();
    worker.send("POP");
    worker.reply("POP", Content::Empty, 0);
    worker.call("POP", 0);
    assert_eq!(worker.steps(), ["POP to db1", "reply to POP from db1"]);
}

#[test]
fn sizes_that_differ_by_a_few_bytes_are_one_step() {
    let mut worker = Worker::default();
    for size in [80, 131, 81, 131, 83] {
        worker.pass(Action::Send(Message::Sized(size)), Some("db1"));
    }
    assert_eq!(worker.steps(), ["80-83 bytes to db1", "131 bytes to db1"]);
}

#[test]
fn a_temporary_file_counts_only_if_something_happens_while_it_exists() {
    let mut worker = Worker::default();
    for change in [FileChange::Create, FileChange::Write, FileChange::Remove] {
        worker.file(change, "/tmp/probe");
    }
    worker.file(FileChange::Create, "/tmp/lock");
    worker.call("INSERT", 0);
    worker.file(FileChange::Remove, "/tmp/lock");
    assert_eq!(worker.steps(), ["create /tmp/lock", "INSERT to db1", "remove /tmp/lock"]);
}

#[test]
fn a_worker_is_idle_in_its_poll_and_not_in_a_slow_call() {
    let mut worker = Worker::default();
    let mut history = Vec::new();
    for _ in 0..5 {
        worker.call("POP", 70);
        history.push(Operation {
            client: 0,
            call: Call { f: "add".into(), key: Default::default(), value: 1.into() },
            invoked_ns: worker.now_ns - MILLISECOND,
            completed_ns: worker.now_ns,
            outcome: Outcome::Ok(Default::default()),
        });
        worker.call("CHARGE", 30);
    }
    worker.send("POP");
    assert!(is_idle(&worker.points, &history));
    worker.reply("POP", Content::Data, 70);
    assert!(!is_idle(&worker.points, &history));
    worker.send("CHARGE");
    assert!(!is_idle(&worker.points, &history));
}
