//! What this machine says about its restrictions. These facts choose a remedy, and never fail a check.

use std::fs;

/// The limits on the kinds of namespace that a run creates.
const LIMITS: [&str; 6] = [
    "user.max_user_namespaces",
    "user.max_mnt_namespaces",
    "user.max_net_namespaces",
    "user.max_pid_namespaces",
    "user.max_ipc_namespaces",
    "user.max_uts_namespaces",
];

#[derive(Default)]
pub struct Settings {
    /// Whether a profile of AppArmor confines this process, as that of Docker does.
    pub is_confined: bool,
    pub has_seccomp_filter: bool,
    /// Whether files of /proc are mounted over. A sandbox may then mount no /proc of its own.
    pub has_covered_proc: bool,
    pub apparmor_restricts_namespaces: bool,
    /// Debian's older switch for user namespaces.
    pub forbids_unprivileged_clone: bool,
    /// The names of the limits on namespaces that are 0.
    pub zero_limits: Vec<&'static str>,
    pub ptrace_scope: u32,
    /// Whether a debugger or strace is attached to this process.
    pub is_traced: bool,
    /// The first two numbers of the release.
    pub kernel: Option<(u32, u32)>,
}

impl Settings {
    pub fn read() -> Settings {
        let status = text_of("/proc/self/status");
        let is_set = |field: &str| {
            let value = status.lines().find_map(|line| line.strip_prefix(field));
            value.is_some_and(|value| value.trim() != "0")
        };
        Settings {
            is_confined: text_of("/proc/self/attr/current").trim_end().ends_with("(enforce)"),
            has_seccomp_filter: is_set("Seccomp:"),
            has_covered_proc: has_covered_proc(),
            apparmor_restricts_namespaces: sysctl("kernel.apparmor_restrict_unprivileged_userns")
                == "1",
            forbids_unprivileged_clone: sysctl("kernel.unprivileged_userns_clone") == "0",
            zero_limits: LIMITS.into_iter().filter(|limit| sysctl(limit) == "0").collect(),
            ptrace_scope: sysctl("kernel.yama.ptrace_scope").parse().unwrap_or(0),
            is_traced: is_set("TracerPid:"),
            kernel: kernel(),
        }
    }
}

fn has_covered_proc() -> bool {
    let table = text_of("/proc/self/mountinfo");
    let mut points = table.lines().filter_map(|line| line.split(' ').nth(4));
    // The kernel keeps an empty folder for binfmt_misc, so that mount covers nothing.
    points.any(|point| point.starts_with("/proc/") && point != "/proc/sys/fs/binfmt_misc")
}

fn kernel() -> Option<(u32, u32)> {
    let release = sysctl("kernel.osrelease");
    let mut numbers = release.split(['.', '-']).map_while(|part| part.parse().ok());
    numbers.next().zip(numbers.next())
}

/// The value of a setting, which is empty if this kernel does not have it.
fn sysctl(name: &str) -> String {
    text_of(&format!("/proc/sys/{}", name.replace('.', "/"))).trim().to_string()
}

fn text_of(file: &str) -> String {
    String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).into_owned()
}
