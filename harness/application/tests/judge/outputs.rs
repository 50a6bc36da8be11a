//! The verdicts on modelled applications, whose right results follow from the inputs that they
//! have applied.

use super::cases::*;
use super::model::{Applied, MS, Model, Rows, World, harm, output, row};
use aftermath_application::plan::ReferenceVariation;
use aftermath_core::application::cells::TORN;
use aftermath_core::application::{Change, Row, counted};
use aftermath_core::workload::Recorded;
use aftermath_record::record::{Status, Time};
use proptest::prelude::*;
use std::collections::BTreeMap;

/// One update for each input, with the sum of the odd or the even inputs so far.
fn running_sums(world: &World) -> Vec<Row> {
    let mut sums = BTreeMap::new();
    let mut rows = Vec::new();
    for input in world.applied {
        let sum = sums.entry(input.n % 2).or_insert(0);
        *sum += 1 << input.n;
        rows.push(row([("parity", input.n % 2), ("sum", *sum)]));
    }
    rows
}

const LAST_SUM: &str = "key = ['parity']\ncompare = 'last'";

fn with_volatile_columns(world: &World) -> Vec<Row> {
    let numbered = (world.first_serial..).zip(world.applied);
    let cells = |(id, input): (u64, &Applied)| {
        row([
            ("id", id),
            ("n", input.n),
            ("minute", input.at_ms / 60_000),
            ("uuid", world.seed * 100 + id),
        ])
    };
    numbered.map(cells).collect()
}

#[test]
fn each_guarantee_allows_only_its_own_harm() {
    for keys in ["", "key = ['n']"] {
        let claiming =
            |guarantee| Model::new(&format!("guarantee = '{guarantee}'\n{keys}"), inserts);
        assert_held(&claiming("exactly-once").judge(&ALL));
        assert_broken(&claiming("exactly-once").judge(&LOSES_3), [1, 0, 0, 0]);
        assert_broken(&claiming("exactly-once").judge(&REPEATS_3), [0, 1, 0, 0]);
        assert_held(&claiming("at-least-once").judge(&REPEATS_3));
        assert_broken(&claiming("at-least-once").judge(&LOSES_3), [1, 0, 0, 0]);
        assert_held(&claiming("at-most-once").judge(&LOSES_3));
        assert_broken(&claiming("at-most-once").judge(&REPEATS_3), [0, 1, 0, 0]);
        assert_broken(&claiming("at-most-once").judge(&[1, 2, 3, 9, 4, 5, 6]), [0, 0, 0, 1]);
    }
    let lost = Model::new("", inserts).judge(&LOSES_3);
    assert_eq!(lost.reasons, ["1 row of rows was lost: n = 3"]);
}

#[test]
fn a_run_that_holds_needs_no_further_reference_run() {
    let model = Model::new("", inserts_once);
    assert_held(&model.judge_changed(&REPEATS_3, unknown_once(2)));
    assert_eq!(*model.asked.borrow(), []);
}

#[test]
fn a_filter_loses_nothing() {
    let model =
        Model::new("", |world| inserts(world).into_iter().filter(|row| row["n"] != "3").collect());
    assert_held(&model.judge(&ALL));
    assert_broken(&model.judge(&[1, 3, 4, 5, 6]), [1, 0, 0, 0]);
}

#[test]
fn only_the_last_value_of_a_sum_counts() {
    let model = Model::new(LAST_SUM, running_sums);
    assert_held(&model.judge(&REORDERS_3));
    assert_broken(&model.judge(&LOSES_3), [0, 0, 1, 0]);
    let twice = model.judge(&REPEATS_3);
    assert_eq!(twice.reasons, ["1 row of rows was wrong: sum is 50 instead of 42 for parity = 1"]);
}

#[test]
fn columns_that_differ_without_faults_are_left_out_and_named() {
    for keys in ["", "key = ['n']", "key = ['id']"] {
        let model = Model::new(keys, with_volatile_columns);
        let held = model.judge(&REORDERS_3);
        assert_held(&held);
        assert_eq!(output(&held).left_out, ["id", "minute", "uuid"]);
        assert_broken(&model.judge(&REPEATS_3), [0, 1, 0, 0]);
    }
}

