//! A history of operations, as `history verify` and `validate` read and judge it.

#![no_main]

use edgelag_measurements::{History, verify, visibility};

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let Ok(history) = History::read(input) else {
        return;
    };
    verify(&history);
    let _ = visibility(&history);
});
