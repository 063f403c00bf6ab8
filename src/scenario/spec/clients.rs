//! Schema for client groups (`[client.NAME]`) and traffic peaks (`[peak.NAME]`).

use std::iter::zip;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Probability, Rate, RateOrSchedule, Spanned, defaults};
use edgelag_model::case::WRITE_KINDS;
use edgelag_model::conflicts::Retries;
use edgelag_model::workload::{
    ArrivalsSpec, DaySpec, Hedge, Mix, OpKind, PopularitySpec, TraceSpec,
};

use crate::spec::locations::ClientLocationsSpec;
use crate::spec::steps::{StepOperation, StepSpec};
use crate::spec::{NO_SPAN, OptionalValue};
use crate::text::SourceRange;

/// A group of clients that run the same workload.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClientSpec {
    /// Client locations: a single location, a list that splits traffic evenly, or weights such as
    /// `{ US = 50, Europe = 35, Tokyo = 15 }`. A country, a continent, or `"world"` expands to a
    /// selection of its cities, weighted by population. You can also use the groups `"edges"` and
    /// `"replicas"`.
    pub(crate) at: Spanned<ClientLocationsSpec>,
    /// The namespace that these clients use. Required if the scenario has several, unless you set
    /// `steps`.
    pub(crate) namespace: Option<Spanned<String>>,
    /// Total read rate, such as `"3000/s"`. Operations arrive as a Poisson process, split across
    /// locations evenly or by weight. Use either total rates like this one, or `arrivals` with
    /// `mix`. To switch forms in an inherited client, set both keys of the new form. To model
    /// polling, use a schedule such as `"every 30s"`, which reads every key from every location.
    #[schemars(extend("x-replaces" = ["arrivals", "trace"]))]
    pub(crate) reads: Option<Spanned<RateOrSchedule>>,
    /// Total write rate, or a heartbeat schedule, in the same format as `reads`; 0 by default.
    #[schemars(extend("x-replaces" = ["mix"]))]
    pub(crate) writes: Option<Spanned<RateOrSchedule>>,
    /// Total rate of read-modify-write updates, split across locations like `reads`; 0 by default.
    #[schemars(extend("x-replaces" = ["mix"]))]
    pub(crate) updates: Option<Spanned<Rate>>,
    /// Total delete rate, split across locations like `reads`; 0 by default.
    #[schemars(extend("x-replaces" = ["mix"]))]
    pub(crate) deletes: Option<Spanned<Rate>>,
    /// The arrival process across all locations, as an alternative to rates such as `reads`.
    #[schemars(extend("x-replaces" = ["reads", "trace"]))]
    pub(crate) arrivals: Option<Spanned<ArrivalsSpec>>,
    /// A recorded trace to replay. It replaces total rates, `arrivals`, `mix`, and `day`, including
    /// any inherited from a base scenario.
    #[schemars(extend("x-replaces" = ["reads", "writes", "updates", "deletes", "arrivals", "per_location", "mix", "day", "keys", "write_keys"]))]
    pub(crate) trace: Option<Spanned<TraceSpec>>,
    /// Whether this group's rates and counts apply per location. By default, they are totals split
    /// across all its locations.
    #[schemars(with = "bool")]
    #[serde(default)]
    pub(crate) per_location: Option<Spanned<bool>>,
    /// Daily traffic curve, in each location's local solar time; constant by default.
    pub(crate) day: Option<Spanned<DaySpec>>,
    /// Flash crowds, by name. Each adds a burst of reads to one hot key.
    #[serde(default)]
    pub(crate) flash: IndexMap<Spanned<String>, Spanned<FlashSpec>>,
    /// Relative weight of each operation type in `arrivals`; only reads by default.
    #[schemars(extend("x-whole" = true, "x-replaces" = ["reads", "writes", "updates", "deletes"]))]
    pub(crate) mix: Option<Spanned<Mix>>,
    /// A flow, or scripted user journey. Each arrival runs these steps in order on one key, except
    /// that a namespace with a different key count gets its own random key. Replaces `namespace`
    /// and `mix`. Without `sessions`, every flow runs as a new user.
    #[schemars(extend("x-replaces" = ["reads", "writes", "updates", "deletes", "namespace", "mix", "trace", "flash"]))]
    pub(crate) steps: Option<Spanned<Vec<Spanned<StepSpec>>>>,
    /// Key access pattern for these clients. By default, they follow the namespace's key
    /// popularity.
    pub(crate) keys: Option<Spanned<ClientKeysSpec>>,
    /// Key access pattern for writes, updates, and deletes; by default the same as `keys`. Set
    /// `shuffled = true` to give reads and writes different hot keys.
    pub(crate) write_keys: Option<Spanned<ClientKeysSpec>>,
    /// Think time between an update's get and put, such as a user editing a form; 0 by default.
    /// Think time doesn't count toward latency. When it is set, the get and the put each have their
    /// own `timeout`.
    pub(crate) think: Option<Spanned<Dist<Duration>>>,
    /// TTL for values that these clients write, like `expirationTtl` in Workers KV, measured from
    /// when the coordinator accepts the write. Reading an expired value returns "not found". By
    /// default, values never expire.
    pub(crate) expires: Option<Spanned<Dist<Duration>>>,
    /// Enables the cache-aside pattern: when a read finds no value, the client writes one with this
    /// TTL, such as `"60s"`. The write doesn't block the read. Requires `reads`; off by default.
    pub(crate) write_on_miss: Option<Spanned<Dist<Duration>>>,
    /// One-way delay between a client and its location; 0 by default.
    pub(crate) access: Option<Dist<Duration>>,
    /// User sessions, which model session guarantees and users moving between locations. By
    /// default, operations are independent.
    pub(crate) sessions: Option<SessionsSpec>,
    /// How long a user's reads bypass caches and go to the primary or leader after that user's
    /// write is acknowledged, as in Rails. Requires `sessions` or `steps`. Off by default.
    pub(crate) primary_after_write: Option<Spanned<Duration>>,
    /// Retry policy for rejected or timed-out operations; none by default.
    pub(crate) retries: Option<Spanned<Retries>>,
    /// Client-side timeout. When it expires, the client retries or gives up, but doesn't cancel the
    /// in-flight request. None by default.
    pub(crate) timeout: Option<Spanned<Duration>>,
    /// Request hedging: a slow read is sent again at the nearest other location in `at`, or at the same
    /// one if there is none. Off by default.
    pub(crate) hedge: Option<Spanned<Hedge>>,
}

