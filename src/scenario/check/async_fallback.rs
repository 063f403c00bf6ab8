//! Rejects faults that would make a system fall back to asynchronous replication.
//!
//! When too few replicas acknowledge a write, MySQL waits 10 s and then commits without them. The
//! simulated primary keeps waiting instead, so it would report failed writes where MySQL accepts
//! them, and no data loss where MySQL can lose them in a failover.

use edgelag_base::{Duration, NamespaceIx, ReplicaIx, Time};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::faults::{Fault, FaultEffect, FaultSchedule, LinkImpairment};
use edgelag_model::replication::PolicyKind;
use edgelag_model::retransmission::resumes_after;

use crate::check::faults::fault_table;
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, quoted};

/// How long the primary waits for acknowledgments (`rpl_semi_sync_source_timeout`).
const TIMEOUT: Duration = Duration::from_secs(10);

/// The loss rate at which a link counts as down. A message outlasts [`TIMEOUT`] after six losses in
/// a row, which at this rate happens to one in a million.
const MIN_LOSS: f64 = 0.1;

/// Reports each namespace with `limits.async_fallback` whose primary can run short of backups.
pub(crate) fn check_async_fallback(case: &Case, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    for (position, namespace) in case.namespaces.iter().enumerate() {
        let Some(fault) = find_trigger(case, NamespaceIx::from_position(position)) else {
            continue;
        };

        let message = format!(
            "this fault can leave the primary of `{}` with too few backups for {TIMEOUT}, so it \
             would fall back to asynchronous replication, which edgelag doesn't model",
            namespace.name
        );
        let help = format!(
            "for the worst-case data loss, use mode = \"asynchronous\"; or if you disabled the \
             fallback, set namespace.{}.limits.async_fallback = false",
            quoted(&namespace.name)
        );
        let (_, spec) = fault_table(file, fault);
        errors.push(Diagnostic::new_with_help(message, spec.what.span(), help));
    }
}

/// Returns a fault that can trigger the fallback, alone or with overlapping faults.
fn find_trigger(case: &Case, index: NamespaceIx) -> Option<&Fault> {
    let namespace = &case.namespaces[index];
    let PolicyKind::PrimaryBackup(policy) = namespace.policy.kind() else {
        return None;
    };
    if !namespace.limits.as_ref()?.async_fallback {
        return None;
    }

    let faults = case.faults_affecting(index).map(|(_, fault)| fault);
    let outages = Outages {
        index,
        namespace,
        faults: faults
            .filter(|fault| longest_stall(fault) > TIMEOUT)
            .collect(),
    };

    // The number of reachable backups changes only when a fault starts or ends.
    let periods = case
        .faults
        .iter()
        .filter_map(|fault| fault.schedule.fixed_period());
    let changes = periods.flat_map(|period| [period.start, period.end]);
    changes.chain([Time::ZERO]).find_map(|time| {
        outages
            .possible_primaries(time)
            .find_map(|primary| outages.starves(primary, policy.min_acks(), time))
    })
}

/// Returns how long `fault` can delay an acknowledgment.
fn longest_stall(fault: &Fault) -> Duration {
    let duration = match &fault.schedule {
        FaultSchedule::Always => Duration::MAX,
        FaultSchedule::At { from, until } => until.since(*from),
        FaultSchedule::Random { duration, .. } => duration.max(),
    };

    let FaultEffect::Link { impairment, .. } = fault.effect else {
        return duration;
    };
    match impairment {
        LinkImpairment::Slow { added, .. } => added + added,
        LinkImpairment::Lossy(loss) if loss.as_f64() < MIN_LOSS => Duration::ZERO,
        _ if duration > TIMEOUT => duration,
        _ => resumes_after(Time::ZERO..Time::ZERO + duration).since(Time::ZERO),
    }
}

/// The faults that can stall a namespace's writes for longer than [`TIMEOUT`].
struct Outages<'c> {
    index: NamespaceIx,
    namespace: &'c Namespace,
    faults: Vec<&'c Fault>,
}

impl<'c> Outages<'c> {
    /// Iterates over the replicas that may be a running primary at `time`.
    fn possible_primaries(&self, time: Time) -> impl Iterator<Item = ReplicaIx> {
        let Namespace {
            policy, placement, ..
        } = self.namespace;
        let first = policy.initial_leader();

        let failover = policy.election().filter(|election| {
            self.faults.iter().any(|fault| {
                let period = fault.schedule.fixed_period();
                period.is_none_or(|period| period.start <= time)
                    && longest_stall(fault) >= election.timeout
                    && first.is_some_and(|first| self.deposes(fault, first))
            })
        });

        placement.replicas().filter(move |&replica| {
            let is_electable = failover.is_some_and(|rules| rules.electable.contains(replica));
            // A random outage may be inactive, so only a scheduled one rules a replica out.
            let is_down = self.active_at(time).any(|fault| {
                fault.schedule.fixed_period().is_some() && self.takes_down(fault, replica)
            });
            (first == Some(replica) || is_electable) && !is_down
        })
    }

    /// Returns one of the responsible faults if `primary` can have fewer than `min_acks` reachable
    /// backups at `time`.
    fn starves(&self, primary: ReplicaIx, min_acks: u16, time: Time) -> Option<&'c Fault> {
        let placement = &self.namespace.placement;
        let causes: Vec<&Fault> = placement
            .replicas()
            .filter(|&backup| backup != primary)
            .filter_map(|backup| {
                self.active_at(time).find(|fault| {
                    self.takes_down(fault, backup) || self.separates(fault, primary, backup)
                })
            })
            .collect();

        let reachable = placement.count() - 1 - causes.len() as u16;
        causes.last().copied().filter(|_| reachable < min_acks)
    }

    /// Iterates over the faults that may be active at `time`, which includes every random fault.
    fn active_at(&self, time: Time) -> impl Iterator<Item = &'c Fault> {
        self.faults.iter().copied().filter(move |fault| {
            let period = fault.schedule.fixed_period();
            period.is_none_or(|period| period.contains(&time))
        })
    }

    /// Returns whether `fault` takes `primary` down or partitions it from half of the replicas.
    fn deposes(&self, fault: &Fault, primary: ReplicaIx) -> bool {
        let placement = &self.namespace.placement;
        let unreachable = placement
            .replicas()
            .filter(|&replica| self.separates(fault, primary, replica));
        self.takes_down(fault, primary) || 2 * unreachable.count() >= usize::from(placement.count())
    }

    fn takes_down(&self, fault: &Fault, replica: ReplicaIx) -> bool {
        let locations = &self.namespace.placement.at;
        let outage = fault
            .effect
            .takes_down(locations[replica], self.index, locations);
        outage.is_some()
    }

    fn separates(&self, fault: &Fault, a: ReplicaIx, b: ReplicaIx) -> bool {
        let FaultEffect::Link { ends, .. } = &fault.effect else {
            return false;
        };
        let [a, b] = [a, b].map(|replica| self.namespace.placement.at[replica]);
        ends.affects(a, b) || ends.affects(b, a)
    }
}
