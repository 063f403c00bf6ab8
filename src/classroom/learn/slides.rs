//! Writes the lessons as slides.

use std::ops::RangeInclusive;
use std::path::Path;

use serde_json::{Value, json};

use super::answers::write;
use edgelag_api::{self as api, Options};
use edgelag_command::failure::CliError;
use edgelag_command::output::{display_path, pluralize, print};
use edgelag_command::progress::Progress;
use edgelag_report::{lesson_figures, lesson_slides};
use edgelag_scenario::{Lesson, lessons};

/// Runs the lessons and writes one page for each.
pub(super) fn write_all(folder: &Path, numbers: RangeInclusive<usize>) -> Result<(), CliError> {
    let count = numbers.clone().count();
    let progress = Progress::new(count as u64, false, false);
    for number in numbers {
        let lesson = &lessons()[number - 1];
        let results =
            api::run(lesson.scenario, &Options::new().name(lesson.name)).map_err(CliError::user)?;
        let figures = lesson_figures(lesson, results.summary(), results.theory());
        let chart = lesson
            .chart
            .as_ref()
            .and_then(|name| str::from_utf8(results.file(name)?).ok());
        let page = lesson_slides(
            number,
            lesson,
            &figures,
            [chart, diagram(lesson).as_deref()],
        );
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

/// The space-time diagram of the lesson's read, as the playground shows it; `None` if the read is
/// not stale.
fn diagram(lesson: &Lesson) -> Option<String> {
    let ask = |kind: &str, mut request: Value| {
        (request["request"], request["name"], request["text"]) =
            (json!(kind), json!(lesson.name), json!(lesson.scenario));
        serde_json::from_slice::<Value>(&edgelag_playground::answer(
            request.to_string().as_bytes(),
            || true,
        ))
        .ok()
    };
    // A recording names the case, the trial and the key of its reads.
    let mut world = ask("record", json!({}))?;
    let read = world["operations"][world["featured"].as_u64()? as usize].clone();
    world["location"] = world["locations"][read["location"].as_u64()? as usize]["name"].take();
    world["begun_ns"] = read["begun_ns"].clone();
    Some(ask("explain", world)?["svg"].as_str()?.to_owned())
}
