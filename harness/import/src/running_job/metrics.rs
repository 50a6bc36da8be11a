//! The metrics of one vertex: which to ask for, and what they say.
//!
//! A vertex counts only the records that cross the network. What its source reads and what its sink
//! writes is in the metrics of its operators, whose ids start with the operator's name. Such a name
//! may contain a secret, so it is replaced by the operator's role as soon as the value is known.

use super::api::Api;
use super::chain::Chain;
use super::responses::Metric;
use super::roles::Role;
use aftermath_tables::diagnostic::Diagnostic;

/// The two metrics of a flow of records.
#[derive(Clone, Copy)]
pub struct Flow {
    /// The number of records since the task started.
    pub count: &'static str,
    /// Their mean rate in the last minute.
    pub rate: &'static str,
}

pub const RECEIVED: Flow = Flow { count: "numRecordsIn", rate: "numRecordsInPerSecond" };
pub const SENT: Flow = Flow { count: "numRecordsOut", rate: "numRecordsOutPerSecond" };
pub const COMMITS: &str = "successfulCommittables";

pub const BYTES_RECEIVED: &str = "numBytesIn";
pub const BUSY: &str = "busyTimeMsPerSecond";
/// Their sum is how long the tasks had run when their metrics were fetched.
const ELAPSED: [&str; 3] =
    ["accumulateBusyTimeMs", "accumulateIdleTimeMs", "accumulateBackPressuredTimeMs"];

/// Flink refuses a request line of more than 4,096 bytes, and an encoded id can have 300.
const IDS_PER_REQUEST: usize = 12;

/// An id occurs once for each operator with that role.
#[derive(PartialEq)]
pub struct Metrics(pub Vec<Metric>);

impl Metrics {
    /// `path` is that of the vertex's metrics.
    pub fn read(api: &Api, path: &str, vertex_name: &str) -> Result<Metrics, Diagnostic> {
        let chain = Chain::parse(vertex_name);
        let mut listed: Vec<Metric> = api.get(path)?;
        let of_feeders = ids_of_feeders(&listed, &chain);
        listed.retain(|metric| is_needed(&metric.id) || of_feeders.contains(&metric.id));
        listed.sort_by(|first, second| first.id.cmp(&second.id));
        let mut named = Metrics(if api.is_live { values(api, path, &listed)? } else { listed });
        named.0.retain(|metric| metric.sum.is_some());
        let needed = named.0.iter().filter(|metric| is_needed(&metric.id));
        let mut kept: Vec<Metric> = needed.flat_map(|it| named.without_name(it, &chain)).collect();
        kept.sort_by(|first, second| first.id.cmp(&second.id));
        Ok(Metrics(kept))
    }

    /// What is kept of one of these metrics, which still have the names of their operators.
    fn without_name(&self, metric: &Metric, chain: &Chain) -> Vec<Metric> {
        let Some((operator, name)) = metric.id.split_once('.') else { return vec![metric.clone()] };
        let Some(role) = self.role_among_others(operator, chain) else { return Vec::new() };
        let kept_as = |role: Role, metric: &Metric| Metric { id: role.id(name), ..metric.clone() };
        let positions = chain.positions(operator);
        if !role.is_sink() || positions.is_empty() {
            return vec![kept_as(role, metric)];
        }
        let mut kept = Vec::new();
        for &position in &positions {
            if chain.upstream(position).filter_map(Role::of).any(Role::ends_the_rows) {
                continue;
            }
            if positions.len() == 1 {
                kept.push(kept_as(role, metric));
                continue;
            }
            // Operators with one name have one id, for which each subtask reports any of them.
            let sent = if name == RECEIVED.count { SENT.count } else { SENT.rate };
            let of_feeder = chain.feeder(position).map(|feeder| format!("{feeder}.{sent}"));
            match of_feeder.and_then(|id| self.all(id).next()) {
                Some(of_feeder) => kept.push(kept_as(role, of_feeder)),
                None => kept.extend([kept_as(role, metric), kept_as(Role::Namesake, metric)]),
            }
        }
        kept
    }

