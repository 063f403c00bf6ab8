//! Differential testing of partitioned execution against sequential execution.

use std::sync::atomic::{AtomicU32, Ordering};

use edgelag_model::case::Case;
use edgelag_sim::counters::TrialResult;
use edgelag_sim::{Execution, TrialError, run_trial};

/// A lower-than-default cap on how many times repeating timers may fire, so runaway scenarios abort
/// quickly. Every write in an overloaded queue can hold a hint or gossip timer, and the worst cases
/// take a minute to hit the default cap.
const MAX_TIMERS: u64 = 50_000_000;

/// The outcome of a comparison that found no mismatch.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Agreement {
    /// A trial was aborted. For example, some scenarios resend hints every few nanoseconds until a
    /// multi-second timeout fires.
    TooLongToCompare,
    SameEvents,
    /// Partitioned execution needed fewer events, which only happens when it splits a trial by
    /// location.
    PartitionedSavesEvents,
}

/// Asserts that sequential and partitioned execution produce identical results, apart from event
/// counts, for the case's first round of trials. Stops early if a trial is aborted.
pub fn assert_executions_agree(case: &Case) -> Agreement {
    let mut case = case.clone();
    case.plan.limits.timers = Some(case.max_timers().min(MAX_TIMERS));
    let case = &case;

    // Limit the event count by counting progress callbacks, which fire every 16,384 events.
    let lasts_nanoseconds = case.plan.duration.as_nanos() < 1_000;
    let max_reports = if lasts_nanoseconds { 20 } else { 10_000 };
    // Extra threads only matter if the trial can be split by location or by key.
    let is_divisible = !case.needs_time_order() || case.key_groups(3) > 1;
    let thread_counts: &[usize] = if is_divisible { &[1, 3] } else { &[1] };

    let mut agreement = Agreement::SameEvents;
    for trial in 0..case.plan.rounds.first() {
        let reports = AtomicU32::new(0);
        let within_budget = |_| reports.fetch_add(1, Ordering::Relaxed) < max_reports;
        let sequential = match run_trial(case, trial, Execution::Sequential, 1, &within_budget) {
            Ok(sequential) => sequential,
            Err(TrialError::Canceled) => {
                assert!(lasts_nanoseconds, "trial {trial} does not end");
                return Agreement::TooLongToCompare;
            }
            Err(overrun @ TrialError::Overrun(_)) => {
                let partitioned = run_trial(case, trial, Execution::Partitioned, 1, &|_| true);
                assert_eq!(
                    partitioned.err(),
                    Some(overrun),
                    "both executions must be stopped alike"
                );
                return Agreement::TooLongToCompare;
            }
        };

        let mut events = None;
        for &threads in thread_counts {
            let partitioned = run_trial(case, trial, Execution::Partitioned, threads, &|_| true)
                .expect("it has the same queues");
            assert_eq!(
                partitioned.events,
                *events.get_or_insert(partitioned.events),
                "the budget depends on threads"
            );
            if partitioned.events != sequential.events {
                agreement = Agreement::PartitionedSavesEvents;
            }

            let partitioned = TrialResult {
                events: sequential.events,
                ..partitioned
            };
            assert!(
                partitioned.to_bytes() == sequential.to_bytes(),
                "the executions differ in trial {trial}, with {threads} threads"
            );
        }
    }

    agreement
}
