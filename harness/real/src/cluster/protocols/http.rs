//! HTTP/1.0 and HTTP/1.1. A request is named by its method and its path without the query. Where
//! all calls share a path, as in JSON-RPC and GraphQL, the operation that the body names follows it.

use serde_json::Value;
use std::collections::{BTreeMap, VecDeque};
use std::mem;

use super::exchanges::{Content, Exchanges, Name, Ticket};
use super::input::{Input, Stop, decimal};
use super::protocol::{Protocol, enqueue};

/// The fields of a JSON body that name an operation.
const OPERATION_FIELDS: [&str; 4] = ["method", "operationName", "operation", "action"];

/// So many bytes of a body are kept.
const BODY_KEPT: usize = 16 * 1024;

/// Returns the method and the target, if `line` starts a request.
pub fn request_line(line: &str) -> Option<(&str, &str)> {
    let start = line.strip_suffix(" HTTP/1.1").or_else(|| line.strip_suffix(" HTTP/1.0"))?;
    let (method, target) = start.split_once(' ')?;
    let is_method =
        (1..=20).contains(&method.len()) && method.bytes().all(|byte| byte.is_ascii_uppercase());
    is_method.then_some((method, target))
}

/// The part of a message that comes next.
#[derive(Default, Clone, Copy, PartialEq, Eq)]
enum Part {
    #[default]
    FirstLine,
    Header,
    Body(usize),
    ChunkSize,
    Chunk(usize),
    Trailer,
    /// A body that ends with the connection.
    Rest,
}

/// What has been read of a request or a response.
#[derive(Default)]
struct Message {
    next: Part,
    first_line: String,
    length: Option<usize>,
    chunked: bool,
    /// The operation of an AWS service, all of whose requests have the same path.
    operation: Option<String>,
    /// The first bytes of the body.
    body: Vec<u8>,
}

/// What a line or a piece of the body has completed.
enum Progress {
    Nothing,
    Head,
    Body,
}

impl Message {
    fn read(&mut self, input: &mut Input) -> Result<Progress, Stop> {
        match self.next {
            Part::FirstLine => {
                self.first_line = input.line()?;
                if self.first_line.starts_with("HTTP/1.")
                    || request_line(&self.first_line).is_some()
                {
                    self.next = Part::Header;
                } else if !self.first_line.is_empty() {
                    return Err(Stop::Unknown);
                }
            }
            Part::Header => {
                let line = input.line()?;
                if line.is_empty() {
                    return Ok(Progress::Head);
                }
                self.header(&line)?;
            }
            Part::Body(length) => {
                self.keep(input.frame(length)?);
                return Ok(Progress::Body);
            }
            Part::ChunkSize => {
                let line = input.line()?;
                let digits = line.split(';').next().unwrap_or_default().trim();
                let size = u32::from_str_radix(digits, 16).map_err(|_| Stop::Unknown)?;
                self.next = if size == 0 { Part::Trailer } else { Part::Chunk(size as usize) };
            }
            Part::Chunk(size) => {
                let chunk = input.frame(size + 2)?;
                self.keep(chunk.get(..size).unwrap_or(chunk));
                self.next = Part::ChunkSize;
            }
            Part::Trailer => {
                if input.line()?.is_empty() {
                    return Ok(Progress::Body);
                }
            }
            Part::Rest => {
                input.skip_all();
                return Err(Stop::Incomplete);
            }
        }
        Ok(Progress::Nothing)
    }

    fn header(&mut self, line: &str) -> Result<(), Stop> {
        let (field, value) = line.split_once(':').ok_or(Stop::Unknown)?;
        let value = value.trim();
        match field.to_ascii_lowercase().as_str() {
            "content-length" => self.length = Some(decimal(value)?),
            "transfer-encoding" => self.chunked = value.to_ascii_lowercase().ends_with("chunked"),
            "x-amz-target" => self.operation = value.rsplit('.').next().map(str::to_owned),
            _ => {}
        }
        Ok(())
    }

    fn keep(&mut self, bytes: &[u8]) {
        self.body.extend(bytes.iter().take(BODY_KEPT - self.body.len()));
    }

    /// Returns how the body starts, if the headers announce one.
    fn announced_body(&self) -> Option<Part> {
        if self.chunked { Some(Part::ChunkSize) } else { self.length.map(Part::Body) }
    }

