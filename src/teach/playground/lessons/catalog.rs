//! The catalog of lessons compiled into the binary.

use std::sync::OnceLock;

use super::lesson::Lesson;
use crate::playground::error::RequestError;

/// A lesson's embedded source files.
struct LessonFiles {
    directory: &'static str,
    lesson: &'static str,
    scenario: &'static str,
}

impl LessonFiles {
    fn parse(&self) -> Lesson {
        let lesson: Lesson = toml::from_str(self.lesson).expect("a test parses all lessons");
        Lesson {
            name: self.directory,
            scenario: strip_header_comment(self.scenario),
            ..lesson
        }
    }
}

/// Defines `LESSON_FILES` by embedding the listed subdirectories of `src/teach/lessons`.
macro_rules! lessons {
    ($($name:literal,)*) => {
        const LESSON_FILES: &[LessonFiles] = &[
            $(LessonFiles {
                directory: $name,
                lesson: include_str!(concat!("../../lessons/", $name, "/lesson.toml")),
                scenario: include_str!(
                    concat!("../../lessons/", $name, "/scenario.toml")
                ),
            },)*
        ];
    };
}

lessons! {
    "01-what-a-ttl-costs",
    "02-my-own-write",
    "03-do-tiers-add",
    "04-deleted-file",
    "05-how-eventual",
    "06-one-more-reply",
    "07-strict-quorum",
    "08-vanishing-likes",
    "09-two-primaries",
    "10-partition",
    "11-majority",
    "12-lost-in-a-failover",
    "13-how-sure",
}

/// Returns all lessons in course order.
pub fn lessons() -> &'static [Lesson] {
    static LESSONS: OnceLock<Vec<Lesson>> = OnceLock::new();
    LESSONS.get_or_init(|| LESSON_FILES.iter().map(LessonFiles::parse).collect())
}

/// Looks up a lesson by its directory name.
///
/// # Errors
/// Fails if no lesson has that name.
pub(super) fn find_lesson(name: &str) -> Result<&'static Lesson, RequestError> {
    let lesson = lessons().iter().find(|lesson| lesson.name == name);
    lesson.ok_or_else(|| RequestError::UnknownLesson {
        name: name.to_owned(),
    })
}

fn strip_header_comment(text: &str) -> &str {
    let mut rest = text;
    while rest.starts_with('#') {
        rest = rest.split_once('\n').map_or("", |(_, after)| after);
    }
    rest
}
