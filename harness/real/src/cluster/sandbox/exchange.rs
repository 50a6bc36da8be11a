//! The files through which aftermath and the controller of a run talk. They are in the folder of
//! the run, which is the controller's working directory.

use aftermath_core::cluster::{ClusterSpec, Control};
use aftermath_core::start::StartCost;
use aftermath_core::workload::{LoadPlan, Recorded};
use serde::{Deserialize, Serialize};
use std::io::{BufWriter, Write};
use std::path::Path;
use std::time::Duration;
use std::{fs, io};

/// The first argument of a controller.
pub const CONTROLLER: &str = "cluster-controller";

const REQUEST: &str = "request.json";
const RESPONSE: &str = "response.json";

#[derive(Serialize, Deserialize)]
pub enum Request {
    /// Only try whether this machine allows the namespaces.
    Probe,
    Run(Box<ClusterSpec>, Box<LoadPlan>, Purpose),
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    Workload,
    SelfTest,
    /// The load without faults, and then only the question whether a new client is served.
    Reference,
    /// Only the start and the `setup` of the nodes, whose folders are then cached.
    PrepareData,
    /// Only the first start of some nodes, whose disks are then cached.
    Snapshot {
        has_programs: bool,
    },
}

#[derive(Default, Serialize, Deserialize)]
pub struct Response {
    pub recorded: Recorded,
    /// The results of a self-test.
    pub controls: Vec<Control>,
    /// The time from the start of the nodes until the end of the run.
    pub busy: Duration,
    /// Set if the run was to record or replay its start: the cost of that, or why it could not.
    pub start: Option<Result<StartCost, String>>,
}

pub fn write_request(folder: &Path, request: &Request) -> io::Result<()> {
    fs::write(folder.join(REQUEST), serde_json::to_vec(request)?)
}

/// In the sandbox, the scenario of an archive is in the folder that it had for its sender.
pub fn read_request() -> io::Result<Request> {
    let mut request = serde_json::from_slice(&fs::read(REQUEST)?)?;
    if let Request::Run(spec, ..) = &mut request
        && let Some(origin) = &spec.archiving.origin
    {
        spec.folder = origin.surroundings.here.clone();
    }
    Ok(request)
}

/// Logs get files of their own, because JSON is slow for bytes.
pub fn write_response(mut response: Response) -> io::Result<()> {
    for (name, contents) in &mut response.recorded.logs {
        fs::write(name, std::mem::take(contents))?;
    }
    let mut file = BufWriter::new(fs::File::create(RESPONSE)?);
    serde_json::to_writer(&mut file, &response)?;
    file.flush()
}

pub fn read_response(folder: &Path) -> io::Result<Response> {
    let mut response: Response = serde_json::from_slice(&fs::read(folder.join(RESPONSE))?)?;
    for (name, contents) in &mut response.recorded.logs {
        *contents = fs::read(folder.join(name))?;
    }
    Ok(response)
}
