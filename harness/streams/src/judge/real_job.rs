//! Turns the totals of a run into those of the real job that its scenario stands for. An imported
//! job may have fewer instances and fewer inputs in the simulation, while its times and its counts
//! of outputs are the real ones.

use aftermath_judge::record::Measurements;
use aftermath_record::words::clean;
use aftermath_scenario::real_job::RealJob;
use aftermath_systems::protocol::Cause;

const WHOLE: u64 = 100;

/// The strategy of every job that can be imported. Another one needs other machines.
const REAL_STRATEGY: &str = "checkpoint-rollback";

/// The traffic that grows with the input. All other traffic grows with the instances, as the state does.
const OF_INPUT: [Cause; 4] = [Cause::Tuple, Cause::Copy, Cause::Resend, Cause::Log];

pub(super) fn apply(measured: &mut Measurements, real: &RealJob, strategy: &str) {
    measured.conditions.notes = real.notes.iter().map(|note| clean(note)).collect();
    let state = real.state_percent.unwrap_or(WHOLE);
    let input = real.input_percent.unwrap_or(WHOLE);
    let overhead = &mut measured.overhead;
    if real.machines.is_some() {
        overhead.machines = if strategy == REAL_STRATEGY { real.machines } else { None };
    }

    let mut of_state = vec![&mut overhead.saved_bytes, &mut overhead.saved_bytes_per_s];
    of_state.extend(measured.back_pressure.as_mut().map(|it| &mut it.checkpoint_bytes));
    for bytes in of_state.into_iter().flatten() {
        multiply(bytes, state, WHOLE);
    }
    let (mut extra, mut extra_of_input) = (0, 0);
    for (cause, traffic) in &mut overhead.traffic {
        let is_of_input = OF_INPUT.iter().any(|known| known.name() == cause);
        if cause != Cause::Tuple.name() {
            extra += traffic.bytes;
            extra_of_input += if is_of_input { traffic.bytes } else { 0 };
        }
        multiply(&mut traffic.bytes, if is_of_input { input } else { state }, WHOLE);
    }
    // Each part of a total of the overhead grows by its own percentage.
    let grow = |total: &mut u64, whole: u64| {
        let mut of_input = *total;
        multiply(&mut of_input, extra_of_input, extra.max(1));
        *total -= of_input;
        multiply(total, state, whole);
        multiply(&mut of_input, input, whole);
        *total = total.saturating_add(of_input);
    };
    grow(&mut overhead.bytes_per_hop_ppm, input);
    grow(&mut overhead.bytes_ppm, input);
    if let Some(rate) = &mut overhead.bytes_per_s {
        grow(rate, WHOLE);
    }
    if let Some(lag) = &mut measured.source_lag {
        multiply(&mut lag.peak_backlog, real.backlog_percent.unwrap_or(input), WHOLE);
    }
}

fn multiply(number: &mut u64, numerator: u64, denominator: u64) {
    let product = u128::from(*number) * u128::from(numerator) / u128::from(denominator);
    *number = u64::try_from(product).unwrap_or(u64::MAX);
}
