//! The manual and its pictures agree with the program.

mod capabilities;
mod cli_page;
mod documents;
pub mod examples;
mod pictures;
