//! Client populations as written in a scenario: `[client.NAME]`, and the peaks of their traffic:
//! `[peak.NAME]`.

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

/// A population of clients with the same behavior.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClientSpec {
    /// Their locations: one, a list with equal shares of the traffic, or weights such as `{ US =
    /// 50, Europe = 35, Tokyo = 15 }`. A country, a continent or `"world"` expands to some of its
    /// cities, weighted by population. `"edges"` and `"replicas"` are groups, too.
    pub(crate) at: Spanned<ClientLocationsSpec>,
    /// The namespace that they use. Required if there are several, unless they have `steps`.
    pub(crate) namespace: Option<Spanned<String>>,
    /// Total rate of reads, such as `"3000/s"`. All total rates are split evenly over the
    /// locations, or by weight, and arrive as a Poisson process. Set either total rates, or
    /// `arrivals` and `mix`. To switch from an inherited form, set both keys of the new one.
    /// For polling, `"every 30s"` reads each key at each location on that schedule.
    #[schemars(extend("x-replaces" = ["arrivals", "trace"]))]
    pub(crate) reads: Option<Spanned<RateOrSchedule>>,
    /// Total rate of writes, or a schedule for heartbeats, as for `reads`; 0 by default.
    #[schemars(extend("x-replaces" = ["mix"]))]
    pub(crate) writes: Option<Spanned<RateOrSchedule>>,
    /// Total rate of read-modify-write updates, as for `reads`; 0 by default.
    #[schemars(extend("x-replaces" = ["mix"]))]
    pub(crate) updates: Option<Spanned<Rate>>,
    /// Total rate of deletes, as for `reads`; 0 by default.
    #[schemars(extend("x-replaces" = ["mix"]))]
    pub(crate) deletes: Option<Spanned<Rate>>,
    /// The arrival process across all locations, as an alternative to rates such as `reads`.
    #[schemars(extend("x-replaces" = ["reads", "trace"]))]
    pub(crate) arrivals: Option<Spanned<ArrivalsSpec>>,
    /// A recorded trace to replay, instead of total rates, `arrivals`, `mix` and `day`. If this
    /// scenario extends another scenario, the trace also replaces those that are set there.
    #[schemars(extend("x-replaces" = ["reads", "writes", "updates", "deletes", "arrivals", "per_location", "mix", "day", "keys", "write_keys"]))]
    pub(crate) trace: Option<Spanned<TraceSpec>>,
    /// Whether every rate and count of these clients applies at each of their locations. By default
    /// they are totals, which are split over the locations.
    #[schemars(with = "bool")]
    #[serde(default)]
    pub(crate) per_location: Option<Spanned<bool>>,
    /// Daily rate pattern in the local solar time of each location; constant by default.
    pub(crate) day: Option<Spanned<DaySpec>>,
    /// Flash crowds, by name: additional reads of one key for a limited time.
    #[serde(default)]
    pub(crate) flash: IndexMap<Spanned<String>, Spanned<FlashSpec>>,
    /// Mix of the operations in `arrivals`, by weight; only reads by default.
    #[schemars(extend("x-whole" = true, "x-replaces" = ["reads", "writes", "updates", "deletes"]))]
    pub(crate) mix: Option<Spanned<Mix>>,
    /// A flow: each arrival runs these steps in order, on the same key. A namespace of
    /// another size gets its own random key. Replaces `namespace` and `mix`.
    /// Without `sessions`, each flow has a new user.
    #[schemars(extend("x-replaces" = ["reads", "writes", "updates", "deletes", "namespace", "mix", "trace", "flash"]))]
    pub(crate) steps: Option<Spanned<Vec<Spanned<StepSpec>>>>,
    /// How these clients choose keys. By default they use the popularity that the namespace sets.
    pub(crate) keys: Option<Spanned<ClientKeysSpec>>,
    /// How these clients choose the keys that they write, update and delete; by default the same as
    /// `keys`. With `shuffled = true`, the most written keys differ from the most read keys.
    pub(crate) write_keys: Option<Spanned<ClientKeysSpec>>,
    /// Time between the get and the put of an update, such as the time a user spends editing a
    /// form; 0 by default. It is not part of the latency. `timeout` then applies to the get and to
    /// the put separately.
    pub(crate) think: Option<Spanned<Dist<Duration>>>,
    /// Lifetime of the values that these clients write, like `expirationTtl` in Workers KV. It
    /// starts when the coordinator accepts the write. Expired values are "not found". By default,
    /// values do not expire.
    pub(crate) expires: Option<Spanned<Dist<Duration>>>,
    /// Uses the store as a cache: whenever a read finds no value, the client writes one that
    /// expires after this time, such as `"60s"`. The read doesn't wait for the write. Needs
    /// `reads`; off by default.
    pub(crate) write_on_miss: Option<Spanned<Dist<Duration>>>,
    /// One-way delay between a client and its location; 0 by default.
    pub(crate) access: Option<Dist<Duration>>,
    /// User sessions, for session guarantees, and how users move. By default operations are
    /// independent.
    pub(crate) sessions: Option<SessionsSpec>,
    /// For this long after a user's write is acknowledged, that user's reads bypass the caches and
    /// go to the primary or leader, as in Rails. Requires `sessions` or `steps`. Off by default, or
    /// with `"0s"`.
    pub(crate) primary_after_write: Option<Spanned<Duration>>,
    /// Retries of operations that were rejected or timed out; none by default.
    pub(crate) retries: Option<Spanned<Retries>>,
    /// Client timeout. The operation then fails or is retried, but its request continues. None by
    /// default.
    pub(crate) timeout: Option<Spanned<Duration>>,
    /// Hedging: resends slow reads. Off by default.
    pub(crate) hedge: Option<Spanned<Hedge>>,
}

