//! Lists the stores of an application in its reference runs, to show what no output watches.

use super::ask::{SENDER, ask_patiently};
use super::progress::Progress;
use crate::cluster::builtin::requests::Request;
use crate::error::{Error, Result};
use aftermath_core::application::Inventory;
use aftermath_core::application::masks::Mask;
use std::collections::BTreeSet;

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

/// Lets the plain reference run find the hidden rows that others point at, whose links count too.
pub fn find_link_targets(progress: &Progress) -> Result<()> {
    let run = progress.run;
    let seeded = progress.seeded.lock().clone();
    if !progress.plan.is_timed || seeded.is_empty() {
        return Ok(());
    }
    let mut values = BTreeSet::new();
    for row in run.recorded.lock().application.outputs.iter().flat_map(|log| &log.rows) {
        values.extend(row.values().flat_map(|cell| Mask::Ids.apply(cell).values));
    }
    for output in seeded {
        let request = Request::SeedRowsWith { output, values: values.clone() };
        let rows = ask_patiently(run, run.readers[output], request)?.map_err(Error::Harness)?;
        run.recorded.lock().application.outputs[output].pointed_at = rows;
    }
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
