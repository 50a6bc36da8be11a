//! Operators and strategies as users write them, with the methods that the manual names and none of
//! its examples uses.

mod committing;
mod operators;

const FOLDER: &str = "tests/strategies/own";
