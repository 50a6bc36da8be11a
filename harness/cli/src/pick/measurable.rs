//! Which quantities a case cannot measure, as far as that is known before it runs.

use aftermath_record::measure::OF_STRATEGIES_ONLY;
use aftermath_record::quantity::Quantity;
use aftermath_scenario::config::{AnyCase, Case};

/// Whether a case is that of an application.
pub fn is_application(case: AnyCase) -> bool {
    case.application().is_some()
}

/// Why no run of `case` has a value of `quantity`, and what to do. `None` if a run can have one.
pub fn why_unmeasurable(quantity: Quantity, case: AnyCase) -> Option<&'static str> {
    if is_application(case) {
        return of_application(quantity, case);
    }
    if quantity.is_application_only() {
        return Some("only an application measures it; choose another");
    }
    if case.has_history() {
        let why = "a `[workload]` does not measure it; use `network`, `latency`, `recovery` or \
                   `downtime`";
        return (!quantity.fits_histories()).then_some(why);
    }
    let is_real = !case.capabilities().virtual_time;
    match (quantity, case) {
        (Quantity::LatencyP99, _) => Some("only a `[workload]` measures it; use `latency`"),
        _ if quantity.is_history_only() => Some("only a `[workload]` measures it; choose another"),
        (Quantity::CpuPerOutput | Quantity::Throughput, _) if !is_real => {
            Some("only real processes measure it; choose another")
        }
        (Quantity::BytesPerHopPpm | Quantity::BytesPpm | Quantity::Handlers, _) if is_real => {
            Some("real processes do not measure it; use `overhead.cpu_per_output`")
        }
        (_, AnyCase::Strategy(case)) => of_strategy(quantity, case),
        (_, AnyCase::Service(_)) => is_of_strategies(quantity).then_some(
            "only recovery strategies measure it; use `latency`, `recovery` or `downtime`",
        ),
    }
}

fn of_application(quantity: Quantity, case: AnyCase) -> Option<&'static str> {
    let is_cost = [Quantity::PER_INPUT, Quantity::FURTHER_COSTS].as_flattened().contains(&quantity);
    let is_charged = case.cluster().is_some_and(|spec| spec.computing.is_some());
    if !quantity.fits_applications() {
        Some(
            "an application does not measure it; use `network`, `storage`, `latency`, \
             `recovery` or `downtime`",
        )
    } else if is_cost && !case.capabilities().virtual_time {
        Some("it is counted only in virtual time; set `deterministic = true`")
    } else if quantity == Quantity::CpuPerInput && !is_charged {
        Some("it is measured only if computing takes time; add [computing]")
    } else {
        None
    }
}

fn of_strategy(quantity: Quantity, case: &Case) -> Option<&'static str> {
    // A seed may draw the missing setting.
    let is_fixed = case.draws.is_none();
    if quantity == Quantity::Refused {
        Some("only services measure it; choose another")
    } else if quantity.needs_credits() && is_fixed && case.config.cluster.network.credits == 0 {
        Some("it is measured under back-pressure; set `network.credits`")
    } else if quantity.is_monthly() && case.config.faults.iter().all(|it| it.per_month.is_none()) {
        Some("no failure has a rate; give each fault `per_month`")
    } else if is_of_rescaling(quantity) && is_fixed && case.config.rescale.is_none() {
        Some("no operator is rescaled; set `pipeline.rescale`")
    } else {
        None
    }
}

fn is_of_rescaling(quantity: Quantity) -> bool {
    matches!(quantity, Quantity::RescaleStopped | Quantity::RescaleCatchUp | Quantity::RescaleMoved)
}

fn is_of_strategies(quantity: Quantity) -> bool {
    use Quantity::{CheckpointDuration, MessagesPerCheckpoint, Restarts, SavedBytes};
    use Quantity::{LatencyRise, PeakSourceBacklog, PeakSourceLag, TuplesNeeded};
    use Quantity::{Machines, OverheadBytesPerS, RunningAgain, SavedBytesPerS};
    // The hosts of a service can book CPU time.
    (OF_STRATEGIES_ONLY.contains(&quantity) && quantity != Quantity::Cpu)
        || matches!(quantity, SavedBytes | MessagesPerCheckpoint | CheckpointDuration | Restarts)
        || matches!(quantity, RunningAgain | Machines | OverheadBytesPerS | SavedBytesPerS)
        || matches!(quantity, PeakSourceLag | PeakSourceBacklog | TuplesNeeded | LatencyRise)
        || quantity.needs_credits()
        || quantity.is_monthly()
        || is_of_rescaling(quantity)
}
