//! Rules for the source text and the dependencies.

mod dependencies;
mod profiles;
mod tidy;
