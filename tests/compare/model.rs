//! `aftermath compare` counts as a naive model does, for random files with repeated ids and times.

use crate::support::Scratch;
use aftermath_judge::observed::{MEMORY_MIB, Request, compare};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use std::path::Path;

/// Id, value and time.
type Row = (u8, u8, u8);

/// Lost, duplicates, wrong, unexpected, reordered.
fn model(mut expected: Vec<Row>, mut observed: Vec<Row>) -> [usize; 5] {
    expected.sort_by_key(|row| row.2);
    observed.sort_by_key(|row| row.2);
    let mut copies = vec![0; expected.len()];
    let mut places = vec![None; observed.len()];
    // Equal rows are paired first, then those with an equal id.
    for with_value in [true, false] {
        for (copy, place) in observed.iter().zip(&mut places).filter(|(_, place)| place.is_none()) {
            let fits = |nth: &usize| {
                expected[*nth].0 == copy.0 && (!with_value || expected[*nth].1 == copy.1)
            };
            let fitting = || (0..expected.len()).filter(fits);
            *place = fitting().find(|nth| copies[*nth] == 0).or(fitting().next_back());
            place.iter().for_each(|nth| copies[*nth] += 1);
        }
    }
    let is_wrong = |nth: &usize| {
        let mut all = observed.iter().zip(&places);
        all.any(|(copy, place)| *place == Some(*nth) && copy.1 != expected[*nth].1)
    };
    let mut firsts = Vec::new();
    for place in places.iter().flatten() {
        firsts.extend((!firsts.contains(place)).then_some(*place));
    }
    [
        copies.iter().filter(|count| **count == 0).count(),
        copies.iter().map(|count: &usize| count.saturating_sub(1)).sum(),
        (0..expected.len()).filter(is_wrong).count(),
        places.iter().filter(|place| place.is_none()).count(),
        (0..firsts.len())
            .filter(|at| firsts[..*at].iter().any(|earlier| *earlier > firsts[*at]))
            .count(),
    ]
}

fn rows(ids: u8) -> impl Strategy<Value = Vec<Row>> {
    (1..5u8).prop_flat_map(move |times| vec((0..ids, 0..3u8, 0..times), 1..14))
}

proptest! {
    #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::with_cases(1_000) })]

    #[test]
    #[ignore = "gate"]
    fn counts_and_listed_differences_equal_the_model(
        expected in rows(6), observed in rows(7), has_long_times: bool,
    ) {
        let scratch = Scratch::new("compare-model");
        let zeros = if has_long_times { "0".repeat(24) } else { String::new() };
        let csv = |(id, value, time): &Row| format!("{id},{value}.0,{time}{zeros}\n");
        let json = |(id, value, time): &Row| {
            format!("{{\"id\":{id},\"value\":{value},\"time\":\"2026-01-01 00:00:0{time}\"}}\n")
        };
        let due = scratch.write("due", format!("id,value,time\n{}", String::from_iter(expected.iter().map(csv))));
        let came = scratch.write("came", String::from_iter(observed.iter().map(json)));
        let request = Request {
            ignore: &[],
            expected: Path::new(&due),
            observed: Path::new(&came),
            id: &["id".to_string()],
            value: &[],
            time: None,
            headers: [&[], &[]],
            quotes: [None; 2],
memory_mib: MEMORY_MIB,
        };
        let all = compare(&request, None).unwrap();
        let counts = all.record.counts;
        let counts = [counts.lost, counts.duplicates, counts.wrong, counts.unexpected, counts.reordered];
        let model = model(expected, observed);
        prop_assert_eq!(counts.map(|count| count as usize), model);
        let mut listed = [0; 5];
        all.differences(&mut |difference| {
            let kinds = ["lost", "duplicate", "wrong-value", "unexpected", "reordered"];
            let kind = kinds.iter().position(|kind| *kind == difference.what).unwrap();
            listed[kind] += difference.line.split(' ').count() - usize::from(kind == 1);
            Ok(())
        })
        .unwrap();
        prop_assert_eq!(listed, model);
    }
}
