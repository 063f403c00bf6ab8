//! Finds and explains a typical stale read for the run's report page.
//!
//! To keep the overhead low, this module skips fix testing, traces a single key, and tries to stop
//! once a write to that key is visible everywhere.

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_experiment::CaseTrials;
use edgelag_model::case::{Case, ClientGroup};
use edgelag_scenario::Scenario;
use edgelag_sim::counters::SpreadWrite;
use edgelag_sim::oracle::Cause;
use edgelag_sim::{Record, trace_key_alone, trace_key_until};

use super::explanation::Explanation;
use super::facts::{ReadHistory, find_served_value};
use super::selection::{pick_typical, weighted_median};

/// A key that likely had stale reads in a completed trial.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StaleKey {
    case_label: String,
    trial: u32,
    namespace: NamespaceIx,
    key: KeyId,
    /// The replay cutoff, chosen so that the replay usually includes a read that finally sees the
    /// missed write.
    until: Time,
    /// The namespace's most common staleness cause in this trial.
    main_cause: Cause,
}

/// A representative stale read and its explanation.
#[derive(Debug)]
pub struct TypicalRead {
    /// The case's index in the scenario.
    pub case: usize,
    /// The trial that contains the read.
    pub trial: u32,
    /// Why the read was stale.
    pub explanation: Explanation,
}

/// The replay budget, as a fraction of the run's operations.
const BUDGET_FRACTION: f64 = 0.03;
/// The minimum replay budget, in operations (about 10 ms of work).
const MIN_BUDGET: f64 = 6_000.0;
/// The maximum operations when replaying a sampled trial. A full replay, if needed, takes a few
/// seconds at this size.
pub(super) const MAX_SAMPLED_OPERATIONS: f64 = 1.5e6;

/// An approximate cap on trace size, so memory use doesn't grow with trial duration.
const MAX_TRACE_BYTES: f64 = 16e6;
/// Estimated trace growth per operation on the traced key.
const TRACE_BYTES_PER_OPERATION: f64 = 400.0;
/// The cost of replaying only one key's reads, as a fraction of a full trial.
const SINGLE_KEY_COST: f64 = 0.3;
/// A write expected to cause at least this many stale reads makes a good example. The earliest such
/// write is preferred.
const ENOUGH_STALE_READS: f64 = 10.0;
/// How many hot keys to try in a sampled trial, where any one key may have no measured write.
const HOT_KEYS: u32 = 4;

impl StaleKey {
    /// Picks a key from the writes whose propagation the first trial tracked.
    ///
    /// Prefers the earliest write with at least `ENOUGH_STALE_READS` expected stale reads, and
    /// falls back to the write with the most. A sampled trial instead uses the median write,
    /// weighted by expected stale reads. Skips namespaces that merge conflicting writes. Returns
    /// `None` if no read was stale or no tracked write became visible everywhere.
    pub fn new(trials: &CaseTrials) -> Option<StaleKey> {
        let case = trials.case;
        let trial = trials.trials.first()?;

        let mut writes = Vec::new();
        for (index, counters) in trial.namespaces.iter().enumerate() {
            let namespace = NamespaceIx::from_position(index);
            if case.namespaces[namespace].conflicts.merges() || counters.stale_by.count() == 0 {
                continue;
            }
            for write in counters.spread.by_propagation_time() {
                writes.push(TrackedWrite {
                    namespace,
                    key: write.key,
                    stale_reads: expected_stale_reads(case, namespace, write),
                    complete_by: complete_by(write),
                });
            }
        }

        let first_with_enough = writes
            .iter()
            .filter(|write| write.stale_reads >= ENOUGH_STALE_READS)
            .min_by_key(|write| write.complete_by);
        let most_missed = writes
            .iter()
            .max_by(|a, b| a.stale_reads.total_cmp(&b.stale_reads));
        let write = match case.plan.sample {
            Some(_) => weighted_median_write(&writes)?,
            None => first_with_enough.or(most_missed)?,
        };

        let counts = trial.namespaces[write.namespace.index()].all.causes;
        let main_cause = Cause::ALL
            .into_iter()
            .max_by_key(|&cause| counts[cause as usize])?;
        Some(StaleKey {
            main_cause,
            case_label: case.label.clone(),
            trial: *trials.numbers.first()?,
            namespace: write.namespace,
            key: write.key,
            until: write.complete_by,
        })
    }

