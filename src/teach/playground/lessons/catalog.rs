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
    "01-how-eventual",
    "02-one-more-reply",
    "03-how-sure",
    "04-strict-quorum",
    "05-what-a-ttl-costs",
    "06-deleted-file",
    "07-do-tiers-add",
    "08-my-own-write",
    "09-vanishing-likes",
    "10-two-primaries",
    "11-partition",
    "12-majority",
    "13-lost-in-a-failover",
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
