//! Benchmarks: our checker beside porcupine-rs, and the growth of the set and queue checks. The
//! aims are that ours is no slower, and that no check grows much faster than its history. Each
//! figure is printed in the form that `.ci/figures.py` reads.

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "benchmarks need a clock")]

use aftermath_check::{Call, Generator, Model, Operation, Outcome, Value, Verdict};
use aftermath_porcupine_test::random::{Random, Shape, history};
use aftermath_porcupine_test::reference::{self, Converted};
use aftermath_porcupine_test::verdict;
use std::collections::VecDeque;
use std::hint::black_box;
use std::time::Instant;

/// Ten times the operations may take this many times as long. Quadratic growth would give 100.
const MOST_GROWTH: f64 = 30.0;

fn main() {
    let mut random = Random(2);
    let mut many = |count, shape: &dyn Fn(&mut Random) -> Shape| -> Vec<_> {
        (0..count).map(|_| history(shape(&mut random), &mut random)).collect()
    };
    let model = Model::CasRegister;
    let jepsen = Shape {
        model,
        clients: 5,
        operations: 100,
        values: 5,
        unknown_percent: 5,
        buggy_percent: 3,
    };
    let long = Shape {
        operations: 10_000,
        values: 1 << 30,
        unknown_percent: 0,
        buggy_percent: 0,
        ..jepsen
    };
    // Short registers have 5 to 49 operations, and short strings have 5 to 24.
    let small = many(2_000, &|random| Shape::small(model, random));
    let strings = many(2_000, &|random| Shape::small(Model::Kv, random));
    race("2,000 short registers", model, &small, reference::register);
    race("200 registers of 100", model, &many(200, &|_| jepsen), reference::register);
    race("5 registers of 10,000", model, &many(5, &|_| long), reference::register);
    race("2,000 short strings", Model::Kv, &strings, reference::kv);
    growth(Model::Set);
    growth(Model::Queue);
}

/// The best of several rounds, in ms.
fn time<T>(rounds: u32, work: impl Fn() -> T) -> f64 {
    let times = (0..rounds).map(|_| {
        let start = Instant::now();
        black_box(work());
        start.elapsed().as_secs_f64() * 1e3
    });
    times.fold(f64::INFINITY, f64::min)
}

/// Our time includes the witnesses. That of porcupine-rs excludes converting the histories.
fn race<M: porcupine_rs::Model>(
    name: &str,
    model: Model,
    histories: &[Vec<Operation>],
    convert: fn(&[Operation]) -> Converted<M>,
) {
    let converted: Vec<_> = histories.iter().map(|history| convert(history)).collect();
    let valid = || histories.iter().filter(|it| verdict(model, it) == Verdict::Valid).count();
    let linearizable = || converted.iter().filter(|it| it.is_linearizable()).count();
    // They alternate, so that a slow phase of the machine hits both.
    let mut ours = f64::INFINITY;
    let mut theirs = f64::INFINITY;
    for _ in 0..25 {
        ours = ours.min(time(1, valid));
        theirs = theirs.min(time(1, linearizable));
    }
    println!("{name}: aftermath takes {ours:.1} ms, and porcupine-rs {theirs:.1} ms");
    println!("figure: {name} / porcupine = {:.3}; aim <= 1; margin 25%", ours / theirs);
}

fn growth(model: Model) {
    let [small, large] = [100_000, 1_000_000].map(|length| {
        let history = correct(model, length);
        time(2, || assert_eq!(verdict(model, &history), Verdict::Valid))
    });
    let name = model.name();
    let ratio = large / small;
    println!("{name}: {small:.0} ms for 100,000 operations, {large:.0} ms for 1,000,000");
    println!("figure: growth of a {name} = {ratio:.3}; aim <= {MOST_GROWTH}; margin 50%");
}

/// A history of a correct set or queue, with five operations in flight.
fn correct(model: Model, length: u64) -> Vec<Operation> {
    let mut generator = Generator::new(model, 1, true, 1);
    let mut stored = VecDeque::new();
    let mut history = Vec::new();
    for number in 0..length {
        let client = number % 5;
        let is_last = number == length - 1;
        let call = if is_last { Call::new("final", ()) } else { generator.next(client) };
        let result = match call.f.as_str() {
            "has" => Value::Bool(true),
            "dequeue" => stored.pop_front().into(),
            "final" => stored.drain(..).collect(),
            _ => {
                stored.push_back(call.value.clone());
                Value::Null
            }
        };
        let invoked_ns = 10 * number + 100 * u64::from(is_last);
        let completed_ns = invoked_ns + 45;
        let outcome = Outcome::Ok(result);
        let operation = Operation { client, call, invoked_ns, completed_ns, outcome };
        generator.observe(&operation);
        history.push(operation);
    }
    history
}
