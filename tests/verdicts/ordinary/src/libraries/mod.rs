//! Common crates run as they are, and a service that needs a real server is told so.

mod datagrams;
mod real_servers;
mod runtimes;
