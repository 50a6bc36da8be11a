//! Selects the empty crate where the variable `AFTERMATH_NO_STILL` is set. A flag of the compiler
//! would do the same and build every dependency anew.

fn main() {
    println!("cargo::rerun-if-env-changed=AFTERMATH_NO_STILL");
    println!("cargo::rustc-check-cfg=cfg(aftermath_no_still)");
    if std::env::var_os("AFTERMATH_NO_STILL").is_some() {
        println!("cargo::rustc-cfg=aftermath_no_still");
    }
}
