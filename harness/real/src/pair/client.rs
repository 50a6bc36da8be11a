//! The client, which translates aftermath's requests for a set into the pair's, and the probes.

use super::wire::{self, Connection, Request, Response, Status};
use serde_json::{Value, json};
use std::io;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_millis(400);

pub fn status(node: &str) -> io::Result<Status> {
    Connection::open(node, TIMEOUT)?.ask_status(&Request::Status)
}

pub fn serve(nodes: [String; 2]) -> io::Result<()> {
    let mut client = Client { nodes, connection: None };
    wire::send(&mut io::stdout(), &json!({ "protocol": 1 }))?;
    for line in io::stdin().lines() {
        let call: Value = serde_json::from_str(&line?)?;
        let request = match (call["f"].as_str(), call["value"].as_i64()) {
            (Some("add"), Some(value)) => Request::Add(value),
            (Some("has"), Some(value)) => Request::Has(value),
            (Some("final"), _) => Request::List,
            _ => {
                let hint = "the pair stores a set: use `kind = \"set\"` in [workload]";
                return Err(io::Error::other(format!("cannot perform {call}; {hint}")));
            }
        };
        let mut response = client.perform(&request);
        response["id"] = call["id"].clone();
        wire::send(&mut io::stdout(), &response)?;
    }
    Ok(())
}

struct Client {
    /// The presumed primary comes first.
    nodes: [String; 2],
    connection: Option<Connection>,
}

impl Client {
    /// Tries the other node only if the request certainly had no effect on the first.
    fn perform(&mut self, request: &Request) -> Value {
        for _ in 0..self.nodes.len() {
            let kept = self.connection.take();
            let open = kept.map_or_else(|| Connection::open(&self.nodes[0], TIMEOUT), Ok);
            let error = match open.map(|mut open| (open.ask(request), open)) {
                Ok((Ok(Response::Ok(value)), open)) => {
                    self.connection = Some(open);
                    return json!({ "type": "ok", "value": value });
                }
                Err(_) | Ok((Ok(Response::NotPrimary), _)) => None,
                Ok((Ok(_), _)) => Some("not replicated".to_string()),
                Ok((Err(error), _)) => Some(error.to_string()),
            };
            self.nodes.swap(0, 1);
            if let Some(error) = error {
                return json!({ "type": "unknown", "error": error });
            }
        }
        json!({ "type": "fail", "error": "no primary is reachable" })
    }
}
