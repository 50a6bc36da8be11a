//! The metrics of one vertex: which to ask for, and what they say.
//!
//! A vertex counts only the records that cross the network. What its source reads and what its sink
//! writes is in the metrics of its operators, whose ids start with the operator's name. Such a name
//! may contain a secret, so it is replaced by the operator's role as soon as the value is known.

use super::api::Api;
use super::responses::Metric;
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
pub const FROM_SOURCE: Flow = Flow {
    count: "Source__operator.numRecordsOut",
    rate: "Source__operator.numRecordsOutPerSecond",
};
/// Into a sink with the current interface, which has transactions only if it has a committer.
pub const TO_WRITER: Flow =
    Flow { count: "operator__Writer.numRecordsIn", rate: "operator__Writer.numRecordsInPerSecond" };
/// Into a `SinkFunction`, which does not show whether it has transactions.
pub const TO_SINK_FUNCTION: Flow =
    Flow { count: "Sink__operator.numRecordsIn", rate: "Sink__operator.numRecordsInPerSecond" };
pub const TO_COMMITTER: &str = "operator__Committer.numRecordsIn";
pub const COMMITS: &str = "operator__Committer.successfulCommittables";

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
    pub fn read(api: &Api, path: &str) -> Result<Metrics, Diagnostic> {
        let mut listed: Vec<Metric> = api.get(path)?;
        listed.retain(|metric| kept_as(&metric.id).is_some());
        listed.sort_by(|first, second| first.id.cmp(&second.id));
        let mut metrics = if api.is_live { values(api, path, &listed)? } else { listed };
        metrics.retain(|metric| metric.sum.is_some());
        let mut kept: Vec<Metric> = metrics.into_iter().filter_map(without_name).collect();
        kept.sort_by(|first, second| first.id.cmp(&second.id));
        Ok(Metrics(kept))
    }

    pub fn all(&self, id: &'static str) -> impl Iterator<Item = &Metric> {
        self.0.iter().filter(move |metric| metric.id == id)
    }

    /// The total over all subtasks and operators.
    pub fn sum(&self, id: &'static str) -> Option<f64> {
        self.all(id).filter_map(|metric| metric.sum).reduce(|total, sum| total + sum)
    }

    /// The value of the subtask that has the highest.
    pub fn max(&self, id: &'static str) -> Option<f64> {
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

fn without_name(metric: Metric) -> Option<Metric> {
    Some(Metric { id: kept_as(&metric.id)?.to_string(), ..metric })
}

/// The id under which a metric is kept; `None` if it is not needed. In an id, Flink has replaced
/// the colon and the space of `Source: NAME` and `NAME: Writer` by underscores.
fn kept_as(id: &str) -> Option<&'static str> {
    let Some((operator, metric)) = id.split_once('.') else {
        let of_the_task =
            [RECEIVED.count, RECEIVED.rate, SENT.count, SENT.rate, BYTES_RECEIVED, BUSY];
        return of_the_task.into_iter().chain(ELAPSED).find(|known| *known == id);
    };
    let candidates: &[&'static str] = if operator.ends_with("__Writer") {
        &[TO_WRITER.count, TO_WRITER.rate]
    } else if operator.ends_with("Committer") {
        &[TO_COMMITTER, COMMITS]
    } else if operator.starts_with("Source__") {
        &[FROM_SOURCE.count, FROM_SOURCE.rate]
    } else if operator.starts_with("Sink__") {
        &[TO_SINK_FUNCTION.count, TO_SINK_FUNCTION.rate]
    } else {
        &[]
    };
    candidates.iter().copied().find(|known| known.rsplit('.').next() == Some(metric))
}
