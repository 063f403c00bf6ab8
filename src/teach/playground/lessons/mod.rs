//! Interactive lessons, in which students predict a result, get feedback, and then try their own
//! settings.

mod catalog;
mod diagram;
mod feedback;
mod lesson;
mod outcome;
mod system;

pub use catalog::lessons;
pub(crate) use feedback::{Guess, feedback};
pub use lesson::{
    Choice, Control, Lesson, LessonResult, LessonUnit, Mistake, Prediction, QuizOption,
    ResultTransform,
};
pub use outcome::theory_rows;
pub(crate) use outcome::{Attempt, run_attempt};
pub(crate) use system::{Chain, chains};
