//! The result of a fault at each kind of protocol point: rows are kinds of points, columns strategies
//! (of each case, if there are several) and kinds of faults. The colour shows the worst result,
//! hatching that nothing was claimed about some of the runs, a frame that a guarantee was broken.

mod rows;

use super::text::{EDGE, headed, lines};
use crate::font::{self, Weight};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{
    self, EXTRA, INK, LINE, LOSS, LegendEntry, POSSIBLE, RED, SMALL, SOFT, TEXT, WIDTH, WRONG,
};
use crate::sweep::{ColumnOf, SweepCell, SweptOutcome, Tally, columns};
use aftermath_record::words::{amount, list};

const STEP: i32 = 22;
const INDENT: i32 = 12;
/// The least and the most room for the names of rows, pixels.
const NAMES: (i32, i32) = (200, 560);
/// The figure grows to give each column this width, up to a limit, pixels.
const COLUMN: i32 = 90;
const WIDEST: i32 = 4_000;
/// The height of a line of the head, pixels.
const LINE_HEIGHT: i32 = 14;
const HEADING_LINES: usize = 4;

/// From harmless to bad: light to dark, in the colours that the report has for these outcomes.
fn colour(seen: SweptOutcome) -> Colour {
    match seen {
        SweptOutcome::Nothing => POSSIBLE,
        SweptOutcome::Duplicated => EXTRA,
        SweptOutcome::Lost => LOSS,
        SweptOutcome::Wrong => WRONG,
        SweptOutcome::Stuck => INK,
    }
}

pub(crate) fn heat_map(title: &str, cells: &[SweepCell]) -> Scene {
    let columns = columns(cells);
    let machines = rows::machines(cells, &columns);
    let widths = machines.iter().flat_map(|machine| {
        let rows = machine.rows.iter().map(|row| INDENT + font::width(&row.name, TEXT));
        rows.chain([font::width_in(Weight::Bold, &machine.name, TEXT)])
    });
    let room = widths.max().unwrap_or(0).clamp(NAMES.0, NAMES.1);
    let left = EDGE + room + 16;
    let count = columns.len().max(1) as i32;
    let whole = (left + COLUMN * count + EDGE).clamp(WIDTH, WIDEST);
    let width = ((whole - EDGE - left) / count).max(1);
    let about = if has_pairs(&columns) {
        "two faults, by the protocol point of the first"
    } else {
        "a fault at each protocol point"
    };
    let about =
        format!("{title}: the result of {about}. A cell counts the runs with its worst result.");
    let (mut scene, y) = headed(whole, &finding(cells), &about);
    let mut y = head(&mut scene, &columns, (left, y + 14), width);
    for machine in &machines {
        let name = font::shorten_in(Weight::Bold, &machine.name, TEXT, room);
        scene.bold((EDGE, y + 17), &name, TEXT, INK, Anchor::Start);
        y += STEP + 2;
        for row in &machine.rows {
            let name = font::shorten(&row.name, TEXT, room - INDENT);
            scene.text((EDGE + INDENT, y + 15), &name, TEXT, INK, Anchor::Start);
            for (nth, tally) in (0..).zip(&row.tallies) {
                let x = left + width * nth;
                square(&mut scene, Rect(x + 1, y + 1, x + width - 1, y + STEP - 1), tally.as_ref());
            }
            y += STEP;
        }
    }
    scene.height = legend(&mut scene, y + 28) + 16;
    scene
}

/// "Each strategy kept its own claim in 8,780 of 8,800 runs; 20 inconclusive".
fn finding(cells: &[SweepCell]) -> String {
    let all = Tally::sum(cells.iter().map(|cell| cell.tally));
    let runs =
        format!("{} run{}", amount(all.runs() as f64), if all.runs() == 1 { "" } else { "s" });
    let verdict = match (all.broken, all.kept) {
        (0, 0) => format!("No guarantee was shown in {runs}"),
        (0, kept) if kept == all.runs() => format!("Each strategy kept its own claim in {runs}"),
        (0, kept) => {
            format!("Each strategy kept its own claim in {} of {runs}", amount(kept as f64))
        }
        (broken, _) => format!("A claimed guarantee broke in {} of {runs}", amount(broken as f64)),
    };
    let others = [(all.not_covered, "not covered"), (all.idle, "inconclusive")].into_iter();
    let others = others.filter(|(runs, _)| *runs > 0);
    let others =
        Vec::from_iter(others.map(|(runs, what)| format!("{} {what}", amount(runs as f64))));
    let verdict = if others.is_empty() { verdict } else { format!("{verdict}; {}", list(others)) };
    let harms = SweptOutcome::ALL.into_iter().rev();
    let harms = harms.filter(|seen| *seen != SweptOutcome::Nothing && all.of(*seen) > 0);
    let harms = harms.map(|seen| format!("{} {}", amount(all.of(seen) as f64), seen.name()));
    match Vec::from_iter(harms) {
        harms if harms.is_empty() => verdict,
        harms => format!("{verdict}. Runs with harm: {}", list(harms)),
    }
}

/// Whether columns name the kinds of two faults.
fn has_pairs(columns: &[ColumnOf]) -> bool {
    columns.iter().any(|column| column.fault.contains(SweepCell::THEN))
}

