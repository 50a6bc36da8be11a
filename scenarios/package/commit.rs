//! Finds the commit of a source folder, for the build script.
//!
//! `cargo install --git` works without the program `git`, so this module reads Git's files itself:
//!
//! ```text
//! .git/HEAD               ref: refs/heads/main        or the hash, if no branch is checked out
//! .git/refs/heads/main    7a4027f5…                   until `git gc` packs the branch
//! .git/packed-refs        7a4027f5… refs/heads/main   afterwards
//! ```
//!
//! It never looks above the source folder. A repository there belongs to another project, which has
//! a copy of aftermath among its files.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The number of digits of a hash that `--version` prints.
const DIGITS: usize = 8;

/// A commit, and where it was found.
#[derive(Debug, PartialEq)]
pub struct Commit {
    pub short_hash: String,
    /// The files and folders of which one changes when the commit does. All of them exist, because
    /// Cargo runs a build script in every build if it watches a missing file.
    pub sources: Vec<PathBuf>,
}

impl Commit {
    /// Returns `None` if the text is no hash.
    fn new(hash: &str, sources: Vec<PathBuf>) -> Option<Commit> {
        let short_hash = hash.get(..DIGITS)?.to_string();
        hash.chars()
            .all(|digit| digit.is_ascii_hexdigit())
            .then_some(Commit { short_hash, sources })
    }
}

/// The commit of the packaged crate or the checkout whose top is `root`.
pub fn find(root: &Path) -> Option<Commit> {
    let vcs_info = root.join(".cargo_vcs_info.json");
    if vcs_info.exists() { of_packaged_crate(vcs_info) } else { of_checkout(root) }
}

/// Reads the file that `cargo package` writes: `{"git": {"sha1": "…"}, "path_in_vcs": ""}`.
fn of_packaged_crate(vcs_info: PathBuf) -> Option<Commit> {
    let json = read(&vcs_info)?;
    // This package is at the top of its own repository, so any other path is in a foreign one.
    if !json_string(&json, "path_in_vcs")?.is_empty() {
        return None;
    }
    Commit::new(json_string(&json, "sha1")?, vec![vcs_info])
}

/// The string that follows a key. A JSON parser would have to be compiled for this script alone.
fn json_string<'j>(json: &'j str, key: &str) -> Option<&'j str> {
    let (_, after_key) = json.split_once(&format!("\"{key}\""))?;
    after_key.split('"').nth(1)
}

fn of_checkout(root: &Path) -> Option<Commit> {
    let git_folder = git_folder(root)?;
    // A worktree has its own HEAD, and shares the branches of the main checkout.
    let common_folder = match read(&git_folder.join("commondir")) {
        Some(path) => git_folder.join(path),
        None => git_folder.clone(),
    };
    if common_folder.join("reftable").is_dir() {
        return of_reftable(&git_folder, &common_folder);
    }
    let head_file = git_folder.join("HEAD");
    let head = read(&head_file)?;
    match head.strip_prefix("ref: ") {
        Some(branch) => of_branch(branch, &common_folder, head_file),
        None => Commit::new(&head, vec![head_file]),
    }
}

/// The folder `.git`. In a worktree or a submodule, `.git` is a file that names that folder.
fn git_folder(root: &Path) -> Option<PathBuf> {
    let dot_git = root.join(".git");
    if dot_git.is_dir() {
        return Some(dot_git);
    }
    Some(root.join(read(&dot_git)?.strip_prefix("gitdir: ")?))
}

fn of_branch(branch: &str, common_folder: &Path, head_file: PathBuf) -> Option<Commit> {
    let branch_file = common_folder.join(branch);
    if let Some(hash) = read(&branch_file) {
        return Commit::new(&hash, vec![head_file, branch_file]);
    }
    let packed_file = common_folder.join("packed-refs");
    let packed = read(&packed_file)?;
    let suffix = format!(" {branch}");
    let hash = packed.lines().find_map(|line| line.strip_suffix(&suffix))?;
    // The next commit creates the branch's file, which shows as a change of a folder above it.
    let branch_folder = branch_file.ancestors().find(|folder| folder.is_dir())?;
    Commit::new(hash, vec![head_file, packed_file, branch_folder.to_path_buf()])
}

/// Asks Git, because a repository of the format "reftable" keeps its branches in binary files.
fn of_reftable(git_folder: &Path, common_folder: &Path) -> Option<Commit> {
    let mut git = Command::new("git");
    git.arg("--git-dir").arg(git_folder).args(["rev-parse", "HEAD"]);
    let hash = String::from_utf8(git.output().ok()?.stdout).ok()?;
    Commit::new(hash.trim(), vec![git_folder.join("reftable"), common_folder.join("reftable")])
}

