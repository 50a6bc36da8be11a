//! Nodes from container images. `saved` makes the image of these tests, and `wide` has the slow ones,
//! and those that need the images of `tests/images/build`.

mod saved;
mod wide;

use super::project::Project;
use crate::support::{PROGRAM, Ran, Scratch, finish, text_of};
use std::fs;
use std::os::unix::fs::PermissionsExt;

const SCENARIO: &str = r#"
drain_within = "3s"

[[nodes]]
role = "migrate"
image = "worker:1"
once = true
start = 'read -r schema </conf/schema; echo "$schema" >/shared/schema; echo migrating'
volumes = ["shared:/shared", "./conf:/conf"]

[[nodes]]
role = "worker"
image = "worker:1"
after = ["migrate"]
volumes = ["shared:/shared"]
vars = { ACK_FIRST = "" }

[inputs.jobs]
command = 'echo "$INPUT_N" >"$RUN/shared/job-$INPUT_N"'
count = 2

[outputs.done]
files = "data/out.txt"
guarantee = "at-least-once"
"#;

const RUN: [&str; 4] = ["run", "app.toml", "--seeds", "0..1"];

fn project() -> Project {
    let folder = Scratch::new("images");
    folder.write("app.toml", SCENARIO);
    fs::create_dir(folder.at("conf")).unwrap();
    folder.write("conf/schema", "v1\n");
    folder.write("images.tar", saved::worker(saved::OWN, "hello").archive);
    Project { folder }
}

/// Runs the scenario, which holds only if the worker has seen these surroundings.
#[track_caller]
fn sees(project: &Project, surroundings: &str) -> Ran {
    let text = text_of(&project.folder.at("app.toml"));
    let rows =
        format!("rows = [{{ value = '1 {surroundings}' }}, {{ value = '2 {surroundings}' }}]");
    project
        .folder
        .write("stated.toml", text.replace("guarantee =", &format!("{rows}\nguarantee =")));
    with_own_docker(project, &["run", "stated.toml", "--seeds", "0..1"]).exits(0)
}

/// Runs the program with the scripts `bin/docker` and `bin/podman` in the place of this machine's
/// engines. Unless a test has written them, they know no image.
fn with_own_docker(project: &Project, arguments: &[&str]) -> Ran {
    fs::create_dir_all(project.folder.at("bin")).unwrap();
    for engine in ["bin/docker", "bin/podman"] {
        if !fs::exists(project.folder.at(engine)).unwrap() {
            project.folder.write(engine, "#!/bin/sh\necho No such image >&2\nexit 1\n");
        }
        fs::set_permissions(project.folder.at(engine), fs::Permissions::from_mode(0o755)).unwrap();
    }
    let mut command = project.command(PROGRAM);
    command.args(arguments).env("PATH", format!("{}:/usr/bin:/bin", project.folder.at("bin")));
    finish(command)
}

#[test]
#[ignore = "gate"]
fn a_node_gets_the_settings_of_its_image_and_the_cache_follows_each_change() {
    let project = project();
    sees(&project, "hello entered 999 /srv v1 seeded clean").complains("unpacking worker:1");
    let again = sees(&project, "hello entered 999 /srv v1 seeded clean");
    assert!(!again.stderr.contains("unpacking"), "{}", again.stderr);

    project.folder.write("conf/schema", "v2\n");
    sees(&project, "hello entered 999 /srv v2 seeded clean");
    project.folder.write("images.tar", saved::worker(saved::OWN, "hi").archive);
    sees(&project, "hi entered 999 /srv v2 seeded clean");
    let replacing =
        "entrypoint = '/worker'\nworkdir = '/data'\nuid = 7\nvars = { GREETING = 'ho' }";
    project.edit("app.toml", "vars = { ACK_FIRST = \"\" }", replacing);
    sees(&project, "ho  7 /data v2 seeded clean");

    let listed = project.aftermath(&["list", "cache"]).exits(0).stdout;
    assert_eq!((listed.matches("worker:1").count(), listed.matches("migrate in").count()), (2, 4));
    let own = project.folder.write("cache/images/notes.txt", "mine");
    project.aftermath(&["list", "cache", "--clear"]).exits(0);
    assert!(project.aftermath(&["list", "cache"]).stdout.contains("is empty"));
    assert_eq!(text_of(&own), "mine");
}

