//! Compares a run with its reference runs, and looks for the one that explains its differences.
//!
//! A client that got no answer sends its input again, so the right rows depend on how often each input
//! has taken effect. One reference run, with one number of copies for each input, must explain all
//! outputs together.
//!
//! | question | file |
//! |---|---|
//! | Which runs are compared, and what is the result for one output? | `comparison` |
//! | Which inputs may have taken effect, and how often? | `copies` |
//! | Does one run without faults explain all outputs? | `explanation` |
//! | Does anything but the fault explain a difference? | `excuses` |
//! | Do the rows come in the right order, and in the right files? | `row_order` and `row_files` |
//! | Does another order of the inputs still give the stated rows? | `stated_order` |
//! | Do the replies to the inputs fit the same run without faults? | `replies` |
//! | Did each flow of requests come to its end? | `flows` |
//! | Which rows belong to work that the program has given up? | `given_up` |
//! | Which lost row has become which unexpected one? | `changed_rows` |
//! | What counts in an output whose guarantee is unknown? | `discovered` |

mod changed_rows;
pub mod comparison;
pub mod copies;
pub mod discovered;
pub mod excuses;
pub mod explanation;
pub mod flows;
pub mod given_up;
pub mod replies;
pub mod row_files;
pub mod row_order;
pub mod stated_order;
