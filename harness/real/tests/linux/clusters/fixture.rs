//! A cluster of echo servers with a client in sh, and ways to run it.

use aftermath_core::Registry;
use aftermath_core::check::{Model, Rules};
use aftermath_core::cluster::{ClientSpec, ClusterSpec, FinalRead, Role};
use aftermath_core::hosts::{HostAt, HostFault, HostPlace, Hosts, Request, RunError};
use aftermath_core::workload::{LoadPlan, Recorded, Traffic, Workload};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;

pub const MS: u64 = 1_000_000;

/// Keeps a set in the shared folder. `$ON_REQUEST` runs before each answer.
const CLIENT: &str = r#"
echo '{"protocol":1}'
while read -r line; do
    eval "$ON_REQUEST"
    case $line in
    *final*) echo "{\"type\":\"ok\",\"value\":[$(paste -sd, "$RUN/set")]}" ;;
    *) value=${line##*:}; echo "${value%?}" >> "$RUN/set"; echo '{"type":"ok"}' ;;
    esac
done"#;

/// Shell functions for the scripts of the tests.
const PRELUDE: &str = r#"
peer() { "$AFTERMATH" peer "$@"; }
await() { until "$@"; do sleep 0.02; done; }
fails() { ! "$@"; }
"#;

pub struct Fixture {
    pub spec: ClusterSpec,
    pub plan: LoadPlan,
}

impl Fixture {
    /// Three nodes. One leads while it has the file `leads`, as n1 does at first.
    pub fn new() -> Fixture {
        let role = Role {
            name: "n".into(),
            count: 3,
            start: r#"echo started >> starts; "$AFTERMATH" peer serve"#.into(),
            ready: Some(r#""$AFTERMATH" peer echo "$IP" 1"#.into()),
            leads: Some("test -e leads".into()),
            setup: Some(r#"[ "$I" != 1 ] || touch leads"#.into()),
            prepare: None,
            uid: None,
            private: Vec::new(),
            restart_ns: None,
            ready_within_ns: 60_000 * MS,
            ..Role::default()
        };
        let spec = ClusterSpec {
            archiving: Default::default(),
            folder: "/usr".into(),
            roles: vec![role],
            client: ClientSpec { run: CLIENT.into(), count: 3, final_read: FinalRead::Every },
            actions: Vec::new(),
            vars: BTreeMap::new(),
            needs: BTreeMap::new(),
            pass_through: Vec::new(),
            version_from: None,
            deterministic: false,
            needs_leaders: true,
            observes_steps: false,
            needs_operator: Default::default(),
            computing: None,
            application: None,
        };
        let workload = Workload {
            model: Model::Set,
            rules: Rules::default(),
            isolation: Default::default(),
            rate_per_s: 20,
            reads: false,
            keys: 1,
            single_leader: false,
            idempotent: false,
            consumers: Default::default(),
            length_ns: 300 * MS,
            after_ns: 100 * MS,
            steady_ppm: 800_000,
            commit_interval_ns: 0,
            overlap_ppm: None,
            bursts: Vec::new(),
        };
        let plan = LoadPlan {
            follows_steps: false,
            observes_points: false,
            charging: Default::default(),
            variant: String::new(),
            seed: 1,
            traffic: Traffic::Workload(workload),
            start_ns: 0,
            latency_ns: 0,
            faults: Vec::new(),
            timeout_ns: 30_000 * MS,
            drain_ns: 30_000 * MS,
            default_drain: true,
        };
        Fixture { spec, plan }
    }

    pub fn workload(&mut self) -> &mut Workload {
        let Traffic::Workload(workload) = &mut self.plan.traffic else { unreachable!() };
        workload
    }

    pub fn role(&mut self) -> &mut Role {
        &mut self.spec.roles[0]
    }

    pub fn on_request(&mut self, script: &str) {
        self.spec.vars.insert("ON_REQUEST".into(), script.into());
    }

    /// Adds a fault that starts right after the previous one, and lasts until the load ends.
    pub fn fault(&mut self, settings: Value, place: HostPlace) -> &mut HostFault {
        let settings = serde_json::from_value(settings).expect("the settings of a fault");
        self.plan.faults.push(HostFault {
            settings,
            place,
            at: HostAt::After(0),
            for_ns: None,
            is_optional: false,
            draws: None,
        });
        self.plan.faults.last_mut().expect("it has been added")
    }

    /// Adds a script that runs inside a node, and must succeed.
    pub fn script(&mut self, on: &str, script: &str) -> &mut HostFault {
        self.fault(json!({ "command": { "run": format!("{PRELUDE}set -x\n{script}") } }), node(on))
    }

    fn backend(&self) -> Arc<dyn Hosts> {
        let registry = aftermath_real::with_engines(Registry::built_in());
        registry.clusters().expect("it is registered")(self.spec.clone())
    }

    pub fn check(&self) -> Result<(), RunError> {
        self.backend().check(&Request::Load(self.plan.clone()))
    }

    /// A run that reaches its end.
    #[track_caller]
    pub fn record(&self) -> Recorded {
        let recorded = self.backend().record(&self.plan).expect("the run can be made");
        assert!(recorded.impossible.is_none(), "{}", recorded.impossible.unwrap_or_default());
        recorded
    }

    /// Asserts that there is no verdict, and that the error has all these parts.
    #[track_caller]
    pub fn fails_with(&self, parts: &[&str]) {
        let error = match self.backend().record(&self.plan) {
            Ok(recorded) => recorded.impossible.expect("the run is impossible"),
            Err(error) => error.to_string(),
        };
        assert!(parts.iter().all(|part| error.contains(part)), "{parts:?} in: {error}");
    }
}

pub fn node(name: &str) -> HostPlace {
    match name {
        "leader" | "follower" => HostPlace::Marked(name.into()),
        _ => HostPlace::Host(name.into()),
    }
}

pub fn link(from: &str, to: &str, both_ways: bool) -> HostPlace {
    HostPlace::Link { from: vec![from.into()], to: vec![to.into()], both_ways }
}

pub fn log(recorded: &Recorded, host: &str) -> String {
    let (_, log) = (recorded.logs.iter())
        .find(|(name, _)| *name == format!("{host}.log"))
        .expect("each host has a log");
    String::from_utf8_lossy(log).into_owned()
}
