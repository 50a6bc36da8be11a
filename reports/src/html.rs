//! The page: one file, nothing loaded from elsewhere, and complete without its script.

mod history;
mod outputs;
mod swept;
mod systems;
mod tradeoff;

use crate::figures::{self, Figure, svg_for_page};
use crate::scene::Scene;
use crate::sections::{Kind, only_histories, sections};
use aftermath_record::coverage::Coverage;
use aftermath_record::files::RenderError;
use aftermath_record::overview::{Line, Overview, SHOWN_MAX};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{CaseResult, Record, RunIdentity, Status};
use aftermath_record::setting::Setting;
use aftermath_record::summary::{Failures, Report, Row, TOLD_MAX, causes};
use aftermath_record::timeline::Timeline;
use aftermath_record::words::shown_case;
use aftermath_record::words::valid_markup;
use aftermath_record::words::{self, plural};
use aftermath_terminal::cells;
use aftermath_terminal::columns;
use aftermath_terminal::explain::explain;
use aftermath_terminal::failure::Failure;
use aftermath_terminal::fields::{Field, Role, Table, means, means_and_ranges};
use aftermath_terminal::guarantees::GuaranteeCosts;
use aftermath_terminal::headline::{drawn_verdicts, faults, headline};
use aftermath_terminal::phases::{PHASES, Phases, REFILL};
use aftermath_terminal::review::{self, Review};
use aftermath_terminal::steps::steps;
use aftermath_terminal::systems::{Systems, has_model, scenario_title};
use aftermath_terminal::worst::{self, WorstRun};
use aftermath_terminal::{gauges, remarks};
use minijinja::value::{Serde, Value};
use minijinja::{Environment, context};
use std::collections::BTreeMap;

/// The room for the dataflow beside the headline, and the width of the text on a phone, pixels.
const SKETCH: (i32, i32) = (620, 150);
const PHONE_WIDTH: i32 = 358;
/// The most numbers that fit beside the outcome and the guarantee of a row, at 1,280 pixels.
const NUMBERS_MAX: usize = 8;

/// The whole report as one HTML page.
///
/// # Errors
///
/// When the template or a plot cannot be made; the text says why.
pub fn render(report: &Report) -> Result<String, RenderError> {
    let rows = &report.rows;
    let cases = &report.cases;
    let sections = sections(rows);
    let scenarios = sections.iter().map(|rows| {
        let scenario = match Kind::of(&rows[0]) {
            Kind::Outputs => scenario,
            Kind::Histories => history::scenario,
            Kind::Swept => swept::scenario,
        };
        let (said, worst) = headline(rows);
        Ok::<_, RenderError>(context! {
            name => scenario_title(rows),
            model => has_model(rows),
            said,
            worst,
            runs => plural(rows.iter().map(|row| row.runs).sum(), "run"),
            several => rows.iter().any(|row| row.runs > 1),
            setting => Serde(Setting::of(rows)),
            outputs => outputs::values(rows),
            ..scenario(rows, report)?
        })
    });
    let scenarios: Vec<Value> = scenarios.collect::<Result<_, _>>()?;
    // Cases without a single run belong to no scenario above, and must not vanish.
    let silent: Vec<Value> = cases
        .iter()
        .filter(|c| !rows.iter().any(|r| r.scenario == c.scenario))
        .map(|c| Value::from(format!("{}: {} / {}", c.scenario, c.case, c.strategy)))
        .collect();
    let page = context! {
            systems => Systems::of(report).map(|compared| systems::values(report, &compared, &sections)).transpose()?,
            scenarios,
            silent,
            missing => cells::missing(report),
            cross_checked => cells::cross_checked(report),
            warnings => report.warnings.clone(),
            real => rows.iter().any(Row::is_in_real_time),
    deterministic_clusters => rows.iter().any(|row| row.is_real() && !row.is_in_real_time()),
            any_history => rows.iter().any(|row| row.history.is_some()),
            any_swept => rows.iter().any(Row::is_swept),
            any_workload => rows.iter().any(|row| row.history.is_some() && row.application().is_none()),
            only_workloads => only_histories(rows) && rows.iter().all(|row| row.application().is_none()),
            only_clusters => only_histories(rows) && rows.iter().all(Row::is_in_real_time),
        };
    fill("report.html", page)
}

