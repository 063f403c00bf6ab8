//! Checks of namespaces whose replicas merge concurrent writes.

use crate::spec::file::{ClientSpec, NamespaceSpec};
use crate::text::Diagnostic;
use edgelag_core::base::Spanned;
use edgelag_core::case::Population;
use edgelag_core::model::conflicts::{ConflictsSpec, UpdatesSpec};
use edgelag_core::model::replication::Policy;
use edgelag_core::model::workload::OpKind;

/// Checks what cannot be combined with merging replicas.
pub(crate) fn check_merging<'a>(
    spec: &NamespaceSpec,
    clients: impl Iterator<Item = (&'a ClientSpec, &'a Population)>,
    policy: &Policy,
    errors: &mut Vec<Diagnostic>,
) {
    let Some(conflicts) = spec
        .conflicts
        .as_ref()
        .filter(|rule| rule.get_ref().merges())
    else {
        return;
    };
    let rule = match conflicts.get_ref() {
        ConflictsSpec::Counter => "counter",
        ConflictsSpec::Set => "set",
        _ => "siblings",
    };
    let mut report =
        |problem: String, place, help: &str| errors.push(Diagnostic::at(problem, place, help));
    if !policy.capabilities().merges {
        let problem = format!(
            "`conflicts = \"{rule}\"` needs a replica that coordinates each write, merges it and forwards the merged \
             value; this replication policy has none"
        );
        let help = "use multi-primary, gossip, or a quorum with `coordinator = \"nearest\"` that writes to all";
        report(problem, conflicts.span(), help);
    }
    let updates = spec
        .updates
        .as_ref()
        .map(|updates| (updates.get_ref(), updates.span()));
    let ordered_updates = match updates {
        Some((UpdatesSpec::CompareAndSet(_), place)) => Some(("`compare-and-set`", place)),
        Some((UpdatesSpec::AtOwner, place)) => Some(("`at-owner`", place)),
        Some((UpdatesSpec::ReadThenWrite, _)) | None => None,
    };
    if let Some((mode, place)) = ordered_updates {
        let problem = format!(
            "{mode} needs a single order of all writes, but with `conflicts = \"{rule}\"` replicas merge them"
        );
        report(problem, place, "remove `conflicts` or `updates`");
    }
    if let Some(isolated) = spec
        .visibility
        .isolated_writes
        .as_ref()
        .filter(|writes| *writes.get_ref() > 0)
    {
        let problem = format!(
            "isolated writes are stored unchanged, but with `conflicts = \"{rule}\"` replicas merge them first"
        );
        let help = "remove `isolated_writes`; probes and reads measure visibility under this rule";
        report(problem, isolated.span(), help);
    }
    if policy.forgets_deletes() {
        let problem = format!(
            "with `conflicts = \"{rule}\"`, deletes are part of the merged value and cannot be forgotten"
        );
        report(
            problem,
            conflicts.span(),
            "remove `tombstones` or `conflicts`",
        );
    }
    for (clients, population) in clients {
        if rule == "counter" && population.mix.share(OpKind::Delete) > 0.0 {
            let problem = "counters cannot be deleted, but clients of this namespace have `delete` in their mix";
            let help = "remove `delete` from the mix, or use `conflicts = \"set\"`";
            report(problem.to_owned(), conflicts.span(), help);
        }
        if let Some(place) = clients.token.as_ref().map(Spanned::span) {
            let problem = format!(
                "a token names the newest version that a user has seen, but with `conflicts = \"{rule}\"` versions \
                 have no single order"
            );
            report(problem, place, "remove `token` or `conflicts`");
        }
    }
}
