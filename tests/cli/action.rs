//! The script of the GitHub Action, run with the environment that a runner gives it.

use crate::support::{PROGRAM, Ran, SMALL, Scratch, command, finish, root, text_of};
use std::fs;
use std::os::unix::fs::PermissionsExt;

const ACTION: &str = ".github/actions/check";
const FAULT: &str = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"120ms\"\n";
const SELECTION: &str = "--seeds 0..2\n--strategy passive-standby";

/// A repository with two scenarios and their baseline. Every path contains a space.
struct Repository(Scratch);

/// What one step leaves behind.
struct Step {
    ran: Ran,
    summary: String,
}

impl Repository {
    fn new() -> Repository {
        let scratch = Scratch::new("the action");
        let mut bless = command(PROGRAM);
        bless.current_dir(scratch.path()).arg("check").args(SELECTION.split_whitespace());
        for name in ["my first.toml", "my second.toml"] {
            scratch.write(name, format!("{SMALL}{FAULT}"));
            bless.arg(name);
        }
        bless.args(["--baseline", "the baseline.toml", "--bless"]);
        finish(bless).exits(0);
        Repository(scratch)
    }

    /// Runs the step with these variables changed, and asserts its exit code and its output.
    #[track_caller]
    fn step(&self, changed: &[(&str, &str)], code: i32) -> Step {
        let summary = self.0.write("job summary", "");
        let output = self.0.write("job output", "");
        let mut bash = command("bash");
        bash.arg(root().join(ACTION).join("check.sh")).current_dir(self.0.path());
        bash.env("GITHUB_STEP_SUMMARY", &summary).env("GITHUB_OUTPUT", &output);
        bash.env("RUNNER_TEMP", self.0.at("runner temp")).envs([
            ("INPUT_SCENARIOS", "my first.toml\n\n  my second.toml\n"),
            ("INPUT_BASELINE", "the baseline.toml"),
            ("INPUT_ARGUMENTS", SELECTION),
            ("INPUT_OUT", "the report"),
            ("INPUT_PROGRAM", PROGRAM),
        ]);
        bash.envs(changed.iter().copied());
        let ran = finish(bash).exits(code);
        assert_eq!(fs::read_to_string(output).unwrap(), format!("exit-code={code}\n"));
        Step { ran, summary: fs::read_to_string(summary).unwrap() }
    }

    fn report(&self) -> String {
        fs::read_to_string(self.0.at("the report/summary.md")).unwrap()
    }

    /// A `PATH` in which this script stands in for `cargo`.
    fn path_with_cargo(&self, script: &str) -> String {
        let cargo = self.0.write("cargo", format!("#!/bin/sh\n{script}\n"));
        fs::set_permissions(cargo, fs::Permissions::from_mode(0o755)).unwrap();
        format!("{}:{}", self.0.path().display(), std::env::var("PATH").unwrap())
    }
}

#[test]
fn a_passing_check_posts_its_summary() {
    let repository = Repository::new();
    for changed in [&[][..], &[("INPUT_SCENARIOS", "my *.toml")]] {
        let Step { ran, summary } = repository.step(changed, 0);
        assert_eq!(ran.stdout, "");
        assert_eq!(summary, repository.report());
        assert!(summary.contains("my first") && summary.contains("my second"), "{summary}");
    }
}

#[test]
fn a_failing_check_posts_its_summary_and_fails_the_step() {
    let repository = Repository::new();
    let slower = SMALL.replace("misses = 3", "misses = 4");
    repository.0.write("my second.toml", format!("{slower}{FAULT}"));
    let Step { ran, summary } = repository.step(&[], 1);
    assert!(ran.stdout.contains("my second / base / passive-standby"), "{}", ran.stdout);
    assert_eq!(summary, repository.report());
}

#[test]
fn the_mode_and_the_tolerances_reach_the_check() {
    let repository = Repository::new();
    let slower = SMALL.replace("redirect = \"5ms\"", "redirect = \"6ms\"");
    repository.0.write("my second.toml", format!("{slower}{FAULT}"));
    let regression = ("INPUT_FAIL_ON", "regression");
    repository.step(&[regression, ("INPUT_TOLERANCES", "20%\nrecovery=1s\n")], 0);
    let Step { summary, .. } =
        repository.step(&[regression, ("INPUT_TOLERANCES", "20% downtime=0")], 1);
    assert!(summary.contains("check failed: 1 case worse"), "{summary}");
}

