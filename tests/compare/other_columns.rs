//! A comparison does not pass while a column differs that is neither compared nor ignored.

use super::compare;
use crate::support::{Scratch, aftermath};

const EXPECTED: &str = "id,amount,offset\n1,5,70\n2,8,71\n";

#[track_caller]
fn assert_exits(expected: &str, observed: &str, options: &str, code: i32) -> String {
    let options = format!("--guarantee exactly-once {options}");
    compare(expected, observed, &Vec::from_iter(options.split_whitespace())).exits(code).unwrapped()
}

#[test]
fn a_column_that_differs_must_be_compared_or_ignored() {
    let observed = "id,amount,offset\n1,5.0,80\n2,9,81\n";
    let told = assert_exits(EXPECTED, observed, "", 3);
    assert!(told.contains("the columns `amount`, `offset` differ"), "{told}");
    assert_exits(EXPECTED, observed, "--ignore offset", 3);
    assert_exits(EXPECTED, observed, "--value amount", 1);
    assert_exits(EXPECTED, observed, "--ignore amount,offset", 0);
    assert_exits(EXPECTED, observed, "--ignore *", 0);
    let unclaimed = compare(EXPECTED, observed, &[]).exits(3).unwrapped();
    assert!(unclaimed.contains("inconclusive: the columns `amount`, `offset`"), "{unclaimed}");
    assert!(!unclaimed.contains("exactly once"), "{unclaimed}");
    assert_exits(EXPECTED, EXPECTED, "", 0);
}

#[test]
fn naming_one_value_does_not_hide_the_other_columns() {
    let observed = "id,amount,offset\n1,5,80\n2,8,81\n";
    let told = assert_exits(EXPECTED, observed, "--value amount", 3);
    assert!(told.contains("the column `offset` differs"), "{told}");
    assert_exits(EXPECTED, observed, "--value amount --ignore offset", 0);
}

#[test]
fn the_default_value_can_be_ignored_by_name_only() {
    let (expected, observed) = ("id,value\n1,5\n", "id,value\n1,6\n");
    assert_exits(expected, observed, "--ignore *", 1);
    let told = assert_exits(expected, observed, "--ignore value", 0);
    assert!(told.contains("held for the ids only"), "{told}");
}

#[test]
fn a_column_that_is_missing_differs_and_an_added_one_does_not() {
    assert_exits(EXPECTED, "id,offset\n1,70\n2,71\n", "", 3);
    assert_exits(EXPECTED, "ID,AMOUNT,OFFSET,PARTITION\n1,5,70,0\n2,8,71,3\n", "", 0);
}

#[test]
fn a_key_that_only_a_late_row_has_is_not_overlooked() {
    let rows = String::from_iter((0..5_000).map(|id| format!("{{\"id\":{id}}}\n")));
    let [expected, observed] = [7, 9].map(|it| format!("{rows}{{\"id\":5000,\"refund\":{it}}}\n"));
    let told = assert_exits(&expected, &observed, "", 3);
    assert!(told.contains("the column `refund` was not checked"), "{told}");
    assert_exits(&expected, &observed, "--value refund", 1);
    assert_exits(&expected, &observed, "--ignore refund", 0);
}

#[test]
fn a_second_column_with_the_same_name_is_not_overlooked() {
    let (expected, observed) = ("id,name,name\n1,a,b\n", "id,name,name\n1,a,c\n");
    let told = assert_exits(expected, observed, "", 3);
    assert!(told.contains("the column `name` was not checked"), "{told}");
    assert_exits(expected, observed, "--ignore name", 0);
    assert_exits("id,name\n1,a\n", observed, "", 3);
}

#[test]
fn a_point_that_may_separate_thousands_is_not_read_as_a_decimal_sign() {
    assert_exits("id;amount\n1;1\n", "id;amount\n1;1.000\n", "", 3);
    assert_exits("id;amount\n1;1.000\n", "id;amount\n1;1.000\n", "", 0);
}

/// The spellings of numbers below a million, given in thousandths, as programs write them between
/// semicolons.
const SPELLINGS: [fn(u32) -> String; 5] = [
    |it| (f64::from(it) / 1e3).to_string(),
    |it| format!("{:+.3}", f64::from(it) / 1e3),
    |it| (f64::from(it) / 1e3).to_string().replace('.', ","),
    |it| grouped(it, '.', ","),
    |it| grouped(it, ',', "."),
];

fn grouped(thousandths: u32, between_groups: char, decimal_sign: &str) -> String {
    let mut text = (f64::from(thousandths) / 1e3).to_string().replace('.', decimal_sign);
    if thousandths >= 1_000_000 {
        text.insert(1, between_groups);
    }
    text
}

#[test]
fn no_spelling_makes_a_number_equal_a_thousand_times_itself() {
    for (nth, spell) in SPELLINGS.into_iter().enumerate() {
        for (small, large) in [(1_000, 1_000_000), (1_125, 1_125_000)] {
            let file = |number| {
                format!("id;amount;version\n1;{};2.5\n2;{};3\n", spell(number), spell(500))
            };
            let plain =
                |number| format!("id,amount,version\n1,{},2.5\n2,0.5,3\n", SPELLINGS[0](number));
            for options in [&["--value", "amount,version"][..], &[]] {
                for (expected, observed) in
                    [(plain(small), file(large)), (plain(large), file(small))]
                {
                    assert_ne!(compare(&expected, &observed, options).code, Some(0), "{observed}");
                }
                // The first three have no separators of thousands.
                if nth < 3 {
                    compare(&plain(small), &file(small), options).exits(0);
                }
            }
        }
    }
}

#[test]
fn a_repeated_id_leaves_the_same_doubt_about_a_point() {
    let expected = "id;amount\n1;1.000\n1;7\n";
    assert_exits(expected, "id;amount\n1;7\n1;1.000\n", "", 0);
    let told = assert_exits(expected, "id;amount\n1;7\n1;1\n", "", 3);
    assert!(told.contains("the column `amount` was not checked"), "{told}");
}

#[test]
fn letters_that_are_not_utf8_do_not_count_as_equal() {
    let scratch = Scratch::new("compare-other-encoding");
    let expected = scratch.write("expected", b"id,name\n1,M\xfcller\n");
    let observed = scratch.write("observed", b"id,name\n1,M\xf6ller\n");
    let out = scratch.at("out");
    let compare = ["compare", &expected, &observed, "--out", &out];
    aftermath(&compare).exits(2).complains("column `name`: the text is not UTF-8");
    aftermath(&[&compare[..], &["--ignore=name"]].concat()).exits(0);
    // Nobody has asked for the column `time`, so it need not be readable.
    let dated = scratch.write("dated", b"id,time\n1,3. M\xe4rz\n");
    aftermath(&["compare", &dated, &dated, "--out", &out]).exits(0);
}
