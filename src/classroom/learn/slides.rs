//! Writes the lessons as slides.

use std::ops::RangeInclusive;
use std::path::Path;

use super::answers::write;
use super::walk::run;
use edgelag_command::failure::CliError;
use edgelag_command::output::{display_path, pluralize, print};
use edgelag_command::progress::Progress;
use edgelag_report::lesson_slides;
use edgelag_scenario::lessons;

/// Runs the lessons and writes one page for each.
pub(super) fn write_all(folder: &Path, numbers: RangeInclusive<usize>) -> Result<(), CliError> {
    let count = numbers.clone().count();
    let progress = Progress::new(count as u64, false, false);
    for number in numbers {
        let lesson = &lessons()[number - 1];
        let page = lesson_slides(number, lesson, &run(lesson, edgelag_api::Options::new())?);
        write(folder, &format!("{}.html", lesson.name), &page)?;
        progress.add(1.0);
    }
    progress.finish();
    print(&format!(
        "{} written to {}. Open them in a browser; the arrow keys turn the slides.\n",
        pluralize(count, "file"),
        display_path(folder)
    ))
}
