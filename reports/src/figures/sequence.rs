//! The sequence diagram of a run with a fault at a step. Each host has a vertical line, and time
//! runs downwards, one row for each call. Calls are microseconds apart and a restart takes seconds,
//! so the rows keep the order but not the distances.

use super::text::{EDGE, headed};
use crate::font::{self, Weight};
use crate::scene::{Anchor, Colour, Rect, Scene};
use crate::style::{FAULT, IMPOSSIBLE, INK, MISSING, NORMAL, OCHRE, PAPER, RED, SMALL, SOFT, TEXT};
use aftermath_record::history::History;
use aftermath_record::record::Record;
use aftermath_record::words::{capital, distinct, shown_case, step_run};
use aftermath_terminal::sequence::{Entry, EntryKind, entries, is_client};

/// The findings of a case that get a diagram.
pub(crate) const DIAGRAMS_MAX: usize = 30;

const PLAIN_TITLE: &str = "the calls around the fault";
const WIDTH: i32 = 680;
/// The right end of the times.
const TIMES: i32 = 84;
/// The lines of the first and of the last host.
const FIRST_LANE: i32 = 134;
const LAST_LANE: i32 = WIDTH - 80;
/// The line of the last host, if that has labels of its own.
const LAST_LABELLED_LANE: i32 = WIDTH - 290;
const ROW: i32 = 26;
/// The most lines of hosts. Further hosts share the last one.
const LANES_MAX: usize = 6;
/// The distance of a label from the line of its host.
const INDENT: i32 = 14;

/// The vertical lines: aftermath's client, the nodes whose calls are shown, and their other peers.
struct Lanes {
    hosts: Vec<String>,
    /// The position of the last line.
    last_x: i32,
}

impl Lanes {
    fn of(entries: &[Entry], history: &History) -> Lanes {
        let nodes = entries.iter().map(|entry| entry.node);
        let peers = entries.iter().filter_map(|entry| entry.kind.peer());
        let clients = peers.clone().filter(|peer| is_client(peer, history)).take(1);
        let hosts = distinct(clients.chain(nodes).chain(peers).map(str::to_owned));
        let mut lanes = Lanes { hosts, last_x: LAST_LANE };
        // The label of a file or of a fault stands to the right of its node, and needs room there.
        let mut labelled = entries.iter().filter(|entry| entry.kind.peer().is_none());
        if labelled.any(|entry| lanes.index(entry.node) + 1 == lanes.count()) {
            lanes.last_x = LAST_LABELLED_LANE;
        }
        lanes
    }

    fn count(&self) -> usize {
        self.hosts.len().min(LANES_MAX)
    }

    fn spacing(&self) -> i32 {
        (self.last_x - FIRST_LANE) / (self.count() as i32 - 1).max(1)
    }

    fn index(&self, host: &str) -> usize {
        self.hosts.iter().position(|known| known == host).unwrap_or(0).min(LANES_MAX - 1)
    }

    fn x(&self, host: &str) -> i32 {
        FIRST_LANE + self.index(host) as i32 * self.spacing()
    }

    /// Whether a host has no line of its own.
    fn is_shared(&self, host: &str) -> bool {
        self.hosts.len() > LANES_MAX && self.index(host) == LANES_MAX - 1
    }

    /// Draws the names with their base line at `top`, and the lines below them.
    fn draw(&self, scene: &mut Scene, top: i32, bottom: i32) {
        let room = (self.spacing() - 8).min(2 * (WIDTH - LAST_LANE) - 8);
        for host in &self.hosts[..self.count()] {
            let name = if self.is_shared(host) { "others" } else { host };
            let name = font::shorten_in(Weight::Bold, name, TEXT, room);
            let x = self.x(host);
            scene.bold((x, top), &name, TEXT, INK, Anchor::Middle);
            scene.line(&[(x, top + 7), (x, bottom)], MISSING, 2);
        }
    }
}

/// The diagram of a run; `None` if it has no fault at a step, or no points.
pub(crate) fn sequence(record: &Record) -> Option<Scene> {
    titled(record, step_run::finding(record).as_deref().unwrap_or(PLAIN_TITLE))
}

/// The same for a place whose heading already states the finding.
pub(crate) fn below_its_finding(record: &Record) -> Option<Scene> {
    titled(record, PLAIN_TITLE)
}

fn titled(record: &Record, title: &str) -> Option<Scene> {
    let entries = entries(record);
    if entries.is_empty() {
        return None;
    }
    let run = &record.run;
    let name = format!("{}: {}, seed {}", run.scenario, shown_case(&run.case), run.seed);
    let (mut scene, heading_y) = headed(WIDTH, &capital(title), &name);
    let lanes = Lanes::of(&entries, record.history.as_deref()?);
    let top = heading_y + 30;
    let bottom = top + 12 + entries.iter().map(height).sum::<i32>();
    lanes.draw(&mut scene, top, bottom);
    let mut row_top = top + 10;
    for entry in &entries {
        draw_entry(&mut scene, entry, &lanes, row_top);
        row_top += height(entry);
    }
    let note = "Times count from the first fault. Distances are not to scale, and not \
        all calls are shown.";
    scene.text((EDGE, bottom + 20), note, SMALL, SOFT, Anchor::Start);
    scene.height = bottom + 32;
    Some(scene)
}

