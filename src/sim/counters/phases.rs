//! Measured operations of a namespace before, during and after incidents. An operation belongs to
//! the phase in which its first attempt began.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Failure, LocationIx, Time, nanos};
use edgelag_model::case::{ByStage, PhaseTimes};
use edgelag_model::workload::OpKind;
use edgelag_stats::{Histogram, Resolution};

use super::unanswered::{Outcome, UnansweredTally, Wait};
use super::{CompletedRead, EndedOperation, Fraction, Merge, merge_fields, weighted};
use crate::oracle::Cause;

/// What incidents did to the operations of a namespace in one trial.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct IncidentTally {
    /// The phases of all incidents together, then those of each group with a name of its own.
    pub groups: Vec<ByStage<PhaseTally>>,
    /// Failures among the operations that began in the second half of the time after the last
    /// incident.
    pub failed_after: Fraction,
    /// The longest time in which reads got no response.
    pub unanswered_reads: UnansweredTally,
    /// The longest time in which writes, updates and deletes got no response.
    pub unanswered_writes: UnansweredTally,
    /// When `failed_after` begins to count.
    late_from: Time,
    #[serde(skip)]
    times: Arc<PhaseTimes>,
}

merge_fields!(
    IncidentTally {
        groups,
        failed_after,
        unanswered_reads,
        unanswered_writes
    },
    keep { late_from, times }
);

impl IncidentTally {
    pub(super) fn new(times: &Arc<PhaseTimes>) -> IncidentTally {
        let measured = times.measured();

        let mut groups = Vec::new();
        for active in times.groups() {
            groups.push(active.split(&measured).map(PhaseTally::new));
        }

        let late_from = match times.last_end() {
            Some(end) => end + measured.end.since(end).half(),
            None => Time::NEVER,
        };
        let unanswered = UnansweredTally::new(times);

        IncidentTally {
            groups,
            failed_after: Fraction::default(),
            unanswered_reads: unanswered.clone(),
            unanswered_writes: unanswered,
            late_from,
            times: Arc::clone(times),
        }
    }

    /// Counts a completed read, or the completed get of an update.
    #[inline(never)]
    pub(super) fn count_read(&mut self, location: LocationIx, read: &CompletedRead) {
        for phase in self.phases_at(read.began) {
            let op = phase.outcomes_mut(location, read.kind);
            op.stale.count_times(read.verdict.is_stale(), read.weight);
            op.not_found += u64::from(read.is_absent) * read.weight;
            if let Some(cause) = read.cause
                && read.kind == OpKind::Read
            {
                phase.causes[cause as usize] += read.weight;
            }
        }

        // An update is answered only after its put.
        if let Some(latency) = read.latency {
            let operation = EndedOperation {
                location,
                kind: read.kind,
                invoked: read.began,
                measured: true,
                weight: read.weight,
            };
            self.count_response(operation, read.began + latency);
        }
    }

    /// Counts an operation that is answered `now`.
    pub(super) fn count_response(&mut self, operation: EndedOperation, now: Time) {
        let latency = now.since(operation.invoked);
        for phase in self.phases_at(operation.invoked) {
            let outcomes = phase.outcomes_mut(operation.location, operation.kind);
            outcomes.answered += operation.weight;
            outcomes.latency += weighted(latency.as_nanos(), operation.weight);
            phase.latencies[operation.kind as usize]
                .record_times(latency.as_nanos(), operation.weight);
        }

        self.count_end(operation, now, Outcome::Answered);
    }

    /// Counts an operation that fails for good `now`.
    pub(super) fn count_failure(&mut self, operation: EndedOperation, failure: Failure, now: Time) {
        for phase in self.phases_at(operation.invoked) {
            phase
                .outcomes_mut(operation.location, operation.kind)
                .failed[failure as usize] += operation.weight;
        }

        self.count_end(operation, now, Outcome::Failed);
    }

    fn count_end(&mut self, operation: EndedOperation, now: Time, outcome: Outcome) {
        if operation.invoked >= self.late_from {
            self.failed_after
                .count_times(outcome == Outcome::Failed, operation.weight);
        }

        let unanswered = match operation.kind {
            OpKind::Read => &mut self.unanswered_reads,
            OpKind::Write | OpKind::Update | OpKind::Delete => &mut self.unanswered_writes,
        };
        let wait = Wait {
            began: operation.invoked,
            ended: now,
        };
        unanswered.count(operation.location, wait, outcome);
    }

