//! The files of /proc and /sys that tell the load and the history of the machine. Programs read
//! them with fixed numbers in place of those.

use aftermath_core::seed::Draw;
use aftermath_interpose::trace::step::{EPOCH_NS, Tracee};

/// The memory of every host, of which half is free.
pub const MEMORY_BYTES: i64 = 8 << 30;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Volatile {
    Fixed(&'static str),
    /// Every number after the first word of a line is a constant, which is mostly 0.
    Counters,
    Processors,
    Online,
    Memory,
    Machine,
    Uptime,
    Uuid,
    Mounts,
    ProcessStat,
    ProcessStatus,
    /// A list of sockets. The kernel's lacks the simulated ones.
    Sockets(SocketList),
}

/// One of the files `tcp`, `tcp6`, `udp` and `udp6` in /proc/net.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SocketList {
    pub is_tcp: bool,
    pub is_ipv6: bool,
}

impl Volatile {
    pub fn of(path: &str) -> Option<Volatile> {
        Some(match Vec::from_iter(path.split('/').skip(1))[..] {
            ["proc", "stat"] => Volatile::Machine,
            ["proc", "cpuinfo"] => Volatile::Processors,
            ["proc", "meminfo"] => Volatile::Memory,
            ["proc", "uptime"] => Volatile::Uptime,
            ["proc", "loadavg"] => Volatile::Fixed("0.00 0.00 0.00 1/1 1\n"),
            ["proc", "vmstat"] | ["proc", "pressure", _] => Volatile::Counters,
            ["proc", "diskstats"] => Volatile::Fixed(""),
            ["proc", "sys", .., "uuid"] => Volatile::Uuid,
            ["proc", "sys", .., "boot_id"] => {
                Volatile::Fixed("0af7e23a-7400-4000-8000-000000000001\n")
            }
            ["proc", "sys", .., "file-nr"] => Volatile::Fixed("1024\t0\t1048576\n"),
            ["proc", .., "net", name @ ("tcp" | "tcp6" | "udp" | "udp6")] => {
                let is_tcp = name.starts_with("tcp");
                Volatile::Sockets(SocketList { is_tcp, is_ipv6: name.ends_with('6') })
            }
            ["proc", .., "mountinfo" | "mounts"] => Volatile::Mounts,
            ["proc", .., "stat"] => Volatile::ProcessStat,
            ["proc", .., "status"] => Volatile::ProcessStatus,
            ["proc", .., "statm"] => Volatile::Fixed("4096 4096 0 0 0 0 0\n"),
            ["proc", .., "schedstat"] => Volatile::Fixed("0 0 0\n"),
            ["proc", .., "io" | "smaps" | "smaps_rollup" | "sockstat"] => Volatile::Counters,
            ["sys", "devices", "system", "cpu", "online"] => Volatile::Online,
            ["sys", "fs", "cgroup", .., name] if name.ends_with(".stat") => Volatile::Counters,
            ["sys", "fs", "cgroup", .., name]
                if name.ends_with(".current") || name.contains("usage") =>
            {
                Volatile::Fixed("0\n")
            }
            _ => return None,
        })
    }

    /// What a program reads in place of the real text. Of a list of sockets, this is the heading.
    pub fn text(self, real: &str, uptime_s: i64, cores: u32, draw: &mut Draw) -> String {
        let by_line = |change: &dyn Fn(&str, &str) -> Option<String>| {
            let changed = |line| change(str::split(line, ':').next()?.trim(), line);
            real.lines().map(|line| changed(line).unwrap_or(line.into()) + "\n").collect()
        };
        match self {
            Volatile::Fixed(text) => text.into(),
            Volatile::Counters => by_line(&|key, line| match key {
                // On aarch64, Redis takes a 0 after a fork for a bug of the kernel, and exits.
                "Shared_Dirty" => Some(with_numbers(line, 4)),
                _ => Some(with_numbers(line, 0)),
            }),
            Volatile::Processors => {
                by_line(&|key, _| (key == "cpu MHz").then(|| "cpu MHz\t\t: 1000.000".into()))
            }
            Volatile::Online if cores == 1 => "0\n".into(),
            Volatile::Online => format!("0-{}\n", cores - 1),
            Volatile::Memory => by_line(&|key, line| match key {
                "MemTotal" => Some(with_numbers(line, MEMORY_BYTES >> 10)),
                "MemFree" | "MemAvailable" => Some(with_numbers(line, MEMORY_BYTES >> 11)),
                "Hugepagesize" => None,
                _ => Some(with_numbers(line, 0)),
            }),
            Volatile::Machine => {
                let times = format!("0 0 0 {uptime_s}00 0 0 0 0 0 0");
                let boot = EPOCH_NS / 1_000_000_000;
                format!("cpu  {times}\ncpu0 {times}\nctxt 0\nbtime {boot}\nprocesses 1\n")
            }
            Volatile::Uptime => format!("{uptime_s}.00 {uptime_s}.00\n"),
            Volatile::Uuid => {
                let [a, b, c, d, e] = [32, 16, 12, 12, 48].map(|bits| draw.below(1 << bits));
                format!("{a:08x}-{b:04x}-4{c:03x}-8{d:03x}-{e:012x}\n")
            }
            Volatile::Mounts => {
                // The folder of the run has another name each time.
                let own = format!("{}/", std::env::current_dir().unwrap_or_default().display());
                let own = own.replace(' ', "\\040");
                real.replace(&own, "/run/").lines().zip(1..).map(mount).collect()
            }
            Volatile::ProcessStat => process_stat(real).unwrap_or_default(),
            Volatile::ProcessStatus => by_line(&|key, line| match key {
                "State" if !line.contains('Z') => Some("State:\tS (sleeping)".into()),
                "SigQ" => Some("SigQ:\t0/1024".into()),
                "Cpus_allowed" => Some("Cpus_allowed:\t1".into()),
                "Cpus_allowed_list" | "VmSwap" => Some(with_numbers(line, 0)),
                _ if key.ends_with("switches") => Some(with_numbers(line, 0)),
                _ => line.ends_with("kB").then(|| with_numbers(line, 16_384)),
            }),
            Volatile::Sockets(_) => real.split_inclusive('\n').take(1).collect(),
        }
    }
}

