//! `aftermath compare` beside DuckDB with one thread, which computes the same counts: `cargo bench
//! --bench compare`. It needs `duckdb` and GNU `time`. It fails if the counts differ. The aims are
//! that aftermath takes no more CPU time than DuckDB, and at most 1 GB.
//!
//! `ROWS` lists the sizes (default `100000,1000000,10000000`), `KINDS` selects kinds of files, and
//! `AFTERMATH` names another build of the program.

mod figure;

use figure::print_figure;
use serde_json::Value;
use std::path::Path;
use std::process::Command;

const COUNTS: [&str; 5] = ["lost", "duplicates", "wrong", "unexpected", "reordered"];
const MEMORY_MAX_MB: f64 = 1_000.0;

/// A pair of files. The observed one loses, repeats, changes and adds one row in a thousand each.
struct Kind {
    name: &'static str,
    extension: &'static str,
    /// The id of row `i`, in SQL.
    id: &'static str,
    /// The order of the observed rows.
    order: &'static str,
    has_times: bool,
}

const KINDS: [Kind; 4] = [
    Kind { name: "csv", extension: "csv", id: "i", order: "i", has_times: false },
    Kind { name: "json", extension: "jsonl", id: "i", order: "i", has_times: false },
    Kind { name: "times", extension: "csv", id: "i", order: "i % 8, i", has_times: true },
    Kind {
        name: "shuffled",
        extension: "csv",
        id: "md5(i::varchar)::uuid",
        order: "hash(i)",
        has_times: false,
    },
];

impl Kind {
    fn files(&self) -> [String; 2] {
        ["expected", "observed"].map(|name| format!("{name}.{}", self.extension))
    }

    fn generate(&self, rows: u64) -> String {
        let Kind { id, order, .. } = self;
        let [expected, observed] = self.files();
        let time = "strftime(make_timestamp(1767225600000000 + i * 1000), '%Y-%m-%dT%H:%M:%S.%gZ')";
        let time = if self.has_times { format!(", {time} as time") } else { String::new() };
        format!(
            "create view e as select i, (i * 7919 % 100000 / 100)::decimal(9, 2) v
                 from range({rows}) t(i);
             create view o as select i, v + (i % 1000 = 3)::int v from e where i % 1000 <> 1
                 union all from e where i % 1000 = 2
                 union all select i + {rows}, v from e where i % 1000 = 4;
             copy (select {id} id, v \"value\" {time} from e order by i) to '{expected}';
             copy (select {id} id, v \"value\" {time} from o order by {order}) to '{observed}';"
        )
    }

    fn query(&self) -> String {
        let [expected, observed] = self.files();
        let place = if self.has_times { "time" } else { "row_number() over ()" };
        format!(
            "set threads = 1;
             with e as (select id, value, {place} due from '{expected}'),
             o as (select id, count(*) n, min(value) low, max(value) high, min(place) came
                   from (select *, {place} place from '{observed}') group by id),
             j as (select value, due, n, low, high, came from e full join o using (id)),
             w as (select *, max(due) over (order by came rows unbounded preceding) newest from j)
             select count(*) filter (n is null) lost,
                 (sum(n - 1) filter (due is not null))::bigint duplicates,
                 count(*) filter (low <> value or high <> value) wrong,
                 (sum(n) filter (due is null))::bigint unexpected,
                 count(*) filter (n is not null and due < newest) reordered
             from w"
        )
    }
}

#[derive(Clone, Copy)]
struct Measured {
    cpu_s: f64,
    memory_mb: f64,
}

/// Runs a command under GNU time, checks its exit code, and returns what it printed.
fn run(folder: &Path, command: &[&str], code: i32) -> (Measured, String) {
    let mut time = Command::new("time");
    time.args(["--quiet", "--format=%U %S %M", "--output=time.txt"])
        .args(command)
        .current_dir(folder);
    let output = time.output().expect("GNU time is installed");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{command:?}: {stderr}");
    let figures = std::fs::read_to_string(folder.join("time.txt")).expect("time wrote its file");
    let figures: Vec<f64> = figures.split_whitespace().flat_map(str::parse).collect();
    let measured = Measured { cpu_s: figures[0] + figures[1], memory_mb: figures[2] * 1.024e-3 };
    (measured, String::from_utf8_lossy(&output.stdout).into_owned())
}

fn counts(json: &str, pointer: &str) -> [u64; 5] {
    let json: Value = serde_json::from_str(json).expect("both print JSON");
    COUNTS.map(|name| json.pointer(pointer).and_then(|all| all[name].as_u64()).expect(name))
}

/// The fastest turns of aftermath and of DuckDB.
fn measure(program: &str, folder: &Path, kind: &Kind, rows: u64) -> [Measured; 2] {
    run(folder, &["duckdb", "-c", &kind.generate(rows)], 0);
    let [expected, observed] = kind.files();
    let mut best = [Measured { cpu_s: f64::MAX, memory_mb: 0.0 }; 2];
    for _ in 0..(3_000_000 / rows).clamp(1, 5) {
        // The files differ, so the comparison fails.
        let ours = run(folder, &[program, "compare", &expected, &observed, "--format=json"], 1);
        let theirs = run(folder, &["duckdb", "-json", "-c", &kind.query()], 0);
        assert_eq!(
            counts(&ours.1, "/counts"),
            counts(&theirs.1, "/0"),
            "{}: {COUNTS:?}",
            kind.name
        );
        for (best, (turn, _)) in best.iter_mut().zip([ours, theirs]) {
            *best = if turn.cpu_s < best.cpu_s { turn } else { *best };
        }
    }
    best
}

/// The margin of a ratio of times, in percent.
fn margin_percent(rows: u64) -> u32 {
    match rows {
        // GNU time counts hundredths of a second, and these runs take only a few.
        ..1_000_000 => 100,
        1_000_000 => 25,
        // Larger files get fewer turns.
        _ => 50,
    }
}

fn main() {
    let setting = |name: &str, default: &str| std::env::var(name).unwrap_or(default.to_string());
    let program = setting("AFTERMATH", env!("CARGO_BIN_EXE_aftermath"));
    let sizes = setting("ROWS", "100000,1000000,10000000");
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("compare");
    std::fs::create_dir_all(&folder).expect("a folder for the files");
    let mut ratios = Vec::new();
    let mut memory_mb: f64 = 0.0;
    println!("files          rows   CPU s  µs/row     MB   DuckDB s     MB   ratio");
    for kind in KINDS.iter().filter(|kind| setting("KINDS", kind.name).contains(kind.name)) {
        for rows in sizes.split(',').map(|rows| rows.parse().expect("ROWS lists numbers")) {
            let [ours, theirs] = measure(&program, &folder, kind, rows);
            let ratio = ours.cpu_s / theirs.cpu_s;
            println!(
                "{:9} {rows:9} {:7.2} {:7.2} {:6.0} {:10.2} {:6.0} {ratio:7.2}",
                kind.name,
                ours.cpu_s,
                ours.cpu_s * 1e6 / rows as f64,
                ours.memory_mb,
                theirs.cpu_s,
                theirs.memory_mb,
            );
            ratios.push((kind.name, rows, ratio));
            memory_mb = memory_mb.max(ours.memory_mb);
        }
    }
    std::fs::remove_dir_all(&folder).expect("the files are removed");
    for (kind, rows, ratio) in ratios {
        print_figure(&format!("{kind}, {rows} rows / DuckDB"), ratio, 1.0, margin_percent(rows));
    }
    print_figure("most memory, MB", memory_mb, MEMORY_MAX_MB, 25);
}
