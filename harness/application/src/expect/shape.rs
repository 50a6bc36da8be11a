//! What the runs without faults say about the form of the outputs: how each is compared, and which
//! of their generated values are linked.
//!
//! The two main reference runs give the first shape. Further ones refine it, but only for a run that
//! differs under it.

use super::columns::{as_batches, check_what_is_left, stable_view, with_sums};
use super::links::{self, LinkEvidence, ValueLink};
use super::row_numbers::RowNumbering;
use crate::plan::references::final_rows;
use crate::rows::state::{OutputState, RowSlot};
use aftermath_core::application::masks::Mask;
use aftermath_core::application::{Output, View};
use aftermath_core::workload::Recorded;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone)]
pub struct OutputShape {
    /// For each output, the part that is compared, or else the reason why none can be.
    pub views: Vec<Result<View, String>>,
    pub links: Vec<ValueLink>,
    /// The links that there are if names mean nothing.
    pub possible_links: Vec<ValueLink>,
    /// For each column that may point at row numbers, the links of which one should hold.
    pub pointers: Vec<Vec<ValueLink>>,
    /// The slots whose times are near each other in the runs without faults.
    pub steady_times: Vec<RowSlot>,
    /// The slots in which the runs without faults agree on the rows that keep their first values.
    pub steady_updates: Vec<RowSlot>,
    /// The columns that number their rows, each with the index of its output.
    row_numbers: BTreeSet<(usize, String)>,
    /// For each output, whether its guarantee is not known.
    lack_guarantees: Vec<bool>,
    /// The plain and the shifted reference run.
    runs: [Arc<Recorded>; 2],
}

impl OutputShape {
    pub fn new(
        outputs: &[Output],
        views: Vec<Result<View, String>>,
        runs: [Arc<Recorded>; 2],
    ) -> OutputShape {
        let unlinked = OutputShape {
            views,
            links: Vec::new(),
            possible_links: Vec::new(),
            pointers: Vec::new(),
            steady_times: Vec::new(),
            steady_updates: Vec::new(),
            row_numbers: BTreeSet::new(),
            lack_guarantees: outputs.iter().map(|output| output.lacks_guarantee).collect(),
            runs,
        };
        let mut shape = unlinked.with_links(outputs);
        for (number, output) in outputs.iter().enumerate() {
            // A discovered table of generated values, such as sessions, still has its number of rows.
            let (Ok(view), false) = (&shape.views[number], output.is_discovered) else { continue };
            let is_linked = |column: &str| {
                let joint = shape.links.iter().filter(|link| link.slots.len() > 1);
                let mut slots = joint.flat_map(|link| &link.slots);
                slots.any(|slot| slot.output == number && slot.column == column)
            };
            let rows = final_rows(&shape.runs[0], number);
            if let Err(why) = check_what_is_left(&View::of(output), view, rows, is_linked) {
                shape.views[number] = Err(format!("the output `{}` {why}", output.name));
            }
        }
        shape
    }

    pub fn has_row_numbers(&self) -> bool {
        !self.row_numbers.is_empty()
    }

    pub fn is_row_number(&self, slot: &RowSlot) -> bool {
        self.row_numbers.contains(&(slot.output, slot.column.clone()))
    }

    pub fn state_of(&self, run: &Recorded) -> OutputState {
        OutputState::of(&self.views, &self.lack_guarantees, run)
    }

    fn with_links(mut self, outputs: &[Output]) -> OutputShape {
        let states = &self.runs.each_ref().map(|run| self.state_of(run));
        let evidence =
            LinkEvidence { outputs, states, row_numbers: &self.row_numbers, is_certain: true };
        self.links = evidence.links();
        self.pointers = evidence.choices_of_pointers();
        self.possible_links = LinkEvidence { is_certain: false, ..evidence }.links();
        let is_steady = |slot: &&RowSlot| links::is_steady(slot, &states[1], &states[0]);
        self.steady_times = states[0].times.keys().filter(is_steady).cloned().collect();
        self.steady_updates.clear();
        for (output, view) in self.views.iter().enumerate() {
            for column in view.iter().flat_map(|view| view.masks.keys()) {
                let slot = RowSlot { output, column: column.clone(), nth: 0 };
                let [plain, shifted] = states;
                let agree = |one, other| links::lost_updates(&slot, one, other).is_empty();
                if agree(plain, shifted) && agree(shifted, plain) {
                    self.steady_updates.push(slot);
                }
            }
        }
        self
    }

    /// The shape in which row numbers are generated values; `None` if there are none.
    pub fn with_row_numbers(
        &self,
        outputs: &[Output],
        reversed: &Recorded,
        judged: &Recorded,
    ) -> Option<OutputShape> {
        let mut found: BTreeSet<(usize, String)> = BTreeSet::new();
        // An output may need the row numbers of another, which it points at.
        loop {
            let known = found.clone();
            for (number, view) in self.views.iter().enumerate() {
                let (Ok(view), false) = (view, outputs[number].is_ordered) else { continue };
                let values = |number: usize, column: &str| -> BTreeSet<&String> {
                    let rows = final_rows(&self.runs[0], number);
                    rows.iter().filter_map(|row| row.get(column)).collect()
                };
                let points = |column: &str| {
                    known.iter().any(|(other, id)| {
                        *other != number && values(number, column).is_subset(&values(*other, id))
                    })
                };
                let numbering = RowNumbering {
                    view,
                    plain: &self.runs[0].application.outputs[number],
                    reversed: &reversed.application.outputs[number],
                    judged: final_rows(judged, number),
                };
                found.extend(numbering.columns(points).into_iter().map(|column| (number, column)));
            }
            if found == known {
                break;
            }
        }
        let mut shape = self.clone();
        for (number, column) in &found {
            let view = shape.views[*number].as_mut().expect("it has row numbers");
            view.masks.insert(column.clone(), Mask::Numbers { kept: BTreeSet::new() });
        }
        (!found.is_empty()).then(|| OutputShape { row_numbers: found, ..shape }.with_links(outputs))
    }

    /// The shape in which only the elements count of the outputs that have other batches in the run
    /// with a backlog; `None` if no output has.
    pub fn with_batches(&self, outputs: &[Output], backlog: &Recorded) -> Option<OutputShape> {
        let mut shape = self.clone();
        for (number, output) in outputs.iter().enumerate() {
            let runs = [&*self.runs[0], &self.runs[1], backlog].map(|run| final_rows(run, number));
            if self.views[number].is_ok()
                && let Ok(view) = stable_view(&View::of(output), &runs)
                && view.is_batched
            {
                shape.views[number] = Ok(with_sums(view, output, &runs));
            }
        }
        (shape.views != self.views).then(|| shape.with_links(outputs))
    }

    /// The view that an output would have if its rows were batches; `None` if they cannot be.
    pub fn as_batches(&self, number: usize) -> Option<View> {
        let view = self.views[number].as_ref().ok().filter(|view| !view.is_batched)?;
        as_batches(view, final_rows(&self.runs[0], number))
    }
}
