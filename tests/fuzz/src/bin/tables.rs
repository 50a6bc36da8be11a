//! Fuzzes the reader of data files: CSV, psql, JSON Lines, encodings, and the spelling of values.

#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    aftermath_tables::fuzz::tables(data);
});
