//! Names the files that a node changes, and leaves out those that no restart can find.

use crate::cluster::protocols::generalize;
use crate::cluster::sandbox::layout;
use std::path::{Component, Path, PathBuf};

/// Files below these folders are no data, or are gone after every crash. The folders of the run
/// itself lie below `/run`, and are looked for first.
const VOLATILE: [&str; 4] = ["/dev", "/proc", "/sys", "/run"];

/// The name of a file in a step; `None` if its changes are no points. A sync of many files has no
/// path. The `private` folders are on the node's disk, wherever they are mounted.
pub fn name(node: &str, private: &[String], path: Option<&Path>) -> Option<String> {
    let Some(path) = path else { return Some("files".to_string()) };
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
    Some(format!("{prefix}{}", generalize(&rest.to_string_lossy())))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(path: &str) -> Option<String> {
        name("n1", &["/run/store".to_string()], Some(Path::new(path)))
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
    fn a_file_that_a_crash_removes_has_no_points() {
        for path in ["/run/up", "/dev/shm/sem.x", "/proc/self/oom_score_adj"] {
            assert_eq!(named(path), None, "{path}");
        }
    }
}
