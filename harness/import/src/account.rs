//! The account of a scenario: where each setting came from, what was left out, and what was assumed.

/// The columns that a line may take, so that it fits a terminal as a comment.
const WIDTH: usize = 78;

#[derive(Default)]
pub struct Account {
    pub warnings: Vec<String>,
    pub used: Vec<String>,
    pub measured: Vec<String>,
    /// The engine and its version, as in "Flink 2.3".
    pub engine: String,
    pub defaults: Vec<String>,
    pub unmodelled: Vec<String>,
    pub assumed: Vec<String>,
}

impl Account {
    /// `origin` names where the settings came from, as in "the file".
    pub fn text(&self, origin: &str) -> String {
        let parts = [
            ("WARNINGS".to_string(), &self.warnings),
            (format!("Used from {origin}"), &self.used),
            ("Measured on the running job".to_string(), &self.measured),
            (format!("The defaults of {}", self.engine), &self.defaults),
            (format!("In {origin} and relevant to recovery, but not modelled"), &self.unmodelled),
            ("Assumed".to_string(), &self.assumed),
        ];
        let mut text = String::new();
        for (title, items) in parts.iter().filter(|(_, items)| !items.is_empty()) {
            text += &format!("{title}:\n");
            text.extend(items.iter().map(|item| wrapped(item)));
        }
        text
    }
}

fn wrapped(text: &str) -> String {
    let mut lines = vec![" ".to_string()];
    for word in text.split(' ') {
        match lines.last_mut().filter(|line| line.len() + word.len() < WIDTH || line.len() == 1) {
            Some(line) => *line += &format!(" {word}"),
            None => lines.push(format!("    {word}")),
        }
    }
    lines.join("\n") + "\n"
}
