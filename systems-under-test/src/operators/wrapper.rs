//! What all operators that wrap another one have in common.

/// Implements these methods of `Operator` by asking the field `inner`.
macro_rules! ask_inner {
    ($($method:ident($($name:ident: $type:ty)?) -> $result:ty;)+) => {
        $(fn $method(&self $(, $name: $type)?) -> $result {
            self.inner.$method($($name)?)
        })+
    };
}

/// Implements the methods of `Operator` that describe it, by asking the field `inner`. Most have a
/// default, so a wrapper that listed them itself could miss one unnoticed.
macro_rules! describe_inner {
    () => {
        $crate::operators::wrapper::ask_inner! {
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

        fn forget_watermark(&mut self) {
            self.inner.forget_watermark();
        }
    };
}

pub(crate) use {ask_inner, describe_inner};