    /// Explains a typical stale read for this key, or possibly for a hot key if the trial is
    /// sampled. Returns `None` if it finds no stale read, or if the replay would exceed its memory
    /// or time budget. Without sampling, the time budget scales with `run_operations`.
    pub fn explain(&self, scenario: &Scenario, run_operations: f64) -> Option<TypicalRead> {
        let index = scenario
            .cases
            .iter()
            .position(|case| case.label == self.case_label)
            // A fast-forwarded trial's times aren't those in the rest of the report.
            .filter(|&index| scenario.cases[index].plan.fast_forward.is_none())?;

        let limit = trace_limit(&scenario.cases[index], self.namespace, self.key);
        let until = self.until.min(limit);

        let mut explanation = match self.explain_until(scenario, index, until, run_operations) {
            Some(early) if is_complete(&early.facts) => Some(early),
            _ if limit != Time::NEVER => return None,
            _ => self.explain_until(scenario, index, Time::NEVER, run_operations),
        };

        let is_sampled = scenario.cases[index].plan.sample.is_some();
        if is_sampled
            && !explanation
                .as_ref()
                .is_some_and(|explanation| self.has_main_cause(explanation))
        {
            explanation = self.explain_hot_key(scenario, index, run_operations);
        }

        Some(TypicalRead {
            case: index,
            trial: self.trial,
            explanation: explanation?,
        })
    }

    fn has_main_cause(&self, explanation: &Explanation) -> bool {
        explanation.facts.cause == self.main_cause
    }

    /// Searches the hottest keys for a stale read whose cause is `main_cause`.
    ///
    /// In a large service, almost all writes go to rarely read keys. Tracked writes can therefore
    /// miss the hot keys, which account for most stale reads and may be stale for a different
    /// reason.
    fn explain_hot_key(
        &self,
        scenario: &Scenario,
        index: usize,
        run_operations: f64,
    ) -> Option<Explanation> {
        let keys = scenario.cases[index].namespaces[self.namespace]
            .catalog
            .count();
        for rank in (0..HOT_KEYS).take(keys) {
            let hot_key = StaleKey {
                key: KeyId(rank),
                ..self.clone()
            };
            if let Some(explanation) =
                hot_key.explain_until(scenario, index, Time::NEVER, run_operations)
                && self.has_main_cause(&explanation)
            {
                return Some(explanation);
            }
        }
        None
    }

    /// Replays the case at `index` up to `until` and explains one of the key's stale reads.
    fn explain_until(
        &self,
        scenario: &Scenario,
        index: usize,
        until: Time,
        run_operations: f64,
    ) -> Option<Explanation> {
        let case = &scenario.cases[index];

        if !is_affordable(case, until, run_operations) {
            return None;
        }

        // In a sampled trial, skip reads of other keys. Reproducing their server and cache load
        // would take a full replay.
        let traced = if case.plan.sample.is_some() {
            trace_key_alone(case, self.trial, self.namespace, self.key, until)
        } else {
            trace_key_until(case, self.trial, self.namespace, self.key, until)
        };

        let history = &traced.history;
        let steps = &traced.trace.steps;
        // The chart is clearest if the missed write commits halfway between the old value's fetch
        // and the stale read.
        let pick = pick_typical(history, |read| {
            let after = read.stale_by().unwrap_or_default();
            let fetched_at = find_served_value(read, steps).response.read_at;
            let before = read.started_at.earlier_by(after).since(fetched_at);
            before.as_nanos().abs_diff(after.as_nanos())
        })?;
        let read = &history.records[pick.record];

        let single_case = scenario.single_case(index);
        Some(Explanation {
            pick,
            facts: ReadHistory::new(case, &single_case, history, read, steps),
        })
    }
}

/// A write that the trial tracked until it was visible at every location.
struct TrackedWrite {
    namespace: NamespaceIx,
    key: KeyId,
    /// The expected number of reads that missed this write.
    stale_reads: f64,
    complete_by: Time,
}

