//! What all operators that wrap another one have in common.

/// Implements the methods of `Operator` that describe it, by asking the field `inner`. Most have a
/// default, so a wrapper that listed them itself could miss one unnoticed.
macro_rules! describe_inner {
    () => {
        describe_inner! {
            wakes_at() -> Option<$crate::protocol::Nanos>;
            entries_held() -> usize;
            is_split_by_key() -> bool;
            needs(received: &$crate::protocol::Positions) -> $crate::protocol::Positions;
            span() -> $crate::operator::Span;
            closes_every() -> Option<$crate::protocol::Nanos>;
            closing_phase() -> $crate::protocol::Nanos;
            has_aggregates() -> bool;
            derives_outputs() -> bool;
            class() -> $crate::operator::OperatorClass;
            fans_out() -> bool;
            digest() -> u64;
        }

        fn state(&mut self) -> Vec<&mut dyn $crate::operator::StatePart> {
            self.inner.state()
        }
    };
    ($($method:ident($($name:ident: $type:ty)?) -> $result:ty;)+) => {
        $(fn $method(&self $(, $name: $type)?) -> $result {
            self.inner.$method($($name)?)
        })+
    };
}

pub(crate) use describe_inner;
