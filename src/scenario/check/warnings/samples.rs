//! Warnings about what the sample of a case shows only roughly.

use edgelag_base::{NamespaceIx, Time};
use edgelag_model::case::{Case, Figure, Namespace, Population};

use super::Warning;

/// With fewer operations of a kind in all trials, their figures are left to chance.
const FEW_OPERATIONS: f64 = 10.0;

const CHECK_IN_FULL: &str = "to check, set sample = \"off\" and a short `duration`";

/// The warnings of a case; none without a sample.
pub(crate) fn sample_warnings(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    if case.sample.is_none() {
        return warnings;
    }

    for index in (0..case.namespaces.len()).map(NamespaceIx::from_position) {
        warnings.extend(few_writes(case, index));
        warnings.extend(fetches_in_step(case, index));
    }
    warnings
}

/// Warns if the writes of a namespace are so rare beside its reads that the sample may have none.
fn few_writes(case: &Case, index: NamespaceIx) -> Option<Warning> {
    let per_second: f64 = case.clients(index).map(Population::writes_per_second).sum();
    let seconds = case.duration.since(case.warmup).as_secs_f64();
    let all = per_second * seconds * f64::from(case.rounds.last());

    let simulated = case.typical_weights(index).simulated_writes(all);
    if all < FEW_OPERATIONS || simulated >= FEW_OPERATIONS {
        return None;
    }

    let name = &case.namespaces[index].name;
    let factor = (FEW_OPERATIONS / simulated).ceil();
    Some(Warning {
        subject: format!("few sampled writes of {name}"),
        text: format!(
            "the samples will have hardly any of the writes of `{name}`, so figures of writes, \
             stale reads and cost can be far too low; raise `sample` or `trials` {factor} times"
        ),
    })
}

/// Warns if caches fetch at the same moments, and a figure depends on that. A sample knows a load
/// only as a mean over many requests, and each stretch begins with caches that are out of step.
fn fetches_in_step(case: &Case, index: NamespaceIx) -> Option<Warning> {
    let namespace = &case.namespaces[index];
    if !namespace.has_caches() {
        return None;
    }
    let name = &namespace.name;
    let refill = refill_of(namespace);

    let text = if case.has_queues() {
        let is_purged = namespace.tiers().any(|tier| tier.purge.is_some());
        format!(
            "a sample spreads out the fetches of `{name}` that follow {}, so waits for servers and \
             links can be far too short; {CHECK_IN_FULL}",
            refill.or(is_purged.then_some("a purge"))?
        )
    } else {
        if !asks_for_usual_staleness(case) {
            return None;
        }
        format!(
            "after {}, the caches of `{name}` renew hot keys in step for longer than a sample \
             follows them, so `staleness` can be too long; {CHECK_IN_FULL}",
            refill?
        )
    };
    Some(Warning {
        subject: format!("fetches in step of {name}"),
        text,
    })
}

/// What makes all caches of a namespace fill at once, if anything does.
fn refill_of(namespace: &Namespace) -> Option<&'static str> {
    if namespace.has_faults {
        Some("a fault")
    } else if namespace.begins == Time::ZERO {
        Some("the cold start")
    } else {
        None
    }
}

/// Whether a goal or the objective is about the mean or a percentile of `staleness`.
fn asks_for_usual_staleness(case: &Case) -> bool {
    let of_goals = case.goals.iter().map(|goal| goal.selection.figure);
    let of_objective = case.objective.iter().map(|it| it.selection.figure);
    of_goals
        .chain(of_objective)
        .any(|figure| matches!(figure, Figure::Staleness(_)) && !figure.is_maximum())
}
