//! Generated values may differ from those of the run without faults. Whether a cell has one, and
//! which rows share it, may not.

use super::cases::*;
use super::model::{Applied, MS, Model, Rows, World, row};
use aftermath_core::application::cells::REMOVED;
use aftermath_core::application::{Change, Row};
use aftermath_core::workload::Recorded;
use aftermath_record::record::{Record, Status};

const AT_LEAST_ONCE: &str = "guarantee = 'at-least-once'";

fn uuid(seed: u64, number: u64) -> String {
    format!("{seed:08x}-0000-4000-8000-{number:012x}")
}

/// One row for each input, with its `n` and one more cell.
fn with(world: &World, column: &str, text: impl Fn(u64, &Applied) -> String) -> Vec<Row> {
    let row_of = |(place, input): (u64, &Applied)| {
        let mut row = row([("n", input.n)]);
        row.insert(column.to_string(), text(place, input));
        row
    };
    (0..).zip(world.applied).map(row_of).collect()
}

fn with_uuid(world: &World, column: &str) -> Vec<Row> {
    with(world, column, |place, _| uuid(world.seed + 1, place))
}

fn orders(world: &World) -> Vec<Row> {
    with_uuid(world, "id")
}

fn time(input: &Applied) -> String {
    format!("{}.5", 1_798_758_000 + input.at_ms / 1_000)
}

/// Changes one cell of the third row of an output.
fn set(output: usize, column: &str, text: Option<&str>) -> impl FnOnce(&mut Recorded) {
    move |run| {
        let row = &mut run.application.outputs[output].rows[2];
        row.remove(column);
        row.extend(text.map(|text| (column.to_string(), text.to_string())));
    }
}

#[track_caller]
fn assert_wrong(record: &Record, reason: &str) {
    assert_broken(record, [0, 0, 1, 0]);
    assert_eq!(record.reasons[0].split_once("wrong: ").unwrap().1, reason);
}