impl ClientSpec {
    /// Whether each client starts its next operation only after the previous response.
    pub(crate) fn is_closed_loop(&self) -> bool {
        matches!(self.arrivals.value(), Some(ArrivalsSpec::Closed { .. }))
    }

    /// Whether rates and counts apply at each location, instead of being totals.
    pub(crate) fn is_per_location(&self) -> bool {
        self.per_location.value() == Some(&true)
    }

    /// The table as clients without steps would write it, if they did only the step at `index`. So
    /// each step passes the same checks as other clients.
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

        // An option that no step can use stays with the first one, whose checks report it.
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

/// The keys of the total rates, in the order of [`OpKind::ALL`].
pub(crate) const TOTAL_RATE_KEYS: [&str; 4] = ["reads", "writes", "updates", "deletes"];

/// The rate of one kind of operations, over all locations of a population.
pub(crate) struct TotalRate {
    pub(crate) kind: OpKind,
    pub(crate) value: RateOrSchedule,
    pub(crate) span: SourceRange,
}

impl TotalRate {
    /// Returns the interval if this is a schedule.
    pub(crate) fn interval(&self) -> Option<Duration> {
        match self.value {
            RateOrSchedule::Every(interval) => Some(interval),
            RateOrSchedule::Rate(_) => None,
        }
    }

    /// Its key in `[client.NAME]`.
    pub(crate) fn key(&self) -> &'static str {
        TOTAL_RATE_KEYS[self.kind as usize]
    }
}

/// A traffic peak, which temporarily multiplies the rates of all clients. It does not affect closed
/// loops, schedules, traces or flash crowds. Peaks must not overlap.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PeakSpec {
    /// Start time within a trial. By default, it is the worst time of a daily curve, or else
    /// centered in the measured time.
    pub(crate) start: Option<Duration>,
    /// Duration, including both ramps.
    #[serde(rename = "for")]
    pub(crate) lasting: Duration,
    /// Duration of each linear ramp, up at the start and down at the end; 0s by default.
    #[serde(default)]
    pub(crate) ramp: Duration,
    /// Traffic between the ramps, as a multiple of the usual traffic; 1 to 1,000,000.
    pub(crate) factor: f64,
}

/// A flash crowd: reads one key for a limited time, in addition to all other traffic.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FlashSpec {
    /// Index of the key that the crowd reads. Keys are numbered from 0, the most popular one.
    pub(crate) key: u32,
    /// Start time within a trial. By default, it is the worst time of a daily curve, or else
    /// centered in the measured time.
    pub(crate) start: Option<Duration>,
    /// Duration, including both ramps.
    #[serde(rename = "for")]
    pub(crate) lasting: Duration,
    /// Duration of each linear ramp, up at the start and down at the end; 0s by default.
    #[serde(default)]
    pub(crate) ramp: Duration,
    /// Peak read rate as a multiple of the clients' mean read rate; 1 or more. Set either `factor`
    /// or `extra`.
    pub(crate) factor: Option<f64>,
    /// Additional reads per second at the peak, in total. Set either `factor` or `extra`.
    pub(crate) extra: Option<Rate>,
}

/// How one population chooses its keys. The namespace still sets the number of keys and their
/// sizes.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ClientKeysSpec {
    /// How these operations are distributed over the keys; as in the namespace by default.
    pub(crate) popularity: Option<PopularitySpec>,
    /// Whether to shuffle which keys are popular. Each trial draws a new order. If false, the first
    /// keys are the most popular, as in the namespace. False by default.
    #[serde(default)]
    pub(crate) shuffled: bool,
    /// For per-user data, such as preferences: the fraction of each location's operations that use
    /// its own keys. The rest use any key. Locations own keys in proportion to their traffic, and
    /// `popularity` then applies within each location's keys, for all clients. By default, all
    /// locations use the same keys.
    pub(crate) at_home: Option<Probability>,
}

/// User sessions. Each read is checked against what its user has read and written before (session
/// guarantees).
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SessionsSpec {
    /// Total number of users, 1 to 10,000,000 for each location. Each location is home to one user,
    /// and the others are split like the traffic. An operation belongs to a random user of its
    /// location.
    pub(crate) users: Spanned<u32>,
    /// Probability that an operation enters at a different, randomly chosen location of these
    /// clients; 0 by default.
    #[serde(default = "no_route_changes")]
    pub(crate) route_change: Spanned<Probability>,
    /// Whether the user stays at the new location until the next change. If false, only that one
    /// operation enters there. True by default.
    #[serde(default = "defaults::yes")]
    pub(crate) sticky: bool,
}

fn no_route_changes() -> Spanned<Probability> {
    Spanned::new(NO_SPAN, Probability::ZERO)
}