/// Returns the median write, using expected stale reads as both the sort key and the weight.
/// Sampling weights aren't applied again, since they already determined which writes were tracked.
fn weighted_median_write(writes: &[TrackedWrite]) -> Option<&TrackedWrite> {
    let mut writes: Vec<&TrackedWrite> = writes.iter().collect();
    writes.sort_by(|a, b| a.stale_reads.total_cmp(&b.stale_reads));

    let reads = writes.iter().map(|write| write.stale_reads.round() as u64);
    writes.get(weighted_median(reads)).copied()
}

/// Estimates how many reads missed `write`. Each location contributes its read rate for the key
/// multiplied by the write's time to visibility there.
fn expected_stale_reads(case: &Case, namespace: NamespaceIx, write: &SpreadWrite) -> f64 {
    let spec = &case.namespaces[namespace];

    let mut total_reads = 0.0;
    for (&location, visible_at) in spec.visibility.readers.iter().zip(&write.since) {
        let delay = visible_at.since(write.committed);
        total_reads += case.read_rate_at(namespace, location) * delay.as_secs_f64();
    }

    let popularity = spec.catalog.popularity();
    popularity.fraction(write.key, write.committed) * total_reads
}

/// Returns the replay cutoff for `write`: its commit time plus twice its longest time to
/// visibility.
fn complete_by(write: &SpreadWrite) -> Time {
    let visible_at = write.since.iter().copied().max().unwrap_or(write.committed);
    visible_at + visible_at.since(write.committed)
}

/// Returns true if the missed write reached every replica and a later read at the stale read's
/// location saw it. Otherwise, either the trace ended too early or the write never arrives.
fn is_complete(facts: &ReadHistory) -> bool {
    facts.later_read.is_some() && facts.is_fully_replicated()
}

/// Returns true if replaying `case` up to `until` fits the budget for a run of `run_operations`
/// operations.
fn is_affordable(case: &Case, until: Time, run_operations: f64) -> bool {
    if let Some(sample) = &case.plan.sample {
        return sample.operations <= MAX_SAMPLED_OPERATIONS;
    }

    let cost_factor = if case.keys_are_independent() {
        SINGLE_KEY_COST
    } else {
        1.0
    };
    let time_fraction =
        until.since(case.starts_at()).as_secs_f64() / case.simulated_span().as_secs_f64();
    case.operations() * cost_factor * time_fraction.min(1.0)
        <= (run_operations * BUDGET_FRACTION).max(MIN_BUDGET)
}

/// Estimates when `key`'s trace will reach [`MAX_TRACE_BYTES`].
pub(super) fn trace_limit(case: &Case, namespace: NamespaceIx, key: KeyId) -> Time {
    let popularity = case.namespaces[namespace].catalog.popularity();
    let group_rates = case
        .clients(namespace)
        .map(ClientGroup::operations_per_second);
    let key_rate = group_rates.sum::<f64>() * popularity.fraction(key, Time::ZERO);
    let recorded_rate = if case.keys_are_independent() {
        ClientGroup::writes_per_second
    } else {
        ClientGroup::operations_per_second
    };

    let history_rate = history_bytes_per_second(case, recorded_rate);
    size_limit(case, TRACE_BYTES_PER_OPERATION * key_rate + history_rate)
}

/// Estimates when a recording of every operation will reach [`MAX_TRACE_BYTES`].
pub(super) fn history_limit(case: &Case) -> Time {
    let history_rate = history_bytes_per_second(case, ClientGroup::operations_per_second);
    size_limit(case, history_rate)
}

fn history_bytes_per_second(case: &Case, recorded_rate: fn(&ClientGroup) -> f64) -> f64 {
    let records_per_second: f64 = case.client_groups.iter().map(recorded_rate).sum();
    size_of::<Record>() as f64 * records_per_second
}

/// Returns when a recording that grows at `bytes_per_second` reaches [`MAX_TRACE_BYTES`]. Returns
/// [`Time::NEVER`] if the trial ends first or is sampled, since sampled trials are already short.
fn size_limit(case: &Case, bytes_per_second: f64) -> Time {
    if case.plan.sample.is_some() {
        return Time::NEVER;
    }

    let span = Duration::from_secs_f64(MAX_TRACE_BYTES / bytes_per_second);
    if span >= case.plan.duration.since(case.plan.warmup) {
        return Time::NEVER;
    }
    case.plan.warmup + span
}
