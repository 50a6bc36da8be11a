//! Models of high-availability systems: small tokio services that use only the public API of
//! aftermath. They reproduce a protocol, and their numbers are not those of the real product.
//! `scenarios/ha` runs them.

#![cfg(target_os = "linux")]

pub mod artemis;
pub mod opc_ua;
pub mod seamless;
pub mod tikv;
mod wire;

use aftermath_sim::Registry;

/// Adds all models to a registry. Call it at the start of `main`, as [`aftermath_sim::service`].
pub fn with_models(registry: Registry) -> Registry {
    let models = [artemis::service(), opc_ua::service(), seamless::service(), tikv::service()];
    models.into_iter().fold(registry, Registry::with_service)
}