/// The page that a template makes of these values.
pub(crate) fn fill(template: &str, values: Value) -> Result<String, RenderError> {
    let mut environment = Environment::new();
    environment.add_filter("seconds", words::seconds);
    environment.add_filter("capital", words::capital);
    // The names end in .html: every value is escaped, except those marked as safe.
    let templates = [
        ("report.html", include_str!("../templates/report.html")),
        ("comparison.html", include_str!("../templates/comparison.html")),
        ("guarantees.html", include_str!("../templates/guarantees.html")),
        ("review.html", include_str!("../templates/review.html")),
        ("history.html", include_str!("../templates/history.html")),
        ("outputs.html", include_str!("../templates/outputs.html")),
        ("swept.html", include_str!("../templates/swept.html")),
        ("swept.css", include_str!("../templates/swept.css")),
        ("systems.html", include_str!("../templates/systems.html")),
        ("tradeoff.html", include_str!("../templates/tradeoff.html")),
        ("tradeoff.css", include_str!("../templates/tradeoff.css")),
        ("tradeoff.js", include_str!("../templates/tradeoff.js")),
        ("systems.css", include_str!("../templates/systems.css")),
        ("history.css", include_str!("../templates/history.css")),
    ];
    for (name, text) in templates {
        environment.add_template(name, text).map_err(|e| e.to_string())?;
    }
    let template = environment.get_template(template).map_err(|e| e.to_string())?;
    let page = template.render(values).map_err(|e| RenderError(format!("{e:#}")))?;
    Ok(valid_markup(&page))
}

/// The values that only a scenario with reference runs has.
fn scenario(rows: &[Row], report: &Report) -> Result<Value, RenderError> {
    let name = &rows[0].scenario;
    let overview = Overview::of(rows, SHOWN_MAX);
    let causes = causes(rows);
    let mut columns = columns::of(rows);
    let has_affected = columns.iter().any(|(quantity, _)| *quantity == Quantity::Affected);
    let further = split_off_costs(&mut columns);
    let one_case = one_case(rows, &report.cases);
    let further = further.map(|costs| by_row(rows, one_case.is_none(), |row| numbers(row, &costs)));
    let told: Vec<Value> = report
        .broken_runs(name)
        .filter(|record| record.history.is_none())
        .enumerate()
        .map(|(nth, record)| failure(report, record, nth))
        .collect::<Result<_, _>>()?;
    let cases: Vec<_> =
        report.cases.iter().filter(|c| c.scenario == *name && !c.checks.is_empty()).collect();
    let inconclusive = rows.iter().filter_map(|row| inconclusive(report, row));
    let example = report.example(rows);
    let example = example.map(|told| picture(&told.run, &told.timeline)).transpose()?.flatten();
    let covered = report.coverage.iter().filter(|coverage| coverage.scenario == *name);
    let guarantees = GuaranteeCosts::of(rows);
    // The price of exactly once is the headline, unless a verdict or a matrix is the news.
    let guarantees_lead = guarantees.as_ref().is_some_and(|costs| costs.price.is_some())
        && rows.iter().all(|row| report.verdict_of(row) == Status::Held)
        && !figures::tradeoff::has_matrix(rows);
    Ok(context! {
        guarantees => Serde(guarantees),
        guarantees_lead,
        review => Serde(Review::of(rows).map(Review::tables)),
        review_titles => vec![review::TITLE, review::MONTH_TITLE],
        faults => faults(rows),
        verdicts => drawn_verdicts(rows),
        coverage => covered.map(coverage).collect::<Vec<_>>(),
        phases => Serde(by_row(rows, one_case.is_none(), phases)),
        phases_figure => figures::phases::phases(rows).as_ref().map(svg).transpose()?,
        legend => worst::legend(rows),
        worst_downtime => worst::downtime_name(rows),
        worst_runs => rows.iter().filter_map(WorstRun::of).map(worst_run).collect::<Vec<_>>(),
        costs => Serde(by_row(rows, one_case.is_none(), |row| costs(row, &causes))),
        further => Serde(further),
        has_affected,
        one_case,
        dataflow => dataflow(report, &overview)?,
        cheapest_first => overview.cheapest_first,
        cases_beside => overview.columns.iter().map(|case| (*case).to_owned()).collect::<Vec<_>>(),
        lines => lines(report, &overview, rows)?,
        simulated => !rows.iter().any(Row::is_real),
        commits => rows.iter().any(Row::commits),
        caveats => remarks::all(rows),
        left_out => overview.left_out,
        alerts => rows.iter().filter_map(|row| alert(report, row)).take(3).collect::<Vec<_>>(),
        inconclusive => inconclusive.take(3).collect::<Vec<_>>(),
        more_alerts => rows.iter().filter(|row| is_broken(report, row)).count().saturating_sub(3),
        example,
        rows => rows.iter().map(|r| row(report, r, &columns)).collect::<Vec<_>>(),
        unmet => cases.iter().flat_map(|case| &case.checks).filter(|check| !check.held).count(),
        cases => Serde(cases),
        tradeoff => tradeoff::values(rows, report)?,
        compares => rows.len() > 1 && told.is_empty(),
        broken => told,
        broken_left_out => report.broken_of.get(name).map_or(0, Failures::left_out),
    })
}

