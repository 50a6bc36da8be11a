//! `aftermath-fence NODE`, the power switch that a fence agent inside a node uses.

use crate::cluster::run::Run;
use crate::cluster::sandbox::layout;
use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::time::Duration;

pub const PART: &str = "cluster-fence";

const DONE: &str = "off";
const NAME_MAX: u64 = 256;
const REQUEST_WITHIN: Duration = Duration::from_secs(1);

/// Asks the controller to power a node off, and waits until it has.
pub fn main(mut arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    let (Some(node), None) = (arguments.next(), arguments.next()) else {
        return Err(io::Error::other("usage: aftermath-fence NODE"));
    };
    let mut stream = UnixStream::connect(layout::inside(layout::FENCE_SOCKET))?;
    stream.write_all(format!("{}\n", node.display()).as_bytes())?;
    let answer = io::read_to_string(stream)?;
    if answer.trim() == DONE {
        Ok(())
    } else {
        Err(io::Error::other(format!("aftermath-fence: {}", answer.trim())))
    }
}

pub fn listen() -> io::Result<UnixListener> {
    UnixListener::bind(layout::outside(layout::FENCE_SOCKET))
}

/// Serves one request at a time, so that of two nodes that fence each other one survives.
pub fn serve(run: &Run, listener: &UnixListener) {
    for stream in listener.incoming().flatten() {
        // An error means that the requester is gone.
        let _ = answer(run, stream);
    }
}

fn answer(run: &Run, mut stream: UnixStream) -> io::Result<()> {
    stream.set_read_timeout(Some(REQUEST_WITHIN))?;
    let mut name = String::new();
    BufReader::new(&stream).take(NAME_MAX).read_line(&mut name)?;
    let name = name.trim();
    let Some(node) = run.nodes.iter().find(|node| node.name() == name) else {
        return write!(stream, "there is no node `{name}`; $NODES lists them");
    };
    // This fails if the requester has been fenced meanwhile.
    stream.write_all(b"\n")?;
    if node.fence() {
        node.host.log.note("fenced");
        run.report(node, "was fenced");
    }
    stream.write_all(DONE.as_bytes())
}
