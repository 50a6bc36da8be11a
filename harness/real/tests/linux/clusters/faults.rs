//! The effect of each fault, as scripts inside the nodes see it.

use super::fixture::{Fixture, MS, link, log, node};
use aftermath_core::check::{Budget, Model, Rules, Verdict, check, check_leaders};
use aftermath_core::hosts::HostAt;
use aftermath_core::workload::Recorded;
use serde_json::json;

fn affected(recorded: &Recorded) -> Vec<bool> {
    recorded.clients.iter().map(|client| client.is_affected).collect()
}

pub fn a_run_records_its_history_leaders_and_traffic() {
    let mut fixture = Fixture::new();
    fixture.script("n1", "peer echo n2 2000000; peer send 10.77.0.255 all");
    fixture.script("n3", "await test -e all -a -e all-long");
    let recorded = fixture.record();
    let history = &recorded.history;
    let report = check(Model::Set, Rules::default(), Budget::default(), history);
    assert_eq!(report.verdict, Verdict::Valid);
    assert!(history.is_sorted_by_key(|operation| operation.invoked_ns));
    let (_, [first, others @ ..]) = history.split_last_chunk::<3>().expect("there are operations");
    assert!(first.call.f == "final" && first.client == 0);
    assert!(first.invoked_ns >= recorded.load_end_ns);
    assert!(others.iter().all(|read| read.call.f == "final" && read.client != 0), "{others:?}");
    let leaders = recorded.leaders.expect("there is a probe");
    assert!(!leaders.is_empty() && leaders.iter().all(|term| term.node == "n1"), "{leaders:?}");
    let (_, bytes) = recorded.peer_bytes.last().expect("there are samples");
    assert!((4_000_000..8_000_000).contains(bytes), "{bytes}");
    println!("  the harness took {} ms", recorded.harness_ns / MS);
}