impl ClientSpec {
    /// Returns whether each client waits for a response before starting its next operation.
    pub(crate) fn is_closed_loop(&self) -> bool {
        matches!(self.arrivals.value(), Some(ArrivalsSpec::Closed { .. }))
    }

    /// Returns whether rates and counts are per location rather than totals.
    pub(crate) fn is_per_location(&self) -> bool {
        self.per_location.value() == Some(&true)
    }

    /// Returns the spec for a client group that performs only the flow operation at `index`. This
    /// lets steps reuse ordinary client validation.
    pub(crate) fn for_step(&self, index: usize) -> ClientSpec {
        let operations = self.step_operations();
        let mut spec = ClientSpec {
            reads: None,
            writes: None,
            updates: None,
            deletes: None,
            trace: None,
            mix: None,
            ..self.clone()
        };
        if let Some(&StepOperation { kind, namespace }) = operations.get(index) {
            spec.namespace = Some(namespace.clone());
            spec.mix = Some(Spanned::new(namespace.span(), Mix::only(kind)));
        }

        // If a client option such as `hedge` applies to none of the steps, leave it on the first
        // step so that validation reports it.
        let applies_to = |kinds: &[OpKind]| {
            let can_use = |operation: &StepOperation| kinds.contains(&operation.kind);
            operations.get(index).is_some_and(can_use)
                || (index == 0 && !operations.iter().any(can_use))
        };
        if !applies_to(&[OpKind::Read]) {
            spec.hedge = None;
        }
        if !applies_to(&[OpKind::Update]) {
            spec.think = None;
        }
        if !applies_to(&[OpKind::Write, OpKind::Update]) {
            spec.expires = None;
        }
        if !applies_to(&WRITE_KINDS) {
            spec.primary_after_write = None;
        }
        spec
    }

    pub(crate) fn step_operations(&self) -> Vec<StepOperation<'_>> {
        self.steps
            .value()
            .into_iter()
            .flatten()
            .filter_map(|step| step.get_ref().operations().next())
            .collect()
    }

    /// Yields each of `reads`, `writes`, `updates`, and `deletes` that is set.
    pub(crate) fn total_rates(&self) -> impl Iterator<Item = TotalRate> {
        let widen =
            |rate: &Spanned<Rate>| Spanned::new(rate.span(), RateOrSchedule::Rate(*rate.get_ref()));
        let rates = [
            self.reads.clone(),
            self.writes.clone(),
            self.updates.as_ref().map(widen),
            self.deletes.as_ref().map(widen),
        ];
        zip(OpKind::ALL, rates).filter_map(|(kind, rate)| {
            let rate = rate?;
            Some(TotalRate {
                kind,
                value: *rate.get_ref(),
                span: rate.span(),
            })
        })
    }
}

