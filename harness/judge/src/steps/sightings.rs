//! Samples the points of a run for the aimed search of a cluster, which aims later faults at them.
//!
//! A run has up to half a million points, and few of each step are kept. The words *episode*, *edge*
//! and *sighting* are defined in `harness/runner/src/explore/fault_search/aimed/cluster/mod.rs`.

use aftermath_core::cluster::{CLIENTS, ClusterSpec};
use aftermath_core::faults::Keeps;
use aftermath_core::points::{Action, FileChange, Message, Point};
use aftermath_core::seed::{Draw, Seed};
use aftermath_core::workload::{Burst, Recorded};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Outside a burst, only so many points of a step count after each edge of an episode. Later ones
/// would need long windows.
pub const NTH_MAX: u64 = 4;
/// Log lines of a node are one moment unless it does something else between them, or waits so long.
const SAME_MOMENT_NS: Nanos = 5 * MILLISECOND;
/// A change of a file belongs to the same work as a rename if it comes within this time.
const AFTER_RENAME_NS: Nanos = 100 * MILLISECOND;

/// What the search needs to know to aim a fault at the same point in a later run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Sighting {
    /// The role and the step. Messages of an unknown protocol share a class if their sizes are close.
    pub class: String,
    /// Whether its name says what the node does, which the size of a message does not.
    pub has_telling_name: bool,
    /// The name of the step, with the role of its peer.
    pub step: String,
    pub kind: StepKind,
    pub node: String,
    pub role: String,
    pub peer_is_node: bool,
    /// Whether a fault here differs from one at the node's previous point. Of the lines that a node
    /// logs in a row, only the first is distinct.
    pub is_distinct: bool,
    /// The number of its episode in the joined schedule.
    pub episode: usize,
    /// The last edge of the episode before it. This time and the next count from the episode's start.
    pub from_ns: Nanos,
    pub at_ns: Nanos,
    /// Its number among the node's points of this step since that edge.
    pub nth: u64,
    /// Set if the sighting stands for a power loss with this outcome. Few points of a step may allow
    /// one, such as the write that crosses a page, so these are sampled by themselves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keeps: Option<Keeps>,
    /// The step of a rename, if the sighting stands for the node's first change of a file after that.
    /// The same write to a log can be routine, or half of storing a snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after_rename: Option<String>,
}

impl Sighting {
    /// Its class, or that of the rename for which it stands. Threads take turns differently, so many
    /// changes can be the first after one rename.
    pub fn aimed_class(&self) -> String {
        match &self.after_rename {
            Some(rename) => format!("{}: {rename}", self.role),
            None => self.class.clone(),
        }
    }

    pub fn is_rename(&self) -> bool {
        self.step.starts_with("rename ")
    }

    /// Whether the step can leave a file without any content.
    pub fn leaves_empty_file(&self) -> bool {
        self.step.starts_with("create ") || self.step.starts_with("truncate ")
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum StepKind {
    Send,
    Answer,
    Receipt,
    File,
    LogLine,
}

/// The points of a class that are sampled together.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    class: String,
    keeps: Option<Keeps>,
    is_after_rename: bool,
    /// Set for renames. They are few, and it matters whether their node had to catch up.
    node: Option<String>,
}

impl Group {
    fn of(sighting: &Sighting) -> Group {
        let is_by_node = sighting.is_rename() && sighting.keeps.is_none();
        Group {
            class: sighting.aimed_class(),
            keeps: sighting.keeps,
            is_after_rename: sighting.after_rename.is_some(),
            node: is_by_node.then(|| sighting.node.clone()),
        }
    }
}

/// The points that are kept of one group.
struct Kept {
    /// The one that needs the least time, so that more episodes fit into a run.
    soonest: Sighting,
    drawn: Sighting,
    /// The number of points from which `drawn` was drawn.
    count: u64,
}

/// The time from one edge of an episode to the next edge.
pub struct Stretch<'a> {
    /// The number of the episode.
    pub episode: usize,
    pub bursts: &'a [Burst],
    pub episode_start_ns: Nanos,
    /// Its start within the episode.
    pub from_ns: Nanos,
}

impl Stretch<'_> {
    fn starts_at_ns(&self) -> Nanos {
        self.episode_start_ns + self.from_ns
    }
}

/// What is kept of the points of a run.
pub struct Sample {
    /// The classes of the steps that came before the first fault.
    pub ordinary: Vec<String>,
    /// For each class, its soonest point, and one that the seed drew if that is another.
    pub steps: Vec<Sighting>,
}

/// Samples the points of a run. `stretches` are in the order of time, and the first is the time
/// before any fault.
pub fn sample(stretches: &[Stretch], spec: &ClusterSpec, run: &Recorded, seed: Seed) -> Sample {
    let draw = &mut seed.stream("swarm/sightings");
    let mut kept: BTreeMap<Group, Kept> = BTreeMap::new();
    let mut ordinary = Vec::new();
    for sighting in walk(stretches, spec, run) {
        if sighting.episode == 0 && !ordinary.contains(&sighting.class) {
            ordinary.push(sighting.class.clone());
        }
        keep(&mut kept, sighting, draw);
    }
    let mut steps = Vec::new();
    for Kept { soonest, drawn, .. } in kept.into_values() {
        let other = (drawn != soonest).then_some(drawn);
        steps.extend([soonest].into_iter().chain(other));
    }
    Sample { ordinary, steps }
}

