//! Compares whole messages and outputs with snapshots, and shows the difference.
//!
//! A short snapshot stands in its test as `str![…]`, a long one in a file that [`stored`] names.
//! For a new one, write `str![""]`, run the test with `SNAPSHOTS=overwrite`, and read the result.
//!
//! A snapshot shows that a text has changed, not that it is right. Values that are known from a
//! formula or by hand, and claims about random results, have assertions of their own.

use std::fmt::Display;
use std::path::PathBuf;

use snapbox::data::DataFormat;
use snapbox::{Data, IntoData, assert_data_eq};

/// The snapshot in the file `tests/it/snapshots/NAME.txt` of the crate under test. Cargo runs
/// tests in the folder of their crate.
pub fn stored(name: &str) -> Data {
    let path = PathBuf::from(format!("tests/it/snapshots/{name}.txt"));
    Data::read_from(&path, Some(DataFormat::Text))
}

/// Asserts that a text is exactly the snapshot, but for what `redacted` replaces.
#[track_caller]
pub fn assert_text(text: impl AsRef<str>, expected: impl IntoData) {
    // `raw` turns off wildcards, and leaves backslashes and line ends as they are.
    assert_data_eq!(redact_version(text.as_ref()), expected.raw());
}

/// As [`assert_text`], but `[..]` in the snapshot matches any part of a line. For times, sizes of
/// memory and other numbers that depend on the machine.
#[track_caller]
pub fn assert_text_like(text: impl AsRef<str>, expected: impl IntoData) {
    assert_data_eq!(redact_version(text.as_ref()), expected);
}

/// Replaces the version of the program, so that a release changes no snapshot.
fn redact_version(text: &str) -> String {
    let version = env!("CARGO_PKG_VERSION");
    text.replace(&format!("edgelag {version}"), "edgelag [VERSION]")
        .replace(&format!("this is {version}"), "this is [VERSION]")
}

/// The texts of many cases, each below a heading, for a single snapshot.
#[derive(Debug, Default)]
pub struct Transcript {
    text: String,
}

impl Transcript {
    /// Adds a case. The heading is usually its input; line breaks in it are shown as `\n`.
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

    /// Asserts that all cases together are exactly the snapshot.
    #[track_caller]
    pub fn assert_eq(self, expected: impl IntoData) {
        assert_text(self.text, expected);
    }

    /// As [`Transcript::assert_eq`], with the wildcards of [`assert_text_like`].
    #[track_caller]
    pub fn assert_like(self, expected: impl IntoData) {
        assert_text_like(self.text, expected);
    }
}
