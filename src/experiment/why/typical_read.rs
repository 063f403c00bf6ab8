//! Explains one typical stale read for the report page of a run. It takes little time compared with
//! the run: it tests no changes, and simulates one key until a write to it was visible everywhere.

use super::facts::ReadHistory;
use super::selection::pick_typical;
use super::{Explanation, reconstruct};
use crate::trials::CaseTrials;
use edgelag_core::base::{KeyId, NamespaceIx, Span, Time};
use edgelag_core::case::Case;
use edgelag_core::observe::SpreadWrite;
use edgelag_scenario::Scenario;
use edgelag_world::{TracedKey, trace_key_until};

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
}

/// An explained read.
#[derive(Debug)]
pub struct TypicalRead {
    /// The position of its case in the scenario.
    pub case: usize,
    /// The number of its trial.
    pub trial: u32,
    /// The explanation, without tested changes.
    pub explanation: Explanation,
}

/// The explanation may simulate this share of the operations of the run.
const MAX_SHARE: f64 = 0.03;
/// It may always simulate this many operations, which take about a hundredth of a second.
const MIN_OPERATIONS: f64 = 6_000.0;
/// The cost of a trial in which only one key is read, relative to the whole trial.
const COST_OF_ONE_KEY: f64 = 0.3;
/// Among writes that probably caused this many stale reads, the first one is explained.
const ENOUGH_READS: f64 = 10.0;

impl StaleKey {
    /// Selects the key of the first sampled write that probably caused enough stale reads, or else
    /// of the write that caused most; `None` if no read is stale, or no write was followed until
    /// all locations served it.
    pub fn of(outcome: &CaseTrials) -> Option<StaleKey> {
        let (case, trial) = (outcome.case, outcome.trials.first()?);
        let namespaces = case.namespaces.iter().zip(&trial.namespaces).enumerate();
        let stale = namespaces.filter(|(_, (namespace, tally))| {
            !namespace.conflicts.merges() && tally.overdue.count() > 0
        });
        let writes = stale.flat_map(|(at, (_, tally))| {
            tally
                .spread
                .by_time_taken()
                .into_iter()
                .map(move |write| (NamespaceIx::from_position(at), write))
        });
        let writes: Vec<(f64, NamespaceIx, &SpreadWrite)> = writes
            .map(|(index, write)| (stale_reads(case, index, write), index, write))
            .collect();
        let enough = writes
            .iter()
            .filter(|(expected, ..)| *expected >= ENOUGH_READS);
        let first = enough.min_by_key(|(.., write)| complete_by(write));
        let &(_, namespace, write) = first.or(writes.iter().max_by(|a, b| a.0.total_cmp(&b.0)))?;
        let trial = *outcome.numbers.first()?;
        Some(StaleKey {
            case: case.label.clone(),
            trial,
            namespace,
            key: write.key,
            until: complete_by(write),
        })
    }

    /// Explains a typical stale read of the key; `None` if it has none, or if this would take too
    /// long for a run with this many operations.
    pub fn explain(&self, scenario: &Scenario, operations: f64) -> Option<TypicalRead> {
        let index = scenario
            .cases
            .iter()
            .position(|case| case.label == self.case)?;
        let case = scenario.cases[index].in_trial(self.trial);
        let explain_by = |until| {
            if !is_affordable(case, until, operations) {
                return None;
            }
            let TracedKey { history, trace, .. } =
                trace_key_until(case, self.trial, (self.namespace, self.key), until);
            let pick = pick_typical(&history)?;
            let facts = reconstruct(
                (case, &scenario.single_case(index, self.trial)),
                &history,
                pick,
                &trace,
            );
            Some(Explanation {
                pick,
                facts,
                tried: Vec::new(),
            })
        };
        let early = explain_by(self.until).filter(|early| is_complete(&early.facts));
        let explanation = early.or_else(|| explain_by(Time::NEVER))?;
        Some(TypicalRead {
            case: index,
            trial: self.trial,
            explanation,
        })
    }
}

/// The expected number of reads of the key between the commit of a write and the time at which
/// their location serves it.
fn stale_reads(case: &Case, namespace: NamespaceIx, write: &SpreadWrite) -> f64 {
    let spec = &case.namespaces[namespace];
    let delays = write
        .since
        .iter()
        .map(|since| since.since(write.committed))
        .map(Span::as_secs_f64);
    let reads = spec
        .visibility
        .readers
        .iter()
        .zip(delays)
        .map(|(&at, delay)| case.reads_at(at) * delay);
    spec.catalogue
        .popularity()
        .share(write.key, write.committed)
        * reads.sum::<f64>()
}

/// The time of a write's commit plus twice the time that it took until all locations served it.
fn complete_by(write: &SpreadWrite) -> Time {
    let served = write.since.iter().copied().max().unwrap_or(write.committed);
    served + served.since(write.committed)
}

/// Whether all replicas and the location of the read have received the missed write. Otherwise the
/// trace ended too early, or they never received it.
fn is_complete(facts: &ReadHistory) -> bool {
    facts.later_read.is_some() && facts.holders.iter().all(|holder| holder.since.is_some())
}

/// Whether an explanation takes little time compared with a run with this many operations. It
/// simulates the trial until the given time.
fn is_affordable(case: &Case, until: Time, operations: f64) -> bool {
    let of_reads = if case.keys_are_independent() {
        COST_OF_ONE_KEY
    } else {
        1.0
    };
    let of_time = until.since(case.begins()).as_secs_f64() / case.simulated_span().as_secs_f64();
    case.operations() * of_reads * of_time.min(1.0) <= (operations * MAX_SHARE).max(MIN_OPERATIONS)
}
