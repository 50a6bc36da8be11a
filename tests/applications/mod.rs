//! Applications: scenarios with inputs and outputs, which are judged by their reference runs.

#[cfg(all(
    feature = "real",
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
mod processes;
