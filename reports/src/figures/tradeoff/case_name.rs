//! The name of a case of a matrix, such as `slow store, timing.interval=250ms`, taken apart.

pub(super) struct CaseName<'a> {
    /// The name of the `[[case]]`.
    pub family: &'a str,
    /// The keys of its matrix, with their values.
    pub settings: Vec<(&'a str, &'a str)>,
}

impl CaseName<'_> {
    pub fn of(case: &str) -> CaseName<'_> {
        // A value may have commas too, but no `key=` follows them outside brackets.
        let mut depth = 0_usize;
        let mut starts = Vec::new();
        for (at, c) in case.char_indices() {
            match c {
                '{' | '[' => depth += 1,
                '}' | ']' => depth = depth.saturating_sub(1),
                ',' if depth == 0 && starts_setting(&case[at..]) => starts.push(at),
                _ => {}
            }
        }
        starts.push(case.len());
        let settings = starts.windows(2).filter_map(|at| case[at[0] + 2..at[1]].split_once('='));
        CaseName { family: &case[..starts[0]], settings: settings.collect() }
    }
}

fn starts_setting(text: &str) -> bool {
    let key = text.strip_prefix(", ").and_then(|rest| rest.split_once('='));
    key.is_some_and(|(key, _)| !key.is_empty() && !key.contains([' ', ',']))
}

/// The size of a value such as `3`, `250ms` or `2GB`, for the order of the values of one key.
pub(super) fn magnitude(value: &str) -> Option<f64> {
    let end = value.find(|c: char| !c.is_ascii_digit() && !"._".contains(c)).unwrap_or(value.len());
    let factor = match value[end..].trim() {
        "ns" => 1e-9,
        "us" | "µs" => 1e-6,
        "ms" => 1e-3,
        "%" => 1e-2,
        "m" | "min" => 60.0,
        "h" => 3600.0,
        "kB" | "KB" | "KiB" => 1e3,
        "MB" | "MiB" => 1e6,
        "GB" | "GiB" => 1e9,
        "TB" | "TiB" => 1e12,
        _ => 1.0,
    };
    Some(value[..end].replace('_', "").parse::<f64>().ok()? * factor)
}
