//! The common parts of executions with two phases: first all writes, then the reads of one part
//! after another.

use std::sync::atomic::{AtomicUsize, Ordering};

use crate::World;
use crate::context::Context;
use crate::namespace::NamespaceState;
use crate::observer::ObservedWrites;
use crate::trial::{OnProgress, Part, Trial};
use crate::trial_error::TrialError;
use crate::write_log::NamespaceLog;
use edgelag_core::base::parallel;
use edgelag_core::observe::Observations;

/// Simulates all writes of a trial. Returns their measurements and their log.
pub(crate) fn write(
    trial: &Trial,
    on_progress: &OnProgress,
) -> Result<(Observations, TrialLog), TrialError> {
    let mut writes = World::new(trial, Part::Writes);
    writes.run(on_progress)?;
    Ok(into_log(writes))
}

/// Folds all parts into results, on `threads` threads of the pool, or on the current thread if
/// `threads` is 1. Each result starts as `first()`, and `next` adds one part to it. Chance decides
/// which parts a result contains, so the sum of the results must not depend on their order. There
/// are at most as many results as threads, because each can need much memory.
pub(crate) fn fold<P: Sync, R: Send>(
    parts: &[P],
    threads: usize,
    first: impl Fn() -> R + Sync,
    next: impl Fn(R, &P) -> Result<R, TrialError> + Sync,
) -> Result<Vec<R>, TrialError> {
    let taken = AtomicUsize::new(0);
    let take = || parts.get(taken.fetch_add(1, Ordering::Relaxed));
    let run_thread = || -> Result<Option<R>, TrialError> {
        let Some(part) = take() else { return Ok(None) };
        let mut result = next(first(), part)?;
        while let Some(part) = take() {
            result = next(result, part)?;
        }
        Ok(Some(result))
    };
    let results: Result<Vec<Option<R>>, TrialError> = match threads {
        0 | 1 => run_thread().map(|result| vec![result]),
        _ => parallel::map(&vec![(); threads], |()| run_thread())
            .into_iter()
            .collect(),
    };
    Ok(results?.into_iter().flatten().collect())
}

/// The measurements and the log of simulated writes.
fn into_log(world: World) -> (Observations, TrialLog) {
    let World {
        context: Context {
            fingerprint,
            events,
            ..
        },
        namespaces: states,
        observers,
        ..
    } = world;
    let (logs, namespaces) = states.into_iter().map(NamespaceState::into_log).unzip();
    let (sites, faults) = Default::default();
    let observations = Observations {
        fingerprint,
        events,
        namespaces,
        sites,
        faults,
    };
    let observed_writes = observers.map_or_else(ObservedWrites::default, |observers| {
        observers.into_observed_writes()
    });
    (
        observations,
        TrialLog {
            namespaces: logs,
            observed_writes,
        },
    )
}

/// The log of all writes of a trial.
pub(crate) struct TrialLog {
    /// The log of each namespace.
    pub(crate) namespaces: Vec<NamespaceLog>,
    /// Probed and followed writes.
    pub(crate) observed_writes: ObservedWrites,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parts of different duration, with fewer and with more threads than parts.
    #[test]
    fn each_part_is_folded_once_and_there_are_at_most_as_many_results_as_threads() {
        let pool = parallel::Pool::new(4).expect("threads can be started");
        for (parts, threads) in [(0, 4), (3, 8), (500, 1), (500, 2), (500, 4), (500, 16)] {
            let parts: Vec<u64> = (0..parts).collect();
            let begun = AtomicUsize::new(0);
            let first = || {
                begun.fetch_add(1, Ordering::Relaxed);
                Vec::new()
            };
            let next = |mut taken: Vec<u64>, &part: &u64| {
                std::hint::black_box((0..part * 100).sum::<u64>());
                taken.push(part);
                Ok(taken)
            };
            let results = pool
                .install(|| fold(&parts, threads, first, next))
                .expect("it is not cancelled");
            assert!(
                results.len() <= threads && begun.into_inner() <= threads,
                "{} results",
                results.len()
            );
            let mut all: Vec<u64> = results.into_iter().flatten().collect();
            all.sort_unstable();
            assert_eq!(all, parts);
        }
    }

    #[test]
    fn cancelling_one_part_cancels_all() {
        for threads in [1, 4] {
            let results = fold(
                &[1, 2, 3],
                threads,
                || (),
                |(), &part| match part {
                    2 => Err(TrialError::Cancelled),
                    _ => Ok(()),
                },
            );
            assert_eq!(results, Err(TrialError::Cancelled));
        }
    }
}
