//! Compares the direct execution with the general one.

use std::sync::atomic::{AtomicU32, Ordering};

use edgelag_model::case::Case;
use edgelag_sim::counters::Observations;
use edgelag_sim::{Execution, TrialError, run_trial};

/// Each write in an overloaded queue can have a timer for hints or gossip. The default limit would
/// stop the worst such scenarios only after a minute.
const MAX_TIMERS: u64 = 50_000_000;

/// The result of a comparison that has found no difference.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Agreement {
    /// Some scenarios send hints again every few nanoseconds, until a timeout of seconds.
    TooLongToCompare,
    SameEvents,
    /// Only a trial that is split by location saves events.
    DirectSavesEvents,
}

/// Asserts that all counts and the fingerprint are equal.
pub fn assert_executions_agree(case: &Case) -> Agreement {
    let mut case = case.clone();
    case.limits.timers = Some(case.max_timers().min(MAX_TIMERS));
    let case = &case;

    // Progress is reported every 16,384 events.
    let lasts_nanoseconds = case.duration.as_nanos() < 1_000;
    let most_reports = if lasts_nanoseconds { 20 } else { 10_000 };
    // Threads share the locations or the keys of a trial.
    let is_divisible = !case.needs_time_order() || case.key_groups(3) > 1;
    let thread_counts: &[usize] = if is_divisible { &[1, 3] } else { &[1] };

    let mut agreement = Agreement::SameEvents;
    for trial in 0..case.rounds.first() {
        let reports = AtomicU32::new(0);
        let is_short = |_| reports.fetch_add(1, Ordering::Relaxed) < most_reports;
        let general = match run_trial(case, trial, Execution::General, 1, &is_short) {
            Ok(general) => general,
            Err(TrialError::Canceled) => {
                assert!(lasts_nanoseconds, "trial {trial} does not end");
                return Agreement::TooLongToCompare;
            }
            Err(overrun @ TrialError::Overrun(_)) => {
                let direct = run_trial(case, trial, Execution::Direct, 1, &|_| true);
                assert_eq!(
                    direct.err(),
                    Some(overrun),
                    "both executions must be stopped alike"
                );
                return Agreement::TooLongToCompare;
            }
        };

        let mut events = None;
        for &threads in thread_counts {
            let direct = run_trial(case, trial, Execution::Direct, threads, &|_| true)
                .expect("it has the same queues");
            assert_eq!(
                direct.events,
                *events.get_or_insert(direct.events),
                "the budget depends on threads"
            );
            if direct.events != general.events {
                agreement = Agreement::DirectSavesEvents;
            }

            let direct = Observations {
                events: general.events,
                ..direct
            };
            assert!(
                direct.to_bytes() == general.to_bytes(),
                "the executions differ in trial {trial}, with {threads} threads"
            );
        }
    }

    agreement
}
