//! What the name of a file or folder says about whether it holds finished data.

/// What an entry of a folder is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Data,
    /// It may hold rows that readers do not see, so leaving it out is worth a warning.
    Unfinished,
    /// It never holds rows of the output, as a marker or a checksum.
    Metadata,
}

/// The markers, logs and indexes of writers, and what other programs leave in any folder.
const METADATA: [&str; 15] = [
    "_SUCCESS",
    "_metadata",
    "_common_metadata",
    "_spark_metadata",
    "_delta_log",
    "_delta_index",
    "_change_data",
    "_checkpoint",
    "_checkpoints",
    "_symlink_format_manifest",
    ".DS_Store",
    ".git",
    ".gitignore",
    ".gitkeep",
    ".ipynb_checkpoints",
];

/// The markers of Databricks, and the attributes that macOS stores beside a file.
const METADATA_PREFIXES: [&str; 3] = ["_started_", "_committed_", "._"];

/// The endings that Flume, Flink and `hdfs dfs -put` give to a file until it is complete.
const UNFINISHED_SUFFIXES: [&str; 4] = [".tmp", ".pending", ".in-progress", "._COPYING_"];

/// The folder in which the HDFS sink of Kafka Connect keeps files until it commits them.
const CONNECT_STAGING: &str = "+tmp";

impl Kind {
    pub fn of(name: &str) -> Kind {
        let is_checksum = name.starts_with('.') && name.ends_with(".crc");
        let has_prefix = METADATA_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
        if is_checksum || has_prefix || METADATA.contains(&name) {
            return Kind::Metadata;
        }
        // Hadoop's committers, Spark, Hive and Flink stage their files under hidden names, such as
        // `_temporary`. As in Spark, a partition such as `_day=5` is not hidden.
        let is_hidden = name.starts_with('.') || name.starts_with('_') && !name.contains('=');
        let has_suffix = UNFINISHED_SUFFIXES.iter().any(|suffix| name.ends_with(suffix));
        if is_hidden || has_suffix || name.contains(".inprogress") || name == CONNECT_STAGING {
            Kind::Unfinished
        } else {
            Kind::Data
        }
    }
}
