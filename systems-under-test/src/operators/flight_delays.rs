//! Flights and their delays per airport of departure.

use super::flight::Flight;
use super::keyed::{Keyed, Value};
use super::running::plus;
use crate::operator::{Aggregate, Operator, OperatorClass, Outputs, StatePart, mix};
use crate::protocol::{Field, Nanos, Payload, SemanticId, Tuple};
use serde::{Deserialize, Serialize};

/// Minutes in seven days.
const WEEK_MINUTES: i64 = 7 * 24 * 60;

/// The delays of one origin in the open week. A mean is stored as sum and count, without floats.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Week {
    count: i64,
    sum: i64,
    max: i64,
}

impl Week {
    fn with(old: Option<Week>, delay: i64) -> Week {
        match old {
            Some(week) => {
                Week { count: week.count + 1, sum: week.sum + delay, max: week.max.max(delay) }
            }
            None => Week { count: 1, sum: delay, max: delay },
        }
    }

    fn record(self) -> Payload {
        Payload::Record([self.count, self.sum, self.max].map(Field::Integer).into())
    }

    fn of_record(record: &Payload) -> Option<Week> {
        Some(Week { count: record.integer(0)?, sum: record.integer(1)?, max: record.integer(2)? })
    }
}

impl Value for Week {
    fn mix_into(self, hash: u64) -> u64 {
        mix(mix(mix(hash, self.count as u64), self.sum as u64), self.max as u64)
    }
}

/// Answers each flight with the running total of its origin; and at the end of each week with
/// (count, sum of delays, largest delay) of every origin, in the order of origins.
///
/// A week closes at the first row of a later week that reaches this instance, and at the end of the
/// stream. That row counts in the closed week only, and the next week starts empty. Real windowing
/// operators have such triggers, too. Which row closes a week depends on the rows that reach the
/// instance, so a lost row may change another window than its own.
#[derive(Clone, Debug, Default)]
pub struct FlightDelays {
    totals: Keyed<i64>,
    weeks: Keyed<Week>,
    /// Which week is open, counted from 1970-01-01.
    open: Option<i64>,
}

impl FlightDelays {
    /// The semantic kind of a running total; its index is that of the row that it answers.
    pub const RUNNING_TOTAL: u16 = 1;
    /// The semantic kind of a closed week of an origin; its index is the week since 1970-01-01.
    pub const CLOSED_WEEK: u16 = 2;

    fn close(&mut self, index: i64, out: &mut Outputs) {
        for (key, week) in self.weeks.drain() {
            let semantic = SemanticId { kind: Self::CLOSED_WEEK, key, index: index as u64 };
            out.emit(semantic, week.record());
            out.reported(Aggregate::window(key));
        }
    }
}

impl Operator for FlightDelays {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        let Some(flight) = Flight::read(&input.payload) else { return };
        let key = flight.origin.0;
        let value = self.totals.update(key, |old| old.unwrap_or(0) + 1);
        let semantic = SemanticId { kind: Self::RUNNING_TOTAL, key, index: input.semantic.index };
        out.added(Aggregate::total(key), input, |total| plus(total, key, 1));
        out.emit(semantic, Payload::Pair { key, value });
        out.reported(Aggregate::total(key));

