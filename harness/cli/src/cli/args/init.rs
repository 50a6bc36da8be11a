//! The options and the help of `aftermath init`.

use std::path::PathBuf;

#[derive(clap::Args, Debug)]
pub struct InitArgs {
    /// One of the templates below
    #[arg(value_name = "TEMPLATE")]
    pub template: Option<String>,
    /// Folder to write into, created if missing; default: the current folder
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Checkout or git URL of aftermath for the dependencies of a crate; default: the checkout that
    /// this program was built from
    #[arg(long, value_name = "PATH_OR_GIT_URL")]
    pub source: Option<String>,
    /// For app, a Compose file or its resolved JSON, repeatable to merge files; for flink and kafka-streams, a configuration
    /// file; for flink also the URL of a JobManager, or a folder of its responses
    #[arg(long, value_name = "FILE_OR_URL")]
    pub from: Vec<PathBuf>,
    /// Job to read, if the file or the cluster has several: its name, or the id of a running job
    #[arg(long, value_name = "JOB", requires = "from")]
    pub job: Option<String>,
    /// Folder in which to save the JobManager's responses, without secrets, for a later --from
    #[arg(long, value_name = "DIR", requires = "from")]
    pub save: Option<PathBuf>,
}

/// Below `aftermath init --help`, after the list of templates.
pub const INIT_AFTER_HELP: &str = "\
If one of the files exists, nothing is written.

To import a running job, write `aftermath init flink --from http://HOST:8081`. That sends only GET
requests, and copies no secret.

Examples:
  aftermath init
  aftermath init data --out orders
  aftermath init dataflow
  aftermath init app --from compose.json
  aftermath init flink --from conf/config.yaml
  aftermath init kafka-streams --from streams.properties
  aftermath init service --out relay --source ../aftermath

Exit codes: 0 written, 2 wrong usage, or a file that exists or cannot be written.";