    /// Only its name shows which writer a committer belongs to, so the two become one operator
    /// before the names are dropped. The committer then has no role.
    fn role_among_others(&self, operator: &str, chain: &Chain) -> Option<Role> {
        let role = Role::of(operator)?;
        let sink = operator.strip_suffix("Writer").or(operator.strip_suffix("Committer"));
        let (Some(sink), Role::Writer | Role::Committer) = (sink, role) else { return Some(role) };
        let is_single = |part: &str| {
            self.all(format!("{sink}{part}.{}", RECEIVED.count)).count() == 1
                && chain.positions(&format!("{sink}{part}")).len() <= 1
        };
        if !is_single("Writer") || !is_single("Committer") {
            Some(role)
        } else if role == Role::Committer {
            None
        } else if self.sum(format!("{sink}Committer.{COMMITS}")) > Some(0.0) {
            Some(Role::CommittedWriter)
        } else {
            Some(Role::OpaqueSink)
        }
    }

    pub fn all(&self, id: impl AsRef<str>) -> impl Iterator<Item = &Metric> {
        self.0.iter().filter(move |metric| metric.id == id.as_ref())
    }

    /// The number of operators with a role that receives records.
    pub fn count(&self, role: Role) -> usize {
        self.all(role.id(RECEIVED.count)).count()
    }

    pub fn has(&self, role: Role) -> bool {
        self.count(role) > 0
    }

    pub fn has_sink(&self) -> bool {
        self.0.iter().filter_map(|metric| role_in(&metric.id)).any(Role::is_sink)
    }

    /// The total over all subtasks and operators.
    pub fn sum(&self, id: impl AsRef<str>) -> Option<f64> {
        self.all(id).filter_map(|metric| metric.sum).reduce(|total, sum| total + sum)
    }

    /// The value of the subtask that has the highest.
    pub fn max(&self, id: &str) -> Option<f64> {
        self.all(id).filter_map(|metric| metric.max).reduce(f64::max)
    }

    /// Whether so many subtasks have reported. Each TaskManager reports on its own.
    pub fn covers(&self, subtasks: usize) -> bool {
        [RECEIVED.count, RECEIVED.rate, SENT.count, SENT.rate].into_iter().all(|id| {
            let Some(metric) = self.all(id).next() else { return false };
            let mean = metric.avg.unwrap_or(0.0);
            metric.sum.unwrap_or(0.0) >= mean * (subtasks as f64 - 0.5)
        })
    }

    /// How long the tasks had run when these values were fetched, ms; known since Flink 1.16.
    pub fn elapsed(&self) -> Option<f64> {
        ELAPSED.into_iter().map(|id| self.all(id).next()?.avg).sum()
    }
}

fn values(api: &Api, path: &str, listed: &[Metric]) -> Result<Vec<Metric>, Diagnostic> {
    let mut metrics = Vec::new();
    for batch in listed.chunks(IDS_PER_REQUEST) {
        let ids: Vec<String> = batch.iter().map(|metric| percent_encoded(&metric.id)).collect();
        metrics.extend(api.get::<Vec<Metric>>(&format!("{path}?get={}", ids.join(",")))?);
    }
    Ok(metrics)
}

fn percent_encoded(text: &str) -> String {
    let mut encoded = String::new();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"._-".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            encoded += &format!("%{byte:02X}");
        }
    }
    encoded
}

fn role_in(id: &str) -> Option<Role> {
    Role::of(id.split_once('.')?.0)
}

fn is_needed(id: &str) -> bool {
    let Some((operator, metric)) = id.split_once('.') else {
        let of_the_task =
            [RECEIVED.count, RECEIVED.rate, SENT.count, SENT.rate, BYTES_RECEIVED, BUSY];
        return of_the_task.contains(&id) || ELAPSED.contains(&id);
    };
    match Role::of(operator) {
        None => false,
        Some(Role::Source) => [SENT.count, SENT.rate].contains(&metric),
        Some(Role::Committer) => [RECEIVED.count, COMMITS].contains(&metric),
        Some(Role::GlobalCommitter) => metric == RECEIVED.count,
        Some(_) => [RECEIVED.count, RECEIVED.rate].contains(&metric),
    }
}

/// The ids of the metrics that show the input of the sinks that have a namesake in their vertex.
fn ids_of_feeders(listed: &[Metric], chain: &Chain) -> Vec<String> {
    let mut ids = Vec::new();
    for metric in listed {
        let Some(operator) = metric.id.strip_suffix(".numRecordsIn") else { continue };
        let positions = chain.positions(operator);
        if positions.len() > 1 && Role::of(operator).is_some_and(Role::is_sink) {
            for feeder in positions.into_iter().filter_map(|position| chain.feeder(position)) {
                ids.extend([SENT.count, SENT.rate].map(|name| format!("{feeder}.{name}")));
            }
        }
    }
    ids
}
