//! The warning that crashes at planned times missed the steps of a program. It changes no verdict.

use aftermath_record::format::record::Status;
use aftermath_record::summary::row::Row;
use aftermath_record::summary::timed_crashes::RoleCrashes;
use aftermath_record::words::{list, plural};

/// The roles of a row whose crashes tested little. A row with a broken run has none, because
/// nobody takes it for a pass. Nor has one with faults at steps, whose sums lack most crashes.
fn doubtful_roles(row: &Row) -> Vec<(&String, &RoleCrashes)> {
    let runs =
        row.history.iter().filter(|runs| row.count(Status::Broken) == 0 && !runs.has_step_faults);
    let roles = runs.flat_map(|runs| &runs.timed_crashes);
    roles.filter(|(_, crashes)| crashes.tested_little()).collect()
}

/// Whether a row has [notes](super::history_summary::notes) about its timed crashes.
pub fn tested_little(row: &Row) -> bool {
    !doubtful_roles(row).is_empty()
}

/// One note for each role whose crashes tested little.
pub(crate) fn notes(row: &Row) -> Vec<String> {
    let mut notes = Vec::new();
    for (role, crashes) in doubtful_roles(row) {
        let missed = if crashes.were_all_idle() {
            all_idle(role, crashes)
        } else {
            partly_tested(role, crashes)
        };
        // A sweep leaves servers out unless `--role` names them.
        let command = format!("{} --role {role} --deterministic", sweep_of(&crashes.replay));
        notes.push(format!("{missed}; `{command}` crashes it after each step"));
    }
    notes
}

/// The command that sweeps the case of a replay command: "aftermath sweep orders.toml --case c".
fn sweep_of(replay: &str) -> String {
    let Some((program, arguments)) = replay.split_once(" replay ") else {
        return "aftermath sweep".to_owned();
    };
    let case = arguments.rsplit_once(" --seed ").map_or(arguments, |(case, _)| case);
    format!("{program} sweep {case}")
}

fn all_idle(role: &str, crashes: &RoleCrashes) -> String {
    let (subject, pronoun) = match crashes.crashes {
        1 => ("the only crash".to_owned(), "it"),
        2 => ("both crashes".to_owned(), "they"),
        many => (format!("all {many} crashes"), "they"),
    };
    let untested = match crashes.steps {
        0 | 1 => "interrupted none of its work".to_owned(),
        steps => format!("tested none of the gaps between its {steps} steps"),
    };
    format!("{subject} hit {role} while it was idle, so {pronoun} {untested}")
}

fn partly_tested(role: &str, crashes: &RoleCrashes) -> String {
    let RoleCrashes { crashes: all, idle, steps, .. } = *crashes;
    let tested = crashes.tested_steps();
    if tested >= steps {
        return format!("{idle} of {all} crashes hit {role} while it was idle");
    }
    let subject = if all == 1 { "the only crash".to_owned() } else { format!("the {all} crashes") };
    let mut text = format!("{subject} of {role} came after {tested} of its {steps} steps");
    if idle > 0 {
        text += &format!(", and {idle} of them hit it while it was idle");
    }
    text
}

/// The end of a headline about these rows, which is empty if their crashes need no note:
/// ", but every crash hit worker while it was idle".
pub(crate) fn reservation(rows: &[Row]) -> String {
    match rows {
        _ if !rows.iter().any(tested_little) => String::new(),
        [row] => {
            let clauses = doubtful_roles(row).into_iter();
            let clauses = clauses.map(|(role, crashes)| short_form(role, crashes));
            format!(", but {}", list(clauses.collect()))
        }
        _ => {
            let cases = plural(rows.iter().filter(|row| tested_little(row)).count() as u64, "case");
            format!(", but in {cases} the crashes tested few of the program's steps")
        }
    }
}

fn short_form(role: &str, crashes: &RoleCrashes) -> String {
    let tested = crashes.tested_steps();
    if crashes.were_all_idle() {
        format!("every crash hit {role} while it was idle")
    } else if tested < crashes.steps {
        format!("crashes came after only {tested} of the {} steps of {role}", crashes.steps)
    } else {
        format!("most crashes hit {role} while it was idle")
    }
}
