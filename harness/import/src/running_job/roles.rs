//! What an operator does for its job, as far as its name shows. The names are those that Flink,
//! Iceberg and Paimon give to the operators of their sinks:
//!
//! | Sink | Gets the rows | Gets only messages about files or transactions |
//! |---|---|---|
//! | Sink V2, such as `KafkaSink` and `IcebergSink` | `NAME: Writer` | `NAME: Committer`, `NAME: Global Committer` |
//! | `SinkFunction` | `Sink: NAME` | |
//! | file or Hive table of SQL | `StreamingFileWriter`, `streaming-writer` | `PartitionCommitter`, `end` |
//! | Iceberg's `FlinkSink` | `IcebergStreamWriter` | `IcebergFilesCommitter`, a sink of any name |
//! | Paimon | `Writer : TABLE`, `CDC MultiplexWriter` | `Global Committer : TABLE`, `end` |

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Source,
    /// The writer of a Sink V2, which has transactions only if it has a committer.
    Writer,
    /// A [`Role::Writer`] whose committer is in the same vertex, and has committed something.
    CommittedWriter,
    /// A sink that does not show whether it has transactions.
    OpaqueSink,
    /// The writers of tables, whose rows are always committed with checkpoints.
    FileTableWriter,
    LakeTableWriter,
    /// A sink named `end`. Behind the writer of a table, it discards what it gets.
    End,
    Committer,
    /// An operator that publishes the files of all writers.
    GlobalCommitter,
    /// Marks a sink whose rate is a guess, because it shares its metrics with a namesake.
    Namesake,
}

/// The name under which each role is saved. Those that earlier releases saved must stay.
const SAVED_AS: [(Role, &str); 10] = [
    (Role::Source, "Source__operator"),
    (Role::Writer, "operator__Writer"),
    (Role::CommittedWriter, "operator__CommittedWriter"),
    (Role::OpaqueSink, "Sink__operator"),
    (Role::FileTableWriter, "operator__FileTableWriter"),
    (Role::LakeTableWriter, "operator__LakeTableWriter"),
    (Role::End, "Sink__end"),
    (Role::Committer, "operator__Committer"),
    (Role::GlobalCommitter, "operator__GlobalCommitter"),
    (Role::Namesake, "operator__Namesake"),
];

/// Paimon's writers of one table. Early versions put an arrow before the name of the table.
const PAIMON_WRITERS: [&str; 3] = ["Writer___", "Writer(write-only)___", "Writer_->_"];

impl Role {
    /// `operator` is spelled as in the id of a metric, with underscores for colons and spaces.
    pub fn of(operator: &str) -> Option<Role> {
        if let Some((role, _)) = SAVED_AS.iter().find(|(_, saved)| *saved == operator) {
            return Some(*role);
        }
        // Iceberg puts the `uidPrefix` of the sink before its names.
        let is_lake_writer = operator.ends_with("IcebergStreamWriter")
            || operator == "CDC_MultiplexWriter"
            || PAIMON_WRITERS.iter().any(|start| operator.starts_with(start));
        let is_global_committer = operator.ends_with("IcebergFilesCommitter")
            || operator == "PartitionCommitter"
            || operator.contains("Global_Committer");
        match operator {
            "StreamingFileWriter" | "streaming-writer" => Some(Role::FileTableWriter),
            "end__Writer" => Some(Role::End),
            _ if is_lake_writer => Some(Role::LakeTableWriter),
            _ if is_global_committer => Some(Role::GlobalCommitter),
            _ if operator.ends_with("__Writer") => Some(Role::Writer),
            _ if operator.ends_with("Committer") => Some(Role::Committer),
            _ if operator.starts_with("Source__") => Some(Role::Source),
            _ if operator.starts_with("Sink__") => Some(Role::OpaqueSink),
            _ => None,
        }
    }

    /// The id under which a metric of an operator with this role is kept.
    pub fn id(self, metric: &str) -> String {
        let saved = SAVED_AS.iter().find(|(role, _)| *role == self);
        format!("{}.{metric}", saved.expect("every role has a name").1)
    }

    /// Whether its input is output of the job, unless it stands behind the writer of a table.
    pub fn is_sink(self) -> bool {
        match self {
            Role::Writer
            | Role::CommittedWriter
            | Role::OpaqueSink
            | Role::FileTableWriter
            | Role::LakeTableWriter
            | Role::End => true,
            Role::Source | Role::Committer | Role::GlobalCommitter | Role::Namesake => false,
        }
    }

    /// Whether it passes on only messages about files.
    pub fn ends_the_rows(self) -> bool {
        matches!(self, Role::FileTableWriter | Role::LakeTableWriter | Role::GlobalCommitter)
    }
}
