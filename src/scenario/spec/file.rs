//! The structure of a scenario file, before names are resolved.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::spec::change_streams::SourceSpec;
use crate::spec::clients::{ClientKeysSpec, FlashSpec, SessionsSpec, WeightsSpec};
use crate::spec::edges::EdgesSpec;
use crate::spec::faults::FaultSpec;
use crate::spec::location_names::LocationNames;
use crate::spec::run::{SolveSpec, StartSpec};
use crate::spec::sites::SiteSpec;
use edgelag_core::base::{Bytes, Probability, Span, Spanned, defaults};
use edgelag_core::case::{SystemLimits, Token};
use edgelag_core::dist::Dist;
use edgelag_core::model::cache::{LocalSpec, TierSpec};
use edgelag_core::model::conflicts::{ConflictsSpec, Retries, UpdatesSpec};
use edgelag_core::model::faults::Disk;
use edgelag_core::model::network::{GeoSpec, LegsSpec};
use edgelag_core::model::price::PriceSpec;
use edgelag_core::model::quota::QuotaSpec;
use edgelag_core::model::replication::{CatchUp, ReplicationSpec};
use edgelag_core::model::workload::{ArrivalsSpec, DaySpec, Hedge, Keys, Mix, TraceSpec};

/// An edgelag scenario: a simulated edge key-value store, its clients, and what can go wrong.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScenarioFile {
    /// Title, in one line.
    #[serde(default)]
    pub(crate) title: String,
    /// Seed of all random draws; 1 by default. The same seed gives the same results.
    #[serde(default = "defaults::number::<u64, 1>")]
    pub(crate) seed: u64,
    /// Number of independent trials, 1 to 100,000; 10 by default. Confidence intervals need at
    /// least 2.
    #[serde(default = "default_trials")]
    pub(crate) trials: Spanned<u32>,
    /// Contents of the caches at the start of each trial. A fault that restarts a cache always
    /// empties it.
    #[serde(default)]
    pub(crate) start: StartSpec,
    /// Time before the measurement; 0s by default. Operations that start earlier are not measured.
    #[serde(default)]
    pub(crate) warmup: Span,
    /// End of each trial, such as `"10min"`. No operation starts at this time or later.
    pub(crate) horizon: Spanned<Span>,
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
    /// Skip trace rows that cannot be replayed. By default they are errors.
    pub(crate) skip_bad_rows: Option<Spanned<bool>>,
    /// Faults, by name.
    #[serde(default)]
    pub(crate) fault: IndexMap<Spanned<String>, FaultSpec>,
    /// Servers, links and cache capacity of locations. The tables can have any name.
    #[serde(default)]
    pub(crate) site: IndexMap<Spanned<String>, SiteSpec>,
    /// Conditions that the results must meet: a metric of `summary.csv`, a comparison and a value,
    /// such as `latency{op="read"}.p99 < 50ms`.
    #[serde(default)]
    pub(crate) gates: Vec<Spanned<String>>,
    /// The metric that `edgelag solve` optimises among the points of the sweep that meet all gates.
    pub(crate) solve: Option<SolveSpec>,
    /// Limits on the size of a run.
    #[serde(default)]
    pub(crate) limits: LimitsSpec,
}

fn keys_of_traces() -> Spanned<Keys> {
    Spanned::new(0..0, Keys::default())
}

fn default_trials() -> Spanned<u32> {
    Spanned::new(0..0, 10)
}

/// The group `edges`, and locations that are not built in.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LocationsSpec {
    /// Locations of the group `edges`, used as `at = "edges"`; `"all"` selects all built-in edge
    /// cities, a region such as `"europe"` those in it, and `{ top = 40 }` the 40 largest. By
    /// default the locations that clients name.
    pub(crate) edges: Option<Spanned<EdgesSpec>>,
    /// Your own locations, by name.
    #[serde(default)]
    pub(crate) own: IndexMap<Spanned<String>, OwnLocation>,
}

/// Your own location. A geographic network and daily rate patterns need its coordinates.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OwnLocation {
    /// Latitude in degrees, −90 to 90; north is positive.
    pub(crate) latitude: Option<f64>,
    /// Longitude in degrees, −180 to 180; east is positive.
    pub(crate) longitude: Option<f64>,
}

/// Delays between locations.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NetworkSpec {
    /// Round-trip time between two locations; each direction takes half. By default geographic over
    /// a backbone, or 0 if `legs` is set.
    pub(crate) rtt: Option<Spanned<RttSpec>>,
    /// Random delay added to each message. By default log-normal with a median of 0.1 ms and sigma
    /// 0.9 if the round-trip time is geographic, otherwise none.
    pub(crate) jitter: Option<Dist<Span>>,
    /// Delays between any two locations, by leg of an exchange.
    pub(crate) legs: Option<LegsSpec>,
    /// Delays between specific locations, by leg. If several entries match, the last one applies.
    #[serde(default)]
    pub(crate) link: Vec<LinkSpec>,
}

