//! The table of all excuses. Each can hide a bug, so each has a scenario in
//! `tests/strategies/excuses/`, with a run that needs it and one just outside it that breaks.

/// Declares [`Excuse`] from one row for each excuse: variant, name, file and what it covers.
macro_rules! excuses {
    ($($variant:ident $name:literal $file:literal $covers:literal)*) => {
        /// A rule under which a run may fall short of exactly once and is not broken.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Excuse {
            $(#[doc = $covers] $variant,)*
        }

        impl Excuse {
            pub const ALL: &[Excuse] = &[$(Excuse::$variant,)*];

            /// Its name in records and on the terminal.
            pub fn name(self) -> &'static str {
                match self {
                    $(Excuse::$variant => $name,)*
                }
            }

            /// The file of its rule, in this folder.
            pub fn file(self) -> &'static str {
                match self {
                    $(Excuse::$variant => $file,)*
                }
            }
        }
    };
}

excuses! {
    Failover "failover" "failover.rs"
        "What the strategy claims for a lost leader, at the sinks behind it."
    Rollback "rollback" "failover.rs"
        "The same for a further take-over in the outage, such as a failback or a rollback."
    FailedCheckpoints "failed-checkpoints" "failover.rs"
        "The same for the restart of a region whose checkpoints have failed too often."
    MissedInputs "missed-inputs" "failover.rs"
        "Outputs of inputs that a successor requests and a source cannot send again."
    ResentInputs "resent-inputs" "failover.rs"
        "Without deduplication, the keys of inputs that were queued when their source restarted."
    InterruptedReplay "interrupted-replay" "failover.rs"
        "Table rows that stay old because a failover cuts repeated inputs short."
    DelayedByFailover "delayed-by-failover" "failover.rs"
        "The sinks behind an operator that depends on arrival times, after a failover upstream."
    DelayedByFault "delayed-by-fault" "arrival.rs"
        "The sinks behind such an operator, after a fault that delays its inputs."
    BackPressure "back-pressure" "back_pressure.rs"
        "The sinks behind such an operator, if credits carry a fault to it."
    OutputBuffer "output-buffer" "back_pressure.rs"
        "The sinks behind such an operator, if an output buffer carries a fault to it."
    Redelivery "redelivery" "redelivered.rs"
        "Duplicates and their effects, if the receiver of redelivered tuples remembers no positions."
    RedeliveredRows "redelivered-rows" "redelivered.rs"
        "Table rows that such tuples replace by older ones."
    SkippedInputs "skipped-inputs" "intake.rs"
        "The overtaken inputs that a source drops, because it deduplicates by position."
    RepeatedInputs "repeated-inputs" "intake.rs"
        "The redelivered inputs that a source does not recognise."
    LateEvents "late-events" "intake.rs"
        "The events that reach a window or a join after its watermark."
    ReopenedWindow "reopened-window" "reopened.rs"
        "Second results of a window that has lost its watermark in a rollback, and their effects."
    ReorderedInputs "reordered-inputs" "intake.rs"
        "The sinks behind an operator that depends on order and has no account of its inputs."
    UnfencedResend "unfenced-resend" "unfenced.rs"
        "Everything after two adjacent operators lose their leaders without fencing."
    UnfencedLeader "unfenced-leader" "unfenced.rs"
        "Everything after a deposed leader feeds state without fencing and deduplication."
    UnfencedRows "unfenced-rows" "unfenced.rs"
        "Table rows that a replaced leader overwrites with older ones without fencing."
    RescaledReplay "rescaled-replay" "rescaling.rs"
        "Duplicates and their effects, if keys move to other instances during a replay."
    FilteredWrongValue "filtered-wrong-value" "filtered.rs"
        "Outputs behind a filter of values, wherever the values that it reads may be wrong."
    LostSave "lost-save" "lost_saves.rs"
        "What the strategy claims after it has read a store that lost a durable save."
    TransactionTimeout "transaction-timeout" "transactions.rs"
        "Outputs of an expired transaction whose checkpoint was stored before its writer could know."
    LateTimeout "late-timeout" "transactions.rs"
        "Unexplained outputs, if transactions time out long after a fault. The run is inconclusive."
    GaveUp "gave-up" "gave_up.rs"
        "Everything after a region has used up its restarts."
}
