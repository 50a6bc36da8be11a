//! One known bug a file, with its source.

mod atomic_write_file;
mod fjall;
mod raft_log;
mod redb;
mod redis;
mod rkv;
mod rumqttc;
mod surrealkv;