/// Source of the round-trip time between two locations.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum RttSpec {
    /// From the geographic coordinates of the locations.
    Geo(GeoSpec),
    /// From a CSV file with the columns `from`, `to` and `rtt_ms` or percentiles such as `p50_ms`,
    /// or with the locations in its first row and column. Its path is relative to the scenario.
    Matrix(String),
    /// For each pair of locations, in either order: `between.FRA.SIN = "160ms"`. Each message takes
    /// half of it.
    Between(IndexMap<String, IndexMap<String, Dist<Span>>>),
    /// The same between any two different locations; 0 within one location.
    Constant(Span),
}

/// Delays by leg, for exchanges between specific locations.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LinkSpec {
    /// Locations that start the exchange (the requester, or the coordinator); all by default.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// Locations that answer (the coordinator, or a replica); all by default.
    pub(crate) to: Option<Spanned<LocationNames>>,
    /// Delays by leg.
    pub(crate) legs: Spanned<LegsSpec>,
}

/// A set of keys with the same placement, replication and caching.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NamespaceSpec {
    /// The keys. Can be omitted if clients replay traces, which name the keys.
    #[serde(default = "keys_of_traces")]
    #[schemars(with = "Option<Keys>")]
    pub(crate) keys: Spanned<Keys>,
    /// Locations of the replicas. The list can contain groups: `["aws:us-east-1", "edges"]` places
    /// one at each edge, too.
    pub(crate) replicas: Spanned<Vec<Spanned<String>>>,
    /// Replication policy: how writes reach the replicas, and how replicas answer reads.
    pub(crate) replication: Spanned<ReplicationSpec>,
    /// The namespace whose writes arrive here, over a stream of its changes. Clients then only read
    /// here.
    pub(crate) source: Option<Spanned<SourceSpec>>,
    /// Caches in front of the replicas; none by default.
    #[serde(default)]
    pub(crate) cache: CacheSpec,
    /// How the visibility of writes is measured.
    #[serde(default)]
    pub(crate) visibility: VisibilitySpec,
    /// Timeout of requests to the replicas, the upper tier, or another location. The default is 5s
    /// if a request can stay unanswered (outages, bounded queues, faults that lose messages or stop
    /// sites or stores, or tokens with `tombstones`), otherwise none.
    pub(crate) timeout: Option<Spanned<Span>>,
    /// Outages of replicas at fixed times.
    #[serde(default)]
    pub(crate) outages: Vec<OutageSpec>,
    /// How replicas that were down catch up.
    pub(crate) catch_up: Option<Spanned<CatchUp>>,
    /// Limit on accepted requests; none by default.
    pub(crate) quota: Option<Spanned<QuotaSpec>>,
    /// Published limits of the system; none by default. edgelag warns if the scenario exceeds them.
    pub(crate) limits: Option<SystemLimits>,
    /// How conflicting writes of a key are resolved; the last one to arrive wins by default.
    pub(crate) conflicts: Option<Spanned<ConflictsSpec>>,
    /// How updates (get, change, put) are executed.
    pub(crate) updates: Option<Spanned<UpdatesSpec>>,
    /// Prices. If they are set, the metric `cost` reports the monthly cost.
    pub(crate) price: Option<Spanned<PriceSpec>>,
}

/// An outage of replicas. They do not store, answer or coordinate.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OutageSpec {
    /// Locations of the replicas that are down, or groups such as `"europe"`.
    pub(crate) replicas: Spanned<Vec<Spanned<String>>>,
    /// Start, from the beginning of a trial.
    pub(crate) at: Spanned<Span>,
    /// Duration.
    #[serde(rename = "for")]
    pub(crate) lasting: Span,
    /// Delay until others notice the outage and use another replica, if the policy allows that; 1s
    /// by default.
    #[serde(default = "defaults::seconds::<1>")]
    pub(crate) noticed_after: Span,
    /// What happens to their data; kept by default.
    #[serde(default)]
    pub(crate) disk: Disk,
}

/// Tiers of caches; none by default. A read passes them in the order of the keys.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CacheSpec {
    /// Local caches: the hottest keys in the memory of each process, in front of the edge cache of
    /// its location.
    pub(crate) local: Option<Spanned<LocalSpec>>,
    /// Edge caches, at each location where clients read.
    pub(crate) edge: Option<Spanned<TierSpec>>,
    /// Upper tier: caches between the edges and the replicas.
    pub(crate) upper: Option<Spanned<TierSpec>>,
    /// Whether caches serve values that have expired (`expires` of clients) as long as they keep
    /// them. By default, they know when a value expires and then answer "not found", as in Workers
    /// KV.
    #[serde(default)]
    pub(crate) serves_expired: bool,
    /// How long a location keeps the result of a list (`mix.list` of clients); by default as long
    /// as its edge cache keeps a value, as in Workers KV. With `0s`, each list asks the replicas.
    pub(crate) lists: Option<Span>,
}

