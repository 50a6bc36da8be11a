//! Single events: a sign on the line of the machine, and its name.

use super::{Diagram, TOP};
use crate::figures::dataflow::fault_sign;
use crate::font::Weight;
use crate::scene::{Anchor, Rect};
use crate::style::{INK, PAPER, RED, SOFT};
use aftermath_record::timeline::{Moment, What};
use aftermath_record::words::{amount, plural};

impl Diagram<'_> {
    pub fn moments(&mut self) {
        let moments: Vec<&Moment> =
            self.timeline.moments.iter().filter(|moment| self.has(moment.at)).collect();
        for moment in &moments {
            self.sign(moment);
        }
        let rank = |moment: &&Moment| match moment.what {
            What::Fault(_) => 0,
            What::TakesOver | What::StepsDown | What::Restarts | What::TimesOut(_) => 1,
            What::AsksAgain => 2,
            What::Suspects => 3,
            What::LastState(_) => 4,
            What::MissingHeartbeat => 5,
        };
        let mut ranked = moments;
        ranked.sort_by_key(rank);
        let mut seen: Vec<(usize, &What)> = Vec::new();
        for moment in ranked {
            // Two machines may do the same; one machine is told once.
            if seen.contains(&(moment.lane, &moment.what)) {
                continue;
            }
            seen.push((moment.lane, &moment.what));
            self.name(moment);
        }
    }

    fn sign(&mut self, moment: &Moment) {
        let x = self.x(moment.at);
        let y = Self::y(moment.lane);
        match &moment.what {
            What::Fault(_) => {
                fault_sign(&mut self.scene, (x, y), 11);
                self.labels.solid.push(Rect(x - 11, y - 11, x + 11, y + 11));
            }
            What::MissingHeartbeat => {
                for angle in 0..8 {
                    let point = |part: f64| {
                        let turn = (f64::from(angle) + part) * std::f64::consts::PI / 4.0;
                        let (dy, dx) = turn.sin_cos();
                        (x + (5.0 * dx).round() as i32, y - 14 + (5.0 * dy).round() as i32)
                    };
                    self.scene.line(&[point(0.0), point(0.5)], RED, 1);
                }
                self.labels.solid.push(Rect(x - 6, y - 20, x + 6, y - 8));
            }
            What::Suspects => {
                self.scene.circle((x, y), 8, INK, true);
                self.scene.circle((x, y), 5, PAPER, true);
            }
            What::TakesOver | What::StepsDown | What::Restarts | What::TimesOut(_) => {
                self.scene.circle((x, y), 9, PAPER, true);
                self.scene.circle((x, y), 7, INK, true);
            }
            What::AsksAgain | What::LastState(_) => match moment.to {
                Some((lane, at)) => {
                    let width = if moment.what == What::AsksAgain { 2 } else { 3 };
                    self.arrow((x, y), (self.x(at), Self::y(lane)), width);
                }
                None => self.scene.rect(Rect(x - 5, y - 12, x + 5, y - 4), INK),
            },
        }
    }

    fn arrow(&mut self, from: (i32, i32), to: (i32, i32), width: u32) {
        let down = if to.1 > from.1 { 1 } else { -1 };
        let start = (from.0, from.1 + 5 * down);
        let end = (to.0, to.1 - 4 * down);
        self.scene.line(&[start, end], INK, width);
        let base = end.1 - 9 * down;
        self.scene.area(&[end, (end.0 - 5, base), (end.0 + 5, base)], INK);
    }

    fn name(&mut self, moment: &Moment) {
        let x = self.x(moment.at);
        let y = Self::y(moment.lane);
        let (text, colour, weight) = match &moment.what {
            What::Fault(noun) => (noun.clone(), RED, Weight::Bold),
            What::TakesOver => ("takes over".to_owned(), INK, Weight::Bold),
            What::StepsDown => ("steps down".to_owned(), INK, Weight::Bold),
            What::Restarts => ("restarts".to_owned(), INK, Weight::Bold),
            What::TimesOut(_) => ("transaction times out".to_owned(), RED, Weight::Bold),
            What::AsksAgain => ("“Resend”".to_owned(), INK, Weight::Bold),
            What::Suspects => ("suspects".to_owned(), INK, Weight::Bold),
            What::LastState(bytes) => (state(*bytes), INK, Weight::Bold),
            What::MissingHeartbeat => ("missed heartbeats".to_owned(), SOFT, Weight::Regular),
        };
        let places = match (&moment.what, moment.to) {
            (What::Fault(_), _) => vec![
                ((x, TOP - 32), Anchor::Middle),
                ((x + 8, TOP - 32), Anchor::Start),
                ((x + 16, y + 22), Anchor::Start),
            ],
            (What::AsksAgain | What::LastState(_), Some((lane, at))) => {
                let x = (x + self.x(at)) / 2;
                let y = i32::midpoint(y, Self::y(lane));
                vec![
                    ((x - 10, y), Anchor::End),
                    ((x + 10, y), Anchor::Start),
                    ((x - 10, y + 18), Anchor::End),
                ]
            }
            // The take-over soon follows the suspicion: their names stand side by side.
            (What::Suspects, _) => vec![
                ((x + 6, y + 22), Anchor::End),
                ((x + 6, y - 12), Anchor::End),
                ((x, y + 38), Anchor::End),
            ],
            (What::TakesOver, _) => vec![
                ((x, y + 22), Anchor::Start),
                ((x, y + 22), Anchor::Middle),
                ((x, y + 38), Anchor::Start),
                ((x, y + 38), Anchor::End),
            ],
            _ => vec![
                ((x, y + 22), Anchor::Middle),
                ((x + 4, y + 22), Anchor::End),
                ((x - 4, y + 22), Anchor::Start),
                ((x, y + 38), Anchor::Middle),
                ((x - 12, y - 12), Anchor::End),
                ((x + 12, y - 12), Anchor::Start),
            ],
        };
        self.label(text, colour, weight, &places);
    }
}

/// "last state, 16.6 kB".
fn state(bytes: u64) -> String {
    let size = match bytes {
        0..1_000 => plural(bytes, "byte"),
        1_000..1_000_000 => format!("{} kB", amount((bytes as f64 / 100.0).round() / 10.0)),
        _ => format!("{} MB", amount((bytes as f64 / 1e5).round() / 10.0)),
    };
    format!("last state, {size}")
}
