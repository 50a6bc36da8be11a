//! The table of a trade-off figure: what to pick for each limit on the horizontal axis.

use super::dot::{Dot, HALO};
use super::remarks::UNBOUNDED;
use super::scale::worst;
use super::text::{self, Line};
use crate::font::Weight;
use crate::scene::{Anchor, Colour, Scene};
use crate::style::{self, INK, LINE, SMALL, SOFT, TEXT};
use aftermath_record::frontier::Frontier;
use aftermath_record::measure::title;
use aftermath_record::words::plural;

/// Of a longer frontier, the table has only the points at which the strategy changes.
const ALL_MAX: usize = 14;
const LINES_MAX: usize = 24;
/// A narrower table has the setting below the strategy, not beside it.
const BESIDE_MIN: i32 = 600;

/// Draws the table of a frontier below `top`, from `left` to `right`; returns its bottom.
/// `tried` names the faults.
pub(super) fn table(
    scene: &mut Scene,
    (left, top, right): (i32, i32, i32),
    frontier: &Frontier,
    dots: &[Dot<'_>],
    tried: Option<&str>,
) -> i32 {
    let all: Vec<&Dot<'_>> = frontier.points.iter().map(|at| &dots[*at]).collect();
    let Some(first) = all.first() else { return top };
    let x = first.point.x.quantity;
    let y = first.point.y.quantity;
    let picks = shown(&all);
    let (before, from) = if x.is_benefit() { ("above", "up to") } else { ("below", "from") };
    let is_wide = right - left >= BESIDE_MIN;
    let (limit_room, cost_room) = if is_wide { (170, 150) } else { (88, 68) };
    let name_at = left + limit_room + 2 * HALO + 6;
    let name_room = if is_wide { 180 } else { right - cost_room - name_at };
    let cost_at = name_at + name_room + cost_room;
    let regular = |words: &str, colour: Colour, room: i32| {
        text::lines(words, TEXT, Weight::Regular, colour, room)
    };
    let heading = format!("What to pick for {}", frontier.guarantee.words());
    let heading = tried.map_or(heading.clone(), |tried| format!("{heading}, {tried}"));
    let heading = text::lines(&heading, 13, Weight::Bold, INK, right - left);
    let mut bottom = text::write(scene, (left, top), Anchor::Start, &heading);
    let mut row = |scene: &mut Scene, [limit, name, cost]: [Vec<Line>; 3], setting: &str| {
        let top = bottom + 5;
        bottom = text::write(scene, (name_at, top), Anchor::Start, &name).max(text::write(
            scene,
            (cost_at, top),
            Anchor::End,
            &cost,
        ));
        let (at, size) =
            if is_wide { ((cost_at + 28, top), TEXT) } else { ((name_at, bottom), SMALL) };
        let setting = text::lines(setting, size, Weight::Regular, SOFT, right - at.0);
        bottom = bottom.max(text::write(scene, at, Anchor::Start, &setting));
        bottom = bottom.max(text::write(scene, (left, top), Anchor::Start, &limit)) + 5;
        scene.line(&[(left, bottom), (right, bottom)], LINE, 1);
        (name_at - HALO - 5, top + 8)
    };
    let small = |words: &str, room: i32| text::lines(words, SMALL, Weight::Regular, SOFT, room);
    let limit = format!("your limit on {}", title(x));
    let best = if y.is_benefit() { "best" } else { "cheapest" };
    let titles = [small(&limit, limit_room), small(best, name_room), small(title(y), cost_room)];
    row(scene, titles, "");
    if first.point.x.worst > 0.0 {
        let limit =
            regular(&format!("{before} {}", worst(first.point.x)), SOFT, name_at - left - 4);
        row(scene, [limit, regular("none", SOFT, name_room), Vec::new()], "");
    }
    for dot in &picks {
        let entry = dot.entry;
        let point = dot.point;
        let limit = regular(&format!("{from} {}", worst(point.x)), INK, limit_room);
        let colour = style::text_colour(entry.series);
        let name = text::lines(&entry.subject, TEXT, Weight::Bold, colour, name_room);
        let unbounded = point.row.conditions.unbounded_memory.then_some(UNBOUNDED);
        let setting = [entry.setting.as_str()].into_iter().filter(|setting| !setting.is_empty());
        let setting = setting.chain(unbounded).collect::<Vec<_>>().join("; ");
        let at = row(scene, [limit, name, regular(&worst(point.y), INK, cost_room - 4)], &setting);
        dot.draw_halo(scene, at);
        dot.draw_marker(scene, at);
    }
    if all.len() > ALL_MAX.max(picks.len()) {
        let rest = plural((all.len() - picks.len()) as u64, "more setting");
        let rest = format!("Not listed: {rest}. `aftermath pick` finds the best for your limit.");
        bottom = text::write(scene, (left, bottom + 4), Anchor::Start, &small(&rest, right - left));
    }
    bottom
}

/// The points of a frontier that have a line.
fn shown<'a>(all: &[&'a Dot<'a>]) -> Vec<&'a Dot<'a>> {
    // Of points whose limits read the same, the last is the best.
    let same_limit = all.chunk_by(|a, b| worst(a.point.x) == worst(b.point.x));
    let mut picks: Vec<&Dot<'_>> = same_limit.map(|same| same[same.len() - 1]).collect();
    if all.len() > ALL_MAX {
        let has_one_subject = picks.iter().all(|dot| dot.entry.subject == all[0].entry.subject);
        picks.dedup_by(|next, kept| !has_one_subject && next.entry.subject == kept.entry.subject);
    }
    picks.truncate(LINES_MAX);
    picks
}
