//! The files through which aftermath and the sandbox of a run talk.

use crate::isolation::CoverRequest;
use crate::queues::consumer::{CustomConsumer, Given};
use crate::queues::run::Baseline;
use aftermath_core::hosts::{HostsPlan, RunResult};
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::path::Path;
use std::{fs, io};

/// The part of the guard's folder that the sandbox can write. The engine's data and the sink are in it.
pub const FILES: &str = "files";

const REQUEST: &str = "request.json";
const RESPONSE: &str = "response.json";

#[derive(Serialize, Deserialize)]
pub struct Request {
    /// The ids of aftermath's user and group on the machine.
    pub user: u32,
    pub group: u32,
    /// Aftermath's working directory, to which `PATH` and other variables may refer.
    pub working_folder: Option<OsString>,
    pub cover: CoverRequest,
    /// `None` only tries whether this machine allows the sandbox.
    pub job: Option<Job>,
}

/// Everything that determines a run.
#[derive(Serialize, Deserialize)]
pub struct Job {
    pub engine: String,
    pub options: Given,
    /// `None` for the built-in consumer.
    pub consumer: Option<CustomConsumer>,
    pub plan: HostsPlan,
    /// `None` in a reference run.
    pub baseline: Option<Baseline>,
}

/// The result of a run with the state in which it ended, or why it could not be made.
pub type Response = Result<(RunResult, Baseline), String>;

pub fn write_request(guarded: &Path, request: &Request) -> io::Result<()> {
    fs::create_dir(guarded.join(FILES))?;
    fs::write(guarded.join(FILES).join(REQUEST), serde_json::to_vec(request)?)
}

pub fn read_request(guarded: &Path) -> io::Result<Request> {
    Ok(serde_json::from_slice(&fs::read(guarded.join(FILES).join(REQUEST))?)?)
}

pub fn write_response(guarded: &Path, response: &Response) -> io::Result<()> {
    fs::write(guarded.join(FILES).join(RESPONSE), serde_json::to_vec(response)?)
}

pub fn read_response(guarded: &Path) -> io::Result<Response> {
    Ok(serde_json::from_slice(&fs::read(guarded.join(FILES).join(RESPONSE))?)?)
}
