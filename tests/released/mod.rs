//! The stored files of all releases keep opening, and the programs of the manual of c9289e31 keep
//! working. The folders named after commits are frozen: if a test here fails, fix aftermath and not
//! the fixture. Those programs are exempt from rustfmt, lints and `tidy`.

#[cfg(all(feature = "real", target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
mod applications;
mod files_26e94f0;
mod files_2f82e5d7;
mod files_3457ea28;
mod files_7a4027f5;
mod files_ab02119;
mod files_c9289e31;
mod files_f5b96282;
mod kept;
mod programs;
mod reruns;
mod versions;

use crate::support::{PROGRAM, Ran, Scratch, command, finish, root, text_of};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

/// A scratch copy of the files of a release.
struct Release(Scratch);

impl Release {
    fn copy(commit: &str) -> Release {
        let (frozen, copy) = (root().join("tests/released").join(commit), Scratch::new(commit));
        for file in files_below(&frozen) {
            let target = copy.path().join(file.strip_prefix(&frozen).unwrap());
            fs::create_dir_all(target.parent().unwrap()).unwrap();
            fs::copy(file, target).unwrap();
        }
        Release(copy)
    }

    /// Adds the large public data set, which the fixtures leave out.
    fn with_flights(self) -> Release {
        let file = "scenarios/data/flights.csv";
        fs::create_dir_all(self.0.at("scenarios/data")).unwrap();
        self.0.write(file, text_of(file));
        self
    }

    /// Runs aftermath in the copy. Arguments are separated by spaces, except within `'…'`.
    fn run(&self, arguments: &str) -> Ran {
        let mut program = command(PROGRAM);
        program.current_dir(self.0.path());
        // A recipe's `data` script must run in every test, and leave nothing in the user's cache.
        program.env("AFTERMATH_CACHE", self.0.at("cache"));
        for (index, part) in arguments.split('\'').enumerate() {
            if index % 2 == 1 {
                program.arg(part);
            } else {
                program.args(part.split_whitespace());
            }
        }
        finish(program)
    }

    /// Asserts that a `check` against a baseline of format 1 or 2 finds no changed value, and asks
    /// for `--bless`.
    #[track_caller]
    fn assert_asks_only_for_bless(&self, check: &str) {
        let printed = self.run(&format!("{check} --details")).exits(1).unwrapped();
        assert!(printed.contains("run once with --bless") && !printed.contains('→'), "{printed}");
    }

    /// Sinks did not flush in this release. That adds events, and changes nothing else in `check`.
    fn assert_passes_without_flush(&self, check: &str, scenario: &str) {
        let output = self.run(check).exits(1).stdout;
        let mut changes = output.lines().filter(|line| line.contains(" → "));
        assert!(changes.all(|line| line.trim().starts_with("handlers")), "{output}");
        self.stop_flushing(scenario);
        self.run(check).exits(0);
    }

