//! Explains one typical stale read for the report page of a run. It takes little time compared with
//! the run: it tests no fixes, and simulates one key until a write to it was visible everywhere.

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_experiment::CaseTrials;
use edgelag_model::case::{Case, Population};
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
    case: String,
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
const MAX_SHARE: f64 = 0.03;
/// It may always simulate this many operations, which take about a hundredth of a second.
const MIN_OPERATIONS: f64 = 6_000.0;
/// A sampled trial has to be repeated in full, which takes a few seconds at this size.
pub(super) const MAX_SAMPLED_OPERATIONS: f64 = 1.5e6;

/// The trace ends when it has about this size, so that memory does not grow with the duration.
const MAX_TRACE_BYTES: f64 = 16e6;
/// The size of the steps of an operation on the traced key.
const BYTES_OF_STEPS: f64 = 400.0;
/// The cost of a trial in which only one key is read, relative to the whole trial.
const COST_OF_ONE_KEY: f64 = 0.3;
/// Among writes that probably caused this many stale reads, the first one is explained.
const ENOUGH_READS: f64 = 10.0;
/// A sample tries this many of the hottest keys, because each may have no measured write.
const HOT_KEYS: u32 = 4;

impl StaleKey {
    /// Selects the key of the first sampled write that probably caused enough stale reads, or else
    /// of the write that caused most; `None` if no read is stale, or no write was followed until
    /// all locations served it.
    pub fn new(outcome: &CaseTrials) -> Option<StaleKey> {
        let case = outcome.case;
        let trial = outcome.trials.first()?;

        let mut writes = Vec::new();
        for (position, tally) in trial.namespaces.iter().enumerate() {
            let namespace = NamespaceIx::from_position(position);
            if case.namespaces[namespace].conflicts.merges() || tally.overdue.count() == 0 {
                continue;
            }
            for write in tally.spread.by_time_taken() {
                writes.push(FollowedWrite {
                    namespace,
                    key: write.key,
                    stale_reads: stale_reads(case, namespace, write),
                    complete_by: complete_by(write),
                });
            }
        }

        let first_with_enough = writes
            .iter()
            .filter(|write| write.stale_reads >= ENOUGH_READS)
            .min_by_key(|write| write.complete_by);
        let with_most = writes
            .iter()
            .max_by(|a, b| a.stale_reads.total_cmp(&b.stale_reads));
        let write = match case.sample {
            Some(_) => typical_by_weight(&writes)?,
            None => first_with_enough.or(with_most)?,
        };

        let counts = trial.namespaces[write.namespace.index()].all.causes;
        let main_cause = Cause::ALL
            .into_iter()
            .max_by_key(|&cause| counts[cause as usize])?;
        Some(StaleKey {
            main_cause,
            case: case.label.clone(),
            trial: *outcome.numbers.first()?,
            namespace: write.namespace,
            key: write.key,
            until: write.complete_by,
        })
    }