/// The text of a file without its last line break.
fn read(path: &Path) -> Option<String> {
    Some(fs::read_to_string(path).ok()?.trim_end().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    const HASH: &str = "7a4027f5aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n";
    const OTHER_HASH: &str = "f5b96282bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb\n";
    const ON_MAIN: (&str, &str) = (".git/HEAD", "ref: refs/heads/main\n");

    /// A temporary folder with files.
    struct Tree(PathBuf);

    impl Tree {
        fn new(name: &str, files: &[(&str, &str)]) -> Tree {
            let name = format!("aftermath-commit-{name}-{}", std::process::id());
            let root = std::env::temp_dir().join(name);
            for (path, text) in files {
                let path = root.join(path);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, text).unwrap();
            }
            Tree(root)
        }

        /// Asserts that `HASH` is found for a folder, with these sources.
        #[track_caller]
        fn assert_found(&self, folder: &str, sources: &[&str]) {
            let sources = sources.iter().map(|path| self.0.join(path)).collect();
            let expected = Commit { short_hash: "7a4027f5".to_string(), sources };
            assert_eq!(find(&self.0.join(folder)), Some(expected));
        }
    }

    impl Drop for Tree {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    fn packed_refs(hash_of_main: &str) -> String {
        let other = OTHER_HASH.trim();
        let main = hash_of_main.trim();
        format!("# pack-refs\n{other} refs/heads/main-2\n{main} refs/heads/main\n")
    }

    fn vcs_info(path: &str) -> String {
        format!(r#"{{ "git": {{ "sha1": "{}" }}, "path_in_vcs": "{path}" }}"#, HASH.trim())
    }

    #[test]
    fn the_file_of_a_branch_is_newer_than_its_packed_entry() {
        let packed = packed_refs(OTHER_HASH);
        let files = [ON_MAIN, (".git/refs/heads/main", HASH), (".git/packed-refs", &packed)];
        Tree::new("loose", &files).assert_found("", &[".git/HEAD", ".git/refs/heads/main"]);
    }

    #[test]
    fn a_packed_branch_is_watched_through_its_folder() {
        let packed = packed_refs(HASH);
        let files = [ON_MAIN, (".git/refs/heads/next", OTHER_HASH), (".git/packed-refs", &packed)];
        let sources = [".git/HEAD", ".git/packed-refs", ".git/refs/heads"];
        Tree::new("packed", &files).assert_found("", &sources);
    }

    #[test]
    fn a_detached_head_is_the_commit() {
        Tree::new("detached", &[(".git/HEAD", HASH)]).assert_found("", &[".git/HEAD"]);
    }

    #[test]
    fn a_worktree_has_its_own_head_and_shares_the_branches() {
        let files = [
            ON_MAIN,
            (".git/refs/heads/main", OTHER_HASH),
            (".git/refs/heads/fix", HASH),
            (".git/worktrees/fix/HEAD", "ref: refs/heads/fix\n"),
            (".git/worktrees/fix/commondir", "../..\n"),
            ("fix/.git", "gitdir: ../.git/worktrees/fix\n"),
        ];
        let sources =
            ["fix/../.git/worktrees/fix/HEAD", "fix/../.git/worktrees/fix/../../refs/heads/fix"];
        Tree::new("worktree", &files).assert_found("fix", &sources);
    }

    #[test]
    fn a_packaged_crate_names_the_commit_that_it_was_made_from() {
        let files = [(".git/HEAD", OTHER_HASH), (".cargo_vcs_info.json", &vcs_info(""))];
        Tree::new("crate", &files).assert_found("", &[".cargo_vcs_info.json"]);
    }

    #[test]
    fn the_commit_of_an_enclosing_repository_is_not_ours() {
        let files = [
            (".git/HEAD", HASH),
            ("copied/Cargo.toml", ""),
            ("packaged/.cargo_vcs_info.json", &vcs_info("vendor/aftermath")),
        ];
        let tree = Tree::new("foreign", &files);
        assert_eq!(find(&tree.0.join("copied")), None);
        assert_eq!(find(&tree.0.join("packaged")), None);
    }

    #[test]
    fn a_new_or_damaged_repository_has_no_commit() {
        assert_eq!(find(&Tree::new("unborn", &[ON_MAIN]).0), None);
        assert_eq!(find(&Tree::new("damaged", &[(".git/HEAD", "not a hash at all")]).0), None);
    }
}
