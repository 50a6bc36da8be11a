//! Loops that wait for the clock, threads that hang, and races between locks.

mod clocks;
mod hangs;
mod races;
