//! The user's programs that the runs of a campaign start. Runs of another version must not count.

use aftermath_core::hash::TraceHash;
use aftermath_scenario::config::{Scenario, ServiceConfig};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::hash::Hasher;
use std::io::Read;
use std::path::Path;

/// A program may be large, so it is hashed in blocks of this size. With a multiple of eight bytes,
/// the hash equals that of the whole content.
const BLOCK_BYTES: u64 = 64 << 10;

/// A hash of each file that a command names, by its path.
pub type Programs = BTreeMap<String, String>;

/// The images of clusters, the files that their scripts and variables name, and the commands of
/// consumers.
pub fn named_programs(scenarios: &[Scenario]) -> Programs {
    let mut files = BTreeSet::new();
    let mut programs = Programs::new();
    for scenario in scenarios {
        let own = Path::new(&scenario.path).parent().unwrap_or(Path::new(""));
        for config in scenario.services.iter().map(|case| &case.config) {
            // The key `here` can move `$HERE`.
            let folder = config.cluster().map_or(own, |cluster| &cluster.folder);
            let words = commands(config).into_iter().flat_map(|command| words(command));
            files.extend(words.map(|word| folder.join(word)));
            programs
                .extend(config.service.hosts.images().into_iter().map(|it| (it.name, it.digest)));
        }
    }
    programs
        .extend(files.iter().filter_map(|file| Some((file.display().to_string(), hash_of(file)?))));
    programs
}

/// A hash of the content of a regular file.
pub(super) fn hash_of(file: &Path) -> Option<String> {
    fs::metadata(file).ok().filter(fs::Metadata::is_file)?;
    let mut file = fs::File::open(file).ok()?;
    let mut hash = TraceHash::default();
    let mut block = Vec::new();
    while file.by_ref().take(BLOCK_BYTES).read_to_end(&mut block).ok()? > 0 {
        hash.write(&block);
        block.clear();
    }
    Some(format!("{:016x}", hash.finish()))
}

fn commands(config: &ServiceConfig) -> Vec<&String> {
    let consumer = config.engine().into_iter().flat_map(|engine| &engine.consumer);
    let mut all: Vec<&String> = consumer.flatten().collect();
    if let Some(cluster) = config.cluster() {
        all.extend(cluster.vars.values().chain([&cluster.client.run]));
        for role in &cluster.roles {
            let optional = [&role.prepare, &role.setup, &role.ready, &role.leads];
            all.extend(optional.into_iter().flatten().chain([&role.start]));
        }
        all.extend(cluster.application.iter().flat_map(|application| application.scripts()));
    }
    all
}

/// The parts of a script or an argument that may be files which it reads, without `$HERE/`.
fn words(script: &str) -> Vec<String> {
    let script = script.replace("${HERE}", "$HERE");
    let plain = script.replace(['"', '\''], "").replace('>', " > ");
    let is_separator = |c: char| c.is_whitespace() || "=:,;()<|&`".contains(c);
    let words: Vec<&str> = plain.split(is_separator).filter(|word| !word.is_empty()).collect();
    let read = (0..words.len()).filter(|nth| *nth == 0 || words[nth - 1] != ">");
    let with_spaces = script.split(['"', '\'']).map(str::trim).filter(|part| part.contains(' '));
    let all = read.map(|nth| words[nth]).chain(with_spaces);
    let is_data = |word: &str| {
        DATA_FOLDERS.iter().any(|folder| word.starts_with(folder))
            || DATA_ENDINGS.iter().any(|ending| word.ends_with(ending))
    };
    let paths = all.map(|word| word.strip_prefix("$HERE/").unwrap_or(word));
    paths.filter(|path| !is_data(path)).map(str::to_owned).collect()
}

/// Folders whose files change by themselves, or are others inside a node.
const DATA_FOLDERS: [&str; 6] = ["/dev/", "/etc/", "/proc/", "/run/", "/sys/", "/var/"];
/// Files that programs write.
const DATA_ENDINGS: [&str; 7] = [".db", ".err", ".lock", ".log", ".out", ".pid", ".sqlite"];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_of_several_blocks_has_the_hash_of_its_whole_content() {
        let file = std::env::current_exe().expect("the test is a program");
        let content = fs::read(&file).expect("the program can be read");
        assert!(content.len() as u64 > BLOCK_BYTES);
        let mut whole = TraceHash::default();
        whole.write(&content);
        assert_eq!(hash_of(&file), Some(format!("{:016x}", whole.finish())));
    }

    #[test]
    fn a_script_names_the_files_that_it_reads_and_not_those_that_it_writes() {
        let script = r#"py "${HERE}/a b.py" --conf=$HERE/c --log d.log >>$HERE/e </etc/f; /opt/g&"#;
        let named = |script, file: &&str| words(script).iter().any(|word| word == file);
        assert!(["a b.py", "c", "/opt/g"].iter().all(|file| named(script, file)));
        assert!(!["d.log", "e", "/etc/f"].iter().any(|file| named(script, file)));
        assert!(named("my consumer.py", &"my consumer.py"));
    }
}
