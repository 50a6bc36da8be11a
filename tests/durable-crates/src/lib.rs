//! Public storage crates, unchanged, as hosts of a set workload.

pub mod stores;
#[cfg(test)]
mod tests;
