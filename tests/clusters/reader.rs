//! What the scenario of a cluster is read and planned as, and its errors.

use crate::support::reader::{self, count, good, minimal, wrong};
use aftermath_core::check::{Model, Rules};
use aftermath_core::cluster::Action;
use aftermath_core::faults::FaultSettings;
use aftermath_core::hosts::{Capabilities, HostAt, HostPlace, Hosts, Request, Response, RunError};
use aftermath_core::seed::Seed;
use aftermath_core::workload::{Burst, LoadPlan, Traffic};
use aftermath_core::{Registry, ServiceEntry};
use aftermath_judge::plan::load_run;
use aftermath_scenario::config::{Scenario, ServiceConfig};
use aftermath_scenario::{Heading, parse, service_setting, write_service};
use aftermath_systems::protocol::SECOND;
use std::path::Path;
use std::sync::Arc;

const CLUSTER: &str = r#"
[vars]
READS = "linearizable"

[[nodes]]
count = 3
start = "serve"
leads = "probe"

[[nodes]]
role = "worker"
count = 2
start = "work"

[client]
run = "client"

[workload]
kind = "set"
"#;

const SERVICE: &str = "[service]\nname = \"store\"\n[workload]\nkind = \"queue\"\n";

struct Unused(Capabilities);

impl Hosts for Unused {
    fn execute(&self, _: &Request) -> Result<Response, RunError> {
        Err("reading a scenario makes no run".into())
    }

    fn capabilities(&self) -> Capabilities {
        self.0
    }
}

fn read(text: &str) -> Result<Scenario, String> {
    let hosts = Arc::new(Unused(Capabilities::SERVICES));
    let registry = Registry::built_in()
        .with_service(ServiceEntry { name: "store", summary: "", variants: &[], hosts })
        .with_clusters(|_| Arc::new(Unused(Capabilities::CLUSTERS)));
    parse(text, "test.toml", Path::new("here"), &registry).map_err(|errors| errors.to_string())
}

#[track_caller]
fn config(text: &str) -> ServiceConfig {
    good(read(text)).services.remove(0).config
}

#[track_caller]
fn plan(text: &str, seed: u64) -> LoadPlan {
    let config = config(text);
    load_run(&config, Traffic::Workload(config.workload().unwrap().clone()), Seed(seed), 0)
}

fn with_fault(fault: &str) -> String {
    format!("{CLUSTER}[[fault]]\n{fault}\nat = \"1s\"\n")
}

/// Asserts that the text has exactly one error, which contains `expected`.
#[track_caller]
fn rejects(text: &str, expected: &str) {
    let errors = wrong(read(text), &[expected, "test.toml:"]);
    assert_eq!(count(&errors), 1, "{errors}");
}

#[test]
fn a_cluster_gets_its_defaults() {
    let config = config(CLUSTER);
    let spec = config.cluster().unwrap();
    assert_eq!(config.label(), "set");
    let nodes: Vec<String> = spec.nodes().map(|(name, _)| name).collect();
    assert_eq!(nodes, ["n1", "n2", "n3", "worker1", "worker2"]);
    assert_eq!((spec.client.count, spec.roles[0].ready_within_ns), (3, 60 * SECOND));
    assert_eq!(spec.folder, Path::new("here"));
    let plan = plan(CLUSTER, 7);
    assert_eq!((plan.seed, plan.start_ns, plan.timeout_ns), (7, 0, 5 * SECOND));
    assert_eq!((plan.drain_ns, plan.default_drain), (30 * SECOND, true));
    let workload = plan.workload();
    assert_eq!((workload.model, workload.rules), (Model::Set, Rules::default()));
    assert_eq!((workload.rate_per_s, workload.steady_ppm), (20, 800_000));
    assert_eq!((workload.length_ns, workload.after_ns), (5 * SECOND, 3 * SECOND));
}

#[test]
fn cases_reach_nodes_and_variables_and_numbers_stay_as_written() {
    let case = "[[case]]\nset = { \"nodes.0.count\" = 5 }\n\
                matrix = { \"vars.READS\" = [\"a b\", -3, 0.25, 1_000, true] }\n";
    let services = good(read(&format!("{CLUSTER}{case}"))).services;
    let specs: Vec<_> = services.iter().map(|case| case.config.cluster().unwrap()).collect();
    let values: Vec<&str> = specs.iter().map(|spec| &*spec.vars["READS"]).collect();
    assert_eq!(values, ["a b", "-3", "0.25", "1000", "true"]);
    assert!(specs.iter().all(|spec| (spec.roles[0].count, spec.client.count) == (5, 5)));
    let misspelt = format!("{CLUSTER}[[case]]\nset = {{ \"vars.REDS\" = 1 }}\n");
    rejects(&misspelt, "did you mean `READS`?");
}

