//! Rejects faults that have no effect or that conflict with the rest of the scenario.

use std::collections::BTreeSet;

use edgelag_base::{LocationIx, NamespaceIx, Spanned};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::faults::{DiskState, Fault, FaultEffect, LinkEnds, SiteClients};
use edgelag_model::replication::ReplicaOpKind;

use crate::spec::NO_SPAN;
use crate::spec::faults::FaultSpec;
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, SourceRange};

/// Maximum number of faults per case. Trials store fault indices as `u16`.
const MAX_FAULTS: usize = u16::MAX as usize;

/// Validates the fault count and each fault's effect, and rejects overlapping outages.
pub(crate) fn check_faults(case: &Case, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    let count = case.faults.len();
    if count > MAX_FAULTS {
        let message = format!("{count} faults exceed the limit of {MAX_FAULTS}");
        errors.push(Diagnostic::unlabeled(message, NO_SPAN));
        return;
    }

    for (position, fault) in case.faults.iter().enumerate() {
        let (name, spec) = fault_table(file, fault);
        check_effect(&fault.effect, spec.what.span(), case, errors);

        let earlier_faults = &case.faults[..position];
        if let Some(earlier) = earlier_faults
            .iter()
            .find(|earlier| faults_overlap(case, earlier, fault))
        {
            let message = format!(
                "this fault overlaps with the fault `{}` at the same locations",
                earlier.name
            );
            errors.push(Diagnostic::new_with_help(
                message,
                name.span(),
                "combine them into one",
            ));
        }
    }
}

/// Returns the name and settings of the `[fault.NAME]` table that declares `fault`.
pub(super) fn fault_table<'f>(
    file: &'f ScenarioFile,
    fault: &Fault,
) -> (&'f Spanned<String>, &'f FaultSpec) {
    file.fault
        .iter()
        .find(|(name, _)| *name.get_ref() == fault.name)
        .expect("each fault comes from a table")
}

fn check_effect(
    effect: &FaultEffect,
    span: SourceRange,
    case: &Case,
    errors: &mut Vec<Diagnostic>,
) {
    match effect {
        FaultEffect::Link { ends, .. } if !carries_messages(case, ends) => {
            errors.push(Diagnostic::new_with_help(
                "no messages are sent over this link",
                span,
                "use client locations at one end, and replicas or upper caches at the other; or \
                 two replicas",
            ));
        }
        FaultEffect::Clock { .. } if !uses_clocks(case) => {
            errors.push(Diagnostic::new_with_help(
                "clock faults have no effect: no namespace orders its writes by clocks",
                span,
                "set conflicts.clock or conflicts.hybrid-clock in a namespace",
            ));
        }
        FaultEffect::Slow { at, factor, .. } if *factor > 1.0 && !has_servers(case, at) => {
            let location = &case.locations[at[0]].name;
            errors.push(Diagnostic::new_with_help(
                format!("`factor` has no effect: `{location}` has no servers with a service time"),
                span,
                "add servers, such as [site.slow] at = \"FRA\", service.read = \"1ms\"; \
                 or use `added`",
            ));
        }
        FaultEffect::Site {
            at,
            disk: DiskState::Lost,
            ..
        } => {
            for namespace in &case.namespaces {
                if has_replica_at(namespace, at) {
                    check_lost_disks(namespace, span.clone(), errors);
                }
            }
        }
        FaultEffect::Replicas {
            namespaces,
            disk: DiskState::Lost,
            ..
        } => {
            for &namespace in namespaces {
                check_lost_disks(&case.namespaces[namespace], span.clone(), errors);
            }
        }
        _ => {}
    }
}

/// Rejects disk loss in a namespace that merges writes, because its replicas can't be rebuilt.
fn check_lost_disks(namespace: &Namespace, span: SourceRange, errors: &mut Vec<Diagnostic>) {
    if !namespace.conflicts.merges() {
        return;
    }

    let message = format!(
        "replicas of `{}` cannot lose their disks: merging replicas need a record of the writes \
         they coordinated",
        namespace.name
    );
    errors.push(Diagnostic::new_with_help(
        message,
        span,
        "set disk = \"kept\"",
    ));
}

