//! `aftermath history` on transactions: `cargo bench --bench transactions`. It needs GNU `time`. It
//! fails on a wrong verdict. The aims are that ten times the transactions take at most twenty times
//! as long, and that no run takes more than 30 CPU seconds or 2 GB.
//!
//! `TRANSACTIONS` lists the sizes (default `10000,100000,1000000`), and `AFTERMATH` names another
//! build of the program.

mod figure;

use aftermath_core::check::{Generator, Model, Value};
use aftermath_core::seed::Seed;
use figure::print_figure;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;
use std::process::{Command, ExitCode};

const CLIENTS: usize = 10;
const KEYS: u32 = 10;
const CPU_MAX_S: f64 = 30.0;
const MEMORY_MAX_MB: f64 = 2_000.0;
const GROWTH_MAX: f64 = 20.0;
/// Shorter times are mostly noise.
const CPU_MIN_S: f64 = 0.1;

struct Kind {
    model: Model,
    /// Whether the database has snapshot isolation. Otherwise it is strictly serializable.
    has_snapshots: bool,
    level: &'static str,
    verdict: &'static str,
}

const KINDS: [Kind; 5] = [
    Kind {
        model: Model::ListAppend,
        has_snapshots: false,
        level: "strict-serializable",
        verdict: "valid",
    },
    Kind {
        model: Model::ListAppend,
        has_snapshots: true,
        level: "snapshot-isolation",
        verdict: "valid",
    },
    Kind {
        model: Model::ListAppend,
        has_snapshots: true,
        level: "strict-serializable",
        verdict: "invalid",
    },
    Kind {
        model: Model::RwRegister,
        has_snapshots: false,
        level: "serializable",
        verdict: "valid",
    },
    Kind {
        model: Model::RwRegister,
        has_snapshots: true,
        level: "snapshot-isolation",
        verdict: "valid",
    },
];

/// The action, the key and the value.
type Access = (String, i64, Value);

enum Phase {
    Idle,
    /// With the number of commits in its snapshot.
    Running(Vec<Access>, u64),
    Ended(&'static str, Vec<Access>),
}

/// For each key its values, each with the number of its commit.
#[derive(Default)]
struct Database {
    keys: BTreeMap<i64, Vec<(u64, Value)>>,
    commits: u64,
}

impl Database {
    fn commit(&mut self, mut accesses: Vec<Access>, snapshot: u64) -> Phase {
        let is_newer =
            |key| self.keys.get(key).and_then(|it| it.last()).is_some_and(|it| it.0 > snapshot);
        if accesses.iter().any(|(action, key, _)| action != "r" && is_newer(key)) {
            return Phase::Ended("fail", accesses);
        }
        self.commits += 1;
        for (action, key, value) in &mut accesses {
            let values = self.keys.entry(*key).or_default();
            if action == "r" {
                let seen = values.iter().filter(|(at, _)| *at <= snapshot || *at == self.commits);
                *value = seen.map(|(_, value)| value.clone()).collect();
            } else {
                values.push((self.commits, value.clone()));
            }
        }
        Phase::Ended("ok", accesses)
    }
}

impl Kind {
    /// Registers are written blindly, which is their hard case.
    fn request(&self, generator: &mut Generator, client: usize) -> Vec<Access> {
        let access = |access: &Value| {
            let Some([Value::Text(action), Value::Int(key), value]) = access.as_list() else {
                panic!("{access} is no access")
            };
            let is_write = action != "r" && self.model == Model::RwRegister;
            (if is_write { "w".to_string() } else { action.clone() }, *key, value.clone())
        };
        generator
            .next(client as u64)
            .value
            .as_list()
            .unwrap_or_default()
            .iter()
            .map(access)
            .collect()
    }

    fn line(&self, client: usize, kind: &str, accesses: &[Access]) -> String {
        let accesses = accesses.iter().map(|(action, key, value)| {
            let last =
                value.as_list().filter(|_| self.model == Model::RwRegister).map(|all| all.last());
            let value =
                last.map_or(value, |last| last.unwrap_or(&Value::Null)).to_json().to_string();
            format!("[:{action} {key} {}]", value.replace(',', " ").replace("null", "nil"))
        });
        let value = Vec::from_iter(accesses).join(" ");
        format!("{{:type :{kind}, :f :txn, :value [{value}], :process {client}}}\n")
    }

