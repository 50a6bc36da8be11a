//! The name of a case of a matrix, such as `slow store, timing.interval=250ms`, taken apart.

pub struct MatrixCase<'a> {
    /// The name of the `[[case]]`.
    pub family: &'a str,
    /// The keys of its matrix, with their values.
    pub settings: Vec<(&'a str, &'a str)>,
}

impl MatrixCase<'_> {
    pub fn of(case: &str) -> MatrixCase<'_> {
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
        MatrixCase { family: &case[..starts[0]], settings: settings.collect() }
    }
}

fn starts_setting(text: &str) -> bool {
    let key = text.strip_prefix(", ").and_then(|rest| rest.split_once('='));
    key.is_some_and(|(key, _)| !key.is_empty() && !key.contains([' ', ',']))
}
