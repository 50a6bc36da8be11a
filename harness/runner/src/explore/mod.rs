//! Many runs of subjects: a [`campaign`] of every case and seed, or a [`fault_search`] for a
//! schedule that breaks a service.
//!
//! Faults are also chosen by [`cluster_search`] for a cluster, by [`crash_points`] for the sweep of a
//! service, by `application_steps` for a stepped fault, and by [`harder_faults`] for `pick`.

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
