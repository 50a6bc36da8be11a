//! What `aftermath compare` finds about a single output.

/// An output that did not come as expected: a line of `compare.csv`.
pub struct Difference {
    /// The name of a checker, or `reordered`.
    pub what: &'static str,
    pub id: String,
    pub expected: String,
    pub observed: String,
    /// The observed file, or the expected one for a lost output.
    pub file: String,
    /// Where it is in that file; of a duplicate the lines of all copies.
    pub line: String,
}
