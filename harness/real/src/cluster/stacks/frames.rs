//! Reads a dump of stacks. In every runtime, a heading is followed by the frames, the innermost first.

use super::runtime::Runtime;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Frame {
    /// The JVM gives only its name.
    pub file: String,
    pub line: u32,
    /// For Go and the JVM, the function with its package.
    pub function: String,
}

pub struct Stack<'a> {
    heading: &'a str,
    pub frames: Vec<Frame>,
}

impl Stack<'_> {
    /// Whether it is the stack of the thread with this id, which is in a call. Python and Go mark the
    /// thread that got the signal, and Node announces only that stack.
    pub fn is_of_caller(&self, runtime: &Runtime, thread: u32) -> bool {
        let heading = self.heading;
        match runtime {
            Runtime::Python => heading.starts_with("Current thread"),
            Runtime::Node => true,
            Runtime::Go(_) => !heading.starts_with("goroutine 0 "),
            Runtime::Ruby | Runtime::Jvm => {
                let ids = [format!("nid={thread}"), format!("nid={thread:#x}")];
                heading.split(' ').any(|word| ids.iter().any(|id| id == word))
            }
        }
    }
}

/// Whether a dump has come to its end.
pub fn is_whole(runtime: &Runtime, text: &str) -> bool {
    match runtime {
        Runtime::Python | Runtime::Node | Runtime::Ruby => text.contains("End of stacks\n"),
        Runtime::Jvm => text.contains("\nJNI global ref"),
        // The registers come last.
        Runtime::Go(_) => text.contains("\nrip ") || text.contains("\npc "),
    }
}

pub fn stacks<'a>(runtime: &Runtime, text: &'a str) -> Vec<Stack<'a>> {
    let headings: &[&str] = match runtime {
        Runtime::Python => &["Current thread", "Thread", "Coroutine"],
        Runtime::Node => &["Stack"],
        Runtime::Ruby => &["Thread nid="],
        Runtime::Jvm => &["\""],
        Runtime::Go(_) => &["goroutine "],
    };
    let mut stacks: Vec<Stack> = Vec::new();
    let mut previous = "";
    // A line without its end may lack digits.
    for line in text.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n')) {
        if headings.iter().any(|heading| line.starts_with(heading)) {
            stacks.push(Stack { heading: line, frames: Vec::new() });
        } else if let Some(stack) = stacks.last_mut() {
            stack.frames.extend(frame(runtime, previous, line));
        }
        previous = line;
    }
    stacks
}

fn frame(runtime: &Runtime, previous: &str, text: &str) -> Option<Frame> {
    let mut function = "";
    let (file, line) = match runtime {
        // `  File "/app/views.py", line 17 in place`
        Runtime::Python => text.strip_prefix("  File \"")?.rsplit_once("\", line ")?,
        // `    at async place (/app/api.js:17:9)`, or the same without a name and parentheses
        Runtime::Node => {
            let call = text.strip_prefix("    at ")?;
            let place = match call.strip_suffix(')') {
                Some(named) => named.split_once(" (")?.1,
                None => call.trim_start_matches("async "),
            };
            place.rsplit_once(':')?.0.rsplit_once(':')?
        }
        Runtime::Ruby => text.strip_prefix("  from ")?.rsplit_once(':')?,
        // `at shop.Api.place(module@1/Api.java:17)`
        Runtime::Jvm => {
            let (name, place) = text.strip_prefix("\tat ")?.strip_suffix(')')?.split_once('(')?;
            function = name;
            place.rsplit('/').next()?.split_once(':')?
        }
        Runtime::Go(_) if previous.starts_with("created by ") => return None,
        // `main.place(…)`, and below it `/app/api.go:17 +0x2f`
        Runtime::Go(_) => {
            function = previous;
            text.strip_prefix('\t')?.rsplit_once(':')?
        }
    };
    let line = line.split(' ').next()?.parse().ok()?;
    Some(Frame { file: decoded(file), line, function: function.to_string() })
}

/// Node names a module by its URL, and Python writes `\xe9` and `\u20ac` for what is not ASCII.
fn decoded(file: &str) -> String {
    if let Some(url) = file.strip_prefix("file://") {
        return percent_encoding::percent_decode_str(url).decode_utf8_lossy().into();
    }
    let unescaped = |piece: &str| {
        let (digits, rest) = piece.split_at_checked(if piece.starts_with('x') { 3 } else { 5 })?;
        let letter = char::from_u32(u32::from_str_radix(digits.get(1..)?, 16).ok()?)?;
        Some(format!("{letter}{rest}"))
    };
    let mut pieces = file.split('\\');
    let mut text = pieces.next().unwrap_or_default().to_string();
    text.extend(pieces.map(|piece| unescaped(piece).unwrap_or_else(|| format!("\\{piece}"))));
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn places(runtime: &Runtime, text: &str) -> Vec<String> {
        let frames = stacks(runtime, text).into_iter().flat_map(|stack| stack.frames);
        frames.map(|frame| format!("{}:{}", frame.file, frame.line)).collect()
    }

    #[test]
    fn escaped_paths_are_decoded_and_a_cut_line_is_left_out() {
        let python = "Thread 1\n  File \"/caf\\xe9/a.py\", line 17 in f\n  File \"/b.py\", line 1";
        assert_eq!(places(&Runtime::Python, python), ["/café/a.py:17"]);
        let node = "Stack\n    at f (/a (2)/a.js:3:1)\n    at async file:///my%20app/b.mjs:4:2\n";
        assert_eq!(places(&Runtime::Node, node), ["/a (2)/a.js:3", "/my app/b.mjs:4"]);
    }

    #[test]
    fn the_line_that_started_a_goroutine_is_none_of_its_frames() {
        let text =
            "goroutine 7 [select]:\nlib.f()\n\t/l.go:2 +0x1\ncreated by main.main\n\t/m.go:9\n";
        assert_eq!(places(&Runtime::Go(String::new()), text), ["/l.go:2"]);
    }
}