#[test]
fn each_error_of_a_cluster_is_reported_once() {
    for (old, new, expected) in [
        ("\"worker\"", "\"Worker 1\"", "a role cannot be called `Worker 1`"),
        ("\"worker\"", "\"leader\"", "a role cannot be called `leader`"),
        ("\"worker\"", "\"c\"", "clients are called c1"),
        ("\"worker\"", "\"n\"", "`n` is already the name of a role"),
        ("\"worker\"", "\"n2\"", "`n2` is already the name of a node of `n`"),
        ("count = 2", "count = 0", "`nodes.1.count` must be from 1 to 64"),
        ("count = 2", "count = 62", "at most 64 nodes"),
        ("count = 2", "private = [\"var/lib\"]", "cannot be a private folder"),
        ("count = 2", "private = [\"/a/../b\"]", "cannot be a private folder"),
        ("start = \"work\"", "", "`nodes.1.start` is missing"),
        ("start = \"work\"", "strat = \"work\"", "did you mean `start`?"),
        ("\"probe\"", "\" \"", "`nodes.0.leads` is empty"),
        ("[client]\nrun = \"client\"", "", "needs the table [client]"),
        ("[workload]\nkind = \"set\"", "", "needs the table [workload]"),
        ("READS =", "IP =", "aftermath sets the variable `IP`"),
        ("READS =", "\"A-B\" =", "not a valid variable name"),
        ("\"linearizable\"", "[1]", "must be a number, a boolean or a string"),
        ("\"set\"", "\"sett\"", "did you mean `set`?"),
        ("\"set\"", "\"set\"\nkeys = 2", "`keys` does not apply to the workload `set`"),
        ("\"set\"", "\"set\"\nordered = false", "it applies to `queue`"),
        ("\"set\"", "\"kv\"\nreads = true", "`reads` does not apply"),
        ("\"set\"", "\"kv\"\nclaims = \"at-most-once\"", "`guarantee` does not apply"),
        ("\"set\"", "\"set\"\nlength = \"100000s\"", "the maximum is 5000000"),
        ("[client]", "[input]\nrate_per_s = 1\n[client]", "`input` does not apply"),
        ("[client]", "[network]\njitter = \"1ms\"\n[client]", "the fault `slow-link`"),
        ("[client]", "[faults.swarm]\noverlap = true\n[client]", "and this is a cluster"),
        ("[client]", "[faults.swarm]\ntargets = [\"n1 <-> n9\"]\n[client]", "no node `n9`"),
        (
            "[client]",
            "[faults.swarm]\nkinds = [\"reorder\"]\n[client]",
            "not supported for clusters",
        ),
        ("[client]", "[expect]\nbroken_runs = {}\n[client]", "`broken_runs` has no bound"),
        (
            "[client]",
            "[expect]\nstatus = \"held\"\nbroken_runs.min = 1\n[client]",
            "exclude each other",
        ),
    ] {
        rejects(&CLUSTER.replacen(old, new, 1), expected);
    }
    wrong(reader::read(CLUSTER), &["this program cannot run clusters"]);
    wrong(minimal("[expect]\nstale = 0\n"), &["`stale` is measured only under a [workload]"]);
    wrong(minimal("[vars]\nA = 1\n"), &["`vars` is for clusters, and this is a dataflow"]);
    wrong(minimal("[workload]\nkind = \"set\"\n"), &["`workload` is for clusters and services"]);
}

