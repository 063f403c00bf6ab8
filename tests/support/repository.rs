//! Files of the repository that tests read or generate.

use std::path::Path;

use snapbox::data::DataFormat;
use snapbox::{Data, assert_data_eq};

/// The top folder of the repository.
pub fn root() -> &'static Path {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    package
        .ancestors()
        .nth(2)
        .expect("this package is in tests/support")
}

/// Asserts that a file below [`root`] has exactly this text, and shows the difference if not.
/// With `SNAPSHOTS=overwrite`, writes the file instead.
#[track_caller]
pub fn assert_generated(path: &str, text: &str) {
    let committed = Data::read_from(&root().join(path), Some(DataFormat::Text));
    assert_data_eq!(text, committed.raw());
}

/// Whether the name of a file has this extension, such as `csv`.
pub fn has_extension(name: &str, extension: &str) -> bool {
    Path::new(name)
        .extension()
        .is_some_and(|actual| actual == extension)
}
