//! Measures write visibility with probes: synthetic reads sent at fixed delays after a commit.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, RngStream, Time, Version};

use super::selection::ObservationWeight;
use super::{DueEvent, Observers, TrialView};
use crate::context::effect::Commit;
use crate::counters::ProbeOrigin;
use crate::event::{ObserverEvent, ProbedWriteId};
use crate::request::{Probe, ProbeKind};
use crate::trial::OpScope;
use crate::trial::streams::StreamLabel;

/// A committed write sampled for probing.
#[derive(Clone, Copy, Debug)]
pub(super) struct ProbedWrite {
    pub(super) namespace: NamespaceIx,
    pub(super) key: KeyId,
    version: Version,
    /// The location that sent the write to its coordinator.
    writer: LocationIx,
    /// Parent of the per-probe RNG streams.
    stream: RngStream,
    committed: Time,
    observed: ObservationWeight,
}

impl ProbedWrite {
    /// Returns one probe event per configured delay, or none if no probe location is currently
    /// being simulated. Like client arrivals, probes stop at the end of the trial or sampling
    /// window.
    pub(super) fn probe_events(
        &self,
        view: &TrialView,
        id: ProbedWriteId,
    ) -> impl Iterator<Item = DueEvent> {
        let case = view.context.trial.case;
        let visibility = &case.namespaces[self.namespace].visibility;
        let is_probed_here = visibility
            .from
            .iter()
            .any(|&location| is_simulated(view, location));
        let delays = if is_probed_here {
            case.plan.namespaces[self.namespace]
                .observation
                .delays
                .as_slice()
        } else {
            &[]
        };

        (0..)
            .zip(delays)
            .map(move |(delay, &after)| DueEvent {
                at: self.committed + after,
                event: ObserverEvent::ProbeDue { write: id, delay },
            })
            .filter(|due| due.at < self.observed.until)
    }
}

impl Observers {
    /// Registers a newly committed write for probing if sampling selects it.
    pub(super) fn probe(&mut self, view: &TrialView, commit: &Commit) {
        let now = view.context.now();
        let trial = view.context.trial;
        let visibility = &trial.case.namespaces[commit.namespace].visibility;
        if visibility.from.is_empty() {
            return;
        }

        let sampling_weight = trial.weight(commit.namespace, commit.write.key, now);
        let random_bits = StreamLabel::Sample.nth(commit.write.rng_stream, 0).bits();
        let Some(observed) = ObservationWeight::select(
            trial,
            now,
            sampling_weight,
            trial.case.plan.namespaces[commit.namespace]
                .observation
                .probed_fraction,
            random_bits,
        ) else {
            return;
        };

        let id = ProbedWriteId(self.probed_writes.len() as u32);
        let write = ProbedWrite {
            namespace: commit.namespace,
            key: commit.write.key,
            version: commit.version,
            writer: commit.from,
            stream: StreamLabel::Probe.stream(commit.write.rng_stream),
            committed: now,
            observed,
        };
        self.probed_writes.push(write);

        // The write-only pass defers its probes to the read pass.
        if view.context.scope == OpScope::Everything {
            self.pending_events.extend(write.probe_events(view, id));
        }
    }

    /// Sends a probe from each probe location that is currently being simulated. `delay` is an
    /// index into the configured post-commit delays.
    pub(super) fn send_probes(&mut self, view: &TrialView, id: ProbedWriteId, delay: u16) {
        let write = self.probed_writes[id.0 as usize];
        let group = view.groups[write.namespace].for_key(write.key);

        for &location in &group.spec.visibility.from {
            if !is_simulated(view, location) {
                continue;
            }

            let stream = write
                .stream
                .substream(u64::from(delay))
                .substream(view.context.trial.streams.location(location));
            self.pending_probes.push(Probe {
                namespace: write.namespace,
                location,
                key: write.key,
                rng_stream: stream,
                kind: ProbeKind::Visibility { write: id, delay },
            });
        }
    }

    /// Records a completed probe as fresh or stale, depending on whether `response` reflects the
    /// probed write.
    pub(super) fn on_probe_response(
        &mut self,
        view: &TrialView,
        id: ProbedWriteId,
        delay: u16,
        location: LocationIx,
        response: Version,
    ) {
        let write = self.probed_writes[id.0 as usize];
        let group = view.groups[write.namespace].for_key(write.key);
        let is_fresh = if group.replicas.merges() {
            group
                .probe_joins
                .covers(&group.replicas, response, write.version)
        } else {
            group.sees(write.key, response, write.version)
        };
        self.count_probe(&write, delay, location, is_fresh);
    }

    fn count_probe(&mut self, write: &ProbedWrite, delay: u16, from: LocationIx, is_fresh: bool) {
        let origin = ProbeOrigin::new(from, write.writer);
        let weight = write.observed.weight;
        self.counters[write.namespace].record(write.committed, |counters| {
            counters.probe_weights.count(weight);
            counters
                .location(from)
                .count_probe(usize::from(delay), origin, is_fresh, weight);
        });
    }
}

/// Returns `true` if `location` is currently being simulated. The result is the same for every
/// namespace, so checking the first is enough.
fn is_simulated(view: &TrialView, location: LocationIx) -> bool {
    view.tiers
        .first()
        .is_some_and(|tiers| tiers.simulates(location))
}
