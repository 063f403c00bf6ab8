//! Measures how much longer the flows that found too old a version would have had to wait: until
//! no read at their location can find such a version any more.
//!
//! A location is checked whenever something happens that may change what it serves, as for followed
//! writes. Many flows can wait for one key. They are kept in the order of what they want, so that
//! a check looks only at the first and the last of them, and at those whose state changes.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;
use slab::Slab;

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Span, Time};
use edgelag_model::case::{Case, StepRef};

use super::selection::Observed;
use super::serving::RequiringRead;
use super::{DueEvent, Observers, View};
use crate::counters::FlowTally;
use crate::effect::FetchDelivery;
use crate::event::ObserverEvent;
use crate::flow::checker::{Found, Miss, MissedKey, Wanted};
use crate::oracle::Place;
use crate::request_record::ChangeNumber;
use crate::trial::Trial;

/// The broken flows whose wait is not known yet.
#[derive(Default)]
pub(super) struct MissedVersions {
    watches: Slab<Watch>,
    /// The indices of the watches of each key.
    by_key: FxHashMap<(NamespaceIx, KeyId), Vec<usize>>,
    waits: Waits,
}

/// The flows that have missed versions of one key, in one step and at one location.
struct Watch {
    step: StepRef,
    read: RequiringRead,
    /// Those for which the location may still return too old a version.
    missing: BTreeMap<Waiter, Wanted>,
    /// Those for which it does not now, but may again.
    served: BTreeMap<Waiter, Served>,
    /// Whether a check is scheduled for the current instant.
    is_due: bool,
    /// Time of the check that is scheduled for the next expiry.
    next_check: Time,
}

/// One key that a flow has missed. Those that want less come first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Waiter {
    demand: Demand,
    /// An index into [`Waits::flows`].
    flow: usize,
    /// The position among the keys that the flow has missed. It may have drawn one key twice.
    nth: usize,
}

/// The order of what the flows of one step want. A version that satisfies one demand satisfies all
/// lesser ones. Only if replicas merge writes, a flow may be held up by one that wants another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Demand {
    Version(Place),
    Change(ChangeNumber),
}

#[derive(Clone, Copy)]
struct Served {
    wanted: Wanted,
    since: Time,
}

/// The waits of flows, which last until all their keys are served.
#[derive(Default)]
struct Waits {
    flows: Slab<WaitingFlow>,
    /// In the order of [`Case::flows`].
    tallies: Vec<FlowTally>,
}

struct WaitingFlow {
    step: StepRef,
    /// The begin of its last attempt.
    began: Time,
    observed: Observed,
    /// The number of its keys that are still watched.
    open_keys: usize,
    /// Since when the others are served; [`Time::NEVER`] if that is not known for one of them.
    served_since: Time,
}

impl Observers {
    /// Handles a flow that breaks now, because it has found too old a version.
    pub(crate) fn flow_missed(&mut self, view: &View, miss: &Miss) {
        let step = StepRef {
            flow: miss.flow,
            index: miss.step,
        };
        let spec = &view.context.trial.case.flows[miss.flow].steps[miss.step];
        let flow = self.missed.waits.flows.insert(WaitingFlow {
            step,
            began: miss.began,
            observed: Observed {
                weight: miss.weight,
                until: view.context.trial.traffic_until(miss.began),
            },
            open_keys: miss.keys.len(),
            served_since: miss.began,
        });

        for (nth, &MissedKey { key, wanted }) in miss.keys.iter().enumerate() {
            let read = RequiringRead {
                namespace: spec.namespace,
                key,
                location: miss.location,
                by_version: spec.requirement.is_some_and(|it| it.by_version),
            };
            let demand = match wanted {
                Wanted::Version(version) => {
                    Demand::Version(view.groups[spec.namespace].commits.place(key, version))
                }
                Wanted::Change(_, change) => Demand::Change(change),
            };

            let index = self.missed.find_or_add_watch(step, read);
            let watch = &mut self.missed.watches[index];
            watch.missing.insert(Waiter { demand, flow, nth }, wanted);
            watch.schedule_check(index, view.context.now(), &mut self.new_events);
        }
    }

