//! Campaigns of many runs. A campaign can be split over machines, killed and continued, or run on
//! any number of threads: its report has the same bytes as that of an undisturbed one.

use crate::support;
use crate::support::{
    PROGRAM, Ran, SMALL, Scratch, aftermath, command, files_of, finish, parse, text_of,
};
use aftermath_record::load;
use std::path::Path;
use std::process::Child;
use std::sync::LazyLock;

/// Two strategies, of which one loses tuples. One expectation over all runs is broken.
const CASES: &str = r#"
[[fault]]
machine-loss = { node = "count" }
at = { between = ["60ms", "200ms"] }

[[case]]
name = "amnesia, loses"
strategies = ["amnesia"]
expect = { min = { lost = { min = 1 } }, mean = { "recovery.r2" = { max = "1ms" } } }

[[case]]
name = "passive"
strategies = ["passive-standby"]
expect = { max = { lost = 0 }, delivery = "duplicates", "recovery.r2" = { max = "60ms" } }

[[case]]
name = "strata"
strategies = ["upstream-backup"]
fault = [{ machine-loss = { node = "count" }, at = { strata = 2, start = "60ms", span = "50ms" } }]
"#;

/// Seeds of the campaigns in this file. RUNS is the number of runs that they give.
const SEEDS: &str = "0..6";
const RUNS: usize = 6 * (1 + 1 + 2);

fn scenario(scratch: &Scratch) -> String {
    scratch.write("small.toml", format!("{SMALL}{CASES}"))
}

/// A scratch folder, the scenario in it, and its undisturbed campaign, on one thread.
static WHOLE: LazyLock<(Scratch, String, String)> = LazyLock::new(|| {
    let scratch = Scratch::new("campaign-whole");
    let path = scenario(&scratch);
    let out = scratch.at("whole");
    campaign(&path, &out, &["--jobs", "1"]).exits(1);
    (scratch, path, out)
});

/// The path of the scenario and the folder of its undisturbed campaign.
fn whole() -> (&'static str, &'static str) {
    (&WHOLE.1, &WHOLE.2)
}

/// Runs a campaign into a folder.
fn campaign(path: &str, out: &str, more: &[&str]) -> Ran {
    aftermath(&[&["campaign", path, "--seeds", SEEDS, "--out", out], more].concat())
}

/// Asserts that two folders contain the same files with the same bytes, except those that
/// begin with one of `but`.
#[track_caller]
fn same(folder: &str, other: &str, but: &[&str]) {
    let files = |folder: &str| {
        let mut files = files_of_all(folder);
        files.retain(|(name, _)| !but.iter().any(|begin| name.starts_with(begin)));
        files
    };
    let others = files(other);
    let files = files(folder);
    let names = |files: &[(String, Vec<u8>)]| files.iter().map(|f| f.0.clone()).collect::<Vec<_>>();
    assert_eq!(names(&files), names(&others));
    for ((name, bytes), (_, same)) in files.iter().zip(&others) {
        assert!(bytes == same, "{name} of {folder} and {other}");
    }
}

/// The files of a campaign's folder and those below `failures`.
fn files_of_all(folder: &str) -> Vec<(String, Vec<u8>)> {
    let mut files = Vec::new();
    let mut open = vec![(String::new(), Path::new(folder).to_path_buf())];
    while let Some((prefix, folder)) = open.pop() {
        for entry in std::fs::read_dir(&folder).expect("the folder can be read") {
            let path = entry.expect("an entry").path();
            let name = path.file_name().expect("a name").to_string_lossy();
            let name = format!("{prefix}{name}");
            if path.is_dir() {
                open.push((format!("{name}/"), path));
            } else {
                files.push((name, std::fs::read(path).expect("the file can be read")));
            }
        }
    }
    files.sort();
    files
}

/// Files that only `aftermath campaign` writes, and the list that names one of them.
const OF_CAMPAIGNS: &[&str] = &["campaign.lock", "failures/", "aftermath-files.txt"];