#[test]
fn faults_that_a_cluster_cannot_have_are_rejected() {
    for (fault, expected) in [
        ("pause = { node = \"n4\" }", "the cluster has no node or role `n4`"),
        ("pause = { node = \"leeder\" }", "did you mean `leader`?"),
        ("pause = { node = \"others\" }", "`others` can only be one end of a link"),
        ("pause = { node = [\"n\", \"n2\"] }", "`n2` is named twice"),
        ("partition = { between = [\"n1\", \"n\"] }", "`n1` is at both ends"),
        ("slow-link = { between = [\"others\", \"others\"] }", "is at both ends"),
        ("partition = { from = [\"n\", \"worker\"], to = \"others\" }", "`others` is empty"),
        ("partition = { between = [\"n1\", [\"n2\", \"others\"]] }", "part of a list"),
        ("partition = { between = [\"n1\", []] }", "needs at least one element"),
        ("partition = { between = [\"n1\", \"n2\"], in_flight = \"held\" }", "remove `in_flight`"),
        ("storage-lose = { node = \"n1\" }", "use `file-truncate`"),
        ("power-loss = { node = \"c1\" }", "`power-loss` cannot hit a client"),
        ("partition-ring = { node = \"n\" }", "needs at least 4 nodes, not 3"),
        ("partition-bridge = { node = \"random\" }", "cannot target `random`"),
        ("late-start = { node = \"n1\" }", "starts with the run, so it has no `at`"),
        ("command = { node = \"n1\" }", "`fault.0.command.run` is missing"),
        ("command = { run = \"true\" }", "`fault.0.command.node` is missing"),
        ("command = { node = \"n1\", run = \"\" }", "is empty"),
    ] {
        rejects(&with_fault(fault), expected);
    }
    let unprobed = |text: String| text.replace("leads = \"probe\"", "");
    rejects(&unprobed(with_fault("pause = { node = \"leader\" }")), "without a leader probe");
    rejects(&unprobed(format!("{CLUSTER}single_leader = true")), "without a leader probe");
}

/// The cluster with one fault, whose `at` has these keys.
fn at_step(fault: &str, keys: &str) -> String {
    format!("{CLUSTER}[[fault]]\n{fault}\nat = {{ {keys} }}\n")
}

#[test]
fn a_fault_at_a_step_waits_for_its_targets_unless_it_names_another_node() {
    let trigger = |nodes: &[&str], nth| HostAt::Step {
        name: "COMMIT to n1".into(),
        nodes: nodes.iter().map(ToString::to_string).collect(),
        nth,
        during: None,
    };
    let starts = |fault: &str, keys: &str| -> Vec<HostAt> {
        let plan = plan(&at_step(fault, keys), 0);
        assert!(plan.follows_steps);
        plan.faults.into_iter().map(|fault| fault.at).collect()
    };
    assert_eq!(
        starts("process-crash = { node = \"worker\" }", "step = \"COMMIT to n1\", nth = 3"),
        [trigger(&["worker1", "worker2"], 3), HostAt::After(0)]
    );
    assert_eq!(
        starts("power-loss = { node = \"n1\" }", "step = \"COMMIT to n1\", node = \"worker2\""),
        [trigger(&["worker2"], 1)]
    );
}

#[test]
fn a_fault_at_a_step_needs_a_node_that_is_known_before_the_run() {
    let step = "step = \"COMMIT to n1\"";
    let on_worker = "step = \"COMMIT to n1\", node = \"worker1\"";
    for (fault, keys, expected) in [
        ("pause = { node = \"n1\" }", "step = \" \"", "the name of the step is empty"),
        ("pause = { node = \"leader\" }", on_worker, "cannot target `leader`"),
        ("pause = { node = \"random\" }", step, "which node makes the step"),
        ("partition = { between = [\"n1\", \"n2\"] }", step, "which node makes the step"),
        ("pause = { node = \"n1\" }", "step = \"x\", node = \"wroker\"", "did you mean `worker`?"),
        ("lost-reply = { node = \"n1\" }", "between = [\"1s\", \"2s\"]", "needs the step"),
        ("lost-reply = { node = \"worker\" }", step, "`lost-reply` hits one node"),
        ("lost-reply = { node = \"n1\" }", on_worker, "remove `node` from `at`"),
        ("lost-reply = { node = \"n1\" }\nfor = \"1s\"", step, "has no duration"),
        ("lost-request = { node = \"n1\" }", "step = \"sync wal\"", "sends no request to lose"),
        ("error-reply = { node = \"n1\" }", "step = \"GET / to worker1\"", "no call to a stand-in"),
        ("overlap = { node = \"n1\" }\nfor = \"1s\"", step, "overlap anyway"),
    ] {
        rejects(&at_step(fault, keys), expected);
    }
}

