//! `[workload]`: the operations of the clients, and what the system claims about them.

use super::Subject;
use crate::sections::TUPLES_MAX;
use crate::settings::Settings;
use crate::workload_sections as sections;
use aftermath_core::check::{Consumers, DataType, Isolation, Keys, Model, Rules};
use aftermath_core::claims::Claims;
use aftermath_core::workload::Workload;
use aftermath_systems::protocol::SECOND;
use aftermath_tables::diagnostic::{Problem, list};

/// Reads the workload and its claimed guarantee, which is `claims` unless the table has its own.
pub fn read(settings: &Settings, claims: Claims, clients: u32) -> Option<(Workload, Claims)> {
    settings.get("workload")?;
    let parsed: sections::Workload = settings.read("workload")?;
    let model = parsed.kind?.0;
    reject_unused_keys(settings, &parsed, model);
    reject_keys_of_clusters(settings);
    check_size(settings, &parsed, clients);
    let claims = parsed.guarantee.unwrap_or(claims);
    let data_type = DataType::of(model);
    let claims = if data_type.settings.claims { claims } else { Claims::ExactlyOnce };
    let workload = Workload {
        model,
        rules: Rules {
            may_lose: claims == Claims::AtMostOnce,
            may_duplicate: claims == Claims::AtLeastOnce,
            may_reorder: !parsed.ordered,
        },
        rate_per_s: parsed.rate_per_s,
        reads: parsed.reads,
        keys: parsed.keys.unwrap_or(data_type.keys.default_count()),
        isolation: parsed.isolation.0,
        single_leader: parsed.single_leader,
        idempotent: parsed.idempotent,
        consumers: parsed.consumers,
        length_ns: parsed.length.ns(),
        after_ns: parsed.after.ns(),
        steady_ppm: parsed.steady.0,
        commit_interval_ns: parsed.commit_interval.ns(),
        overlap_ppm: parsed.overlap.map(|share| share.0),
        bursts: parsed.bursts.iter().filter_map(sections::BurstTable::burst).collect(),
    };
    Some((workload, claims))
}

/// Rejects keys that would have no effect on this model. A default is accepted, so that a case that
/// changes the kind can reset a key.
fn reject_unused_keys(settings: &Settings, parsed: &sections::Workload, model: Model) {
    let data_type = DataType::of(model);
    let check = |key: &str, is_default: bool, applies: fn(&DataType) -> bool| {
        if is_default || applies(data_type) {
            return;
        }
        let names = DataType::names_with(applies);
        let message = format!("`{key}` does not apply to the workload `{}`", model.name());
        let help = format!("remove it; it applies to {}", list(&names));
        settings.key_error(&format!("workload.{key}"), Problem::new(message).help(help));
    };
    check("reads", !parsed.reads, |data_type| data_type.settings.reads);
    let has_one_key = parsed.keys.is_none_or(|keys| keys == 1);
    check("keys", has_one_key, |data_type| data_type.keys != Keys::Unused);
    check("isolation", parsed.isolation.0 == Isolation::default(), DataType::has_transactions);
    if let Keys::Pairs { too_few } = data_type.keys
        && parsed.keys == Some(1)
    {
        settings.key_error("workload.keys", Problem::new(too_few).help("raise it, or remove it"));
    }
    let is_default = parsed.guarantee.unwrap_or_default() == Claims::default();
    check("guarantee", is_default, |data_type| data_type.settings.claims);
    check("idempotent", !parsed.idempotent, |data_type| data_type.settings.idempotent);
    check("ordered", parsed.ordered, |data_type| data_type.settings.ordered);
    let may_seek = parsed.consumers == Consumers::MaySeek;
    check("consumers", may_seek, |data_type| data_type.settings.consumers);
    if !may_seek && data_type.settings.consumers && !parsed.reads {
        let problem = Problem::new("`consumers` has no effect, because no client polls");
        settings.key_error("workload.consumers", problem.help("add `reads = true`, or remove it"));
    }
}

fn reject_keys_of_clusters(settings: &Settings) {
    let subject = Subject::of(settings);
    for path in ["workload.overlap", "workload.bursts"] {
        if !subject.is_cluster() && settings.get(path).is_some() {
            let problem = Problem::new(format!("`{path}` is for clusters, and this is {subject}"));
            let help = "remove it: simulated clients start at random times, and overlap more with a \
                        higher `rate_per_s`";
            settings.key_error(path, problem.help(help));
        }
    }
}

/// A history is kept in memory, so its length is limited like that of an input.
fn check_size(settings: &Settings, parsed: &sections::Workload, clients: u32) {
    let per_s = u128::from(parsed.rate_per_s) * u128::from(clients);
    let length_ns = parsed.length.ns().max(parsed.after.ns());
    let in_bursts: u128 = parsed.bursts.iter().map(|burst| u128::from(burst.operations)).sum();
    let operations =
        per_s * u128::from(length_ns) / u128::from(SECOND) + in_bursts * u128::from(clients);
    if operations > u128::from(TUPLES_MAX) {
        let message =
            format!("the workload has up to {operations} operations; the maximum is {TUPLES_MAX}");
        let help = if parsed.bursts.is_empty() {
            "lower `rate_per_s`, `length` or `after`"
        } else {
            "lower `rate_per_s`, `length`, `after` or the `operations` of the bursts"
        };
        settings.key_error("workload", Problem::new(message).help(help));
    }
}
