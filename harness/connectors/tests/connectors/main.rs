//! The tests of all connectors, as one program so that they are linked once. Those in a module `wide`
//! start an installed server, and are ignored by default.
#![cfg(target_os = "linux")]

mod brokers;
mod commands;
mod files;
mod flows;
mod http;
mod http_hosts;
mod limits;
mod logins;
mod old_redis;
mod packed;
mod smtp;
mod sqlite;
mod stand_in;
mod support;
mod wide;
