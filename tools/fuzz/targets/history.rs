//! Fuzzes the operation history parser and visibility analysis behind `validate`.

#![no_main]

use edgelag_measure::{MeasuredHistory, visibility};

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let Ok(history) = MeasuredHistory::read(input) else {
        return;
    };
    let _ = visibility(&history);
});
