//! Direct execution: computes a read immediately if nothing can change its course, and simulates
//! everything else with events. The results have the same bytes as those of the general execution.
//!
//! - A read at the replicas is computed when it begins (`reads.rs`), by following its route
//!   (`read_outcome.rs`).
//! - A read is judged when its location answers it, unless something depends on the arrival of the
//!   answer (`operations.rs`).
//! - Probes and followed writes whose result is certain are only counted.
//! - Threads share the locations (`by_location/`), or else groups of keys (`Case::key_groups`).
//! - Servers are assumed to be free. If a request may have waited, the general execution repeats
//!   the trial (`service/load.rs`).

mod access;
pub(crate) mod by_location;
mod confirmations;
mod late_answers;
mod operations;
mod read_outcome;
mod reads;

use std::collections::VecDeque;

use slab::Slab;

use edgelag_core::base::{LocationIx, NamespaceIx, Span, Time, parallel};
use edgelag_core::case::Case;
use edgelag_core::observe::Observations;

use crate::World;
use crate::budget::Budget;
use crate::client::selection::Selection;
use crate::direct::late_answers::UnfinishedRead;
use crate::direct::operations::ComputedRead;
use crate::direct::read_outcome::ReadSteps;
use crate::trial::congestion::Resource;
use crate::trial::{OnProgress, Part, Trial};
use crate::trial_error::TrialError;

/// What the direct execution has computed ahead of the clock.
#[derive(Default)]
pub(crate) struct DirectState {
    /// Computed reads of clients, in the order of their start.
    unjudged_reads: VecDeque<ComputedRead>,
    /// The longest duration of such a read so far, for which all namespaces keep their changes.
    longest_read: Option<Span>,
    /// Computed reads whose next answer from a replica may matter.
    unfinished_reads: Slab<UnfinishedRead>,
    /// The steps of the read that was computed last.
    last_read: ReadSteps,
    /// A buffer for the times at which voters confirm a leader.
    confirmation_arrivals: Vec<Time>,
    /// Whether a computed read may have come before or after a change of the same instant, or its
    /// answers in another order.
    is_ambiguous: bool,
}

/// Runs a trial. Returns `None` if only the general execution can give the right result.
pub(crate) fn run(
    trial: &Trial,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<Option<Observations>, TrialError> {
    if !trial.case.needs_time_order() {
        return by_location::run(trial, Case::MAX_READS_BY_KEY, threads, on_progress).map(Some);
    }

    let group_count = trial.case.key_groups(threads) as u32;
    if group_count == 1 {
        return run_world(World::new(trial, Part::Everything), on_progress);
    }
    if let Some(observations) = run_key_groups(trial, group_count, on_progress)? {
        return Ok(Some(observations));
    }

    // All servers may be enough where the share of a group was not. The progress has been reported
    // once already.
    run(trial, 1, &|_| on_progress(0.0))
}

/// Runs `count` groups of keys in parallel, each with its share of the servers. Returns `None` if
/// the result of any group may be wrong.
fn run_key_groups(
    trial: &Trial,
    count: u32,
    on_progress: &OnProgress,
) -> Result<Option<Observations>, TrialError> {
    let groups: Vec<u32> = (0..count).collect();
    let results = parallel::map(&groups, |&group| {
        let selection = Selection::KeyGroup { group, count };
        let mut world = World::with_selection(trial, Part::Everything, selection);
        world.stations.count_load(|_| true, count);

        run_part(world, &|done| on_progress(done / f64::from(count)))
    });

    let mut total: Option<Observations> = None;
    let mut spent = Budget::default();
    for result in results {
        let Some(part) = result? else {
            return Ok(None);
        };
        spent.add_part(&part.spent);
        match &mut total {
            Some(total) => total.add_part(&part.observations),
            None => total = Some(part.observations),
        }
    }

    spent.check(trial, trial.case.horizon)?;
    Ok(total)
}

/// Runs a world in order of time. Returns `None` if only the general execution can give the right
/// result.
pub(crate) fn run_world(
    world: World,
    on_progress: &OnProgress,
) -> Result<Option<Observations>, TrialError> {
    let finished = run_part(world, on_progress)?;
    Ok(finished.map(|part| part.observations))
}

/// What a world has measured and spent on its part of a trial.
struct FinishedPart {
    observations: Observations,
    spent: Budget,
}

/// As [`run_world`], for a world that may be one of several.
fn run_part(
    mut world: World,
    on_progress: &OnProgress,
) -> Result<Option<FinishedPart>, TrialError> {
    world.enable_shortcuts();
    world.run(on_progress)?;

    if world.has_given_up() {
        return Ok(None);
    }
    Ok(Some(FinishedPart {
        spent: std::mem::take(&mut world.context.budget),
        observations: world.finish(),
    }))
}

impl World<'_> {
    /// Whether only the general execution can give the right result.
    pub(crate) fn must_repeat(&self) -> bool {
        self.stations.may_have_queued() || self.direct.is_ambiguous
    }

    /// From now on, computes reads immediately where the case allows it.
    pub(crate) fn enable_shortcuts(&mut self) {
        let trial = self.context.trial;
        let case = trial.case;
        self.clients.end_ahead = case.judges_reads_early();

        let mut computed_at: Vec<LocationIx> = Vec::new();
        for (position, state) in self.namespaces.iter_mut().enumerate() {
            let mut shortcuts = case.shortcuts_in(NamespaceIx::from_position(position));
            let is_congested = |&at| trial.course_of(Resource::Servers(at)).is_some();
            shortcuts.computes_reads &= !state.spec.placement.at.iter().any(is_congested);

            state.confirms_ahead = shortcuts.computes_confirmations;
            state.reads_ahead = shortcuts.computes_reads;
            state.is_always_fresh = shortcuts.is_always_fresh;

            if shortcuts.computes_reads {
                computed_at.extend(&state.spec.placement.at);
            }
        }

        // Computed reads assume free servers, which only a count of the load can confirm.
        self.stations.count_load(|at| computed_at.contains(&at), 1);
        self.update_steady();
    }

    /// Determines until when faults affect reads in the same way, after something about the faults
    /// has changed.
    pub(crate) fn update_steady(&mut self) {
        let now = self.context.now();
        let Some(faults) = &mut self.context.faults else {
            return;
        };

        let mut steady_until = faults.next_change(now);
        for state in &self.namespaces {
            steady_until = steady_until.min(state.steady_until(now));
        }
        self.context.steady_until = steady_until;
    }
}