/// The scenario key for each operation's total rate, in [`OpKind::ALL`] order.
pub(crate) const TOTAL_RATE_KEYS: [&str; 4] = ["reads", "writes", "updates", "deletes"];

/// A client group's overall rate or schedule for one operation type.
pub(crate) struct TotalRate {
    pub(crate) kind: OpKind,
    pub(crate) value: RateOrSchedule,
    pub(crate) span: SourceRange,
}

impl TotalRate {
    /// Returns a fixed schedule's interval, or `None` for a plain rate.
    pub(crate) fn interval(&self) -> Option<Duration> {
        match self.value {
            RateOrSchedule::Every(interval) => Some(interval),
            RateOrSchedule::Rate(_) => None,
        }
    }

    /// Returns the `[client.NAME]` key that sets this rate, such as `reads`.
    pub(crate) fn key(&self) -> &'static str {
        TOTAL_RATE_KEYS[self.kind as usize]
    }
}

/// A traffic peak, which temporarily multiplies every client group's rates. Closed-loop clients,
/// schedules, traces, and flash crowds are unaffected. Peaks must not overlap.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PeakSpec {
    /// Start time within a trial. By default, the peak is tried at each high point of the daily
    /// traffic curve. Without a curve, it is centered in the measurement window.
    pub(crate) start: Option<Duration>,
    /// Duration, including both ramps.
    #[serde(rename = "for")]
    pub(crate) lasting: Duration,
    /// Duration of each linear ramp (ramp-up and ramp-down); 0s by default.
    #[serde(default)]
    pub(crate) ramp: Duration,
    /// Traffic multiplier once the peak has ramped up; 1 to 1,000,000.
    pub(crate) factor: f64,
}

/// A flash crowd: a burst of reads for one hot key, on top of all other traffic.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FlashSpec {
    /// Index of the hot key. Key 0 is the most popular.
    pub(crate) key: u32,
    /// Start time within a trial. By default, the crowd is tried at each high point of the daily
    /// traffic curve. Without a curve, it is centered in the measurement window.
    pub(crate) start: Option<Duration>,
    /// Duration, including both ramps.
    #[serde(rename = "for")]
    pub(crate) lasting: Duration,
    /// Duration of each linear ramp (ramp-up and ramp-down); 0s by default.
    #[serde(default)]
    pub(crate) ramp: Duration,
    /// Peak read rate as a multiple of the clients' mean read rate; 1 or more. Set either `factor`
    /// or `extra`.
    pub(crate) factor: Option<f64>,
    /// Total read rate that the crowd adds at its peak. Set either `factor` or `extra`.
    pub(crate) extra: Option<Rate>,
}

/// A client group's key access pattern. The key count and sizes still come from the namespace.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClientKeysSpec {
    /// Key popularity distribution for these operations; the namespace's by default.
    pub(crate) popularity: Option<PopularitySpec>,
    /// Whether to reshuffle the popularity ranking in each trial. Otherwise, the lowest-numbered
    /// keys are the hottest, as in the namespace. False by default.
    #[serde(default)]
    pub(crate) shuffled: bool,
    /// Key locality, for per-user data such as preferences: the fraction of operations that target
    /// keys owned by the client's location. The rest can target any key. Each location owns keys in
    /// proportion to its traffic, and `popularity` then applies within each location's keys, for
    /// all clients. By default, all locations share the same keys.
    pub(crate) at_home: Option<Probability>,
}

/// User sessions. edgelag checks session guarantees by comparing each read with the same user's
/// earlier reads and writes.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SessionsSpec {
    /// Total number of users, which must work out to 1 to 10,000,000 per location. Every location
    /// gets one user, and the rest are distributed in proportion to traffic. Each operation is
    /// assigned to a random user from its location.
    pub(crate) users: Spanned<u32>,
    /// Probability that an operation is routed to another of the group's locations, chosen at
    /// random; 0 by default.
    #[serde(default = "no_route_changes")]
    pub(crate) route_change: Spanned<Probability>,
    /// Whether a rerouted user stays at the new location until the next route change; true by default.
    /// Users then move to a quieter location less often, so that each keeps its share of the traffic.
    /// If false, the change affects only one operation.
    #[serde(default = "defaults::yes")]
    pub(crate) sticky: bool,
}

fn no_route_changes() -> Spanned<Probability> {
    Spanned::new(NO_SPAN, Probability::ZERO)
}