/// The table of one strategy: the runs that reached each point, and that covered each pair.
fn coverage(own: &Coverage) -> Value {
    let point = |name: &String| {
        let runs: Vec<u64> = own.kinds.iter().map(|kind| own.covering(name, kind)).collect();
        context! { name => name.clone(), reached => own.reaching(name), runs }
    };
    let points: Vec<Value> = own.points.iter().map(point).collect();
    context! { headline => own.headline(), kinds => own.kinds.clone(), points }
}

fn svg(scene: &Scene) -> Result<Value, RenderError> {
    svg_for_page(scene).map(Value::from_safe_string)
}

/// A picture that keeps to the left where its place is wider than it.
fn left_aligned(figure: &Figure) -> Result<Value, RenderError> {
    let svg = figure.svg_for_page()?;
    let aligned = svg.replacen("<svg ", "<svg preserveAspectRatio=\"xMinYMid\" ", 1);
    Ok(Value::from_safe_string(aligned))
}

/// The dataflow of the first run that has been told.
fn dataflow(report: &Report, overview: &Overview) -> Result<Option<Value>, RenderError> {
    let mut rows = overview.lines.iter().flat_map(|line| &line.rows);
    let told = rows.find_map(|row| Some((row, report.typical(row).map(|told| &told.timeline)?)));
    let struck = |row: &Row| match &row.faults[..] {
        [noun] => noun.strip_prefix("a ").unwrap_or(noun).to_owned(),
        _ => "faults".to_owned(),
    };
    let Some((row, timeline)) = told else { return Ok(None) };
    let (mut flow, mut label) = (timeline.dataflow.clone(), struck(row));
    if row.tried.is_at_any_machine {
        // The run that was told struck only one of them.
        for operator in &mut flow.operators {
            let is_own = |place: &String| place.split('/').next() == Some(&operator.name);
            (operator.struck, operator.spares) = (row.tried.places.iter().any(is_own), 0);
        }
        label += ", one at a time";
    }
    let scene = figures::of_dataflow(&flow, &label).scene;
    // Its text stays legible down to three quarters of its size.
    let least_width = scene.width * 3 / 4;
    let is_large = least_width > SKETCH.0 || scene.height * 3 / 4 > SKETCH.1;
    let scrolls = least_width > PHONE_WIDTH;
    Ok(Some(context! { svg => svg(&scene)?, least_width, is_large, scrolls }))
}

