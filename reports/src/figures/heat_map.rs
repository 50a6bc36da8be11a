//! The result of a failure at each kind of places: rows are kinds of places, columns strategies (of
//! each case, if there are several) and ways to fail. The colour shows the worst result, hatching
//! that nothing was claimed about some of the runs, a frame that a claim was broken.

use crate::font;
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{self, INK, LINE, SMALL, SOFT, TEXT, WIDTH};
use crate::sweep::{ColumnOf, FEW_FAULTS, SweepCell, SweptOutcome, Tally, columns, rows};

const STEP: i32 = 18;
const TOP: i32 = 104;
/// Room for names of rows, pixels.
const NAMES: i32 = 330;
/// With many ways to fail, the figure grows to give each column this width, up to a limit, pixels.
const COLUMN: i32 = 62;
const COLUMN_OF_PAIRS: i32 = 80;
const WIDEST: i32 = 4_000;
/// The height of a line of the head, pixels.
const LINE_HEIGHT: i32 = 14;

/// From harmless to bad: light to dark, and told apart without colour vision.
fn colour(seen: SweptOutcome) -> Colour {
    match seen {
        SweptOutcome::Nothing => (229, 241, 236),
        SweptOutcome::Duplicated => (158, 202, 225),
        SweptOutcome::Lost => (253, 190, 110),
        SweptOutcome::Wrong => (213, 94, 0),
        SweptOutcome::Stuck => (70, 20, 40),
    }
}

pub(crate) fn heat_map(title: &str, cells: &[SweepCell]) -> Scene {
    let (rows, columns) = (rows(cells), columns(cells));
    let bottom = TOP + STEP * rows.len() as i32;
    let (about, column) = if has_pairs(&columns) {
        ("two faults, by the protocol point of the first", COLUMN_OF_PAIRS)
    } else {
        ("a fault at each protocol point", COLUMN)
    };
    let about = format!("{title}: the result of {about}");
    let are_many = columns.chunk_by(|a, b| a.heading == b.heading).any(|of| of.len() > FEW_FAULTS);
    let wanted = if are_many || has_pairs(&columns) {
        NAMES + column * columns.len() as i32 + 20
    } else {
        WIDTH
    };
    let whole = wanted.clamp(WIDTH, WIDEST);
    let mut scene = Scene::new(whole, bottom + 78, &about);
    style::title(&mut scene, &about);
    let width = (whole - 20 - NAMES) / columns.len().max(1) as i32;
    head(&mut scene, &columns, width);
    for (nth, (name, cells)) in rows.iter().enumerate() {
        let y = TOP + STEP * nth as i32;
        let name = font::shorten(name, SMALL, NAMES - 30);
        scene.text((NAMES - 8, y + 13), &name, SMALL, INK, Anchor::End);
        for (nth, column) in columns.iter().enumerate() {
            let left = NAMES + width * nth as i32;
            let rect = Rect(left + 1, y + 1, left + width - 1, y + STEP - 1);
            match cells.iter().find(|cell| column.has(cell)) {
                Some(cell) => square(&mut scene, rect, &cell.tally),
                None => scene.line(
                    &[(left + width / 2 - 3, y + 9), (left + width / 2 + 3, y + 9)],
                    LINE,
                    1,
                ),
            }
        }
    }
    foot(&mut scene, bottom);
    scene
}

/// Whether columns name the kinds of two failures.
fn has_pairs(columns: &[ColumnOf]) -> bool {
    columns.iter().any(|column| column.fault.contains(SweepCell::THEN))
}

/// Names of strategies over their columns, and of ways to fail under them: the second of two
/// failures below the first.
fn head(scene: &mut Scene, columns: &[ColumnOf], width: i32) {
    let top = if has_pairs(columns) { TOP - LINE_HEIGHT } else { TOP };
    let mut at = 0;
    for group in columns.chunk_by(|a, b| a.heading == b.heading) {
        let left = NAMES + width * at;
        let right = left + width * group.len() as i32;
        for (nth, line) in lines(&group[0].heading, right - left - 6).iter().rev().enumerate() {
            let at = ((left + right) / 2, top - 26 - LINE_HEIGHT * nth as i32);
            scene.text(at, line, SMALL, INK, Anchor::Middle);
        }
        scene.line(&[(left + 3, top - 21), (right - 3, top - 21)], SOFT, 1);
        for (nth, ColumnOf { fault, .. }) in group.iter().enumerate() {
            let middle = left + width * nth as i32 + width / 2;
            for (line, fault) in (0..).zip(fault.split(SweepCell::THEN)) {
                // Of `process-crash` and `machine-loss` the last word says it.
                let word = fault.rsplit('-').next().unwrap_or(fault);
                let plus = if line > 0 { "+ " } else { "" };
                let word = font::shorten(&format!("{plus}{word}"), SMALL, width - 4);
                let at = (middle, top - 8 + LINE_HEIGHT * line);
                scene.text(at, &word, SMALL, SOFT, Anchor::Middle);
            }
        }
        at += group.len() as i32;
    }
}

/// A name in one line, or in two that part at its last hyphen.
fn lines(name: &str, room: i32) -> Vec<String> {
    let short = |text: &str| font::shorten(text, SMALL, room);
    match name.rfind('-') {
        Some(at) if font::width(name, SMALL) > room => {
            vec![short(&name[..=at]), short(&name[at + 1..])]
        }
        _ => vec![short(name)],
    }
}

/// One cell: how many of its runs came to its worst.
fn square(scene: &mut Scene, rect: Rect, counts: &Tally) {
    let worst = counts.worst();
    scene.rect(rect, colour(worst));
    if counts.not_covered > 0 {
        scene.hatch(rect, style::ink_on(colour(worst)));
    }
    if counts.broken > 0 {
        scene.outline(rect, INK);
        scene.outline(Rect(rect.0 + 1, rect.1 + 1, rect.2 - 1, rect.3 - 1), INK);
    }
    let count = counts.of(worst).to_string();
    let width = font::width(&count, SMALL);
    if counts.not_covered > 0 || width > rect.2 - rect.0 - 4 {
        return;
    }
    let middle = (rect.0 + rect.2) / 2;
    let ink = style::ink_on(colour(worst));
    scene.text((middle, rect.3 - 4), &count, SMALL, ink, Anchor::Middle);
}

fn foot(scene: &mut Scene, bottom: i32) {
    let seen =
        |seen: SweptOutcome| move |scene: &mut Scene, rect: Rect| scene.rect(rect, colour(seen));
    let mut entries: Vec<style::LegendEntry<'_>> =
        SweptOutcome::ALL.iter().map(|s| (Box::new(seen(*s)) as Box<_>, s.name())).collect();
    entries.push((Box::new(|scene, rect| scene.hatch(rect, INK)), "some not covered"));
    entries.push((Box::new(|scene, rect| scene.outline(rect, INK)), "guarantee broken"));
    let last = style::legend(scene, (20, bottom + 28), &entries);
    let note = "Colour: the worst result. Number: the runs with that result.";
    scene.text((20, last + 26), note, TEXT, SOFT, Anchor::Start);
}
