//! Deterministic runs. The usual controller runs under a simulator, which answers the system calls
//! of the controller and of all hosts in virtual time.
//!
//! The controller's own calls take virtual time and count for the hash of a run. So a change that
//! adds, removes or reorders a reading of the clock, a thread or a message in the controller changes
//! what a seed replays.
//!
//! | module | contents |
//! |---|---|
//! | `simulator` | starts the controller, and takes the place of the switch and the tracers |
//! | `no_simulator` | stands in for it on platforms other than x86_64 and aarch64 with glibc |
//! | `points/` | names what the nodes do, and finds the point that a fault waits for |
//! | `delays` | finds the call or the message that a stall or a delay hits |
//! | `footprint` | lists the variables and files that a run uses, for an archive or a sweep |
//! | `machine_sockets` | finds the sockets of the machine to which programs have tried to connect |
//! | `inspection` | asks the programs for their stacks, in a run that is made only for that |
//! | `usage` | says whose CPU time is measured or charged |
//! | `orders` | what the controller and the agents ask of the simulator |

#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
mod delays;
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
mod footprint;
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
mod inspection;
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
mod machine_sockets;
pub mod orders;
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
mod points;
#[cfg_attr(
    not(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu")),
    path = "no_simulator.rs"
)]
pub mod simulator;
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
mod usage;
