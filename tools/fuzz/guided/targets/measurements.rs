//! Measurements in any format, up to the part of a scenario that `calibrate` writes.

#![no_main]

use edgelag_measurements::{Places, fragment, read};

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let Ok(measured) = read(input, "FRA.log") else {
        return;
    };

    let text = fragment(&[("FRA.log".to_owned(), measured)], &Places::default());
    if let Err(error) = text.parse::<toml::Table>() {
        panic!("the fragment is not TOML: {error}\n{text}");
    }
});
