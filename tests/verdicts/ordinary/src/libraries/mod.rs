//! Services and tests that use common crates in their usual way.
