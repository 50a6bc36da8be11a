//! The values of `templates/outputs.html`: the outputs of an application, with its cases side by side.

use aftermath_record::summary::Row;
use aftermath_record::words::capital;
use aftermath_terminal::outputs::{self, COSTS_TITLE, DISCOVERED_TITLE, Line, SWEPT_TITLE};
use minijinja::context;
use minijinja::value::{Serde, Value};

/// `None` if no row has outputs. The rows are of one section.
pub(super) fn values(rows: &[Row]) -> Option<Value> {
    let table = outputs::table(rows);
    let is_swept = rows.iter().any(Row::is_swept);
    (!table.is_empty()).then(|| {
        context! {
            title => if is_swept { capital(SWEPT_TITLE) } else { "Outputs".to_owned() },
            table => Serde(table),
            findings => Serde(outputs::lines(rows).iter().map(Line::finding).collect::<Vec<_>>()),
            notes => outputs::notes(rows),
            discovered_title => DISCOVERED_TITLE,
            definitions => outputs::definitions(rows).join("\n"),
            costs_title => capital(COSTS_TITLE),
            costs => is_swept.then(|| Serde(outputs::costs(rows))),
        }
    })
}
