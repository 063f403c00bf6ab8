//! Validates namespace options against each other and against the replication policy.

use edgelag_base::Spanned;
use edgelag_model::case::Token;
use edgelag_model::conflicts::{ConflictsSpec, UpdatesSpec};
use edgelag_model::replication::{CatchUp, Placement, Policy, ReplicaLags};
use edgelag_model::workload::OpKind;

use crate::check::clients::{
    ResolvedClients, check_clients_against_namespace, check_retry_count, check_timeout, check_token,
};
use crate::spec::namespaces::NamespaceSpec;
use crate::text::Diagnostic;

/// Validates a namespace and the client groups that use it.
pub(crate) fn check_namespace(
    spec: &NamespaceSpec,
    clients: &[ResolvedClients],
    placement: &Placement,
    policy: &Policy,
    errors: &mut Vec<Diagnostic>,
) {
    if let Some(quota) = &spec.quota
        && let Some(problem) = quota.get_ref().validation_error()
    {
        errors.push(Diagnostic::unlabeled(problem, quota.span()));
    }

    // Check `token` against the policy only if a client group uses it. A namespace can define a
    // token that no client sends.
    let token_in_use = clients
        .iter()
        .any(|clients| clients.client_group.token.is_some());
    let token = if token_in_use {
        spec.token.as_ref()
    } else {
        None
    };
    if let Some(token) = token {
        check_token(token, policy, errors);
    }

    if let Some(conflicts) = &spec.conflicts
        && conflicts.get_ref().merges()
    {
        check_merging_replicas(conflicts, spec, policy, errors);
        check_clients_support_merging(conflicts, clients, token, errors);
    } else if let Some(updates) = &spec.updates {
        check_updates(updates, spec, placement, policy, errors);
    }

    for &clients in clients {
        check_clients_against_namespace(clients, spec, policy, errors);
    }

    for timeout in [&spec.timeout, &spec.write_timeout].into_iter().flatten() {
        check_timeout(timeout, errors);
    }
    if let Some(catch_up) = &spec.catch_up {
        check_catch_up(catch_up, policy, errors);
    }
}

fn check_catch_up(catch_up: &Spanned<CatchUp>, policy: &Policy, errors: &mut Vec<Diagnostic>) {
    if !policy.resends_missed() {
        let message = "`catch_up` has no effect, because this policy does not resend missed writes";
        errors.push(Diagnostic::unlabeled(message, catch_up.span()));
    } else if let Some(problem) = catch_up.get_ref().validation_error() {
        errors.push(Diagnostic::unlabeled(problem, catch_up.span()));
    }
}

/// Returns the update mode's name if it requires a total order on each key's writes.
fn ordered_mode_name(updates: &UpdatesSpec) -> Option<&'static str> {
    match updates {
        UpdatesSpec::ReadThenWrite => None,
        UpdatesSpec::CompareAndSet(_) => Some("compare-and-set"),
        UpdatesSpec::AtOwner => Some("at-owner"),
    }
}

/// Validates the `updates` setting for a namespace that doesn't merge writes.
fn check_updates(
    updates: &Spanned<UpdatesSpec>,
    spec: &NamespaceSpec,
    placement: &Placement,
    policy: &Policy,
    errors: &mut Vec<Diagnostic>,
) {
    if let UpdatesSpec::CompareAndSet(retries) = updates.get_ref() {
        if retries.budget.is_some() {
            errors.push(Diagnostic::new_with_help(
                "`budget` applies to retries after failures, not after conflicts",
                updates.span(),
                "set it for the clients: retries = { budget = \"10%\" }",
            ));
        }
        check_retry_count(retries, updates.span(), errors);
    }

    let Some(mode) = ordered_mode_name(updates.get_ref()) else {
        return;
    };
    // A single replica serializes writes under any policy, unless replay lag delays them.
    let has_replay_lag = policy.lags().is_some_and(ReplicaLags::delays_any_replay);
    if !policy.orders_writes() && (placement.count() > 1 || has_replay_lag) {
        let message = format!(
            "`{mode}` needs one replica that orders all writes; this replication policy has none"
        );
        let help = "use primary-backup, consensus or a single replica, or remove `updates`";
        errors.push(Diagnostic::new_with_help(message, updates.span(), help));
    }
    if spec.conflict_rule().uses_clocks() {
        let message = format!(
            "`{mode}` relies on the write order at one replica, but `conflicts` relies on clocks"
        );
        let help = "remove `conflicts` or `updates`";
        errors.push(Diagnostic::new_with_help(message, updates.span(), help));
    }
}

