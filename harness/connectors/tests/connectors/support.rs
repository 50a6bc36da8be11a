//! Temporary folders, inputs and outputs, and short ways to write rows and counts.

use aftermath_connectors::{Connector, Context, for_input, for_output, to_server};
use aftermath_core::application::cells::FILE;
use aftermath_core::application::{Destination, Input, Message, Output, Row, Source};
use aftermath_core::servers::Server;
use std::collections::BTreeMap;
use std::fs;
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

/// The folder of a run. It is removed when it is dropped.
pub struct Folder {
    pub path: PathBuf,
    pub timeout: Duration,
}

impl Folder {
    pub fn new() -> Folder {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let number = COUNT.fetch_add(1, Ordering::Relaxed);
        let name = format!("aftermath-connectors-{}-{number}", std::process::id());
        let path = std::env::temp_dir().join(name);
        fs::create_dir(&path).unwrap();
        Folder { path, timeout: Duration::from_secs(60) }
    }

    pub fn write(&self, name: &str, contents: impl AsRef<[u8]>) {
        let path = self.path.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, contents).unwrap();
    }

    pub fn context(&self) -> Context {
        Context {
            nodes_folder: self.path.clone(),
            mounts: Vec::new(),
            shared_folder: self.path.join("shared"),
            timeout: self.timeout,
        }
    }

    pub fn input(&self, nodes: &[&str], destination: &Destination) -> Box<dyn Connector> {
        let input = Input {
            name: "input".to_string(),
            nodes: nodes.iter().map(ToString::to_string).collect(),
            destination: destination.clone(),
            resends: true,
            ignored_in_reply: Vec::new(),
            may_be_refused: false,
        };
        for_input(&input, None, &self.context())
    }

    pub fn output(&self, nodes: &[&str], source: &Source) -> Box<dyn Connector> {
        let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
        let output = Output::new("output", &nodes, source.clone());
        for_output(&output, None, &self.context())
    }

    /// Reads an output once, and writes its rows as [`shown`] does.
    pub fn read(&self, nodes: &[&str], source: &Source) -> String {
        shown(&mut *self.output(nodes, source), source)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.path).unwrap();
    }
}

/// A connector to a server that runs a script for its first connection.
pub fn scripted(
    mut server: Server,
    script: impl FnOnce(TcpStream) + Send + 'static,
) -> Box<dyn Connector> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    server.port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || script(listener.accept().unwrap().0));
    to_server("127.0.0.1", &server, &Folder::new().context())
}

/// What the error for a refused login tells the user to do.
pub const LOGIN_ADVICE: &str = "Set `user` and `password`";

pub fn message(body: &str) -> Message {
    Message { body: body.to_string(), ..Message::default() }
}

/// The rows of an output, written like `id=a n=1 | id=b n=2`, or the error after "error: ".
pub fn shown(connector: &mut dyn Connector, source: &Source) -> String {
    match connector.read(source) {
        Ok(rows) => rows.iter().map(cells).collect::<Vec<_>>().join(" | "),
        Err(error) => format!("error: {error}"),
    }
}

pub fn cells(row: &Row) -> String {
    let shown = row.iter().filter(|(name, _)| *name != FILE);
    let cells: Vec<String> = shown.map(|(name, text)| format!("{name}={text}")).collect();
    cells.join(" ")
}

/// Counts as they are reported, such as "2 rows of `jobs`".
pub fn phrases(counts: &BTreeMap<String, u64>) -> Vec<String> {
    counts.iter().map(|(what, count)| format!("{count} {what}")).collect()
}

#[track_caller]
pub fn assert_has(text: impl ToString, part: &str) {
    let text = text.to_string();
    assert!(text.contains(part), "`{part}` is not in: {text}");
}

/// Waits for something that a server does in the background.
#[track_caller]
pub fn await_that(mut has_happened: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !has_happened() {
        assert!(Instant::now() < deadline, "it has not happened in a minute");
        std::thread::sleep(Duration::from_millis(10));
    }
}
