//! Servers and clients on the simulated TCP. The same programs run on the facade and, through
//! simulated system calls, on `tokio::net`.

#![expect(clippy::duplicate_mod, reason = "each program runs on both kinds of sockets")]

#[path = "."]
mod facade {
    use aftermath_service::net;
    const IS_SIMULATED: bool = true;

    mod faults;
    mod linux;
    mod names;
    mod pair;
}

#[path = "."]
mod unmodified {
    use tokio::net;
    const IS_SIMULATED: bool = aftermath_interpose::REPLACES;

    #[cfg(target_os = "linux")]
    mod calls;
    mod faults;
    mod linux;
    #[cfg(target_os = "linux")]
    mod options;
    mod pair;
    #[cfg(target_os = "linux")]
    mod probes;
    #[cfg(target_os = "linux")]
    mod raw;
    #[cfg(target_os = "linux")]
    mod unsupported;
}
