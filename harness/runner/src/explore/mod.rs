//! Many runs of subjects: a [`campaign`] of every case and seed, or a [`fault_search`] for a
//! schedule that breaks a service.

#[cfg(feature = "applications")]
pub mod application_steps;
pub mod campaign;
pub mod choice;
pub mod cluster_search;
pub mod crash_points;
pub mod fault_search;
pub mod harder_faults;
pub mod interrupt;
pub mod real_runs;
pub mod timelines;