fn keep(kept: &mut BTreeMap<Group, Kept>, sighting: Sighting, draw: &mut Draw) {
    let group = Group::of(&sighting);
    let Some(class) = kept.get_mut(&group) else {
        let first = Kept { soonest: sighting.clone(), drawn: sighting, count: 1 };
        kept.insert(group, first);
        return;
    };
    let rank = |sighting: &Sighting| (!sighting.is_distinct, sighting.at_ns);
    if rank(&sighting) < rank(&class.soonest) {
        class.soonest = sighting.clone();
    }
    class.count += 1;
    if draw.below(class.count) == 0 {
        class.drawn = sighting;
    }
}

/// The points at which a later run can aim, in the order of time.
fn walk(stretches: &[Stretch], spec: &ClusterSpec, run: &Recorded) -> Vec<Sighting> {
    let roles: BTreeMap<String, &str> =
        spec.nodes().map(|(node, role)| (node, role.name.as_str())).collect();
    let all = run.points.list.iter().chain(&run.points.log_lines);
    let mut points: Vec<(usize, &Point)> = all.enumerate().collect();
    points.sort_by_key(|(_, point)| point.at_ns);

    let mut stretches = stretches.iter().peekable();
    let mut stretch = stretches.next().expect("the time before the first fault is a stretch");
    let mut counts: BTreeMap<(&str, &Action, Option<&str>), u64> = BTreeMap::new();
    let mut last_lines: BTreeMap<&str, Nanos> = BTreeMap::new();
    let mut renames = Renames::default();
    let mut sightings = Vec::new();
    for (index, point) in points {
        while let Some(next) = stretches.next_if(|next| next.starts_at_ns() <= point.at_ns) {
            stretch = next;
            counts.clear();
        }
        let node = point.node.as_str();
        let Some(role) = roles.get(node) else { continue };
        let kind = kind_of(&point.action);
        let previous_line = match kind {
            StepKind::LogLine => last_lines.insert(node, point.at_ns),
            _ => {
                // Any other step ends this node's row of log lines.
                last_lines.remove(node);
                None
            }
        };
        let peer = point.peer.as_ref().map(|peer| peer.host.as_str());
        let peer_role = peer.and_then(|peer| roles.get(peer).copied());
        let peers = peer.map(|_| peer_role.unwrap_or(CLIENTS));
        let nth = counts.entry((node, &point.action, peers)).or_default();
        *nth += 1;
        let at_ns = point.at_ns - stretch.episode_start_ns;
        let is_near = *nth <= NTH_MAX || is_in_burst(stretch.bursts, at_ns);
        let outcomes = match kind {
            StepKind::File => run.points.partial_outcomes.get(&index),
            _ => None,
        };
        let rename = renames.just_before(point);
        if !is_near && outcomes.is_none() && rename.is_none() {
            continue;
        }
        let sized = size_class(&point.action);
        let sighting = Sighting {
            class: format!("{role}: {}", sized.as_ref().unwrap_or(&point.action).name(peers)),
            has_telling_name: sized.is_none(),
            step: point.action.name(peers),
            kind,
            node: node.to_string(),
            role: (*role).to_string(),
            peer_is_node: peer_role.is_some(),
            is_distinct: previous_line.is_none_or(|line_ns| point.at_ns > line_ns + SAME_MOMENT_NS),
            episode: stretch.episode,
            from_ns: stretch.from_ns,
            at_ns,
            nth: *nth,
            keeps: None,
            after_rename: None,
        };
        if let Some(rename) = rename {
            sightings.push(Sighting { after_rename: Some(rename.to_string()), ..sighting.clone() });
        }
        if is_near {
            sightings.push(sighting.clone());
        }
        for keeps in outcomes.into_iter().flatten() {
            sightings.push(Sighting { keeps: Some(*keeps), ..sighting.clone() });
        }
    }
    sightings
}

/// For each node, the rename that no other change of a file has followed yet.
#[derive(Default)]
struct Renames<'a>(BTreeMap<&'a str, &'a Point>);

impl<'a> Renames<'a> {
    /// Takes the next point. If that is the first change of a file after a rename, it returns the
    /// rename.
    fn just_before(&mut self, point: &'a Point) -> Option<&'a Action> {
        let rename = match point.action {
            Action::File(FileChange::Sync | FileChange::Lock, _) => return None,
            Action::File(FileChange::Rename, _) => self.0.insert(&point.node, point)?,
            Action::File(..) => self.0.remove(point.node.as_str())?,
            _ => return None,
        };
        (point.at_ns <= rename.at_ns + AFTER_RENAME_NS).then_some(&rename.action)
    }
}

fn is_in_burst(bursts: &[Burst], at_ns: Nanos) -> bool {
    bursts.iter().any(|burst| (burst.at_ns..burst.at_ns + burst.for_ns).contains(&at_ns))
}

fn kind_of(action: &Action) -> StepKind {
    match action {
        Action::Send(_) => StepKind::Send,
        Action::Answer(_) => StepKind::Answer,
        Action::Receive(_) | Action::Reply(..) => StepKind::Receipt,
        Action::File(..) => StepKind::File,
        Action::Log(_) => StepKind::LogLine,
    }
}

/// The action with its size rounded up to a power of two, if it is named by a size.
fn size_class(action: &Action) -> Option<Action> {
    let rounded = |bytes: &u64| Message::Sized(bytes.next_power_of_two());
    match action {
        Action::Send(Message::Sized(bytes)) => Some(Action::Send(rounded(bytes))),
        Action::Reply(Message::Sized(bytes), content) => {
            Some(Action::Reply(rounded(bytes), *content))
        }
        _ => None,
    }
}
