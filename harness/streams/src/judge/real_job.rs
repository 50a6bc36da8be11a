//! Turns the totals of a run into those of the real job that its scenario stands for. An imported
//! job may have fewer instances and fewer inputs in the simulation, while its times and its counts
//! of outputs are the real ones.

use aftermath_judge::record::Measurements;
use aftermath_record::words::clean;
use aftermath_scenario::real_job::RealJob;
use aftermath_systems::protocol::Cause;

const WHOLE: u64 = 100;

pub(super) fn apply(measured: &mut Measurements, real: &RealJob) {
    measured.conditions.notes = real.notes.iter().map(|note| clean(note)).collect();
    let state = real.state_percent.unwrap_or(WHOLE);
    let input = real.input_percent.unwrap_or(WHOLE);
    let overhead = &mut measured.overhead;
    overhead.machines = real.machines.or(overhead.machines);

    let mut of_state =
        vec![&mut overhead.saved_bytes, &mut overhead.bytes_per_s, &mut overhead.saved_bytes_per_s];
    of_state.extend(measured.back_pressure.as_mut().map(|it| &mut it.checkpoint_bytes));
    for bytes in of_state.into_iter().flatten() {
        multiply(bytes, state, WHOLE);
    }
    for (cause, traffic) in &mut overhead.traffic {
        let percent = if cause == Cause::Tuple.name() { input } else { state };
        multiply(&mut traffic.bytes, percent, WHOLE);
    }
    multiply(&mut overhead.bytes_per_hop_ppm, state, input);
    multiply(&mut overhead.bytes_ppm, state, input);
    if let Some(lag) = &mut measured.source_lag {
        multiply(&mut lag.peak_backlog, real.backlog_percent.unwrap_or(input), WHOLE);
    }
}

fn multiply(number: &mut u64, numerator: u64, denominator: u64) {
    let product = u128::from(*number) * u128::from(numerator) / u128::from(denominator);
    *number = u64::try_from(product).unwrap_or(u64::MAX);
}
