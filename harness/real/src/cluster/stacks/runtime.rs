//! Recognises the runtime of a process by its executable, and says how to ask it for its stacks.

use crate::cluster::sandbox::layout;
use memchr::memmem;
use nix::libc::{SIGABRT, SIGQUIT, SIGURG};
use serde::{Deserialize, Serialize};
use std::fs;

const HOOKS: &str = ".hooks";

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Runtime {
    Python,
    Node,
    Ruby,
    Jvm,
    /// With the path of its main module, which is empty for a program that was built from single files.
    Go(String),
}

impl Runtime {
    pub fn of(process: i32) -> Option<Runtime> {
        Runtime::by_name(process).or_else(|| {
            let program = fs::read(format!("/proc/{process}/exe")).ok()?;
            let build_info = &program[memmem::find(&program, b"\xff Go buildinf:")?..];
            let entry =
                memmem::find(build_info, b"\nmod\t").map_or(&[][..], |at| &build_info[at..]);
            let module = entry.split(|byte| *byte == b'\t').nth(1).unwrap_or_default();
            Some(Runtime::Go(String::from_utf8_lossy(module).into()))
        })
    }

    /// Finds all but Go.
    pub fn by_name(process: i32) -> Option<Runtime> {
        let path = fs::read_link(format!("/proc/{process}/exe")).ok()?;
        let name = path.file_name()?.to_str()?;
        match name.trim_end_matches(|last: char| last.is_ascii_digit() || last == '.') {
            "python" => Some(Runtime::Python),
            "node" | "nodejs" => Some(Runtime::Node),
            "ruby" => Some(Runtime::Ruby),
            "java" => Some(Runtime::Jvm),
            _ => None,
        }
    }

    /// Many Go programs catch SIGQUIT, and SIGABRT gives the same dump.
    pub fn signal(&self) -> i32 {
        match self {
            Runtime::Python | Runtime::Node | Runtime::Ruby => SIGURG,
            Runtime::Jvm => SIGQUIT,
            Runtime::Go(_) => SIGABRT,
        }
    }

    pub fn dies_of_dump(&self) -> bool {
        matches!(self, Runtime::Go(_))
    }

    /// Writes its hook into the sandbox. Returns the variable that loads it, given the present ones.
    pub fn install_hook(&self, variables: &[String]) -> Option<String> {
        let (name, file, code) = match self {
            Runtime::Python => {
                ("PYTHONPATH=", "sitecustomize.py", include_str!("hooks/sitecustomize.py"))
            }
            Runtime::Node => ("NODE_OPTIONS=", "stacks.cjs", include_str!("hooks/stacks.cjs")),
            Runtime::Ruby => ("RUBYOPT=", "stacks.rb", include_str!("hooks/stacks.rb")),
            Runtime::Jvm | Runtime::Go(_) => return None,
        };
        fs::create_dir_all(layout::outside(HOOKS)).ok()?;
        fs::write(layout::outside(&format!("{HOOKS}/{file}")), code).ok()?;
        let folder = layout::inside(HOOKS);
        let (own, separator) = match self {
            Runtime::Python => (folder, ':'),
            Runtime::Node => (format!("--require={folder}/{file}"), ' '),
            _ => (format!("-r{folder}/{file}"), ' '),
        };
        match variables.iter().find_map(|variable| variable.strip_prefix(name)) {
            None | Some("") => Some(format!("{name}{own}")),
            Some(inherited) if inherited.contains(&own) => None,
            Some(others) => Some(format!("{name}{own}{separator}{others}")),
        }
    }
}
