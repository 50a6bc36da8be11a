//! The names in a trade-off figure: strategies, settings, and the curves that connect the values of
//! a matrix.

use aftermath_record::row::Row;
use aftermath_record::words::distinct;

/// Cases get numbers if the name of one has more characters.
const LABEL_MAX: usize = 24;

pub(super) struct Names {
    /// One for each series of markers.
    pub series: Vec<String>,
    /// The setting whose values label the points, if all matrices vary only this one.
    pub varied: Option<String>,
    /// The names of the cases, if points are labelled with their numbers.
    pub numbered: Vec<String>,
    has_cases: bool,
    /// The strategies do not tell the rows apart, so the cases are the series.
    by_case: bool,
}

/// The name of a case of a matrix, such as `interval, timing.interval=250ms`, taken apart at its
/// last numeric value.
struct Coordinate<'a> {
    /// The parts of the name that stay the same along a curve.
    rest: Vec<&'a str>,
    key: &'a str,
    value: &'a str,
}

impl Coordinate<'_> {
    fn of(case: &str) -> Option<Coordinate<'_>> {
        let mut rest: Vec<&str> = case.split(", ").collect();
        let (at, (key, value)) = rest.iter().enumerate().rev().find_map(|(at, part)| {
            let (key, value) = part.split_once('=')?;
            value.starts_with(|c: char| c.is_ascii_digit()).then_some((at, (key, value)))
        })?;
        rest[at] = key;
        Some(Coordinate { rest, key, value })
    }
}

impl Names {
    pub fn of(rows: &[Row]) -> Names {
        let cases = distinct(rows.iter().map(|row| row.case.clone()));
        let strategies = distinct(rows.iter().map(strategy));
        let coordinates: Vec<_> = cases.iter().filter_map(|case| Coordinate::of(case)).collect();
        let is_one_matrix = coordinates.windows(2).all(|pair| pair[0].rest == pair[1].rest);
        let varied = coordinates
            .first()
            .filter(|_| is_one_matrix)
            .map(|coordinate| coordinate.key.to_owned());
        let has_cases = cases.len() > 1;
        // A cluster has the kind of its workload in the place of a strategy.
        let is_cluster = rows.iter().all(|row| row.is_real() && row.history.is_some());
        let by_case = has_cases && (strategies.len() == 1 || is_cluster) && coordinates.is_empty();
        let series = if by_case { cases.clone() } else { strategies };
        let mut names = Names { series, varied, numbered: Vec::new(), has_cases, by_case };
        if !by_case && rows.iter().any(|row| names.label(row).chars().count() > LABEL_MAX) {
            names.numbered = if has_cases { cases } else { Vec::new() };
        }
        names
    }

    /// The index of the row's series.
    pub fn series_of(&self, row: &Row) -> usize {
        let name = if self.by_case { row.case.clone() } else { strategy(row) };
        self.series.iter().position(|series| *series == name).unwrap_or(0)
    }

    /// Whether [`Names::label`] is the name of the row's series.
    pub fn labels_series(&self) -> bool {
        self.by_case || !self.has_cases
    }

    /// The text beside the row's point.
    pub fn label(&self, row: &Row) -> String {
        if !self.has_cases {
            return strategy(row);
        }
        if let Some(at) = self.numbered.iter().position(|case| *case == row.case) {
            return format!("#{}", at + 1);
        }
        let coordinate = Coordinate::of(&row.case).filter(|_| self.varied.is_some());
        coordinate.map_or_else(|| row.case.clone(), |coordinate| coordinate.value.to_owned())
    }

    /// The strategy and the setting of a row.
    pub fn full(&self, row: &Row) -> String {
        match Coordinate::of(&row.case).filter(|_| self.varied.is_some()) {
            Some(own) => format!("{}, {} = {}", row.label(), own.key, own.value),
            None if self.by_case => row.case.clone(),
            None if self.has_cases => format!("{}, {}", row.label(), row.case),
            None => row.label(),
        }
    }

    /// A key that the rows of one curve share; `None` if the row's case is of no matrix.
    pub fn curve<'a>(&self, row: &'a Row) -> Option<(usize, Vec<&'a str>)> {
        Some((self.series_of(row), Coordinate::of(&row.case)?.rest))
    }
}

/// The strategy without its options, which a matrix may vary along a curve.
fn strategy(row: &Row) -> String {
    match &row.planted {
        Some(bug) => format!("{} (planted bug: {bug})", row.strategy),
        None => row.strategy.clone(),
    }
}
