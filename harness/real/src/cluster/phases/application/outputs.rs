//! Polls the outputs of an application, to see when their rows arrive, and reads them at the end.

use super::access;
use super::ask::{ask, ask_patiently};
use super::progress::Progress;
use super::staleness::Staleness;
use crate::cluster::builtin::requests::{NewRows, Polled, Request};
use crate::cluster::threads::in_parallel;
use crate::error::{Error, Result};
use aftermath_core::application::cells::TORN;
use aftermath_core::application::{Change, OutputLog, Reading};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::Duration;

/// An output is polled at its own period until all has been quiet for so many periods. Then the
/// period grows with the quiet time, so that a wait of minutes costs a few hundred reads.
const FAST_PERIODS: u32 = 50;

/// The same for an output with a period of at least [`COSTLY_PERIOD`], such as a command.
const COSTLY_FAST_PERIODS: u32 = 5;
const COSTLY_PERIOD: Duration = Duration::from_millis(500);

/// The longest time between two polls of an output that owes no row.
const PAUSE_MAX: Duration = Duration::from_secs(20);

/// The outputs by their readers, and within those by a key.
fn groups<K: Ord>(progress: &Progress, key: impl Fn(usize) -> K) -> Vec<Vec<usize>> {
    let mut groups: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (output, reader) in progress.run.readers.iter().enumerate() {
        groups.entry((reader, key(output))).or_default().push(output);
    }
    groups.into_values().collect()
}

/// The outputs that are polled together. A large table has a longer period than the others.
pub fn watched_groups(progress: &Progress) -> Vec<Vec<usize>> {
    let logs = &progress.run.recorded.lock().application.outputs;
    groups(progress, |output| {
        let rows = logs[output].changes.first().map_or(0, |initial| initial.rows.len());
        progress.application.outputs[output].period_with(rows)
    })
}

/// Notes the rows that the outputs have before any input. An output may not exist yet.
pub fn read_initial_rows(progress: &Progress) -> Result<()> {
    let read = |group: Vec<usize>| {
        group.iter().try_for_each(|output| hide_seed(progress, *output))?;
        poll_untimed(progress, &group)
    };
    in_parallel(groups(progress, |_| ()), read).into_iter().collect()
}

fn hide_seed(progress: &Progress, output: usize) -> Result<()> {
    let Progress { run, application, plan, .. } = progress;
    if application.outputs[output].may_hide_seed() {
        let touched = plan.touched.get(&output).cloned().unwrap_or_default();
        if ask(run, run.readers[output], Request::HideSeed { output, touched })? == Ok(true) {
            progress.seeded.lock().insert(output);
        }
    }
    Ok(())
}

/// Polls some outputs until the run is over. A failed read shows nothing new, as for any other reader.
///
/// Polls are most of the cost of a run. Once no row is owed, no time depends on them, and they only
/// have to notice a change at all.
pub fn watch(progress: &Progress, group: &[usize]) -> Result<()> {
    let run = progress.run;
    let outputs = &progress.application.outputs;
    let mut periods_ns = Vec::from_iter(group.iter().map(|output| outputs[*output].period_ns));
    let is_costly = Duration::from_nanos(periods_ns[0]) >= COSTLY_PERIOD;
    let fast_periods = if is_costly { COSTLY_FAST_PERIODS } else { FAST_PERIODS };
    let mut asked_ns = 0;
    let mut is_timed = true;
    let mut checked_activity = None;
    // Reading a locked table would wait, and so delay the rows of the others.
    let mut may_be_locked = false;
    let mut staleness = Staleness::new(progress, group[0]);
    loop {
        let period = Duration::from_nanos(*periods_ns.iter().min().expect("a group has an output"));
        let activity = progress.last_activity();
        let quiet_for = activity.elapsed();
        if quiet_for >= 2 * period && checked_activity.replace(activity) != Some(activity) {
            is_timed = may_be_locked;
            for output in group {
                is_timed = is_timed || needs_times(progress, *output)?;
            }
        }
        sleep(period.max(if is_timed {
            quiet_for / fast_periods
        } else {
            quiet_for.min(PAUSE_MAX)
        }));
        if !staleness.take() {
            // The polls that are left out here count as polls that have found nothing new.
            staleness.await_and_take(period);
            asked_ns = run.now_ns().saturating_sub(period.as_nanos() as u64);
        }
        if progress.is_over.load(Ordering::SeqCst) {
            return Ok(());
        }
        let previous_ns = std::mem::replace(&mut asked_ns, run.now_ns());
        let answers = poll(progress, group)?;
        may_be_locked = group.len() > 1 && answers.iter().any(Polled::is_err);
        for (place, polled) in answers.into_iter().enumerate() {
            match polled {
                Ok(Some(NewRows { rows, total })) => {
                    periods_ns[place] = outputs[group[place]].period_with(total);
                    let at_ns = run.now_ns();
                    let gap_ns = if is_timed { at_ns - previous_ns } else { 0 };
                    add_change(progress, group[place], Change { at_ns, gap_ns, rows });
                }
                Ok(None) => {}
                Err(_) => staleness.note_failure(),
            }
        }
    }
}

