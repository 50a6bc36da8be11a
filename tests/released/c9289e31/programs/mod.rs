// The Rust examples of the manual and of the templates. Only their imports and paths are adapted.

mod mirror;
mod operator;
mod strategy;

#[path = "resend-all/forgetful.rs"]
pub mod forgetful;
#[path = "resend-all/loss.rs"]
mod loss;
#[path = "resend-all/main.rs"]
mod mine;
#[path = "resend-all/lib.rs"]
pub mod resend_all;

#[cfg(unix)]
pub mod checker;
#[cfg(unix)]
#[path = "service/lib.rs"]
mod service;

#[cfg(target_os = "linux")]
mod exploration;
#[cfg(target_os = "linux")]
mod first_test;
#[cfg(target_os = "linux")]
mod history;
#[cfg(target_os = "linux")]
mod shutdown;
#[cfg(target_os = "linux")]
pub mod variants;
