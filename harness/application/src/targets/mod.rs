//! Finds the places in a run of an application at which a fault is worth trying. The sweep in
//! `aftermath_runner::sweep::programs` and the steps of a fault choose among them.
//!
//! | question | file |
//! |---|---|
//! | Which inputs are about the same thing, and so can race? | [`inputs`] |
//! | Which steps come only after the inputs, and how does a load meet them? | [`late`] |
//! | At which instants does a recovery take longest? | [`instants`] |
//! | Would a longer input show a longer recovery? | [`growth`] |

pub mod growth;
pub mod inputs;
pub mod instants;
pub mod late;