/// Names of strategies over their columns, and of faults under them: the second of two faults below
/// the first. Returns where they end.
fn head(scene: &mut Scene, columns: &[ColumnOf], (mut left, top): (i32, i32), width: i32) -> i32 {
    let groups: Vec<_> = columns.chunk_by(|a, b| a.heading == b.heading).collect();
    let heading = |group: &[ColumnOf]| {
        let room = width * group.len() as i32 - 6;
        lines(Weight::Bold, &group[0].heading, SMALL, room, HEADING_LINES)
    };
    let most = groups.iter().map(|group| heading(group).len()).max().unwrap_or(0);
    let rule = top + LINE_HEIGHT * most as i32 + 6;
    for group in groups {
        let right = left + width * group.len() as i32;
        for (nth, line) in (0..).zip(heading(group).iter().rev()) {
            let at = ((left + right) / 2, rule - 6 - LINE_HEIGHT * nth);
            scene.bold(at, line, SMALL, INK, Anchor::Middle);
        }
        scene.line(&[(left + 3, rule), (right - 3, rule)], SOFT, 1);
        for (nth, column) in (0..).zip(group) {
            for (line, fault) in (1..).zip(column.fault.split(SweepCell::THEN)) {
                let name = fault_name(fault, if line > 1 { "+ " } else { "" }, width - 4);
                let at = (left + width * nth + width / 2, rule + LINE_HEIGHT * line);
                scene.text(at, &name, SMALL, SOFT, Anchor::Middle);
            }
        }
        left = right;
    }
    rule + LINE_HEIGHT * if has_pairs(columns) { 2 } else { 1 }
}

/// The name of a fault, or its last word if there is no room: "process crash", "crash".
fn fault_name(fault: &str, before: &str, room: i32) -> String {
    let whole = format!("{before}{}", fault.replace('-', " "));
    if font::width(&whole, SMALL) <= room {
        return whole;
    }
    font::shorten(&format!("{before}{}", fault.rsplit('-').next().unwrap_or(fault)), SMALL, room)
}

/// One cell, with the longest of its wordings that fits.
fn square(scene: &mut Scene, rect: Rect, tally: Option<&Tally>) {
    let middle = (rect.0 + rect.2) / 2;
    let Some(tally) = tally else {
        return scene.line(&[(middle - 3, rect.1 + 10), (middle + 3, rect.1 + 10)], LINE, 1);
    };
    let worst = tally.worst();
    let shows_nothing = worst == SweptOutcome::Nothing && tally.idle == tally.runs();
    let ground = if shows_nothing { style::PAPER } else { colour(worst) };
    scene.rect(rect, ground);
    if shows_nothing {
        scene.outline(rect, LINE);
    }
    if tally.not_covered > 0 {
        scene.hatch(rect, style::ink_on(ground));
    }
    if tally.broken > 0 {
        for inset in 0..3 {
            let frame = Rect(rect.0 + inset, rect.1 + inset, rect.2 - inset, rect.3 - inset);
            scene.outline(frame, RED);
        }
    }
    let fits = |text: &String| font::width(text, SMALL) <= rect.2 - rect.0 - 8;
    let Some(text) = wordings(tally).into_iter().find(fits) else { return };
    let half = font::width(&text, SMALL) / 2 + 1;
    scene.rect(Rect(middle - half, rect.1 + 3, middle + half, rect.3 - 3), ground);
    let ink = if shows_nothing { SOFT } else { style::ink_on(ground) };
    scene.text((middle, rect.3 - 6), &text, SMALL, ink, Anchor::Middle);
}

/// What a cell may say, longest first.
fn wordings(tally: &Tally) -> Vec<String> {
    let worst = tally.worst();
    let runs = tally.runs();
    let (count, what) = match worst {
        _ if runs == 0 => return vec!["not tested".to_owned()],
        _ if tally.broken > 0 => (tally.broken, "broken"),
        SweptOutcome::Nothing if tally.kept > 0 => (tally.kept, "held"),
        SweptOutcome::Nothing if tally.not_covered > 0 => (tally.not_covered, "not covered"),
        SweptOutcome::Nothing => return vec!["inconclusive".to_owned(), "?".to_owned()],
        _ => (tally.of(worst), worst.name()),
    };
    let number = amount(count as f64);
    let share = (count < runs).then(|| format!("{number} of {}", amount(runs as f64)));
    let longest = share.iter().map(|share| format!("{share} {what}"));
    longest.chain([format!("{number} {what}"), number]).collect()
}

/// Returns where it ends.
fn legend(scene: &mut Scene, top: i32) -> i32 {
    let sign = |seen| move |scene: &mut Scene, rect: Rect| scene.rect(rect, colour(seen));
    let mut entries: Vec<LegendEntry<'_>> = SweptOutcome::ALL
        .iter()
        .map(|seen| (Box::new(sign(*seen)) as Box<_>, seen.name()))
        .collect();
    entries.push((Box::new(|scene, rect| scene.hatch(rect, INK)), "some not covered"));
    entries.push((Box::new(|scene, rect| scene.outline(rect, RED)), "guarantee broken"));
    style::legend(scene, (EDGE, top), &entries)
}
