//! The options and the help of `aftermath schema`.

#[derive(clap::Args, Debug)]
#[command(after_help = AFTER_HELP)]
pub struct SchemaArgs {}

/// Below `aftermath schema --help`.
const AFTER_HELP: &str = "\
Editors use the schema to complete, validate and document scenario keys. Name it in the first
line of a scenario:
  #:schema schema.json

Examples:
  aftermath schema > schema.json";
