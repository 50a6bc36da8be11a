//! Every number of a run, one entry each. Expectations, budgets, baselines, searches, the sums of a
//! row and `summary.csv` read this table, so a new number is a new entry here.
//!
//! ```text
//! /// Copies of outputs beyond the first.            meaning, for `aftermath list`
//! Duplicates "duplicates", Count, All("duplicates"), variant, name, unit, columns of summary.csv
//!     Both r => r.counts.duplicates,                 its value in a run with a reference run
//!          h => h.count(kind::DUPLICATED);           and in a run with a history
//! ```
//!
//! The word before the first closure is a variant of `Read`. It says which runs have the quantity.
//! Less is better, unless [`Quantity::is_benefit`] lists it.
//!
//! An application has a history too, but its numbers are those of its outputs: see
//! [`Quantity::of_output`]. It has none of the quantities that describe a workload.

use crate::format::application::{Application, Cost, Output};
use crate::format::history::{History, kind};
use crate::format::monthly::Monthly;
use crate::format::record::{BackPressure, InputCounts, Record, Recovery, Time};
use serde::{Deserialize, Serialize};

/// A measured number, in the unit of its quantity.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Number {
    Exactly(u64),
    /// The run ended before the number was known; it is larger than this.
    MoreThan(u64),
}

impl Number {
    /// The number, if it is known exactly.
    pub fn exact(self) -> Option<u64> {
        match self {
            Number::Exactly(value) => Some(value),
            Number::MoreThan(_) => None,
        }
    }