/// Formats the `conflicts` setting for an error message. The caller must pass a rule that merges
/// writes.
fn format_merge_rule(conflicts: &ConflictsSpec) -> &'static str {
    match conflicts {
        ConflictsSpec::Counter => "`conflicts = \"counter\"`",
        ConflictsSpec::Set => "`conflicts = \"set\"`",
        _ => "`conflicts = \"siblings\"`",
    }
}

/// Rejects namespace options that are incompatible with merge-based conflict resolution.
fn check_merging_replicas(
    conflicts: &Spanned<ConflictsSpec>,
    spec: &NamespaceSpec,
    policy: &Policy,
    errors: &mut Vec<Diagnostic>,
) {
    let rule = format_merge_rule(conflicts.get_ref());

    if !policy.merges() {
        let message = format!(
            "{rule} needs a replica that coordinates each write, merges it and forwards the \
             merged value; this replication policy has none"
        );
        let help = "use multi-primary without `replay_lag`, gossip, or a quorum with \
                    `coordinator = \"nearest\"` that writes to all";
        errors.push(Diagnostic::new_with_help(message, conflicts.span(), help));
    }

    if let Some(updates) = &spec.updates
        && let Some(mode) = ordered_mode_name(updates.get_ref())
    {
        let message = format!(
            "`{mode}` needs a single order of all writes, but with {rule} replicas merge them"
        );
        let help = "remove `conflicts` or `updates`";
        errors.push(Diagnostic::new_with_help(message, updates.span(), help));
    }

    if let Some(isolated_writes) = &spec.visibility.isolated_writes
        && *isolated_writes.get_ref() > 0
    {
        let message = format!(
            "isolated writes are stored unchanged, but with {rule} replicas merge them first"
        );
        let help = "remove `isolated_writes`; probes and reads measure visibility under this rule";
        errors.push(Diagnostic::new_with_help(
            message,
            isolated_writes.span(),
            help,
        ));
    }

    if policy.forgets_deletes() {
        let message =
            format!("with {rule}, deletes are part of the merged value and cannot be forgotten");
        let help = "remove `tombstones` or `conflicts`";
        errors.push(Diagnostic::new_with_help(message, conflicts.span(), help));
    }
}

/// Rejects client options that are incompatible with merge-based conflict resolution.
fn check_clients_support_merging(
    conflicts: &Spanned<ConflictsSpec>,
    clients: &[ResolvedClients],
    token: Option<&Spanned<Token>>,
    errors: &mut Vec<Diagnostic>,
) {
    let rule = format_merge_rule(conflicts.get_ref());
    let is_counter = matches!(conflicts.get_ref(), ConflictsSpec::Counter);

    for ResolvedClients { client_group, .. } in clients {
        if is_counter && client_group.mix.fraction(OpKind::Delete) > 0.0 {
            errors.push(Diagnostic::new_with_help(
                "counters cannot be deleted, but clients of this namespace have `delete` in their \
                 mix",
                conflicts.span(),
                "remove `delete` from the mix, or use `conflicts = \"set\"`",
            ));
        }
    }

    if let Some(token) = token {
        let message = format!(
            "a token names the newest version that a user has seen, but with {rule} versions have \
             no single order"
        );
        let help = "remove `token` or `conflicts`";
        errors.push(Diagnostic::new_with_help(message, token.span(), help));
    }
}
