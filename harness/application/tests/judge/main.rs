//! The judge of applications, on models of programs. No test here starts a process.

mod cases;
mod generated_values;
mod given_up;
mod model;
mod outputs;
mod stated_rows;
mod together;
