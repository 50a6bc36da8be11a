//! A case as a scenario of its own, and as the setting of a record.

use super::*;
use aftermath_scenario::service_setting;

const FULL: &str = r#"
deterministic = false
drain_within = "1m"

[servers]
db = { use = "postgres", schema_file = "schema.sql", settings = { checkpoint_completion_target = 0.9 } }
log = { use = "kafka", topics = ["orders"], partitions = 2, settings = { log.retention.ms = 5 } }
bank = { use = "http", idempotency_header = "Idempotency-Key", reply = {} }
cache = { use = "own.toml", schema = "SET a 1\nSET b 'x'" }

[vars]
PGUSER = "me"

[[nodes]]
role = "api"
start = "serve"
after = ["worker", "db"]

[[nodes]]
role = "worker"
start = "work"
restart = "5s"

[inputs.orders]
topic = "orders"
file = "orders.csv"
key = "{customer}"
body = { amount = "{amount}", rate = 1e-3, more = {}, list = [] }

[inputs.refunds]
command = "refund\n"
values = { price = [0.1, 2.0] }

[outputs.charges]
calls = "POST /charges"
guarantee = "at-least-once"

[outputs.payments]
sql = """
select n
  from payments"""

[[fault]]
redelivery = { probability = "100%" }
at = "1ms"

[[fault]]
process-crash = { node = "worker" }
at = { step = "COMMIT to db1" }

[[case]]
set = { "servers.log.partitions" = 3 }
"#;

fn full(scratch: &Scratch) -> Scenario {
    scratch.write("schema.sql", "create table payments (n bigint)");
    scratch.write("orders.csv", "customer,amount\nann,5\nbob,7\n");
    scratch.write("own.toml", "protocol = \"redis\"\nport = 1\nstart = \"run\"");
    good(load(scratch, "shop.toml", FULL))
}

#[test]
fn a_written_application_is_read_back_unchanged_from_another_folder() {
    let scratch = Scratch::new("written-application");
    let cluster = format!("{NODES}[client]\nrun = \"a\"\n[workload]\nkind = \"set\"");
    let mut swept = config(load(&scratch, "swept.toml", &shop()));
    swept.change_load_times(|load| {
        load.length_ns = 5_000_000_000;
        load.after_ns = 3_000_000_000;
    });
    let cluster = config(load(&scratch, "cluster.toml", &cluster));
    for case in [full(&scratch).services.remove(0).config, swept, cluster] {
        let (text, again) = write_and_read(&scratch, "report/run/scenario.toml", &case);
        assert_eq!(again.cluster(), case.cluster(), "{text}");
        assert_eq!((again.workload(), &again.faults), (case.workload(), &case.faults), "{text}");
        assert_eq!(again.load_times(), case.load_times(), "{text}");
        assert_eq!(again.drain_within_ns, case.drain_within_ns);
        assert!(!text.contains("DATABASE_URL") && !text.contains("secrets_from"), "{text}");
    }
}

#[test]
fn the_setting_of_a_record_has_one_short_line_for_each_entry() {
    let scratch = Scratch::new("application-setting");
    let setting = service_setting(&full(&scratch).services[0], scratch.path());
    assert_eq!(setting["servers"][3], r#"cache = { use = "own.toml" }"#);
    let inputs = [
        r#"orders = { topic = "orders", file = "orders.csv", key = "{customer}" }"#,
        r#"refunds = { command = "…" }"#,
    ];
    assert_eq!(setting["inputs"], inputs);
    let outputs = [
        r#"charges = { calls = "POST /charges", guarantee = "at-least-once" }"#,
        r#"payments = { sql = "select n from payments" }"#,
    ];
    assert_eq!(setting["outputs"], outputs);
    assert_eq!(setting["vars"], [r#"PGUSER = "me""#]);
    assert_eq!(setting["nodes"].len(), 2);
    assert!(!setting.contains_key("client"), "{setting:?}");
}
