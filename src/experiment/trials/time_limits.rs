//! The longest times that flows can need, as far as TTLs, lags and waits of the scenario end.
//!
//! The longest time in a sample lies just below such a limit, and would be bad advice. So `run` and
//! `why` name the limit if flows come near it.

use edgelag_base::dist::Dist;
use edgelag_base::{LocationIx, NamespaceIx, Span};
use edgelag_model::case::{Case, Flow, FlowStep};
use edgelag_model::workload::OpKind;

/// Flows that stay below this part of a limit are held back by something else, such as purges.
const NEAR: f64 = 2.0 / 3.0;
/// The network is left out if it adds less than this part, so that 60 s do not become 61 s.
const NEGLIGIBLE: f64 = 0.01;

/// The most that flows can need of `keep`, or of a further wait, at one step.
#[derive(Clone, Copy, Debug)]
pub struct TimeLimit {
    /// For how long after a commit reads can return the old value.
    stale: Span,
    /// The time of the messages that this takes besides.
    network: Span,
    /// Waits during which the required version grows older.
    added: Span,
    /// Waits that have passed since the commit in any case.
    elapsed: Span,
    /// Whether all parts have an end. Those without one count as 0.
    is_complete: bool,
}

/// A time that is enough for the flows that were observed.
#[derive(Clone, Copy, Debug)]
pub struct Enough {
    pub time: Span,
    /// Whether the scenario lets no other flow need more.
    pub is_limit: bool,
}

impl TimeLimit {
    /// Of the further wait before the step at this position.
    pub fn of_wait(case: &Case, flow: &Flow, index: usize) -> TimeLimit {
        let step = &flow.steps[index];
        let by_version = step.requirement.is_some_and(|it| it.by_version);

        let mut limit = TimeLimit::new(case);
        limit.add_replication(case, step.namespace);
        if !by_version {
            limit.add_caches(case, step.namespace);
        }

        let least = |steps: &[FlowStep]| {
            let waits = steps.iter().filter_map(|step| step.after.as_ref());
            waits.fold(Span::ZERO, |sum, wait| sum + wait.least())
        };
        let of_writers = steps_between_writes(case, flow, index).map(least).min();
        limit.elapsed = least(steps_since_earlier(flow, index)) + of_writers.unwrap_or_default();
        limit
    }

    /// Of `keep` of the step at this position.
    pub fn of_keep(case: &Case, flow: &Flow, index: usize) -> TimeLimit {
        let step = &flow.steps[index];
        let earlier = &flow.steps[step.requirement.map_or(index, |it| it.step)];

        let mut limit = TimeLimit::new(case);
        limit.network = farthest_round_trip(case, step.namespace);
        if earlier.kind == OpKind::Read {
            limit.add_replication(case, earlier.namespace);
            limit.add_caches(case, earlier.namespace);
        }

        let own = limit.longest_waits(steps_since_earlier(flow, index));
        let writers = steps_between_writes(case, flow, index);
        let of_writers = writers.map(|steps| limit.longest_waits(steps)).max();
        limit.added = own + of_writers.unwrap_or_default();
        limit
    }

    /// The time to advise if a flow has `needed` this one; `None` if that is far from the limit.
    pub fn cover(self, needed: Span) -> Option<Enough> {
        let nanos = |span: Span| span.as_nanos() as f64;

        let mut whole = self.stale + self.added;
        // Single messages take longer than the usual time.
        let is_exceeded = needed + self.elapsed > whole + self.network + self.network;
        if nanos(self.network) > NEGLIGIBLE * nanos(whole) {
            whole += self.network;
        }
        if nanos(needed + self.elapsed) < NEAR * nanos(whole) {
            return None;
        }

        let rest = whole.as_nanos().saturating_sub(self.elapsed.as_nanos());
        Some(Enough {
            time: needed.max(Span::from_nanos(rest)),
            is_limit: self.is_complete && !is_exceeded,
        })
    }

    fn new(case: &Case) -> TimeLimit {
        TimeLimit {
            stale: Span::ZERO,
            network: Span::ZERO,
            added: Span::ZERO,
            elapsed: Span::ZERO,
            is_complete: case.faults.is_empty(),
        }
    }

    /// The time from a commit until all replicas of the namespace have it.
    fn add_replication(&mut self, case: &Case, index: NamespaceIx) {
        let one_way = farthest_round_trip(case, index).half();
        let namespace = &case.namespaces[index];
        if namespace.placement.count() > 1 {
            self.add_stale(namespace.policy.longest_lag());
            self.network += one_way;
        }

        for stream in case.streams_into(index) {
            self.add_stale(stream.batch);
            self.add_stale(stream.lag.as_ref().map_or(Span::ZERO, Dist::most));
            self.network += one_way;
        }
    }

    fn add_caches(&mut self, case: &Case, index: NamespaceIx) {
        let namespace = &case.namespaces[index];
        for tier in namespace.lifetimes() {
            self.add_stale(tier.max_added.min(tier.max_until_renewal()));
        }
        if namespace.has_caches() {
            self.network += farthest_round_trip(case, index);
        }
    }

    fn add_stale(&mut self, part: Span) {
        let part = self.if_it_ends(part);
        self.stale += part;
    }

    fn longest_waits(&mut self, steps: &[FlowStep]) -> Span {
        self.is_complete &= steps.iter().all(|step| step.retries.is_none());

        let waits = steps.iter().filter_map(|step| step.after.as_ref());
        let longest = waits.map(Dist::most);
        longest.fold(Span::ZERO, |sum, most| sum + self.if_it_ends(most))
    }

    fn if_it_ends(&mut self, part: Span) -> Span {
        if part == Span::MAX {
            self.is_complete = false;
            return Span::ZERO;
        }
        part
    }
}

/// The steps after the one whose version this one requires, up to this one.
fn steps_since_earlier(flow: &Flow, index: usize) -> &[FlowStep] {
    let requirement = flow.steps[index].requirement;
    &flow.steps[requirement.map_or(index, |it| it.step) + 1..=index]
}

/// For each flow that changes both keys that the step compares: its steps after it has written the
/// key of that step, until it writes the other. None of them if it has the wrong order.
fn steps_between_writes<'a>(
    case: &'a Case,
    flow: &Flow,
    index: usize,
) -> impl Iterator<Item = &'a [FlowStep]> {
    let keys = case.compared_keys(flow, index);
    case.indexed_flows().filter_map(move |(_, writer)| {
        let [earlier, later] = keys?;
        let between = writer.step_that_writes(later)? + 1..=writer.step_that_writes(earlier)?;
        Some(writer.steps.get(between).unwrap_or_default())
    })
}

/// From the first replica of a namespace to any location.
fn farthest_round_trip(case: &Case, index: NamespaceIx) -> Span {
    let home = case.namespaces[index].placement.at[0_usize];
    let locations = (0..case.locations.len()).map(LocationIx::from_position);
    let round_trips = locations.filter_map(|location| case.nearness(home, location).0);
    round_trips.max().unwrap_or_default()
}