    fn stop_flushing(&self, scenario: &str) {
        self.0.write(scenario, format!("sink.flush = false\n{}", self.read(scenario)));
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.0.at(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
    }

    fn json_lines(&self, file: &str) -> Vec<Value> {
        self.read(file).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    #[track_caller]
    fn replace(&self, file: &str, old: &str, new: &str) {
        let text = self.read(file);
        assert!(text.contains(old), "{file} has no `{old}`");
        self.0.write(file, text.replace(old, new));
    }

    /// Asserts that the scenarios directly in a folder load, and returns their number.
    fn load_scenarios(&self, folder: &str) -> usize {
        let entries = fs::read_dir(self.0.at(folder)).unwrap();
        let names = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap());
        let files: Vec<_> = names
            .filter(|name| name.ends_with(".toml"))
            .map(|name| format!("{folder}/{name}"))
            .collect();
        // The option is checked after all files have loaded, and before anything runs.
        let ran = self.run(&format!("run {} --strategy none", files.join(" ")));
        let noun = if folder == "scenarios/real" { "variant" } else { "strategy" };
        ran.exits(2).complains(&format!("there is no {noun} `none`"));
        files.len()
    }

    /// Asserts that each scenario below these folders loads on its own, and returns their number.
    #[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
    fn load_every_scenario(&self, folders: &[&str]) -> usize {
        let mut files: Vec<_> =
            folders.iter().flat_map(|folder| files_below(&self.0.path().join(folder))).collect();
        files.retain(|file| file.extension().is_some_and(|extension| extension == "toml"));
        for file in &files {
            // Exit code 4 says that the file is valid, and that no run was selected.
            self.run(&format!("run '{}' --seeds 0..0", file.display())).exits(4);
        }
        files.len()
    }

    /// Asserts that a scenario can use each file in `recipes/`, and returns their number.
    #[cfg(all(feature = "real", target_os = "linux"))]
    fn load_recipes(&self) -> usize {
        let recipes = crate::support::files_of(&self.0.at("recipes"));
        let servers = recipes.iter().map(|(file, _)| {
            format!("servers.{} = {{ use = 'recipes/{file}' }}\n", file.trim_end_matches(".toml"))
        });
        let application = "nodes = [{ role = 'worker', start = 'true' }]\n\
                           inputs.orders = { command = 'true', count = 1 }\n\
                           outputs.orders = { command = 'true' }\n";
        self.0.write("all.toml", servers.collect::<String>() + application);
        self.run("run all.toml --seeds 0..0").exits(4);

        // The command would also have exited with 4 if it had not read the recipes.
        self.replace(
            &format!("recipes/{}", recipes[recipes.len() - 1].0),
            "\nport =",
            "\nunknown_key =",
        );
        self.run("run all.toml --seeds 0..0").exits(2).complains("unknown_key");
        recipes.len()
    }

    /// Asserts that `list` prints every name of `names.txt`, and returns the number of lists.
    #[cfg(all(feature = "real", feature = "models", target_os = "linux"))]
    fn find_names_in_lists(&self) -> usize {
        /// These are read as `guarantee`, as the stored scenarios that have them show.
        const FORMER_KEYS: [&str; 3] = ["service.claims", "workload.claims", "engine.promises"];

        let lists = self.read("names.txt");
        for (list, names) in lists.lines().map(|line| line.split_once(' ').unwrap()) {
            let printed = self.run(&format!("list {list}")).exits(0).stdout;
            let listed: Vec<_> = printed
                .lines()
                .filter_map(|line| line.strip_prefix("  ")?.split(' ').next())
                .collect();
            let is_missing = |name: &&str| !listed.contains(name) && !FORMER_KEYS.contains(name);
            let missing: Vec<_> = names.split(' ').filter(is_missing).collect();
            assert!(missing.is_empty(), "{list}: {missing:?}");
        }
        lists.lines().count()
    }

    /// Runs the cluster of `init/cluster` with the release's Python client. Without user namespaces
    /// this fails, and shows the error with which aftermath says how to allow them.
    #[cfg(all(feature = "real", target_os = "linux"))]
    fn assert_cluster_template_holds(&self) {
        self.run("run init/cluster/cluster.toml --case fenced --seeds 0..1 --out new").exits(0);
        assert_eq!(self.json_lines("new/records.jsonl")[0]["status"], "held");
    }
}

fn files_below(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return vec![path.to_path_buf()];
    }
    fs::read_dir(path).unwrap().flat_map(|entry| files_below(&entry.unwrap().path())).collect()
}

#[test]
fn every_released_command_has_its_flags() {
    let releases = [
        ("ab02119", 11),
        ("26e94f0", 12),
        ("f5b96282", 15),
        ("7a4027f5", 11),
        ("3457ea28", 8),
        ("2f82e5d7", 10),
        ("c9289e31", 12),
    ];
    for (commit, commands) in releases {
        let release = Release::copy(commit);
        let list = release.read("commands.txt");
        assert_eq!(list.lines().count(), commands);
        for line in list.lines() {
            let (name, flags) = line.split_once(' ').unwrap_or((line, ""));
            let help = release.run(&format!("{name} --help")).exits(0).stdout;
            let options = help.lines().map(|line| line.trim().trim_start_matches("-h, "));
            let mut options: Vec<_> =
                options.filter_map(|line| line.split([' ', '[']).next()).collect();
            // A flag that was renamed is listed in the description: `[alias: --claims]`.
            let aliases = help.split("[alias:").skip(1);
            options.extend(aliases.filter_map(|rest| rest.split(']').next()).map(str::trim));
            for flag in flags.split_whitespace() {
                assert!(options.contains(&flag), "{name} {flag} of {commit}:\n{help}");
            }
        }
    }
}
