//! The top level of a scenario file.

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

/// An edgelag scenario: a simulated edge key-value store, its clients, and what can go wrong.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScenarioFile {
    /// Title, in one line.
    #[serde(default)]
    pub(crate) title: String,
    /// Random seed; 1 by default. The same seed gives the same results.
    #[serde(default = "defaults::number::<u64, 1>")]
    pub(crate) seed: u64,
    /// Multiplies the work budget of each case; 1 by default, which is about 20 CPU seconds. A run
    /// stops as soon as the result is clear.
    #[schemars(extend("x-replaces" = ["trials"]))]
    pub(crate) effort: Option<Spanned<f64>>,
    /// A fixed number of independent trials, 1 to 100,000, instead of as many as the result needs.
    /// Confidence intervals need at least 2.
    #[schemars(extend("x-replaces" = ["effort"]))]
    pub(crate) trials: Option<Spanned<u32>>,
    /// Contents of the caches at the start of each trial. A fault that restarts a cache always
    /// empties it.
    #[serde(default)]
    pub(crate) start: StartSpec,
    /// Time at the start of each trial that is not measured. Trials start in the steady state, so
    /// only traces need one. By default, it is as long as their caches take to fill.
    pub(crate) warmup: Option<Duration>,
    /// Simulated time per trial, such as `"10min"`. By default, it is derived from the scenario's
    /// TTLs, rates, faults and traces.
    pub(crate) duration: Option<Spanned<Duration>>,
    /// About how many operations each trial simulates, as a weighted sample of its traffic; at
    /// least 1,000. By default, only large trials are sampled. `"off"` simulates all operations.
    pub(crate) sample: Option<Spanned<u64>>,
    /// The group `edges`, and your own locations.
    #[serde(default)]
    pub(crate) locations: LocationsSpec,
    /// Delays between locations.
    #[serde(default)]
    pub(crate) network: NetworkSpec,
    /// Namespaces, by name.
    pub(crate) namespace: IndexMap<Spanned<String>, NamespaceSpec>,
    /// Client populations, by name.
    pub(crate) client: IndexMap<Spanned<String>, ClientSpec>,
    /// Scales the traffic of all clients, such as `"6x"`: their rates, flash crowds and closed-loop
    /// clients, but not `sessions.users`. Traces cannot be scaled. `"1x"` by default.
    pub(crate) traffic: Option<Spanned<Multiplier>>,
    /// Traffic peaks, by name. They apply to all clients.
    #[serde(default)]
    pub(crate) peak: IndexMap<Spanned<String>, PeakSpec>,
    /// Skip trace rows that cannot be replayed. By default they are errors.
    pub(crate) skip_bad_rows: Option<Spanned<bool>>,
    /// Faults, by name.
    #[serde(default)]
    pub(crate) fault: IndexMap<Spanned<String>, FaultSpec>,
    /// Servers, links and cache capacity of locations. The tables can have any name.
    #[serde(default)]
    pub(crate) site: IndexMap<Spanned<String>, SiteSpec>,
    /// Thresholds that the results must pass, each with a metric, a comparison and a limit:
    /// `["staleness.max < 5s", "read.p99 < 50ms"]`. They must hold before, during and after each
    /// fault and peak.
    #[serde(default)]
    pub(crate) require: Vec<Spanned<String>>,
    /// The objective. For a metric, such as `"cost"`, edgelag picks the best case that passes all
    /// thresholds. For a numeric setting, such as `"concurrency"`, it finds the lowest passing value.
    #[schemars(extend("x-replaces" = ["maximize"]))]
    pub(crate) minimize: Option<Spanned<String>>,
    /// Like `minimize`, but for the highest value of a metric, such as `"hit_ratio"`, or a setting,
    /// such as `"ttl"` or `"traffic"`.
    #[schemars(extend("x-replaces" = ["minimize"]))]
    pub(crate) maximize: Option<Spanned<String>>,
    /// The metrics that the summary leads with, named as in `require`: `["hit_ratio", "read.p99"]`.
    /// By default, a summary has only those of `require`, `minimize` and `maximize`, or else the
    /// main ones.
    #[serde(default)]
    pub(crate) show: Vec<Spanned<String>>,
    /// Limits on the size of a run.
    #[serde(default)]
    pub(crate) limits: LimitsSpec,
}

impl ScenarioFile {
    /// The end of the warm-up, as a time of a trial.
    pub(crate) fn warmup_time(&self) -> Time {
        Time::ZERO + self.warmup.unwrap_or_default()
    }

    /// The end of a trial; practically never while the duration has yet to be chosen.
    pub(crate) fn end_time(&self) -> Time {
        Time::ZERO
            + self
                .duration
                .value()
                .map_or(UNLIMITED_DURATION, |&duration| duration)
    }

    /// The factor by which `traffic` scales all clients.
    pub(crate) fn traffic_factor(&self) -> f64 {
        let traffic = self.traffic.as_ref();
        traffic.map_or(1.0, |traffic| traffic.get_ref().as_f64())
    }

    /// The indices of all namespaces. Namespaces are numbered in the order in which the file
    /// defines them.
    pub(crate) fn namespace_indices(&self) -> impl Iterator<Item = NamespaceIx> {
        (0..self.namespace.len()).map(NamespaceIx::from_position)
    }

    pub(crate) fn namespace_names(&self) -> impl Iterator<Item = &str> {
        self.namespace.keys().map(|name| name.get_ref().as_str())
    }

    pub(crate) fn find_namespace(&self, name: &str) -> Option<NamespaceIx> {
        // Keys are compared without their places.
        let key = Spanned::new(0..0, name.to_owned());
        let position = self.namespace.get_index_of(&key)?;
        Some(NamespaceIx::from_position(position))
    }

    /// The name of the namespace that clients without steps use: the one they name, or the only
    /// one.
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

    /// The session token that the client library of a namespace gives its users, if any.
    pub(crate) fn session_token(&self, namespace: NamespaceIx) -> Option<Token> {
        let token = self.namespace_at(namespace).token.as_ref();
        token.map(|token| *token.get_ref())
    }

    pub(crate) fn namespace_at(&self, index: NamespaceIx) -> &NamespaceSpec {
        &self.namespace[index.index()]
    }
}

/// Contents of the caches at the start of a trial.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum StartSpec {
    /// The steady state (default).
    #[default]
    Stationary,
    /// Empty, as after a deployment or a restart of all caches.
    Cold,
}

/// Limits on the size of a run.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct LimitsSpec {
    /// Maximum number of simulated operations per run; 20,000,000,000 by default.
    pub(crate) operations: u64,
    /// Maximum number of cases: points of a sweep, or variants; 1,000 by default.
    pub(crate) cases: u64,
    /// Maximum memory per run; 16 GiB by default. A run that exceeds it is stopped.
    pub(crate) memory: Bytes,
    /// Maximum number of requests queued for servers at once; 2,000,000 by default. A trial that
    /// exceeds it is stopped, unless it is sampled.
    pub(crate) waiting: u64,
    /// Maximum number of times that repeating timers fire in a trial: those of hints, gossip,
    /// anti-entropy and `refresh_every`. By default 10,000,000, plus 10,000 for each operation of
    /// the trial, up to 20,000,000,000. A trial that exceeds it is stopped.
    pub(crate) timers: Option<u64>,
}

impl LimitsSpec {
    /// The per-trial limits for a single-case run with this many trials.
    pub(crate) fn per_trial(self, trials: u32) -> TrialLimits {
        TrialLimits {
            waiting: self.waiting,
            operations: self.operations / u64::from(trials.max(1)),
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