/// Whether a row may still come whose time of arrival matters.
fn needs_times(progress: &Progress, output: usize) -> Result<bool> {
    let run = progress.run;
    if progress.application.is_scheduler() {
        return Ok(true);
    }
    let has_probed = run.recorded.lock().application.probe_ns.is_some();
    if progress.plan.is_reference {
        return Ok((progress.plan.is_timed || !run.spec.deterministic) && !has_probed);
    }
    match &progress.plan.goals[output] {
        Some(goal) if has_probed => {
            let reading = ask::<Reading>(run, run.readers[output], read_request(progress, output))?;
            Ok(!reading.is_ok_and(|reading| goal.is_met(&reading.rows)))
        }
        goal => Ok(goal.is_some()),
    }
}

fn poll(progress: &Progress, group: &[usize]) -> Result<Vec<Polled>> {
    let run = progress.run;
    let request =
        access::with_headers(progress, group[0], Request::Poll { outputs: group.to_vec() });
    let answer = ask(run, run.readers[group[0]], request)?;
    Ok(answer.unwrap_or_else(|why| group.iter().map(|_| Err(why.clone())).collect()))
}

/// Notes the rows that no poll has seen yet.
fn poll_untimed(progress: &Progress, group: &[usize]) -> Result<()> {
    for (output, polled) in group.iter().zip(poll(progress, group)?) {
        if let Ok(Some(NewRows { rows, .. })) = polled {
            add_change(progress, *output, Change { at_ns: progress.run.now_ns(), gap_ns: 0, rows });
        }
    }
    Ok(())
}

fn add_change(progress: &Progress, output: usize, change: Change) {
    progress.note_activity();
    if !change.rows.is_empty() {
        progress.run.recorded.lock().application.outputs[output].changes.push(change);
    }
}

/// Reads all rows of each output into the result, or else why that failed. A change that the polls
/// have not seen yet counts as activity.
pub fn read_all(progress: &Progress) -> Result<()> {
    let read_group = |group: Vec<usize>| {
        group.iter().try_for_each(|output| read(progress, *output))?;
        poll_untimed(progress, &group)
    };
    in_parallel(groups(progress, |_| ()), read_group).into_iter().collect()
}

/// The request for all rows of an output.
pub fn read_request(progress: &Progress, output: usize) -> Request {
    let has_seed = progress.seeded.lock().contains(&output);
    access::with_headers(progress, output, Request::Read { output, has_seed })
}

fn read(progress: &Progress, output: usize) -> Result<()> {
    let run = progress.run;
    let ask_for_rows =
        || ask_patiently::<Reading>(run, run.readers[output], read_request(progress, output));
    let mut reading = ask_for_rows()?;
    if let Err(why) = &reading
        && access::renew(progress, output, why)?
    {
        reading = ask_for_rows()?;
    }
    if let Some(Err(why)) = access::completed(progress, output).filter(|_| reading.is_err()) {
        reading = Err(format!("its `headers` cannot be filled in, because {why}"));
    }
    if let (Err(why), true) = (&reading, progress.plan.is_reference) {
        return Err(unreadable(progress, output, why));
    }
    let log = &mut run.recorded.lock().application.outputs[output];
    log.error = reading.as_ref().err().cloned();
    if let Ok(Reading { rows, omission }) = reading {
        log.rows = rows;
        log.omission = omission;
    }
    Ok(())
}

/// The first gzip or Parquet file of an output that was not whole at the last read, with its damage.
pub fn torn_file(log: &OutputLog) -> Option<&String> {
    log.rows.iter().find_map(|row| row.get(TORN))
}

/// Fails if a reference run ends with a file that is not whole. The same damage would otherwise be
/// expected of the other runs, and the rows that it hides would never be compared.
pub fn require_whole_files(progress: &Progress) -> Result<()> {
    if !progress.plan.is_reference {
        return Ok(());
    }
    for output in 0..progress.application.outputs.len() {
        let file = torn_file(&progress.run.recorded.lock().application.outputs[output]).cloned();
        if let Some(file) = file {
            return Err(Error::Setup(format!(
                "the output `{}` has an unfinished or unreadable file after a run without faults: \
                 {file}\n  Let the application close its files when it is idle, or read them with a \
                 `command`.{}",
                progress.application.outputs[output].name,
                progress.log_endings(&[])
            )));
        }
    }
    Ok(())
}

fn unreadable(progress: &Progress, output: usize, why: &str) -> Error {
    Error::Setup(format!(
        "the output `{}` cannot be read after a run without faults: {why}\n  Correct it in [outputs], \
         or let the application or the server's `schema` create what it reads.{}",
        progress.application.outputs[output].name,
        progress.log_endings(&[])
    ))
}