#[test]
#[ignore = "gate"]
fn a_task_whose_result_no_snapshot_would_keep_is_made_in_each_run() {
    let project = project();
    project.edit("app.toml", ">/shared/schema; echo migrating", ">/conf/result");
    project.edit(
        "app.toml",
        "volumes = [\"shared:/shared\"]",
        "volumes = ['shared:/shared', './conf:/conf']",
    );
    project.edit("app.toml", "vars = { ACK_FIRST = \"\" }", "vars.SCHEMA = '/conf/result'");
    sees(&project, "hello entered 999 /srv v1 seeded clean");
}

#[test]
#[ignore = "gate"]
fn a_task_that_writes_a_singly_mounted_file_is_made_in_each_run() {
    let project = project();
    project.folder.write("result", "none\n");
    let mount = "'./result:/etc/result'";
    project.edit("app.toml", ">/shared/schema; echo migrating", ">/etc/result");
    project.edit("app.toml", "\"./conf:/conf\"]", &format!("'./conf:/conf', {mount}]"));
    project.edit("app.toml", "\"shared:/shared\"]", &format!("'shared:/shared', {mount}]"));
    project.edit("app.toml", "vars = { ACK_FIRST = \"\" }", "vars.SCHEMA = '/etc/result'");
    sees(&project, "hello entered 999 /srv v1 seeded clean");
}

#[test]
#[ignore = "gate"]
fn an_image_is_saved_from_docker_once_and_never_pulled() {
    let project = project();
    fs::rename(project.folder.at("images.tar"), project.folder.at("engine.tar")).unwrap();
    with_own_docker(&project, &RUN).exits(2).complains("docker pull worker:1");

    let script = format!(
        "#!/bin/sh\necho \"$1\" >>asked\ncase $1 in\nimage) echo sha256:{} ;;\n\
         save) /bin/cp engine.tar \"$3\" ;;\nesac\n",
        "ab".repeat(32)
    );
    project.folder.write("bin/docker", script);
    for _ in 0..2 {
        sees(&project, "hello entered 999 /srv v1 seeded clean");
    }
    assert_eq!(text_of(&project.folder.at("asked")), "image\nsave\nimage\n");
}

#[test]
#[ignore = "gate"]
fn the_newest_build_of_an_image_counts() {
    let project = project();
    fs::create_dir(project.folder.at("images")).unwrap();
    project.folder.write("images/rebuilt.tar", saved::worker(saved::OWN, "hi").archive);
    sees(&project, "hi entered 999 /srv v1 seeded clean").complains("from images/rebuilt.tar");
}

#[test]
#[ignore = "gate"]
fn a_program_is_process_1_and_finds_its_tmpfs_empty_at_each_start() {
    let project = project();
    let keys = "start = 'test $$ = 1; chown 5 /data; set -C; : >/scratch/pid; exec /worker'\n\
                tmpfs = ['/scratch', '/tmp']\nignored = ['mem_limit']";
    project.edit("app.toml", "vars = { ACK_FIRST = \"\" }", keys);
    let crash =
        "[[fault]]\nprocess-crash = { node = 'worker' }\nat = '50ms'\nfor = '1s'\n\n[outputs.done]";
    project.edit("app.toml", "[outputs.done]", crash);
    let ran = with_own_docker(&project, &RUN).exits(0);
    assert!(
        ran.unwrapped().contains("without these settings of Compose: mem_limit"),
        "{}",
        ran.stdout
    );

    project.edit("app.toml", "tmpfs = ", "init = true\ntmpfs = ");
    with_own_docker(&project, &RUN).exits(2).complains("exited with status 1");
    project.edit("app.toml", "init = true\n", "");
    project.edit("app.toml", "exec /worker", "ulimit -s 64; f() { f; }; f");
    with_own_docker(&project, &RUN).exits(2).complains("5 times in a row");
}