/// The lines of the overview, with the curves of their typical runs.
fn lines(report: &Report, overview: &Overview, rows: &[Row]) -> Result<Vec<Value>, RenderError> {
    let shown = overview.lines.iter().flat_map(|line| &line.rows);
    let timelines: Vec<_> =
        shown.map(|row| report.typical(row).map(|told| &told.timeline)).collect();
    let mut curves = figures::curves(&timelines).into_iter();
    let line = |line: &Line| -> Result<Value, RenderError> {
        let about = line.rows.iter().find_map(|row| report.typical(row).map(|told| &told.timeline));
        let cells: Vec<Value> = line
            .rows
            .iter()
            .map(|row| {
                let curve = curves.next().flatten();
                Ok(context! {
                    badges => Serde(row.outcome().badges()),
                    harms => Serde(row.harms()),
                    unproven => row.is_unproven(),
                    curve => curve.as_ref().map(left_aligned).transpose()?,
                })
            })
            .collect::<Result<_, RenderError>>()?;
        Ok(context! {
            name => line.name.clone(),
            case => line.case,
            about => about.map(|timeline| timeline.strategy.clone()),
            cells,
            gauges => Serde(gauges::of(line, overview, rows)),
            latency => cells::latency(&line.rows),
        })
    };
    overview.lines.iter().map(line).collect()
}

fn is_broken(report: &Report, row: &Row) -> bool {
    report.verdict_of(row) == Status::Broken
}

/// A broken guarantee or an unmet expectation, with the reason of its first run.
fn alert(report: &Report, row: &Row) -> Option<Value> {
    if !is_broken(report, row) {
        return None;
    }
    let failure = Failure::of(report, row);
    let title = failure.as_ref().map_or("Unmet expectation", |failure| failure.title);
    let what = failure
        .and_then(|failure| {
            Some(format!("{} ({})", failure.record.reasons.first()?, failure.share))
        })
        .unwrap_or_else(|| "an expectation over all runs does not hold".to_owned());
    Some(context! { row => format!("{}, {}", row.case, row.label()), what, title })
}

/// Why a row has no verdict.
fn inconclusive(report: &Report, row: &Row) -> Option<String> {
    let why =
        row.inconclusive.as_ref().filter(|_| report.verdict_of(row) == Status::Inconclusive)?;
    Some(format!("{}, {}: {why}", row.case, row.label()))
}

/// A run with its diagram and its steps in words; `None`: no fault was injected.
fn picture(run: &RunIdentity, timeline: &Timeline) -> Result<Option<Value>, RenderError> {
    let Some(figure) = figures::of_run(run, timeline) else { return Ok(None) };
    let steps: Vec<Value> = steps(timeline)
        .into_iter()
        .map(|step| context! { when => step.when, what => words::capital(&step.what) })
        .collect();
    // The sentences below the table have the options.
    let name = words::run_name(&RunIdentity { options: BTreeMap::new(), ..run.clone() });
    let about = timeline.strategy.clone();
    let strategy = run.strategy.clone();
    Ok(Some(context! { name, strategy, about, svg => svg(&figure.scene)?, steps }))
}

/// The name of the scenario's case, if it has only one and tables need not name it.
fn one_case(rows: &[Row], cases: &[CaseResult]) -> Option<String> {
    let scenario = &rows[0].scenario;
    let case = &rows[0].case;
    let own = cases.iter().filter(|c| c.scenario == *scenario).map(|c| &c.case);
    rows.iter().map(|r| &r.case).chain(own).all(|c| c == case).then(|| case.clone())
}

