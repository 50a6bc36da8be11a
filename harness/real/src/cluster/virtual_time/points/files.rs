//! Names the files that a node changes, and leaves out those that no restart can find.

use crate::cluster::protocols::generalize;
use crate::cluster::sandbox::layout;
use std::path::{Component, Path, PathBuf};

/// Files below these folders are no data, or are gone after every crash. The folders of the run
/// itself lie below `/run`, and are looked for first.
const VOLATILE: [&str; 4] = ["/dev", "/proc", "/sys", "/run"];

/// A word of so many characters may be random.
const RANDOM_LENGTH_MIN: usize = 8;

/// The name of a file in a step.
#[derive(PartialEq, Eq, Debug)]
pub struct FileName {
    pub general: String,
    /// The name with its random words, if it has any. Scenarios of earlier releases use that.
    pub with_random_words: Option<String>,
}

/// Names a file; `None` if its changes are no points. A sync of many files has no path. The `private`
/// folders are on the node's disk, wherever they are mounted.
pub fn name(node: &str, private: &[String], path: Option<&Path>) -> Option<FileName> {
    let Some(path) = path else {
        return Some(FileName { general: "files".to_string(), with_random_words: None });
    };
    let path: PathBuf = path.components().filter(|part| *part != Component::CurDir).collect();
    let below = |folder: &str| path.strip_prefix(layout::inside(folder)).ok();
    let (prefix, rest) = if let Some(own) = below(node) {
        (if own.as_os_str().is_empty() { "$DIR" } else { "" }, own)
    } else if let Some(private) = below(&layout::private(node)) {
        ("/", private)
    } else if let Some(shared) = below(layout::SHARED) {
        ("$RUN/", shared)
    } else if VOLATILE.iter().any(|folder| path.starts_with(folder))
        && !private.iter().any(|folder| path.starts_with(folder))
    {
        return None;
    } else {
        ("", path.as_path())
    };
    let named = |text: &str| format!("{prefix}{}", generalize(text));
    let rest = rest.to_string_lossy();
    let numbered = numbers_for_random_words(&rest);
    let with_random_words = (numbered != rest).then(|| named(&rest));
    Some(FileName { general: named(&numbered), with_random_words })
}

/// Puts a number in place of each random word of a path, so that it counts as numbers do.
fn numbers_for_random_words(path: &str) -> String {
    let mut numbered = String::new();
    let mut follows_id = false;
    for piece in path.split_inclusive(|next: char| !next.is_ascii_alphanumeric()) {
        let word = piece.trim_end_matches(|last: char| !last.is_ascii_alphanumeric());
        let separator = &piece[word.len()..];
        numbered += if is_random(word, follows_id) { "0" } else { word };
        numbered += separator;
        follows_id = separator == "-" && word.contains(|it: char| it.is_ascii_digit());
    }
    numbered
}

/// Whether a word mixes its cases as no name in camel case does. After an id, as in `R3F-wqyMugkn`,
/// any mixture is taken for random unless the word only starts with a capital.
fn is_random(word: &str, follows_id: bool) -> bool {
    let has_inner_capital = word.bytes().skip(1).any(|byte| byte.is_ascii_uppercase());
    let has_small_letter = word.bytes().any(|byte| byte.is_ascii_lowercase());
    if word.len() < RANDOM_LENGTH_MIN || !has_inner_capital || !has_small_letter {
        return false;
    }
    let mut runs = word.split(|it: char| !it.is_ascii_lowercase()).filter(|run| !run.is_empty());
    let is_unpronounceable =
        |run: &str| run.len() > 2 && !run.contains(['a', 'e', 'i', 'o', 'u', 'y']);
    let short_runs = runs.clone().filter(|run| run.len() == 1).count();
    follows_id || short_runs >= 2 || runs.any(is_unpronounceable)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(path: &str) -> Option<String> {
        name("n1", &["/run/store".to_string()], Some(Path::new(path))).map(|name| name.general)
    }

    #[test]
    fn a_file_is_named_from_the_folder_of_its_node() {
        assert_eq!(named("/run/aftermath/n1/./data/log").as_deref(), Some("data/log"));
        assert_eq!(named("/run/aftermath/n1/wal-17"), named("/run/aftermath/n1/wal-18"));
        assert_eq!(named("/run/aftermath/n1").as_deref(), Some("$DIR"));
        assert_eq!(named("/run/aftermath/shared/lock").as_deref(), Some("$RUN/lock"));
        assert_eq!(named("/tmp/state").as_deref(), Some("/tmp/state"));
        assert_eq!(named("/run/store/log").as_deref(), Some("/run/store/log"));
    }

    #[test]
    fn a_random_word_counts_as_a_number_and_keeps_its_released_name() {
        for word in ["wQYmUGkN", "wqyMugok", "ab3Kq9Zx", "wQYmUGk7"] {
            let path = format!("/run/aftermath/n1/S-R3F-{word}/tav.idx");
            assert_eq!(named(&path).as_deref(), Some("S-N/tav.idx"), "{word}");
        }
        let random = name("n1", &[], Some(Path::new("/data/xKqRtbZw/log"))).expect("a point");
        assert_eq!(random.general, "/data/N/log");
        assert_eq!(random.with_random_words.as_deref(), Some("/data/xKqRtbZw/log"));
        for word in
            ["currentEpoch", "MyOrders", "dbSnapshot", "MANIFEST", "IndexedDB", "v2-Snapshot"]
        {
            let name = name("n1", &[], Some(&Path::new("/data").join(word))).expect("a point");
            assert_eq!(name.with_random_words, None, "{word}");
        }
    }

    #[test]
    fn a_file_that_a_crash_removes_has_no_points() {
        for path in ["/run/up", "/dev/shm/sem.x", "/proc/self/oom_score_adj"] {
            assert_eq!(named(path), None, "{path}");
        }
    }
}
