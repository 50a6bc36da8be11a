//! Checks the faults that are tried in runs of their own: those at any machine, and those with a rate.

use crate::config::{ANY, FaultAt, RunConfig};
use crate::settings::Settings;
use aftermath_tables::diagnostic::Problem;

/// Reports what keeps a failure from being tried alone, or the rates from being added up.
pub fn check(settings: &Settings, config: &RunConfig) {
    let owners = config.owners();
    let has_rates = config.faults.iter().any(|fault| fault.per_month.is_some());
    for (number, fault) in config.faults.iter().enumerate() {
        let at = format!("fault.{number}.at");
        let is_at_any = config.is_at_any_machine(fault);
        if is_at_any && fault.at.is_awaited() {
            let wrong = Problem::new(format!("a fault at `{ANY}` machine needs a time"));
            let help = "write at = { stepped_from = \"2s\" } for the worst instant; `aftermath \
                        sweep` fails each machine at each protocol point";
            settings.key_error(&at, wrong.help(help));
        }
        let follows_a_failure =
            number.checked_sub(1).is_some_and(|before| owners[before].is_some());
        if config.is_failure(fault)
            && follows_a_failure
            && matches!(fault.at, FaultAt::After { .. })
        {
            let wrong = "this fault and the one before are tried in separate runs, so it cannot use \
                         `after`";
            let help = "give it a time of its own; for a second fault in the same run, name its \
                        machine and omit `per_month`";
            settings.key_error(&at, Problem::new(wrong).help(help));
        }
        let is_part_of_another =
            owners[number].map_or(fault.is_lasting_nuisance(), |it| it != number);
        if has_rates && fault.per_month.is_none() && !is_part_of_another {
            let wrong = Problem::new("this failure has no rate, but another one has");
            let help = "give it `per_month` too, or per_month = 0 to leave it out of the month";
            settings.key_error(&format!("fault.{number}"), wrong.help(help));
        }
    }
    let mut earlier: Vec<Option<usize>> = Vec::new();
    for (number, owner) in owners.into_iter().enumerate() {
        if !config.faults[number].is_spread() {
            continue;
        }
        if earlier.iter().any(|other| other.is_none() || owner.is_none() || *other == owner) {
            let wrong = "a case can have only one fault with `strata` or `stepped_from`";
            let help = "let the others follow it, with at = { after = \"1s\" }";
            settings.key_error(&format!("fault.{number}"), Problem::new(wrong).help(help));
        }
        earlier.push(owner);
    }
}
