//! The result of `pick` as a table, as sentences and as JSON.

use super::{Candidate, Elsewhere, Fit, Late, Ranking, Requirements, Stepped, Trial};
use aftermath_record::measure::{Certainty, Extent, title};
use aftermath_record::quantity::Quantity;
use aftermath_record::summary::{Row, Stepping};
use aftermath_record::words::inputs::miscounted;
use aftermath_record::words::{list, plural, shown_case, time};
use aftermath_terminal::grid::{self, BOLD, Cell, Column};
use aftermath_terminal::headline::faults;
use aftermath_terminal::screen::Screen;
use serde_json::{Value, json};
use std::ops::Range;

const ELSEWHERE: &str = "at each protected machine";

/// Every candidate with its numbers on the first seeds, and its result.
pub fn table(ranking: &Ranking, requirements: &Requirements, screen: Screen) -> String {
    let quantities = requirements.quantities();
    let mut columns = vec![("\u{a0}\u{a0}cheapest first", Column::Text), ("case", Column::Text)];
    columns.extend(quantities.iter().map(|quantity| (title(*quantity), Column::Number)));
    columns.push(("result", Column::Text));
    let line = |candidate: &Candidate| {
        let row = &candidate.first.row;
        let numbers = quantities.iter().map(|quantity| {
            candidate.extent(*quantity).map_or_else(|| "-".to_owned(), |extent| extent.worst_text())
        });
        let is_pick = ranking.pick().is_some_and(|pick| std::ptr::eq(pick, candidate));
        // No-break spaces: the mark stays beside the name.
        let (mark, style) = if is_pick { ("→\u{a0}", BOLD) } else { ("\u{a0}\u{a0}", "") };
        let names = [format!("{mark}{}", row.label()), shown_case(&row.case).to_owned()];
        let cells = names.into_iter().chain(numbers).chain([result(candidate, is_pick)]);
        cells.map(|text| vec![Cell { text, style }]).collect()
    };
    let lines: Vec<_> = ranking.candidates.iter().map(line).collect();
    let key = if ranking.pick().is_some() { "; → marks the pick" } else { "" };
    let table = grid::layout(&columns, &lines, 0, screen);
    let required = requirements.guarantee_sentence().map(|sentence| sentence + "\n");
    format!("{}Numbers are those of the worst run{key}.\n{table}", required.unwrap_or_default())
}

fn result(candidate: &Candidate, is_pick: bool) -> String {
    let text = match &candidate.last().fit {
        Fit::Meets if is_pick => return "confirmed".to_owned(),
        Fit::Meets => "fits so far, not confirmed".to_owned(),
        Fit::Misses(miss) => {
            let mut reasons = miss.reasons.clone();
            if let Some(place) = culprit(&candidate.last().row).filter(|_| miss.of_guarantee) {
                reasons[0] += &format!(" (at {place})");
            }
            reasons.join("; ")
        }
        Fit::Undecided(why) | Fit::Excluded(why) => why.clone(),
    };
    let has_failed_elsewhere = matches!(candidate.elsewhere, Some(Elsewhere::Tried { .. }));
    match (&candidate.late, &candidate.stepped, &candidate.confirmation) {
        (Some(Late::Tried { delay_ns, .. }), ..) => format!("{}: {text}", delayed(*delay_ns)),
        (_, Some(Stepped::Tried(trial)), _) => format!("{}: {text}", worst_instant(trial)),
        _ if has_failed_elsewhere => format!("{ELSEWHERE}: {text}"),
        (.., Some(trial)) => format!("on fresh {}: {text}", seed_range(&trial.seeds)),
        (.., None) => text,
    }
}

/// The machine whose failure did the most harm, if several were tried.
fn culprit(row: &Row) -> Option<String> {
    use Quantity::{Duplicates, InputsMissing, InputsRepeated, Lost};
    let mut harms = [InputsMissing, Lost, InputsRepeated, Duplicates].into_iter();
    let harm = harms.find(|harm| row.reported(*harm).max > 0)?;
    let places = &row.worst_faults(harm)?.places;
    (row.tried.places.len() > places.len() && !places.is_empty()).then(|| list(places.clone()))
}

fn worst_instant(trial: &Trial) -> &'static str {
    match trial.row.stepping {
        Some(Stepping::Partial) => "at the worst instant found",
        Some(Stepping::Whole) | None => "at the worst instant",
    }
}

fn delayed(delay_ns: u64) -> String {
    format!("with faults {} later", time(delay_ns as f64))
}