    /// Counts a read that is forwarded to the replicas `now`.
    #[inline(never)]
    pub(super) fn count_origin_request(&mut self, now: Time, weight: u64) {
        for phase in self.phases_at(now) {
            phase.origin_requests += weight;
        }
    }

    /// The phase of each group at this time.
    fn phases_at(&mut self, time: Time) -> impl Iterator<Item = &mut PhaseTally> {
        let time = time.min(self.times.last_instant());

        let groups = self.groups.iter_mut().zip(self.times.groups());
        groups.map(move |(phases, active)| &mut phases[active.stage_at(time) as usize])
    }

    /// Ends the trial, after all its parts have been merged.
    pub(super) fn conclude(&mut self) {
        self.unanswered_reads.conclude(None);
        self.unanswered_writes.conclude(None);
    }

    /// Whether `other` has the same groups, so that both tallies can be combined.
    pub(super) fn is_compatible_with(&self, other: &IncidentTally) -> bool {
        let mut latencies = self.groups.iter().flatten().flat_map(|it| &it.latencies);

        self.groups.len() == other.groups.len()
            && latencies.all(|latency| latency.is_valid_for(Resolution::Fine))
    }
}

/// The operations that began in one phase.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PhaseTally {
    /// How long the phase lasted after the warm-up.
    #[serde(with = "nanos")]
    pub length: Duration,
    /// Reads forwarded to the replicas in this phase.
    pub origin_requests: u64,
    /// Stale reads by cause, in the order of [`Cause::ALL`].
    pub causes: [u64; Cause::ALL.len()],
    /// In the order of [`OpKind::ALL`].
    latencies: [Histogram; OpKind::ALL.len()],
    /// By location, up to the last one with any operation, and then in the order of
    /// [`OpKind::ALL`].
    outcomes: Vec<[PhaseOutcomes; OpKind::ALL.len()]>,
}

// All parts of a trial have the same phases, so the length stays as it is.
merge_fields!(
    PhaseTally {
        origin_requests,
        causes,
        latencies,
        outcomes
    },
    keep { length }
);

impl PhaseTally {
    fn new(length: Duration) -> PhaseTally {
        PhaseTally {
            length,
            origin_requests: 0,
            causes: [0; Cause::ALL.len()],
            latencies: Default::default(),
            outcomes: Vec::new(),
        }
    }

    /// The times from the start of the first attempt to the response, in nanoseconds.
    pub fn latency(&self, kind: OpKind) -> &Histogram {
        &self.latencies[kind as usize]
    }

    /// The operations of one kind at the location with this position or, with `None`, at all.
    pub fn outcomes(&self, location: Option<usize>, kind: OpKind) -> PhaseOutcomes {
        let locations = match location {
            Some(position) => self.outcomes.get(position..=position).unwrap_or_default(),
            None => &self.outcomes,
        };

        let mut sum = PhaseOutcomes::default();
        for ops in locations {
            sum.merge(&ops[kind as usize]);
        }
        sum
    }

    fn outcomes_mut(&mut self, location: LocationIx, kind: OpKind) -> &mut PhaseOutcomes {
        if location.index() >= self.outcomes.len() {
            self.outcomes
                .resize(location.index() + 1, Default::default());
        }
        &mut self.outcomes[location.index()][kind as usize]
    }
}

/// What became of the operations of one kind that began in one phase.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct PhaseOutcomes {
    /// Successful operations.
    pub answered: u64,
    /// The sum of their latencies, in nanoseconds.
    pub latency: u128,
    /// Failed operations, in the order of [`Failure::ALL`].
    pub failed: [u64; Failure::ALL.len()],
    /// The stale versions among those that the operations read.
    pub stale: Fraction,
    /// How many of those versions had no value.
    pub not_found: u64,
}

merge_fields!(PhaseOutcomes {
    answered,
    latency,
    failed,
    stale,
    not_found
});

impl PhaseOutcomes {
    /// The number of operations that started: successful and failed ones.
    pub fn started(&self) -> u64 {
        self.answered + self.failed.iter().sum::<u64>()
    }
}
