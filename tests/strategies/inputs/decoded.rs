//! Random jobs whose sums show their inputs. The nth input of a key has the value 16ⁿ, so the nth
//! hexadecimal digit of a sum says how often it counts. The judge must agree with these digits.

use super::missing_and_repeated;
use crate::support::effort::seed_range;
use crate::support::{Scratch, judge_logs, parse, reference_of, run_one};
use aftermath_core::seed::{Draw, Seed};
use aftermath_judge::outputs::Delivery;
use aftermath_record::record::{Claimed, Status};
use aftermath_systems::protocol::Payload;
use std::collections::{BTreeMap, BTreeSet};

const KEYS: u32 = 30;
const INPUTS_PER_KEY: u32 = 10;

fn pick<'a>(draw: &mut Draw, values: &[&'a str]) -> &'a str {
    values[draw.below(values.len() as u64) as usize]
}

/// A job of 600 ms, whose faults leave each key an input after the recovery.
fn job(draw: &mut Draw, input: &str) -> String {
    let operator = pick(
        draw,
        &[
            "'sum'",
            "'sum'",
            "'tumbling-window', window = '130ms'",
            "'session-window', gap = '70ms'",
            "'timeout-window', window = '90ms'",
        ],
    );
    let strategy = pick(
        draw,
        &[
            "'amnesia'",
            "'upstream-backup'",
            "'passive-standby'",
            "'active-standby'",
            "'checkpoint-rollback'",
        ],
    );
    let has_bug = strategy == "'passive-standby'" && operator == "'sum'" && draw.below(2) == 0;
    let plant = if has_bug { "plant = 'delta-skipped'" } else { "" };
    let commits = strategy == "'checkpoint-rollback'" && draw.below(2) == 0;
    let sink = if commits { "transactional" } else { "append" };
    let dedup = pick(draw, &["off", "off", "receiver"]);
    let instances = 1 + draw.below(2);
    let fault = pick(draw, &["machine-loss", "process-crash", "power-loss"]);
    let node = pick(draw, &["total", "total", "relay"]);
    let failed_at = 100 + draw.below(200);
    let probability = pick(draw, &["1%", "5%", "30%"]);
    let redelivered_at = 20 + draw.below(300);
    format!(
        "strategies = [{strategy}]
        {plant}
        protection.dedup = '{dedup}'
        sink = {{ kind = '{sink}', reads = 'every-write' }}
        input = {{ recorded = '{input}', key = 'key', value = 'value', rate_per_s = 500 }}
        timing = {{ heartbeat = '5ms', misses = 3, redirect = '3ms', interval = '40ms' }}
        storage.latency = '2ms'
        [pipeline]
        parallelism.total = {instances}
        operators.in = {{ kind = 'source' }}
        operators.relay = {{ kind = 'union', from = 'in' }}
        operators.total = {{ from = 'relay', kind = {operator} }}
        operators.out = {{ kind = 'sink', from = 'total' }}
        [[fault]]
        {fault} = {{ node = '{node}' }}
        at = '{failed_at}ms'
        for = '60ms'
        [[fault]]
        redelivery = {{ from = 'relay', to = 'total', probability = '{probability}', within = '20ms' }}
        at = '{redelivered_at}ms'
        for = '80ms'"
    )
}

/// The numbers of missing and repeated inputs, as a reader of the outputs works them out.
fn decode(outputs: &[Delivery], has_stable_ids: bool) -> (u64, u64) {
    let digit = |sum: i64, nth: u32| (sum >> (4 * nth)) & 15;
    let mut sums = BTreeMap::new();
    let mut seen = BTreeSet::new();
    let mut repeated = BTreeSet::new();
    for output in outputs {
        let (key, sum) = match &output.payload {
            Payload::Pair { key, value } => (*key, *value),
            window if has_stable_ids && !seen.insert((output.semantic, window)) => continue,
            window => {
                let key = output.semantic.key;
                (key, sums.get(&key).unwrap_or(&0) + window.integer(1).expect("a window has a sum"))
            }
        };
        sums.insert(key, sum);
        repeated
            .extend((0..INPUTS_PER_KEY).filter(|nth| digit(sum, *nth) > 1).map(|nth| (key, nth)));
    }
    let counted =
        sums.values().flat_map(|sum| (0..INPUTS_PER_KEY).filter(|nth| digit(*sum, *nth) > 0));
    (u64::from(KEYS * INPUTS_PER_KEY) - counted.count() as u64, repeated.len() as u64)
}

#[test]
#[ignore = "gate"]
fn the_judge_agrees_with_the_digits_of_the_visible_sums() {
    let scratch = Scratch::new("decoded-inputs");
    let mut rows = "key,value\n".to_string();
    for number in 0..KEYS * INPUTS_PER_KEY {
        rows += &format!("k{},{}\n", number % KEYS, 16_i64.pow(number / KEYS));
    }
    let input = scratch.write("inputs.csv", rows);
    let mut outcomes = BTreeMap::new();
    for seed in seed_range(300) {
        let text = job(&mut Seed(seed).stream("job"), &input);
        let scenario = parse(&text, "decoded.toml");
        let case = &scenario.cases[0];
        let run = run_one(&case.config, seed, false);
        let record =
            judge_logs(&scenario, case, seed, &run, &reference_of(&case.config, seed, false));
        let (missing, repeated) = decode(&run.deliveries, !text.contains("timeout-window"));
        let context = format!("seed {seed}: {:?}\n{text}", record.reasons);
        if let Claimed::Guarantee(claim) = record.claimed
            && ((missing > 0 && !claim.gap) || (repeated > 0 && !claim.duplicates))
        {
            assert_eq!(record.status, Status::Broken, "{context}");
        }
        assert!(record.status != Status::Broken || record.run.planted.is_some(), "{context}");
        assert_eq!(missing_and_repeated(&record), (missing, repeated), "{context}");
        *outcomes.entry((missing > 0, repeated > 0)).or_insert(0) += 1;
    }
    println!("runs by whether inputs are missing and repeated: {outcomes:?}");
    assert_eq!(outcomes.len(), 4, "{outcomes:?}");
}
