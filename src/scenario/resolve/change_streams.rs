//! Resolves change streams (change data capture), which feed one namespace's commits into another.

use std::borrow::Cow;

use edgelag_base::NamespaceIx;
use edgelag_base::limits::{CLIENT_GROUPS, RECEIVERS};
use edgelag_model::case::{Case, ChangeStream, ClientGroup, Namespace};

use crate::check::names::find_namespace;
use crate::spec::OptionalValue;
use crate::spec::clients::ClientSpec;
use crate::spec::faults::{FaultKindSpec, PausedChangesSpec};
use crate::spec::file::ScenarioFile;
use crate::spec::namespaces::NamespaceSpec;
use crate::text::Diagnostic;

/// Resolves the change stream that feeds `receiver`. Returns `None` if its `source` is unset, is
/// unknown, or leads to a cycle.
pub(super) fn resolve_change_stream(
    file: &ScenarioFile,
    receiver: NamespaceIx,
    errors: &mut Vec<Diagnostic>,
) -> Option<ChangeStream> {
    let spec = file.namespace_at(receiver).source.value()?;
    let source = find_namespace(&spec.namespace, file, errors)?;
    if original_source(file, source).is_none() {
        errors.push(Diagnostic::new_with_help(
            format!(
                "the sources of `{}` form a cycle",
                file.namespace_name(receiver)
            ),
            spec.namespace.span(),
            "name a namespace that clients write to",
        ));
        return None;
    }

    for endpoint in [receiver, source] {
        if let Some(conflicts) = &file.namespace_at(endpoint).conflicts
            && conflicts.get_ref().merges()
        {
            errors.push(Diagnostic::new_with_help(
                "a change stream needs a total order of writes, but these replicas merge them",
                conflicts.span(),
                "remove `conflicts` or `source`",
            ));
        }
    }

    Some(ChangeStream {
        source,
        lag: spec.lag.clone(),
        batch: spec.batch,
        unordered: spec.unordered,
        overwrites: spec.overwrites,
    })
}

/// Follows `source` links upstream to the namespace that clients write to. Returns `None` on
/// reaching a cycle.
///
/// For example, if A feeds B and B feeds C, all three resolve to A.
pub(super) fn original_source(file: &ScenarioFile, namespace: NamespaceIx) -> Option<NamespaceIx> {
    let mut current = namespace;
    // An acyclic chain has at most `RECEIVERS` links, so a longer walk means a cycle.
    for _ in 0..=RECEIVERS {
        let source = file.namespace_at(current).source.value();
        match source.and_then(|source| file.find_namespace(source.namespace.get_ref())) {
            Some(next) => current = next,
            None => return Some(current),
        }
    }
    None
}

/// Checks that at most [`RECEIVERS`] namespaces have a `source`.
pub(super) fn check_receiver_count(file: &ScenarioFile) -> Result<(), Diagnostic> {
    let mut sources = file
        .namespace
        .values()
        .filter_map(|spec| spec.source.as_ref());
    let Some(source) = sources.nth(RECEIVERS) else {
        return Ok(());
    };

    let message = format!("namespaces with `source` exceed the limit of {RECEIVERS}");
    Err(Diagnostic::unlabeled(message, source.span()))
}

/// Checks that [`rebuild_change_client_groups`] would add at most [`CLIENT_GROUPS`] groups.
pub(super) fn check_change_group_count(
    file: &ScenarioFile,
    clients: &[ClientGroup],
) -> Result<(), Diagnostic> {
    let mut count = 0;
    for (receiver, spec) in file.namespace_indices().zip(file.namespace.values()) {
        let (Some(source_spec), Some(source)) = (&spec.source, original_source(file, receiver))
        else {
            continue;
        };

        count += clients
            .iter()
            .filter(|clients| clients.namespace == source && clients.writes_per_second() > 0.0)
            .count();
        if count > CLIENT_GROUPS {
            let message = format!(
                "pairs of writing clients and a namespace that receives their changes exceed the \
                 limit of {CLIENT_GROUPS}"
            );
            return Err(Diagnostic::unlabeled(message, source_spec.span()));
        }
    }
    Ok(())
}

