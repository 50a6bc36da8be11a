//! The values of `templates/tradeoff.html`: the trade-off figure of a scenario on the page.
//!
//! The script draws nothing. The page has the figure for each pair of axes, wide and narrow, and a
//! card for each point; the script only chooses among them.

use crate::figures::tradeoff::{self, Drawing, Layout, scale};
use crate::sections::has_histories;
use crate::{paint, style};
use aftermath_record::files::RenderError;
use aftermath_record::measure::{Certainty, Extent, Measure, rounded_up, title};
use aftermath_record::quantity::Quantity;
use aftermath_record::summary::{Report, Row, by_scenario};
use aftermath_record::words::clean;
use aftermath_record::words::plural;
use aftermath_terminal::remarks;
use minijinja::context;
use minijinja::value::{Serde, Value};

/// The short names of the quantities that the reader can choose for each axis.
const CHOICES: [&[&str]; 2] =
    [&["recovery", "downtime"], &["network", "storage", "memory", "latency"]];
/// The same for an application.
const CHOICES_OF_APPLICATIONS: [&[&str]; 2] =
    [CHOICES[0], &["overhead.calls_per_input", "overhead.syncs_per_input", "network"]];
/// A report with more scenarios or rows has one pair of axes, which keeps its page small.
const SWITCHED_MAX: (usize, usize) = (6, 200);
/// A scenario with more rows has no cards.
const CARDS_MAX: usize = 500;

/// `None` if the rows have no figure.
pub(super) fn values(rows: &[Row], report: &Report) -> Result<Option<Value>, RenderError> {
    if has_histories(rows) && !tradeoff::suits_histories(rows, report.axes) {
        return Ok(None);
    }
    let is_small =
        by_scenario(&report.rows).len() <= SWITCHED_MAX.0 && report.rows.len() <= SWITCHED_MAX.1;
    let first = report.axes.quantities(rows);
    let is_application = rows.iter().any(|row| row.application().is_some());
    let offered = if is_application { CHOICES_OF_APPLICATIONS } else { CHOICES };
    let [xs, ys] = [0, 1].map(|axis| {
        let names = if is_small && rows.len() > 1 { offered[axis] } else { &[] };
        choices(rows, first[axis], names)
    });
    let carded = if rows.len() <= CARDS_MAX { rows } else { &[] };
    let mut views = Vec::new();
    for (x, y) in xs.iter().flat_map(|x| ys.iter().map(move |y| (*x, *y))) {
        let svg = |layout| picture(&tradeoff::draw(rows, [x, y], layout), carded);
        let wide = svg(Layout::WIDE)?;
        let narrow = svg(Layout::NARROW)?;
        views.push(context! { x => x.name(), y => y.name(), wide, narrow });
    }
    let options = |quantities: &[Quantity]| -> Vec<Value> {
        let option = |own: &Quantity| context! { name => own.name(), title => title(*own) };
        quantities.iter().map(option).collect()
    };
    Ok(Some(context! {
        leads => tradeoff::has_matrix(rows),
        reasons => remarks::costly_checkpoints(rows),
        views,
        xs => options(&xs),
        ys => options(&ys),
        cards => carded.iter().map(|row| card(row, &xs, &ys)).collect::<Vec<_>>(),
    }))
}

/// The quantity that an axis starts with, and those of these names that are above zero in some row.
fn choices(rows: &[Row], first: Quantity, names: &[&str]) -> Vec<Quantity> {
    let named = names.iter().filter_map(|name| Measure::named(name));
    let others = named.map(|measure| measure.quantity_in(rows)).filter(|quantity| {
        let mut extents = rows.iter().filter_map(|row| Extent::of(row, *quantity));
        *quantity != first && extents.any(|extent| extent.worst > 0.0)
    });
    [first].into_iter().chain(others).collect()
}

/// The SVG of a drawing, with a transparent disc that takes the focus over each point of these rows.
fn picture(drawing: &Drawing, rows: &[Row]) -> Result<Value, RenderError> {
    let svg = style::for_page(&paint::svg_in_page_font(&drawing.scene).map_err(RenderError)?);
    let spots = drawing.spots.iter().filter_map(|((x, y), at)| {
        let name = format!("{}, {}", rows.get(*at)?.label(), rows[*at].case);
        let name = clean(&name).replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
        Some(format!(
            "<circle class=\"spot\" cx=\"{x}\" cy=\"{y}\" r=\"12\" tabindex=\"0\" role=\"img\" \
             data-row=\"{at}\"><title>{name}</title></circle>\n"
        ))
    });
    let open = svg.trim_end().trim_end_matches("</svg>");
    Ok(Value::from_safe_string(format!("{open}{}</svg>", spots.collect::<String>())))
}

/// The setting and the numbers of a row, and the command for its worst run on each horizontal axis.
fn card(row: &Row, xs: &[Quantity], ys: &[Quantity]) -> Value {
    let quantities = xs.iter().chain(ys.iter().filter(|y| !xs.contains(y)));
    let quantities = quantities.chain([&Quantity::UntimedWork]);
    let numbers = quantities.filter_map(|quantity| Extent::of(row, *quantity)).map(|extent| {
        let text = |value: f64| {
            scale::with_unit(extent.quantity, value, rounded_up(extent.quantity, value))
        };
        let worst = scale::worst(extent);
        let best = text(extent.best);
        let spread = match extent.certainty {
            Certainty::Exact if best != worst => {
                Some(format!("mean {}, best {best}", text(extent.mean)))
            }
            Certainty::Partial => Some("only partly measured".to_owned()),
            _ => None,
        };
        context! { title => title(extent.quantity), worst, spread }
    });
    let replays = xs.iter().filter_map(|x| {
        let command = row.worst_replay(*x).filter(|command| !command.is_empty())?;
        Some(context! { x => x.name(), title => title(*x), command => command.to_owned() })
    });
    let harms = if row.history.is_none() { row.harms() } else { Vec::new() };
    context! {
        name => row.label(),
        case => row.case.clone(),
        observed => row.observed_words(),
        runs => plural(row.runs, "run"),
        harms => Serde(harms),
        numbers => numbers.collect::<Vec<_>>(),
        replays => replays.collect::<Vec<_>>(),
    }
}