#[test]
fn a_relative_target_waits_for_any_node_in_its_window() {
    let fault = "partition = { between = [\"step-node\", \"others\"] }\noptional = true";
    let follower = "[[fault]]\npause = { node = \"step-peer\" }\nat = { after = \"1s\" }\n";
    let text = at_step(fault, "step = \"data from n\", during = [\"0s\", \"2s\"]") + follower;
    let faults = plan(&text, 0).faults;
    let nodes = ["n1", "n2", "n3", "worker1", "worker2"].map(String::from).to_vec();
    let during = Some(0..2 * SECOND);
    assert_eq!(faults[0].at, HostAt::Step { name: "data from n".into(), nodes, nth: 1, during });
    assert!(faults.iter().all(|fault| fault.is_optional));

    let expect = &Default::default();
    let heading = Heading { about: "", seeds: 0..1, expect, directory: Path::new("here") };
    assert_eq!(plan(&write_service(&heading, &config(&text)), 0).faults, faults);

    let own_role = at_step("pause = { node = \"step-node\" }", "step = \"x\"");
    let faults = plan(&own_role.replace("\"worker\"", "\"step-node\""), 0).faults;
    assert_eq!(faults[0].place, HostPlace::Host("step-node1".into()));
}

#[test]
fn windows_relative_targets_and_optional_faults_are_checked() {
    let line = "step = \"log: ready\"";
    let backwards = "step = \"x\", during = [\"2s\", \"1s\"]";
    for (fault, keys, expected) in [
        ("pause = { node = \"n1\" }", backwards, "must be later than the first"),
        ("pause = { node = \"step-node\" }", "between = [\"1s\", \"2s\"]", "starts at a step"),
        ("pause = { node = \"step-peer\" }", line, "a log line has no `step-peer`"),
        ("lost-reply = { node = \"n1\" }", line, "no reply to lose"),
        ("lost-reply = { node = \"step-peer\" }", "step = \"x\"", "node that makes the step"),
    ] {
        rejects(&at_step(fault, keys), expected);
    }
    let optional =
        "[[fault]]\nprocess-crash = { node = \"count\" }\nat = \"1s\"\noptional = true\n";
    rejects(&format!("{SERVICE}{optional}"), "only the faults of a cluster can be optional");
    wrong(minimal(optional), &["only the faults of a cluster can be optional"]);
}

#[test]
fn hints_for_a_fault_name_only_what_the_cluster_has() {
    let pause = |more: &str| with_fault(&format!("pause = {{ node = \"n1\" }}\n{more}"));
    rejects(&pause("duration = \"5s\""), "did you mean `for`?");
    for text in [pause("severity = 1"), with_fault("")] {
        let errors = wrong(read(&text), &["`process-stop`", "`partition`", "`command`"]);
        assert!(!errors.contains("redelivery") && !errors.contains("storage-lose"), "{errors}");
    }
    let errors = wrong(minimal("[[fault]]\nat = \"1s\"\n"), &["`storage-tear`"]);
    assert!(!errors.contains("`command`"), "{errors}");
    let nodes = "the nodes of the role `n` are `n1`, `n2`, `n3`\n";
    rejects(&with_fault("pause = { node = \"n4\" }"), nodes);
    rejects(&with_fault("pause = { node = \"worker0\" }"), "are `worker1`, `worker2`\n");
    rejects(&with_fault("pause = { node = \"wroker2\" }"), "did you mean `worker2`?");
}

#[test]
fn scripts_of_a_file_with_crlf_get_line_feeds() {
    let text = CLUSTER
        .replace("\"serve\"", "'''\nserve \\\n  --fast\n'''")
        .replace("\"linearizable\"", "\"\"\"\nPING\\r\\n\nQUIT\"\"\"");
    let spec = config(&text.replace('\n', "\r\n")).cluster().cloned().unwrap();
    assert_eq!(spec.roles[0].start, "serve \\\n  --fast\n");
    assert_eq!(spec.vars["READS"], "PING\r\n\nQUIT");
}

