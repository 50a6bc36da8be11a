//! Fuzzes the readers and the checkers of histories.

#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    aftermath_check::fuzz::histories(data);
});
