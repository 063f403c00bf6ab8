//! The planner's tuning constants, grouped by the checks to rerun after changing one.
//!
//! A constant that only makes sense within one formula stays next to that formula.

use edgelag_base::Duration;

// Budget
//
// `benches/audit/length.py` and `benches/audit/budget.py` measure the resulting CPU time.

/// The per-case event budget at `effort = 1`, and roughly the CPU seconds that it takes.
pub(crate) const BUDGET: f64 = 1.5e8;
pub(crate) const BUDGET_SECONDS: f64 = 20.0;

/// How many budgets the first round may be predicted to cost. Above that, a case is rejected unless
/// it sets its own duration.
pub(crate) const MAX_OVERDRAFT: f64 = 10.0;

/// A case that can't be sampled is fast-forwarded if its first round would cost more budgets than this.
pub(crate) const FAST_FORWARD_ABOVE: f64 = 1.0;

/// How many budgets the first round may cost when a case is fast-forwarded after its first trials.
pub(crate) const MAX_SECOND_TRY: f64 = 4.0;

/// Fast-forwarding has to save at least this factor to be worth what it leaves out.
pub(crate) const MIN_SAVING: f64 = 2.0;

/// The fraction of the budget that a fast-forwarded trial lengthens its windows to use.
pub(crate) const WINDOW_BUDGET_FRACTION: f64 = 1.0 / 16.0;

/// The shortest window that stands for a plateau, and the shortest time that is simulated on either
/// side of a change.
pub(crate) const MIN_WINDOW: Duration = Duration::from_secs(2);
pub(crate) const MIN_EDGE: Duration = Duration::from_secs(1);

/// The factor by which all three grow when a plateau turns out not to be steady.
pub(crate) const SETTLING_GROWTH: u32 = 4;

/// The budget multiplier for cases where rare stalls dominate a queue. Each stall counts as one
/// observation, and a tail percentile needs about 20.
pub(crate) const STALL_BUDGET_FACTOR: f64 = 1.5;

/// The target fraction of the budget for the first round of trials. Keeping it small lets clear-cut
/// cases finish quickly.
pub(crate) const FIRST_ROUND_FRACTION: f64 = 1.0 / 32.0;

/// Bounds on the first round's trial count.
pub(crate) const MIN_FIRST_TRIALS: u32 = 4;
pub(crate) const MAX_FIRST_TRIALS: u32 = 10;

/// The assumed worst-case ratio of a trial's actual cost to its estimate. If such an overrun would
/// exceed the budget, the planner can schedule pilot trials to measure the cost before the rest of
/// the first round runs.
pub(crate) const MAX_UNDERESTIMATE: f64 = 3.0;

/// The number of pilot trials. Two is the minimum for a confidence interval.
pub(crate) const PILOT_TRIALS: u32 = 2;

/// How often a case can be extended. Each time at least quadruples what was too short. A sampled
/// trial costs about the same at any length, so the budget alone wouldn't stop it.
pub(crate) const MAX_EXTENSIONS: u8 = 4;

// Trial length
//
// `benches/audit/audit.py` checks verdicts and interval coverage against closed-form results.
// `tests/it/sizing/short_runs.rs` has regression tests for trials that were too short.

/// The minimum number of operations that the planner aims for in a stationary trial. Below this,
/// setting up the trial and saving its results dominate the cost.
pub(crate) const MIN_OPERATIONS: f64 = 15_000.0;

/// Target counts per trial for each operation kind and each random fault. Meeting them keeps the
/// variance between trials low.
pub(crate) const TARGET_OPERATIONS_PER_KIND: f64 = 20.0;
pub(crate) const TARGET_FAULTS: f64 = 3.0;

/// The number of requests each closed-loop client must send before the clients' synchronized start
/// stops mattering.
pub(crate) const MIN_CYCLES: f64 = 100.0;

/// The operation cap when lengthening an unsampled trial to observe enough events.
pub(crate) const MAX_OPERATIONS: f64 = 400_000.0;

// Warm-up
//
// `benches/audit/length.py` compares default runs against trials eight times as long. A test in
// `tests/it/sizing.rs` also checks that scenarios with long delays settle before measurement
// starts.

/// The typical time for replication lag to reach its steady-state distribution.
pub(crate) const LAG_SETTLING_TIME: Duration = Duration::from_secs(1);

/// The number of times a bounded cache must turn over to reach steady state. A cache that fills in
/// 10 s counts as settled after `TURNOVERS` × 10 s.
pub const TURNOVERS: f64 = 2.0;

/// A cache counts as warm once its compulsory (first-access) miss rate drops to this level.
pub(crate) const MAX_COMPULSORY_MISS_RATE: f64 = 1e-6;

/// The number of time constants to wait for the initial transient to decay below 1% (e⁻⁵ ≈ 0.7%).
pub(crate) const RELAXATION_TIMES: f64 = 5.0;

/// A floor on |1 − utilization|. Settling times diverge near saturation, where the load estimate is
/// too coarse to predict them.
pub(crate) const MIN_DISTANCE_FROM_SATURATION: f64 = 0.005;

/// The longest server stall that the warm-up accounts for, as a multiple of the mean service time.
pub(crate) const MAX_STALL_SERVICES: f64 = 1e5;

/// Caps the settling time at ten years. No store runs longer than that, so anything slower
/// effectively never settles.
pub(crate) const MAX_SETTLING_TIME: Duration = Duration::from_secs(3_650 * 86_400);

