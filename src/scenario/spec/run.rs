//! How trials start, and what `edgelag solve` optimises, as written.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_core::base::Spanned;

/// Contents of the caches at the start of a trial.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum StartSpec {
    /// The contents at a random moment of a long run (default).
    #[default]
    Stationary,
    /// Empty, as after a deployment or a restart of all caches.
    Cold,
}

/// The metric that `edgelag solve` optimises.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum SolveSpec {
    /// Minimise this metric, such as `latency{op="read"}.p99`.
    Minimise(Spanned<String>),
    /// Maximise this metric, such as `operations{op="read"}`.
    Maximise(Spanned<String>),
}
