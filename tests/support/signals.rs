//! Signals a running program once it has shown that it is ready, however busy the machine is.

use super::{Ran, command, finish};
use std::io::Read;
use std::process::Child;

/// The end of the line that a command with very many runs prints after the first one.
pub const PROGRESS: &str = " runs\n";

/// Sends a signal such as `INT`.
pub fn send(name: &str, child: &Child) {
    let mut shell = command("sh");
    shell.args(["-c", &format!("kill -{name} {}", child.id())]);
    finish(shell).exits(0);
}

/// Reads up to the end of a text, and no further.
#[track_caller]
pub fn read_until(pipe: &mut impl Read, text: &str) -> String {
    let mut read = Vec::new();
    while !read.ends_with(text.as_bytes()) {
        let mut byte = [0];
        let length = pipe.read(&mut byte).expect("the pipe can be read");
        assert!(length > 0, "it never printed {text:?}:\n{}", String::from_utf8_lossy(&read));
        read.push(byte[0]);
    }
    String::from_utf8(read).expect("it is text")
}

/// Sends a signal as soon as stderr has a text, and waits for the end.
#[track_caller]
pub fn send_after(text: &str, name: &str, mut child: Child) -> Ran {
    let before = read_until(child.stderr.as_mut().expect("stderr is piped"), text);
    send(name, &child);
    let ran = Ran::of(child.wait_with_output().expect("the program ends"));
    Ran { stderr: before + &ran.stderr, ..ran }
}
