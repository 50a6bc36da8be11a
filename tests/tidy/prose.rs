//! Comments, documents and messages name the machine, message or file that they speak of. The
//! reader has to search for the meaning of a pronoun in its place ("whoever leads"), so each room
//! of the repository may use few of them.

use super::{command, finish, none, root, text_of};
use std::collections::BTreeMap;

/// Rooms that are not rewritten yet, with the pronouns per 1,000 words that each may still have.
const UNFINISHED: &[(&str, usize)] =
    &[("harness/src/scenario", 6), ("reports/tests", 7), ("scenarios", 6)];

/// Pronouns per 1,000 words that every other room may have.
const PER_THOUSAND: usize = 5;

const PRONOUNS: &[&str] =
    &["what", "who", "whom", "whose", "whoever", "whatever", "somebody", "nobody"];

/// The part of the repository that a file is counted for.
fn room(path: &str) -> String {
    let depth = match path.split('/').next() {
        Some("tests" | "scenarios") => 1,
        Some("harness") => 3,
        _ => 2,
    };
    let Some((folder, _)) = path.rsplit_once('/') else { return path.to_string() };
    folder.split('/').take(depth).collect::<Vec<_>>().join("/")
}

/// The prose in a line of a file of that kind: a comment, a text between quotes, a document's line.
fn prose(path: &str, line: &str) -> String {
    let line = line.trim();
    if path.ends_with(".md") || line.starts_with("//") {
        line.to_string()
    } else if path.ends_with(".toml") {
        let comment = line.find('#').map_or("", |start| &line[start..]);
        if line.starts_with("about") { line } else { comment }.to_string()
    } else {
        let plain = line.replace("\\\"", "");
        let quoted = plain.split('"').skip(1).step_by(2);
        quoted.filter(|text| text.contains(' ')).collect::<Vec<_>>().join(" ")
    }
}

/// The words of a text; a name in code, such as `who_leads`, is one word.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split(|c: char| !c.is_alphanumeric() && !['_', '\'', '-'].contains(&c));
    parts.filter(|word| word.starts_with(|c: char| c.is_alphabetic()))
}

fn pronouns(text: &str) -> usize {
    let stem = |word: &str| word.split(['\'', '-']).next().unwrap_or_default().to_lowercase();
    words(text).filter(|word| PRONOUNS.contains(&stem(word).as_str())).count()
}

#[derive(Default)]
struct Room {
    words: usize,
    pronouns: usize,
    /// Lines with a pronoun, as `(pronouns, place and text)`.
    lines: Vec<(usize, String)>,
}

impl Room {
    fn add(&mut self, path: &str, text: &str) {
        for (index, line) in text.lines().enumerate() {
            let prose = prose(path, line);
            let found = pronouns(&prose);
            self.words += words(&prose).count();
            self.pronouns += found;
            if found > 0 {
                self.lines.push((found, format!("  {path}:{}: {prose}", index + 1)));
            }
        }
    }

    /// The lines with most pronouns, if the room has more than it may have.
    fn excess(&mut self, name: &str, limit: usize) -> Option<String> {
        if self.pronouns * 1000 <= limit * self.words {
            return None;
        }
        self.lines.sort_by_key(|(found, _)| std::cmp::Reverse(*found));
        let worst: Vec<&str> = self.lines.iter().take(10).map(|(_, line)| line.as_str()).collect();
        let (pronouns, words) = (self.pronouns, self.words);
        Some(format!("{name}: {pronouns} in {words} words, limit {limit}\n{}", worst.join("\n")))
    }
}

#[test]
fn sentences_name_what_they_speak_of() {
    // An unpacked archive has no list of its files.
    if !root().join(".git").exists() {
        return;
    }
    let mut git = command("git");
    git.args(["ls-files", "-z", "*.rs", "*.md", "scenarios/*.toml", ":!tests/released/*/*"]);
    let files = finish(git).exits(0).stdout;
    let mut rooms: BTreeMap<String, Room> = BTreeMap::new();
    for path in files.split_terminator('\0').filter(|path| root().join(path).exists()) {
        rooms.entry(room(path)).or_default().add(path, &text_of(path));
    }
    let limit = |name: &str| {
        let unfinished = UNFINISHED.iter().find(|(room, _)| *room == name);
        unfinished.map_or(PER_THOUSAND, |(_, limit)| *limit)
    };
    let found = rooms.iter_mut().filter_map(|(name, room)| room.excess(name, limit(name)));
    none(found.collect(), &format!("name the machine, message or file instead of {PRONOUNS:?}"));
}

#[test]
fn a_pronoun_in_a_comment_a_message_or_a_document_is_found() {
    let count = |path, line: &str| pronouns(&prose(path, &line.replace("PRONOUN", "Whoever")));
    assert_eq!(count("a.rs", "    // PRONOUN dies is asked by PRONOUN."), 2);
    assert_eq!(count("a.rs", r#"panic!("{PRONOUN}: \"{}\" is PRONOUN came", PRONOUN);"#), 2);
    assert_eq!(count("a.rs", r#"let who = find("PRONOUN", what_leads);"#), 0);
    assert_eq!(count("a.md", "It's `who_leads` that says PRONOUN's next"), 1);
    assert_eq!(count("a.toml", r#"take = 1 # PRONOUN is taken"#), 1);
    assert_eq!(count("a.toml", r#"about = "PRONOUN leads""#), 1);

    let mut room = Room::default();
    room.add("a.rs", "// The primary sends.\n// Whoever leads, leads.\n");
    assert_eq!(room.excess("a", 167), None);
    let excess = room.excess("a", 166).expect("one word of six");
    assert!(excess.ends_with("  a.rs:2: // Whoever leads, leads."), "{excess}");
}
