//! The cost that tables and figures show beside outcomes. Simulated runs are compared by their
//! traffic. Real processes have no modelled traffic, and take CPU time.

use crate::format::quantity::Quantity;
use crate::summary::row::Row;

/// The settings that give a job a size, as a section and the start of a key.
const SIZES: [(&str, &str); 3] = [("pipeline", "state_bytes"), ("input", "scale"), ("sizes", "")];

/// A row clearly sends more than another if it sends this many times as much.
const CLEARLY_MORE: f64 = 1.1;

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

/// Whether the scenario states the size of its job. Without one, bytes are those of a toy, and only
/// their ratios mean anything. Records of earlier releases have only the ratios.
pub fn has_sizes(rows: &[Row]) -> bool {
    rows.iter().any(states_size) && rows.iter().all(|row| row[Quantity::OverheadBytesPerS].n > 0)
}

fn states_size(row: &Row) -> bool {
    let Some(setting) = &row.setting else { return false };
    SIZES.iter().any(|(section, key)| {
        setting.get(*section).is_some_and(|lines| lines.iter().any(|line| line.starts_with(key)))
    })
}

/// The quantity that stands for the overhead of these rows.
pub fn overhead(rows: &[Row]) -> Quantity {
    let has_rates = rows.iter().all(|row| row[Quantity::OverheadBytesPerS].n > 0);
    // The same checkpoints are half the share if twice as many hops are protected.
    let has_other_hops = rows.iter().any(|row| protected(row) != protected(&rows[0]));
    if has_sizes(rows) || (has_rates && has_other_hops) {
        Quantity::OverheadBytesPerS
    } else {
        of(rows).quantity
    }
}

/// The setting that lists the protected operators of a row.
fn protected(row: &Row) -> Option<&String> {
    row.setting.as_ref()?.get("pipeline")?.iter().find(|line| line.starts_with("protect "))
}

/// The quantity by which a figure calls one of these rows the cheapest. It is their [`overhead`],
/// unless the traffic of the whole job ranks two strategies the other way round.
pub fn for_ranking(rows: &[Row]) -> Quantity {
    let means = |row: &Row| {
        row[Quantity::BytesPerHopPpm].mean().zip(row[Quantity::OverheadBytesPerS].mean())
    };
    for case in rows.chunk_by(|a, b| a.case == b.case) {
        let costs: Vec<(f64, f64)> = case.iter().filter_map(means).collect();
        for (share, bytes) in &costs {
            let only_looks_dearer = |(other_share, other_bytes): &(f64, f64)| {
                other_share > share && CLEARLY_MORE * other_bytes < *bytes
            };
            if costs.iter().any(only_looks_dearer) {
                return Quantity::OverheadBytesPerS;
            }
        }
    }
    overhead(rows)
}
