//! The names by which users choose an isolation level: ours, and those of Elle.

use crate::isolation::Isolation;

/// The other names that Elle has for our levels, in `elle.consistency-model`.
const ALIASES: [(&str, Isolation); 11] = [
    ("strong-serializable", Isolation::StrictSerializable),
    ("conflict-serializable", Isolation::Serializable),
    ("PL-1", Isolation::ReadUncommitted),
    ("PL-2", Isolation::ReadCommitted),
    ("PL-2.99", Isolation::RepeatableRead),
    ("PL-SI", Isolation::SnapshotIsolation),
    ("PL-3", Isolation::Serializable),
    ("PL-SS", Isolation::StrictSerializable),
    ("strong-session-PL-1", Isolation::StrongSessionReadUncommitted),
    ("strong-session-PL-2", Isolation::StrongSessionReadCommitted),
    ("strong-PL-2", Isolation::StrongReadCommitted),
];

impl Isolation {
    /// Every name of a level: first those of [`Isolation::name`], and then Elle's other ones.
    pub fn names() -> impl Iterator<Item = (&'static str, Isolation)> {
        Isolation::ALL.iter().map(|level| (level.name(), *level)).chain(ALIASES)
    }

    /// The level that has this name.
    ///
    /// # Errors
    /// What to write instead. The most similar name is often that of a weaker level, at which a faulty
    /// database would pass. So a level is suggested only if its name differs in spelling alone.
    pub fn named(name: &str) -> Result<Isolation, String> {
        if let Some((_, level)) = Isolation::names().find(|(known, _)| *known == name) {
            return Ok(level);
        }
        let letters = without_spelling(name);
        let meant = Isolation::names().find(|(known, _)| without_spelling(known) == letters);
        if let Some((_, level)) = meant {
            return Err(format!("did you mean `{}`?", level.name()));
        }
        let names: Vec<&str> = Isolation::ALL.iter().map(|level| level.name()).collect();
        Err(format!("the levels are {}", names.join(", ")))
    }
}

/// A name without its case, its separators, doubled letters, and the difference between s and z.
fn without_spelling(name: &str) -> Vec<char> {
    let name = name.to_lowercase().replace('z', "s");
    let mut letters: Vec<char> = name.chars().filter(|c| !" -_:".contains(*c)).collect();
    letters.dedup();
    letters
}
