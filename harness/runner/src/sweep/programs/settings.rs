//! Turns the options of a sweep into the faults that it tries in one case.

use super::fault::{SweepScope, SweptFaultKind};
use super::start::SkipStart;
use aftermath_core::cluster::ClusterSpec;
use aftermath_systems::protocol::Nanos;
use aftermath_tables::diagnostic::suggest;
use std::collections::BTreeSet;

/// What the user has asked of a sweep. Each field is the option of `aftermath sweep` that it names.
#[derive(Clone, Default, Hash)]
pub struct ProgramSweepOptions {
    /// `--faults`. If it is empty, the sweep has its default kinds.
    pub faults: Vec<&'static str>,
    /// `--second`.
    pub has_second_faults: bool,
    /// `--first-faults`.
    pub first_faults: Vec<&'static str>,
    /// `--role`.
    pub roles: Vec<String>,
    /// `--step`.
    pub steps: Vec<String>,
    /// `--every-point`.
    pub every_point: bool,
    /// `--keep-faults`.
    pub keeps_faults: bool,
    /// `--for`, ns.
    pub down_ns: Option<Nanos>,
    /// `--first-for`, ns.
    pub first_down_ns: Option<Nanos>,
    /// `--pause`, ns.
    pub pause_ns: Option<Nanos>,
    /// `--limit`: the most runs with each kind of fault, in each case.
    pub limit: Option<usize>,
    /// `--pairs`: the most runs with two faults, over all cases.
    pub pairs: usize,
    /// `--shard`: its index from 0, and the number of shards.
    pub shard: (usize, usize),
    /// `--skip-start`.
    pub skip_start: SkipStart,
    /// `--audit`, in parts per million.
    pub audit_ppm: u32,
}

/// What a sweep does with each case.
#[derive(Clone, Default)]
pub struct CaseSweepSettings {
    pub scope: SweepScope,
    /// Whether the faults of the scenario stay in every run.
    pub keeps_faults: bool,
    /// How long a crashed node stays down, ns.
    pub down_ns: Option<Nanos>,
    /// The same for the first of two faults.
    pub first_down_ns: Option<Nanos>,
    pub pause_ns: Option<Nanos>,
    /// The kinds of the first and of the second of two faults; both are empty for single faults.
    pub first_kinds: BTreeSet<SweptFaultKind>,
    pub second_kinds: BTreeSet<SweptFaultKind>,
    pub limit: Option<usize>,
    pub skip_start: SkipStart,
    pub audit_ppm: u32,
}

impl CaseSweepSettings {
    /// # Errors
    /// If an option names a fault that no sweep injects, or a role that the case lacks.
    pub fn of(
        options: &ProgramSweepOptions,
        spec: &ClusterSpec,
    ) -> Result<CaseSweepSettings, String> {
        let mut kinds = kinds_named(&options.faults, spec.noun())?;
        let is_default = kinds.is_empty();
        if is_default {
            kinds.extend(SweptFaultKind::ALL.into_iter().filter(|kind| kind.is_default()));
        }
        if options.pause_ns.is_some() {
            kinds.insert(SweptFaultKind::Pause);
        }
        // Pairs multiply the runs, so by default both of their faults are of the kinds that kill.
        let killing: BTreeSet<SweptFaultKind> =
            kinds.iter().copied().filter(|kind| kind.kills()).collect();
        let mut first_kinds = BTreeSet::new();
        let mut second_kinds = BTreeSet::new();
        if options.has_second_faults {
            second_kinds = if is_default { killing.clone() } else { kinds.clone() };
            second_kinds.retain(|kind| !kind.is_long());
            first_kinds = kinds_named(&options.first_faults, spec.noun())?;
            if first_kinds.is_empty() {
                first_kinds = if killing.is_empty() {
                    BTreeSet::from([SweptFaultKind::Crash])
                } else {
                    killing
                };
            }
            kinds.extend(&first_kinds);
        }
        Ok(CaseSweepSettings {
            scope: SweepScope {
                nodes: nodes_named(&options.roles, spec)?,
                steps: options.steps.clone(),
                kinds,
                has_named_kinds: !is_default,
                every_point: options.every_point,
                has_own_faults: options.keeps_faults,
                has_second_faults: options.has_second_faults,
            },
            keeps_faults: options.keeps_faults,
            down_ns: options.down_ns,
            first_down_ns: options.first_down_ns,
            pause_ns: options.pause_ns,
            first_kinds,
            second_kinds,
            limit: options.limit,
            skip_start: options.skip_start,
            audit_ppm: options.audit_ppm,
        })
    }
}

fn kinds_named(names: &[&str], noun: &str) -> Result<BTreeSet<SweptFaultKind>, String> {
    let mut kinds = BTreeSet::new();
    for name in names {
        let Some(kind) = SweptFaultKind::ALL.into_iter().find(|kind| kind.name() == *name) else {
            return Err(format!(
                "a sweep of this {noun} cannot inject {name}; choose from {}, or write it as \
                 [[fault]] and add --keep-faults",
                SweptFaultKind::ALL.map(SweptFaultKind::name).join(", ")
            ));
        };
        kinds.insert(kind);
    }
    Ok(kinds)
}

/// The nodes that the values of `--role` stand for.
fn nodes_named(names: &[String], spec: &ClusterSpec) -> Result<BTreeSet<String>, String> {
    if let Some(unknown) = names.iter().find(|name| !spec.has_name(name)) {
        let roles = spec.roles.iter().map(|role| role.name.as_str());
        let hint = suggest(unknown, roles, "roles").unwrap_or_default();
        return Err(format!("--role: the {} has no role or node `{unknown}`; {hint}", spec.noun()));
    }
    Ok(names.iter().flat_map(|name| spec.expand(name)).collect())
}
