//! Error types for the public API.

use thiserror::Error;

use edgelag_experiment::RunError;
use edgelag_explain::WhyError;
use edgelag_scenario::text::{Diagnostic, LoadError, SourceMap};

/// An error from running a scenario or querying its results. Messages are plain text, and span
/// multiple lines when they quote the scenario.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// The scenario, an override, or a referenced file is invalid.
    #[error(transparent)]
    Scenario(ScenarioError),
    /// A referenced file couldn't be read for inclusion in the results.
    #[error("cannot read {name}: {reason}")]
    File {
        /// The file name as written in the scenario.
        name: String,
        /// The underlying error message.
        reason: String,
    },
    /// The objective uses a metric that no case can produce.
    #[error("no case has a value for the objective `{objective}`: {reason}")]
    Objective {
        /// The objective's source text.
        objective: String,
        /// Why the first case can't produce the metric.
        reason: String,
    },
    /// A threshold uses a metric that no case can produce.
    #[error("can't check `{threshold}`: {reason}")]
    Threshold {
        /// The threshold's source text.
        threshold: String,
        /// Why the first case can't produce the metric.
        reason: String,
    },
    /// A trial exceeded a resource limit, such as `waiting` or `timers` under `[limits]`.
    #[error("{message}")]
    Overrun {
        /// The zero-based trial index.
        trial: u32,
        /// The full message, including the case, time, cause, and a suggested fix.
        message: String,
    },
    /// The progress callback canceled the run before any trial completed, during a replica
    /// placement search, or before [`why`](crate::why()) finished testing fixes.
    #[error("stopped before any results were available")]
    Stopped,
    /// The string passed to [`Results::get`](crate::Results::get) isn't a valid metric selector.
    #[error("{0}")]
    InvalidMetric(String),
    /// A query matched no estimates.
    #[error("the results have no estimate of `{metric}`{}", no_estimate_reason(.unmet))]
    NoEstimate {
        /// The metric name.
        metric: &'static str,
        /// The filter that matched nothing, such as "the location `SIN`", or `None` if the results
        /// don't include the metric at all.
        unmet: Option<String>,
    },
    /// A query for a single estimate matched more than one.
    #[error(
        "{count} estimates of `{metric}` match; select one with `{}`",
        .methods.join("` and `")
    )]
    SeveralEstimates {
        /// The metric name.
        metric: &'static str,
        /// The number of matches.
        count: usize,
        /// The [`Query`](crate::Query) methods that would narrow the query to one match.
        methods: Vec<&'static str>,
    },
    /// The [`why`](crate::why()) query failed.
    #[error(transparent)]
    Why(#[from] WhyError),
    /// The OS failed to spawn worker threads.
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

/// All errors found while loading a scenario. The `Display` output includes a source snippet for
/// each.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("{rendered}")]
pub struct ScenarioError {
    /// The individual errors. Never empty.
    pub diagnostics: Vec<ScenarioDiagnostic>,
    rendered: String,
}

/// A single scenario error and its source position.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ScenarioDiagnostic {
    /// A one-line description of the problem.
    pub message: String,
    /// Suggested fixes, if any.
    pub help: Vec<String>,
    /// The input that contains the error: a file name, `preset:NAME`, or a flag such as `--set`.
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