/// How the visibility of writes is measured.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct VisibilitySpec {
    /// Delays after a commit at which probes read the write; by default from 0 to twice the TTLs.
    pub(crate) delays: Option<Spanned<Vec<Span>>>,
    /// Locations that send probes; by default up to 12 of the locations where clients read.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// Share of the writes that are probed and followed. By default chosen so that the cost stays
    /// low.
    pub(crate) writes: Option<Probability>,
    /// Number of isolated writes per trial, each with one read from a probing location, drawn from
    /// the delays without other traffic. If set, `t_visibility` is estimated from them alone. 0 by
    /// default.
    pub(crate) isolated_writes: Option<Spanned<u64>>,
}

/// A population of clients with the same behaviour.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClientSpec {
    /// Their locations: one, a list, or a group: `"edges"`, `"replicas"`, or a region such as
    /// `"europe"`, which selects the edges there.
    pub(crate) at: Spanned<LocationNames>,
    /// The namespace that they use.
    pub(crate) namespace: Spanned<String>,
    /// When operations start, at each location.
    pub(crate) arrivals: Option<Spanned<ArrivalsSpec>>,
    /// A recorded trace to replay, instead of `arrivals`, `mix` and `day`. It also replaces those
    /// of an extended scenario.
    pub(crate) trace: Option<Spanned<TraceSpec>>,
    /// Share of the traffic at each location. If set, rates are totals over all locations; by
    /// default they apply to each location.
    pub(crate) weights: Option<Spanned<WeightsSpec>>,
    /// Daily rate pattern in the local solar time of each location; constant by default.
    pub(crate) day: Option<Spanned<DaySpec>>,
    /// Flash crowds, by name: additional reads of one key for a limited time.
    #[serde(default)]
    pub(crate) flash: IndexMap<Spanned<String>, Spanned<FlashSpec>>,
    /// Mix of operations, by weight; only reads by default.
    pub(crate) mix: Option<Spanned<Mix>>,
    /// The keys that these clients use; by default those that are popular in the namespace.
    pub(crate) keys: Option<Spanned<ClientKeysSpec>>,
    /// The keys that these clients write, update and delete; by default as `keys`. With
    /// `shuffled = true`, the written keys are not the ones that are read most.
    pub(crate) write_keys: Option<Spanned<ClientKeysSpec>>,
    /// Number of keys that each read requests at once, 1 to 100; 1 by default. The answer arrives
    /// with the last value.
    pub(crate) keys_per_read: Option<Spanned<u16>>,
    /// Number of keys with the same prefix, 1 to 1,000; 10 by default. A list (`mix.list`) returns
    /// all of them.
    pub(crate) keys_per_list: Option<Spanned<u16>>,
    /// Time between the get and the put of an update, such as the time in which a user edits a
    /// form; 0 by default. It is no part of the latency. `timeout` then applies to the get and to
    /// the put separately.
    pub(crate) think: Option<Spanned<Dist<Span>>>,
    /// Time to live of the values that these clients write, such as `expirationTtl` of Workers KV.
    /// It starts when the coordinator accepts the write. After it, replicas answer "not found". By
    /// default values do not expire.
    pub(crate) expires: Option<Spanned<Dist<Span>>>,
    /// One-way delay between a client and its location; 0 by default.
    pub(crate) access: Option<Dist<Span>>,
    /// User sessions, for session guarantees, and how users move. By default operations are
    /// independent.
    pub(crate) sessions: Option<SessionsSpec>,
    /// Session token: the newest versions that a user has seen or written, so that later reads are
    /// not older. None by default.
    pub(crate) token: Option<Spanned<Token>>,
    /// Retries of operations that were rejected or timed out; none by default.
    pub(crate) retries: Option<Spanned<Retries>>,
    /// Client timeout. The operation then fails or is retried, but its request continues. None by
    /// default.
    pub(crate) timeout: Option<Spanned<Span>>,
    /// Hedging: resend reads that are not answered yet. Off by default.
    pub(crate) hedge: Option<Spanned<Hedge>>,
}

/// Limits on the size of a run.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct LimitsSpec {
    /// Maximum number of expected operations of a run; 20,000,000,000 by default.
    pub(crate) operations: u64,
    /// Maximum number of cases: points of a sweep, or variants; 1,000 by default.
    pub(crate) cases: u64,
    /// Maximum memory of a run; 16 GiB by default. A run that exceeds it is stopped.
    pub(crate) memory: Bytes,
    /// Maximum number of requests that wait for servers at the same time; 2,000,000 by default. A
    /// trial that exceeds it is stopped.
    pub(crate) waiting: u64,
}

impl Default for LimitsSpec {
    fn default() -> LimitsSpec {
        LimitsSpec {
            operations: 20_000_000_000,
            cases: 1_000,
            memory: Bytes::new(16 << 30),
            waiting: 2_000_000,
        }
    }
}