/// The numbers of the figure of phases. A row that has no bar there has the means of its records.
fn phases(row: &Row) -> Vec<Field> {
    let mut fields = means(row, &PHASES);
    if let Some(phases) = Phases::of(row) {
        for (field, length) in fields.iter_mut().zip(phases.lengths) {
            field.lines = vec![words::time(length).into()];
        }
        if let [.., replay, catch_up] = &mut fields[..] {
            if phases.is_joined {
                replay.lines[0].text = "in catch up".to_owned();
            }
            if phases.is_unfinished {
                catch_up.lines[0].text.insert_str(0, "> ");
            }
            let refill = format!("then {} to {REFILL}", words::time(phases.refill));
            catch_up.lines.extend((phases.refill > 0.0).then(|| refill.into()));
        }
    }
    for field in &mut fields {
        field.title = words::capital(&field.title);
    }
    fields.extend(means(row, &[(Quantity::R2, "First new output (R2)")]));
    fields
}

fn worst_run(run: WorstRun<'_>) -> Value {
    context! {
        case => shown_case(&run.row.case),
        strategy => run.row.label(),
        downtime => run.downtime.worst_text(),
        replay => run.replay.to_owned(),
    }
}

/// The costs beside bytes by cause, with their titles.
const COSTS: [(Quantity, &str); 6] = [
    (Quantity::BytesPpm, "All"),
    (Quantity::Saves, "Saves"),
    (Quantity::SavedBytes, "Bytes saved"),
    (Quantity::Cpu, "CPU time"),
    (Quantity::LagMean, "Mean latency"),
    (Quantity::LagP99, "P99 latency"),
];

fn costs(row: &Row, causes: &[&str]) -> Vec<Field> {
    let shares = causes.iter().map(|cause| Field::number(cause, cells::cause_percent(row, cause)));
    let retained = words::amount(row[Quantity::RetainedMax].max as f64);
    let retained = Field::number("Peak tuples retained", retained);
    shares.chain(means(row, &COSTS)).chain([retained]).collect()
}

/// A table that has these numbers beside the name of each row.
fn by_row(rows: &[Row], has_cases: bool, numbers: impl Fn(&Row) -> Vec<Field>) -> Table {
    let fields = |row: &Row| {
        let case = has_cases.then(|| Field::text("Case", shown_case(&row.case).to_owned()));
        let strategy = Field::new("Strategy", Role::Name, vec![row.label().into()]);
        case.into_iter().chain([strategy]).chain(numbers(row)).collect()
    };
    rows.iter().map(fields).collect()
}

/// Removes the columns after the recovery time, for a table of their own, if not all fit into one.
fn split_off_costs<'a>(columns: &mut Vec<(Quantity, &'a str)>) -> Option<Vec<(Quantity, &'a str)>> {
    if columns.len() <= NUMBERS_MAX {
        return None;
    }
    let last = columns.iter().position(|(quantity, _)| *quantity == Quantity::NormalAgain)?;
    Some(columns.split_off(last + 1))
}

/// The means of a row with their ranges. A range may wrap, but only between its two ends.
fn numbers(row: &Row, columns: &[(Quantity, &str)]) -> Vec<Field> {
    let mut fields = means_and_ranges(row, columns);
    for range in fields.iter_mut().flat_map(|field| &mut field.lines[1..]) {
        if let Some((best, worst)) = range.text.split_once(" to ") {
            let [best, worst] = [best, worst].map(|end| end.replace(' ', "\u{a0}"));
            range.text = format!("{best} to\u{a0}{worst}");
        }
    }
    fields
}

fn row(report: &Report, row: &Row, columns: &[(Quantity, &str)]) -> Value {
    context! {
        case => shown_case(&row.case),
        strategy => row.label(),
        badges => Serde(row.outcome().badges()),
        numbers => Serde(numbers(row, columns)),
        claim => cells::claim(report.verdict_of(row), row),
        notes => cells::notes(row),
    }
}

