//! One thing that this machine lacks, and the message that lists all of them.

/// Sentences are whole lines, which the command line wraps. What is to be copied has a short line
/// of its own, indented by two spaces.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Lack {
    pub what: String,
    pub remedies: Vec<String>,
}

/// `purpose` is what needs these things, such as "a sweep".
pub fn listed(purpose: &str, lacks: &[Lack]) -> String {
    let mut message = match lacks.len() {
        1 => format!("this machine lacks one thing for {purpose}"),
        count => format!("this machine lacks {count} things for {purpose}"),
    };
    for Lack { what, remedies } in lacks {
        message += &format!("\n\n{what}");
        for line in remedies.iter().flat_map(|remedy| remedy.lines()) {
            message += &format!("\n  {line}");
        }
    }
    message
}