#[test]
#[ignore = "gate"]
fn joined_parts_give_the_report_of_the_whole_campaign() {
    let scratch = Scratch::new("campaign-parts");
    let (path, whole) = whole();
    let records = format!("{whole}/records.jsonl");
    let joined = |name: &str, files: &[String]| {
        let out = scratch.at(name);
        let mut args = vec!["report".to_string()];
        args.extend_from_slice(files);
        args.extend(["--out".to_string(), out.clone()]);
        aftermath(&args).exits(0);
        same(whole, &out, OF_CAMPAIGNS);
    };
    // Shards as `--shard` makes them, the last one first.
    let shards = ["3/3", "1/3", "2/3"].map(|shard| {
        let out = scratch.at(&shard.replace('/', "-of-"));
        let ran = campaign(path, &out, &["--shard", shard]);
        let verdict = match ran.code {
            Some(1) => "the broken ones stand, and the missing ones may break too",
            _ => "cases with missing runs have no overall verdict",
        };
        assert!(ran.stdout.contains(verdict), "{}", ran.stdout);
        assert!(matches!(ran.code, Some(0 | 1)), "{ran:?}");
        format!("{out}/records.jsonl")
    });
    joined("of-shards", &shards);
    std::fs::copy(format!("{whole}/stories.jsonl"), scratch.at("stories.jsonl")).expect("a copy");
    // The lines of one file dealt out to three, with the first line in the last of them.
    let text = std::fs::read_to_string(&records).expect("records");
    let dealt = [2, 1, 0].map(|part| {
        let lines = text.lines().rev().enumerate().filter(|(n, _)| n % 3 == part);
        let lines: String = lines.map(|(_, line)| format!("{line}\n")).collect();
        scratch.write(&format!("dealt-{part}.jsonl"), lines)
    });
    joined("of-lines", &dealt);
    // Two halves, and one half, a shard and the whole file once more: each run must count once.
    let cut = text.match_indices('\n').nth(RUNS / 2).expect("the file has enough lines").0 + 1;
    let halves = [&text[cut..], &text[..cut]];
    let halves = ["b", "a"].map(|n| scratch.write(n, halves[usize::from(n == "a")]));
    let [b, a] = halves;
    joined("of-halves", &[b.clone(), a.clone(), b, shards[1].clone(), records, a]);
}

#[test]
fn two_results_of_one_run_are_refused() {
    let scratch = Scratch::new("campaign-two-results");
    let (_, whole) = whole();
    let out = scratch.at("out");
    let text = std::fs::read_to_string(format!("{whole}/records.jsonl")).expect("records");
    let line = text.lines().nth(3).expect("the file has enough lines");
    let other = line.replace("\"handlers\":", "\"handlers\":1");
    assert_ne!(line, other);
    let other = scratch.write("other.jsonl", other);
    let ran = aftermath(&["report", &format!("{whole}/records.jsonl"), &other, "--out", &out]);
    ran.exits(2).complains("records.jsonl:4").complains("other.jsonl:1").complains("replay");
    // The same run, with another planted bug.
    let other = line.replace("\"planted\":null", "\"planted\":\"no-fence\"");
    assert_ne!(line, other);
    let other = scratch.write("other.jsonl", other);
    let ran = aftermath(&["report", &format!("{whole}/records.jsonl"), &other, "--out", &out]);
    ran.exits(2).complains("records.jsonl:4").complains("other.jsonl:1");
    // The same run, with other options of its strategy.
    let other = line.replace("\"options\":{", "\"options\":{\"none\":\"1\"");
    assert_ne!(line, other);
    let other = scratch.write("other.jsonl", other);
    let ran = aftermath(&["report", &format!("{whole}/records.jsonl"), &other, "--out", &out]);
    ran.exits(2).complains("records.jsonl:4").complains("other.jsonl:1");
}

#[test]
fn a_recorded_stream_is_the_same_wherever_its_file_is_named_from() {
    let text = text_of("scenarios/flights.toml");
    let [here, there] = ["scenarios/flights.toml", "scenarios/faults/../flights.toml"];
    assert_eq!(parse(&text, here).content, parse(&text, there).content);
    // The content also covers the rows of the recorded file.
    let scratch = Scratch::new("campaign-rows");
    std::fs::create_dir(scratch.at("data")).expect("the folder can be created");
    let rows = text_of("scenarios/data/flights.csv");
    let (fewer, _) = rows.trim_end().rsplit_once('\n').expect("the file has rows");
    scratch.write("data/flights.csv", fewer);
    let other = scratch.at("flights.toml");
    assert_ne!(parse(&text, here).content, parse(&text, &other).content);
}

