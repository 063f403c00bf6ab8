//! Converts the `outages` of a namespace's replicas to faults.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use edgelag_base::{LocationIx, NamespaceIx, ReplicaIx, Span, Spanned, Time};
use edgelag_model::faults::{Fault, FaultEffect, FaultKind, Schedule};

use crate::resolve::locations::LocationTable;
use crate::spec::file::ScenarioFile;
use crate::spec::namespaces::OutageSpec;
use crate::text::Diagnostic;

/// An entry of `outages` whose replicas are resolved.
struct Outage<'s> {
    spec: &'s OutageSpec,
    from: Time,
    until: Time,
    /// The replicas that are down. Each maps to the first name in the entry that selects it, so
    /// that an error can point at that name.
    replicas: IndexMap<ReplicaIx, &'s Spanned<String>>,
}

/// Converts the outages of a namespace into faults, sorted by start time. `replicas` lists the
/// location of each replica.
pub(super) fn resolve_outages(
    file: &ScenarioFile,
    namespace: NamespaceIx,
    replicas: &[LocationIx],
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<Fault> {
    let mut outages = Vec::new();
    for spec in &file.namespace_at(namespace).outages {
        let from = Time::ZERO + *spec.at.get_ref();
        if from >= file.horizon_time() {
            let message = "the outage starts after the horizon";
            errors.push(Diagnostic::new(
                message,
                spec.at.span(),
                "must be before the horizon",
            ));
        }
        if spec.lasting == Span::ZERO {
            let message = "`for` must be longer than 0s";
            errors.push(Diagnostic::unlabelled(message, spec.at.span()));
        }

        let mut down = IndexMap::new();
        for name in spec.replicas.get_ref() {
            for replica in resolve_replicas(name, replicas, locations, errors) {
                // An entry may name a replica both directly and through a group.
                down.entry(replica).or_insert(name);
            }
        }
        outages.push(Outage {
            spec,
            from,
            until: from + spec.lasting,
            replicas: down,
        });
    }

    // The order matters if one outage starts exactly when another ends: the trial must end the
    // earlier outage before it starts the later outage.
    outages.sort_by_key(|outage| outage.from);
    check_overlaps(&outages, errors);

    outages
        .iter()
        .map(|outage| outage.to_fault(namespace))
        .collect()
}

/// The replicas at the location or in the group with this name.
fn resolve_replicas(
    name: &Spanned<String>,
    replicas: &[LocationIx],
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<ReplicaIx> {
    let errors_before = errors.len();
    let count_before = locations.count();
    let named = locations.resolve_name_or_group(name, errors);
    // An outage must not add locations to the case. A newly added location has no replica anyway.
    locations.truncate(count_before);

    let found: Vec<ReplicaIx> = (0..replicas.len())
        .map(ReplicaIx::from_position)
        .filter(|&replica| named.contains(&replicas[replica]))
        .collect();
    if found.is_empty() && errors.len() == errors_before {
        let message = format!("this namespace has no replica at `{}`", name.get_ref());
        errors.push(Diagnostic::unlabelled(message, name.span()));
    }
    found
}

/// When a replica is up again, according to the outages that have been checked so far.
struct Downtime<'s> {
    until: Time,
    /// The name of the replica in the last of these outages.
    name: &'s Spanned<String>,
}

/// Checks that the outages of each replica do not overlap. They must be sorted by start time.
fn check_overlaps(outages: &[Outage], errors: &mut Vec<Diagnostic>) {
    let mut downtimes: BTreeMap<ReplicaIx, Downtime> = BTreeMap::new();
    for outage in outages {
        for (&replica, &name) in &outage.replicas {
            let mut until = outage.until;
            if let Some(previous) = downtimes.get(&replica)
                && outage.from < previous.until
            {
                errors.push(overlap_error(previous.name, name));
                until = until.max(previous.until);
            }
            downtimes.insert(replica, Downtime { until, name });
        }
    }
}

/// The error for two overlapping outages. It points at whichever name comes later in the text of
/// the scenario.
fn overlap_error(first: &Spanned<String>, second: &Spanned<String>) -> Diagnostic {
    let name = if second.span().start < first.span().start {
        first
    } else {
        second
    };
    let message = format!("two outages of `{}` overlap", name.get_ref());
    Diagnostic::new(message, name.span(), "combine them into one")
}

impl Outage<'_> {
    fn to_fault(&self, namespace: NamespaceIx) -> Fault {
        let names: Vec<&str> = self
            .spec
            .replicas
            .get_ref()
            .iter()
            .map(|name| name.get_ref().as_str())
            .collect();

        Fault {
            name: format!("outage of {}", names.join(", ")),
            location: None,
            kind: FaultKind::Outage,
            effect: FaultEffect::Replicas {
                namespace,
                replicas: self.replicas.keys().copied().collect(),
                disk: self.spec.disk,
            },
            schedule: Schedule::At {
                from: self.from,
                until: self.until,
            },
            detection_delay: self.spec.noticed_after,
        }
    }
}
