//! The planner's tuning constants, grouped by the checks to rerun after changing one.
//!
//! A constant that only makes sense within one formula stays next to that formula.

use edgelag_base::Duration;

// Budget
//
// `benches/audit/length.py` and `benches/audit/budget.py` measure the CPU time that these lead to.

/// The events that a case may take at `effort = 1`: about 20 CPU seconds.
pub(crate) const BUDGET: f64 = 1.5e8;

/// The factor on the budget if rare stalls dominate a queue. Each stall is one observation, and a
/// tail percentile needs about twenty.
pub(crate) const STALL_BUDGET_FACTOR: f64 = 1.5;

/// The part of the budget that the first round takes, so that easy questions finish soon.
pub(crate) const FIRST_ROUND_FRACTION: f64 = 1.0 / 32.0;

/// The limits of the number of trials in the first round.
pub(crate) const MIN_FIRST_TRIALS: u32 = 4;
pub(crate) const MAX_FIRST_TRIALS: u32 = 10;

/// A trial can cost this many times its prediction. If that could exceed the budget, a pilot
/// measures the cost before the rest of the first round runs.
pub(crate) const MAX_UNDERESTIMATE: f64 = 3.0;

/// The fewest trials that give a confidence interval.
pub(crate) const PILOT_TRIALS: u32 = 2;

// Trial length
//
// `benches/audit/audit.py` checks verdicts and interval coverage against closed forms, and
// `tests/it/sizing/short_runs.rs` has the cases that short trials got wrong.

/// A trial with fewer operations would spend most of its time on being set up and saved.
pub(crate) const MIN_OPERATIONS: f64 = 15_000.0;

/// The operations of each kind and the random faults that a trial should have, so that trials
/// resemble one another.
pub(crate) const TARGET_OPERATIONS: f64 = 20.0;
pub(crate) const TARGET_FAULTS: f64 = 3.0;

/// The clients of a closed loop all start at once. After this many requests each, that is
/// negligible.
pub(crate) const MIN_CYCLES: f64 = 100.0;

/// Waiting for those events makes a trial at most this large, unless it is sampled.
pub(crate) const MAX_OPERATIONS: f64 = 400_000.0;

// Warm-up
//
// `benches/audit/length.py` compares default runs with trials eight times as long. See also
// `warmup_covers_slow_settings` in `tests/it/sizing.rs`.

/// Time after which the lag of replicas has usually reached its long-run distribution.
pub(crate) const LAG_SETTLING_TIME: Duration = Duration::from_secs(1);

/// How often a cache of limited capacity must fill before it is in its long-run state. A cache that
/// fills in 10 s is taken to have settled after `TURNOVERS` × 10 s.
pub const TURNOVERS: f64 = 2.0;

/// Caches are full once at most this share of reads is the first read of its key.
pub(crate) const MAX_COMPULSORY_MISS_RATE: f64 = 1e-6;

/// After this many mean times between events, less than 1% of a start is left.
pub(crate) const RELAXATION_TIMES: f64 = 5.0;

/// Closer to saturation, settling times explode, and the estimate of the load is too coarse for
/// them.
pub(crate) const MIN_DISTANCE_FROM_SATURATION: f64 = 0.005;

/// The warm-up covers stalls of up to this many mean service times.
pub(crate) const MAX_STALL_SERVICES: f64 = 1e5;

/// Ten years. Nobody runs a store for longer, so whatever has not settled by then never does.
pub(crate) const MAX_SETTLING_TIME: Duration = Duration::from_secs(3_650 * 86_400);

// Sample accuracy
//
// Values that are too small bias the results. `benches/audit/sampled_vs_full.py`, and
// `beside_full.rs` and `long_effects.rs` in `src/sim/tests/it/sampling/`, check for that.

/// Even without caches and lags, operations are in flight for a moment.
pub(crate) const MIN_MARGIN: Duration = Duration::from_secs(1);

/// A key at its `writes_per_key` accepts writes in a rhythm that begins with the traffic. This many
/// of them are in a margin, and twice as many in a window, which makes the error at most 1%.
pub(crate) const THROTTLED_WRITES_PER_MARGIN: f64 = 25.0;

/// After an incident, at least this many margins are simulated in full. Caches that were refilled
/// together need some lifetimes to fall out of step.
pub(crate) const RECOVERY_MARGINS: u64 = 3;

/// If the rate follows the day, no period is longer than two hours, or than one slice.
pub(crate) const MAX_DAILY_PERIOD: Duration = Duration::from_secs(2 * 3_600);

/// At least this many entries of the widest strata fit into each queue of a cache. With fewer, the
/// time until an eviction varies too much: with 100, the p99 of staleness was 3.5% too long.
pub(crate) const MIN_ENTRIES_PER_QUEUE: f64 = 200.0;

/// The work of a sampled trial with busy queues. It sends about 50,000 requests through each of
/// them during an incident, which gives the load to within half a percent.
pub(crate) const BUSY_QUEUE_OPERATIONS: f64 = 600_000.0;

/// Whoever hedges by a quantile does not hedge the first 100 reads. With this many operations,
/// those are 1% of the reads.
pub(crate) const OPERATIONS_PER_HEDGER: f64 = 20_000.0;

/// A time in which this many reads are expected passes without one in 2 of 10⁹ cases.
pub(crate) const READS_TO_STAY_CACHED: f64 = 20.0;

// Sample efficiency
//
// These trade CPU time against interval width. A poor value shows up as slow or inconclusive
// runs in `benches/audit/audit.py`.

/// By default, trials with more operations are sampled. This many take some seconds.
pub const SAMPLED_ABOVE: f64 = 1e7;

/// The default work of a sampled trial. Five such trials give shares within about one point.
pub const DEFAULT_OPERATIONS: f64 = 1e6;

/// The work of a sampled trial whose duration edgelag has chosen, if it is sampled early.
pub(crate) const SAMPLED_OPERATIONS: f64 = 100_000.0;

/// A shorter window is not worth its few operations unless it saves this factor of the work.
pub(crate) const MIN_SPEEDUP: f64 = 1.25;

/// With fewer writes that matter in a trial, it pays to give rare ones windows of their own.
pub(crate) const FEW_WRITES: f64 = 10.0;

/// If most trials have no write that matters, many small ones say more than a few large ones.
pub(crate) const SCARCE_WRITES_SCALE: f64 = 0.15;

/// Even equally popular items differ, for example in size. So at least this many are drawn.
pub(crate) const MIN_STRATA: u32 = 64;

/// The thinned reads of a hot key take this share of the operations of a trial.
pub(crate) const HOT_KEY_FRACTION: f64 = 1.0 / 200.0;

/// If there are few keys, their thinned reads take this share together. It must be well below the
/// half that a schedule may take, or none with thinned reads would be affordable.
pub(crate) const ALL_KEYS_FRACTION: f64 = 0.2;

/// Thinning leaves at least this many reads for each entry of a cache, since its fetch is
/// simulated anyway.
pub(crate) const MIN_READS_PER_ENTRY: f64 = 2.0;

/// The work of a fetch, as a multiple of that of a hit.
pub(crate) const FETCH_COST: f64 = 2.0;

/// The variance of "a read is stale" that all reads of a key share, because they depend on the same
/// writes. It is at most a quarter.
pub(crate) const SHARED_VARIANCE: f64 = 0.1;

/// Writes have metrics of their own, however rare they are. Their relative error counts this much
/// beside that of reads.
pub(crate) const WRITE_ERROR_WEIGHT: f64 = 0.1;