/// Regenerates the synthetic client groups that represent change streams. Keeps the first
/// `client_count` groups, which belong to real clients and their flow steps.
///
/// Each receiving namespace gets one synthetic group per client group that writes to its original
/// source.
///
/// Synthetic groups exist only to provide rates for estimates such as server load. At run time,
/// commits in the source drive the stream.
pub(super) fn rebuild_change_client_groups(
    file: &ScenarioFile,
    client_count: usize,
    client_groups: &mut Vec<ClientGroup>,
) {
    client_groups.truncate(client_count);

    let mut changes = Vec::new();
    for receiver in file.namespace_indices() {
        let source = match original_source(file, receiver) {
            Some(source) if source != receiver => source,
            _ => continue,
        };
        for clients in client_groups
            .iter()
            .filter(|clients| clients.namespace == source)
        {
            changes.extend(clients.as_changes_in(receiver));
        }
    }
    client_groups.extend(changes);
}

/// Validates change stream receivers and the faults that pause their streams.
pub(super) fn check_change_streams(
    case: &Case,
    file: &ScenarioFile,
    client_specs: &[Cow<ClientSpec>],
    errors: &mut Vec<Diagnostic>,
) {
    for (receiver, spec) in case.namespaces.iter().zip(file.namespace.values()) {
        if let Some(stream) = &receiver.change_stream {
            let source = &case.namespaces[stream.source];
            check_same_keys(receiver, source, spec, errors);
            check_no_writers(receiver, source, case, client_specs, errors);
        }
    }
    check_paused_streams(file, errors);
}

fn check_same_keys(
    receiver: &Namespace,
    source: &Namespace,
    receiver_spec: &NamespaceSpec,
    errors: &mut Vec<Diagnostic>,
) {
    let count = receiver.catalog.count();
    let source_count = source.catalog.count();
    if count != source_count {
        let message = format!(
            "`{}` has {count} keys, but its source `{}` has {source_count}",
            receiver.name, source.name
        );
        let help = format!("set keys.count = {source_count}");
        errors.push(Diagnostic::new_with_help(
            message,
            receiver_spec.keys.span(),
            help,
        ));
    }

    if receiver.catalog.existing_fraction() != source.catalog.existing_fraction() {
        errors.push(Diagnostic::new_with_help(
            "a namespace and its source must start with the same values",
            receiver_spec.keys.span(),
            "give both the same keys.existing",
        ));
    }
}

fn check_no_writers(
    receiver: &Namespace,
    source: &Namespace,
    case: &Case,
    client_specs: &[Cow<ClientSpec>],
    errors: &mut Vec<Diagnostic>,
) {
    for (clients, spec) in case.client_groups.iter().zip(client_specs) {
        if let Some(name) = &spec.namespace
            && *name.get_ref() == receiver.name
            && clients.writes_per_second() > 0.0
        {
            let message = format!(
                "clients write to `{}`, but its writes come from `{}`",
                receiver.name, source.name
            );
            let help = format!("have them write to `{}`, or remove `source`", source.name);
            errors.push(Diagnostic::new_with_help(message, name.span(), help));
        }
    }
}

fn check_paused_streams(file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    for fault in file.fault.values() {
        let FaultKindSpec::ChangesPaused(PausedChangesSpec { namespaces }) = fault.what.get_ref()
        else {
            continue;
        };

        for name in namespaces {
            if let Some(namespace) = file.find_namespace(name.get_ref())
                && file.namespace_at(namespace).source.is_none()
            {
                errors.push(Diagnostic::new_with_help(
                    format!("`{}` has no `source` to pause", name.get_ref()),
                    name.span(),
                    "name a namespace with `source`",
                ));
            }
        }
    }
}
