//! One run without faults must explain all outputs of a modelled application together.

use super::cases::*;
use super::model::{Applied, Model, Rows, World, row};
use aftermath_core::application::{Row, Sent};
use aftermath_core::workload::Recorded;
use aftermath_record::record::Record;

fn by_id(world: &World) -> Vec<Row> {
    let row_of = |n: u64| Row::from([("ref".to_string(), format!("orders-{n}"))]);
    world.applied.iter().map(|input| row_of(input.n)).collect()
}

/// A shop that writes a row into `invoices` and into `orders` for each copy of a request.
fn shop(input_keys: &str, order_keys: &str) -> Model {
    Model::of_outputs(input_keys, &[("invoices", "", by_id as Rows), ("orders", order_keys, by_id)])
}

/// Leaves the third input as `sent`, and takes one of its invoices away.
fn without_invoice(sent: Sent) -> impl FnOnce(&mut Recorded) {
    move |run| {
        run.application.sent[2] = sent;
        run.application.outputs[0].rows.remove(2);
    }
}

fn resent() -> Sent {
    Sent { acknowledged_ns: Some(1), unknown: 1, ..Sent::default() }
}

fn refused(stays_refused: bool) -> Sent {
    Sent { is_rejected: true, stays_refused, error: Some("HTTP status 409".into()), ..given_up(1) }
}

fn causes(record: &Record) -> String {
    record.application().unwrap().causes.join("; ")
}

fn remedies(record: &Record) -> String {
    record.application().unwrap().remedies.join("; ")
}

#[test]
fn a_resent_input_may_take_effect_twice_but_only_wholly() {
    assert_held(&shop("", "").judge_changed(&REPEATS_3, unknown_once(2)));
    let half = shop("", "").judge_changed(&REPEATS_3, without_invoice(resent()));
    assert_broken(&half, [0, 1, 0, 0]);
    assert_eq!(causes(&half), "orders-3 took effect twice in orders, but once in invoices");
    assert!(half.reasons[0].ends_with(&causes(&half)), "{:?}", half.reasons);

    let remedy = r#"guarantee = "at-least-once""#;
    assert!(remedies(&half).contains(remedy), "{}", remedies(&half));
    assert_held(&shop("", remedy).judge_changed(&REPEATS_3, without_invoice(resent())));
}

#[test]
fn an_unacknowledged_input_takes_effect_in_all_outputs_or_in_none() {
    let judged =
        |keys| shop("resend = false", keys).judge_changed(&ALL, without_invoice(given_up(1)));
    let half = judged("");
    assert_broken(&half, [1, 0, 0, 0]);
    assert_eq!(causes(&half), "orders-3 took effect once in orders, but not in invoices");
    assert!(remedies(&half).contains("`independent = true`"), "{}", remedies(&half));
    assert_held(&judged("independent = true"));
    assert_broken(&judged("guarantee = 'at-least-once'"), [1, 0, 0, 0]);
}

#[test]
fn a_missing_part_may_be_at_most_once() {
    let outputs =
        [("invoices", "guarantee = 'at-most-once'", by_id as Rows), ("orders", "", by_id)];
    let model = Model::of_outputs("resend = false", &outputs);
    assert_held(&model.judge_changed(&ALL, without_invoice(given_up(1))));
}

#[test]
fn a_loss_names_the_outputs_that_have_the_input() {
    let record =
        shop("", "").judge_changed(&ALL, |run| _ = run.application.outputs[0].rows.remove(2));
    assert_eq!(causes(&record), "orders-3 is in orders, but has no row in invoices");
}

#[test]
fn a_refused_input_is_judged_by_its_effect() {
    let judged = |applied: &[u64], stays_refused| {
        shop("", "").judge_changed(applied, |run| run.application.sent[2] = refused(stays_refused))
    };
    // 409 may mean "already done".
    assert_held(&judged(&ALL, true));
    let for_good = judged(&LOSES_3, true);
    assert_broken(&for_good, [2, 0, 0, 0]);
    assert_eq!(
        causes(&for_good),
        "orders-3 was still refused long after the fault (HTTP status 409)"
    );
    assert_inconclusive(&judged(&LOSES_3, false), "orders-3 was refused after a fault");
    let half = shop("", "").judge_changed(&ALL, without_invoice(refused(false)));
    assert_broken(&half, [1, 0, 0, 0]);
}

#[test]
fn a_row_that_is_still_on_its_way_makes_no_duplicate_of_another() {
    let record = shop("", "").judge_changed(&REPEATS_3, |run| {
        without_invoice(resent())(run);
        run.application.holdings.backlog.insert("messages".to_string(), 1);
    });
    assert_inconclusive(&record, "stuck");
}

