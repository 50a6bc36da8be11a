//! The recorded responses of a cluster, and a JobManager on the loopback interface that serves them.
//!
//! The JSON files beside this one map each request to its response from Flink 2.3, without some
//! fields that the import does not read. `orders`, `sensors` and `tables` are the jobs of
//! tests/clusters/flink_import, on a machine that was too busy for them. `clicks` counts in windows
//! on RocksDB, and writes with a `FileSink`. Each has [`SECRET`] in its configuration.

use crate::support::{Scratch, text_of};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

pub const SECRET: &str = "hunter2";

#[derive(Clone)]
pub struct Cluster(pub BTreeMap<String, Value>);

impl Cluster {
    pub fn recorded(job: &str) -> Cluster {
        let text = text_of(&format!("tests/cli/flink_import/{job}.json"));
        Cluster(serde_json::from_str(&text).unwrap())
    }

    /// The response to a request. `JOB` stands for `jobs/` and the id of the first job.
    pub fn at(&mut self, request: &str) -> &mut Value {
        let id = self.0["jobs/overview"]["jobs"][0]["jid"].as_str().unwrap();
        let request = request.replace("JOB", &format!("jobs/{id}"));
        self.0.get_mut(&request).unwrap_or_else(|| panic!("{request} was not recorded"))
    }

    /// The response to a request below the nth vertex.
    pub fn of_vertex(&mut self, nth: usize, below: &str) -> &mut Value {
        let id = self.at("JOB")["vertices"][nth]["id"].as_str().unwrap().to_string();
        self.at(&format!("JOB/vertices/{id}{below}"))
    }

    pub fn metrics(&mut self, vertex: usize) -> &mut Vec<Value> {
        self.of_vertex(vertex, "/subtasks/metrics").as_array_mut().unwrap()
    }

    /// Gives both subtasks of a vertex this value, in each metric whose id ends so.
    pub fn set_metric(&mut self, vertex: usize, id_end: &str, value: f64) {
        for metric in self.metrics(vertex) {
            if metric["id"].as_str().unwrap().ends_with(id_end) {
                *metric =
                    json!({"id": metric["id"], "max": value, "avg": value, "sum": 2.0 * value});
            }
        }
    }

    /// As on a quiet machine: the vertex that was overloaded is busy for half of the time, and a
    /// checkpoint takes so many ms.
    pub fn relaxed(mut self, overloaded: usize, checkpoint: u64) -> Cluster {
        self.set_metric(overloaded, "busyTimeMsPerSecond", 500.0);
        for each in self.at("JOB/checkpoints")["history"].as_array_mut().unwrap() {
            each["end_to_end_duration"] = json!(checkpoint);
        }
        self
    }

    /// Writes the responses as a user would save them, and returns the folder.
    pub fn save(&self, scratch: &Scratch) -> String {
        for (request, response) in &self.0 {
            let file = scratch.path().join(format!("responses/{request}.json"));
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, response.to_string()).unwrap();
        }
        scratch.at("responses")
    }

    /// Like Flink, this lists the ids of metrics unless the query names some.
    pub fn answer(&self, target: &str) -> String {
        let (path, query) = target.split_once("?get=").unwrap_or((target, ""));
        let Some(mut body) = self.0.get(&path[1..]).cloned() else {
            return response("404 Not Found", r#"{"errors":["Not found"]}"#);
        };
        if path.ends_with("/metrics") {
            let metrics = body.as_array().unwrap().iter();
            let wanted: Vec<String> = query.split(',').map(percent_decoded).collect();
            body = if query.is_empty() {
                metrics.map(|metric| json!({"id": metric["id"]})).collect()
            } else {
                metrics
                    .filter(|metric| wanted.iter().any(|id| metric["id"] == **id))
                    .cloned()
                    .collect()
            };
        }
        response("200 OK", &body.to_string())
    }
}

fn percent_decoded(text: &str) -> String {
    assert!(!text.contains(['&', '=', '\'', '/']), "{text} is not encoded");
    let mut parts = text.split('%');
    let mut decoded = parts.next().unwrap().to_string();
    for part in parts {
        decoded.push(char::from(u8::from_str_radix(&part[..2], 16).unwrap()));
        decoded += &part[2..];
    }
    decoded
}

/// `status` may be followed by lines of headers.
pub fn response(status: &str, body: &str) -> String {
    let length = body.len();
    format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}")
}

pub struct Server {
    /// As in `127.0.0.1:1234`.
    pub address: String,
    requests: Arc<Mutex<Vec<String>>>,
}

impl Server {
    /// `answer` gets the target of each request. The server ends with the process.
    pub fn start(mut answer: impl FnMut(&str) -> String + Send + 'static) -> Server {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let requests = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&requests);
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                log.lock().unwrap().push(head.join("\n"));
                let text = answer(head[0].split(' ').nth(1).unwrap());
                // A client that refuses a response closes the connection early.
                let _ = stream.write_all(text.as_bytes());
            }
        });
        Server { address, requests }
    }

    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// The first line and the headers of each request so far, after checking that all are GET.
    pub fn requests(&self) -> Vec<String> {
        let requests = self.requests.lock().unwrap().clone();
        assert!(requests.iter().all(|request| request.starts_with("GET /")), "{requests:?}");
        requests
    }
}
