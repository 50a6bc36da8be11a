//! `--x` and `--y`, the axes of trade-off figures.

use super::args::AxesArgs;
use super::output::{complain, harmless};
use aftermath_record::measure::{Axes, Extent};
use aftermath_record::summary::{Report, by_scenario};

impl AxesArgs {
    /// Sets the axes of a report, and warns of a chosen quantity that a scenario did not measure.
    pub fn apply(&self, report: &mut Report) {
        report.axes = Axes { x: self.x, y: self.y };
        for rows in by_scenario(&report.rows) {
            for (flag, measure) in [("--x", self.x), ("--y", self.y)] {
                let Some(measure) = measure else { continue };
                let quantity = measure.quantity_in(rows);
                if rows.iter().all(|row| Extent::of(row, quantity).is_none()) {
                    complain(&harmless(&format!(
                        "warning: {flag}: `{}` was not measured in any run of {}, so its trade-off \
                         figure is empty; choose another of `aftermath list quantities`, or repeat \
                         the runs if an earlier release made them\n",
                        quantity.name(),
                        rows[0].scenario
                    )));
                }
            }
        }
    }
}
