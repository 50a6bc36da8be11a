//! Hopping and session windows give the results of a naive implementation of Flink's rules, with
//! any number of channels and watermarks, and across a failover.

use aftermath_systems::operator::{InputChannel, Operator, Outputs};
use aftermath_systems::operators::{HoppingWindow, SessionWindow};
use aftermath_systems::protocol::{
    DeliveryId, Field, Payload, Position, Positions, SemanticId, StreamId, Tuple,
};
use proptest::prelude::*;
use std::collections::BTreeMap;

const STREAMS: [StreamId; 3] = [StreamId(0), StreamId(1), StreamId(2)];

/// The count and the sum of each result, by its key and index.
type Results = BTreeMap<(u32, u64), [i64; 2]>;

#[derive(Clone, Copy, Debug)]
enum Kind {
    Hopping { size: u64, hop: u64 },
    Session { gap: u64 },
}

/// The inputs of a window in the order of their arrival. Each channel is in event-time order.
#[derive(Clone, Debug)]
struct Arrivals {
    channels: usize,
    inputs: Vec<Tuple>,
}

fn kinds() -> impl Strategy<Value = Kind> {
    prop_oneof![
        (1..20u64, 1..12u64).prop_map(|(size, hop)| Kind::Hopping { size, hop }),
        (1..12u64).prop_map(|gap| Kind::Session { gap }),
    ]
}

fn arrivals() -> impl Strategy<Value = Arrivals> {
    let pair = (0..3u32, 1..100i64).prop_map(|(key, value)| Payload::Pair { key, value });
    let payload = prop::option::weighted(0.8, pair);
    let pause = prop_oneof![9 => 0..6u64, 1 => 6..50u64];
    let steps = prop::collection::vec((0..6usize, pause, payload), 0..60);
    (1..=STREAMS.len(), steps).prop_map(|(channels, steps)| {
        let mut times = [0; STREAMS.len()];
        let mut inputs = Vec::new();
        for (sequence, (channel, pause, payload)) in (0..).zip(steps) {
            let channel = channel % channels;
            times[channel] += pause;
            inputs.push(Tuple {
                id: DeliveryId { stream: STREAMS[channel], position: Position::of(sequence) },
                semantic: SemanticId::default(),
                scheduled: times[channel],
                payload: payload.unwrap_or(Payload::Watermark),
            });
        }
        Arrivals { channels, inputs }
    })
}

/// Assigns each pair to its windows as `SlidingEventTimeWindows.assignWindows` does.
fn hopping(inputs: &[Tuple], size: i64, hop: i64) -> Results {
    let mut results = Results::new();
    for input in inputs {
        let Payload::Pair { key, value } = input.payload else { continue };
        let time = input.scheduled as i64;
        let mut start = time - time % hop;
        while start > time - size {
            let earlier_windows = (1..).take_while(|hops| start - hops * hop + size > 0).count();
            let [count, sum] = results.entry((key, earlier_windows as u64)).or_default();
            *count += 1;
            *sum += value;
            start -= hop;
        }
    }
    results
}

/// A window of `EventTimeSessionWindows`, with its content.
struct Session {
    key: u32,
    start: u64,
    end: u64,
    count: i64,
    sum: i64,
}

/// Gives each pair a window of one gap, and merges the windows of a key that overlap or touch.
fn sessions(inputs: &[Tuple], gap: u64) -> Results {
    let mut sessions: Vec<Session> = Vec::new();
    for input in inputs {
        let Payload::Pair { key, value } = input.payload else { continue };
        let start = input.scheduled;
        let mut new = Session { key, start, end: start + gap, count: 1, sum: value };
        while let Some(place) = sessions
            .iter()
            .position(|old| old.key == key && old.start <= new.end && old.end >= new.start)
        {
            let old = sessions.remove(place);
            new.start = new.start.min(old.start);
            new.end = new.end.max(old.end);
            new.count += old.count;
            new.sum += old.sum;
        }
        sessions.push(new);
    }
    sessions.iter().map(|all| ((all.key, all.end - gap), [all.count, all.sum])).collect()
}

fn naive(kind: Kind, inputs: &[Tuple]) -> Results {
    match kind {
        Kind::Hopping { size, hop } => hopping(inputs, size as i64, hop as i64),
        Kind::Session { gap } => sessions(inputs, gap),
    }
}

fn empty(kind: Kind, channels: usize) -> Box<dyn Operator> {
    let mut operator: Box<dyn Operator> = match kind {
        Kind::Hopping { size, hop } => Box::new(HoppingWindow::new(size, hop)),
        Kind::Session { gap } => Box::new(SessionWindow::new(gap)),
    };
    let channels = STREAMS[..channels].chunks(1).map(|streams| InputChannel {
        stable_streams: &[],
        input: 0,
        streams,
    });
    operator.connect_channels(&channels.collect::<Vec<_>>());
    operator
}

fn feed(operator: &mut dyn Operator, inputs: &[Tuple], out: &mut Outputs) {
    for input in inputs {
        if input.payload.is_watermark() {
            operator.watermark(0, input, out);
        } else {
            operator.apply(0, input, out);
        }
    }
}

/// The results among some outputs, each of which must come only once.
fn results(out: &Outputs) -> Results {
    let mut results = Results::new();
    for output in &out.list {
        if let Payload::Record(fields) = &output.payload
            && let [Field::Integer(count), Field::Integer(sum)] = fields[..]
        {
            let id = (output.semantic.key, output.semantic.index);
            assert!(results.insert(id, [count, sum]).is_none(), "{id:?} came twice");
        }
    }
    results
}

proptest! {
    #[test]
    fn a_standby_that_gets_deltas_completes_the_naive_results(
        kind in kinds(),
        Arrivals { channels, inputs } in arrivals(),
        crash in 0..70usize,
        cut_every in 1..10usize,
    ) {
        let (before, after) = inputs.split_at(crash.min(inputs.len()));
        let mut primary = empty(kind, channels);
        let mut standby = empty(kind, channels);
        let mut out = Outputs::default();
        for batch in before.chunks(cut_every) {
            feed(primary.as_mut(), batch, &mut out);
            standby.apply_delta(&primary.delta());
            prop_assert_eq!(standby.digest(), primary.digest());
        }
        feed(standby.as_mut(), after, &mut out);
        standby.end(&mut out);
        prop_assert_eq!(results(&out), naive(kind, &inputs));
        prop_assert_eq!(standby.entries_held(), 0);
    }

    #[test]
    fn a_spare_that_gets_the_needed_inputs_completes_the_naive_results(
        kind in kinds(),
        Arrivals { channels, inputs } in arrivals(),
        crash in 0..70usize,
    ) {
        let (before, after) = inputs.split_at(crash.min(inputs.len()));
        let mut primary = empty(kind, channels);
        let mut out = Outputs::default();
        feed(primary.as_mut(), before, &mut out);
        let received: Positions =
            before.iter().map(|input| (input.id.stream, input.id.position.next())).collect();
        let needs = primary.needs(&received);
        let mut replayed = before.to_vec();
        replayed.retain(|input| !needs.covers(input.id.stream, input.id.position));
        let mut spare = empty(kind, channels);
        let mut repeated = Outputs::default();
        feed(spare.as_mut(), &replayed, &mut repeated);
        let known = results(&out);
        prop_assert!(results(&repeated).keys().all(|id| known.contains_key(id)));
        feed(spare.as_mut(), after, &mut out);
        spare.end(&mut out);
        prop_assert_eq!(results(&out), naive(kind, &inputs));
    }
}
