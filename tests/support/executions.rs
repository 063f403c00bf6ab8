//! Compares the direct execution with the general one.

use std::sync::atomic::{AtomicU32, Ordering};

use edgelag_model::case::Case;
use edgelag_sim::counters::Observations;
use edgelag_sim::{Execution, run_trial};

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
    // Progress is reported every 16,384 events.
    let lasts_nanoseconds = case.duration.as_nanos() < 1_000;
    let most_reports = if lasts_nanoseconds { 20 } else { 500 };
    // Threads share the locations or the keys of a trial.
    let is_divisible = !case.needs_time_order() || case.key_groups(3) > 1;
    let thread_counts: &[usize] = if is_divisible { &[1, 3] } else { &[1] };

    let mut agreement = Agreement::SameEvents;
    for trial in 0..case.rounds.first() {
        let reports = AtomicU32::new(0);
        let is_short = |_| reports.fetch_add(1, Ordering::Relaxed) < most_reports;
        let Ok(general) = run_trial(case, trial, Execution::General, 1, &is_short) else {
            assert!(lasts_nanoseconds, "trial {trial} does not end");
            return Agreement::TooLongToCompare;
        };

        for &threads in thread_counts {
            let direct = run_trial(case, trial, Execution::Direct, threads, &|_| true)
                .expect("it has the same queues");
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
