//! Ctrl-C and SIGTERM. After the first one no run is started, and the finished runs are written.
//! The second one ends the program at once. SIGHUP is not handled, for `nohup`.

use super::exit::Exit;
use super::output::complain;
use aftermath_runner::explore::interrupt::INTERRUPTED;
use std::sync::atomic::{AtomicBool, Ordering};

/// Returns a flag that Ctrl-C sets from now on.
pub fn listen() -> &'static AtomicBool {
    // If the handler cannot be set, Ctrl-C ends the program at once.
    let _ = ctrlc::set_handler(|| {
        if INTERRUPTED.swap(true, Ordering::Relaxed) {
            std::process::exit(Exit::Interrupted.code());
        }
        complain("\ninterrupted: no new runs will start; press Ctrl-C again to quit immediately\n");
    });
    #[cfg(unix)]
    {
        use signal_hook::consts::SIGTERM;
        use signal_hook::flag::{register, register_conditional_shutdown};
        let _ =
            register_conditional_shutdown(SIGTERM, Exit::Interrupted.code(), INTERRUPTED.clone());
        let _ = register(SIGTERM, INTERRUPTED.clone());
    }
    &INTERRUPTED
}