#[test]
fn a_row_number_that_no_server_can_skip_is_left_out_too() {
    let numbered = |world: &World| {
        (1..).zip(world.applied).map(|(id, input)| row([("id", id), ("n", input.n)])).collect()
    };
    let model = Model::new("", numbered);
    let held = model.judge(&REORDERS_3);
    assert_held(&held);
    assert_eq!(output(&held).left_out, ["id"]);
    assert_broken(&model.judge(&LOSES_3), [1, 0, 0, 0]);
    assert_broken(&model.judge(&REPEATS_3), [0, 1, 0, 0]);
}

#[test]
fn a_running_total_or_a_repeated_number_is_no_row_number() {
    let totals = |world: &World| {
        (1..)
            .zip(world.applied)
            .map(|(count, input)| row([("n", input.n), ("total", 5 * count)]))
            .collect()
    };
    let counted_twice = Model::new("key = ['n']", totals).judge_changed(&ALL, |run| {
        run.application.outputs[0].rows[5] = row([("n", 6), ("total", 35)]);
    });
    assert_inconclusive(&counted_twice, "`ordered = true`");
    let invoices = |world: &World| {
        (1..).zip(world.applied).map(|(id, input)| row([("invoice", id), ("n", input.n)])).collect()
    };
    let issued_twice = Model::new("key = ['n']", invoices).judge_changed(&ALL, |run| {
        run.application.outputs[0].rows[3] = row([("invoice", 3), ("n", 4)]);
    });
    assert_broken(&issued_twice, [0, 0, 1, 0]);
}

#[test]
fn a_torn_file_breaks_an_output_whose_rows_depend_on_the_order() {
    let totals = |world: &World| {
        let counted = (1..).zip(world.applied);
        counted.map(|(count, input)| row([("n", input.n), ("total", 5 * count)])).collect()
    };
    let torn = Model::new("", totals).judge_changed(&ALL, |run| {
        run.application.outputs[0].rows.push(row([(TORN, 1)]));
    });
    assert_broken(&torn, [0, 0, 0, 1]);
}

#[test]
fn no_reordering_accuses_an_application_that_serves_in_order_of_arrival() {
    let last_of_parity: Rows = |world| {
        world.applied.iter().map(|input| row([("parity", input.n % 2), ("n", input.n)])).collect()
    };
    let first_three_get_stock: Rows = |world| {
        let sold =
            |(place, input): (u64, &Applied)| row([("n", input.n), ("sold", u64::from(place < 3))]);
        (0..).zip(world.applied).map(sold).collect()
    };
    let sales_by_parity: Rows = |world| {
        let sold = |(place, input): (u64, &Applied)| {
            row([("odd", input.n % 2), ("sold", u64::from(place < 3))])
        };
        (0..).zip(world.applied).map(sold).collect()
    };
    let only_the_first_three: Rows = |world| inserts(world).into_iter().take(3).collect();
    for (keys, rows) in [
        (LAST_SUM, last_of_parity),
        ("key = ['n']", first_three_get_stock),
        ("", first_three_get_stock),
        ("", sales_by_parity),
        ("key = ['n']", only_the_first_three),
    ] {
        for delayed in 1..=5 {
            let mut applied: Vec<u64> = ALL.into_iter().filter(|n| *n != delayed).collect();
            applied.push(delayed);
            let record = Model::new(keys, rows).judge(&applied);
            assert_ne!(record.status, Status::Broken, "{keys} {applied:?} {:?}", record.reasons);
        }
    }
}

#[test]
fn an_output_that_cannot_show_a_loss_is_inconclusive_and_says_what_to_write() {
    let judged = |keys, rows| Model::new(keys, rows).judge(&ALL);
    assert_inconclusive(&judged("", |_| Vec::new()), "is empty even without faults");
    assert_inconclusive(&judged("", |_| vec![row([("count", 0)])]), "the same before and after");
    let only_generated = "key = ['id']\nignore = ['n']";
    assert_inconclusive(&judged(only_generated, with_volatile_columns), "a `key` that comes from");
    assert_inconclusive(&judged("key = ['m']", inserts), "no column `m`");
    assert_inconclusive(&judged("key = ['parity']", running_sums), "compare = \"last\"");
    assert_inconclusive(
        &judged("ignore = ['n']", with_volatile_columns),
        "nothing left to compare",
    );
    let by_minute = |world: &World| {
        let counts = counted(world.applied.iter().map(|input| input.at_ms / 60_000));
        counts
            .into_iter()
            .map(|(minute, count)| row([("minute", minute), ("count", count)]))
            .collect()
    };
    assert_inconclusive(&judged("", by_minute), "depend on timing");
}

