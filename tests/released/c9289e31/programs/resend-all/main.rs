//! The `aftermath` command with both strategies of this crate. The tutorial calls it `mine`.

use super::forgetful;

use super::resend_all;
use aftermath::{Registry, cli};
use std::process::ExitCode;

fn main() -> ExitCode {
    let registry = Registry::built_in()
        .with(resend_all::RESEND_ALL)
        .with(forgetful::RESEND_AND_FORGET)
        .called("mine");
    cli::main(&registry)
}
