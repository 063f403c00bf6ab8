//! Helpers for tests that read or regenerate checked-in files.

use std::path::Path;

use snapbox::data::DataFormat;
use snapbox::{Data, assert_data_eq};

/// Returns the repository's root directory.
pub fn root() -> &'static Path {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    package
        .ancestors()
        .nth(2)
        .expect("this package is in tests/support")
}

/// Asserts that the file at `path`, relative to [`root`], equals `text`, printing a diff on
/// mismatch. Set `SNAPSHOTS=overwrite` to update the file instead.
#[track_caller]
pub fn assert_generated(path: &str, text: &str) {
    let committed = Data::read_from(&root().join(path), Some(DataFormat::Text));
    assert_data_eq!(text, committed.raw());
}

/// Returns whether the file name has the given extension, written without a dot (`csv`).
pub fn has_extension(name: &str, extension: &str) -> bool {
    Path::new(name)
        .extension()
        .is_some_and(|actual| actual == extension)
}