#[test]
fn rows_that_depend_on_order_accuse_only_an_application_that_claims_order() {
    for keys in ["", "key = ['n']"] {
        let ledger = |world: &World| {
            let sums = running_sums(world).into_iter().zip(world.applied);
            sums.map(|(sum, input)| sum.into_iter().chain(row([("n", input.n)])).collect())
                .collect()
        };
        assert_inconclusive(&Model::new(keys, ledger).judge(&REORDERS_3), "`ordered = true`");
        assert_eq!(Model::new(keys, ledger).judge(&LOSES_3).counts.lost, 1);
        let ordered = Model::new(&format!("{keys}\nordered = true"), ledger);
        assert_eq!(ordered.judge(&REORDERS_3).status, Status::Broken);
    }
}

#[test]
fn an_input_that_was_not_acknowledged_may_appear_or_not() {
    for (keys, rows) in [("", inserts as Rows), (LAST_SUM, running_sums)] {
        let model = Model::of_outputs("resend = false", &[("rows", keys, rows)]);
        let judged = |applied: &[u64], unknown| {
            model.judge_changed(applied, |run| run.application.sent[2] = given_up(unknown)).status
        };
        assert_eq!(judged(&ALL, 1), Status::Held);
        assert_eq!(judged(&LOSES_3, 1), Status::Held);
        assert_eq!(judged(&REPEATS_3, 1), Status::Broken);
        assert_eq!(judged(&[1, 3, 4, 5, 6], 1), Status::Broken);
        // An input that never reached the application must not appear.
        assert_eq!(judged(&LOSES_3, 0), Status::Held);
        assert_eq!(judged(&ALL, 0), Status::Broken);
    }
}

#[test]
fn half_of_an_unacknowledged_input_is_no_pass() {
    let balances: Rows = |world| {
        let moved: u64 = world.applied.iter().map(|input| input.n).sum();
        vec![
            row([("account", 1), ("balance", 100 - moved)]),
            row([("account", 2), ("balance", moved)]),
        ]
    };
    let debits_only = |run: &mut Recorded| {
        run.application.sent[2] = given_up(1);
        run.application.outputs[0].rows[1] = row([("account", 2), ("balance", 18)]);
    };
    for keys in ["", "key = ['account']", "key = ['account']\ncompare = 'last'"] {
        let record = Model::new(keys, balances).judge_changed(&ALL, debits_only);
        assert_eq!(record.status, Status::Broken, "{keys} {:?}", record.reasons);
    }

    let two_lines: Rows = |world| {
        let lines = |input: &Applied| [1, 2].map(|line| row([("n", input.n), ("line", line)]));
        world.applied.iter().flat_map(lines).collect()
    };
    let first_line_only = |run: &mut Recorded| {
        run.application.sent[2] = given_up(1);
        run.application.outputs[0].rows.remove(5);
    };
    for keys in ["", "end_to_end = true"] {
        let partial = Model::new(keys, two_lines).judge_changed(&ALL, first_line_only);
        assert_broken(&partial, [1, 0, 0, 0]);
    }
}

#[test]
fn a_resend_does_not_explain_a_duplicate_of_only_some_of_its_rows() {
    let two_lines: Rows = |world| {
        let lines = |input: &Applied| [1, 2].map(|line| row([("n", input.n), ("line", line)]));
        world.applied.iter().flat_map(lines).collect()
    };
    let record = Model::new("", two_lines).judge_changed(&REPEATS_3, |run| {
        run.application.sent[2].unknown = 30;
        run.application.outputs[0].rows.remove(5);
    });
    assert_broken(&record, [0, 1, 0, 0]);
}

