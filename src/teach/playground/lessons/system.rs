//! Describes a lesson's system as a chain of stages, from the readers through the caches to the
//! replicas. The page draws it before the prediction, so it gives away no result.

use itertools::Itertools;
use serde::Serialize;

use edgelag_base::words::pluralize;
use edgelag_base::{LocationIx, NamespaceIx};
use edgelag_experiment::{fault_label, fault_locations};
use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, ClientGroup, Namespace};
use edgelag_model::faults::Fault;
use edgelag_model::workload::OpKind;
use edgelag_report::{cache_rules, capitalized, describe_policy};

/// One namespace's clients, caches, and replicas.
#[derive(Debug, Serialize)]
pub(crate) struct Chain {
    /// The namespace's name, if the system has several.
    name: Option<String>,
    stages: Vec<Stage>,
    /// Short descriptions, such as `Singapore cut off`.
    faults: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Stage {
    kind: StageKind,
    title: String,
    details: String,
    nodes: Vec<Node>,
}

#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
enum StageKind {
    Readers,
    Cache,
    Replicas,
    Writers,
}

#[derive(Debug, Serialize)]
struct Node {
    name: String,
    has_fault: bool,
}

pub(crate) fn chains(case: &Case) -> Vec<Chain> {
    case.namespace_indices()
        .map(|index| chain(case, index))
        .collect()
}

fn chain(case: &Case, index: NamespaceIx) -> Chain {
    let namespace = &case.namespaces[index];
    let faults = || case.faults_affecting(index).map(|(_, fault)| fault);
    let faulty: Vec<LocationIx> = faults()
        .flat_map(|fault| fault_locations(case, fault, namespace))
        .collect();
    let stage = |kind, title: &str, details: &str, locations: &[LocationIx]| Stage {
        kind,
        title: title.to_owned(),
        details: details.to_owned(),
        nodes: locations
            .iter()
            .map(|at| Node {
                name: location_name(case, *at),
                has_fault: faulty.contains(at),
            })
            .collect(),
    };

    let (writers, readers): (Vec<&ClientGroup>, Vec<&ClientGroup>) = case
        .clients(index)
        .partition(|group| group.mix.fraction(OpKind::Write) == 1.0);
    let (title, details) = if readers.iter().any(|group| group.writes_per_second() > 0.0) {
        ("Users", "read and write")
    } else {
        ("Readers", "")
    };
    let (readers, writers) = (locations(&readers), locations(&writers));

    let mut stages = vec![stage(StageKind::Readers, title, details, &readers)];
    if let Some(rules) = namespace.tier(Tier::Edge) {
        let title = pluralize(readers.len(), "cache");
        stages.push(stage(
            StageKind::Cache,
            &title,
            &cache_rules(rules),
            &readers,
        ));
    }
    if let Some((rules, upper)) = namespace.tier(Tier::Upper).zip(namespace.upper.as_ref()) {
        let title = pluralize(upper.at.len(), "shared cache");
        stages.push(stage(
            StageKind::Cache,
            &title,
            &cache_rules(rules),
            &upper.at,
        ));
    }

    let replicas = &namespace.placement.at;
    let title = pluralize(replicas.len(), "server");
    let policy = describe_policy(case, namespace);
    stages.push(stage(StageKind::Replicas, &title, &policy, replicas));
    if !writers.is_empty() {
        stages.push(stage(StageKind::Writers, "Writers", "", &writers));
    }

    Chain {
        name: (case.namespaces.len() > 1).then(|| capitalized(&namespace.name)),
        stages,
        faults: faults()
            .map(|fault| describe_fault(case, fault, namespace))
            .collect(),
    }
}

fn locations(groups: &[&ClientGroup]) -> Vec<LocationIx> {
    let locations = groups.iter().flat_map(|group| &group.at);
    locations.copied().unique().collect()
}

/// Describes `fault` with the names that the lesson uses, as in `Singapore cut off`.
pub(super) fn describe_fault(case: &Case, fault: &Fault, namespace: &Namespace) -> String {
    let mut label = fault_label(case, fault, namespace);
    for at in fault_locations(case, fault, namespace) {
        label = label.replace(&case.locations[at].name, &location_name(case, at));
    }
    label
}

/// Returns a location's name as a lesson's text spells it, such as `Copy 1` for `copy-1`.
pub(super) fn location_name(case: &Case, at: LocationIx) -> String {
    capitalized(&case.locations[at].label.replace('-', " "))
}