/// Returns true if `namespace` has a replica at any of `locations`.
pub(crate) fn has_replica_at(namespace: &Namespace, locations: &[LocationIx]) -> bool {
    intersects(&namespace.placement.at, locations)
}

fn has_servers(case: &Case, locations: &[LocationIx]) -> bool {
    case.stations
        .iter()
        .any(|station| locations.contains(&station.at))
}

fn uses_clocks(case: &Case) -> bool {
    case.namespaces
        .iter()
        .any(|namespace| namespace.conflicts.uses_clocks())
}

/// Returns true if any traffic can cross the link between `ends`. Assumes that the locations
/// serving a namespace talk to each other and to all of that namespace's client locations.
fn carries_messages(case: &Case, ends: &LinkEnds) -> bool {
    for namespace in (0..case.namespaces.len()).map(NamespaceIx::from_position) {
        let client_locations: BTreeSet<LocationIx> = case
            .clients(namespace)
            .flat_map(|group| group.at.iter().copied())
            .collect();
        let servers = serving_locations(case, namespace, &client_locations);

        for &server in &servers {
            for &peer in servers.union(&client_locations) {
                if ends.affects(server, peer) || ends.affects(peer, server) {
                    return true;
                }
            }
        }
    }
    false
}

/// Returns every location that can receive a request for namespace `index` from `client_locations`.
fn serving_locations(
    case: &Case,
    index: NamespaceIx,
    client_locations: &BTreeSet<LocationIx>,
) -> BTreeSet<LocationIx> {
    let Namespace {
        policy,
        placement,
        upper,
        ..
    } = &case.namespaces[index];

    let mut servers: BTreeSet<LocationIx> = placement.at.iter().copied().collect();
    if let Some(upper) = upper {
        servers.extend(&upper.at);
    }
    for &client in client_locations {
        for candidate in policy.possible_routes(ReplicaOpKind::Write, client, placement) {
            servers.insert(candidate.route.coordinator());
        }
    }
    if can_switch_location(case, index) {
        servers.extend(client_locations);
    }
    servers
}

/// Returns true if hedged reads or failover can redirect the namespace's requests to another client
/// location.
fn can_switch_location(case: &Case, namespace: NamespaceIx) -> bool {
    let hedges = case.clients(namespace).any(|group| group.hedge.is_some());
    let fails_over = case.faults.iter().any(|fault| {
        matches!(
            fault.effect,
            FaultEffect::Site {
                clients: SiteClients::NextNearest,
                ..
            }
        )
    });
    hedges || fails_over
}

/// Returns true if the faults overlap in time and are either site outages at the same location or
/// replica outages on the same replica. Randomly scheduled faults never count as overlapping.
fn faults_overlap(case: &Case, first: &Fault, second: &Fault) -> bool {
    let (Some(first_period), Some(second_period)) = (
        first.schedule.fixed_period(),
        second.schedule.fixed_period(),
    ) else {
        return false;
    };
    if first_period.end <= second_period.start || second_period.end <= first_period.start {
        return false;
    }

    match (&first.effect, &second.effect) {
        (FaultEffect::Site { at: a, .. }, FaultEffect::Site { at: b, .. }) => intersects(a, b),
        (FaultEffect::Replicas { namespaces, at, .. }, other @ FaultEffect::Replicas { .. }) => {
            namespaces.iter().any(|&namespace| {
                let replicas = &case.namespaces[namespace].placement.at;
                at.iter()
                    .any(|&location| other.takes_down(location, namespace, replicas).is_some())
            })
        }
        _ => false,
    }
}

fn intersects<T: PartialEq>(a: &[T], b: &[T]) -> bool {
    a.iter().any(|item| b.contains(item))
}