    fn name(&self, keeps_versions: bool) -> Result<Name, Stop> {
        let (method, target) = request_line(&self.first_line).ok_or(Stop::Unknown)?;
        let target = target.split(['?', '#', ';']).next().unwrap_or_default();
        // A request to a proxy starts with a host, and perhaps with a password.
        let path = match target.split_once("://") {
            _ if target.starts_with('/') => target,
            Some((_, address)) => address.find('/').map_or("/", |start| &address[start..]),
            None => "",
        };
        let name = match &self.operation {
            Some(operation) => Name::work(method).on(operation),
            None if keeps_versions => Name::work(method).on_versioned(path),
            None => Name::work(method).on(path),
        };
        Ok(match self.operation_in_body() {
            Some(operation) if self.operation.is_none() && !path.is_empty() => {
                name.with_operation(&operation)
            }
            _ => name,
        })
    }

    fn operation_in_body(&self) -> Option<String> {
        let fields: BTreeMap<String, Value> = serde_json::from_slice(&self.body).ok()?;
        let operation = OPERATION_FIELDS.iter().find_map(|field| fields.get(*field)?.as_str())?;
        let is_plain = |next: char| next.is_ascii_alphanumeric() || "._-/:".contains(next);
        (!operation.is_empty() && operation.chars().all(is_plain)).then(|| operation.to_owned())
    }

    fn status(&self) -> Result<usize, Stop> {
        decimal(self.first_line.split(' ').nth(1).unwrap_or_default())
    }

    fn content(&self) -> Result<Content, Stop> {
        Ok(match (self.status()?, self.body.trim_ascii()) {
            (400.., _) => Content::Error,
            (204 | 304, _) | (_, b"[]" | b"null") => Content::Empty,
            _ => Content::Data,
        })
    }
}

/// A request whose head has been read, and whose response is not complete.
struct Request {
    name: Name,
    /// There is no ticket until the body is complete, but the server may answer before that.
    ticket: Option<Ticket>,
}

#[derive(Default)]
pub struct Http {
    request: Message,
    response: Message,
    waiting: VecDeque<Request>,
    /// Whether `/v1` stays in a name. Otherwise it becomes `/vN`, like any numbered word.
    keeps_versions: bool,
}

impl Protocol for Http {
    fn read_client(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        match self.request.read(input)? {
            Progress::Nothing => {}
            Progress::Head => {
                let name = self.request.name(self.keeps_versions)?;
                enqueue(&mut self.waiting, Request { name, ticket: None })?;
                self.request.next = self.request.announced_body().unwrap_or(Part::Body(0));
            }
            Progress::Body => {
                let name = mem::take(&mut self.request).name(self.keeps_versions)?;
                match self.waiting.back_mut() {
                    Some(request) => request.ticket = Some(exchanges.request(name)),
                    None => exchanges.message(name),
                }
            }
        }
        Ok(())
    }

    fn read_server(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        match self.response.read(input)? {
            Progress::Nothing => Ok(()),
            Progress::Head => self.start_response_body(exchanges),
            Progress::Body => self.end_response(exchanges),
        }
    }
}

impl Http {
    pub fn keeping_versions() -> Http {
        Http { keeps_versions: true, ..Http::default() }
    }

    fn start_response_body(&mut self, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let method = self.waiting.front().ok_or(Stop::Unknown)?.name.command();
        match (self.response.status()?, method) {
            // Another protocol follows an upgrade or the opening of a tunnel.
            (101, _) | (200..300, "CONNECT") => {
                self.end_response(exchanges)?;
                return Err(Stop::Unknown);
            }
            (100..200, _) => self.response = Message::default(),
            (204 | 304, _) | (_, "HEAD") => self.end_response(exchanges)?,
            _ => match self.response.announced_body() {
                Some(body) => self.response.next = body,
                None => {
                    // No byte marks the end of such a body, so the head stands for the response.
                    self.end_response(exchanges)?;
                    self.response.next = Part::Rest;
                }
            },
        }
        Ok(())
    }

    fn end_response(&mut self, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let content = mem::take(&mut self.response).content()?;
        let request = self.waiting.pop_front().ok_or(Stop::Unknown)?;
        match request.ticket {
            Some(ticket) => exchanges.reply(ticket, content),
            None => exchanges.reply_by_name(&request.name, content),
        }
        Ok(())
    }
}
