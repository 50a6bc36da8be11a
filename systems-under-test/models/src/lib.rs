//! Models of high-availability systems: small tokio services that use only the public API of
//! aftermath. They reproduce a protocol, and their numbers are not those of the real product.
//! `scenarios/ha` runs them.

#![cfg(target_os = "linux")]

pub mod wire;

use aftermath_sim::Registry;

/// Adds all models to a registry. Call it at the start of `main`, as [`aftermath_sim::service`].
pub fn with_models(registry: Registry) -> Registry {
    registry
}