    /// Schedules checks of the watched locations that may now serve another version of a key.
    #[inline]
    pub(super) fn missed_key_changes(
        &mut self,
        view: &View,
        namespace: NamespaceIx,
        key: KeyId,
        has_changed: impl Fn(LocationIx) -> bool,
    ) {
        let Some(indices) = self.missed.by_key.get(&(namespace, key)) else {
            return;
        };

        for &index in indices {
            let watch = &mut self.missed.watches[index];
            if has_changed(watch.read.location) {
                watch.schedule_check(index, view.context.now(), &mut self.new_events);
            }
        }
    }

    /// Lets the flows that a fetch would not have satisfied wait for as long as reads could join it.
    #[inline]
    pub(super) fn extend_waits(&mut self, view: &View, delivery: FetchDelivery) {
        let FetchDelivery {
            cache,
            key,
            version,
            until,
        } = delivery;
        let Some(indices) = self.missed.by_key.get(&(cache.namespace, key)) else {
            return;
        };

        for &index in indices {
            let watch = &mut self.missed.watches[index];
            if watch.read.by_version || !view.reads_reach(cache, key, watch.read.location) {
                continue;
            }

            for served in watch.served.values_mut().rev() {
                if view
                    .flows
                    .compare_version(cache.namespace, key, version, served.wanted)
                    != Found::Older
                {
                    break;
                }
                served.since = served.since.max(until);
            }
        }
    }

    /// Schedules checks of all watched keys of a namespace.
    pub(super) fn all_missed_keys_change(&mut self, view: &View, namespace: NamespaceIx) {
        for (index, watch) in &mut self.missed.watches {
            if watch.read.namespace == namespace {
                watch.schedule_check(index, view.context.now(), &mut self.new_events);
            }
        }
    }

    /// Checks which flows of a watch its location would satisfy now. The index may belong to a
    /// later watch by now, which one more check does not harm.
    pub(super) fn check_missed(&mut self, view: &View, index: usize) {
        let now = view.context.now();
        let Some(watch) = self.missed.watches.get_mut(index) else {
            return;
        };
        watch.is_due = false;

        watch.take_back_unserved(view);
        let next_served = watch.advance_served(view);
        let next_settled = watch.release_settled(view, &mut self.missed.waits);
        if watch.missing.is_empty() && watch.served.is_empty() {
            self.missed.remove_watch(index);
            return;
        }

        // No event announces an expiry, so the check has to be planned.
        let next_expiry = next_served.min(next_settled);
        let is_scheduled = now < watch.next_check && watch.next_check <= next_expiry;
        if next_expiry != Time::NEVER && !is_scheduled {
            watch.next_check = next_expiry;
            self.schedule(next_expiry, ObserverEvent::CheckMissed(index as u32));
        }
    }
}

impl MissedVersions {
    pub(super) fn new(case: &Case) -> MissedVersions {
        let mut missed = MissedVersions::default();
        missed.waits.tallies = FlowTally::per_flow(case);
        missed
    }

    fn find_or_add_watch(&mut self, step: StepRef, read: RequiringRead) -> usize {
        let indices = self.by_key.entry((read.namespace, read.key)).or_default();
        for &index in indices.iter() {
            let watch = &self.watches[index];
            if watch.step == step && watch.read.location == read.location {
                return index;
            }
        }

        let index = self.watches.insert(Watch {
            step,
            read,
            missing: BTreeMap::new(),
            served: BTreeMap::new(),
            is_due: false,
            next_check: Time::NEVER,
        });
        indices.push(index);
        index
    }

    fn remove_watch(&mut self, index: usize) {
        let RequiringRead { namespace, key, .. } = self.watches.remove(index).read;
        let indices = self.by_key.entry((namespace, key)).or_default();

        indices.retain(|&other| other != index);
        if indices.is_empty() {
            self.by_key.remove(&(namespace, key));
        }
    }