pub fn a_partition_isolates_the_leader_with_its_client_and_heals() {
    let mut fixture = Fixture::new();
    fixture.fault(json!({ "partition": {} }), link("leader", "others", true));
    fixture.script("n1", r#"[ "$(peer echo n2 1)" = silent ]"#);
    fixture.script("n2", r#"await peer echo n3 1; [ "$(peer echo n1 1)" = silent ]"#);
    fixture.script("n3", r#"touch "$RUN/cut"; await test -e "$RUN/c1" -a -e "$RUN/c2""#);
    fixture.on_request(
        r#"reach() { "$AFTERMATH" peer echo "$1" 1 > /dev/null && echo "$2 $1" >&2 || :; }
        if [ -e "$RUN/cut" ] && [ ! -e "$RUN/$NAME" ]; then
            reach n1 during; reach n2 during; touch "$RUN/$NAME"
        fi
        case $line in *final*) until "$AFTERMATH" peer echo n2 1 >&2; do :; done ;; esac"#,
    );
    let recorded = fixture.record();
    assert_eq!(recorded.faults[0].place, "n1 <-> n2, n3");
    assert!(recorded.faults[0].effects[0].starts_with("packets dropped: "));
    assert_eq!(affected(&recorded), [true, false, false]);
    let c1 = log(&recorded, "c1");
    let c2 = log(&recorded, "c2");
    assert!(c1.contains("during n1") && !c1.contains("during n2"), "{c1}");
    assert!(c2.contains("during n2") && !c2.contains("during n1"), "{c2}");
    assert!(recorded.history.last().is_some_and(|last| last.is_ok()), "c1 reaches n2 again");
}

pub fn a_one_way_partition_lets_the_other_way_pass() {
    let mut fixture = Fixture::new();
    fixture.fault(json!({ "partition": {} }), link("n1", "n2", false));
    fixture.script("n1", "peer send n2 lost; await test -e back; peer send n3 other");
    fixture.script("n2", "peer send n1 back; await test -e ../n3/other; fails test -e lost");
    let recorded = fixture.record();
    assert_eq!(recorded.faults[0].place, "n1 -> n2");
    assert_eq!(recorded.faults[0].effects.len(), 1);
}

pub fn delays_add_up_and_loss_drops_packets() {
    let mut fixture = Fixture::new();
    for _ in 0..2 {
        fixture.fault(
            json!({ "slow-link": { "by": "20ms", "jitter": "5ms" } }),
            link("n1", "n2", true),
        );
    }
    fixture.fault(json!({ "message-loss": { "probability": "100%" } }), link("n1", "n3", true));
    fixture.fault(json!({ "partition": {} }), link("n2", "n3", true));
    // The handshake and the echo are two round trips.
    fixture.script("n1", r#"[ "$(peer echo n2 1)" -ge 160 ]; [ "$(peer echo n3 1)" = silent ]"#);
    // Its ARP request is broadcast, but does not concern n3.
    fixture.script("n2", "fails peer echo c1 1");
    let faults = fixture.record().faults;
    assert!(faults[0].effects[0].starts_with("packets delayed: "), "{faults:?}");
    assert!(faults[2].effects[0].starts_with("packets dropped: "), "{faults:?}");
    assert!(faults[3].at.is_some() && faults[3].effects.is_empty(), "no traffic: {faults:?}");
}

pub fn a_crash_resets_and_a_lost_machine_is_silent_and_empty() {
    let mut fixture = Fixture::new();
    fixture.role().private = vec!["/var/tmp".into()];
    fixture.role().start = r#"echo x >> starts; echo x >> /var/tmp/starts; echo x >> /tmp/starts
        echo "starts: $(wc -l < starts) $(wc -l < /var/tmp/starts) $(wc -l < /tmp/starts)"
        "$AFTERMATH" peer serve"#
        .into();
    fixture.fault(json!({ "process-crash": {} }), node("n2"));
    fixture.fault(json!({ "machine-loss": {} }), node("n3"));
    fixture.fault(json!({ "process-crash": {} }), node("n2")).for_ns = Some(MS);
    let script = r#"[ "$(peer echo n3 1)" = silent ]; [ "$(peer echo n2 1)" = refused ]"#;
    fixture.script("n1", script);
    fixture.on_request(
        r#"case $line in *final*) until "$AFTERMATH" peer echo n3 1 >&2; do :; done ;; esac"#,
    );
    let recorded = fixture.record();
    assert_eq!(recorded.faults[0].effects, ["n2 was killed"]);
    assert_eq!(recorded.faults[1].effects, ["n3 was powered off", "n3 lost its disk"]);
    assert!(recorded.faults[2].effects.is_empty(), "n2 was down already");
    let n2 = log(&recorded, "n2");
    let n3 = log(&recorded, "n3");
    assert!(n2.ends_with("restarted\nstarts: 2 2 2\n"), "{n2}");
    assert!(n3.ends_with("restarted\nstarts: 1 1 1\n"), "{n3}");
    assert!(recorded.ended.is_empty() && recorded.not_ready.is_empty());
    assert!(recorded.history.last().is_some_and(|last| last.is_ok()), "n3 is reachable again");
    assert_eq!(affected(&recorded), [false, true, true]);
}

pub fn a_fault_hits_every_node_of_a_role() {
    let mut fixture = Fixture::new();
    fixture.fault(json!({ "process-crash": {} }), node("n")).for_ns = Some(MS);
    let recorded = fixture.record();
    assert_eq!(recorded.faults[0].effects, ["n1 was killed", "n2 was killed", "n3 was killed"]);
    assert!(recorded.ended.is_empty() && recorded.not_ready.is_empty());
}

pub fn a_stop_waits_for_all_processes_until_the_grace_period_ends() {
    let mut fixture = Fixture::new();
    fixture.role().start = r#"sh -c '
        if [ "$I" = 2 ]; then trap "sleep 0.3; echo flushed; exit" TERM; else trap "" TERM; fi
        touch /run/ready; while :; do sleep 0.05; done' & wait"#
        .into();
    fixture.role().ready = Some("test -e /run/ready".into());
    fixture.fault(json!({ "process-stop": { "grace": "60s" } }), node("n2")).for_ns = Some(MS);
    fixture.fault(json!({ "process-stop": { "grace": "200ms" } }), node("n3")).for_ns = Some(MS);
    let recorded = fixture.record();
    assert_eq!(recorded.faults[0].effects, ["n2 stopped after SIGTERM"]);
    assert_eq!(recorded.faults[1].effects, ["n3 was killed 200ms after SIGTERM"]);
    assert!(log(&recorded, "n2").contains("flushed\n"));
    assert!(recorded.ended.is_empty() && recorded.not_ready.is_empty());
}

pub fn a_paused_leader_is_still_probed() {
    let mut fixture = Fixture::new();
    fixture.role().leads = Some("echo >> probes; test -e leads".into());
    fixture.fault(json!({ "pause": {} }), node("leader"));
    fixture
        .script("n1", r#"stopped() { grep -q '(aftermath) T' /proc/[0-9]*/stat; }; await stopped"#);
    fixture.script(
        "follower",
        r#"probes() { [ "$(wc -l < "$1/probes")" -ge 4 ]; }
        touch leads; : > probes; : > ../n1/probes; await probes .; await probes ../n1; rm leads"#,
    );
    fixture.on_request(r#"case $line in *final*) "$AFTERMATH" peer echo n1 1 >&2 ;; esac"#);
    let recorded = fixture.record();
    assert_eq!(recorded.faults[0].effects, ["n1 was paused"]);
    assert_ne!(recorded.faults[2].place, "n1");
    assert!(check_leaders(&recorded.leaders.expect("there is a probe")).is_some());
    assert!(recorded.history.last().is_some_and(|last| last.is_ok()), "n1 answers again");
}

pub fn a_fault_without_a_target_does_not_start() {
    let mut fixture = Fixture::new();
    fixture.fault(json!({ "process-crash": {} }), node("leader"));
    fixture.fault(json!({ "pause": {} }), node("leader"));
    let faults = fixture.record().faults;
    assert_eq!((faults[0].place.as_str(), faults[0].at.is_some()), ("n1", true));
    assert_eq!((faults[1].place.as_str(), faults[1].at), ("leader", None));
}

pub fn a_fenced_node_stays_off() {
    let mut fixture = Fixture::new();
    fixture.fault(json!({ "process-crash": {} }), node("n3"));
    fixture.script(
        "n1",
        r#"fails aftermath-fence n9; aftermath-fence n2; aftermath-fence n3
        [ "$(peer echo n2 1)" = silent ]; test -e ../n2/starts"#,
    );
    let recorded = fixture.record();
    let events: Vec<_> = recorded.events.iter().map(|e| format!("{} {}", e.node, e.what)).collect();
    assert_eq!(events, ["n2 was fenced", "n3 was fenced"]);
    assert!(!log(&recorded, "n3").contains("restarted"));
    assert!(recorded.ended.is_empty() && recorded.not_ready.is_empty());
}

pub fn exits_are_reported_and_only_a_supervisor_restarts() {
    let mut fixture = Fixture::new();
    fixture.role().start =
        "echo >> starts; until rm quit 2> /dev/null; do sleep 0.02; done; exit 3".into();
    fixture.role().ready = None;
    let mut worker = fixture.role().clone();
    worker.name = "worker".into();
    worker.count = 1;
    worker.restart_ns = Some(200 * MS);
    worker.leads = None;
    worker.setup = None;
    fixture.spec.roles.push(worker);
    fixture.script(
        "n1",
        r#"touch ../n2/quit; await fails test -e ../n2/quit; touch ../worker1/quit
        restarted() { [ "$(wc -l < ../worker1/starts)" = 2 ]; }; await restarted"#,
    );
    let recorded = fixture.record();
    let ended: Vec<_> = recorded.ended.iter().map(|e| format!("{} {}", e.host, e.why)).collect();
    assert_eq!(ended, ["n2 exited with status 3"]);
    let events: Vec<_> = recorded.events.iter().map(|e| format!("{} {}", e.node, e.what)).collect();
    assert_eq!(events, ["worker1 exited with status 3 and was restarted"]);
}

pub fn an_exit_is_the_effect_of_a_command_only_until_a_second_after_it() {
    let mut fixture = Fixture::new();
    fixture.role().start = "until [ -e quit ]; do sleep 0.02; done; exit 3".into();
    fixture.role().ready = None;
    fixture.role().count = 4;
    fixture.script("n2", "sleep 1.5; touch quit; sleep 600");
    fixture.script("n3", "(sleep 0.1; touch quit) &");
    fixture.script("n4", "(sleep 3; touch quit) &");
    fixture.script("n1", "await test -e ../n4/quit; sleep 1");
    let mut recorded = fixture.record();
    recorded.faults.iter_mut().for_each(|fault| fault.effects.sort());
    let during = ["n2 exited with status 3", "n2 went down while it ran the command"];
    assert_eq!(recorded.faults[0].effects, during);
    assert_eq!(recorded.faults[1].effects, ["n3 exited with status 3", "n3 ran the command"]);
    assert_eq!(recorded.faults[2].effects, ["n4 ran the command"]);
    let ended: Vec<_> = recorded.ended.iter().map(|e| format!("{} {}", e.host, e.why)).collect();
    assert_eq!(ended, ["n4 exited with status 3"]);
}

pub fn a_node_that_does_not_come_back_is_reported() {
    let mut fixture = Fixture::new();
    fixture.role().ready = Some(r#"test ! -e "$RUN/$NAME""#.into());
    fixture.plan.drain_ns = 500 * MS;
    fixture.fault(json!({ "process-crash": {} }), node("n2"));
    fixture.script("n1", r#"touch "$RUN/n2""#);
    let recorded = fixture.record();
    assert_eq!(recorded.not_ready, ["n2"]);
    assert!(recorded.history.last().is_some_and(|last| last.call.f == "final"));
}

pub fn a_client_that_hangs_is_replaced() {
    let mut fixture = Fixture::new();
    fixture.plan.timeout_ns = 1000 * MS;
    fixture.on_request(r#"if rm "$RUN/hang" 2> /dev/null; then sleep 600; fi"#);
    fixture.spec.client.count = 1;
    fixture.script("n1", r#"touch "$RUN/hang"; await fails test -e "$RUN/hang""#);
    let history = fixture.record().history;
    let unknown = history.iter().position(|operation| operation.is_unknown()).expect("it hung");
    assert!(history[unknown..].iter().any(|operation| operation.is_ok()));
}

pub fn a_node_has_a_clock_of_its_own_across_restarts() {
    // The times of files follow the machine's clock.
    let hours = |ahead: i32| {
        format!(
            "touch now; [ $((($(date +%s) - $(stat -c %Y now) + 37800) / 3600 - 10)) = {ahead} ]"
        )
    };
    let mut cluster = Fixture::new();
    cluster.fault(json!({ "clock-offset": { "by": "-2h" } }), node("n1"));
    cluster.fault(json!({ "clock-jump": { "by": "1h" } }), node("n2"));
    cluster.fault(json!({ "process-crash": {} }), node("n2")).for_ns = Some(MS);
    cluster.script("n1", &hours(-2)).at = HostAt::After(3_000 * MS);
    cluster.script("n2", &hours(1));
    cluster.script("n3", &hours(0));
    let recorded = cluster.record();
    assert!(recorded.faults[3..].iter().all(|fault| fault.effects[0].ends_with("ran the command")));
}

pub fn a_full_disk_takes_no_block_until_it_heals() {
    let mut cluster = Fixture::new();
    cluster.fault(json!({ "storage-full": {} }), node("n1")).for_ns = Some(3_000 * MS);
    let write = "dd if=/dev/zero of=file bs=64k count=1";
    cluster.script("n1", &format!("await fails {write}; await {write}"));
    assert_eq!(cluster.record().faults[1].effects, ["n1 ran the command"]);
}