pub fn conclusion(ranking: &Ranking, requirements: &Requirements) -> String {
    let mut lines = Vec::new();
    if let Some(pick) = ranking.pick() {
        lines.push(format!("pick: {}", name(pick)));
        let tried = faults(std::slice::from_ref(&pick.first.row));
        lines.extend(
            tried.filter(|_| pick.first.row.history.is_none()).map(|it| format!("  tried {it}")),
        );
        lines.push(format!("  chosen on {}", summary(&pick.first, requirements)));
        let fresh = pick.confirmation.iter();
        lines.extend(fresh.map(|trial| format!("  confirmed on {}", summary(trial, requirements))));
        match &pick.elsewhere {
            Some(Elsewhere::Tried { trial, untried }) => {
                lines.push(format!("  {ELSEWHERE}: {}", shown(trial, requirements)));
                lines.extend((!untried.is_empty()).then(|| {
                    let untried = list(untried.clone());
                    format!("  not protected, and not tried: {untried}; node = \"any\" tries all")
                }));
            }
            Some(Elsewhere::Impossible(why)) => {
                lines.push(format!("  no other machine was tried: {why}"))
            }
            None => {}
        }
        lines.extend(pick.stepped.iter().map(|stepped| match stepped {
            Stepped::Tried(trial) => {
                let (instant, seed) = (worst_instant(trial), seed_range(&trial.seeds));
                format!("  {instant} of {seed}: {}", shown(trial, requirements))
            }
            Stepped::Impossible(why) => format!("  the worst instant was not tried: {why}"),
        }));
        lines.extend(pick.late.iter().map(|late| match late {
            Late::Tried { delay_ns, trial } => {
                format!("  {}: {}", delayed(*delay_ns), shown(trial, requirements))
            }
            Late::Impossible(why) => format!("  no later fault was tried: {why}"),
        }));
        let row = &pick.last().row;
        if row.history.is_none() && row[Quantity::R1].n == 0 {
            lines.push("  no run had a failover or restart, so recovery was not tested".to_owned());
        }
    } else if let Some((nearest, _)) = ranking.nearest_miss() {
        lines.push("no pick: no candidate was shown to meet the requirements".to_owned());
        lines.push(format!("nearest miss: {}", name(nearest)));
        lines.push(format!("  {}", result(nearest, false)));
        lines.push(format!("  on {}", summary(nearest.last(), requirements)));
    } else {
        lines.push("no pick: no candidate has the evidence for a decision".to_owned());
    }
    let undecided = ranking.undecided().count() as u64;
    if undecided > 0 {
        lines
            .push(format!("{} could not be judged; see the table", plural(undecided, "candidate")));
    }
    lines.join("\n") + "\n"
}

fn name(candidate: &Candidate) -> String {
    let row = &candidate.first.row;
    format!("{}, case \"{}\"", row.full_label(), shown_case(&row.case))
}

/// "seeds 0 to 19: exactly once, recovery time 981 ms, network overhead 32 %".
fn summary(trial: &Trial, requirements: &Requirements) -> String {
    let instant = trial.row.stepping.map(|_| format!(", {}", worst_instant(trial)));
    let seeds = seed_range(&trial.seeds);
    format!("{seeds}{}: {}", instant.unwrap_or_default(), shown(trial, requirements))
}

/// The guarantee of a trial, and its worst numbers.
fn shown(trial: &Trial, requirements: &Requirements) -> String {
    let numbers = requirements.quantities().into_iter().filter_map(|quantity| {
        Some(format!(", {} {}", title(quantity), Extent::of(&trial.row, quantity)?.worst_text()))
    });
    let worst = |quantity| trial.row.reported(quantity).max as f64;
    let inputs = miscounted(worst(Quantity::InputsMissing), worst(Quantity::InputsRepeated));
    let inputs = inputs.map_or_else(String::new, |inputs| format!(" ({inputs})"));
    trial.row.observed_words() + &inputs + &numbers.collect::<String>()
}

fn seed_range(seeds: &Range<u64>) -> String {
    match seeds.end - seeds.start {
        1 => format!("seed {}", seeds.start),
        _ => format!("seeds {} to {}", seeds.start, seeds.end - 1),
    }
}

pub fn json(ranking: &Ranking, requirements: &Requirements) -> Value {
    let describe = |candidate: &Candidate| {
        let row = &candidate.first.row;
        let late = candidate.late.as_ref().map(|late| match late {
            Late::Tried { delay_ns, trial } => {
                json!({ "delay_ns": delay_ns, "trial": trial_json(trial, requirements) })
            }
            Late::Impossible(why) => json!({ "reason": why }),
        });
        let stepped = candidate.stepped.as_ref().map(|stepped| match stepped {
            Stepped::Tried(trial) => json!({ "trial": trial_json(trial, requirements) }),
            Stepped::Impossible(why) => json!({ "reason": why }),
        });
        let elsewhere = candidate.elsewhere.as_ref().map(|elsewhere| match elsewhere {
            Elsewhere::Tried { trial, untried } => {
                json!({ "trial": trial_json(trial, requirements), "untried": untried })
            }
            Elsewhere::Impossible(why) => json!({ "reason": why }),
        });
        json!({
            "strategy": row.strategy,
            "options": row.options,
            "case": row.case,
            "first": trial_json(&candidate.first, requirements),
            "confirmation": candidate.confirmation.as_ref().map(|trial| trial_json(trial, requirements)),
            "other_machines": elsewhere,
            "stepped": stepped,
            "late": late,
            "conditions": row.conditions,
        })
    };
    let nearest = ranking.nearest_miss().filter(|_| ranking.pick().is_none());
    json!({
        "pick": ranking.pick().map(describe),
        "nearest_miss": nearest.map(|(candidate, _)| describe(candidate)),
        "candidates": ranking.candidates.iter().map(describe).collect::<Vec<_>>(),
    })
}

fn trial_json(trial: &Trial, requirements: &Requirements) -> Value {
    let (result, reasons) = match &trial.fit {
        Fit::Meets => ("meets", &[][..]),
        Fit::Misses(miss) => ("misses", &miss.reasons[..]),
        Fit::Undecided(why) => ("undecided", std::slice::from_ref(why)),
        Fit::Excluded(why) => ("excluded", std::slice::from_ref(why)),
    };
    let worst = requirements.reported().into_iter().map(|quantity| {
        let exact =
            Extent::of(&trial.row, quantity).filter(|extent| extent.certainty == Certainty::Exact);
        (quantity.name().to_owned(), json!(exact.map(|extent| extent.worst as u64)))
    });
    json!({
        "seeds": format!("{}..{}", trial.seeds.start, trial.seeds.end),
        "result": result,
        "reasons": reasons,
        "observed": trial.row.observed_words(),
        "worst": worst.collect::<serde_json::Map<_, _>>(),
    })
}
