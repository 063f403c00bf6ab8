//! Converts outages of replicas to faults.

use std::collections::BTreeMap;

use crate::resolve::locations::Locations;
use crate::spec::file::OutageSpec;
use crate::text::Diagnostic;
use edgelag_core::base::{LocationIx, NamespaceIx, ReplicaIx, Span, Spanned, Time};
use edgelag_core::model::faults::{Fault, FaultEffect, Schedule};

/// The outage of one replica.
struct Outage {
    replica: ReplicaIx,
    from: Time,
    until: Time,
}

/// The outages of a namespace's replicas, by start time. All replicas at the same location, or in
/// the same group, are down together.
pub(crate) fn outages(
    specs: &[OutageSpec],
    (namespace, replicas): (NamespaceIx, &[LocationIx]),
    places: &mut Locations,
    horizon: Time,
    errors: &mut Vec<Diagnostic>,
) -> Vec<Fault> {
    let used = places.used.len();
    let mut outages: Vec<(Outage, &Spanned<String>)> = Vec::new();
    let mut faults = Vec::new();
    for spec in specs {
        let from = Time::ZERO + *spec.at.get_ref();
        if from >= horizon {
            let problem = "the outage starts after the horizon";
            errors.push(Diagnostic::new(
                problem,
                spec.at.span(),
                "must be before the horizon",
            ));
        }
        if spec.lasting == Span::ZERO {
            errors.push(Diagnostic::new(
                "`for` must be longer than 0s",
                spec.at.span(),
                "",
            ));
        }
        let until = from + spec.lasting;
        let mut down = Vec::new();
        for name in spec.replicas.get_ref() {
            let errors_before = errors.len();
            let at = places.members(name, errors);
            // Locations that nothing else uses have no replica.
            places.truncate(used);
            let replicas = (0..)
                .map(ReplicaIx)
                .zip(replicas)
                .filter(|(_, replica)| at.contains(replica));
            let affected: Vec<ReplicaIx> = replicas.map(|(replica, _)| replica).collect();
            if affected.is_empty() && errors.len() == errors_before {
                let problem = format!("this namespace has no replica at `{}`", name.get_ref());
                errors.push(Diagnostic::new(problem, name.span(), ""));
            }
            // A replica can be named once itself and once by a group.
            let added: Vec<ReplicaIx> = affected
                .into_iter()
                .filter(|replica| !down.contains(replica))
                .collect();
            outages.extend(added.iter().map(|&replica| {
                (
                    Outage {
                        replica,
                        from,
                        until,
                    },
                    name,
                )
            }));
            down.extend(added);
        }
        let names: Vec<&str> = spec
            .replicas
            .get_ref()
            .iter()
            .map(|name| name.get_ref().as_str())
            .collect();
        let fault = Fault {
            name: format!("outage of {}", names.join(", ")),
            location: None,
            kind: "outage",
            effect: FaultEffect::Replicas {
                namespace,
                replicas: down,
                disk: spec.disk,
            },
            schedule: Schedule::At { from, until },
            detection_delay: spec.noticed_after,
        };
        faults.push((from, fault));
    }
    // If one outage follows another without a pause, the first ends before the second starts.
    outages.sort_by_key(|(outage, _)| outage.from);
    check_overlaps(&outages, errors);
    faults.sort_by_key(|(from, _)| *from);
    faults.into_iter().map(|(_, fault)| fault).collect()
}

/// Checks that the outages of a replica, sorted by start time, do not overlap.
fn check_overlaps(outages: &[(Outage, &Spanned<String>)], errors: &mut Vec<Diagnostic>) {
    let mut last: BTreeMap<ReplicaIx, (Time, &Spanned<String>)> = BTreeMap::new();
    for (outage, name) in outages {
        match last.get(&outage.replica) {
            Some(&(until, earlier)) if outage.from < until => {
                let later = if name.span().start < earlier.span().start {
                    earlier
                } else {
                    name
                };
                let problem = format!("two outages of `{}` overlap", later.get_ref());
                errors.push(Diagnostic::new(
                    problem,
                    later.span(),
                    "combine them into one",
                ));
                last.insert(outage.replica, (until.max(outage.until), name));
            }
            _ => {
                last.insert(outage.replica, (outage.until, name));
            }
        }
    }
}
