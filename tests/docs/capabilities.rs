//! The program rejects the commands, keys and faults that the backends declare as unsupported, and
//! that `docs/reference/faults.md` therefore lists as such.

use crate::support::{Ran, SMALL, Scratch, aftermath};
use aftermath_core::faults::{self, Place};
use aftermath_core::hosts::{Capabilities, Feature};

/// The scenario keys that only some backends support.
pub const KEYS: &[Feature] = &[
    Feature::Swarm,
    Feature::Draw,
    Feature::World,
    Feature::AtPoint,
    Feature::AtAddress,
    Feature::AtMark,
    Feature::AtSend,
    Feature::AtFileOperation,
    Feature::AtStep,
];

const INPUT: &str = "input = { rate_per_s = 100, generated = { tuples = 20, keys = 2 } }\n";

fn engine(name: &str) -> String {
    format!("engine = {{ name = \"{name}\", guarantee = [\"at-least-once\"] }}\n{INPUT}")
}

/// A cluster whose only role is called `engine`, so that the faults of engines have their target.
const CLUSTER: &str = "nodes = [{ role = \"engine\", start = \"sleep 9\" }, { start = \"sleep 9\" }]\n\
                       client.run = \"true\"\nworkload.kind = \"set\"\n";

/// This fault needs a step, and a stand-in that is called there.
const ERROR_REPLY: &str = "servers.bank = \"http\"\n\
    fault = [{ error-reply.node = \"engine1\", at.step = \"POST / to bank1\" }]\n";

/// The engines and clusters that this build of the program has, with a scenario for each.
fn engines() -> Vec<(Capabilities, String)> {
    let all = [
        (cfg!(unix), Capabilities::SIMULATED_QUEUE, "simulated"),
        (cfg!(target_os = "linux"), Capabilities::REAL_ENGINES, "embedded"),
    ];
    let built = all.into_iter().filter(|(is_built, ..)| *is_built && cfg!(feature = "real"));
    let cluster = cfg!(all(target_os = "linux", feature = "real"))
        .then(|| (Capabilities::CLUSTERS, CLUSTER.to_string()));
    built.map(|(_, backend, name)| (backend, engine(name))).chain(cluster).collect()
}

/// Runs a command on a scenario for one seed.
fn run(command: Feature, scenario: &str) -> Ran {
    let scratch = Scratch::new("capabilities");
    let file = scratch.write("scenario.toml", format!("seeds = \"0..1\"\n{scenario}"));
    let out = scratch.at("out");
    let options = match command {
        Feature::Check => vec!["--bless", "--baseline", &out],
        Feature::Shrink => vec!["--seed", "0", "--out", &out],
        _ => vec!["--out", &out],
    };
    aftermath(&[vec![command.name(), &file], options].concat())
}

/// Asserts that the program exits with the backend's own error for this feature.
#[track_caller]
fn assert_rejected(ran: Ran, backend: Capabilities, feature: Feature) {
    let error = backend.require(feature).expect_err("the feature is not supported");
    ran.exits(2).complains(&error.message).complains(&error.hint);
}

/// Services are missing here, because the program has none. They take the path of the simulated
/// queue.
#[test]
fn unsupported_commands_are_rejected() {
    assert!(Feature::COMMANDS.iter().all(|command| Capabilities::STRATEGIES.supports(*command)));
    for (backend, scenario) in engines() {
        for &command in Feature::COMMANDS.iter().filter(|command| !backend.supports(**command)) {
            assert_rejected(run(command, &scenario), backend, command);
        }
    }
}

/// A line of a scenario that uses a key; `node` is a target for faults.
fn line_with(key: Feature, node: &str) -> String {
    let at = match key {
        Feature::Swarm => return "faults = { swarm = {} }\n".to_string(),
        Feature::Draw => return "draw = { \"input.rate_per_s\" = [100, 200] }\n".to_string(),
        Feature::World => return "world = \"both\"\n".to_string(),
        Feature::AtPoint => "point = \"took-over\"",
        Feature::AtAddress => "node = \"count/0/0\", incarnation = 1, handler = 1, effect = 1",
        Feature::AtMark => "mark = \"leads\"",
        Feature::AtSend => "send = 1",
        Feature::AtFileOperation => "file_operation = 1",
        Feature::AtStep => "step = \"COMMIT to db1\"",
        other => panic!("{other:?} is not in KEYS"),
    };
    format!("fault = [{{ pause = {{ node = \"{node}\" }}, at = {{ {at} }} }}]\n")
}

#[test]
fn unsupported_keys_are_rejected() {
    // The program reports all errors of a file, so it need not have this service.
    let service = (Capabilities::SERVICES, format!("service = {{ name = \"mine\" }}\n{INPUT}"));
    for (backend, scenario) in engines().into_iter().chain([service]) {
        for &key in KEYS.iter().filter(|key| !backend.supports(**key)) {
            let ran = run(Feature::Run, &(line_with(key, "engine") + &scenario));
            // Keys outside `[[fault]]` are read before the engine is known.
            let is_general = scenario.starts_with("engine") && !key.name().starts_with("at.");
            assert_rejected(ran, if is_general { Capabilities::ANY_ENGINE } else { backend }, key);
        }
    }
    let unsupported = KEYS.iter().filter(|key| !Capabilities::STRATEGIES.supports(**key));
    let of_hosts = [Feature::AtMark, Feature::AtSend, Feature::AtFileOperation, Feature::AtStep];
    assert_eq!(Vec::from_iter(unsupported.copied()), of_hosts);
    for key in of_hosts {
        let ran = run(Feature::Run, &(line_with(key, "count") + SMALL));
        ran.complains("use a protocol point");
        assert_rejected(ran, Capabilities::STRATEGIES, key);
    }
}

#[test]
#[ignore = "gate"]
fn unsupported_faults_are_rejected() {
    for (backend, scenario) in engines() {
        for fault in faults::ALL.iter().filter(|fault| !backend.injects(fault)) {
            let target = match fault.place {
                Place::Node => "node = \"engine\"",
                Place::Link => "between = [\"engine\", \"consumer\"]",
            };
            let starts_with_run = (fault.default)().effect().starts_with_run();
            let at = if starts_with_run { "" } else { ", at = \"50ms\"" };
            let length = if fault.name == "message-delay" { ", for = \"10ms\"" } else { "" };
            let line = format!("fault = [{{ {} = {{ {target} }}{at}{length} }}]\n", fault.name);
            let feature = Feature::fault(&(fault.default)());
            // The reader does not know yet whether the command has `--deterministic`.
            let mut in_any_time = Capabilities::DETERMINISTIC_CLUSTERS;
            in_any_time.name = backend.name;
            let is_cluster = backend.name == Capabilities::CLUSTERS.name;
            let rejecting =
                if is_cluster && !in_any_time.injects(fault) { in_any_time } else { backend };
            let line = match fault.name {
                "error-reply" if is_cluster => ERROR_REPLY.to_string(),
                _ => line,
            };
            assert_rejected(run(Feature::Run, &(line + &scenario)), rejecting, feature);
        }
    }
}