#[test]
fn what_a_resend_explains_breaks_only_a_guarantee_end_to_end() {
    for (keys, rows) in [("", inserts as Rows), (LAST_SUM, running_sums)] {
        let resent = Model::new(keys, rows).judge_changed(&REPEATS_3, unknown_once(2));
        assert_held(&resent);
        assert_eq!((output(&resent).from_resends, harm(&resent)), (1, [0; 4]));
        let end_to_end = Model::new(&format!("{keys}\nend_to_end = true"), rows);
        assert_eq!(end_to_end.judge_changed(&REPEATS_3, unknown_once(2)).status, Status::Broken);
        let other = Model::new(keys, rows).judge_changed(&REPEATS_3, unknown_once(3));
        assert_eq!(other.status, Status::Broken);
    }
}

#[test]
fn a_resend_does_not_excuse_an_application_that_normally_drops_it() {
    let record = Model::new("", inserts_once).judge_changed(&ALL, |run| {
        run.application.sent[2].unknown = 1;
        run.application.outputs[0].rows.push(row([("n", 3)]));
    });
    assert_broken(&record, [0, 1, 0, 0]);
}

#[test]
fn work_that_a_server_holds_is_stuck_and_not_lost() {
    let holding = |run: &mut Recorded| {
        run.application.holdings.contents.insert("items in the hash `unacked`".to_string(), 1);
    };
    let model = Model::new("", inserts);
    let missing = model.judge_changed(&LOSES_3, holding);
    assert_inconclusive(&missing, "1 item in the hash `unacked`");
    assert_eq!((missing.counts.lost, missing.counts.pending), (0, 1));
    // Its redelivery would be a duplicate.
    assert_inconclusive(&model.judge_changed(&ALL, holding), "stuck");
    assert_broken(&model.judge_changed(&REPEATS_3, holding), [0, 1, 0, 0]);
    let still_new =
        |run: &mut Recorded| _ = run.application.holdings.data.insert("rows".to_string(), 1);
    assert_broken(&model.judge_changed(&LOSES_3, still_new), [1, 0, 0, 0]);
}

#[test]
fn a_sum_that_lacks_held_work_has_not_recovered() {
    let holding = |run: &mut Recorded| {
        run.application.holdings.contents.insert("items in the list `busy`".to_string(), 1);
    };
    let model = Model::new(LAST_SUM, running_sums);
    let recovery = |applied: &[u64]| output(&model.judge_changed(applied, holding)).recovery_time;
    assert!(matches!(recovery(&LOSES_3), Time::MoreThanNs(_)), "{:?}", recovery(&LOSES_3));
    assert_eq!(recovery(&ALL), Time::Ns(0));
}

#[test]
fn rows_that_expire_while_a_run_waits_are_not_lost() {
    let expiring = |world: &World| {
        inserts(world).split_off(usize::from(world.length_ms > 600_000).min(world.applied.len()))
    };
    let model = Model::new("", expiring);
    let never_came = model.judge_changed(&LOSES_3, |run| run.length_ns = 905_000 * MS);
    assert_broken(&never_came, [1, 0, 0, 0]);
    let record = model.judge_changed(&ALL, |run| {
        run.length_ns = 905_000 * MS;
        run.application.outputs[0].rows.remove(0);
    });
    assert_inconclusive(&record, "still changes minutes after");
    assert!(model.asked.borrow().contains(&ReferenceVariation::Longer(960_000 * MS)));
}

#[test]
fn an_application_that_is_dead_after_the_fault_never_holds() {
    let record = Model::new("guarantee = 'at-most-once'", inserts).judge(&[1, 2]);
    assert_inconclusive(&record, "led to no output");
}

