//! Schema for a scenario file's top-level keys.

use indexmap::IndexMap;
use itertools::Itertools;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Bytes, Duration, Multiplier, NamespaceIx, Spanned, Time, defaults};
use edgelag_model::case::{Token, TrialLimits};
use edgelag_plan::UNLIMITED_DURATION;

use crate::spec::OptionalValue;
use crate::spec::clients::{ClientSpec, PeakSpec};
use crate::spec::faults::FaultSpec;
use crate::spec::locations::LocationsSpec;
use crate::spec::namespaces::NamespaceSpec;
use crate::spec::network::NetworkSpec;
use crate::spec::sites::SiteSpec;

/// An edgelag scenario, which describes an edge key-value store, its workload, and the faults to
/// inject.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScenarioFile {
    /// A one-line title.
    #[serde(default)]
    pub(crate) title: String,
    /// Random seed; 1 by default. The same seed gives the same results.
    #[serde(default = "defaults::number::<u64, 1>")]
    pub(crate) seed: u64,
    /// Multiplier for the per-case work budget of about 20 CPU seconds; default 1. A run stops
    /// early once the result is clear.
    #[schemars(extend("x-replaces" = ["trials"]))]
    pub(crate) effort: Option<Spanned<f64>>,
    /// A fixed number of independent trials, 1 to 100,000. By default, edgelag runs as many as it
    /// needs. Confidence intervals require at least 2.
    #[schemars(extend("x-replaces" = ["effort"]))]
    pub(crate) trials: Option<Spanned<u32>>,
    /// Initial cache state for each trial. A cache that restarts after a fault always comes back
    /// empty.
    #[serde(default)]
    pub(crate) start: StartSpec,
    /// Warmup period, which each trial excludes from its metrics. Only trace replays need one,
    /// because other trials start in the steady state. By default, it lasts long enough for the
    /// traces to fill the caches.
    pub(crate) warmup: Option<Duration>,
    /// Simulated time per trial, such as `"10min"`. By default, edgelag derives it from the
    /// scenario's TTLs, rates, faults, and traces.
    pub(crate) duration: Option<Spanned<Duration>>,
    /// Target sample size, in operations per trial; at least 1,000. The sample is weighted to
    /// represent the full traffic. By default, only large trials are sampled. `"off"` simulates
    /// every operation.
    pub(crate) sample: Option<Spanned<u64>>,
    /// Defines the `edges` group and any custom locations.
    #[serde(default)]
    pub(crate) locations: LocationsSpec,
    /// Network latency between locations.
    #[serde(default)]
    pub(crate) network: NetworkSpec,
    /// Namespaces, by name.
    pub(crate) namespace: IndexMap<Spanned<String>, NamespaceSpec>,
    /// Client groups, by name.
    pub(crate) client: IndexMap<Spanned<String>, ClientSpec>,
    /// Traffic multiplier for all clients, such as `"6x"`. It scales rates, flash crowds, and
    /// closed-loop client counts, but not `sessions.users`. Traces cannot be scaled. `"1x"` by
    /// default.
    pub(crate) traffic: Option<Spanned<Multiplier>>,
    /// Traffic peaks, by name. They apply to all clients.
    #[serde(default)]
    pub(crate) peak: IndexMap<Spanned<String>, PeakSpec>,
    /// Whether to skip trace rows that cannot be replayed. By default, a bad row is an error.
    pub(crate) skip_bad_rows: Option<Spanned<bool>>,
    /// Faults, by name.
    #[serde(default)]
    pub(crate) fault: IndexMap<Spanned<String>, FaultSpec>,
    /// Per-location servers, links, and cache capacity. The table names are arbitrary.
    #[serde(default)]
    pub(crate) site: IndexMap<Spanned<String>, SiteSpec>,
    /// Thresholds (SLOs) that the results must meet, such as
    /// `["staleness.max < 5s", "read.p99 < 50ms"]`. Each compares a metric with a limit, and must
    /// hold before, during, and after every fault and peak.
    #[serde(default)]
    pub(crate) require: Vec<Spanned<String>>,
    /// The objective to minimize. Given a metric, such as `"cost"`, edgelag picks the best case
    /// that passes all thresholds. Given a numeric setting, such as `"concurrency"`, it searches
    /// for the lowest passing value.
    #[schemars(extend("x-replaces" = ["maximize"]))]
    pub(crate) minimize: Option<Spanned<String>>,
    /// The objective to maximize: a metric such as `"hit_ratio"`, or a setting such as `"ttl"` or
    /// `"traffic"`. Works like `minimize`.
    #[schemars(extend("x-replaces" = ["minimize"]))]
    pub(crate) maximize: Option<Spanned<String>>,
    /// Metrics to show first in the summary, using the same names as `require`:
    /// `["hit_ratio", "read.p99"]`. The headline reports the first one. By default, the most
    /// severe metric comes first.
    #[serde(default)]
    pub(crate) show: Vec<Spanned<String>>,
    /// Resource limits for a run.
    #[serde(default)]
    pub(crate) limits: LimitsSpec,
}