#[test]
fn a_plan_expands_roles_and_leaves_the_ends_of_links_to_the_backend() {
    let text = with_fault("process-stop = { node = [\"worker\", \"leader\"] }")
        + "[[fault]]\npartition = { from = [\"n1\", \"worker\"], to = \"others\" }\n\
           at = { between = [\"2s\", \"3s\"] }\n\
           [[fault]]\ncommand = { node = \"n2\", run = \"promote\" }\nat = { after = \"1s\" }\n";
    let faults = plan(&text, 0).faults;
    let from = vec!["n1".into(), "worker".into()];
    let to = vec!["others".into()];
    let expected = [
        HostPlace::Host("worker1".into()),
        HostPlace::Host("worker2".into()),
        HostPlace::Marked("leader".into()),
        HostPlace::Link { from, to, both_ways: false },
        HostPlace::Host("n2".into()),
    ];
    assert_eq!(Vec::from_iter(faults.iter().map(|fault| fault.place.clone())), expected);
    assert!(faults[..3].iter().all(|fault| fault.at == HostAt::Instant(SECOND)));
    let HostAt::Instant(drawn) = faults[3].at else { panic!("{faults:?}") };
    assert!((2 * SECOND..=3 * SECOND).contains(&drawn));
    assert_eq!(faults[4].at, HostAt::Instant(drawn + SECOND));
    assert_eq!(faults[4].settings.command(), Some("promote"));
    assert_ne!(plan(&text, 1).faults[3].at, faults[3].at);
}

#[test]
fn other_backends_reject_what_only_clusters_have() {
    let fault = |fault: &str| format!("[[fault]]\n{fault}\nat = \"1s\"\n");
    for text in
        ["process-stop = { node = \"count\" }", "command = { node = \"count\", run = \"a\" }"]
    {
        wrong(minimal(&fault(text)), &["is not supported for strategies"]);
    }
    let command = fault("command = { node = \"count\", run = \"a\" }");
    rejects(&format!("{SERVICE}{command}"), "is not supported for services");
    let stop = fault("process-stop = { node = \"count\" }");
    assert_eq!(plan(&format!("{SERVICE}{stop}"), 0).faults.len(), 1);
    wrong(
        minimal("[faults.swarm]\nkinds = [\"command\"]\n"),
        &["a swarm cannot draw `command` here"],
    );
    let groups = fault("partition = { between = [[\"source\"], \"count\"] }");
    wrong(minimal(&groups), &["a list as the end of a link is not supported for strategies"]);
    assert_eq!(plan(&format!("{SERVICE}{groups}"), 0).faults.len(), 1);
}

#[test]
fn a_service_takes_a_workload_in_place_of_an_input() {
    let default = plan(SERVICE, 0);
    assert_eq!((default.start_ns, default.timeout_ns), (SECOND / 2, SECOND));
    let text = SERVICE.replace("[workload]", "claims = \"at-least-once\"\n[workload]");
    let rules = plan(&format!("{text}ordered = false"), 0).workload().rules;
    assert_eq!(rules, Rules { may_lose: false, may_duplicate: true, may_reorder: true });
    let rules = plan(&format!("{text}claims = \"at-most-once\""), 0).workload().rules;
    assert_eq!(rules, Rules { may_lose: true, ..Rules::default() });
    rejects(&format!("{SERVICE}[input]\nrate_per_s = 1"), "`input` does not apply");
    rejects(&format!("{SERVICE}[client]\nrun = \"a\""), "`client` is for clusters");
}

#[test]
fn consumers_are_declared_only_for_a_log_that_is_polled() {
    let declaring = |keys: &str| {
        let (head, _) = SERVICE.split_once("[workload]").unwrap();
        format!("{head}[workload]\nconsumers = 'no-seek'\n{keys}")
    };
    assert_eq!(
        plan(&declaring("kind = 'log'\nreads = true"), 0).workload().consumers.name(),
        "no-seek"
    );
    rejects(&declaring("kind = 'log'"), "`consumers` has no effect, because no client polls");
    rejects(&declaring("kind = 'set'\nreads = true"), "`consumers` does not apply");
}

const ACTION: &str = "[[action]]\nname = 'compact'\nrun = 'ctl compact'\n";

