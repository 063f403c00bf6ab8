//! A parallel fold with at most one accumulator per thread.

use std::sync::atomic::{AtomicUsize, Ordering};

use edgelag_base::parallel;

use crate::trial::error::TrialError;

/// Folds `parts` on the thread pool with `threads` workers, or on the calling thread if `threads`
/// is 1. Each thread creates an accumulator with `init` and adds parts to it with `fold`.
///
/// Parts are assigned to threads nondeterministically, so the combined result must not depend on
/// their order. Accumulators can be large, so at most `threads` are created.
pub(super) fn parallel_fold<P: Sync, R: Send>(
    parts: &[P],
    threads: usize,
    init: impl Fn() -> R + Sync,
    fold: impl Fn(R, &P) -> Result<R, TrialError> + Sync,
) -> Result<Vec<R>, TrialError> {
    let next_index = AtomicUsize::new(0);

    // Initialize lazily, so that a thread that gets no work creates no accumulator.
    let run_thread = || -> Result<Option<R>, TrialError> {
        let mut accumulator = None;
        while let Some(part) = parts.get(next_index.fetch_add(1, Ordering::Relaxed)) {
            accumulator = Some(fold(accumulator.unwrap_or_else(&init), part)?);
        }
        Ok(accumulator)
    };

    let results = if threads <= 1 {
        vec![run_thread()]
    } else {
        parallel::map(&vec![(); threads], |()| run_thread())
    };
    results.into_iter().filter_map(Result::transpose).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that each part is folded exactly once, with at most one accumulator per thread. Uses
    /// parts of uneven cost, and thread counts both below and above the part count.
    #[test]
    fn folds_each_part_once_with_bounded_accumulators() {
        let pool = parallel::Pool::new(4).expect("threads can be started");

        for (parts, threads) in [(0, 4), (3, 8), (500, 1), (500, 2), (500, 4), (500, 16)] {
            let parts: Vec<u64> = (0..parts).collect();
            let init_calls = AtomicUsize::new(0);
            let init = || {
                init_calls.fetch_add(1, Ordering::Relaxed);
                Vec::new()
            };
            let fold = |mut accumulator: Vec<u64>, &part: &u64| {
                std::hint::black_box((0..part * 100).sum::<u64>());
                accumulator.push(part);
                Ok(accumulator)
            };

            let results = pool
                .install(|| parallel_fold(&parts, threads, init, fold))
                .expect("it is not canceled");

            assert!(
                results.len() <= threads && init_calls.into_inner() <= threads,
                "{} results",
                results.len()
            );
            let mut all: Vec<u64> = results.into_iter().flatten().collect();
            all.sort_unstable();
            assert_eq!(all, parts);
        }
    }

    #[test]
    fn canceling_one_part_cancels_all() {
        for threads in [1, 4] {
            let results = parallel_fold(
                &[1, 2, 3],
                threads,
                || (),
                |(), &part| match part {
                    2 => Err(TrialError::Canceled),
                    _ => Ok(()),
                },
            );

            assert_eq!(results, Err(TrialError::Canceled));
        }
    }
}
