//! The downtime of the cases of a scenario, with a point for each run.

use super::frame::{EDGE, WIDTH, headed};
use crate::axis::Axis;
use crate::figures::panel::columns;
use crate::font;
use crate::scene::{Anchor, Rect, Scene};
use crate::sections::case_name;
use crate::style::{self, INK, LINE, LegendEntry, NORMAL, RED, SMALL, SOFT, TEAL, TEXT};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Status, Time};
use aftermath_record::summary::Row;
use aftermath_record::words::plural;
use aftermath_terminal::history_summary::{self, ListedRun};
use aftermath_terminal::systems::scenario_title;
use std::collections::BTreeMap;

const ROW: i32 = 36;
/// The vertical offsets of points that would cover each other.
const OFFSETS: [i32; 5] = [0, -6, 6, -12, 12];

/// Compares the rows `shown`, which are among the rows `all` of a scenario. `None`: no run of
/// theirs has a downtime.
pub(super) fn downtime(shown: &[&Row], all: &[Row]) -> Option<Scene> {
    let runs = || shown.iter().flat_map(|row| listed(row));
    let longest = runs().filter_map(seconds).reduce(f64::max)?;
    let is_application = all.iter().any(|row| row.application().is_some());
    let (outage, bound) = if is_application {
        ("a row of any output was overdue", "still down when the run ended")
    } else {
        ("writes went unacknowledged in a fault", "still down when the load ended")
    };
    let mut text = format!("The longest time for which {outage}. Each point is a run.");
    if let Some(row) = shown.iter().find(|row| (listed(row).len() as u64) < row.runs) {
        text += &format!(" The first {} of a case are shown.", listed(row).len());
    }
    if shown.iter().any(|row| row.untimed > 0) {
        text += " The machine was busy in some runs, so their times are unreliable.";
    }
    if shown.len() < all.len() {
        text += &format!(" {} not shown.", plural((all.len() - shown.len()) as u64, "more case"));
    }
    let (mut scene, y) = headed(&format!("{}: downtime", scenario_title(all)), &text);
    let names: Vec<String> = shown.iter().map(|row| case_name(row, all)).collect();
    let widest = names.iter().map(|name| font::width(name, TEXT)).max().unwrap_or(0).clamp(90, 380);
    let top = y + 22;
    let area = Rect(EDGE + widest + 24, top, WIDTH - 150, top + ROW * shown.len() as i32);
    let axis = Axis::over(0.0, (longest * 1.05).max(0.001));
    columns(&mut scene, area, &axis, true);
    scene.text((area.0 - 24, area.3 + 16), "downtime, s", SMALL, SOFT, Anchor::End);
    scene.text((WIDTH - EDGE, top - 6), "mean", SMALL, SOFT, Anchor::End);
    for ((nth, row), name) in (0..).zip(shown).zip(&names) {
        let y = top + nth * ROW + ROW / 2;
        scene.line(&[(EDGE, y - ROW / 2), (WIDTH - EDGE, y - ROW / 2)], LINE, 1);
        scene.text((EDGE, y + 4), &font::shorten(name, TEXT, widest), TEXT, INK, Anchor::Start);
        let mean = history_summary::cell(row, Quantity::Stopped);
        scene.bold((WIDTH - EDGE, y + 4), &mean, TEXT, INK, Anchor::End);
        let mut crowd: BTreeMap<i32, usize> = BTreeMap::new();
        for (run, time) in listed(row).iter().filter_map(|run| Some((run, seconds(run)?))) {
            let x = axis.pixel(time, area.0, area.2);
            let before = crowd.entry(x / 10).or_default();
            let at = (x, y + OFFSETS[*before % OFFSETS.len()]);
            *before += 1;
            point(&mut scene, at, run.status);
            if is_bound(run) {
                style::arrow(&mut scene, (at.0 + 6, at.1));
            }
        }
    }
    scene.line(&[(EDGE, area.3), (WIDTH - EDGE, area.3)], SOFT, 1);
    let mut entries: Vec<LegendEntry<'_>> = Vec::new();
    for status in [Status::Held, Status::Broken, Status::Inconclusive] {
        if runs().any(|run| run.status == status && seconds(run).is_some()) {
            let sign =
                move |scene: &mut Scene, at: Rect| point(scene, (at.2 - 5, at.1 + 6), status);
            entries.push((Box::new(sign), aftermath_record::words::status(status)));
        }
    }
    if runs().any(is_bound) {
        let sign = |scene: &mut Scene, at: Rect| style::arrow(scene, (at.2 - 14, at.1 + 6));
        entries.push((Box::new(sign), bound));
    }
    scene.height = style::legend(&mut scene, (area.0 - 24, area.3 + 42), &entries) + 14;
    Some(scene)
}

fn listed(row: &Row) -> &[ListedRun] {
    row.history.as_ref().map_or(&[], |runs| &runs.runs)
}

/// The downtime of a run, or its lower bound.
fn seconds(run: &ListedRun) -> Option<f64> {
    match run.downtime {
        Time::Ns(ns) | Time::MoreThanNs(ns) => Some(ns as f64 / 1e9),
        Time::None => None,
    }
}

fn is_bound(run: &ListedRun) -> bool {
    matches!(run.downtime, Time::MoreThanNs(_))
}

fn point(scene: &mut Scene, at: (i32, i32), status: Status) {
    match status {
        Status::Held => scene.circle(at, 4, TEAL, true),
        Status::Broken => scene.cross(at, 4, RED, 2),
        Status::Inconclusive | Status::NotCovered => scene.circle(at, 4, NORMAL, false),
    }
}
