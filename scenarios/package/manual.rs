//! Writes the manual pages of `aftermath` and of its commands into a folder, for `.ci/dist`.
//!
//! This is a program of its own behind the feature `manual`, so that no other build compiles the
//! generator. As an example it would be compiled by `cargo test`, with the tests' dependencies.

mod templates;

use std::path::Path;
use std::process::ExitCode;
use std::{fs, io};

/// Keeps the indented lines of a page as they are. They are examples and tables, which `man` would
/// otherwise break and justify like prose.
fn with_verbatim_blocks(page: &str) -> String {
    let mut kept = String::new();
    let mut is_verbatim = false;
    for line in page.lines() {
        if line.starts_with(' ') != is_verbatim {
            is_verbatim = !is_verbatim;
            kept += if is_verbatim { ".nf\n" } else { ".fi\n" };
        }
        kept += line;
        kept.push('\n');
    }
    kept
}

fn write_pages(folder: &Path) -> io::Result<()> {
    clap_mangen::generate_to(aftermath::cli::command(&templates::TEMPLATES), folder)?;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with("aftermath") {
            fs::write(entry.path(), with_verbatim_blocks(&fs::read_to_string(entry.path())?))?;
        }
    }
    Ok(())
}

fn main() -> ExitCode {
    let Some(folder) = std::env::args_os().nth(1) else {
        eprintln!("usage: aftermath-manual FOLDER");
        return ExitCode::from(2);
    };
    match write_pages(Path::new(&folder)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: cannot write into {}: {error}", folder.display());
            ExitCode::FAILURE
        }
    }
}
