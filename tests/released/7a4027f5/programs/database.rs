// Transactions of a service, and the new quantities.

use super::{ms, server};
use aftermath::builder::{Expect, Fault, Quantity};
use aftermath::history::{Isolation, Model, Value};
use aftermath::{Host, Results, Scenario, Status, System};
use std::collections::BTreeMap;
use std::io;

type Lists = BTreeMap<Value, Vec<Value>>;

fn execute(lists: &mut Lists, accesses: &[Value]) -> Value {
    let mut results = Vec::new();
    for access in accesses {
        let Some([f, key, value]) = access.as_list() else { panic!("an access has three parts") };
        let list = lists.entry(key.clone()).or_default();
        if f.as_text() == Some("append") {
            list.push(value.clone());
            results.push(access.clone());
        } else {
            results.push(Value::List(vec![f.clone(), key.clone(), Value::List(list.clone())]));
        }
    }
    Value::List(results)
}

/// Transactions that only read see the empty database. That is serializable, but not strictly so.
fn serve_old_reads(_host: Host, _variant: &str) -> io::Result<()> {
    let mut lists = Lists::new();
    server::serve(&mut |f, value| {
        let accesses = value.as_list().unwrap();
        let only_reads = accesses.iter().all(|access| access.as_list().unwrap()[0].as_text() == Some("r"));
        if f == "txn" && only_reads {
            return Ok(execute(&mut Lists::new(), accesses));
        }
        Ok(execute(&mut lists, accesses))
    })
}

fn pause_the_database(level: Isolation, expect: Expect) -> Results {
    Scenario::service("database", |system: &mut System| server::add(system.fresh_globals(), serve_old_reads))
        .workload(server::short(Model::ListAppend).rate_per_s(30).keys(2).isolation(level))
        .inject(Fault::pause("server").lasting(ms(400)), ms(1000))
        .expect(expect)
        .seeds(0..1)
        .run()
}

#[test]
#[ignore = "gate"]
fn old_reads_are_serializable() {
    let expect = Expect::default().each(Quantity::IsolationAnomalies, 0..=0).each(Quantity::WriteSkew, 0..=0);
    let results = pause_the_database(Isolation::Serializable, expect);
    results.assert_held();
    let record = &results.records()[0];
    assert!(record.grounds.is_none() && record.grounds().violations.is_empty());
    assert!(record.demanded.is_none() && record.missed_demand().is_none() && !record.run.is_real());
    assert_eq!(record.history.as_ref().unwrap().isolation_anomalies(), Some(0));
}

#[test]
#[ignore = "gate"]
fn old_reads_are_not_strictly_serializable() {
    let results = pause_the_database(Isolation::StrictSerializable, Expect::default());
    let record = &results.records()[0];
    assert_eq!(record.status, Status::Broken);
    let history = record.history.as_ref().unwrap();
    assert!(history.isolation_anomalies() > Some(0));
    let cycles: Vec<_> = history.violations().flat_map(|anomaly| &anomaly.cycle).collect();
    assert!(cycles.iter().any(|step| step.kind == "rw" && !step.text.is_empty()), "{history:?}");
}

#[test]
fn the_new_quantities_have_their_names() {
    let quantities =
        [Quantity::Affected, Quantity::IsolationAnomalies, Quantity::WriteSkew, Quantity::ClientDowntime];
    let names = ["output.affected", "isolation.anomalies", "isolation.write_skew", "downtime.worst_client"];
    assert_eq!(quantities.map(Quantity::name), names);
    assert!(Quantity::Acknowledged.is_benefit() && !quantities.into_iter().any(Quantity::is_benefit));
}