/// Starts a campaign and kills it as soon as its records have that many bytes. Returns false if the
/// campaign ended before.
fn killed(path: &str, out: &str, bytes: u64) -> bool {
    let mut command = command(PROGRAM);
    command.args(["campaign", path, "--seeds", SEEDS, "--jobs", "2", "--out", out]);
    let mut child: Child = command.spawn().expect("the program can be started");
    let records = Path::new(out).join("records.jsonl");
    loop {
        let length = std::fs::metadata(&records).map_or(0, |file| file.len());
        let ended = child.try_wait().expect("the program can be polled").is_some();
        if length >= bytes || ended {
            // SIGKILL cannot be caught, so the program does not finish the line that it writes.
            child.kill().expect("the program can be killed");
            child.wait().expect("the program ends");
            return !ended;
        }
        std::thread::yield_now();
    }
}

#[test]
#[ignore = "gate"]
fn a_killed_campaign_continues_and_ends_with_the_same_bytes() {
    let scratch = Scratch::new("campaign-killed");
    let (path, whole) = whole();
    let out = scratch.at("out");
    let length = std::fs::metadata(format!("{whole}/records.jsonl")).expect("records").len();
    let kills = (0..6).filter(|nth| killed(path, &out, length * nth / 6)).count();
    assert!(kills > 0, "the campaign ended before the first kill");
    let ran = campaign(path, &out, &["--jobs", "3"]).exits(1);
    assert!(!ran.stdout.contains(", 0 of them done before"), "{}", ran.stdout);
    same(whole, &out, &[]);
}

#[test]
fn records_of_an_impossible_campaign_or_of_two_are_refused() {
    let scratch = Scratch::new("campaign-heads");
    let (_, whole) = whole();
    let out = scratch.at("out");
    let records = format!("{whole}/records.jsonl");
    let text = std::fs::read_to_string(&records).expect("records");
    let head = text.lines().next().expect("a head");
    let refused = |from: &str, to: &str, why: &str| {
        assert!(head.contains(from), "{from}: {head}");
        let other = scratch.write("head.jsonl", head.replace(from, to));
        let ran = aftermath(&["report", &records, &other, "--out", &out]).exits(2);
        ran.complains("head.jsonl:1").complains(why);
    };
    refused("[0,6]", "[6,0]", "invalid seed range 6..0 for small");
    refused("[0,6]", "[0,18446744073709551615]", "invalid seed range");
    refused(
        "\"content\":\"",
        "\"content\":\"1",
        "differs between this file and the preceding ones",
    );
    refused("\"program\":\"", "\"program\":\"9", "report on each version separately");
    assert!(!Path::new(&out).exists());
}

#[test]
fn a_folder_has_one_process_at_a_time() {
    let scratch = Scratch::new("campaign-lock");
    let path = scenario(&scratch);
    let out = scratch.at("out");
    let mut command = command(PROGRAM);
    command.args(["campaign", &path, "--seeds", "0..100000", "--jobs", "1", "--out", &out]);
    let mut child = command.spawn().expect("the program can be started");
    while !Path::new(&out).join("records.jsonl").exists() {
        std::thread::yield_now();
    }
    campaign(&path, &out, &[]).exits(2).complains("another process");
    // A report would replace the records to which the campaign appends.
    let records = format!("{out}/records.jsonl");
    aftermath(&["report", &records, "--out", &out]).exits(2).complains("another process");
    child.kill().expect("the program can be killed");
    child.wait().expect("the program ends");
    // The operating system released the lock of the killed process.
    campaign(&path, &out, &[]).exits(2).complains("seeds of small");
}

#[test]
fn after_a_time_limit_the_same_command_continues_the_campaign() {
    let scratch = Scratch::new("campaign-limit");
    let (path, whole) = whole();
    let out = scratch.at("out");
    let ran = campaign(path, &out, &["--time-limit", "0s"]).exits(4);
    ran.complains(&format!("time limit reached: 0 of {RUNS} runs are done"));
    // Enough time for one or two runs.
    if cfg!(unix) {
        campaign(path, &out, &["--cpu-limit", "0s"]).exits(4).complains("CPU limit reached");
    }
    let ran = campaign(path, &out, &["--time-limit", "20ms", "--jobs", "1"]);
    // It can pass only if the time has sufficed for a run of each case.
    let has_all_cases =
        ["? amnesia", "? passive", "? strata"].iter().all(|it| ran.stdout.contains(it));
    assert!(
        matches!(ran.code, Some(1 | 3 | 4)) || (ran.code == Some(0) && has_all_cases),
        "{ran:?}"
    );
    campaign(path, &out, &["--time-limit", "1h"]).exits(1);
    same(whole, &out, &[]);
    for wrong in ["10", "1.m", "m", "2d"] {
        campaign(path, &out, &["--time-limit", wrong]).exits(2).complains(wrong);
    }
}

