//! Explains one typical stale read for the report page of a run. It takes little time compared with
//! the run: it tests no fixes, and simulates one key until a write to it was visible everywhere.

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

/// A key of a finished trial that probably has stale reads.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StaleKey {
    /// The label of the case.
    case_label: String,
    /// The number of the trial.
    trial: u32,
    namespace: NamespaceIx,
    key: KeyId,
    /// By this time, the reads that missed a write to the key usually have a successor that
    /// returned it.
    until: Time,
    /// The cause of most stale reads of the namespace in that trial.
    main_cause: Cause,
}

/// An explained read.
#[derive(Debug)]
pub struct TypicalRead {
    /// The position of its case in the scenario.
    pub case: usize,
    /// The number of its trial.
    pub trial: u32,
    /// Its story.
    pub explanation: Explanation,
}

/// The explanation may simulate this share of the operations of the run.
const BUDGET_FRACTION: f64 = 0.03;
/// It may always simulate this many operations, which take about a hundredth of a second.
const MIN_BUDGET: f64 = 6_000.0;
/// A sampled trial has to be repeated in full, which takes a few seconds at this size.
pub(super) const MAX_SAMPLED_OPERATIONS: f64 = 1.5e6;

/// The trace ends when it has about this size, so that memory does not grow with the duration.
const MAX_TRACE_BYTES: f64 = 16e6;
/// The size of the steps of an operation on the traced key.
const TRACE_BYTES_PER_OPERATION: f64 = 400.0;
/// The cost of a trial in which only one key is read, relative to the whole trial.
const SINGLE_KEY_COST: f64 = 0.3;
/// Among writes that probably caused this many stale reads, the first one is explained.
const ENOUGH_STALE_READS: f64 = 10.0;
/// A sample tries this many of the hottest keys, because each may have no measured write.
const HOT_KEYS: u32 = 4;

impl StaleKey {
    /// Selects the key of the first sampled write that probably caused enough stale reads, or else
    /// of the write that caused most; `None` if no read is stale, or no write was followed until
    /// all locations served it.
    pub fn new(trials: &CaseTrials) -> Option<StaleKey> {
        let case = trials.case;
        let trial = trials.trials.first()?;

        let mut writes = Vec::new();
        for (index, counters) in trial.namespaces.iter().enumerate() {
            let namespace = NamespaceIx::from_position(index);
            if case.namespaces[namespace].conflicts.merges() || counters.overdue.count() == 0 {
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
        let write = match case.sample {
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

    /// Explains a typical stale read of the key; `None` if it has none, or if this would take too
    /// long for a run with this many operations, or too much memory.
    pub fn explain(&self, scenario: &Scenario, run_operations: f64) -> Option<TypicalRead> {
        let index = scenario
            .cases
            .iter()
            .position(|case| case.label == self.case_label)?;

        let limit = trace_limit(&scenario.cases[index], self.namespace, self.key);
        let until = self.until.min(limit);

        let mut explanation = match self.explain_until(scenario, index, until, run_operations) {
            Some(early) if is_complete(&early.facts) => Some(early),
            _ if limit != Time::NEVER => return None,
            _ => self.explain_until(scenario, index, Time::NEVER, run_operations),
        };

        let is_sampled = scenario.cases[index].sample.is_some();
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

    /// Nearly all writes of a large service go to keys that are hardly read. So the followed ones
    /// can miss the hot keys, which have most stale reads, and for another cause.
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

    /// Explains the read in the case at a position, simulated only until a time.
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

        // Loading the servers and caches would take a whole sampled trial.
        let traced = if case.sample.is_some() {
            trace_key_alone(case, self.trial, self.namespace, self.key, until)
        } else {
            trace_key_until(case, self.trial, self.namespace, self.key, until)
        };

        let history = &traced.history;
        let steps = &traced.trace.steps;
        // The chart is clearest if the commit lies halfway between the fetch and the read.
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

/// A write that a trial followed until all locations served it.
struct TrackedWrite {
    namespace: NamespaceIx,
    key: KeyId,
    /// The expected number of reads that missed it.
    stale_reads: f64,
    complete_by: Time,
}

/// The write that the median stale read has missed, if writes are ordered by the stale reads that
/// each causes. A sample has chosen them by their weights, so they stand for all writes alike.
fn weighted_median_write(writes: &[TrackedWrite]) -> Option<&TrackedWrite> {
    let mut writes: Vec<&TrackedWrite> = writes.iter().collect();
    writes.sort_by(|a, b| a.stale_reads.total_cmp(&b.stale_reads));

    let reads = writes.iter().map(|write| write.stale_reads.round() as u64);
    writes.get(weighted_median(reads)).copied()
}

/// The expected number of reads of the key between the commit of a write and the time at which
/// their location serves it.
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

/// The time of a write's commit plus twice the time that it took until all locations served it.
fn complete_by(write: &SpreadWrite) -> Time {
    let visible_at = write.since.iter().copied().max().unwrap_or(write.committed);
    visible_at + visible_at.since(write.committed)
}

/// Whether all replicas and the location of the read have received the missed write. Otherwise the
/// trace ended too early, or they never received it.
fn is_complete(facts: &ReadHistory) -> bool {
    facts.later_read.is_some() && facts.is_fully_replicated()
}

/// Whether an explanation takes little time compared with a run with this many operations. It
/// simulates the trial until the given time.
fn is_affordable(case: &Case, until: Time, run_operations: f64) -> bool {
    if let Some(sample) = &case.sample {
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

/// When the trace reaches [`MAX_TRACE_BYTES`]; [`Time::NEVER`] if the trial ends before, or is
/// as short as a sample.
pub(super) fn trace_limit(case: &Case, namespace: NamespaceIx, key: KeyId) -> Time {
    if case.sample.is_some() {
        return Time::NEVER;
    }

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
    let records_per_second: f64 = case.client_groups.iter().map(recorded_rate).sum();

    let bytes_per_second =
        TRACE_BYTES_PER_OPERATION * key_rate + size_of::<Record>() as f64 * records_per_second;
    let span = Duration::from_secs_f64(MAX_TRACE_BYTES / bytes_per_second);
    if span >= case.duration.since(case.warmup) {
        return Time::NEVER;
    }
    case.warmup + span
}