fn with_numbers(line: &str, number: i64) -> String {
    let words = line.split_whitespace().enumerate().map(|(nth, word)| {
        let (name, value) = word.split_at(word.find('=').map_or(0, |at| at + 1));
        let is_number = nth > 0 && value.parse::<f64>().is_ok();
        if is_number { format!("{name}{number}") } else { word.into() }
    });
    Vec::from_iter(words).join(" ")
}

/// A mount without the ids that the kernel has given it, its user and its source folder.
fn mount((line, nth): (&str, u32)) -> String {
    let is_kept = |option: &&str| !option.starts_with("uid=") && !option.starts_with("gid=");
    let plain = |field: &str| Vec::from_iter(field.split(',').filter(is_kept)).join(",");
    let mut fields = Vec::from_iter(line.split(' ').map(plain));
    if let [id, parent, device, root, _, _, _, ..] = &mut fields[..] {
        *id = nth.to_string();
        *parent = "1".into();
        if device.starts_with("0:") {
            *device = format!("0:{nth}");
        }
        if !line.contains(" - cgroup") {
            *root = "/".into();
        }
    }
    fields.join(" ") + "\n"
}

/// The fields are numbered as in proc_pid_stat(5).
fn process_stat(real: &str) -> Option<String> {
    let (name, rest) = real.rsplit_once(") ")?;
    let fields = rest.split_whitespace().zip(3..).map(|(field, number)| match number {
        3 if field != "Z" => "S",
        9..=17 | 19 | 35 | 39..=44 | 52 => "0",
        18 => "20",
        22 => "360000",
        23 => "16777216",
        24 => "4096",
        _ => field,
    });
    Some(format!("{name}) {}\n", Vec::from_iter(fields).join(" ")))
}

/// A real file of a thread; empty if that is gone.
pub fn read(thread: Tracee, name: &str) -> String {
    let bytes = std::fs::read(thread.file(&format!("task/{}/{name}", thread.id())));
    String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned()
}

/// A value in the real status of a thread.
pub fn status(thread: Tracee, key: &str) -> String {
    value_in(&read(thread, "status"), key).into()
}

pub fn value_in<'a>(status: &'a str, key: &str) -> &'a str {
    let value = status.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(':'));
    value.unwrap_or_default().trim()
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::seed::Seed;

    fn shown(path: &str, real: &str) -> Option<String> {
        Some(Volatile::of(path)?.text(real, 7, 1, &mut Seed(1).stream("test")))
    }

    #[test]
    fn load_is_hidden_and_identity_is_kept() {
        let stat = shown("/proc/9/task/9/stat", "9 (a) b) t 1 9 9 0 -1 64 5 6 7 8 31 32 0 0 39\n");
        assert_eq!(stat.unwrap(), "9 (a) b) S 1 9 9 0 -1 0 0 0 0 0 0 0 0 0 20\n");
        let status = shown("/proc/9/status", "PPid:\t1\nVmRSS:\t  812 kB\n");
        assert_eq!(status.unwrap(), "PPid:\t1\nVmRSS: 16384 kB\n");
        let mappings = shown("/proc/9/smaps", "Rss:  812 kB\nShared_Dirty:  64 kB\n");
        assert_eq!(mappings.unwrap(), "Rss: 0 kB\nShared_Dirty: 4 kB\n");
        let pressure = shown("/proc/pressure/cpu", "some avg10=1.25 total=99\n");
        assert_eq!(pressure.unwrap(), "some avg10=0 total=0\n");
        let mounts = shown("/proc/9/mountinfo", "731 702 0:64 /run-8 /run rw - tmpfs t rw,uid=7\n");
        assert_eq!(mounts.unwrap(), "1 1 0:1 / /run rw - tmpfs t rw\n");
        assert_eq!(Volatile::of("/data/proc/stat"), None);
    }
}
