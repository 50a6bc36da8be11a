//! Lists the stores of an application in its reference runs, to show what no output watches.

use super::ask::{SENDER, ask_patiently};
use super::progress::Progress;
use crate::cluster::builtin::requests::Request;
use crate::error::{Error, Result};
use aftermath_core::application::Inventory;

pub fn list_before_load(progress: &Progress) -> Result<()> {
    if progress.plan.skips_sequences || progress.plan.is_discovery {
        let stores = list(progress)?.stores;
        progress.run.recorded.lock().application.stores_before = stores;
    }
    Ok(())
}

pub fn list_at_end(progress: &Progress) -> Result<()> {
    if !progress.plan.is_reference {
        return Ok(());
    }
    let Inventory { stores, failures } = list(progress)?;
    let observation = &mut progress.run.recorded.lock().application;
    observation.stores = stores;
    observation.unlisted = failures;
    Ok(())
}

/// Lets the first run of a sweep ask which queries may write. Without an answer, all of them may.
pub fn read_catalogs(progress: &Progress) -> Result<()> {
    let run = progress.run;
    if run.plan.is_survey() && run.plan.faults.is_empty() {
        let names = ask_patiently(run, SENDER, Request::NamesWithEffects)?.unwrap_or_default();
        run.recorded.lock().application.names_with_effects = names;
    }
    Ok(())
}

fn list(progress: &Progress) -> Result<Inventory> {
    ask_patiently(progress.run, SENDER, Request::Stores)?
        .map_err(|why| Error::Harness(format!("cannot list the tables and streams: {why}")))
}
