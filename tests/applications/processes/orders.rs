//! The worker of `scenarios/applications/orders`, which needs Redis and PostgreSQL.

mod wide {
    use super::super::project::findings;
    use crate::support::{Scratch, aftermath, records_in};
    use aftermath_record::record::{Record, Status};

    #[test]
    #[ignore = "wide"]
    fn each_wrong_design_breaks_at_its_step() {
        let scratch = Scratch::new("application-orders");
        let out = scratch.at("out");
        aftermath(&["sweep", "scenarios/applications/orders/orders.toml", "--out", &out]).exits(1);
        let records = records_in(&out);
        assert!(records.iter().all(|record| record.status != Status::Inconclusive));
        for (design, expected) in [
            ("acknowledge first", Some("XACK orders to queue1: lost payments")),
            ("marker first", Some("SETNX seen:N to queue1: lost payments")),
            ("plain insert", Some("INSERT payments to db1: duplicated payments")),
            ("idempotent insert", None),
        ] {
            let of_design = records.iter().filter(|record| record.run.case.contains(design));
            let mut of_design: Vec<Record> = of_design.cloned().collect();
            assert!(of_design.len() > 5, "{design}");
            if let Some((_, damage)) = expected.and_then(|it| it.split_once(": ")) {
                let all = findings(&of_design);
                assert!(all.iter().all(|finding| finding.ends_with(damage)), "{design}: {all:?}");
                // A lost request and the restart of a server come before the step that they make
                // fail, so they show the same bug under the name of another step.
                let is_early = |kind: &str, node: &str| {
                    kind == "lost-request" || kind == "process-stop" && node != "worker1"
                };
                of_design.retain(|run| !run.faults.iter().any(|it| is_early(&it.kind, &it.node)));
            }
            let expected = expected.into_iter().map(String::from).collect();
            assert_eq!(findings(&of_design), expected, "{design}");
        }
    }
}