#[test]
#[ignore = "gate"]
fn fail_fast_stops_at_the_first_broken_run_and_writes_its_trace() {
    let scratch = Scratch::new("campaign-fail-fast");
    let planted = "scenarios/planted/delta-skipped.toml";
    let run = |out: &str, more: &[&str]| {
        let args = ["campaign", planted, "--seeds", "0..20", "--jobs", "1", "--out", out];
        aftermath(&[&args, more].concat())
    };
    let fast = scratch.at("fast");
    let all = scratch.at("all");
    let ran = run(&fast, &["--fail-fast"]).exits(1);
    ran.complains("stopped at a broken run").complains("run the same command to resume");
    assert!(ran.stdout.contains("1 failing run, 1 signature"), "{}", ran.stdout);
    let told = std::fs::read_to_string(format!("{fast}/failures/1.txt")).expect("a failure");
    for words in
        ["aftermath replay", "failure 1 of 1 with this signature", "broken", " #1.1  Started"]
    {
        assert!(told.contains(words), "{words}: {}", &told[..told.len().min(2000)]);
    }
    let small = format!("{fast}/failures/1.toml");
    assert!(ran.stdout.contains(&format!("smallest: {small}: 1 fault, ")), "{}", ran.stdout);
    aftermath(&["run", &small, "--out", &scratch.at("small")]).exits(1);
    let ran = run(&all, &["--shrink", "0"]).exits(1);
    let shrink = ran.stdout.lines().find_map(|line| line.trim().strip_prefix("shrink: aftermath "));
    let words: Vec<&str> = shrink.expect("a command").split(' ').collect();
    let small = scratch.at("small.toml");
    aftermath(&[&words[..], &["--budget", "1", "--out", &small]].concat()).exits(0);
    let failing = load::read_records(&Path::new(&all).join("records.jsonl")).expect("records");
    let of = failing.iter().filter(|record| !record.reasons.is_empty()).count();
    assert!(ran.stdout.contains(&format!("{of} failing runs")), "{}", ran.stdout);
    let files = files_of(&format!("{all}/failures"));
    assert!(files.len() <= of && files.len() >= of.min(3), "{} of {of}", files.len());
}

#[test]
fn an_empty_shard_writes_no_folder() {
    let scratch = Scratch::new("campaign-empty");
    let path = scenario(&scratch);
    let out = scratch.at("out");
    campaign(&path, &out, &["--shard", "19/19"]).exits(4).complains("nothing ran");
    assert!(!Path::new(&out).exists(), "no folder was created");
    for wrong in ["0/4", "5/4", "1", "a/b"] {
        let ran = campaign(&path, &out, &["--shard", wrong]).exits(2);
        ran.complains("1/4");
    }
}

#[test]
fn ctrl_c_writes_the_finished_runs_and_says_how_to_continue() {
    let scratch = Scratch::new("campaign-interrupted");
    let path = scenario(&scratch);
    let out = scratch.at("out");
    let mut command = command(PROGRAM);
    command.args(["campaign", &path, "--seeds", "0..20000", "--jobs", "1", "--out", &out]);
    let child = command.spawn().expect("the program can be started");
    let path = Path::new(&out).join("records.jsonl");
    let lines = || std::fs::read_to_string(&path).map_or(0, |text| text.lines().count());
    while lines() < 3 {
        std::thread::yield_now();
    }
    support::signals::send("INT", &child);
    let ended = child.wait_with_output().expect("the program ends");
    let stderr = String::from_utf8(ended.stderr).expect("the output is UTF-8");
    assert_eq!(ended.status.code(), Some(130), "{stderr}");
    assert!(stderr.contains("runs are done") && stderr.contains("to resume"), "{stderr}");
    let records = load::read_records(&Path::new(&out).join("records.jsonl")).expect("records");
    assert!(records.len() >= 2 && path.exists());
    let page = std::fs::read_to_string(format!("{out}/report.html")).expect("a page");
    assert!(page.contains(&format!("{} of 80000 runs are done", records.len())));
}