impl ScenarioFile {
    /// Returns the simulated time at which a trial ends, or a far-future time if the planner is
    /// to choose it.
    pub(crate) fn end_time(&self) -> Time {
        Time::ZERO
            + self
                .duration
                .value()
                .map_or(UNLIMITED_DURATION, |&duration| duration)
    }

    /// Returns the `traffic` multiplier, or 1 if it is unset.
    pub(crate) fn traffic_factor(&self) -> f64 {
        let traffic = self.traffic.as_ref();
        traffic.map_or(1.0, |traffic| traffic.get_ref().as_f64())
    }

    /// Yields every namespace index, in definition order.
    pub(crate) fn namespace_indices(&self) -> impl Iterator<Item = NamespaceIx> {
        (0..self.namespace.len()).map(NamespaceIx::from_position)
    }

    pub(crate) fn namespace_names(&self) -> impl Iterator<Item = &str> {
        self.namespace.keys().map(|name| name.get_ref().as_str())
    }

    pub(crate) fn find_namespace(&self, name: &str) -> Option<NamespaceIx> {
        // `Spanned` ignores the span in comparisons, so a dummy span works for the lookup.
        let key = Spanned::new(0..0, name.to_owned());
        let position = self.namespace.get_index_of(&key)?;
        Some(NamespaceIx::from_position(position))
    }

    /// Returns the namespace name for a client group without `steps`. If the scenario has exactly
    /// one namespace, that namespace is the default.
    pub(crate) fn namespace_for<'a>(
        &'a self,
        clients: &'a ClientSpec,
    ) -> Option<&'a Spanned<String>> {
        let sole_namespace = self.namespace.keys().exactly_one().ok();
        clients.namespace.as_ref().or(sole_namespace)
    }

    pub(crate) fn namespace_name(&self, index: NamespaceIx) -> &str {
        let (name, _) = self
            .namespace
            .get_index(index.index())
            .expect("indices come from this file");
        name.get_ref()
    }

    /// Returns the kind of session token that `namespace`'s clients carry, if any.
    pub(crate) fn session_token(&self, namespace: NamespaceIx) -> Option<Token> {
        let token = self.namespace_at(namespace).token.as_ref();
        token.map(|token| *token.get_ref())
    }

    pub(crate) fn namespace_at(&self, index: NamespaceIx) -> &NamespaceSpec {
        &self.namespace[index.index()]
    }
}

/// Initial cache state for a trial.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum StartSpec {
    /// Caches start warm, in their steady state (default).
    #[default]
    Stationary,
    /// Caches start empty, as they would after a deployment or a fleet-wide restart.
    Cold,
}

/// Resource limits for a run.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct LimitsSpec {
    /// Maximum number of simulated operations per run; 20,000,000,000 by default.
    pub(crate) operations: u64,
    /// Maximum number of cases (sweep points or variants); 1,000 by default.
    pub(crate) cases: u64,
    /// Maximum memory per run; 16 GiB by default. A run that exceeds it is stopped.
    pub(crate) memory: Bytes,
    /// Maximum number of simulated requests that wait for servers at once; 2,000,000 by default. A
    /// trial that exceeds it is stopped.
    pub(crate) waiting: u64,
    /// Maximum number of periodic timer events per trial, counting hints, gossip, anti-entropy, and
    /// `refresh_every`. By default 10,000,000 plus 10,000 per operation, up to 20,000,000,000. A
    /// trial that exceeds it is stopped.
    pub(crate) timers: Option<u64>,
}

impl LimitsSpec {
    /// Returns the limits for a run that consists of one trial.
    pub(crate) fn for_one_trial(self) -> TrialLimits {
        TrialLimits {
            waiting: self.waiting,
            operations: self.operations,
            timers: self.timers,
        }
    }
}

impl Default for LimitsSpec {
    fn default() -> LimitsSpec {
        LimitsSpec {
            operations: 20_000_000_000,
            cases: 1_000,
            memory: Bytes::new(16 << 30),
            waiting: 2_000_000,
            timers: None,
        }
    }
}
