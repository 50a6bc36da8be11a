//! The line in which a benchmark reports a figure. `.ci/figures.py` reads it, and explains the
//! choice of margins.

/// Prints a figure for which less is better. It counts as clearly worse if it exceeds its stored
/// value by more than the margin.
pub fn print_figure(name: &str, value: f64, aim: f64, margin_percent: u32) {
    println!("figure: {name} = {value:.3}; aim <= {aim}; margin {margin_percent}%");
}
