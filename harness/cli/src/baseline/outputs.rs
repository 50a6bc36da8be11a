//! The names under which a baseline holds each output of an application, such as
//! `outputs.payments.lost`.
//!
//! The sums over the outputs are not enough for a check, because they stay the same if one output
//! improves by as much as another gets worse.

use aftermath_record::quantity::Quantity;

const PREFIX: &str = "outputs.";

/// The name of one value of an output.
pub fn name(output: &str, value: &str) -> String {
    format!("{PREFIX}{output}.{value}")
}

/// The output and the value that a name stands for; `None` if it is not of an output. Both may have
/// dots, so the known end of the name divides it.
pub fn split(name: &str) -> Option<(&str, &str)> {
    let rest = name.strip_prefix(PREFIX)?;
    let mut values =
        Quantity::OF_OUTPUTS.map(Quantity::name).into_iter().chain(["claimed", "observed"]);
    values.find_map(|value| Some((rest.strip_suffix(value)?.strip_suffix('.')?, value)))
}

/// A name without its output: `lost` for `outputs.payments.lost`. Any other name stays.
pub fn without_output(name: &str) -> &str {
    split(name).map_or(name, |(_, value)| value)
}