    /// The counts at the end of a trial. A version that is still missing will never come.
    pub(super) fn into_tallies(mut self, trial: &Trial) -> Vec<FlowTally> {
        for (_, watch) in self.watches {
            for waiter in watch.missing.into_keys() {
                self.waits.end_key(trial, waiter, Time::NEVER);
            }
            for (waiter, served) in watch.served {
                self.waits.end_key(trial, waiter, served.since);
            }
        }
        self.waits.tallies
    }
}

impl Watch {
    /// The check comes after all other events of this instant, so that one is enough.
    fn schedule_check(&mut self, index: usize, now: Time, events: &mut Vec<DueEvent>) {
        if !self.is_due {
            self.is_due = true;
            let event = ObserverEvent::CheckMissed(index as u32);
            events.push(DueEvent { at: now, event });
        }
    }

    /// Lets the flows wait again for which an old version has returned.
    fn take_back_unserved(&mut self, view: &View) {
        while let Some(last) = self.served.last_entry()
            && !view.would_satisfy(self.read, last.get().wanted).fresh
        {
            let (waiter, served) = last.remove_entry();
            self.missing.insert(waiter, served.wanted);
        }
    }

    /// Notes the flows that are served from now on. Returns the next expiry that may help another.
    fn advance_served(&mut self, view: &View) -> Time {
        while let Some(first) = self.missing.first_entry() {
            let serving = view.would_satisfy(self.read, *first.get());
            if !serving.fresh {
                return serving.next_expiry;
            }

            let (waiter, wanted) = first.remove_entry();
            let since = view.context.now();
            self.served.insert(waiter, Served { wanted, since });
        }
        Time::NEVER
    }

    /// Ends the waits for which no old version is left. Returns the next expiry that may change
    /// what the other served flows would find.
    fn release_settled(&mut self, view: &View, waits: &mut Waits) -> Time {
        while let Some(first) = self.served.first_entry()
            && view.would_satisfy(self.read, first.get().wanted).settled
        {
            let (waiter, served) = first.remove_entry();
            waits.end_key(view.context.trial, waiter, served.since);
        }

        // To the last one, the most entries are old.
        let Some((_, last)) = self.served.last_key_value() else {
            return Time::NEVER;
        };
        view.would_satisfy(self.read, last.wanted).next_expiry
    }
}

impl Waits {
    /// Records since when a key of a flow is served, and counts the flow after its last key.
    fn end_key(&mut self, trial: &Trial, waiter: Waiter, since: Time) {
        let flow = &mut self.flows[waiter.flow];
        flow.served_since = flow.served_since.max(since);
        flow.open_keys -= 1;
        if flow.open_keys > 0 {
            return;
        }

        let flow = self.flows.remove(waiter.flow);
        let tally = &mut self.tallies[flow.step.flow].steps[flow.step.index];
        if flow.is_wait_known(trial) {
            let wait = flow.served_since.since(flow.began);
            tally
                .wait_needed
                .record_times(wait.as_nanos(), flow.observed.weight);
        } else {
            tally.wait_unknown += flow.observed.weight;
        }
    }
}

impl WaitingFlow {
    fn is_wait_known(&self, trial: &Trial) -> bool {
        if self.served_since <= self.observed.until {
            return true;
        }
        if self.observed.is_interrupted_by(trial, self.served_since) {
            return false;
        }

        // An entry that lives as long as it is read may have gone only because the trial has ended.
        let case = trial.case;
        let step = &case.flows[self.step.flow].steps[self.step.index];
        let is_kept_by_reads = case.namespaces[step.namespace]
            .lifetimes()
            .any(|tier| tier.max_idle.is_some() && tier.mean_uncapped == Span::MAX);
        self.served_since != Time::NEVER && !is_kept_by_reads
    }
}