#[test]
fn a_generated_cell_must_be_set() {
    let paid: Rows = |world| with(world, "paid_at", |_, input| time(input));
    for keys in ["", "key = ['n']"] {
        let model = Model::new(keys, paid);
        assert_held(&model.judge(&REORDERS_3));
        for (text, shown) in [(None, "null"), (Some(""), "empty"), (Some("0"), "0")] {
            let record = model.judge_changed(&ALL, set(0, "paid_at", text));
            assert_wrong(&record, &format!("paid_at is {shown} instead of set for n = 3"));
            assert!(record.application().unwrap().remedies[0].contains(r#"ignore = ["paid_at"]"#));
        }
    }
    assert_held(
        &Model::new("ignore = ['paid_at']", paid).judge_changed(&ALL, set(0, "paid_at", None)),
    );
}

#[test]
fn the_rest_of_a_text_with_a_generated_part_is_compared() {
    let mails: Rows = |world| {
        with(world, "text", |place, input| {
            format!("Order #{}: {} EUR", world.first_serial + place, 10 * input.n)
        })
    };
    let model = Model::new("key = ['n']", mails);
    assert_held(&model.judge_changed(&ALL, set(0, "text", Some("Order #77: 30 EUR"))));
    let record = model.judge_changed(&ALL, set(0, "text", Some("Order #3: 60 EUR")));
    assert_wrong(&record, "text is Order #*: 60 EUR instead of Order #*: 30 EUR for n = 3");
}

#[test]
fn a_text_whose_words_have_no_fixed_order_must_have_all_of_them() {
    let labels: Rows = |world| {
        let text = if world.seed == 1 { "With egg, nuts." } else { "With nuts, egg." };
        with(world, "text", |_, _| text.to_string())
    };
    let model = Model::new("key = ['n']", labels);
    assert_held(&model.judge_changed(&ALL, set(0, "text", Some("With egg, nuts."))));
    let record = model.judge_changed(&ALL, set(0, "text", Some("With egg.")));
    assert_wrong(&record, "text is With egg instead of With egg nuts for n = 3");
}

#[test]
fn a_pointer_must_name_its_own_row() {
    let shipments: Rows = |world| with_uuid(world, "order_id");
    let paths: Rows =
        |world| with(world, "path", |at, _| format!("/o/{}", uuid(world.seed + 1, at)));
    for (rows, column, prefix) in [(shipments, "order_id", ""), (paths, "path", "/o/")] {
        let model = Model::of_outputs("", &[("orders", "", orders), ("shipments", "", rows)]);
        assert_held(&model.judge(&REORDERS_3));
        let dangling = format!("{prefix}{}", uuid(9, 9));
        let record = model.judge_changed(&ALL, set(1, column, Some(&dangling)));
        assert_broken(&record, [0, 0, 1, 0]);
        assert!(record.reasons[0].ends_with("does not match id in orders for n = 3"), "{record:?}");
        let of_another = format!("{prefix}{}", uuid(6, 1));
        assert_broken(&model.judge_changed(&ALL, set(1, column, Some(&of_another))), [0, 0, 2, 0]);
    }
}

#[test]
fn a_further_copy_may_have_a_fresh_id_but_no_dangling_pointer() {
    let with_fresh_copy = |column: &'static str| {
        move |run: &mut Recorded| {
            let rows = &mut run.application.outputs[0].rows;
            rows.push(rows[2].clone());
            set(0, column, Some(&uuid(9, 9)))(run);
        }
    };
    let events: Rows = |world| with_uuid(world, "event");
    let model = Model::of_outputs("", &[("events", AT_LEAST_ONCE, events), ("orders", "", events)]);
    assert_held(&model.judge_changed(&ALL, with_fresh_copy("event")));

    let events: Rows = |world| with_uuid(world, "order_id");
    let model = Model::of_outputs("", &[("events", AT_LEAST_ONCE, events), ("orders", "", orders)]);
    let phantom = model.judge_changed(&ALL, with_fresh_copy("order_id"));
    assert_broken(&phantom, [0, 1, 1, 0]);
    assert!(phantom.reasons[0].ends_with("order_id for n = 3 points at no right row of orders"));
}

#[test]
fn a_further_copy_of_a_message_must_keep_its_generated_key() {
    let events: Rows = |world| with_uuid(world, "request_id");
    let repeat = |run: &mut Recorded| {
        let rows = &mut run.application.outputs[0].rows;
        rows.push(rows[2].clone());
    };
    let with_fresh_id = |run: &mut Recorded| {
        repeat(run);
        set(0, "request_id", Some(&uuid(9, 9)))(run);
    };
    let keys = format!("key = ['request_id']\n{AT_LEAST_ONCE}");
    assert_held(&Model::new(&keys, events).judge_changed(&ALL, with_fresh_id));
    let calls = Model::new(&format!("calls = 'POST /events'\n{keys}"), events);
    assert_held(&calls.judge_changed(&ALL, repeat));
    assert_broken(&calls.judge_changed(&ALL, with_fresh_id), [0, 1, 1, 0]);
}

#[test]
fn a_row_that_may_be_lost_breaks_no_link() {
    let mails: Rows = |world| with_uuid(world, "order_id");
    let outputs = [("mails", "guarantee = 'at-most-once'", mails), ("orders", "", orders)];
    let model = Model::of_outputs("", &outputs);
    assert_held(&model.judge_changed(&ALL, |run| _ = run.application.outputs[0].rows.remove(2)));
}

#[test]
fn times_and_the_ids_of_traces_and_processes_are_no_links() {
    let times: Rows = |world| with(world, "at", |_, input| time(input));
    let traces: Rows = |world| with_uuid(world, "trace_id");
    let process: Rows = |world| with(world, "by", |_, _| uuid(world.seed + 1, 0));
    let other_id = &*uuid(9, 9);
    for (rows, column, text) in
        [(times, "at", "1798758099.5"), (traces, "trace_id", other_id), (process, "by", other_id)]
    {
        let model = Model::of_outputs("", &[("one", "", rows), ("other", "", rows)]);
        assert_held(&model.judge_changed(&ALL, set(1, column, Some(text))));
    }
}

#[test]
fn a_name_of_tracing_excuses_no_pointer() {
    let traces: Rows = |world| with_uuid(world, "trace_id");
    let spans: Rows = |world| with_uuid(world, "span_id");
    for (owner, pointers, column) in [("one", spans, "span_id"), ("traces", traces, "trace_id")] {
        let model = Model::of_outputs("", &[(owner, "", traces), ("other", "", pointers)]);
        assert_held(&model.judge(&ALL));
        let dangling = model.judge_changed(&ALL, set(1, column, Some(&uuid(9, 9))));
        assert_inconclusive(&dangling, "ignore = [");
    }
}

#[test]
fn the_name_of_a_dangling_id_decides_only_between_broken_and_inconclusive() {
    let dangling = |rows: Rows, column, keys| {
        let model = Model::of_outputs("", &[("one", "", rows), ("other", keys, rows)]);
        assert_held(&model.judge(&ALL));
        model.judge_changed(&ALL, set(1, column, Some(&uuid(9, 9))))
    };
    let cases: Rows = |world| with_uuid(world, "case_id");
    assert_broken(&dangling(cases, "case_id", ""), [0, 0, 1, 0]);
    let claims: Rows = |world| with_uuid(world, "claim_id");
    assert_inconclusive(&dangling(claims, "claim_id", ""), r#"ignore = ["claim_id"]"#);
    assert_held(&dangling(claims, "claim_id", "ignore = ['claim_id']"));
}

#[test]
fn a_token_may_have_signs_of_base64_that_no_reference_run_has() {
    let tokens: Rows =
        |world| with(world, "token", |place, _| format!("wU7sOce3YbIPUvut{}x{place}", world.seed));
    let model = Model::new("", tokens);
    assert_held(&model.judge_changed(&ALL, set(0, "token", Some("67k5zsqO0VL+WCCJ/Kuv"))));
    assert_broken(&model.judge_changed(&ALL, set(0, "token", Some("failed"))), [0, 0, 1, 0]);
}

#[test]
fn two_rows_must_not_share_an_id() {
    let record = Model::new("", orders).judge_changed(&ALL, set(0, "id", Some(&uuid(6, 1))));
    assert_broken(&record, [0, 0, 2, 0]);
}

#[test]
fn two_columns_with_ids_of_their_own_must_not_share_one() {
    let public: Rows = |world| with(world, "token", |place, _| uuid(world.seed + 1, 100 + place));
    let model = Model::of_outputs("", &[("orders", "", orders), ("public", "", public)]);
    assert_held(&model.judge(&REORDERS_3));
    let record = model.judge_changed(&ALL, set(1, "token", Some(&uuid(6, 2))));
    assert_wrong(&record, "token for n = 3 has the same id as id in orders");
}

#[test]
fn two_rows_of_a_schedule_must_not_share_a_time() {
    let slots: Rows = |world| {
        with(world, "at", |place, _| (1_798_758_000 + world.seed + 600 * place).to_string())
    };
    let model = Model::new("key = ['n']", slots);
    assert_held(&model.judge(&ALL));
    let record = model.judge_changed(&ALL, set(0, "at", Some("1798758605")));
    assert_wrong(&record, "at for n = 3 is the same as for n = 2");
    let after_ten_minutes = |run: &mut Recorded| {
        run.length_ns = 600_000_000_000;
        set(0, "at", Some("1798758605"))(run);
    };
    assert_held(&model.judge_changed(&ALL, after_ten_minutes));
}

#[test]
fn a_time_with_jitter_is_only_checked_for_being_set() {
    let jittered: Rows =
        |world| with(world, "at", |_, _| (1_798_758_000 + 900 * world.seed.min(1)).to_string());
    let model = Model::new("key = ['n']", jittered);
    assert_held(&model.judge_changed(&ALL, set(0, "at", Some("1798761500"))));
}

#[test]
fn a_time_may_be_a_julian_day() {
    let loans: Rows = |world| {
        with(world, "due", |_, input| format!("{:.8}", 2_461_427.5 + input.at_ms as f64 / 864e5))
    };
    let model = Model::new("key = ['n']", loans);
    assert_held(&model.judge_changed(&ALL, set(0, "due", Some("2461427.501"))));
    let record = model.judge_changed(&ALL, set(0, "due", Some("2461406.501")));
    assert_wrong(&record, "due for n = 3 is 21 days too early");
}

#[test]
fn a_duration_may_grow_to_the_length_of_the_run_but_not_to_the_time_since_1970() {
    let renders: Rows =
        |world| with(world, "seconds", |place, _| format!("0.0{}", 1 + (world.seed + place) % 3));
    let model = Model::new("key = ['n']", renders);
    assert_held(&model.judge_changed(&ALL, set(0, "seconds", Some("130.5"))));
    let record = model.judge_changed(&ALL, set(0, "seconds", Some("1798758001.25")));
    assert_wrong(&record, "seconds for n = 3 is 1798758001, and at most 0.03 without faults");

    let long: Rows =
        |world| with(world, "seconds", |place, _| (90 + world.seed + place).to_string());
    let record = Model::new("", long).judge_changed(&ALL, set(0, "seconds", Some("1798758001")));
    assert_broken(&record, [0, 0, 1, 0]);
}

#[test]
fn a_row_that_points_at_the_one_before_it_depends_on_their_order() {
    let chain: Rows = |world| {
        let mut rows = orders(world);
        for place in 1..rows.len() {
            let previous = rows[place - 1]["id"].clone();
            rows[place].insert("previous".to_string(), previous);
        }
        rows
    };
    assert_inconclusive(&Model::new("", chain).judge(&REORDERS_3), "come in another order");
}

#[test]
fn row_numbers_are_linked_by_their_names() {
    let numbered: Rows = |world| with(world, "id", |place, _| (place + 1).to_string());
    let lines: Rows = |world| {
        let rows = with(world, "order_id", |place, _| (place + 1).to_string());
        let line = |item| {
            rows.iter()
                .map(move |own| own.clone().into_iter().chain(row([("item", item)])).collect())
        };
        line(1).chain(line(2)).collect()
    };
    let model = Model::of_outputs("", &[("lines", "", lines), ("orders", "", numbered)]);
    assert_held(&model.judge(&REORDERS_3));
    assert_broken(&model.judge_changed(&ALL, set(0, "order_id", Some("0"))), [0, 0, 1, 0]);
}

#[test]
fn a_row_number_under_any_name_must_fit_the_ids_of_some_table() {
    let numbered: Rows = |world| with(world, "id", |place, _| (place + 1).to_string());
    let pointing: Rows = |world| with(world, "parent", |place, _| (place + 1).to_string());
    let outputs = [("lines", "", pointing), ("notes", "", numbered), ("orders", "", numbered)];
    let model = Model::of_outputs("", &outputs);
    assert_held(&model.judge_changed(&ALL, set(1, "id", Some("9"))));
    let dangling = model.judge_changed(&ALL, set(0, "parent", Some("9")));
    assert_inconclusive(&dangling, r#"ignore = ["parent"]"#);
}

#[test]
fn a_row_number_may_end_a_text() {
    let tickets: Rows = |world| with(world, "key", |place, _| format!("ticket:{}", place + 1));
    let model = Model::new("key = ['n']", tickets);
    assert_held(&model.judge_changed(&ALL, set(0, "key", Some("ticket:7"))));
    assert_broken(&model.judge_changed(&ALL, set(0, "key", Some("ticket:2"))), [0, 0, 1, 0]);
}

fn list_of(inputs: &[Applied], with_times: bool) -> Row {
    let element = |input: &Applied| {
        let at = if with_times { time(input) } else { "null".to_string() };
        format!(r#"{{"n": {}, "at": {at}}}"#, input.n)
    };
    let elements: Vec<String> = inputs.iter().map(element).collect();
    let cells = [("who", "ann".to_string()), ("items", format!("[{}]", elements.join(", ")))];
    cells.into_iter().map(|(column, text)| (column.to_string(), text)).collect()
}

#[test]
fn the_elements_of_a_list_with_generated_values_are_rows() {
    let cart: Rows = |world| vec![list_of(world.applied, true)];
    for keys in ["", "key = ['who']", "key = ['who']\ncompare = 'last'"] {
        let model = Model::new(keys, cart);
        assert_held(&model.judge(&REORDERS_3));
        assert_broken(&model.judge(&REPEATS_3), [0, 1, 0, 0]);
        assert_eq!(
            model.judge(&LOSES_3).reasons,
            ["1 row of rows was lost: who = ann, items.n = 3"]
        );
    }
}

#[test]
fn batches_are_compared_by_their_elements() {
    let at =
        |times: &[(u64, u64)]| Vec::from_iter(times.iter().map(|&(n, at_ms)| Applied { n, at_ms }));
    let after_outage = at(&[(1, 50), (2, 150), (3, 1_300), (4, 1_300), (5, 1_300), (6, 5_050)]);
    let without_4 = at(&[(1, 50), (2, 150), (3, 1_300), (5, 1_300), (6, 5_050)]);
    let batches: Rows = |world| {
        let together = world.applied.chunk_by(|one, other| one.at_ms == other.at_ms);
        together.map(|batch| list_of(batch, false)).collect()
    };
    assert_held(&Model::new("", batches).judge_timed(&after_outage, |_| {}));
    assert_broken(&Model::new("", batches).judge_timed(&without_4, |_| {}), [1, 0, 0, 0]);

    let only_after_outage: Rows = |world| {
        let together =
            world.applied.chunk_by(|one, other| one.at_ms == 1_300 && other.at_ms == 1_300);
        together.map(|batch| list_of(batch, false)).collect()
    };
    let unexplained = Model::new("", only_after_outage).judge_timed(&after_outage, |_| {});
    assert_inconclusive(&unexplained, "in other lists");
}

#[test]
fn a_sum_of_floats_may_be_added_in_any_order() {
    let sum: Rows = |world| {
        let amounts = [35.25, 71.72, 4.41, 37.92, 3.92, 66.09];
        let total: f64 = world.applied.iter().map(|input| amounts[input.n as usize - 1]).sum();
        vec![Row::from([("total".to_string(), format!("{total:?}"))])]
    };
    let model = Model::new("compare = 'last'\nordered = true", sum);
    assert_held(&model.judge(&[1, 2, 4, 3, 5, 6]));
    assert_wrong(&model.judge(&LOSES_3), "total is 214.9 instead of 219.31 for the last row");
}

#[test]
fn a_number_from_a_sequence_must_not_stay_zero() {
    let receipts: Rows =
        |world| with(world, "receipt", |at, _| (world.first_serial + at).to_string());
    let record = Model::new("", receipts).judge_changed(&ALL, set(0, "receipt", Some("0")));
    assert_wrong(&record, "receipt is 0 instead of set for n = 3");
}

#[test]
fn a_constant_beside_a_generated_value_may_be_the_id_of_a_process() {
    let rows: Rows =
        |world| with(world, "by", |at, _| format!("pid 57: {}", uuid(world.seed + 1, at)));
    let judged = |rest: &str| {
        Model::new("", rows)
            .judge_changed(&ALL, set(0, "by", Some(&format!("{rest}: {}", uuid(9, 9)))))
    };
    assert_inconclusive(&judged("pid 102"), r#"ignore = ["by"]"#);
    assert_broken(&judged("failed"), [0, 0, 1, 0]);
}

#[test]
fn a_column_from_the_inputs_is_no_pointer_whatever_its_name() {
    let orders: Rows = |world| with(world, "id", |place, _| (place + 1).to_string());
    let payments: Rows = |world| {
        let payment =
            |(id, input): (u64, &Applied)| row([("id", id), ("order_id", input.n), ("sum", 5)]);
        (1..).zip(world.applied).map(payment).collect()
    };
    let model = Model::of_outputs("", &[("orders", "", orders), ("payments", "", payments)]);
    assert_broken(&model.judge_changed(&ALL, set(1, "order_id", Some("2"))), [1, 1, 0, 0]);
}

#[test]
fn a_time_may_be_late_by_the_fault_but_not_by_days() {
    let expiry: Rows = |world| {
        with(world, "until", |_, input| {
            (1_798_758_000 + 30 * 86_400 + input.at_ms / 1_000).to_string()
        })
    };
    let judged = |later_s: u64| {
        let until = (1_798_758_000 + 30 * 86_400 + later_s).to_string();
        Model::new("key = ['n']", expiry).judge_changed(&ALL, set(0, "until", Some(&until)))
    };
    assert_held(&judged(900));
    assert_wrong(&judged(30 * 86_400), "until for n = 3 is 30 days too late");
}

#[test]
fn the_totals_of_batches_must_add_up() {
    let payouts: Rows = |world| {
        let together =
            world.applied.chunk_by(|one, other| one.at_ms / 1_000 == other.at_ms / 1_000);
        let payout = |batch: &[Applied]| {
            let total = row([("total", batch.iter().map(|input| input.n).sum())]);
            list_of(batch, false).into_iter().chain(total).collect()
        };
        together.map(payout).collect()
    };
    let model = Model::new("", payouts);
    assert_held(&model.judge(&ALL));
    let record = model.judge_changed(&ALL, |run| {
        run.application.outputs[0].rows[0].insert("total".to_string(), "20".to_string());
    });
    assert_wrong(&record, "$.sum of total is 26 instead of 21 for the output as a whole");
}

#[test]
fn a_resend_does_not_excuse_a_link_that_it_breaks() {
    fn codes(world: &World, keeps_first: bool) -> Vec<Row> {
        let mut rows = with_uuid(world, "code");
        if !keeps_first {
            rows.reverse();
        }
        rows.dedup_by_key(|row| row["n"].clone());
        rows
    }
    let sent: Rows = |world| codes(world, true);
    let stored: Rows = |world| codes(world, false);
    let model = Model::of_outputs("", &[("texts", "", sent), ("users", "", stored)]);
    assert_broken(&model.judge_changed(&REPEATS_3, unknown_once(2)), [0, 0, 1, 0]);
}

#[test]
fn fields_that_are_named_after_ids_are_compared() {
    let carts: Rows = |world| {
        let cart = |(place, input): (u64, &Applied)| {
            (format!("carts.{}.amount", uuid(world.seed + 1, place)), input.n.to_string())
        };
        vec![(0..).zip(world.applied).map(cart).collect()]
    };
    let model = Model::new("", carts);
    assert_held(&model.judge(&REORDERS_3));
    assert_eq!(model.judge(&LOSES_3).status, Status::Broken);
}

/// One row with an object whose keys are ids. Their order differs from seed to seed.
fn carts_by_id(world: &World) -> Vec<Row> {
    let cart = |input: &Applied| {
        let id = uuid(world.seed + 1, input.n * (world.seed % 6 + 1) % 7);
        [("id", id.clone()), ("user", format!("user {}", input.n)), ("sum", input.n.to_string())]
            .map(|(field, text)| (format!("carts.{id}.{field}"), text))
    };
    vec![world.applied.iter().flat_map(cart).collect()]
}

/// Swaps the first two cells of the first row of an output whose names end in this way.
fn swap(ending: &str) -> impl FnOnce(&mut Recorded) {
    move |run| {
        let cells = run.application.outputs[0].rows[0].iter_mut();
        let mut cells = cells.filter(|(column, _)| column.ends_with(ending));
        std::mem::swap(cells.next().unwrap().1, cells.next().unwrap().1);
    }
}

#[test]
fn each_entry_of_an_object_keeps_its_own_values() {
    let model = Model::new("", carts_by_id);
    assert_held(&model.judge(&REORDERS_3));
    assert_broken(&model.judge(&LOSES_3), [1, 0, 0, 0]);
    for field in [".sum", ".id"] {
        assert_eq!(model.judge_changed(&ALL, swap(field)).status, Status::Broken, "{field}");
    }
}

#[test]
fn the_key_of_an_entry_is_linked_to_other_outputs() {
    let orders: Rows = |world| {
        with(world, "cart_id", |_, it| uuid(world.seed + 1, it.n * (world.seed % 6 + 1) % 7))
    };
    let model = Model::of_outputs("", &[("carts", "", carts_by_id), ("orders", "", orders)]);
    assert_held(&model.judge(&REORDERS_3));
    assert_broken(&model.judge_changed(&ALL, set(1, "cart_id", Some(&uuid(9, 9)))), [0, 0, 1, 0]);
}

#[test]
fn a_seeded_entry_is_not_confused_with_generated_ones() {
    let balances: Rows = |world| {
        let mut balances = row([("accounts.1.sum", 110), ("accounts.2.sum", 100)]);
        for input in world.applied {
            let id = world.first_serial + 2 + input.n;
            balances.insert(format!("accounts.{id}.sum"), input.n.to_string());
            balances
                .insert(format!("accounts.{id}.holds.{}", uuid(world.seed + 1, id)), "5".into());
        }
        vec![balances]
    };
    let model = Model::new("", balances);
    assert_held(&model.judge(&ALL));
    let swap_seeded = |run: &mut Recorded| {
        let swapped = row([("accounts.1.sum", 100), ("accounts.2.sum", 110)]);
        run.application.outputs[0].rows[0].extend(swapped);
    };
    assert_eq!(model.judge_changed(&ALL, swap_seeded).status, Status::Broken);
}

#[test]
fn fields_with_random_names_of_an_unknown_form_are_not_left_out() {
    let carts: Rows = |world| {
        let name = if world.first_serial == 1 { "kxq" } else { "zwp" };
        with(world, &format!("carts.{name}"), |_, input| input.n.to_string())
    };
    assert_inconclusive(&Model::new("", carts).judge(&ALL), "has fields with other names");
    assert_held(&Model::new("ignore = ['carts']", carts).judge(&ALL));
}

#[test]
fn a_token_that_no_input_replaces_must_stay() {
    let accounts: Rows = |world| {
        let account = |n: u64| {
            let mut account = row([("n", n), ("orders", world.applied.len() as u64)]);
            account.insert("token".to_string(), uuid(world.seed + 1, n));
            account
        };
        (1..=3).map(account).collect()
    };
    for keys in ["", "guarantee = 'at-most-once'"] {
        let model = Model::new(keys, accounts);
        let record = model.judge_changed(&ALL, set(0, "token", Some(&uuid(9, 9))));
        assert_inconclusive(&record, "token for n = 3, orders = 6 was replaced");
    }
}

#[test]
fn a_hidden_row_of_a_large_table_must_keep_its_token_and_roughly_its_time() {
    fn user(n: u64, token: String, seconds: u64) -> Row {
        let mut user = row([("n", n), ("until", 1_798_758_000 + seconds)]);
        user.insert("token".to_string(), token);
        user
    }
    let users: Rows = |world| {
        let own = |it: &Applied| user(it.n, uuid(world.seed + 1, it.n), it.at_ms / 1_000);
        world.applied.iter().map(own).collect()
    };
    let rewritten = |now: Row| {
        let mut before = user(900, uuid(8, 8), 0);
        before.insert(REMOVED.to_string(), "true".to_string());
        Model::new("", users)
            .judge_changed(&ALL, |run| run.application.outputs[0].rows.extend([now, before]))
    };
    assert_held(&rewritten(user(900, uuid(8, 8), 60)));
    assert_inconclusive(&rewritten(user(900, uuid(9, 9), 0)), "token for n = 900 was replaced");
    let renewed = rewritten(user(900, uuid(8, 8), 30 * 86_400));
    assert_inconclusive(&renewed, "until for n = 900 was replaced");
}

#[test]
fn rows_with_an_empty_list_are_no_batches() {
    let steps: Rows = |world| with(world, "urls", |_, _| "[]".to_string());
    let record = Model::new("", steps).judge_changed(&ALL, set(0, "n", Some("9")));
    assert_broken(&record, [1, 0, 0, 1]);
}

#[test]
fn a_time_that_an_hourly_job_moves_accuses_nobody() {
    fn feeds(world: &World) -> Vec<Row> {
        let next_check_s = if world.length_ms > 3_600_000 { 7_200 } else { 0 };
        with(world, "next_check_at", |_, input| {
            (1_798_758_000 + next_check_s + input.at_ms / 1_000).to_string()
        })
    }
    let record = Model::new("", feeds).judge_changed(&ALL, |run| {
        run.length_ns = 4_000_000 * MS;
        let applied = ALL.map(|n| Applied { n, at_ms: 0 });
        let rows =
            feeds(&World { applied: &applied, seed: 0, first_serial: 1, length_ms: 4_000_000 });
        let log = &mut run.application.outputs[0];
        log.changes.push(Change { at_ns: 3_600_000 * MS, gap_ns: 50 * MS, rows: rows.clone() });
        log.rows = rows;
    });
    assert_inconclusive(&record, "that time also moves in a run without faults");
}
