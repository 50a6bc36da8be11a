//! Recognises the results in a folder that has no list, as releases before 0.2.0 have left them. A name
//! alone shows nothing, so each entry needs content that only aftermath writes.

use super::{FAILURES, JOURNAL, POINTS, RUNS, UNPACKED, is_real_folder};
use crate::figures;
use aftermath_record::load;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read};
use std::path::Path;

/// A first line is read up to this length.
const LINE_BYTES_MAX: u64 = 64 << 20;

/// A signature is sought in so many bytes at the start of a file. The page begins with its styles.
const START_BYTES: u64 = 128 << 10;

/// The files beside the records of a report, each with a text near its start. A file of JSON Lines may
/// also be empty.
const OF_REPORT: [(&str, &str); 9] = [
    ("cases.jsonl", "\"strategy\":"),
    ("stories.jsonl", "\"strategy\":"),
    ("confirmation.jsonl", "\"strategy\":"),
    ("summary.csv", "scenario,case,strategy,"),
    ("coverage.csv", "scenario,strategy,point,"),
    ("systems.csv", "number,system,"),
    ("summary.md", "## aftermath"),
    ("junit.xml", "<testsuites name=\"aftermath\""),
    ("report.html", "aftermath"),
];

/// The names of the entries that an earlier release has written.
pub fn recognise(dir: &Path) -> BTreeSet<String> {
    let mut names = Vec::new();
    let has = |name: &str, signature: &str| has_signature(&dir.join(name), signature);
    let is_of_campaign = has("campaign.lock", "\"shard\":");
    let has_no_run = is_empty(&dir.join("records.jsonl"))
        && (is_of_campaign || has("summary.csv", "scenario,case,strategy,"));
    if has_no_run || starts_with_record(&dir.join("records.jsonl")) {
        names.push("records.jsonl");
        names.extend(OF_REPORT.iter().filter(|(name, text)| has(name, text)).map(|(name, _)| name));
    }
    let has_report = names.contains(&"summary.csv");
    if starts_with_record(&dir.join("compare.jsonl")) {
        names.extend(["compare.jsonl", "compare.csv", "compare.html", "compare.md"]);
    }
    if has("sweep.jsonl", "\"operator\":") && dir.join("sweep.csv").exists() {
        names.extend(["sweep.jsonl", "sweep.csv", "sweep.svg", "sweep.png"]);
    }
    if has("search.jsonl", "\"parameter\":") && dir.join("search.csv").exists() {
        names.extend(["search.jsonl", "search.csv", "search.svg", "search.png"]);
    }
    names.extend(JOURNAL.into_iter().filter(|name| has(name, "{\"Files\":")));

    // A killed command may have left these folders and nothing else.
    let is_run = |folder: &Path| starts_with_record(&folder.join("record.json"));
    let folders = [
        (RUNS, has_below(&dir.join(RUNS), 3, &is_run)),
        (POINTS, has_below(&dir.join(POINTS), 1, &is_point)),
        (FAILURES, is_of_campaign),
        (UNPACKED, dir.join(UNPACKED).join("finding.json").is_file()),
    ];
    names.extend(folders.into_iter().filter(|(_, is_ours)| *is_ours).map(|(name, _)| name));

    let mut names = BTreeSet::from_iter(names.into_iter().map(str::to_owned));
    if has_report {
        names.extend(figure_pairs(dir));
    }
    names.retain(|name| dir.join(name).symlink_metadata().is_ok());
    names
}

/// Whether a file is a scenario that a sweep has written, such as `1-12.toml`.
fn is_point(file: &Path) -> bool {
    let name = file.file_name().and_then(|name| name.to_str()?.strip_suffix(".toml"));
    let number = name.and_then(|name| name.rsplit_once('-')?.1.parse::<u32>().ok());
    number.is_some() && has_signature(file, "seeds = ")
}

/// The figures of a report. Each was written in both formats.
fn figure_pairs(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let mut names =
        Vec::from_iter(entries.filter_map(|entry| entry.file_name().into_string().ok()));
    names.retain(|name| {
        let has = |ending| dir.join(name).with_extension(ending).is_file();
        figures::is_file_name(name) && has("svg") && has("png")
    });
    names
}

/// Whether some entry so many levels below a folder is as `is_ours` says.
fn has_below(path: &Path, levels: u32, is_ours: &dyn Fn(&Path) -> bool) -> bool {
    if levels == 0 {
        return is_ours(path);
    }
    let mut entries = fs::read_dir(path).into_iter().flatten().flatten();
    is_real_folder(path) && entries.any(|entry| has_below(&entry.path(), levels - 1, is_ours))
}

/// Opens a regular file. Opening a pipe could block.
fn open(path: &Path) -> Option<File> {
    path.symlink_metadata().ok().filter(fs::Metadata::is_file)?;
    File::open(path).ok()
}

fn is_empty(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|there| there.is_file() && there.len() == 0)
}

fn has_signature(path: &Path, signature: &str) -> bool {
    let mut start = Vec::new();
    let is_read = open(path).is_some_and(|it| it.take(START_BYTES).read_to_end(&mut start).is_ok());
    let may_be_empty = path.extension().is_some_and(|ending| ending == "jsonl");
    is_read
        && (start.is_empty() && may_be_empty || String::from_utf8_lossy(&start).contains(signature))
}

/// Whether the first line of a file is a record, or the plan of a campaign.
fn starts_with_record(path: &Path) -> bool {
    let Some(file) = open(path) else { return false };
    let mut line = String::new();
    BufReader::new(file.take(LINE_BYTES_MAX)).read_line(&mut line).is_ok()
        && (load::planned(line.trim()).is_some() || load::record(line.trim()).is_ok())
}
