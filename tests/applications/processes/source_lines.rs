//! A finding names the user's lines around its fault, or none, but never another one.
//!
//! Each program of `programs/lines/` charges an order and then stores it. Comments mark the two calls.

use super::project::Project;
use crate::support::{PROGRAM, Scratch, finish, text_of};

const SCENARIO: &str = r#"
drain_within = "2s"
servers = { bank = "http" }

[[nodes]]
role = "api"
start = 'START'

[inputs.orders]
http = "POST http://api:8000/orders"
count = 3

[outputs.charges]
calls = "POST /charges"
key = ["id"]
end_to_end = true
"#;

const SWEEP: [&str; 8] =
    ["sweep", "app.toml", "--faults", "process-crash", "--step", "/charges", "--limit", "1"];

fn project(file: &str, start: &str) -> Project {
    let folder = Scratch::new("lines");
    folder.write(file, text_of(&format!("tests/applications/processes/programs/lines/{file}")));
    folder.write("app.toml", SCENARIO.replace("START", start));
    Project { folder }
}

/// The number of the line of a file that ends with this comment.
fn marked(project: &Project, file: &str, comment: &str) -> usize {
    let text = text_of(&project.folder.at(file));
    text.lines().position(|line| line.ends_with(comment)).unwrap() + 1
}

/// The lines of a program's two calls, as [`named_lines`] lists them.
fn both_calls(project: &Project, file: &str) -> [String; 2] {
    [("after", "the charge"), ("before", "the write")]
        .map(|(relation, comment)| format!("{relation} {file}:{}", marked(project, file, comment)))
}

/// The innermost lines in the records of the last sweep: "after api.rb:7".
pub fn named_lines(project: &Project) -> Vec<String> {
    let histories = project.records().into_iter().filter_map(|record| record.history);
    let calls = histories.flat_map(|history| history.steps.source);
    calls.map(|it| format!("{} {}:{}", it.relation, it.lines[0].file, it.lines[0].line)).collect()
}

#[test]
#[ignore = "gate"]
fn the_lines_of_python_are_in_the_terminal_on_the_page_and_in_annotations() {
    // The start script replaces the variable that loads the hook.
    let project = project("threads.py", "PYTHONPATH=/nowhere exec python3 $HERE/threads.py");
    let mut command = project.command(PROGRAM);
    command.args(SWEEP).env("GITHUB_WORKSPACE", project.folder.path());
    let ran = finish(command).exits(1);
    assert_eq!(named_lines(&project), both_calls(&project, "threads.py"));

    let line = marked(&project, "threads.py", "the charge");
    assert!(ran.stdout.contains(&format!("after  threads.py:{line}  urlopen(")), "{}", ran.stdout);
    ran.complains(&format!("::error file=threads.py,line={line},title=duplicated-charges-"));
    let page = text_of(&project.folder.at("aftermath-out/report.html"));
    let caller = marked(&project, "threads.py", "  charge(line)");
    assert!(page.contains(&format!("from threads.py:{caller}  charge(line)")));
}

/// `.ci/wide source-lines` installs the runtimes.
mod wide {
    use super::*;

    fn names_both_calls(project: &Project, file: &str) {
        project.aftermath(&SWEEP).exits(1);
        assert_eq!(named_lines(project), both_calls(project, file));
    }

    fn build(project: &Project, script: &str) {
        let mut shell = project.command("sh");
        shell.args(["-ec", script]);
        finish(shell).exits(0);
    }

    #[test]
    #[ignore = "wide"]
    fn a_coroutine_that_waits_for_a_pool_of_threads_is_named() {
        let project = project("coroutines.py", "exec python3 $HERE/coroutines.py");
        names_both_calls(&project, "coroutines.py");
    }

    #[test]
    #[ignore = "wide"]
    fn a_line_that_waits_for_a_call_only_after_the_next_one_is_not_named() {
        let file = "coroutines.py";
        let project = project(file, "exec python3 $HERE/coroutines.py");
        let start = "charge = asyncio.get_running_loop().run_in_executor(None, urlopen";
        project.edit(file, "await asyncio.to_thread(urlopen", start);
        project.edit(file, "# the charge", "\n        await asyncio.sleep(0.02)");
        project.edit(file, "# the write", "# the write\n        await charge");
        project.aftermath(&SWEEP).exits(1);
        let write = marked(&project, file, "the write");
        assert_eq!(named_lines(&project), [format!("before {file}:{write}")]);
    }

    #[test]
    #[ignore = "wide"]
    fn an_async_function_of_node_is_named() {
        names_both_calls(&project("promises.mjs", "exec node $HERE/promises.mjs"), "promises.mjs");
    }

    #[test]
    #[ignore = "wide"]
    fn node_survives_the_hook_if_the_program_freezes_the_built_in_objects() {
        let project = project("promises.mjs", "exec node -r $HERE/freeze.cjs $HERE/promises.mjs");
        project.folder.write("freeze.cjs", "[Error, Object, Promise].forEach(Object.freeze);");
        names_both_calls(&project, "promises.mjs");
    }

    #[test]
    #[ignore = "wide"]
    fn a_call_of_node_that_nothing_awaits_has_no_line() {
        let project = project("callbacks.cjs", "exec node $HERE/callbacks.cjs");
        project.aftermath(&SWEEP).exits(1);
        let write = marked(&project, "callbacks.cjs", "the write");
        assert_eq!(named_lines(&project), [format!("before callbacks.cjs:{write}")]);
    }

    #[test]
    #[ignore = "wide"]
    fn a_thread_of_ruby_is_named() {
        names_both_calls(&project("api.rb", "exec ruby $HERE/api.rb"), "api.rb");
    }

    #[test]
    #[ignore = "wide"]
    fn a_stripped_go_program_without_its_paths_is_named() {
        let project = project("api.go", "exec $HERE/api");
        let compile = "CGO_ENABLED=0 go build -trimpath -ldflags '-s -w'";
        build(&project, &format!("go mod init example.org/api; go vet; {compile}"));
        names_both_calls(&project, "api.go");
    }

    #[test]
    #[ignore = "wide"]
    fn a_thread_of_the_jvm_is_named() {
        let project = project("Api.java", "exec java -XX:TieredStopAtLevel=1 -cp $HERE Api");
        build(&project, "javac -Xlint -Werror Api.java");
        names_both_calls(&project, "Api.java");
    }
}
