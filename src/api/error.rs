//! Errors of the public interface.

use thiserror::Error;

use edgelag_experiment::RunError;
use edgelag_explain::WhyError;
use edgelag_scenario::text::{Diagnostic, LoadError, SourceMap};

/// An error from a run or query. Messages are plain text; those that quote the scenario have
/// several lines.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The scenario, an option that changes it, or a file that it names is invalid.
    #[error(transparent)]
    Scenario(ScenarioError),
    /// A file that the scenario references cannot be stored with the results.
    #[error("cannot read {name}: {reason}")]
    File {
        /// The name that the scenario gives the file.
        name: String,
        /// Why it cannot be read.
        reason: String,
    },
    /// No case has a value for the metric to minimize or maximize.
    #[error("no case has a value for the objective `{objective}`: {reason}")]
    Objective {
        /// The objective as it is written.
        objective: String,
        /// Why the first case has no value.
        reason: String,
    },
    /// No case can have a value for a threshold.
    #[error("can't check `{threshold}`: {reason}")]
    Threshold {
        /// The threshold as it is written.
        threshold: String,
        /// Why the first case has no value.
        reason: String,
    },
    /// A trial has exceeded a limit, such as `waiting` or `timers` of `[limits]`.
    #[error("{message}")]
    Overrun {
        /// The zero-based trial index.
        trial: u32,
        /// The whole message, with the case, the time, the cause and a suggested fix.
        message: String,
    },
    /// The progress callback stopped a run before its first trial ended, or
    /// [`why`](crate::why()) before the fixes were tested.
    #[error("stopped before any results were available")]
    Stopped,
    /// The text passed to [`Results::get`](crate::Results::get) selects no metric.
    #[error("{0}")]
    InvalidMetric(String),
    /// No estimate matches a query.
    #[error("the results have no estimate of `{metric}`{}", no_estimate_reason(.unmet))]
    NoEstimate {
        /// The name of the metric.
        metric: &'static str,
        /// The filter that matched nothing, such as "the location `SIN`"; `None` if the results
        /// lack the metric altogether.
        unmet: Option<String>,
    },
    /// Several estimates match a query.
    #[error(
        "{count} estimates of `{metric}` match; select one with `{}`",
        .methods.join("` and `")
    )]
    SeveralEstimates {
        /// The name of the metric.
        metric: &'static str,
        /// How many estimates match.
        count: usize,
        /// The methods of [`Query`](crate::Query) that select one of them.
        methods: Vec<&'static str>,
    },
    /// The [`why`](crate::why()) query failed.
    #[error(transparent)]
    Why(#[from] WhyError),
    /// The operating system failed to start threads.
    #[error("cannot start threads: {reason}")]
    Threads {
        /// The OS error message.
        reason: String,
    },
}

#[expect(clippy::ref_option, reason = "thiserror passes fields by reference")]
fn no_estimate_reason(unmet: &Option<String>) -> String {
    match unmet {
        Some(criterion) => format!(" for {criterion}"),
        None => String::new(),
    }
}

/// All errors found in a scenario. Displays each with its source lines.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("{rendered}")]
pub struct ScenarioError {
    /// The errors; at least one.
    pub diagnostics: Vec<ScenarioDiagnostic>,
    rendered: String,
}

/// One error in a scenario.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ScenarioDiagnostic {
    /// What is wrong, in one line.
    pub message: String,
    /// How to fix it; may be empty.
    pub help: Vec<String>,
    /// The source of the error: a file name, `preset:NAME`, or an option such as `--set`.
    pub source: String,
    /// The line number, starting at 1.
    pub line: usize,
    /// The column in characters, starting at 1.
    pub column: usize,
}

impl ScenarioDiagnostic {
    fn new(diagnostic: &Diagnostic, sources: &SourceMap) -> ScenarioDiagnostic {
        let position = sources.locate(&diagnostic.primary.span);
        let source = position.as_ref().map_or("", |position| position.name);
        let prefix = position
            .as_ref()
            .map_or("", |position| &position.text[..position.range.start]);
        let line_prefix = prefix.rsplit('\n').next().unwrap_or_default();

        ScenarioDiagnostic {
            message: diagnostic.message.clone(),
            help: diagnostic.help.clone(),
            source: source.to_owned(),
            line: prefix.matches('\n').count() + 1,
            column: line_prefix.chars().count() + 1,
        }
    }
}

impl From<LoadError> for Error {
    fn from(error: LoadError) -> Error {
        let diagnostics = error
            .diagnostics
            .iter()
            .map(|diagnostic| ScenarioDiagnostic::new(diagnostic, &error.sources));
        Error::Scenario(ScenarioError {
            diagnostics: diagnostics.collect(),
            rendered: error.to_string(),
        })
    }
}

impl From<RunError> for Error {
    fn from(error: RunError) -> Error {
        match error {
            RunError::Threads(error) => Error::Threads {
                reason: error.to_string(),
            },
            RunError::Overrun(overrun) => Error::Overrun {
                message: overrun.to_string(),
                trial: overrun.trial,
            },
        }
    }
}
