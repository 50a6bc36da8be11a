//! What the two main reference runs say about the replies to one input.

use crate::expect::columns::{ColumnNames, columns_of, list_columns, stable_view};
use crate::expect::expectation::ExpectedOutputs;
use aftermath_core::application::cells::STATUS;
use aftermath_core::application::lists::INHERITED;
use aftermath_core::application::masks::ANY;
use aftermath_core::application::{Application, Compare, Output, Row, Source, View, counted};
use aftermath_core::workload::Recorded;

/// The column that tells the replies to different messages apart.
const MESSAGE: &str = "#message";

/// The replies of a run to a message, in their order. Which node of a role has served it is left out.
pub fn replies_to(run: &Recorded, message: usize) -> Vec<Row> {
    let mut replies = run.application.replies.get(&message).cloned().unwrap_or_default();
    for reply in &mut replies {
        for cell in reply.values_mut().filter(|cell| run.nodes.contains(cell)) {
            cell.truncate(cell.trim_end_matches(|last: char| last.is_ascii_digit()).len());
        }
        reply.insert(MESSAGE.to_string(), message.to_string());
    }
    replies
}

#[derive(Clone)]
pub struct ReplyShape {
    /// The part of a reply that is compared. The order of a list never is.
    pub view: View,
    /// The messages of the input that both runs have acknowledged.
    pub messages: Vec<usize>,
    /// The columns that are the same in all replies, whatever their input was.
    pub constant: ColumnNames,
}

impl ReplyShape {
    /// `None` if the input has no replies, or the scenario ignores them.
    pub fn of(
        application: &Application,
        input: usize,
        expectation: &ExpectedOutputs,
    ) -> Option<ReplyShape> {
        let ignore = application.inputs[input].ignored_in_reply.clone();
        let runs = [&expectation.plain, &expectation.shifted];
        let has_replies = |message: &usize| {
            application.messages[*message].input == input
                && runs.iter().all(|run| run.application.replies.contains_key(message))
        };
        let messages = Vec::from_iter((0..application.messages.len()).filter(has_replies));
        if messages.is_empty() || ignore.iter().any(|field| field == ANY) {
            return None;
        }
        let [plain, shifted] = runs
            .map(|run| Vec::from_iter(messages.iter().map(|it| replies_to(run, *it).remove(0))));
        let key = vec![MESSAGE.to_string()];
        let as_output = Output::new("", &[], Source::Command(String::new()));
        let written = View::of(&Output { key, compare: Compare::Key, ignore, ..as_output });
        let view = view_of(written, [&plain, &shifted]);
        let rows =
            Vec::from_iter(plain.iter().map(|reply| view.reduce(std::slice::from_ref(reply))));
        let mut constant = columns_of(rows.iter().flatten());
        constant.retain(|column| {
            rows.iter().all(|own| cells_in(own, column) == cells_in(&rows[0], column))
        });
        Some(ReplyShape { view, messages, constant })
    }

    /// A reply as it is compared: a row, and one for each element of its lists.
    pub fn rows_of(&self, reply: &Row) -> Vec<Row> {
        self.view.reduce(std::slice::from_ref(reply))
    }

    /// The columns in which two replies differ.
    pub fn differing_columns(&self, one: &Row, other: &Row) -> ColumnNames {
        let [one, other] = [one, other].map(|reply| self.rows_of(reply));
        let mut columns = columns_of(one.iter().chain(&other));
        columns.retain(|column| !column.starts_with(INHERITED) && column != MESSAGE);
        let mut differing = columns.clone();
        differing.retain(|column| cells_in(&one, column) != cells_in(&other, column));
        // The elements of a list, or the entries of an object, may also pair the same values in another way.
        if differing.is_empty() && counted(&one) != counted(&other) {
            return &self.view.lists | &self.view.entries.patterns;
        }
        differing
    }
}

/// The values of a column in some rows, sorted.
pub fn cells_in<'a>(rows: &'a [Row], column: &str) -> Vec<&'a String> {
    let mut cells = Vec::from_iter(rows.iter().filter_map(|row| row.get(column)));
    cells.sort();
    cells
}

/// Lists whose lengths differ even without faults are left out.
fn view_of(written: View, runs: [&[Row]; 2]) -> View {
    let mut view = written;
    loop {
        let lists = list_columns(&view, &view.reduce(runs[0]));
        if lists.is_empty() {
            break;
        }
        for list in lists {
            view.lists.insert(list.clone());
            if view.unfold(runs[0]).len() != view.unfold(runs[1]).len() {
                view.lists.remove(&list);
                view.left_out.insert(list);
            }
        }
    }
    stable_view(&view, &runs).unwrap_or_else(|_| {
        let mut all = columns_of(runs.into_iter().flatten());
        all.retain(|column| ![MESSAGE, STATUS].contains(&column.as_str()));
        View { left_out: all, lists: ColumnNames::new(), ..view }
    })
}
