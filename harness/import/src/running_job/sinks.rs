//! Finds the sinks of a job with their guarantees, and the vertices that only commit for them.
//!
//! The last vertex of a job often gets no rows. The writer of a table sends the names of its files
//! to a committer, which is followed by a sink that discards them. `roles` lists these operators.

use super::metrics::{COMMITS, Metrics, RECEIVED};
use super::roles::Role;
use super::stages::{self, Meter, Sink, Stage};
use crate::flink::SinkKind;

/// The committers that work for the writers of a vertex.
#[derive(Clone, Copy, Default)]
struct Committers {
    all: usize,
    /// Those that have committed something.
    active: usize,
    has_global: bool,
}

/// What a vertex gets from the sinks before it.
#[derive(Clone, Copy, Default)]
struct Place {
    is_behind_sink: bool,
    is_behind_table: bool,
    /// Whether it is a committer, or gets nothing but what committers send.
    is_committing: bool,
}

/// Gives each stage its sinks, and removes the stages that get no rows. There is a meter for each
/// stage.
pub fn find(stages: &mut Vec<Stage>, meters: &[Meter]) {
    let places = places(stages, meters);
    let mut committers: Vec<Committers> = meters.iter().map(|it| committers(it.metrics)).collect();
    // Going upstream, a stage is seen after all its readers, and the indexes before it stay valid.
    let mut had_readers = vec![false; stages.len()];
    for index in (0..stages.len()).rev() {
        let meter = &meters[index];
        let place = places[index];
        let is_at_table = place.is_behind_table || writes_table(meter.metrics);
        let sinks = sinks(meter, committers[index], is_at_table);
        stages[index].are_writers_mixed = plain_share(meter.metrics, committers[index]).is_some();
        let is_last = stages::readers(stages, index).is_empty();
        let leads_to_commit = had_readers[index] || (is_at_table && meter.metrics.has(Role::End));
        for input in &stages[index].inputs {
            had_readers[input.from] = true;
        }
        let only_passes_on = place.is_behind_sink && leads_to_commit && sinks.is_empty();
        if is_last && (place.is_committing || only_passes_on) {
            remove_committer(stages, index, &mut committers);
        } else if is_last && sinks.is_empty() {
            let stage = &mut stages[index];
            stage.sinks = vec![Sink { kind: SinkKind::Unknown, rate: stage.input_rate() }];
            stage.is_sink_guessed = true;
        } else {
            stages[index].sinks = sinks;
        }
    }
}

fn places(stages: &[Stage], meters: &[Meter]) -> Vec<Place> {
    let mut places: Vec<Place> = Vec::new();
    for (stage, meter) in stages.iter().zip(meters) {
        let mut place = Place::default();
        for input in &stage.inputs {
            let sender = meters[input.from].metrics;
            place.is_behind_sink |= places[input.from].is_behind_sink || sender.has_sink();
            place.is_behind_table |= places[input.from].is_behind_table || writes_table(sender);
        }
        let own = meter.metrics;
        let has_committer = own.has(Role::Committer) || own.has(Role::GlobalCommitter);
        let has_writer = own.has(Role::Writer) || own.has(Role::CommittedWriter);
        // In a vertex with a writer, the committer is that writer's. A sink behind a global committer
        // is not listed among the writers.
        let is_committer = has_committer && !has_writer && !writes_table(own);
        let follows_committers = stage.inputs.iter().all(|input| places[input.from].is_committing);
        place.is_committing = place.is_behind_sink && (is_committer || follows_committers);
        places.push(place);
    }
    places
}

fn writes_table(metrics: &Metrics) -> bool {
    metrics.has(Role::FileTableWriter) || metrics.has(Role::LakeTableWriter)
}

fn committers(metrics: &Metrics) -> Committers {
    let commits = metrics.all(Role::Committer.id(COMMITS));
    Committers {
        all: metrics.count(Role::Committer),
        active: commits.filter(|metric| metric.sum > Some(0.0)).count(),
        has_global: metrics.has(Role::GlobalCommitter),
    }
}

/// Removes a stage without readers, and hands what it shows to the stage before it.
fn remove_committer(stages: &mut Vec<Stage>, index: usize, committers: &mut [Committers]) {
    let stage = &stages[index];
    let joins_instances = stage.is_joined_by_committer
        || stage.inputs.iter().any(|input| !stages::is_pairwise(stages, stage, input));
    let sender = stage.inputs[0].from;
    stages[sender].is_joined_by_committer |= joins_instances;
    let own = committers[index];
    committers[sender].all += own.all;
    committers[sender].active += own.active;
    committers[sender].has_global |= own.has_global;
    stages::remove(stages, index);
}

/// The sinks of a vertex. `is_at_table` says that it has the writer of a table, or is behind one.
fn sinks(meter: &Meter, committers: Committers, is_at_table: bool) -> Vec<Sink> {
    let plain = plain_share(meter.metrics, committers);
    let mut kinds = vec![
        (Role::Writer, kind_of_writers(meter.metrics, committers), 1.0 - plain.unwrap_or(0.0)),
        (Role::CommittedWriter, SinkKind::Transactional, 1.0),
        (Role::FileTableWriter, SinkKind::Transactional, 1.0),
        (Role::LakeTableWriter, SinkKind::Transactional, 1.0),
        (Role::OpaqueSink, SinkKind::Unknown, 1.0),
    ];
    kinds.extend(plain.map(|share| (Role::Writer, SinkKind::Plain, share)));
    if !is_at_table {
        kinds.push((Role::End, SinkKind::Unknown, 1.0));
    }
    let mut sinks: Vec<Sink> = Vec::new();
    for (role, kind, share) in kinds {
        let Some(rate) = meter.rate_of(role, RECEIVED).map(|rate| rate * share) else { continue };
        match sinks.iter_mut().find(|sink| sink.kind == kind) {
            Some(sink) => sink.rate += rate,
            None => sinks.push(Sink { kind, rate }),
        }
    }
    sinks
}

/// The share of a vertex's writers that lack a committer, if others have one. The metrics do not show
/// which writers those are.
fn plain_share(metrics: &Metrics, committers: Committers) -> Option<f64> {
    let writers = metrics.count(Role::Writer);
    (1..writers).contains(&committers.all).then(|| 1.0 - committers.all as f64 / writers as f64)
}

/// The kind of the writers, without those in the [`plain_share`].
///
/// A committer alone proves nothing, because a `KafkaSink` has one under every guarantee. So
/// writers count as transactional only if each has committed something.
fn kind_of_writers(metrics: &Metrics, committers: Committers) -> SinkKind {
    let may_commit_globally = committers.has_global && !writes_table(metrics);
    if committers.all == 0 && !may_commit_globally {
        SinkKind::Plain
    } else if committers.active == metrics.count(Role::Writer)
        || (plain_share(metrics, committers).is_some() && committers.active == committers.all)
    {
        SinkKind::Transactional
    } else {
        SinkKind::Unknown
    }
}
