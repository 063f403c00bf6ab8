//! Snapshot testing for messages and command output.
//!
//! Keep short snapshots inline with `str![…]`, and load long ones from a file with [`stored`]. To
//! add one, write `str![""]`, run the test with `SNAPSHOTS=overwrite`, and review the result.
//!
//! Snapshots detect changes but don't prove correctness. Use explicit assertions for closed-form or
//! hand-computed values and for statistical claims.

use std::fmt::Display;
use std::path::PathBuf;

use snapbox::data::DataFormat;
use snapbox::{Data, IntoData, assert_data_eq};

/// Loads `tests/it/snapshots/NAME.txt` from the crate under test. The relative path works because
/// Cargo runs tests from the crate's directory.
pub fn stored(name: &str) -> Data {
    let path = PathBuf::from(format!("tests/it/snapshots/{name}.txt"));
    Data::read_from(&path, Some(DataFormat::Text))
}

/// Asserts that `text` matches the snapshot exactly, after redacting the version number.
#[track_caller]
pub fn assert_text(text: impl AsRef<str>, expected: impl IntoData) {
    // `raw` disables wildcards as well as backslash and newline normalization.
    assert_data_eq!(redact_version(text.as_ref()), expected.raw());
}

/// Compares like [`assert_text`], but treats `[..]` in the snapshot as a wildcard within a line.
/// Use it for machine-dependent values such as timings and memory usage.
#[track_caller]
pub fn assert_text_like(text: impl AsRef<str>, expected: impl IntoData) {
    assert_data_eq!(redact_version(text.as_ref()), expected);
}

/// Replaces the edgelag version with a placeholder so that releases don't invalidate snapshots.
fn redact_version(text: &str) -> String {
    let version = env!("CARGO_PKG_VERSION");
    text.replace(&format!("edgelag {version}"), "edgelag [VERSION]")
        .replace(&format!("this is {version}"), "this is [VERSION]")
}

/// Collects output from multiple test cases into one snapshot, with a heading per case.
#[derive(Debug, Default)]
pub struct Transcript {
    text: String,
}

impl Transcript {
    /// Appends `text` under `heading`, which is usually the test input. Newlines in the heading are
    /// escaped as `\n`.
    pub fn add(&mut self, heading: impl Display, text: impl AsRef<str>) {
        if !self.text.is_empty() {
            self.text.push('\n');
        }

        let mut line = String::from("=== ");
        for character in heading.to_string().trim().chars() {
            if character.is_control() {
                line.extend(character.escape_default());
            } else {
                line.push(character);
            }
        }
        self.text.push_str(line.trim_end());
        self.text.push('\n');

        self.text.push_str(text.as_ref());
        if !self.text.ends_with('\n') {
            self.text.push('\n');
        }
    }

    /// Asserts that the transcript matches the snapshot exactly.
    #[track_caller]
    pub fn assert_eq(self, expected: impl IntoData) {
        assert_text(self.text, expected);
    }

    /// Compares like [`Transcript::assert_eq`], but allows the same wildcards as
    /// [`assert_text_like`].
    #[track_caller]
    pub fn assert_like(self, expected: impl IntoData) {
        assert_text_like(self.text, expected);
    }
}