#[test]
fn actions_and_bursts_are_read_and_written() {
    let text = format!(
        "{CLUSTER}overlap = '0%'\nbursts = [{{ at = '2s', for = '1s' }}]\n\
         {ACTION}node = 'worker'\nrestart = true\nrepair = 'ctl check'\n\
         [[fault]]\ncommand = {{ node = 'leader', action = 'compact' }}\nat = '1s'\n"
    );
    let planned = plan(&text, 0);
    assert_eq!(planned.workload().overlap_ppm, Some(0));
    let burst = Burst { at_ns: 2 * SECOND, for_ns: SECOND, operations: 200 };
    assert_eq!(planned.workload().bursts, [burst]);
    assert_eq!(planned.faults[0].settings, FaultSettings::of_action("compact"));
    let action = Action {
        name: "compact".into(),
        run: "ctl compact".into(),
        node: "worker".into(),
        timeout_ns: 10 * SECOND,
        restarts: true,
        repair: Some("ctl check".into()),
    };
    assert_eq!(config(&text).cluster().cloned().unwrap().actions, [action]);

    let expect = &Default::default();
    let heading = Heading { about: "", seeds: 0..1, expect, directory: Path::new("here") };
    let written = write_service(&heading, &config(&text));
    assert_eq!(plan(&written, 0), planned, "{written}");
    assert_eq!(config(&written).cluster().cloned(), config(&text).cluster().cloned(), "{written}");
}

#[test]
fn wrong_actions_and_bursts_are_rejected() {
    let command = |keys: &str| with_fault(&format!("command = {{ node = 'n1', {keys} }}"));
    rejects(&command("action = 'compact'"), "add a table [[action]]");
    rejects(&(command("action = 'compcat'") + ACTION), "did you mean `compact`");
    rejects(&(command("action = 'compact', run = 'a'") + ACTION), "mutually exclusive");
    rejects(&format!("{CLUSTER}{ACTION}{ACTION}"), "two actions are called `compact`");
    rejects(&format!("{CLUSTER}{ACTION}node = 'n4'"), "no node or role `n4`");
    rejects(&format!("{CLUSTER}{ACTION}repair = ' '"), "`action.0.repair` is empty");
    rejects(&format!("{CLUSTER}[[action]]\nname = 'a'"), "`action.0.run` is missing");
    rejects(&format!("{CLUSTER}[[action]]\nrun = 'a'"), "`action.0.name` is missing");
    rejects(&format!("{CLUSTER}bursts = [{{ at = '1s' }}]"), "`workload.bursts.0.for` is missing");
    rejects(&format!("{SERVICE}{ACTION}"), "`action` is for clusters");
    rejects(&format!("{SERVICE}overlap = '50%'"), "`workload.overlap` is for clusters");
}

#[test]
fn a_written_case_is_read_back_unchanged() {
    let service = SERVICE.replace("[workload]", "patience = \"10s\"\n[workload]");
    let cluster = with_fault("partition = { between = [[\"n1\", \"n2\"], \"others\"] }").replace(
        "run = \"client\"",
        "run = \"client\"\ntimeout = \"1s\"\n[needs]\n\"a.b\" = \"c\"",
    );
    for text in [service + "claims = \"at-most-once\"\nordered = false", cluster] {
        let expect = &Default::default();
        let directory = Path::new("here");
        let heading = Heading { about: "", seeds: 0..1, expect, directory };
        let written = write_service(&heading, &config(&text));
        assert_eq!(plan(&written, 3), plan(&text, 3), "{written}");
        assert_eq!(
            config(&written).cluster().cloned(),
            config(&text).cluster().cloned(),
            "{written}"
        );
    }
}

#[test]
fn the_setting_of_a_record_has_no_absolute_path() {
    let text =
        with_fault("command = { node = \"n1\", run = \"/opt/db/bin/ctl -D=/srv/data/ $DIR/a\" }")
            .replace("\"serve\"", "\"/opt/db/bin/serve\"\nprivate = [\"/opt/x\"]")
            .replace("READS = ", "URL = \"http://n1/a\"\nBIN = \"/opt/db/bin\"\nREADS = ");
    let setting = service_setting(&good(read(&text)).services[0], Path::new("here"));
    assert_eq!(setting["nodes"], ["role = \"n\", count = 3", "role = \"worker\", count = 2"]);
    let vars = ["BIN = \"bin\"", "READS = \"linearizable\"", "URL = \"http://n1/a\""];
    assert_eq!(setting["vars"], vars);
    assert!(setting["fault"][0].contains("\"ctl -D=data/ $DIR/a\""), "{setting:?}");
    assert!(!format!("{setting:?}").contains("/opt"), "{setting:?}");
}
