//! Arguments of `edgelag learn`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueHint};

#[derive(Debug, ClapArgs)]
pub struct LearnArgs {
    /// Number of the lesson
    #[arg(value_name = "LESSON")]
    pub(crate) lesson: Option<usize>,
    /// Print the teacher's key: the right answers, common mistakes and hints for the discussion
    #[arg(long)]
    pub(crate) key: bool,
    /// Compare the answers of a class: a folder with a copy of each student's `learn/answers.toml`,
    /// named after the student
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath, conflicts_with_all = ["key", "lesson"])]
    pub(crate) class: Option<PathBuf>,
    /// Write one HTML file with slides for each lesson
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath, conflicts_with_all = ["key", "class"])]
    pub(crate) slides: Option<PathBuf>,
}

impl LearnArgs {
    /// The end of the help text.
    pub const EXAMPLES: &str = "\
Examples:
  edgelag learn                         list the lessons and your progress
  edgelag learn 5                       start lesson 5
  edgelag learn --slides slides         write the lessons as slides for a projector
  edgelag learn --class handed-in       compare the answers of a class, one file for each student";
}
