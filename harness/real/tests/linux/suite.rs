//! The tests as libtest-mimic runs them: in parallel, except for those that need the machine alone.

use libtest_mimic::{Arguments, Trial};
use std::process::ExitCode;
use std::sync::{PoisonError, RwLock};

/// Each running test holds it: exclusively if it runs alone, else shared.
static MACHINE: RwLock<()> = RwLock::new(());

/// The flags of a test program whose value may be the next argument.
const FLAGS_WITH_VALUE: [&str; 6] =
    ["--color", "--format", "--logfile", "--skip", "--test-threads", "-Z"];

pub struct Test {
    name: &'static str,
    body: Box<dyn FnOnce() + Send>,
    is_ignored: bool,
    runs_alone: bool,
}

/// A test that plain `cargo test` runs. It is named after its function.
pub fn quick(body: impl FnOnce() + Send + 'static) -> Test {
    let path = std::any::type_name_of_val(&body);
    let name = path.split_once("linux::").map_or(path, |(_, name)| name);
    Test { name, body: Box::new(body), is_ignored: false, runs_alone: false }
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

    /// The body runs only if `condition` returns true.
    pub fn only_if(self, condition: fn() -> bool) -> Test {
        let body = self.body;
        let body = move || {
            if condition() {
                body();
            }
        };
        Test { body: Box::new(body), ..self }
    }

    fn into_trial(self) -> Trial {
        let Test { name, body, is_ignored, runs_alone } = self;
        let run = move || {
            if runs_alone {
                let _alone = MACHINE.write().unwrap_or_else(PoisonError::into_inner);
                body();
            } else {
                let _shared = MACHINE.read().unwrap_or_else(PoisonError::into_inner);
                body();
            }
            Ok(())
        };
        Trial::test(name, run).with_ignored_flag(is_ignored)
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