// Sample accuracy
//
// Setting these too low biases the results. Check for bias with `benches/audit/sampled_vs_full.py`,
// and with `matches_full_run.rs` and `long_effects.rs` in `src/sim/tests/it/sampling/`.

/// The minimum margin, or unmeasured time simulated on each side of a sampling window. It covers
/// in-flight operations, which exist even without caching or replication lag.
pub(crate) const MIN_MARGIN: Duration = Duration::from_secs(1);

/// The minimum sampling window margin, in rate-limited writes. A key throttled by `writes_per_key`
/// accepts writes periodically, in phase with the start of traffic, which biases short windows. A
/// window spans twice this many writes, which keeps the error within 1%.
pub(crate) const THROTTLED_WRITES_PER_MARGIN: f64 = 25.0;

/// The minimum time to simulate in full after an incident, as a multiple of the sampling window's
/// margin. Caches that refilled at the same time take a few lifetimes to desynchronize.
pub(crate) const RECOVERY_MARGINS: u64 = 3;

/// The longest period (two hours) that one sampling window may represent when traffic follows a
/// daily curve. A period always spans at least one timeline slice, even if the slice is longer.
pub(crate) const MAX_DAILY_PERIOD: Duration = Duration::from_secs(2 * 3_600);

/// The minimum number of sampled entries that each eviction queue must fit, where an entry takes
/// the space of all the keys it represents. Fewer entries make eviction times too noisy: a value of
/// 100 overestimated p99 staleness by 3.5%.
pub(crate) const MIN_ENTRIES_PER_QUEUE: f64 = 200.0;

/// The operation budget for a sampled trial with busy queues. Each queue sees about 50,000 requests
/// during an incident, enough to estimate its load to within 0.5%.
pub(crate) const BUSY_QUEUE_OPERATIONS: f64 = 600_000.0;

/// The operation budget for a sampled trial whose machines stay below `MODERATE_UTILIZATION`. Waits
/// grow as 1 / (1 − utilization), so a 1% error in the load changes them by only about 5%.
pub(crate) const MODERATE_LOAD_OPERATIONS: f64 = 200_000.0;
pub(crate) const MODERATE_UTILIZATION: f64 = 0.8;

/// The operation budget per client or coordinator that hedges at a latency quantile. A hedger sends
/// its first 100 reads unhedged, and this budget limits such reads to 1% of the total.
pub(crate) const OPERATIONS_PER_HEDGER: f64 = 20_000.0;

/// Thinning must keep this many reads per key, on average, in the time it takes to evict an idle
/// entry. The probability of keeping none is then e⁻²⁰ ≈ 2 × 10⁻⁹.
pub(crate) const READS_TO_STAY_CACHED: f64 = 20.0;

// Sample efficiency
//
// These trade CPU time against interval width. A poor value shows up as slow or inconclusive
// runs in `benches/audit/audit.py`.

/// The default operation count above which a trial is sampled. A trial this size takes a few
/// seconds.
pub const SAMPLED_ABOVE: f64 = 1e7;

/// The default operation budget for a sampled trial. Five such trials estimate a rate to within
/// about one percentage point.
pub const DEFAULT_OPERATIONS: f64 = 1e6;

/// The operation budget for a sampled trial when the planner chose the duration and
/// `prefers_sampling` is true.
pub(crate) const SAMPLED_OPERATIONS: f64 = 100_000.0;

/// The minimum speedup that justifies shortening the sampling window and so measuring fewer
/// operations.
pub(crate) const MIN_SPEEDUP: f64 = 1.25;

/// Below this many effective writes per trial (see `effective_write_rate`), it pays to give
/// rare writes dedicated sampling windows.
pub(crate) const FEW_WRITES: f64 = 10.0;

/// Scales down the trial size when writes that affect staleness are too rare to appear in most
/// trials. Many small trials are then more informative than a few large ones.
pub(crate) const SCARCE_WRITES_SCALE: f64 = 0.15;

/// The minimum number of items (groups of keys sampled together) to sample. Even equally popular
/// items differ in other ways, such as size.
pub(crate) const MIN_STRATA: u32 = 64;

/// The fraction of a trial's operations allotted to one hot key's thinned reads.
pub(crate) const HOT_KEY_FRACTION: f64 = 1.0 / 200.0;

/// The fraction of a trial's operation budget for thinned reads when there are few keys. Keep it
/// well below 0.5, or no schedule with thinning will fit the planner's target of half the budget.
pub(crate) const ALL_KEYS_FRACTION: f64 = 0.2;

/// The minimum number of reads that thinning keeps per cache entry, since the entry's fetch has to
/// be simulated anyway.
pub(crate) const MIN_READS_PER_ENTRY: f64 = 2.0;

/// The cost of simulating a fetch, relative to a cache hit.
pub(crate) const FETCH_COST: f64 = 2.0;

/// The assumed covariance between the outcomes (stale or fresh) of two reads of one key, which are
/// correlated because they depend on the same writes. The maximum possible value is 0.25.
pub(crate) const SHARED_VARIANCE: f64 = 0.1;

/// How much relative error matters in write metrics, compared to read metrics. Even rare writes
/// must be sampled, since they have their own metrics.
pub(crate) const WRITE_ERROR_WEIGHT: f64 = 0.1;
