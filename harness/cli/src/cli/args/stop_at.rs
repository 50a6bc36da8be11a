//! The options of `aftermath replay` that stop a deterministic cluster.

use aftermath_systems::options::parse_duration;
use aftermath_systems::protocol::Nanos;

#[derive(clap::Args, Debug)]
pub struct StopAt {
    /// Stop an application or a deterministic cluster at this virtual time, as --log prints it (2.5s), so that you
    /// can inspect its disks and processes
    #[arg(long, value_name = "TIME", value_parser = instant, allow_hyphen_values = true)]
    #[arg(conflicts_with_all = ["log", "trace", "diagram", "stretch", "archive", "format"])]
    pub stop_at: Option<Nanos>,
    /// Run this shell command at the stop instead of waiting for Enter; it gets $DIR_n1, $PID_n1 and
    /// $PIDS_n1 for each host
    #[arg(long, value_name = "COMMAND", requires = "stop_at")]
    pub then: Option<String>,
}

fn instant(text: &str) -> Result<Nanos, String> {
    if text.starts_with('-') {
        return Err("a run cannot stop before its load starts; write a time from `0s` on".into());
    }
    Ok(parse_duration(text)?)
}