#[test]
#[ignore = "gate"]
fn a_role_can_wait_for_the_health_check_of_an_image() {
    let project = project();
    let late = "once = false\nready = 'HEALTHCHECK'\nready_within = '20s'";
    project.edit("app.toml", "once = true", late);
    project.edit("app.toml", "echo migrating", "exec sleep 9999");
    with_own_docker(&project, &RUN).exits(2).complains("was not ready within 20s");
    project.edit("app.toml", "exec sleep", "sleep 9; : >/shared/healthy; exec sleep");
    sees(&project, "hello entered 999 /srv v1 seeded clean");
}

#[test]
#[ignore = "gate"]
fn an_image_that_cannot_run_gets_an_error_with_the_cause() {
    let project = project();
    let start = "start = 'chown 5 /data && /worker'";
    project.edit("app.toml", "vars = { ACK_FIRST = \"\" }", &format!("uid = 7\n{start}"));
    with_own_docker(&project, &RUN).exits(2).complains("uid = 0 if it must start as root");
    project.edit("app.toml", "chown 5 /data && /worker", "/missing");
    with_own_docker(&project, &RUN).exits(2).complains("/missing");

    project.folder.write("images.tar", saved::worker("s390x", "hello").archive);
    with_own_docker(&project, &RUN).exits(2).complains("linux/s390x");
    let mut damaged = saved::worker(saved::OWN, "damaged").archive;
    let seed = damaged.windows(7).position(|bytes| bytes == b"seeded\n").unwrap();
    damaged[seed] = b'w';
    project.folder.write("images.tar", &damaged);
    with_own_docker(&project, &RUN).exits(2).complains("layer 1 is damaged");
    project.folder.write("images.tar", &damaged[..damaged.len() / 2]);
    with_own_docker(&project, &RUN).exits(2).complains("docker save");
}

#[test]
#[ignore = "gate"]
fn a_stop_sends_the_signal_of_the_image() {
    let project = project();
    let stop = "[outputs.signals]\nfiles = 'data/signals.txt'\nrows = []\n\n\
                [[fault]]\nprocess-stop = { node = 'worker' }\nat = '1500ms'\nfor = '1s'\n\n[outputs.done]";
    project.edit("app.toml", "[outputs.done]", stop);
    assert!(with_own_docker(&project, &RUN).exits(1).unwrapped().contains("stopped"));
}

#[test]
#[ignore = "gate"]
fn a_power_loss_proves_nothing_about_data_outside_the_volumes() {
    let project = project();
    let loss =
        "[[fault]]\npower-loss = { node = 'worker' }\nat = '1500ms'\nfor = '1s'\n\n[outputs.done]";
    project.edit("app.toml", "[outputs.done]", loss);
    project.edit(
        "app.toml",
        "volumes = [\"shared:/shared\"]",
        "volumes = ['shared:/shared', './conf:/conf', './single:/etc/single']",
    );
    project.folder.write("single", "");
    // The shell syncs nothing, so the output must lie where no power loss reaches.
    project.edit("app.toml", "data/out.txt", "$RUN/shared/out.txt");
    let text = text_of(&project.folder.at("app.toml"));
    // The doubt names the first of the changed files.
    for copy in ["/orders.log", "/tmp/queue", "/conf/copy", "/etc/single", ""] {
        let named = if copy.is_empty() { "/shared/" } else { copy };
        let vars = format!("OUT = '/shared/out.txt', COPY = '{copy}'");
        project.folder.write("app.toml", text.replace("ACK_FIRST = \"\"", &vars));
        let ran = with_own_docker(&project, &RUN).exits(3);
        assert!(ran.unwrapped().contains(&format!("writes to {named}")), "{}", ran.stdout);
    }
    assert!(!fs::exists(project.folder.at("conf/copy")).unwrap());
}
