//! Files of the repository that tests generate. With `AFTERMATH_BLESS=1` the tests write them.

use super::{root, text_of};

/// Asserts that a file of the repository holds this text, or writes it there.
#[track_caller]
pub fn committed(path: &str, found: &str) {
    if std::env::var_os("AFTERMATH_BLESS").is_some() {
        std::fs::write(root().join(path), found).expect("the file can be written");
        return;
    }
    let old = if root().join(path).exists() { text_of(path) } else { String::new() };
    let line = old.lines().zip(found.lines()).position(|(old, new)| old != new);
    let line = line.unwrap_or(old.lines().count().min(found.lines().count()));
    let at = |text: &str| text.lines().nth(line).unwrap_or("nothing").to_string();
    assert!(
        old == found,
        "{path}:{}:\ncommitted: {}\n    found: {}\nIf that was meant, write the file again and \
         review it:\nAFTERMATH_BLESS=1 cargo test --test all -- --include-ignored {}",
        line + 1,
        at(&old),
        at(found),
        std::thread::current().name().unwrap_or("TEST")
    );
}

/// The same for the part of a page between two marks.
#[track_caller]
pub fn committed_between(path: &str, [start, end]: [&str; 2], found: &str) {
    let page = text_of(path);
    let (before, rest) = page.split_once(start).unwrap_or_else(|| panic!("{path} lacks {start}"));
    let (_, after) = rest.split_once(end).unwrap_or_else(|| panic!("{path} lacks {end}"));
    committed(path, &[before, start, found, end, after].concat());
}
