//! The schedules of a search on a made-up run, which faults do not change.

use super::*;
use aftermath_core::faults::Effect;
use aftermath_core::hosts::{HostPoint, Packet, PacketKind, PointKind};
use aftermath_judge::plan::swarm::hosts::{end, host};
use aftermath_scenario::config::{FaultAt, FaultPlace};
use aftermath_scenario::values::{FaultName, Time};

/// Each node makes one step of each kind in this time.
const PERIOD: Nanos = SECOND / 5;

/// Three nodes that write, answer, and connect to each other.
fn activity() -> Activity {
    let hosts = ["a", "b", "c", "client"].map(String::from).to_vec();
    let mut points = Vec::new();
    let mut packets = Vec::new();
    for (nth, node) in (1..15).flat_map(|nth| (0..3).map(move |node| (nth, node))) {
        let at = nth * PERIOD;
        for (kind, text) in [(PointKind::File, "write /log"), (PointKind::Send, "send client:1")] {
            let host = hosts[usize::from(node)].clone();
            points.push(HostPoint { at, host, kind, nth, description: text.into() });
        }
        let from = (node, 1);
        let to = ((node + 1) % 3, 1);
        let kinds = [PacketKind::Syn, PacketKind::Data, PacketKind::Datagram];
        packets.extend(kinds.map(|kind| Packet { at, from, to, kind, bytes: 1, hash: 0 }));
    }
    Activity { hosts, nodes: 3, has_source: false, packets, points, active_until: 3 * SECOND }
}

fn injected(fault: &FaultConfig) -> Fault {
    let (at_ns, point) = match fault.at {
        FaultAt::Instant(at) => (at.ns(), None),
        FaultAt::Send { send: nth } | FaultAt::FileOperation { file_operation: nth } => {
            (nth * PERIOD, Some(String::new()))
        }
        _ => unreachable!("the run has no marks"),
    };
    Fault {
        kind: fault.settings.entry().name.into(),
        node: fault.place.targets().first().map_or("a <-> b", |node| &node.operator).into(),
        at_ns,
        healed_ns: at_ns + fault.for_ns.expect("every fault ends"),
        met: vec!["an effect".into()],
        rate: None,
        recovery: None,
        noun: String::new(),
        point,
    }
}

fn schedules(kinds: &[&str], swarm: Swarm) -> Vec<Vec<FaultConfig>> {
    let kinds = Some(kinds.iter().map(|kind| FaultName(kind.to_string())).collect());
    let swarm = Swarm { kinds, ..swarm };
    let run = activity();
    let mut aimer = Aimer::new(&swarm, 0);
    aimer.study(0, &[], &[], &run);
    let next = |_| {
        let (_, (_, faults)) = aimer.next().expect("candidates are left");
        let mut started = Vec::from_iter(faults.iter().map(injected));
        started.sort_by_key(|fault| fault.at_ns);
        aimer.study(0, &faults, &started, &run);
        faults
    };
    (0..150).map(next).collect()
}

#[test]
fn exactly_the_given_kinds_are_injected_with_the_options_of_the_disk() {
    for kinds in [Swarm::SERVICE_KINDS, &["storage-refuse", "partition"], &["power-loss"]] {
        let faults = schedules(kinds, Swarm::default()).concat();
        let seen = BTreeSet::from_iter(faults.iter().map(|fault| fault.settings.entry().name));
        assert_eq!(seen, kinds.iter().copied().collect());
        assert_eq!(with_disk_options((0, faults.clone())).1, faults);
    }
}

#[test]
fn only_the_targets_are_hit() {
    let targets = Some(vec!["c".to_string(), "a -> b".to_string()]);
    let faults = schedules(Swarm::SERVICE_KINDS, Swarm { targets, ..Swarm::default() }).concat();
    let allowed = [host("c"), FaultPlace::OneWay { from: end("a"), to: end("b") }];
    assert!(faults.iter().all(|fault| allowed.contains(&fault.place)), "{faults:?}");
}

#[test]
fn the_limits_on_faults_and_on_nodes_down_are_reached_and_not_exceeded() {
    let most_down = |faults: &Vec<FaultConfig>| {
        let is_crash =
            |fault: &&FaultConfig| matches!(fault.settings.effect(), Effect::Crash { .. });
        let crashes = Vec::from_iter(faults.iter().filter(is_crash).map(injected));
        let down_at = |at| {
            let on = crashes.iter().filter(|fault| (fault.at_ns..fault.healed_ns).contains(&at));
            BTreeSet::from_iter(on.map(|fault| &fault.node)).len()
        };
        crashes.iter().map(|fault| down_at(fault.at_ns)).max().unwrap_or(0)
    };
    for (most, down) in [(1, 1), (3, 1), (4, 2)] {
        let at_most_down = Some(down);
        let until = Some(Time(3 * SECOND));
        let swarm = Swarm { most, at_most_down, until, ..Swarm::default() };
        let all = schedules(&["process-crash", "power-loss"], swarm);
        assert_eq!(all.iter().map(Vec::len).max(), Some(most as usize));
        assert_eq!(all.iter().map(most_down).max(), Some(down as usize));
    }
}
