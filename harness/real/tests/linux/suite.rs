//! The tests as libtest-mimic runs them: in parallel, except for those that need the machine alone.

use libtest_mimic::{Arguments, Completion, Trial};
use std::process::ExitCode;
use std::sync::{PoisonError, RwLock};

/// Each running test holds it: exclusively if it runs alone, else shared.
static MACHINE: RwLock<()> = RwLock::new(());

/// The flags of a test program whose value may be the next argument.
const FLAGS_WITH_VALUE: [&str; 6] =
    ["--color", "--format", "--logfile", "--skip", "--test-threads", "-Z"];

/// Checks that this machine can run a test. The error says why it cannot.
pub type Requirement = fn() -> Result<(), &'static str>;

pub struct Test {
    name: &'static str,
    body: Box<dyn FnOnce() + Send>,
    is_ignored: bool,
    runs_alone: bool,
    requirement: Requirement,
}

/// A test that plain `cargo test` runs. It is named after its function.
pub fn quick(body: impl FnOnce() + Send + 'static) -> Test {
    let path = std::any::type_name_of_val(&body);
    let name = path.split_once("linux::").map_or(path, |(_, name)| name);
    Test {
        name,
        body: Box::new(body),
        is_ignored: false,
        runs_alone: false,
        requirement: || Ok(()),
    }
}

/// A test that runs only with `--ignored` or `--include-ignored`.
pub fn slow(body: impl FnOnce() + Send + 'static) -> Test {
    Test { is_ignored: true, ..quick(body) }
}

impl Test {
    /// No other test runs beside this one, because it fails if a process is a second or two late.
    pub fn alone(self) -> Test {
        Test { runs_alone: true, ..self }
    }

    /// On a machine that does not meet the requirement, the test is reported as ignored, with the
    /// reason. That also holds under `--ignored`, so it never passes without having run.
    pub fn needs(self, requirement: Requirement) -> Test {
        Test { requirement, ..self }
    }

    fn into_trial(self) -> Trial {
        let name = self.name;
        let is_ignored = self.is_ignored;
        Trial::ignorable_test(name, move || Ok(self.run_in_turn())).with_ignored_flag(is_ignored)
    }

    /// Waits until the test may use the machine, and runs it.
    fn run_in_turn(self) -> Completion {
        if self.runs_alone {
            let _alone = MACHINE.write().unwrap_or_else(PoisonError::into_inner);
            self.run_if_possible()
        } else {
            let _shared = MACHINE.read().unwrap_or_else(PoisonError::into_inner);
            self.run_if_possible()
        }
    }

    fn run_if_possible(self) -> Completion {
        if let Err(reason) = (self.requirement)() {
            return Completion::ignored_with(reason);
        }
        (self.body)();
        Completion::Completed
    }
}

/// The arguments without the name filters, and these. `cargo test -- A B` passes several filters to
/// every test program, and libtest-mimic accepts only one.
fn arguments() -> (Arguments, Vec<String>) {
    let mut given = std::env::args();
    let mut flags = Vec::from_iter(given.next());
    let mut filters = Vec::new();
    while let Some(argument) = given.next() {
        if argument.starts_with('-') {
            let has_value = FLAGS_WITH_VALUE.contains(&argument.as_str());
            flags.push(argument);
            flags.extend(if has_value { given.next() } else { None });
        } else {
            filters.push(argument);
        }
    }
    (Arguments::from_iter(flags), filters)
}

pub fn run(mut tests: Vec<Test>) -> ExitCode {
    let (arguments, filters) = arguments();
    let matches =
        |name: &str, filter: &str| name == filter || !arguments.exact && name.contains(filter);
    tests.retain(|test| {
        filters.is_empty() || filters.iter().any(|filter| matches(test.name, filter))
    });
    // A test that waits for the machine holds up all that follow it.
    tests.sort_by_key(|test| test.runs_alone);
    libtest_mimic::run(&arguments, tests.into_iter().map(Test::into_trial).collect()).exit_code()
}