        let week = flight.minute.div_euclid(WEEK_MINUTES);
        let open = *self.open.get_or_insert(week);
        self.weeks.update(key, |old| Week::with(old, flight.delay));
        out.added(Aggregate::window(key), input, |old| {
            Week::with(old.and_then(Week::of_record), flight.delay).record()
        });
        if week > open {
            self.close(open, out);
            self.open = Some(week);
        }
    }

    fn end(&mut self, out: &mut Outputs) {
        if let Some(open) = self.open.take() {
            self.close(open, out);
        }
    }

    fn entries_held(&self) -> usize {
        self.totals.len() + self.weeks.len()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.open, &mut self.totals, &mut self.weeks]
    }

    fn has_aggregates(&self) -> bool {
        true
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Deterministic
    }

    fn fans_out(&self) -> bool {
        true
    }

    fn digest(&self) -> u64 {
        let open = self.open.map_or(0, |index| mix(u64::MAX, index as u64));
        mix(mix(self.totals.digest(), self.weeks.digest()), open)
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::emitted;
    use super::*;
    use crate::protocol::{DeliveryId, Position, StreamId, Symbol};

    const DTW: u32 = 4;
    const HNL: u32 = 7;

    /// Day 0 is 2001-01-04, the first day of week 1618.
    fn row(number: u64, day: i64, origin: u32, delay: i64) -> Tuple {
        let fields = [
            Field::Integer((11_326 + day) * 24 * 60 + 47),
            Field::Text(Symbol(origin)),
            Field::Text(Symbol(0)),
            Field::Integer(1_750),
            Field::Integer(delay),
        ];
        Tuple {
            id: DeliveryId { stream: StreamId(0), position: Position::of(number) },
            semantic: SemanticId { kind: 0, key: 0, index: number },
            scheduled: number,
            payload: Payload::Record(fields.into()),
        }
    }

    fn total(row: u64, key: u32, value: i64) -> (SemanticId, Payload) {
        (
            SemanticId { kind: FlightDelays::RUNNING_TOTAL, key, index: row },
            Payload::Pair { key, value },
        )
    }

    fn week(index: u64, key: u32, numbers: [i64; 3]) -> (SemanticId, Payload) {
        let fields = numbers.map(Field::Integer);
        (SemanticId { kind: FlightDelays::CLOSED_WEEK, key, index }, Payload::Record(fields.into()))
    }

    #[test]
    fn the_row_that_closes_a_week_counts_in_it_and_only_in_it() {
        let mut operator = FlightDelays::default();
        let mut put_out = |row: Tuple| {
            let mut out = Outputs::default();
            operator.apply(row.scheduled, &row, &mut out);
            emitted(out)
        };
        assert_eq!(put_out(row(0, 0, HNL, 10)), [total(0, HNL, 1)]);
        assert_eq!(put_out(row(1, 6, HNL, -3)), [total(1, HNL, 2)]);
        // Day 7 is the first of the next week: its total first, then the windows by origin; DTW
        // has one although none of its rows lies in the week.
        assert_eq!(
            put_out(row(2, 7, DTW, 66)),
            [total(2, DTW, 1), week(1618, DTW, [1, 66, 66]), week(1618, HNL, [2, 7, 10])]
        );
        assert_eq!(put_out(row(3, 8, DTW, -5)), [total(3, DTW, 2)]);
        // Three weeks on: nothing is put out about the weeks without rows.
        assert_eq!(
            put_out(row(4, 29, HNL, -8)),
            [total(4, HNL, 3), week(1619, DTW, [1, -5, -5]), week(1619, HNL, [1, -8, -8])]
        );
        let mut out = Outputs::default();
        operator.end(&mut out);
        assert_eq!(emitted(out), [], "the last row closed a week and opened an empty one");
    }

    #[test]
    fn the_end_closes_the_open_week() {
        let mut operator = FlightDelays::default();
        let mut out = Outputs::default();
        operator.apply(0, &row(0, 3, DTW, -20), &mut out);
        operator.end(&mut out);
        assert_eq!(emitted(out), [total(0, DTW, 1), week(1618, DTW, [1, -20, -20])]);
    }

    #[test]
    fn the_digest_tells_totals_and_the_open_week_apart() {
        let digest = |days: &[(i64, u32)]| {
            let mut operator = FlightDelays::default();
            for (day, origin) in days {
                operator.apply(0, &row(0, *day, *origin, 0), &mut Outputs::default());
            }
            operator.digest()
        };
        let states = [
            digest(&[]),
            digest(&[(0, DTW), (7, DTW)]),
            // Another total behind the same empty week.
            digest(&[(0, DTW), (1, DTW), (7, DTW)]),
            digest(&[(0, HNL), (7, DTW)]),
            // The same totals before another empty week.
            digest(&[(0, DTW), (14, DTW)]),
        ];
        for (index, state) in states.iter().enumerate() {
            assert!(!states[..index].contains(state), "state {index}");
        }
        assert_eq!(states[3], digest(&[(0, DTW), (7, HNL)]), "the path is forgotten");
    }
}