/// Input 3 is due at 250 ms and input 5 at 450 ms. The worker is back at 1,250 ms.
#[test]
fn downtime_is_the_time_for_which_the_output_stood_still() {
    let at = |times: [(u64, u64); 6]| times.map(|(n, at_ms)| Applied { n, at_ms });
    let stalled = at([(1, 50), (2, 150), (3, 1_300), (4, 1_350), (5, 1_400), (6, 5_050)]);
    let odd_partition = at([(1, 50), (2, 150), (4, 350), (3, 1_300), (5, 1_400), (6, 5_050)]);
    for (keys, rows) in [("", inserts as Rows), (LAST_SUM, running_sums)] {
        let model = Model::new(keys, rows);
        for applied in [stalled, odd_partition] {
            let record = model.judge_timed(&applied, |_| {});
            let times = (output(&record).downtime, output(&record).recovery_time);
            assert_eq!(times, (Time::Ns(1_050 * MS), Time::Ns(1_150 * MS)));
        }
        assert_eq!(output(&model.judge(&ALL)).downtime, Time::Ns(0));
        let after_all_rows = model.judge_changed(&ALL, |run| run.faults[0].at = Some(900 * MS));
        assert_eq!(output(&after_all_rows).downtime, Time::None);
    }
}

#[test]
fn an_outage_that_no_row_ends_is_a_lower_bound() {
    let record = Model::new("guarantee = 'at-most-once'", inserts).judge(&[1, 2, 6]);
    assert_held(&record);
    assert_eq!(output(&record).downtime, Time::MoreThanNs(1_000 * MS));
}

#[test]
fn rows_that_do_not_stay_neither_hide_nor_inflate_a_downtime() {
    let at = |times: [(u64, u64); 6]| times.map(|(n, at_ms)| Applied { n, at_ms });
    let paid = |world: &World| {
        world.applied.iter().map(|input| row([("n", input.n), ("paid", 1)])).collect()
    };
    let stalled = at([(1, 50), (2, 150), (3, 1_300), (4, 1_350), (5, 1_400), (6, 5_050)]);
    let unpaid_meanwhile = Model::new("key = ['n']", paid).judge_timed(&stalled, |run| {
        for (place, n) in [3, 4, 5].into_iter().enumerate() {
            let rows = vec![row([("n", n), ("paid", 0)])];
            let change = Change { at_ns: (100 * n - 50) * MS, gap_ns: 50 * MS, rows };
            run.application.outputs[0].changes.insert(2 + place, change);
        }
    });
    assert_eq!(output(&unpaid_meanwhile).downtime, Time::Ns(1_050 * MS));

    let count = |world: &World| vec![row([("count", world.applied.len() as u64)])];
    let taken_over = at([(1, 50), (2, 150), (3, 600), (4, 600), (5, 600), (6, 5_050)]);
    let jumped = Model::new("", count).judge_timed(&taken_over, |run| {
        run.application.outputs[0].changes.drain(3..5);
    });
    assert_eq!(output(&jumped).downtime, Time::Ns(350 * MS));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// Each input is applied some number of times, in any order, and may have had an unknown attempt.
    #[test]
    fn a_run_is_broken_exactly_if_an_input_was_applied_too_seldom_or_too_often(
        inputs in prop::collection::vec((prop::sample::select(&[0, 1, 1, 1, 1, 2][..]), prop::bool::weighted(0.2)), 5),
        rotation in 0..5usize,
        is_sum: bool,
    ) {
        let mut applied: Vec<u64> = (1..).zip(&inputs).flat_map(|(n, (times, _))| vec![n; *times]).collect();
        let rotation = rotation.min(applied.len());
        applied.rotate_left(rotation);
        applied.push(6);
        let weighted = |world: &World| {
            vec![row([("sum", world.applied.iter().map(|input| 4u64.pow(input.n as u32)).sum())])]
        };
        let model = if is_sum { Model::new("compare = 'last'", weighted) } else { Model::new("", inserts) };
        let record = model.judge_changed(&applied, |run| {
            for (sent, (_, was_resent)) in run.application.sent.iter_mut().zip(&inputs) {
                sent.unknown = u32::from(*was_resent);
            }
        });
        let is_right = inputs.iter().all(|(times, was_resent)| *times == 1 || (*times == 2 && *was_resent));
        let resent = inputs.iter().filter(|(_, was_resent)| *was_resent).count();
        let expected = if is_right { Status::Held } else { Status::Broken };
        let may_be_undecided = is_sum && resent > 3 && record.status == Status::Inconclusive;
        prop_assert!(record.status == expected || may_be_undecided, "{:?} {:?}", record.status, record.reasons);
    }
}
