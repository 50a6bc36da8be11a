//! One case in the plot of systems: where it stands, and how it is marked.

use crate::scene::{Colour, Rect, Scene};
use crate::style::{self, ARROW, MARKER, OCHRE, RED, SOFT};
use aftermath_record::record::Status;
use aftermath_record::systems::{Form, Group, Line, Metric};

/// The worst that happened in any run of a case.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Harm {
    Loss,
    /// Duplicates, two leaders, or a broken run.
    Other,
    None,
}

impl Harm {
    fn of(line: &Line<'_>) -> Harm {
        let is_broken = line.row.verdict() == Status::Broken;
        if line.has(Metric::Lost) {
            Harm::Loss
        } else if is_broken || line.has(Metric::Duplicates) || line.has(Metric::TwoLeaders) {
            Harm::Other
        } else {
            Harm::None
        }
    }

    pub fn colour(self) -> Colour {
        match self {
            Harm::Loss => RED,
            Harm::Other => OCHRE,
            Harm::None => SOFT,
        }
    }

    /// Draws the frame around a marker; returns the area that both cover.
    pub fn draw(self, scene: &mut Scene, (x, y): (i32, i32)) -> Rect {
        let reach = if self == Harm::None { MARKER } else { MARKER + 3 };
        let area = Rect(x - reach, y - reach, x + reach, y + reach);
        match self {
            Harm::Loss => {
                [0, 1].iter().for_each(|more| scene.circle((x, y), reach + more, RED, false))
            }
            Harm::Other => scene.outline(area, OCHRE),
            Harm::None => {}
        }
        area
    }
}

pub(super) struct Point<'a> {
    pub group: &'a Group<'a>,
    pub line: &'a Line<'a>,
    /// The same for all forms and versions of a system.
    pub series: usize,
    pub downtime_ms: f64,
    /// Whether the downtime is a lower bound.
    pub is_bound: bool,
    pub bytes: Option<f64>,
    pub harm: Harm,
    /// Whether the absence of a ring is no evidence that nothing was lost.
    pub is_open: bool,
}

impl<'a> Point<'a> {
    /// `None` without a downtime. `names` are those of all systems.
    pub fn of(group: &'a Group<'a>, line: &'a Line<'a>, names: &[String]) -> Option<Point<'a>> {
        let (row, harm) = (line.row, Harm::of(line));
        let lacks_evidence =
            line.runs[Metric::Lost].n < row.runs || row.status == Status::Inconclusive;
        Some(Point {
            group,
            line,
            series: names.iter().position(|name| *name == group.name)?,
            downtime_ms: downtime_ms(line)?,
            is_bound: line.runs[Metric::Downtime].beyond > 0,
            bytes: line.runs[Metric::Overhead].mean(),
            harm,
            is_open: lacks_evidence && harm != Harm::Loss,
        })
    }

    pub fn looks_like(&self, other: &Point<'_>) -> bool {
        let looks = |point: &Point<'_>| (point.series, point.group.form, point.harm, point.is_open);
        looks(self) == looks(other)
    }

    pub fn draw_marker(&self, scene: &mut Scene, at: (i32, i32)) {
        style::marker(scene, at, self.series, self.group.form != Form::Real);
    }

    /// Returns the area that it covers.
    pub fn draw(&self, scene: &mut Scene, at: (i32, i32)) -> Rect {
        self.draw_marker(scene, at);
        let area = self.harm.draw(scene, at);
        if !self.is_bound {
            return area;
        }
        style::arrow(scene, (area.2, at.1));
        Rect(area.0, area.1, area.2 + ARROW, area.3)
    }
}

/// The mean downtime, or a lower bound of it.
pub(super) fn downtime_ms(line: &Line<'_>) -> Option<f64> {
    line.runs[Metric::Downtime].least_mean().map(|ns| ns / 1e6)
}