    /// The number, or the bound that it exceeds.
    pub fn at_least(self) -> u64 {
        match self {
            Number::Exactly(value) | Number::MoreThan(value) => value,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Unit {
    Count,
    Nanoseconds,
    /// Parts per million, shown as percent.
    Millionths,
    Thousandths,
}

impl Unit {
    /// A number in the unit that is shown: milliseconds, percent.
    pub fn shown(self, number: f64) -> f64 {
        match self {
            Unit::Count => number,
            Unit::Nanoseconds => number / 1e6,
            Unit::Millionths => number / 1e4,
            Unit::Thousandths => number / 1e3,
        }
    }

    /// The end of a column's name in CSV.
    pub fn suffix(self) -> &'static str {
        match self {
            Unit::Count | Unit::Thousandths => "",
            Unit::Nanoseconds => "_ms",
            Unit::Millionths => "_percent",
        }
    }

    /// A whole number, as people write it, in this unit.
    pub fn of_whole(self, number: u64) -> u64 {
        match self {
            Unit::Thousandths => number.saturating_mul(1_000),
            Unit::Count | Unit::Nanoseconds | Unit::Millionths => number,
        }
    }
}

/// The columns of `summary.csv` that a quantity fills, with their name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Columns {
    No,
    Mean(&'static str),
    Max(&'static str),
    /// Sum or number of runs, mean, smallest and largest; the name is the beginning of each.
    All(&'static str),
}

/// Generates the enum and its table. An entry is: meaning, identifier, name, unit, columns of
/// `summary.csv`, and how the number is read from a record.
macro_rules! quantities {
    ($($(#[doc = $meaning:literal])* $id:ident $name:literal, $unit:ident, $columns:expr,
       $source:ident $($from:ident => $value:expr),+;)*) => {
        /// A metric of a run, which expectations, budgets and searches can name.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
        #[serde(try_from = "String", into = "String")]
        #[non_exhaustive]
        pub enum Quantity { $($(#[doc = $meaning])* $id,)* }

        impl Quantity {
            pub const ALL: &[Quantity] = &[$(Quantity::$id),*];

            fn entry(self) -> Entry {
                match self {
                    $(Quantity::$id => Entry {
                        name: $name,
                        unit: Unit::$unit,
                        meaning: concat!($($meaning),*),
                        columns: $columns,
                        read: Read::$source($(|$from| Measured::number($value)),+),
                    },)*
                }
            }
        }
    };
}

struct Entry {
    name: &'static str,
    unit: Unit,
    meaning: &'static str,
    columns: Columns,
    read: Read,
}

/// Which runs have a number, and how it is read.
enum Read {
    /// Every run has the number in the same place.
    Any(fn(&Record) -> Option<Number>),
    /// Only runs with a reference run have the number.
    Run(fn(&Record) -> Option<Number>),
    /// Only runs that are judged by their history have the number.
    History(fn(&History) -> Option<Number>),
    /// Runs with a reference run have the number in one place, and runs with a history in another.
    Both(fn(&Record) -> Option<Number>, fn(&History) -> Option<Number>),
    /// Each recovery has the number. A run has that of its last recovery.
    Recovery(fn(&Recovery) -> Option<Number>),
    /// Only runs with `network.credits` have the number.
    BackPressure(fn(&BackPressure) -> Option<Number>),
    /// Only stream jobs whose failures have rates have the number.
    Monthly(fn(&Monthly) -> Option<Number>),
    /// Only applications have the number, in the cost of their inputs.
    Cost(fn(&Cost) -> Option<Number>),
    /// Only applications have the number, in each of their outputs.
    Output(fn(&Output) -> Option<Number>),
}

/// A number of the account of inputs. A partial account has none, so that it meets no limit.
fn of_inputs(record: &Record, number: fn(InputCounts) -> u64) -> Option<u64> {
    record.counts.inputs.filter(|inputs| !inputs.is_partial).map(number)
}

use Columns::{All, Max, Mean, No};

quantities! {
    /// Outputs of the reference run.
    Expected "expected", Count, Mean("expected_mean"), Run r => r.counts.expected;
    /// Outputs that arrived, including duplicates.
    Delivered "delivered", Count, No, Run r => r.counts.delivered;
    /// Distinct expected outputs that arrived.
    Unique "unique", Count, No, Run r => r.counts.unique;
    /// Outputs of the reference run that never arrived.
    Lost "lost", Count, All("lost"),
        Both r => r.counts.lost, h => h.count(kind::LOST);
    /// Copies of outputs beyond the first.
    Duplicates "duplicates", Count, All("duplicates"),
        Both r => r.counts.duplicates, h => h.count(kind::DUPLICATED);
    /// Outputs whose value differs from the reference run.
    Wrong "wrong", Count, All("wrong"), Run r => r.counts.wrong;
    /// Outputs that the reference run does not have.
    Unexpected "unexpected", Count, All("unexpected"),
        Both r => r.counts.unexpected, h => h.count(kind::UNEXPECTED);
    /// First copies that arrived after a later output of the same key.
    Reordered "reordered", Count, All("reordered"),
        Both r => r.counts.reordered, h => h.count(kind::REORDERED);
    /// The longest time for which a table row went back to a stale value.
    Outdated "outdated", Nanoseconds, No, Run r => r.counts.outdated_ns;
    /// Inputs that a count, sum or window should contain and does not.
    InputsMissing "inputs.missing", Count, No, Run r => of_inputs(r, |inputs| inputs.missing);
    /// Inputs that a count, sum or window contains more than once.
    InputsRepeated "inputs.repeated", Count, No, Run r => of_inputs(r, |inputs| inputs.repeated);
    /// Wrong or unexpected outputs that missing and repeated inputs do not explain.
    Unexplained "inputs.unexplained", Count, No, Run r => r.counts.inputs.map(|it| it.unexplained);

    /// Inputs that a service rejected, or that timed out.
    Refused "refused", Count, All("refused"), Run r => r.refused;
    /// Region restarts by coordinators.
    Restarts "restarts", Count, No, Run r => r.restarts;

    /// Downtime while an operator was rescaled.
    RescaleStopped "rescaling.stopped", Nanoseconds, No,
        Run r => r.rescaling.map_or(Time::None, |rescaling| rescaling.stopped);
    /// Time from the end of the rescaling downtime until lag is back to normal.
    RescaleCatchUp "rescaling.catch_up", Nanoseconds, No,
        Run r => r.rescaling.map_or(Time::None, |rescaling| rescaling.catch_up);
    /// Bytes of state that the rescaled instances read.
    RescaleMoved "rescaling.moved_bytes", Count, No,
        Run r => r.rescaling.map(|rescaling| rescaling.moved_bytes);

    /// Downtime: the longest time after any fault for which an instance or key had outputs due
    /// and delivered none; none if no output was lost or late.
    Stopped "output.stopped", Nanoseconds, All("output_stopped"),
        Both r => r.downtime(), h => h.times().downtime;
    /// Recovery time: the longest time from a fault to its last late output; none if no output was
    /// lost or late, and never over if values stay wrong.
    NormalAgain "output.normal_again", Nanoseconds, All("normal_again"),
        Both r => r.recovery_time(), h => h.times().recovery;
    /// The share of late or missing outputs among those that were due during the recovery; none if
    /// no output was lost or late.
    Affected "output.affected", Millionths, Mean("output_affected_mean_percent"),
        Both r => r.affected_ppm(), h => h.times().affected_ppm;

    /// Time from the fault to the first output after the failover or restart.
    R1 "recovery.r1", Nanoseconds, All("r1"), Recovery r => r.r1;
    /// Time from the fault to the first new output after the failover or restart.
    R2 "recovery.r2", Nanoseconds, All("r2"), Recovery r => r.r2;
    /// Time from the fault to the first output from which on lag stays normal.
    R3 "recovery.r3", Nanoseconds, All("r3"), Recovery r => r.r3;
    /// The longest gap between new outputs around the fault.
    Silence "recovery.silence", Nanoseconds, All("silence"), Recovery r => r.silence_ns;
    /// The largest lag of a new output around the fault.
    PeakLag "recovery.peak_lag", Nanoseconds, All("peak_lag"), Recovery r => r.peak_lag_ns;
    /// Time from the fault until the machine is back, if no spare replaced it.
    Down "recovery.down", Nanoseconds, All("down"), Recovery r => r.down;
    /// Detection time: from the fault until the machine is suspected.
    Detect "recovery.detect", Nanoseconds, All("detect"), Recovery r => r.detect;
    /// Time from detection, or the machine's return, until streams are redirected to the new
    /// leader.
    Redirect "recovery.redirect", Nanoseconds, All("redirect"), Recovery r => r.redirect;
    /// Time from the redirect until state is restored.
    Restore "recovery.restore", Nanoseconds, All("restore"), Recovery r => r.restore;
    /// Time from the restore to the first new output.
    Replay "recovery.replay", Nanoseconds, All("replay"), Recovery r => r.replay;
    /// Time from the first new output until lag is back to normal.
    CatchUp "recovery.catch_up", Nanoseconds, All("catch_up"), Recovery r => r.catch_up;

    /// Faults that were injected.
    FaultsStruck "faults.struck", Count, No, Any r => r.faults.len() as u64;
    /// Faults that had an effect.
    FaultsMet "faults.met", Count, No,
        Any r => r.faults.iter().filter(|fault| !fault.met.is_empty()).count() as u64;
    /// Faults that were never injected, because no machine reached their trigger point.
    FaultsUnreached "faults.unreached", Count, No, Any r => r.unreached.len() as u64;

    /// Network overhead without faults: extra bytes of a hop into a protected operator, excluding
    /// heartbeats, in ppm of its tuple bytes.
    BytesPerHopPpm "overhead.bytes_per_hop_ppm", Millionths,
        Mean("overhead_bytes_per_hop_percent"), Run r => r.simulated(r.overhead.bytes_per_hop_ppm);
    /// Total network overhead without faults: all extra bytes, in ppm of all tuple bytes.
    BytesPpm "overhead.bytes_ppm", Millionths, Mean("overhead_bytes_percent"),
        Run r => r.simulated(r.overhead.bytes_ppm);
    /// Saves to storage in the reference run.
    Saves "overhead.saves", Count, Mean("saves_mean"), Run r => r.simulated(r.overhead.saves);
    /// Bytes written to local disks and the shared store in the reference run.
    SavedBytes "overhead.saved_bytes", Count, Mean("saved_bytes_mean"),
        Run r => r.overhead.saved_bytes;
    /// Task checkpoints taken in the reference run.
    Checkpoints "overhead.checkpoints", Count, No, Run r => r.simulated(r.overhead.checkpoints);
    /// Messages that carry, confirm or coordinate checkpoints, per task checkpoint.
    MessagesPerCheckpoint "overhead.messages_per_checkpoint", Thousandths, No,
        Run r => r.overhead.messages_per_checkpoint_milli();
    /// CPU time of all machines in the reference run.
    Cpu "overhead.cpu", Nanoseconds, Mean("cpu_mean_ms"), Run r => r.simulated(r.overhead.cpu_ns);
    /// CPU time of engine and consumer per output; real processes only.
    CpuPerOutput "overhead.cpu_per_output", Nanoseconds, Mean("cpu_per_output_mean_ms"),
        Run r => r.cpu_per_output_ns();
    /// Peak throughput, in outputs per second; real processes only.
    Throughput "output.most_per_s", Count, Max("output_most_per_s_max"),
        Run r => r.computer.as_ref().map(|computer| computer.outputs_per_s);
    /// Mean lag of outputs in the reference run.
    LagMean "overhead.lag_mean", Nanoseconds, Mean("twin_lag_mean_ms"),
        Run r => r.overhead.lag_mean_ns;
    /// 99th percentile of the lag of outputs in the reference run.
    LagP99 "overhead.lag_p99", Nanoseconds, Mean("twin_lag_p99_mean_ms"),
        Run r => r.overhead.lag_p99_ns;
    /// Largest lag of an output in the reference run.
    LagMax "overhead.lag_max", Nanoseconds, Max("twin_lag_max_ms"), Run r => r.overhead.lag_max_ns;
    /// Peak number of tuples retained for resending.
    RetainedMax "overhead.retained_max", Count, Max("retained_max_tuples"),
        Run r => r.simulated(r.overhead.retained_max);
    /// Peak number of tuples retained for resending while a machine had no spare.
    RetainedUnpaired "retained_unpaired", Count, Max("retained_unpaired_max_tuples"),
        Run r => r.simulated(r.retained_unpaired);
    /// Events that machines handled.
    Handlers "handlers", Count, No, Run r => r.simulated(r.handlers);
    /// Length of the run in virtual time.
    Length "length", Nanoseconds, No, Any r => r.length_ns;
    /// Outputs that the system still had when the run ended: late, and not counted as lost.
    Pending "pending", Count, All("pending"), Any r => pending(r);

    /// Writes of a workload, or inputs of an application, that were acknowledged.
    Acknowledged "acknowledged", Count, All("acknowledged"),
        History h => (h.ok + h.failed + h.unknown > 0).then_some(h.acknowledged_writes);
    /// Reads of a workload that missed a write which had been acknowledged before they began.
    Stale "stale", Count, All("stale"), History h => h.stale;
    /// Keys of a workload whose history is not linearizable.
    Nonlinearizable "nonlinearizable", Count, All("nonlinearizable"),
        History h => h.count(kind::NOT_LINEARIZABLE);
    /// Anomalies of transactions that `workload.isolation` forbids, or wrong reads of a bank.
    IsolationAnomalies "isolation.anomalies", Count, No, History h => h.isolation_anomalies();
    /// Cycles of transactions with write skew (G2-item), even if the level allows it.
    WriteSkew "isolation.write_skew", Count, No,
        History h => h.count(kind::WRITE_SKEW).or(h.count(kind::ISOLATION));
    /// The total time for which two nodes led at once.
    SplitBrain "split_brain", Nanoseconds, All("split_brain"), History h => h.split_brain_ns;
    /// The longest time without an acknowledged write after the last fault has healed.
    DowntimeAfterHealing "downtime.after_healing", Nanoseconds, All("downtime_after_healing"),
        History h => h.times().downtime_after_healing;
    /// The longest time that one client waited for an acknowledged write; unlike downtime, it
    /// includes the clients of failed nodes.
    ClientDowntime "downtime.worst_client", Nanoseconds, No, History h => h.times().worst_client;
    /// Time from the start of the last fault until throughput stays at `workload.steady` of its
    /// level before the first fault.
    ThroughputRecovery "throughput.recovery", Nanoseconds, All("throughput_recovery"),
        History h => h.throughput_recovery;
    /// The largest share by which throughput fell after the first fault, over windows of 20 client
    /// periods.
    ThroughputDrop "throughput.drop", Millionths, No, History h => h.throughput_drop_ppm;
    /// Successful operations of a workload per second, before the first fault.
    ThroughputPerS "throughput.per_s", Count, Mean("throughput_per_s_mean"),
        History h => h.steady_per_s;
    /// Median latency of successful operations before the first fault.
    LatencyP50 "latency.p50", Nanoseconds, Mean("latency_p50_mean_ms"),
        History h => h.latency_p50_ns;
    /// 99th percentile of the latency of successful operations before the first fault.
    LatencyP99 "latency.p99", Nanoseconds, Mean("latency_p99_mean_ms"),
        History h => h.latency_p99_ns;
    /// Bytes between nodes per acknowledged write before the first fault, heartbeats included.
    BytesPerWrite "overhead.bytes_per_write", Count, Mean("bytes_per_write_mean"),
        History h => h.bytes_per_write;

    /// The longest time by which a source emitted an input late; needs `network.credits`.
    SourceLag "back_pressure.source_lag", Nanoseconds, No, BackPressure b => b.source_lag_ns;
    /// The total time that inputs waited for credits, at the machine where it is longest; needs
    /// `network.credits`.
    Blocked "back_pressure.blocked", Nanoseconds, No, BackPressure b => b.blocked_ns;
    /// The most items in the input queue of one machine; needs `network.credits`.
    Queue "back_pressure.queue", Count, No, BackPressure b => b.queue;
    /// Mean time from the trigger of a checkpoint until it is complete, or else of a save.
    CheckpointDuration "checkpoint.duration", Nanoseconds, No, Run r => checkpoint_duration(r);
    /// Mean time from the trigger of a checkpoint until the last task has all its barriers; needs
    /// `network.credits`.
    BarrierDelay "checkpoint.barrier_delay", Nanoseconds, No, BackPressure b => b.barrier_delay_ns;
    /// Mean size of a checkpoint of all tasks, with its in-flight tuples; needs `network.credits`.
    CheckpointBytes "checkpoint.bytes", Count, No, BackPressure b => b.checkpoint_bytes;

    /// The longest time from a fault or rescaling until a simulated job processes input again,
    /// whether or not a commit shows it.
    RunningAgain "running_again", Nanoseconds, All("running_again"), Run r => r.running_again();
    /// The longest time from a fault to its last late output, even if values stay wrong.
    CaughtUp "output.caught_up", Nanoseconds, No,
        Both r => r.caught_up(), h => h.times().recovery;
    /// By how much the latency of a stream job stays higher after its recovery; 0 if no lasting rise
    /// was found.
    LatencyRise "output.latency_rise", Nanoseconds, No, Run r => latency_rise(r);
    /// Machines of operators, standbys and coordinators, and one pool of empty spares.
    Machines "overhead.machines", Count, Mean("machines_mean"), Run r => r.overhead.machines;
    /// Bytes per second that the whole job sends beside its tuples, in the steady state.
    OverheadBytesPerS "overhead.bytes_per_s", Count, Mean("overhead_bytes_per_s_mean"),
        Run r => r.overhead.bytes_per_s;
    /// Bytes per second that the whole job writes to disks and the shared store, in the steady
    /// state.
    SavedBytesPerS "overhead.saved_bytes_per_s", Count, Mean("saved_bytes_per_s_mean"),
        Run r => r.overhead.saved_bytes_per_s;
    /// CPU time of the sinks for each output, with lookups and commits; needs costs for a sink.
    SinkCpu "overhead.sink_cpu_per_output", Nanoseconds, No,
        Run r => r.overhead.sink_cpu_per_output_ns;
    /// The bytes of ids that idempotent sinks keep in the steady state; needs `sink.retention`.
    SinkIdsBytes "overhead.sink_ids_bytes", Count, No, Run r => r.overhead.sink_ids_bytes;
    /// The bytes that a job keeps to recognise redelivered inputs, for the whole of
    /// `source.dedup_retention`; needs `source.dedup`.
    DedupBytes "source.dedup_bytes", Count, No, Run r => r.dedup_bytes;
    /// Peak consumer lag as a time: the longest that an input waited to be processed or replayed.
    PeakSourceLag "source.peak_lag", Nanoseconds, All("source_peak_lag"),
        Run r => r.source_lag.map_or(Time::None, |lag| lag.peak);
    /// Peak consumer lag in tuples: the most inputs that waited to be processed or replayed.
    PeakSourceBacklog "source.peak_backlog", Count, Max("source_peak_backlog_max_tuples"),
        Run r => peak_backlog(r);
    /// About how many `tuples` the input needs, if it ends before the job has caught up.
    TuplesNeeded "input.tuples_needed", Count, No, Run r => r.tuples_needed;

    /// Rows of an application that are repeated or changed only because an input was resent.
    FromResends "from_resends", Count, All("from_resends"),
        Output o => o.counts.map(|_| o.from_resends);
    /// Requests that an application's programs send per input, without faults, polls included.
    CallsPerInput "overhead.calls_per_input", Thousandths, Mean("calls_per_input_mean"),
        Cost c => per_input(c.calls.saturating_mul(1_000), c);
    /// Syncs of files per input of an application, without faults, those of its servers included.
    SyncsPerInput "overhead.syncs_per_input", Thousandths, Mean("syncs_per_input_mean"),
        Cost c => per_input(c.syncs.saturating_mul(1_000), c);
    /// Bytes that an application's programs send and receive per input, without faults.
    BytesPerInput "overhead.bytes_per_input", Count, Mean("bytes_per_input_mean"),
        Cost c => per_input(c.bytes, c);
    /// Bytes written to files per input of an application, without faults, those of its servers
    /// included.
    SavedBytesPerInput "overhead.saved_bytes_per_input", Count, Mean("saved_bytes_per_input_mean"),
        Cost c => c.saved_bytes.and_then(|bytes| per_input(bytes, c));
    /// CPU time per input of an application, without faults, that of its servers included; needs
    /// `[computing]`.
    CpuPerInput "overhead.cpu_per_input", Nanoseconds, Mean("cpu_per_input_mean_ms"),
        Cost c => c.cpu_ns.and_then(|ns| per_input(ns, c));
    /// 99th percentile of the time from an input of an application to the rows that name it, without
    /// faults.
    RowLatency "overhead.row_latency", Nanoseconds, Mean("row_latency_mean_ms"),
        Cost c => c.latency_p99_ns;
    /// CPU time of real programs that their downtime and recovery time leave out, because computing
    /// takes no virtual time; none if it is below 150 ms or a tenth of the recovery time.
    UntimedWork "recovery.untimed_work", Nanoseconds, Max("untimed_work_max_ms"),
        History h => h.untimed_work_ns;

    /// Expected downtime in 30 days, from the mean downtime of each failure and its `per_month`.
    MonthlyDowntime "monthly.downtime", Nanoseconds, Mean("monthly_downtime_mean_ms"),
        Monthly m => m.downtime;
    /// Expected share of the time without downtime.
    Availability "monthly.availability", Millionths, No, Monthly m => m.availability_ppm();
    /// Expected downtime in 30 days, plus the time for which checkpoints pause the job.
    MonthlyLostTime "monthly.lost_time", Nanoseconds, Mean("monthly_lost_time_mean_ms"),
        Monthly m => m.lost_time();
    /// Expected outputs that failures lose in 30 days.
    MonthlyLost "monthly.lost", Count, Mean("monthly_lost_mean"), Monthly m => m.lost;
    /// Expected outputs that failures duplicate in 30 days.
    MonthlyDuplicates "monthly.duplicates", Count, Mean("monthly_duplicates_mean"),
        Monthly m => m.duplicates;
    /// Expected inputs that failures leave out of counts, sums or windows in 30 days.
    MonthlyInputsMissing "monthly.inputs_missing", Count, Mean("monthly_inputs_missing_mean"),
        Monthly m => m.inputs_missing;
    /// Expected inputs that failures put into counts, sums or windows twice in 30 days.
    MonthlyInputsRepeated "monthly.inputs_repeated", Count, Mean("monthly_inputs_repeated_mean"),
        Monthly m => m.inputs_repeated;
}

/// A total for one input. It is rounded up, so that a small cost never reads as none.
fn per_input(total: u64, cost: &Cost) -> Option<u64> {
    (cost.inputs > 0).then(|| total.div_ceil(cost.inputs))
}

/// The sum of the counts of all outputs, or the longest of their times. An output that lacks the
/// number may add to it, so the result is then a lower bound.
fn over_outputs(numbers: &[Option<Number>], is_time: bool) -> Option<Number> {
    let known = numbers.iter().flatten().map(|number| number.at_least());
    let total = if is_time { known.max() } else { known.reduce(u64::saturating_add) }?;
    if numbers.iter().all(|number| matches!(number, Some(Number::Exactly(_)))) {
        Some(Number::Exactly(total))
    } else if is_time && numbers.iter().all(Option::is_some) {
        Some(Number::MoreThan(total))
    } else {
        // The true number may be equal to the total.
        total.checked_sub(1).map(Number::MoreThan)
    }
}

/// The outputs or writes that were still pending. A history shows that none was pending only if it
/// could count lost writes.
fn pending(record: &Record) -> Option<u64> {
    let pending = record.counts.pending;
    let counts_losses =
        record.history.as_ref().is_none_or(|history| history.count(kind::LOST).is_some());
    (pending > 0 || counts_losses).then_some(pending)
}

/// The lasting rise of the latency. A job that has not caught up does not show whether it has one.
fn latency_rise(record: &Record) -> Option<u64> {
    let has_caught_up =
        record.running_again().ns().is_some() && !matches!(record.caught_up(), Time::MoreThanNs(_));
    has_caught_up.then(|| record.conditions.latency_rise_ns.unwrap_or(0))
}

/// The mean duration of a checkpoint. Records of earlier releases have it only under back-pressure.
fn checkpoint_duration(record: &Record) -> Option<u64> {
    record.checkpoint_ns.or_else(|| record.back_pressure?.checkpoint_ns)
}

/// The peak backlog, which is only a lower bound if the peak lag is one.
fn peak_backlog(record: &Record) -> Option<Number> {
    let lag = record.source_lag?;
    Some(match lag.peak {
        Time::MoreThanNs(_) => Number::MoreThan(lag.peak_backlog),
        Time::Ns(_) | Time::None => Number::Exactly(lag.peak_backlog),
    })
}

impl Quantity {
    /// The quantities that each output of an application has.
    #[doc(hidden)]
    pub const OF_OUTPUTS: [Quantity; 10] = [
        Quantity::Expected,
        Quantity::Lost,
        Quantity::Duplicates,
        Quantity::Wrong,
        Quantity::Unexpected,
        Quantity::Reordered,
        Quantity::Pending,
        Quantity::FromResends,
        Quantity::Stopped,
        Quantity::NormalAgain,
    ];

    /// The costs of an application that only some runs measure.
    #[doc(hidden)]
    pub const FURTHER_COSTS: [Quantity; 3] =
        [Quantity::SavedBytesPerInput, Quantity::CpuPerInput, Quantity::RowLatency];

    /// The costs of one input of an application.
    #[doc(hidden)]
    pub const PER_INPUT: [Quantity; 3] =
        [Quantity::CallsPerInput, Quantity::SyncsPerInput, Quantity::BytesPerInput];

    /// The quantity with that name in scenarios, budgets and searches.
    pub fn named(name: &str) -> Option<Quantity> {
        Quantity::ALL.iter().copied().find(|quantity| quantity.name() == name)
    }

    /// The quantity's name in scenarios, budgets and baselines, such as `output.stopped`.
    pub fn name(self) -> &'static str {
        self.entry().name
    }

    /// Whether a larger value is the better one.
    #[doc(hidden)]
    pub fn is_benefit(self) -> bool {
        use Quantity::{Acknowledged, Availability, Throughput, ThroughputPerS, Unique};
        matches!(self, Throughput | ThroughputPerS | Acknowledged | Unique | Availability)
    }

    /// The quantity's definition, in one sentence.
    pub fn meaning(self) -> &'static str {
        self.entry().meaning.trim_start()
    }

    /// The unit of the quantity's values.
    #[doc(hidden)]
    pub fn unit(self) -> Unit {
        self.entry().unit
    }

    /// Whether the quantity is a duration, written like `"639ms"`.
    #[doc(hidden)]
    pub fn is_time(self) -> bool {
        self.unit() == Unit::Nanoseconds
    }

    /// The columns of `summary.csv` that the quantity fills.
    #[doc(hidden)]
    pub fn columns(self) -> Columns {
        self.entry().columns
    }

    /// The quantity's value in a run; `None` if the run has none.
    pub fn read(self, record: &Record) -> Option<Number> {
        if let Some(application) = record.application() {
            return self.of_application(record, application);
        }
        match (self.entry().read, record.history.as_deref()) {
            (Read::Any(read), _) | (Read::Run(read) | Read::Both(read, _), None) => read(record),
            (Read::History(read) | Read::Both(_, read), Some(history)) => read(history),
            (Read::Run(_), Some(_)) | (Read::History(_), None) => None,
            (Read::BackPressure(read), _) => read(record.back_pressure.as_ref()?),
            (Read::Monthly(read), _) => read(record.monthly.as_ref()?),
            (Read::Recovery(read), _) => read(&record.last_recovery()?),
            (Read::Cost(_) | Read::Output(_), _) => None,
        }
    }

    fn of_application(self, record: &Record, application: &Application) -> Option<Number> {
        if Quantity::OF_OUTPUTS.contains(&self) {
            // An output that had no row due after the faults adds nothing to a time.
            let is_idle = |output: &Output| {
                self.is_time()
                    && output.observed.is_some()
                    && self.of_output(record, output).is_none()
            };
            let outputs = application.outputs.iter().filter(|output| !is_idle(output));
            let numbers: Vec<_> = outputs.map(|output| self.of_output(record, output)).collect();
            return over_outputs(&numbers, self.is_time());
        }
        match self.entry().read {
            Read::Any(read) => read(record),
            Read::Cost(read) => read(application.cost.as_ref()?),
            Read::History(read) if self == Quantity::UntimedWork => read(record.history.as_ref()?),
            _ if self == Quantity::Acknowledged => {
                let history = record.history.as_ref()?;
                let has_sent = history.ok + history.failed + history.unknown > 0;
                has_sent.then_some(Number::Exactly(application.acknowledged))
            }
            _ => None,
        }
    }

    /// The quantity's value in one output of the application of `record`; `None` if it was not
    /// measured, or is not among [`Quantity::OF_OUTPUTS`].
    #[doc(hidden)]
    pub fn of_output(self, record: &Record, output: &Output) -> Option<Number> {
        let history = record.history.as_ref()?;
        // If an output has no verdict, a count of 0 only says that nothing was certain yet.
        let if_known =
            |count: u64| (count > 0 || output.observed.is_some()).then_some(count).number();
        match (self, self.entry().read) {
            (_, Read::Output(read)) => read(output),
            (Quantity::Stopped, _) => output.downtime.number(),
            (Quantity::NormalAgain, _) => output.recovery_time.number(),
            (Quantity::Expected, _) => output.counts?.expected.number(),
            (Quantity::Pending, _) => output.counts?.pending.number(),
            (Quantity::Lost, _) => if_known(output.counts?.lost),
            (Quantity::Duplicates, _) => if_known(output.counts?.duplicates),
            (Quantity::Wrong, _) => if_known(output.counts?.wrong),
            (Quantity::Unexpected, _) => if_known(output.counts?.unexpected),
            (Quantity::Reordered, _) => {
                history.count(kind::REORDERED)?;
                if_known(output.counts?.reordered)
            }
            _ => None,
        }
    }

    /// Whether only applications have the quantity. Files about other runs do not mention it.
    #[doc(hidden)]
    pub fn is_application_only(self) -> bool {
        matches!(self.entry().read, Read::Cost(_) | Read::Output(_))
    }

    /// Whether a run of an application can have the quantity.
    #[doc(hidden)]
    pub fn fits_applications(self) -> bool {
        Quantity::OF_OUTPUTS.contains(&self)
            || matches!(self, Quantity::Acknowledged | Quantity::UntimedWork)
            || matches!(self.entry().read, Read::Any(_) | Read::Cost(_))
    }

    /// The quantity that takes the place of this one in an application, which has inputs where a
    /// workload has writes. The short names `network`, `storage` and `latency` thus fit both.
    #[must_use]
    #[doc(hidden)]
    pub fn for_applications(self) -> Quantity {
        match self {
            Quantity::BytesPerWrite => Quantity::BytesPerInput,
            Quantity::SavedBytes => Quantity::SavedBytesPerInput,
            Quantity::LatencyP99 => Quantity::RowLatency,
            _ => self,
        }
    }

    /// Whether only runs that are judged by their history have the quantity. Files about other runs
    /// do not mention it.
    #[doc(hidden)]
    pub fn is_history_only(self) -> bool {
        matches!(self.entry().read, Read::History(_))
    }

    /// Whether a run with a workload can have the quantity.
    #[doc(hidden)]
    pub fn fits_histories(self) -> bool {
        matches!(self.entry().read, Read::Any(_) | Read::History(_) | Read::Both(..))
    }

    /// Whether a run without a history measures it for its last fault only.
    #[doc(hidden)]
    pub fn is_of_last_fault(self) -> bool {
        matches!(self, Quantity::Stopped | Quantity::NormalAgain | Quantity::Affected)
            || matches!(self.entry().read, Read::Recovery(_))
    }

    /// Whether only runs with `network.credits` have the quantity. Files about other runs do not
    /// mention it.
    #[doc(hidden)]
    pub fn needs_credits(self) -> bool {
        matches!(self.entry().read, Read::BackPressure(_))
    }

    /// Whether only runs whose failures have rates have the quantity. Files about other runs do not
    /// mention it.
    #[doc(hidden)]
    pub fn is_monthly(self) -> bool {
        matches!(self.entry().read, Read::Monthly(_))
    }

    /// The quantity's value in one recovery; `None` if there is none, and for quantities of the
    /// whole run.
    #[doc(hidden)]
    pub fn of_recovery(self, recovery: &Recovery) -> Option<Number> {
        let Read::Recovery(read) = self.entry().read else { return None };
        read(recovery)
    }
}

impl From<Quantity> for String {
    fn from(quantity: Quantity) -> String {
        quantity.name().to_owned()
    }
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("unknown quantity `{0}`")]
pub struct UnknownQuantity(String);

impl TryFrom<String> for Quantity {
    type Error = UnknownQuantity;

    fn try_from(name: String) -> Result<Quantity, UnknownQuantity> {
        Quantity::named(&name).ok_or(UnknownQuantity(name))
    }
}

/// The types that numbers have in records.
trait Measured {
    fn number(self) -> Option<Number>;
}

impl Measured for u64 {
    fn number(self) -> Option<Number> {
        Some(Number::Exactly(self))
    }
}

impl Measured for Option<u64> {
    fn number(self) -> Option<Number> {
        self.map(Number::Exactly)
    }
}

impl Measured for Option<Number> {
    fn number(self) -> Option<Number> {
        self
    }
}

impl Measured for Time {
    fn number(self) -> Option<Number> {
        match self {
            Time::Ns(ns) => Some(Number::Exactly(ns)),
            Time::MoreThanNs(ns) => Some(Number::MoreThan(ns)),
            Time::None => None,
        }
    }
}
