//! The client of a `set` workload. It talks only to its own node.

use crate::{var, wire::Pool};
use std::io::{Error, Result};
use tokio::io::{AsyncBufReadExt, BufReader, stdin};

/// A field of a flat JSON object whose strings have no punctuation.
fn field<'a>(object: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = object.split_once(&format!("\"{name}\":"))?;
    Some(rest.split([',', '}']).next()?.trim_matches([' ', '"']))
}

pub async fn run() -> Result<()> {
    let node = var("NODE")?;
    let mut pool = Pool::default();
    let mut lines = BufReader::new(stdin()).lines();
    println!(r#"{{"protocol":1}}"#);
    while let Some(line) = lines.next_line().await? {
        let result = match (field(&line, "f"), field(&line, "value")) {
            (Some("add"), Some(value)) => {
                pool.call(&node, &format!("add {value}")).await.map(|_| "null".to_owned())
            }
            (Some("final"), _) => pool.call(&node, "read").await.map(|all| format!("[{all}]")),
            _ => return Err(Error::other(format!("expected `add` or `final`: {line}"))),
        };
        match result {
            Ok(value) => println!(r#"{{"type":"ok","value":{value}}}"#),
            Err(error) => println!(r#"{{"type":"unknown","error":{:?}}}"#, error.to_string()),
        }
    }
    Ok(())
}
