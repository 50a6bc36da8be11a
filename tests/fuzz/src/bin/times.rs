//! Fuzzes timestamps, numbers, durations, percentages, limits and formulas.

#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    aftermath_runner::fuzz::times(data);
});
