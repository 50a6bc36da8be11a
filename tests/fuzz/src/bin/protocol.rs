//! Fuzzes the protocols of clients and consumers.

#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    aftermath_real::fuzz::protocol(data);
});
