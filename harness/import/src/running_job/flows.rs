//! Chooses the rates of the sources and the limits of the filters that stand in for a job.
//!
//! Duplicates are counted at the sinks, so the outputs must have their real rate. A generated input
//! has a value from 1 to 100, and each stage passes the values below a limit. A stage that emits
//! more than it receives, as a `flatMap` does, gets more input instead. So does a sink that would
//! otherwise get nothing in a sample. In the end all rates are scaled to the real rate of outputs.

use super::stages::Stage;

/// The number of values that an input can have.
pub const VALUES: usize = 100;

/// If fewer of the inputs became outputs, a sample would have too few outputs to time an outage.
const OUTPUT_SHARE_MIN: f64 = 0.1;
/// The least share of all inputs that a source emits and that a sink gets.
const TRICKLE: f64 = 0.002;
/// The meters of two stages differ by up to this share although no record is dropped between them.
const NOISE: f64 = 0.03;
/// The inputs keep their real rate if the rate of outputs is then off by no more than this share.
const ROUNDING_MAX: f64 = 0.02;

/// The simulated tuples of one stage, per second and over all instances.
#[derive(Clone, Copy, Debug)]
pub struct Flow {
    pub received: f64,
    pub emitted: f64,
    /// The highest value that passes, if the stage drops any tuple.
    pub highest_value: Option<usize>,
}

/// Returns a flow for each stage. A stage with a sink must have no readers.
pub fn fit(stages: &[Stage], output_rate: f64) -> Vec<Flow> {
    let input_rate: f64 = stages.iter().map(|stage| stage.source_rate).sum();
    let trickle = TRICKLE * input_rate;
    let wanted = wanted_rates(stages, input_rate);
    // For each stage, the rate at which it emits each value.
    let mut emitted: Vec<Vec<f64>> = Vec::new();
    let mut flows = Vec::new();
    for (stage, wanted) in stages.iter().zip(wanted) {
        let mut values = vec![0.0; VALUES];
        if stage.inputs.is_empty() {
            values.fill(stage.source_rate.max(wanted).max(trickle) / VALUES as f64);
        }
        for input in &stage.inputs {
            for (rate, sent) in values.iter_mut().zip(&emitted[input.from]) {
                *rate += sent;
            }
        }
        let received = values.iter().sum();
        let passing = passing_values(&values, wanted);
        let highest_value = values[passing..].iter().any(|rate| *rate > 0.0).then_some(passing);
        values.truncate(passing);
        flows.push(Flow { received, emitted: values.iter().sum(), highest_value });
        emitted.push(values);
    }
    let to_sinks = stages.iter().zip(&flows).filter(|(stage, _)| stage.sink_rate().is_some());
    let factor = output_rate / to_sinks.map(|(_, flow)| flow.emitted).sum::<f64>();
    if (factor - 1.0).abs() > ROUNDING_MAX {
        for flow in &mut flows {
            flow.received *= factor;
            flow.emitted *= factor;
        }
    }
    flows
}

/// What each stage has to emit, so that all stages behind it can get their rates by filtering.
fn wanted_rates(stages: &[Stage], input_rate: f64) -> Vec<f64> {
    let output_rate: f64 = stages.iter().filter_map(|stage| stage.sink_rate()).sum();
    let boost = (OUTPUT_SHARE_MIN * input_rate / output_rate).max(1.0);
    let mut wanted = vec![0.0_f64; stages.len()];
    for (index, stage) in stages.iter().enumerate().rev() {
        if let Some(rate) = stage.sink_rate() {
            wanted[index] = (boost * rate).max(TRICKLE * input_rate);
        }
        let received = stage.input_rate();
        let needed = wanted[index].max(received);
        for input in &stage.inputs {
            let share = if received > 0.0 {
                input.rate / received
            } else {
                1.0 / stage.inputs.len() as f64
            };
            wanted[input.from] = wanted[input.from].max(share * needed);
        }
    }
    wanted
}

/// The number of the lowest values whose rates come closest to the wanted one; at least 1.
fn passing_values(rates: &[f64], wanted: f64) -> usize {
    if wanted >= (1.0 - NOISE) * rates.iter().sum::<f64>() {
        return VALUES;
    }
    let mut passing = 1;
    let mut total = rates[0];
    while passing < VALUES && total + rates[passing] / 2.0 < wanted {
        total += rates[passing];
        passing += 1;
    }
    passing
}
