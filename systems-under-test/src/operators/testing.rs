//! Inputs and outputs of unit tests.

use crate::nexmark::Event;
use crate::operator::{Operator, Outputs};
use crate::protocol::{DeliveryId, Field, Nanos, Payload, Position, SemanticId, StreamId, Tuple};

/// A pair as a source emits it.
pub(super) fn pair(stream: u16, sequence: u64, scheduled: Nanos, key: u32, value: i64) -> Tuple {
    Tuple {
        id: DeliveryId { stream: StreamId(stream), position: Position::of(sequence) },
        semantic: SemanticId { kind: 0, key: 0, index: sequence },
        scheduled,
        payload: Payload::Pair { key, value },
    }
}

/// The emitted outputs as the judge compares them.
pub(super) fn emitted(out: Outputs) -> Vec<(SemanticId, Payload)> {
    out.list.into_iter().map(|output| (output.semantic, output.payload)).collect()
}

/// A watermark as a source emits it.
pub(super) fn watermark(stream: u16, sequence: u64, scheduled: Nanos) -> Tuple {
    Tuple { payload: Payload::Watermark, ..pair(stream, sequence, scheduled, 0, 0) }
}

/// The outputs of an operator for one pair or watermark, without the watermarks that it passes on.
pub(super) fn results_of(operator: &mut dyn Operator, input: &Tuple) -> Vec<(SemanticId, Payload)> {
    let mut out = Outputs::default();
    if input.payload.is_watermark() {
        operator.watermark(input.scheduled, input, &mut out);
    } else {
        operator.apply(input.scheduled, input, &mut out);
    }
    out.list.retain(|output| !output.payload.is_watermark());
    emitted(out)
}

/// The result of one key in the window with this index.
pub(super) fn closed(index: u64, key: u32, count: i64, sum: i64) -> (SemanticId, Payload) {
    let fields = [Field::Integer(count), Field::Integer(sum)];
    (SemanticId { kind: 1, key, index }, Payload::Record(fields.into()))
}

/// An event of the auction site.
pub(super) fn event(stream: u16, sequence: u64, scheduled: Nanos, event: Event) -> Tuple {
    Tuple { payload: event.payload(), ..pair(stream, sequence, scheduled, 0, 0) }
}