#[test]
fn records_are_merged_and_a_missing_shard_fails_the_step() {
    let repository = Repository::new();
    let merge = [("INPUT_RECORDS", "my part *")].into_iter();
    let merge = merge
        .chain(["INPUT_SCENARIOS", "INPUT_BASELINE", "INPUT_ARGUMENTS"].map(|name| (name, "")));
    let merge: Vec<_> = merge.collect();
    for (shard, code) in [(1, 3), (2, 0)] {
        let mut campaign = command(PROGRAM);
        campaign.current_dir(repository.0.path()).args(["campaign", "my first.toml"]);
        campaign.args(SELECTION.split_whitespace());
        campaign.args([format!("--shard={shard}/2"), format!("--out=my part {shard}")]);
        finish(campaign).exits(0);
        assert_eq!(repository.step(&merge, code).summary, repository.report());
    }
    assert!(repository.step(&merge[..1], 2).summary.contains("excludes"));
}

#[test]
fn a_sweep_excludes_the_inputs_of_a_check() {
    let Step { summary, .. } = Repository::new().step(&[("INPUT_SWEEP", "my first.toml")], 2);
    assert!(summary.contains("the input \"sweep\" excludes"), "{summary}");
}

#[test]
fn an_error_is_posted_instead_of_an_earlier_report() {
    let repository = Repository::new();
    repository.step(&[], 0);
    for (variable, value, code, named) in [
        ("INPUT_BASELINE", "no baseline.toml", 2, "no baseline.toml"),
        ("INPUT_SCENARIOS", "none *.toml", 2, "none *.toml"),
        ("INPUT_SCENARIOS", " \n", 2, "required"),
        ("INPUT_PROGRAM", "./no program", 127, "no program"),
    ] {
        let Step { summary, .. } = repository.step(&[(variable, value)], code);
        assert!(summary.contains(&format!("(exit code {code})")), "{summary}");
        assert!(summary.contains(named) && !summary.contains("passive-standby"), "{summary}");
    }
}

#[test]
fn without_a_program_it_installs_from_its_own_checkout() {
    let repository = Repository::new();
    let path = repository.path_with_cargo(
        r#"echo "$(pwd -P): $*"
        while [ "$1" != --root ]; do shift; done
        mkdir -p "$2/bin" && ln -s "$BUILT" "$2/bin/aftermath""#,
    );
    let step = repository.step(&[("INPUT_PROGRAM", ""), ("PATH", &path), ("BUILT", PROGRAM)], 0);
    let checkout = root().canonicalize().unwrap();
    let expected = format!("{}: install --locked --path . --features https ", checkout.display());
    assert!(step.ran.stdout.starts_with(&expected), "{}", step.ran.stdout);
    assert_eq!(step.summary, repository.report());
}

#[test]
fn a_failed_installation_is_posted() {
    let repository = Repository::new();
    let path = repository.path_with_cargo("echo 'rustc is too old' >&2; exit 101");
    let Step { summary, .. } = repository.step(&[("INPUT_PROGRAM", ""), ("PATH", &path)], 101);
    assert!(summary.contains("installation failed") && summary.contains("too old"), "{summary}");
}

#[test]
fn every_input_reaches_the_script_through_the_environment() {
    let action = text_of(&format!("{ACTION}/action.yml"));
    let script = text_of(&format!("{ACTION}/check.sh"));
    let inputs = action.lines().skip_while(|line| *line != "inputs:").skip(1);
    let inputs: Vec<&str> = inputs
        .take_while(|line| !line.is_empty())
        .filter_map(|line| line.strip_prefix("  ")?.strip_suffix(':'))
        .collect();
    assert!(inputs.contains(&"scenarios"), "{inputs:?}");
    for input in &inputs {
        let variable = format!("INPUT_{}", input.to_uppercase().replace('-', "_"));
        assert!(action.contains(&format!("{variable}: ${{{{ inputs.{input} }}}}\n")), "{input}");
        assert!(script.contains(&variable), "{input}");
    }
    assert_eq!(action.matches("${{ inputs.").count(), inputs.len());
}