#[test]
fn many_doubtful_inputs_are_explained_one_after_the_other() {
    let record = shop("resend = false", "").judge_changed(&[1, 3, 4, 6], |run| {
        run.application.sent[..5].fill(given_up(1));
    });
    assert_held(&record);
}

#[test]
fn an_input_that_was_accepted_late_may_come_last_in_an_ordered_output() {
    let ledger: Rows = |world| {
        let entry = |(place, input): (u64, &Applied)| row([("n", input.n), ("balance", 5 * place)]);
        (1..).zip(world.applied).map(entry).collect()
    };
    let model = Model::new("key = ['n']\nordered = true", ledger);
    let times = [(1, 50), (2, 150), (4, 1_350), (5, 1_450), (6, 5_050), (3, 9_000)];
    let applied = times.map(|(n, at_ms)| Applied { n, at_ms });
    assert_held(&model.judge_timed(&applied, |run| run.application.sent[2].is_late = true));
    assert_broken(&model.judge_timed(&applied, |_| {}), [0, 0, 4, 0]);
}

#[test]
fn a_resend_that_repeats_half_an_input_breaks_at_most_once_end_to_end() {
    let two_mails: Rows = |world| {
        let mails = |input: &Applied| [1, 2].map(|mail| row([("n", input.n), ("mail", mail)]));
        world.applied.iter().flat_map(mails).collect()
    };
    let model = Model::new("guarantee = 'at-most-once'\nend_to_end = true", two_mails);
    let record = model.judge_changed(&REPEATS_3, |run| {
        run.application.sent[2].unknown = 1;
        run.application.outputs[0].rows.remove(5);
    });
    assert_broken(&record, [0, 1, 0, 0]);
}

#[test]
fn an_ordered_output_keeps_the_order_of_its_rows() {
    assert_held(&Model::new("key = ['n']", inserts).judge(&REORDERS_3));
    let model = Model::new("key = ['n']\nordered = true\nguarantee = 'at-least-once'", inserts);
    assert_held(&model.judge(&[1, 2, 3, 2, 3, 4, 5, 6]));
    let record = model.judge(&REORDERS_3);
    assert_broken(&record, [0, 0, 1, 0]);
    assert_eq!(record.reasons, ["1 row of rows was wrong: n = 4 comes before n = 3"]);

    let switches: Rows = |world| world.applied.iter().map(|it| row([("on", it.n % 2)])).collect();
    assert_broken(&Model::new("ordered = true", switches).judge(&REORDERS_3), [0, 0, 1, 0]);
    assert_held(&Model::new("files = 'out/*'\nordered = true", inserts).judge(&REORDERS_3));

    let shuffled = |world: &World| {
        let mut rows = inserts(world);
        if world.first_serial > 1 {
            rows.reverse();
        }
        rows
    };
    assert_held(&Model::new("key = ['n']\nordered = true", shuffled).judge(&REORDERS_3));
}

#[test]
fn a_row_may_move_to_a_new_file_but_not_to_that_of_other_rows() {
    let dropped: Rows = |world| {
        let mut rows = inserts(world);
        for (row, input) in rows.iter_mut().zip(world.applied) {
            row.insert("#file".to_string(), ["even/*", "odd/*"][input.n as usize % 2].to_string());
        }
        rows
    };
    let moved_to = |file: &'static str| {
        move |run: &mut Recorded| {
            run.application.outputs[0].rows[2].insert("#file".to_string(), file.to_string());
        }
    };
    let model = Model::new("files = '*/*'", dropped);
    assert_held(&model.judge_changed(&ALL, moved_to("recovered/*")));
    let record = model.judge_changed(&ALL, moved_to("even/*"));
    assert_eq!(record.reasons, ["1 row of rows was wrong: n = 3 is in even/* instead of odd/*"]);
    let ignoring = Model::new("files = '*/*'\nignore = ['#file']", dropped);
    assert_held(&ignoring.judge_changed(&ALL, moved_to("even/*")));
}

#[test]
fn an_input_that_a_crash_has_put_at_the_back_is_no_bug_although_the_reverse_order_agrees() {
    // The third input to arrive wins. In reverse, the same input wins as in the usual order.
    let winners: Rows = |world| {
        let order: Vec<u64> = world.applied.iter().map(|input| input.n).collect();
        let winner = if order.first() == Some(&1) { order.get(2).copied() } else { Some(3) };
        order.iter().map(|n| row([("n", *n), ("won", u64::from(Some(*n) == winner))])).collect()
    };
    let model = Model::new("key = ['n']", winners);
    assert_inconclusive(&model.judge(&REORDERS_3), "`ordered = true`");
    let both_win = |run: &mut Recorded| {
        run.application.outputs[0].rows[3].insert("won".to_string(), "1".to_string());
    };
    assert_broken(&model.judge_changed(&ALL, both_win), [0, 0, 1, 0]);
}
