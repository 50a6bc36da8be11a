//! Power loss for real servers. A server keeps its real folders. Each time that it syncs, the tracer
//! copies what the call makes durable to a store beside them. After a loss of power the folders are
//! rebuilt from that store, and from a part of the unsynced changes.
//!
//! The copies are read from the page cache, so writes through `mmap` need nothing special. The
//! tracer dies with the server, so at every instant the store holds a state that a disk could have.
//!
//! | file | contents |
//! |---|---|
//! | `names` | the folders with their entries, as a journal commit records them |
//! | `pages` | the differences between a file and its durable copy |
//! | `entries` | the differences between the folders and their durable entries |
//! | `durable` | the store |
//! | `device` | the syncs in flight, and what each adds to the store when it ends |
//! | `remains` | chooses how much of the unsynced changes survives |
//! | `rebuild` | the folders after a loss of power |
//! | `tears` | chooses which overwritten pages it keeps |
//! | `setbacks` | says what that has done to each file |
//! | `layer/` | the part of a node's disk that lies over the machine's files |
//! | `adoption` | makes durable what the machine or another host has put there |
//! | `damage` | corrupts or truncates a file |

mod adoption;
mod damage;
mod device;
mod durable;
mod entries;
mod layer;
mod names;
mod pages;
mod rebuild;
mod remains;
mod setbacks;
mod tears;
#[cfg(test)]
mod tests;

pub use damage::{corrupt, data_files, truncate};
pub use device::Device;
pub use durable::{Durable, Model};
pub use layer::Layer;
pub use rebuild::{Unsynced, lose_power};
pub use remains::Remains;
