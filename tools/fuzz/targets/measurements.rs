//! Fuzzes the measurement parsers for all formats and checks that `calibrate`'s scenario fragment
//! is valid TOML.

#![no_main]

use edgelag_measure::{LocationAliases, MeasurementFile, ReadPurpose, fragment, observations};

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    if let Ok(file) = MeasurementFile::read("FRA.log", input, ReadPurpose::Validation) {
        let _ = observations(vec![file], &LocationAliases::default());
    }

    let file = MeasurementFile::read("FRA.log", input, ReadPurpose::Calibration);
    let Ok(fragment) = file.and_then(|file| fragment(vec![file], &LocationAliases::default()))
    else {
        return;
    };
    let text = fragment.text;
    if let Err(error) = text.parse::<toml::Table>() {
        panic!("the fragment is not TOML: {error}\n{text}");
    }
});
