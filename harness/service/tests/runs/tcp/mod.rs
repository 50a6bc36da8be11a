//! Servers and clients on the simulated TCP. The same programs run on the facade and, through
//! simulated system calls, on `tokio::net`.

#![cfg_attr(
    target_os = "linux",
    expect(clippy::duplicate_mod, reason = "each program runs on both kinds of sockets")
)]

#[path = "."]
mod facade {
    use aftermath_service::net;
    const IS_SIMULATED: bool = true;

    mod faults;
    mod linux;
    mod names;
    mod pair;
}

#[cfg(target_os = "linux")]
#[path = "."]
mod unmodified {
    use tokio::net;
    const IS_SIMULATED: bool = aftermath_interpose::REPLACES;

    mod calls;
    // The facade shares this file and runs it in every build, so its tests cannot be ignored here.
    #[cfg(interposed)]
    mod faults;
    mod linux;
    mod options;
    mod pair;
    mod probes;
    mod raw;
    mod unsupported;
}
