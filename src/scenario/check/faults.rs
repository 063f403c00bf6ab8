//! Reports faults without effect, and faults that the rest of a scenario does not support.

use crate::spec::file::ScenarioFile;
use crate::text::Diagnostic;
use edgelag_core::base::{LocationIx, NamespaceIx};
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::faults::{ClientsOfSite, Disk, Fault, FaultEffect, LinkEnds, Schedule};

/// Checks the faults of a case.
pub(crate) fn check_faults(case: &Case, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    check_outages(case, file, errors);
    let limit = usize::from(u16::MAX);
    if case.faults.len() > limit {
        let problem = format!(
            "{} faults and outages exceed the limit of {limit}",
            case.faults.len()
        );
        return errors.push(Diagnostic::new(problem, 0..0, ""));
    }
    for (at, fault) in case.faults.iter().enumerate() {
        let Some((name, spec)) = file
            .fault
            .iter()
            .find(|(name, _)| *name.get_ref() == fault.name)
        else {
            continue;
        };
        let mut report = |problem: String, help: &str| {
            errors.push(Diagnostic::at(problem, spec.what.span(), help));
        };
        match &fault.effect {
            FaultEffect::Link { ends, .. } if !is_used(case, ends) => report(
                "no messages are sent over this link".to_owned(),
                "use client locations at one end, and replicas or upper caches at the other; or two replicas",
            ),
            FaultEffect::Clock { .. }
                if !case.namespaces.iter().any(|it| it.conflicts.by_clock()) =>
            {
                report(
                    "clock faults have no effect: no namespace orders its writes by clocks"
                        .to_owned(),
                    "set conflicts.clock or conflicts.hybrid-clock in a namespace",
                );
            }
            FaultEffect::Purges { to, .. } if !is_purged(case, to.as_deref()) => report(
                "purge losses have no effect: no purges are sent".to_owned(),
                "enable purges for a cache tier: cache.edge.purge = {}",
            ),
            FaultEffect::Slow { at, factor, .. }
                if *factor > 1.0 && !at.iter().any(|&at| case.station(at).is_some()) =>
            {
                report(
                    format!(
                        "`factor` has no effect: `{}` has no servers with a service time",
                        case.locations[at[0].index()].name
                    ),
                    "add servers, such as [site.slow] at = \"FRA\", service.replica_read = \"1ms\"; or use `added`",
                );
            }
            FaultEffect::Site {
                at,
                disk: Disk::Lost,
                ..
            } => {
                for namespace in case
                    .namespaces
                    .iter()
                    .filter(|namespace| has_replica_at(namespace, at))
                {
                    if let Some(problem) = problem_with_lost_disks(namespace) {
                        report(problem, KEEP_DISKS);
                    }
                }
            }
            _ => {}
        }
        if let Some(other) = case.faults[..at]
            .iter()
            .find(|other| overlaps(other, fault))
        {
            let problem = format!(
                "this fault overlaps with the fault `{}` at the same locations",
                other.name
            );
            errors.push(Diagnostic::at(
                problem,
                name.span(),
                "combine them into one",
            ));
        }
    }
}

fn is_purged(case: &Case, to: Option<&[LocationIx]>) -> bool {
    let all = (0..case.namespaces.len()).map(NamespaceIx::from_position);
    let mut purged_locations = all.flat_map(|at| {
        let namespace = &case.namespaces[at];
        case.purged_caches(at)
            .into_iter()
            .filter_map(|caches| Some(caches.purge(namespace)?.0))
            .collect::<Vec<_>>()
    });
    purged_locations.any(|at| to.is_none_or(|to| to.contains(&at)))
}

/// Whether messages can pass between two ends: one has replicas, upper caches, coordinators or
/// other locations that clients use, and the other has clients or any of them.
fn is_used(case: &Case, ends: &LinkEnds) -> bool {
    let all_locations = || (0..case.locations.len()).map(LocationIx::from_position);
    case.namespaces.iter().enumerate().any(|(at, namespace)| {
        let upper = namespace.upper.iter().flat_map(|upper| &upper.at);
        let mut servers: Vec<LocationIx> = namespace
            .placement
            .at
            .iter()
            .chain(upper)
            .copied()
            .collect();
        let clients = case
            .populations
            .iter()
            .filter(|clients| clients.namespace.index() == at);
        let clients: Vec<LocationIx> = clients
            .flat_map(|clients| clients.at.iter().copied())
            .collect();
        let coordinators = clients.iter().map(|&client| {
            let write = edgelag_core::model::replication::ExchangeKind::Write;
            namespace
                .policy
                .coordinator(write, client, &namespace.placement)
        });
        servers.extend(coordinators.collect::<Vec<_>>());
        if can_switch_location(case, at) {
            servers.extend(&clients);
        }
        let is_endpoint =
            |location: &LocationIx| servers.contains(location) || clients.contains(location);
        all_locations().filter(is_endpoint).any(|other| {
            servers
                .iter()
                .any(|&one| ends.affects(one, other) || ends.affects(other, one))
        })
    })
}

/// Whether clients of a namespace may send requests to other clients' locations, for hedged reads
/// or if a site is down.
fn can_switch_location(case: &Case, namespace: usize) -> bool {
    let mut clients = case
        .populations
        .iter()
        .filter(|clients| clients.namespace.index() == namespace);
    let is_rerouted = |fault: &Fault| {
        matches!(
            fault.effect,
            FaultEffect::Site {
                clients: ClientsOfSite::NextNearest,
                ..
            }
        )
    };
    clients.any(|clients| clients.hedge.is_some()) || case.faults.iter().any(is_rerouted)
}

/// Whether a namespace has a replica at one of the locations.
pub(crate) fn has_replica_at(namespace: &Namespace, at: &[LocationIx]) -> bool {
    namespace
        .placement
        .at
        .iter()
        .any(|location| at.contains(location))
}

/// Checks the outages that destroy disks.
fn check_outages(case: &Case, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    for (namespace, spec) in case.namespaces.iter().zip(file.namespace.values()) {
        let outage = spec.outages.iter().find(|outage| outage.disk == Disk::Lost);
        if let Some((outage, problem)) = outage.zip(problem_with_lost_disks(namespace)) {
            errors.push(Diagnostic::at(problem, outage.replicas.span(), KEEP_DISKS));
        }
    }
}

const KEEP_DISKS: &str = "set disk = \"kept\"";

fn problem_with_lost_disks(namespace: &Namespace) -> Option<String> {
    let reason = match namespace.conflicts.merges() {
        true => "merging replicas need the record of the writes that each one has coordinated",
        false if namespace.capabilities.keeps_history => {
            "their replication policy needs their older versions"
        }
        false => return None,
    };
    Some(format!(
        "replicas of `{}` cannot lose their disks: {reason}",
        namespace.name
    ))
}

/// Whether two faults stop the same things at the same time, as far as the scenario determines
/// this.
fn overlaps(one: &Fault, other: &Fault) -> bool {
    let (
        Schedule::At { from, until },
        Schedule::At {
            from: other_from,
            until: other_until,
        },
    ) = (&one.schedule, &other.schedule)
    else {
        return false;
    };
    let share_targets = match (&one.effect, &other.effect) {
        (FaultEffect::Site { at, .. }, FaultEffect::Site { at: others, .. }) => {
            at.iter().any(|at| others.contains(at))
        }
        (FaultEffect::Store(namespaces), FaultEffect::Store(others)) => namespaces
            .iter()
            .any(|namespace| others.contains(namespace)),
        _ => false,
    };
    share_targets && from < other_until && other_from < until
}