    fn write(&self, path: &Path, count: u64) -> std::io::Result<()> {
        let mut file = BufWriter::new(File::create(path)?);
        let mut generator = Generator::new(Model::ListAppend, 1, false, KEYS);
        let mut draw = Seed(1).stream("clients");
        let mut database = Database::default();
        let mut phases = [const { Phase::Idle }; CLIENTS];
        let mut invoked = 0;
        while invoked < count || phases.iter().any(|phase| !matches!(phase, Phase::Idle)) {
            let client = draw.below(CLIENTS as u64) as usize;
            phases[client] = match std::mem::replace(&mut phases[client], Phase::Idle) {
                Phase::Idle if invoked == count => Phase::Idle,
                Phase::Idle => {
                    let accesses = self.request(&mut generator, client);
                    file.write_all(self.line(client, "invoke", &accesses).as_bytes())?;
                    invoked += 1;
                    Phase::Running(accesses, database.commits)
                }
                Phase::Running(accesses, start) => database
                    .commit(accesses, if self.has_snapshots { start } else { database.commits }),
                Phase::Ended(kind, accesses) => {
                    file.write_all(self.line(client, kind, &accesses).as_bytes())?;
                    Phase::Idle
                }
            };
        }
        file.flush()
    }
}

fn main() -> ExitCode {
    let program = std::env::var("AFTERMATH").unwrap_or(env!("CARGO_BIN_EXE_aftermath").to_string());
    let sizes = std::env::var("TRANSACTIONS").unwrap_or("10000,100000,1000000".to_string());
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("transactions.edn");
    let mut are_verdicts_right = true;
    let mut most_cpu_s: f64 = 0.0;
    let mut most_memory_mb: f64 = 0.0;
    let mut most_growth: f64 = 0.0;
    for kind in &KINDS {
        let database =
            if kind.has_snapshots { "snapshot isolation" } else { "strict serializability" };
        println!("{} at {}, from a database with {database}", kind.model.name(), kind.level);
        let mut before: Option<(f64, f64)> = None;
        for count in sizes.split(',').map(|size| size.parse::<u64>().expect("a number")) {
            kind.write(&path, count).expect("the file can be written");
            let mut time = Command::new("time");
            time.args(["--quiet", "--format=%U %S %M", &program, "history"]).arg(&path);
            time.args(["--model", kind.model.name(), "--isolation", kind.level]);
            let output = time.output().expect("GNU time is installed");
            let [printed, measured] =
                [output.stdout, output.stderr].map(|it| String::from_utf8(it).expect("text"));
            let numbers = Vec::from_iter(measured.split_whitespace().flat_map(str::parse::<f64>));
            let [user, system, memory_kb] = numbers[..] else { panic!("{measured}") };
            let cpu_s = user + system;
            let memory_mb = memory_kb * 1.024 / 1_000.0;
            let verdict = printed.lines().next().unwrap_or_default();
            println!("  {count:>9}  {cpu_s:5.2} CPU s  {memory_mb:5.0} MB  {verdict}");
            if verdict != kind.verdict {
                eprintln!("error: the verdict must be `{}`", kind.verdict);
                are_verdicts_right = false;
            }
            most_cpu_s = most_cpu_s.max(cpu_s);
            most_memory_mb = most_memory_mb.max(memory_mb);
            if let Some((count_before, cpu_before_s)) = before {
                // The growth is scaled to ten times the transactions, whatever the sizes are.
                let linear_s = cpu_before_s.max(CPU_MIN_S) * count as f64 / count_before;
                most_growth = most_growth.max(10.0 * cpu_s / linear_s);
            }
            before = Some((count as f64, cpu_s));
        }
    }
    std::fs::remove_file(path).expect("the file has been written");
    print_figure("slowest run, CPU s", most_cpu_s, CPU_MAX_S, 50);
    print_figure("most memory, MB", most_memory_mb, MEMORY_MAX_MB, 25);
    // A single size shows no growth.
    if most_growth > 0.0 {
        print_figure("growth for 10 times as many", most_growth, GROWTH_MAX, 50);
    }
    if are_verdicts_right { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