/// A call that did damage has a second row, which says so.
fn height(entry: &Entry) -> i32 {
    if entry.damage.is_some() { 2 * ROW } else { ROW }
}

/// Draws the row that begins at `top`.
fn draw_entry(scene: &mut Scene, entry: &Entry, lanes: &Lanes, top: i32) {
    let x = lanes.x(entry.node);
    let middle = top + ROW / 2 + 1;
    let band = Rect(TIMES + 8, top + 4, WIDTH - EDGE, top + ROW - 1);
    match entry.kind {
        EntryKind::Send(peer)
        | EntryKind::Receive(peer)
        | EntryKind::LostReply(peer)
        | EntryKind::LostRequest(peer) => {
            draw_message(scene, entry, lanes, peer, top);
        }
        EntryKind::File => {
            scene.rect(Rect(x - 4, middle - 4, x + 4, middle + 4), INK);
            label(scene, (x + INDENT, middle + 4), &entry.text, INK);
        }
        EntryKind::Fault => {
            scene.rect(band, IMPOSSIBLE);
            scene.cross((x, middle), 5, RED, 2);
            banner(scene, (x + INDENT, middle + 4), entry, RED);
        }
        EntryKind::Event => {
            scene.rect(band, FAULT);
            scene.circle((x, middle), 4, OCHRE, true);
            banner(scene, (x + INDENT, middle + 4), entry, OCHRE);
        }
    }
    scene.text((TIMES, middle + 4), &entry.when, SMALL, SOFT, Anchor::End);
}

/// An arrow with its name above it. A lost message ends in a cross before it reaches its host.
fn draw_message(scene: &mut Scene, entry: &Entry, lanes: &Lanes, peer: &str, top: i32) {
    let node_x = lanes.x(entry.node);
    let peer_x = lanes.x(peer);
    let y = top + ROW - 4;
    let colour = match entry.kind {
        EntryKind::LostReply(_) => {
            lost_arrow(scene, peer_x, node_x, y);
            RED
        }
        EntryKind::LostRequest(_) => {
            lost_arrow(scene, node_x, peer_x, y);
            RED
        }
        EntryKind::Send(_) if entry.damage.is_some() => {
            arrow(scene, node_x, peer_x, y, RED);
            RED
        }
        EntryKind::Receive(_) => {
            arrow(scene, peer_x, node_x, y, NORMAL);
            SOFT
        }
        _ => {
            arrow(scene, node_x, peer_x, y, INK);
            INK
        }
    };
    let mut text = entry.text.clone();
    if lanes.is_shared(peer) {
        text += &format!(" ({peer})");
    }
    let x = node_x.min(peer_x) + INDENT;
    label(scene, (x, y - 6), &text, colour);
    if let Some(damage) = entry.damage {
        draw_damage(scene, (x, y + 18), damage);
    }
}

/// The words below a call that did damage, with a sign that points up at it.
fn draw_damage(scene: &mut Scene, (x, y): (i32, i32), damage: &str) {
    let text = font::shorten_in(Weight::Bold, damage, TEXT, WIDTH - EDGE - x - 16);
    let width = font::width_in(Weight::Bold, &text, TEXT);
    scene.rect(Rect(x - 2, y - 12, x + width + 18, y + 4), PAPER);
    scene.area(&[(x + 5, y - 10), (x, y), (x + 10, y)], RED);
    scene.bold((x + 16, y), &text, TEXT, RED, Anchor::Start);
}

fn arrow(scene: &mut Scene, from_x: i32, to_x: i32, y: i32, colour: Colour) {
    let base = to_x - (to_x - from_x).signum() * 8;
    scene.line(&[(from_x, y), (base, y)], colour, 1);
    scene.area(&[(to_x, y), (base, y - 3), (base, y + 3)], colour);
}

fn lost_arrow(scene: &mut Scene, from_x: i32, to_x: i32, y: i32) {
    let end = to_x - (to_x - from_x).signum() * 7;
    scene.dashed((from_x, y), (end, y), 4, RED);
    scene.cross((end, y), 4, RED, 2);
}

/// A name on blank paper, because it may cross the lines of other hosts.
fn label(scene: &mut Scene, (x, y): (i32, i32), text: &str, colour: Colour) {
    let text = font::shorten(text, TEXT, WIDTH - EDGE - x);
    scene.rect(Rect(x - 2, y - 11, x + font::width(&text, TEXT) + 2, y + 3), PAPER);
    scene.text((x, y), &text, TEXT, colour, Anchor::Start);
}

/// What happened to a node, in the band across its row.
fn banner(scene: &mut Scene, (x, y): (i32, i32), entry: &Entry, colour: Colour) {
    let text = format!("{} {}", entry.node, entry.text);
    let text = font::shorten_in(Weight::Bold, &text, TEXT, WIDTH - EDGE - x - 4);
    scene.bold((x, y), &text, TEXT, colour, Anchor::Start);
}
