//! The README of an archive. Its reader maintains the server, and may never have heard of aftermath.

use super::manifest::Manifest;
use aftermath_core::finding::COPIED_FAULTS_MAX;
use aftermath_judge::signature::Signature;
use aftermath_record::record::Record;
use aftermath_record::timeline::Timeline;
use aftermath_terminal::explain::in_full;

/// `name` is the file name of the archive.
pub fn readme(name: &str, manifest: &Manifest, record: &Record) -> String {
    let subject = match &record.system {
        Some(system) => format!("{} {}", system.name, system.version.as_deref().unwrap_or("")),
        None => record.run.scenario.clone(),
    };
    let subject = subject.trim_end();
    let result = match Signature::of(record) {
        Some(violation) if manifest.left_out.is_needed => format!("    broken: {violation}\n"),
        _ => indented(in_full(record, &Timeline::default()).lines()),
    };
    let left_out = left_out(name, manifest);
    let masked = if manifest.masked.is_empty() {
        String::new()
    } else {
        format!(
            "\nSecrets were replaced by as many `x` before the run, in:\n\n{}",
            indented(manifest.masked.iter())
        )
    };
    let executed = manifest.programs.iter().filter(|program| program.is_executed);
    let programs = indented(executed.map(|program| {
        let package = program.package.as_ref().map(|package| format!(" ({package})"));
        let path = manifest.shown(&program.path);
        format!("{}  {path}{}", program.sha256, package.unwrap_or_default())
    }));
    let mut images =
        indented(manifest.images.iter().map(|it| format!("{}  {}", it.digest, it.name)));
    if !images.is_empty() {
        images = format!("It needs these images, which `--use` can replace too:\n\n{images}\n");
    }
    let facts = manifest.machine.facts();
    let machine = indented(facts.iter().map(|(fact, value)| format!("{fact:13} {value}")));
    format!(
        "\
# A finding in {subject}

aftermath is a fault-injection tool. It ran the unmodified programs on one Linux machine in virtual
time, issued operations through clients, injected faults, and checked the results:

{result}
## Read it

You need no aftermath for this. Times are seconds from the start of the load.

| File | Contents |
|---|---|
| `timeline.log` | the output of all nodes, each operation and each fault, in the order of time |
| `scenario.toml` | the scripts that start the nodes and clients, the workload and the faults |
| `files/` | the files that those scripts find in `$HERE`, such as the client |
| `disks/fault-N/before/NODE` | the working directory of a node when fault N starts, with unsynced writes |
| `disks/fault-N/after/NODE` | the same when the fault ends, which is what a killed node restarts from |
| `disks/end/NODE` | the same after the final reads |
| `history.jsonl`, `record.json` | the operations and the verdict, for programs |
| `finding.json` | the variables, and the checksums of all executables, libraries and jars |

Faults that start together share a folder, and only the first {COPIED_FAULTS_MAX} such groups have one. To watch a node
recover, run its `start` script in a copy of its `after` folder.
{masked}{left_out}
## Repeat it

This runs the scripts of `scenario.toml` and `files/` as you, so read them first.

    aftermath replay {name}

Add `--use NAME=PATH` to run your own build of a program. The run had these:

{programs}
{images}The same schedule is likely only on a similar machine:

{machine}"
    )
}

/// The section about the files and variables that the sender has not shared.
fn left_out(name: &str, manifest: &Manifest) -> String {
    if manifest.left_out.is_empty() {
        return String::new();
    }
    let advice = if manifest.left_out.is_needed {
        format!(
            "The run needs some of them. Its logs, history and disks could show their contents, so this\n\
             archive has none. To repeat the run, set the variables, and name a folder that has the files:\n\n    \
             aftermath replay {name} --use .=FOLDER\n"
        )
    } else {
        "The violation repeats with empty files and with `x` as values. To supply a file all the same,\n\
         add `--use NAME=PATH` to the replay.\n"
            .to_string()
    };
    let names = indented(manifest.left_out_names().iter());
    format!("\n## What is left out\n\nThe sender has not shared these:\n\n{names}\n{advice}")
}

/// A block of Markdown in which the texts of the run stay text.
fn indented(lines: impl Iterator<Item: AsRef<str>>) -> String {
    let mut block = String::new();
    for line in lines {
        block += format!("    {}", line.as_ref().replace(char::is_control, " ")).trim_end();
        block.push('\n');
    }
    block
}
