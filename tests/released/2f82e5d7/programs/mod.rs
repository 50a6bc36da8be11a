// A user's tests of what is new in the library of 2f82e5d7.

mod restores;

#[cfg(unix)]
mod members;
#[cfg(unix)]
mod vanish;

const FOLDER: &str = "tests/released/2f82e5d7/programs";