fn failure(report: &Report, record: &Record, nth: usize) -> Result<Value, RenderError> {
    let timeline = report.timeline(&record.run).filter(|_| nth < TOLD_MAX);
    let shown = timeline.map(|timeline| picture(&record.run, timeline)).transpose()?.flatten();
    let mut told = explain(record);
    if let Some(point) = words::crash_point(record) {
        let name = words::run_name(&RunIdentity { stratum: None, ..record.run.clone() });
        told.name = format!("{name}: {point}");
    }
    Ok(context! { told => Serde(told), record => Serde(record), shown })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    #[test]
    fn a_broken_run_of_a_sweep_is_titled_with_its_crash_point() {
        let mut record = sample::record("s", "c", "a", 1);
        record.status = Status::Broken;
        record.run.stratum = Some(41);
        record.faults.push(sample::crash(300, Some(400)));
        record.faults[0].point = Some("3rd send of b".to_owned());
        let page =
            |record: &Record| render(&Report::of(std::slice::from_ref(record), &[])).unwrap();
        assert!(page(&record).contains("seed 1: process-crash at the 3rd send of b</summary>"));
        record.replay += " --stratum 41";
        assert!(page(&record).contains("seed 1, stratum 41</summary>"));
    }

    #[test]
    fn everything_is_on_the_page_and_escaped() {
        let mut records = sample::three_strategies();
        records.iter_mut().for_each(|r| r.run.scenario = "<script>&co".to_owned());
        let cases = sample::three_strategies_cases();
        let report = sample::told(Report::of(&records, &cases));
        let page = render(&report).unwrap();
        assert_eq!(page, render(&report).unwrap());
        assert!(!page.contains("<script>"));
        assert!(page.contains("&lt;script&gt;&amp;co"));
        assert!(page.contains("observed a gap &lt;1 output&gt; &amp; no more"));
        assert!(page.contains("origin DTW, row 51"));
        assert!(page.contains("--case crash -s upstream-backup --seed 2"));
        // No row bears the scenario of the cases any more: they are named all the same.
        assert!(page.contains("crash-count: crash &#x2f; amnesia"), "{page}");
        assert!(page.contains("<dt>timing</dt><dd>heartbeat = &quot;100ms&quot;, misses = 2</dd>"));
        for outside in ["http:", "https:", "src=", "@import", "url("] {
            let found = page.replace("http://www.w3.org/2000/svg", "").contains(outside);
            assert!(!found, "{outside}");
        }
    }

    #[test]
    fn columns_that_do_not_fit_beside_the_outcome_get_a_second_table() {
        let mut records = sample::three_strategies();
        let page = |records: &[Record]| render(&Report::of(records, &[])).unwrap();
        assert!(!page(&records).contains("aria-label=\"Costs\""));
        for record in &mut records {
            record.setting.insert("input".to_owned(), vec!["scale = 10".to_owned()]);
            record.overhead.bytes_per_s = Some(1_000_000);
        }
        let page = page(&records);
        let (first, second) = page.split_once("aria-label=\"Costs\"").expect("a second table");
        assert!(!first.contains(">Storage per s<") && second.contains(">Storage per s<"));
    }

    #[test]
    fn cross_checked_runs_are_counted() {
        let mut records = sample::three_strategies();
        assert!(!render(&Report::of(&records, &[])).unwrap().contains("cross-checked"));
        records[4].run.world = aftermath_record::record::BOTH.to_owned();
        let page = render(&Report::of(&records, &[])).unwrap();
        assert_eq!(page.matches("1 of 9 runs was cross-checked on turmoil.").count(), 1);
    }

    #[test]
    fn expectations_stand_with_their_scenario() {
        let cases = sample::three_strategies_cases();
        let page = render(&Report::of(&sample::three_strategies(), &cases)).unwrap();
        assert!(page.contains("passive.r2 = 639.000 ms within 1% or 2 tuples"));
        assert!(!page.contains("Cases without runs"));
    }
}