    /// Explains a typical stale read of the key; `None` if it has none, or if this would take too
    /// long for a run with this many operations, or too much memory.
    pub fn explain(&self, scenario: &Scenario, operations: f64) -> Option<TypicalRead> {
        let position = scenario
            .cases
            .iter()
            .position(|case| case.label == self.case)?;

        let limit = trace_limit(&scenario.cases[position], self.namespace, self.key);
        let until = self.until.min(limit);

        let mut explanation = match self.explain_until(scenario, position, until, operations) {
            Some(early) if is_complete(&early.facts) => Some(early),
            _ if limit != Time::NEVER => return None,
            _ => self.explain_until(scenario, position, Time::NEVER, operations),
        };

        let is_sampled = scenario.cases[position].sample.is_some();
        if is_sampled
            && !explanation
                .as_ref()
                .is_some_and(|it| self.has_main_cause(it))
        {
            explanation = self.explain_hot_key(scenario, position, operations);
        }

        Some(TypicalRead {
            case: position,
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
        position: usize,
        operations: f64,
    ) -> Option<Explanation> {
        let keys = scenario.cases[position].namespaces[self.namespace]
            .catalog
            .count();
        for rank in (0..HOT_KEYS).take(keys) {
            let hot = StaleKey {
                key: KeyId(rank),
                ..self.clone()
            };
            if let Some(found) = hot.explain_until(scenario, position, Time::NEVER, operations)
                && self.has_main_cause(&found)
            {
                return Some(found);
            }
        }
        None
    }

    /// Explains the read in the case at a position, simulated only until a time.
    fn explain_until(
        &self,
        scenario: &Scenario,
        position: usize,
        until: Time,
        operations: f64,
    ) -> Option<Explanation> {
        let case = &scenario.cases[position];

        if !is_affordable(case, until, operations) {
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
            let after = read.overdue().unwrap_or_default();
            let fetched = find_served_value(read, steps).snapshot.read_at;
            let before = read.begun.earlier_by(after).since(fetched);
            before.as_nanos().abs_diff(after.as_nanos())
        })?;
        let read = &history.records[pick.record];

        let single_case = scenario.single_case(position);
        Some(Explanation {
            pick,
            facts: ReadHistory::new(case, &single_case, history, read, steps),
        })
    }
}

/// A write that a trial followed until all locations served it.
struct FollowedWrite {
    namespace: NamespaceIx,
    key: KeyId,
    /// The expected number of reads that missed it.
    stale_reads: f64,
    complete_by: Time,
}

/// The write that the median stale read has missed, if writes are ordered by the stale reads that
/// each causes. A sample has chosen them by their weights, so they stand for all writes alike.
fn typical_by_weight(writes: &[FollowedWrite]) -> Option<&FollowedWrite> {
    let mut writes: Vec<&FollowedWrite> = writes.iter().collect();
    writes.sort_by(|a, b| a.stale_reads.total_cmp(&b.stale_reads));

    let reads = writes.iter().map(|write| write.stale_reads.round() as u64);
    writes.get(weighted_median(reads)).copied()
}

/// The expected number of reads of the key between the commit of a write and the time at which
/// their location serves it.
fn stale_reads(case: &Case, namespace: NamespaceIx, write: &SpreadWrite) -> f64 {
    let spec = &case.namespaces[namespace];

    let mut reads_of_all_keys = 0.0;
    for (&location, served) in spec.visibility.readers.iter().zip(&write.since) {
        let delay = served.since(write.committed);
        reads_of_all_keys += case.reads_at(namespace, location) * delay.as_secs_f64();
    }

    let popularity = spec.catalog.popularity();
    popularity.share(write.key, write.committed) * reads_of_all_keys
}

/// The time of a write's commit plus twice the time that it took until all locations served it.
fn complete_by(write: &SpreadWrite) -> Time {
    let served = write.since.iter().copied().max().unwrap_or(write.committed);
    served + served.since(write.committed)
}

/// Whether all replicas and the location of the read have received the missed write. Otherwise the
/// trace ended too early, or they never received it.
fn is_complete(facts: &ReadHistory) -> bool {
    facts.later_read.is_some() && facts.is_fully_replicated()
}

/// Whether an explanation takes little time compared with a run with this many operations. It
/// simulates the trial until the given time.
fn is_affordable(case: &Case, until: Time, operations: f64) -> bool {
    if let Some(sample) = &case.sample {
        return sample.operations <= MAX_SAMPLED_OPERATIONS;
    }

    let of_reads = if case.keys_are_independent() {
        COST_OF_ONE_KEY
    } else {
        1.0
    };
    let of_time = until.since(case.begins()).as_secs_f64() / case.simulated_span().as_secs_f64();
    case.operations() * of_reads * of_time.min(1.0) <= (operations * MAX_SHARE).max(MIN_OPERATIONS)
}

/// When the trace reaches [`MAX_TRACE_BYTES`]; [`Time::NEVER`] if the trial ends before, or is
/// as short as a sample.
pub(super) fn trace_limit(case: &Case, namespace: NamespaceIx, key: KeyId) -> Time {
    if case.sample.is_some() {
        return Time::NEVER;
    }

    let popularity = case.namespaces[namespace].catalog.popularity();
    let of_namespace = case
        .clients(namespace)
        .map(Population::operations_per_second);
    let of_key = of_namespace.sum::<f64>() * popularity.share(key, Time::ZERO);
    let recorded_rate = if case.keys_are_independent() {
        Population::writes_per_second
    } else {
        Population::operations_per_second
    };
    let recorded: f64 = case.populations.iter().map(recorded_rate).sum();

    let bytes_per_second = BYTES_OF_STEPS * of_key + size_of::<Record>() as f64 * recorded;
    let span = Duration::from_secs_f64(MAX_TRACE_BYTES / bytes_per_second);
    if span >= case.duration.since(case.warmup) {
        return Time::NEVER;
    }
    case.warmup + span
}
