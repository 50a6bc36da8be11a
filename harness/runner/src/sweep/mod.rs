//! Sweeps that make every run from its start: of a [`service`], and of real [`programs`]. The runs of a
//! strategy are forked instead, in `aftermath_streams::sweep`.

pub mod programs;
pub mod service;
