//! Resolves streams of changes between namespaces.

use crate::resolve::unknown_namespace;
use crate::spec::change_streams::SourceSpec;
use crate::spec::faults::{FaultKindSpec, PausedChangesSpec};
use crate::spec::file::{NamespaceSpec, ScenarioFile};
use crate::text::Diagnostic;
use edgelag_core::base::NamespaceIx;
use edgelag_core::case::{Case, ChangeStream, Population};

/// Resolves the source of a namespace, if it has one.
pub(crate) fn change_stream(
    (name, spec): (&str, &NamespaceSpec),
    file: &ScenarioFile,
    errors: &mut Vec<Diagnostic>,
) -> Option<ChangeStream> {
    let source = spec.source.as_ref()?;
    let SourceSpec {
        namespace: from,
        lag,
        batch,
        unordered,
        overwrites,
    } = source.get_ref();
    let names: Vec<&str> = file
        .namespace
        .keys()
        .map(|name| name.get_ref().as_str())
        .collect();
    let Some(at) = names.iter().position(|name| name == from.get_ref()) else {
        errors.push(unknown_namespace(from.get_ref(), from.span(), &names));
        return None;
    };
    if original(file, at).is_none() {
        let problem = format!("the writes of `{name}` arrive from itself");
        errors.push(Diagnostic::at(
            problem,
            from.span(),
            "name a namespace that clients write to",
        ));
        return None;
    }
    for conflicts in [spec, &file.namespace[at]]
        .into_iter()
        .filter_map(|spec| spec.conflicts.as_ref())
    {
        if conflicts.get_ref().merges() {
            let problem =
                "a stream of changes needs an order of all writes, but these replicas merge them";
            errors.push(Diagnostic::at(
                problem,
                conflicts.span(),
                "remove `conflicts` or `source`",
            ));
        }
    }
    Some(ChangeStream {
        source: NamespaceIx::from_position(at),
        lag: lag.clone(),
        batch: *batch,
        unordered: *unordered,
        overwrites: *overwrites,
    })
}

/// The namespace in which the writes of another one are committed first; `None` if its sources form
/// a circle.
pub(crate) fn original(file: &ScenarioFile, at: usize) -> Option<usize> {
    let source_of = |at: &usize| {
        let source = file.namespace[*at]
            .source
            .as_ref()?
            .get_ref()
            .namespace
            .get_ref();
        file.namespace
            .keys()
            .position(|name| name.get_ref() == source)
    };
    std::iter::successors(Some(at), source_of)
        .take(file.namespace.len())
        .find(|at| source_of(at).is_none())
}

/// Adds a population for the changes that each namespace with a source receives from each
/// population. Their rates are for predictions; the changes themselves follow the commits.
pub(crate) fn add_changes(file: &ScenarioFile, populations: &mut Vec<Population>) {
    populations.truncate(file.client.len());
    let clients = populations.clone();
    for to in 0..file.namespace.len() {
        let Some(from) = original(file, to).filter(|&from| from != to) else {
            continue;
        };
        let writers = clients
            .iter()
            .filter(|clients| clients.namespace.index() == from);
        populations.extend(
            writers.filter_map(|writers| writers.as_changes_in(NamespaceIx::from_position(to))),
        );
    }
}

/// Checks the keys of namespaces with a source, and that no clients write to them.
pub(crate) fn check_change_streams(case: &Case, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    for (namespace, spec) in case.namespaces.iter().zip(file.namespace.values()) {
        let Some(stream) = &namespace.change_stream else {
            continue;
        };
        let source = &case.namespaces[stream.source];
        let (count, needed) = (namespace.catalogue.count(), source.catalogue.count());
        if count != needed {
            let problem = format!(
                "`{}` has {count} keys, but its source `{}` has {needed}",
                namespace.name, source.name
            );
            let help = format!("set keys.count = {needed}");
            errors.push(Diagnostic::at(problem, spec.keys.span(), help));
        }
        if namespace.catalogue.existing() != source.catalogue.existing()
            || ![0.0, 1.0].contains(&source.catalogue.existing().as_f64())
        {
            let problem = "a namespace and its source must start with the same values";
            let help = "set keys.existing to 0 or to 1 in both";
            errors.push(Diagnostic::at(problem, spec.keys.span(), help));
        }
        for (clients, spec) in case.populations.iter().zip(file.client.values()) {
            if *spec.namespace.get_ref() == namespace.name && clients.writes_per_second() > 0.0 {
                let problem = format!(
                    "clients write to `{}`, but its writes come from `{}`",
                    namespace.name, source.name
                );
                let help = format!("let them write to `{}`, or remove `source`", source.name);
                errors.push(Diagnostic::at(problem, spec.namespace.span(), help));
            }
        }
    }
    for fault in file.fault.values() {
        let FaultKindSpec::ChangesPaused(PausedChangesSpec { namespaces, .. }) =
            fault.what.get_ref()
        else {
            continue;
        };
        for name in namespaces {
            let named = file
                .namespace
                .iter()
                .find(|(known, _)| known.get_ref() == name.get_ref());
            if named.is_some_and(|(_, spec)| spec.source.is_none()) {
                let problem = format!(
                    "`{}` has no `source` whose changes could be paused",
                    name.get_ref()
                );
                let help = "name a namespace with `source`";
                errors.push(Diagnostic::at(problem, name.span(), help));
            }
        }
    }
}