#[test]
fn a_folder_that_is_removed_ends_the_campaign() {
    let scratch = Scratch::new("campaign-removed");
    let path = scenario(&scratch);
    let out = scratch.at("out");
    let mut command = command(PROGRAM);
    command.args(["campaign", &path, "--seeds", "0..20000", "--jobs", "1", "--out", &out]);
    let child = command.spawn().expect("the program can be started");
    let path = Path::new(&out).join("records.jsonl");
    while std::fs::read_to_string(&path).map_or(0, |text| text.lines().count()) < 2 {
        std::thread::yield_now();
    }
    std::fs::remove_dir_all(&out).expect("the folder can be removed");
    let ended = child.wait_with_output().expect("the program ends");
    let stderr = String::from_utf8(ended.stderr).expect("the output is UTF-8");
    assert_eq!(ended.status.code(), Some(2), "{stderr}");
    assert!(stderr.contains("records.jsonl has been removed"), "{stderr}");
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_folder_of_another_campaign_is_refused_with_the_difference() {
        let scratch = Scratch::new("campaign-refused");
        let path = scenario(&scratch);
        let out = scratch.at("out");
        campaign(&path, &out, &[]).exits(1);
        let before = files_of_all(&out);
        let seeds = aftermath(&["campaign", &path, "--seeds", "0..7", "--out", &out]).exits(2);
        seeds.complains("seeds of small: 0..6 stored, 0..7 now").complains("another --out");
        campaign(&path, &out, &["--shard", "1/2"]).exits(2).complains("shard: 1/1 stored, 1/2 now");
        campaign(&path, &out, &["--strategy", "amnesia"]).exits(2).complains("cases of small");
        campaign(&path, &out, &["--world", "both"]).exits(2).complains("world of small");
        scratch.write("small.toml", format!("{SMALL}{CASES}").replace("\"60ms\"", "\"61ms\""));
        campaign(&path, &out, &[]).exits(2).complains("content of small");
        assert!(files_of_all(&out) == before, "no file was changed");
        // Another build may have another strategy under the same name.
        scenario(&scratch);
        let plan = format!("{out}/campaign.lock");
        let text = std::fs::read_to_string(&plan).expect("the file exists");
        let (head, rest) = text.split_once("\"build\":\"").expect("the build is named");
        std::fs::write(&plan, format!("{head}\"build\":\"another {rest}"))
            .expect("the file can be written");
        campaign(&path, &out, &[]).exits(2).complains("another build").complains("another --out");
        // A campaign must not continue in a folder that `aftermath run` wrote.
        scenario(&scratch);
        let other = scratch.at("other");
        aftermath(&["run", &path, "--seeds", "0..1", "--out", &other]).exits(1);
        campaign(&path, &other, &[]).exits(2).complains("contains unrelated records");
        assert!(!Path::new(&other).join("campaign.lock").exists(), "no lock is left");
        // A damaged lock, and the files of an earlier version, whose lock was empty.
        scratch.write("out/campaign.lock", "{\"shard\":");
        let ran = campaign(&path, &out, &[]).exits(2);
        ran.complains("campaign.lock: EOF").complains("choose another --out, or delete the folder");
        std::fs::create_dir(scratch.at("earlier")).expect("the folder can be created");
        for (file, text) in
            [("campaign.json", "{}"), ("journal.jsonl", "{}\n"), ("campaign.lock", "")]
        {
            scratch.write(&format!("earlier/{file}"), text);
        }
        campaign(&path, &scratch.at("earlier"), &[])
            .exits(2)
            .complains("contains unrelated records");
    }

    #[test]
    #[ignore = "wide"]
    fn a_torn_last_line_is_removed_and_its_run_repeated() {
        let scratch = Scratch::new("campaign-torn");
        let (path, whole) = whole();
        let out = scratch.at("out");
        let text = std::fs::read_to_string(format!("{whole}/records.jsonl")).expect("records");
        let lines: Vec<&str> = text.lines().collect();
        // Threads finish runs in any order.
        let mut torn: String = [0, 9, 4, 7].iter().map(|n| format!("{}\n", lines[*n])).collect();
        torn += &lines[12][..lines[12].len() / 2];
        std::fs::create_dir(&out).expect("the folder can be created");
        std::fs::copy(format!("{whole}/campaign.lock"), format!("{out}/campaign.lock"))
            .expect("a copy");
        std::fs::write(format!("{out}/records.jsonl"), torn).expect("the file can be written");
        // A temporary file of a report, as a killed program leaves it.
        std::fs::write(format!("{out}/.records.jsonl.1.tmp"), "half")
            .expect("the file can be written");
        let ran = campaign(path, &out, &[]).exits(1);
        assert!(
            ran.stdout.contains(&format!("{RUNS} runs, 3 of them done before")),
            "{}",
            ran.stdout
        );
        same(whole, &out, &[]);
        // Only the last line can be torn by a kill. A broken line in the middle is an error.
        std::fs::write(format!("{out}/records.jsonl"), format!("{}\nhalf\n", lines[0]))
            .expect("the file can be written");
        campaign(path, &out, &[])
            .exits(2)
            .complains("records.jsonl:2")
            .complains("delete that line");
        std::fs::write(format!("{out}/records.jsonl"), b"\xff\n").expect("the file can be written");
        campaign(path, &out, &[])
            .exits(2)
            .complains("records.jsonl:1")
            .complains("delete that line");
    }

    #[test]
    #[ignore = "wide"]
    fn records_without_their_first_line_are_still_judged() {
        let scratch = Scratch::new("campaign-headless");
        let (path, whole) = whole();
        let out = scratch.at("out");
        let ran = campaign(path, &out, &["--time-limit", "0s"]).exits(4);
        ran.complains("run the same command to resume");
        std::fs::write(format!("{out}/records.jsonl"), "").expect("the file can be written");
        campaign(path, &out, &[]).exits(1);
        same(whole, &out, &[]);
        let records = format!("{out}/records.jsonl");
        let text = std::fs::read_to_string(&records).expect("records");
        let (head, runs) = text.split_once('\n').expect("a head");
        std::fs::write(&records, runs).expect("the file can be written");
        campaign(path, &out, &[]).exits(1);
        same(whole, &out, &[]);
        let other = head.replacen("\"seeds\":[0,6]", "\"seeds\":[0,7]", 1);
        std::fs::write(&records, format!("{other}\n{runs}")).expect("the file can be written");
        let ran = campaign(path, &out, &[]).exits(2);
        ran.complains("seeds of small: 0..7 stored, 0..6 now");
    }

    #[test]
    #[ignore = "wide"]
    fn joined_shards_show_the_same_typical_and_broken_runs_of_many_seeds() {
        let scratch = Scratch::new("campaign-pictures");
        // Few runs are broken, so some of the first six are beyond the candidates for a typical run.
        let fault = r#"
        [[fault]]
        machine-loss = { node = "count" }
        at = { between = ["60ms", "200ms"] }
        [expect]
        "recovery.detect" = { max = "29ms" }
    "#;
        let path = scratch.write("many.toml", format!("strategies = ['amnesia']\n{SMALL}{fault}"));
        let [whole, odd, even] = ["1/1", "1/2", "2/2"].map(|shard| {
            let out = scratch.at(&shard.replace('/', "-of-"));
            let options = ["--seeds", "5..65", "--shrink", "0", "--shard", shard, "--out", &out];
            aftermath(&[&["campaign", &path], &options[..]].concat()).exits(1);
            out
        });
        let timelines =
            load::read_timelines(&Path::new(&whole).join("stories.jsonl")).expect("stories");
        assert!(timelines.iter().any(|timeline| timeline.run.seed >= 25));
        let [odd, even] = [odd, even].map(|shard| format!("{shard}/records.jsonl"));
        let joined = scratch.at("joined");
        aftermath(&["report", &even, &odd, "--out", &joined]).exits(0);
        same(&whole, &joined, OF_CAMPAIGNS);
    }

    #[test]
    #[ignore = "wide"]
    fn the_number_of_threads_changes_nothing() {
        let scratch = Scratch::new("campaign-jobs");
        let (path, one) = whole();
        let four = scratch.at("four");
        let ran = campaign(path, &four, &["--jobs", "4"]).exits(1);
        assert!(ran.stdout.contains("mean recovery.r2"), "{}", ran.stdout);
        same(one, &four, &[]);
        let records = load::read_records(&Path::new(one).join("records.jsonl")).expect("records");
        assert_eq!(records.len(), RUNS);
        // A second call finds all runs finished: it runs none and changes no file.
        let again = campaign(path, &four, &[]).exits(1);
        assert!(again.stdout.contains(&format!("{RUNS} runs, {RUNS} of them done before")));
        assert!(!again.stdout.contains("in this session"), "{}", again.stdout);
        same(one, &four, &[]);
    }
}

#[test]
fn a_campaign_has_a_default_folder_of_its_own() {
    let scratch = Scratch::new("campaign-default");
    let path = scenario(&scratch);
    for verb in ["run", "campaign", "run"] {
        let mut command = command(PROGRAM);
        command.current_dir(scratch.path());
        command.args([verb, &path, "--case", "strata", "--seeds", "0..1"]);
        finish(command).exits(0);
    }
    let records = load::read_records(Path::new(&scratch.at("aftermath-campaign/records.jsonl")));
    assert_eq!(records.expect("records").len(), 2);
}
