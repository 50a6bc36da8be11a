//! The cost that tables and figures show beside outcomes. Simulated runs are compared by their
//! traffic. Real processes have no modelled traffic, and take CPU time.

use crate::format::quantity::Quantity;
use crate::summary::row::Row;

pub struct Cost {
    pub quantity: Quantity,
    pub title: &'static str,
    /// A full bar stands for at least as much.
    pub full: f64,
}

pub const TRAFFIC: Cost = Cost {
    quantity: Quantity::BytesPerHopPpm,
    title: "network overhead",
    // As much again as the data itself.
    full: 1e6,
};

pub const CPU: Cost = Cost { quantity: Quantity::CpuPerOutput, title: "CPU per output", full: 1.0 };

/// The cost of these rows, which are of one scenario.
pub fn of(rows: &[Row]) -> &'static Cost {
    if rows.iter().any(Row::is_real) { &CPU } else { &TRAFFIC }
}
