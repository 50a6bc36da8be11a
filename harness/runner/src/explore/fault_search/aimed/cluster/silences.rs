//! Draws runs in which one fault silences a node for longer than any episode lasts.
//!
//! Sessions, leases and retention periods end after seconds or a minute, and the code that handles their
//! end runs only then. One long silence outlasts all the shorter ones, so each kind of fault gets one early.

use super::episode::Episode;
use super::random::{Tempo, between, pick};
use aftermath_core::faults::{Effect, FaultEntry, FaultSettings};
use aftermath_core::seed::Draw;
use aftermath_judge::plan::swarm::FaultSpace;
use aftermath_scenario::config::FaultAt;
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use std::ops::RangeInclusive;

/// The length of the first silence of each kind, and of the later ones.
pub const FIRST_NS: RangeInclusive<Nanos> = 32 * SECOND..=64 * SECOND;
pub const LATER_NS: RangeInclusive<Nanos> = 8 * SECOND..=64 * SECOND;

/// The kinds of this run that can silence a node, each once.
pub fn kinds(tempo: &Tempo) -> Vec<&'static FaultEntry> {
    let mut kinds = tempo.kinds_where(|kind| {
        let fault = (kind.default)();
        matches!(fault.effect(), Effect::Crash { .. } | Effect::Terminate { .. })
            || matches!(fault, FaultSettings::Pause(_) | FaultSettings::Partition(_))
    });
    kinds.dedup_by_key(|kind| kind.name);
    kinds
}

/// One fault of this kind, or else of any of those. It starts in the second quarter of the time for
/// faults, when the cluster has data.
pub fn draw(
    tempo: &Tempo,
    kind: Option<&FaultEntry>,
    lengths_ns: RangeInclusive<Nanos>,
    draw: &mut Draw,
) -> Option<Episode> {
    let kind = kind.or_else(|| pick(draw, &kinds(tempo)).copied())?;
    let span = tempo.swarm.span();
    let quarter_ms = (span.end - span.start) / 4 / MILLISECOND;
    let at = FaultAt::Instant(Time((quarter_ms + draw.below(quarter_ms.max(1))) * MILLISECOND));
    let place = tempo.cluster.place(draw, kind, &[])?;
    let mut fault = tempo.fault(kind, place, at, draw)?;
    fault.for_ns = Some(between(*lengths_ns.start(), *lengths_ns.end(), draw));
    Some(Episode { faults: vec![fault], ..Episode::default() })
}
