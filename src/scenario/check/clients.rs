//! Validates client options against each other and against the target namespace.

use edgelag_base::{Duration, Probability, Spanned};
use edgelag_model::case::{ClientGroup, Token, WhenBehind};
use edgelag_model::conflicts::{Retries, UpdatesSpec};
use edgelag_model::hedge_delay::HedgeAfter;
use edgelag_model::replication::{Coupling, Policy, ReadPath};
use edgelag_model::workload::{Hedge, OpKind};

use crate::spec::OptionalValue;
use crate::spec::clients::ClientSpec;
use crate::spec::namespaces::NamespaceSpec;
use crate::text::{Diagnostic, SourceRange};

/// A `[client.NAME]` table in both parsed and resolved form. `spec` provides the spans for errors.
/// `client_group` provides the operation mix, which may come from a trace.
#[derive(Clone, Copy)]
pub(crate) struct ResolvedClients<'a> {
    pub(crate) spec: &'a ClientSpec,
    pub(crate) client_group: &'a ClientGroup,
}

/// Validates the namespace-independent client options: timeout, retry budget, and hedging.
pub(crate) fn check_client_timeouts(spec: &ClientSpec, errors: &mut Vec<Diagnostic>) {
    if let Some(timeout) = &spec.timeout {
        check_timeout(timeout, errors);
    }
    if let Some(retries) = &spec.retries {
        check_retry_budget(retries, errors);
    }
    if let Some(hedge) = &spec.hedge {
        check_hedge(hedge, spec, errors);
    }
}

/// Rejects a client or namespace timeout of zero.
pub(super) fn check_timeout(timeout: &Spanned<Duration>, errors: &mut Vec<Diagnostic>) {
    if *timeout.get_ref() == Duration::ZERO {
        let message = "`timeout` must be longer than 0s";
        errors.push(Diagnostic::unlabeled(message, timeout.span()));
    }
}

fn check_retry_budget(retries: &Spanned<Retries>, errors: &mut Vec<Diagnostic>) {
    let Some(budget) = retries.get_ref().budget else {
        return;
    };

    if budget == Probability::ZERO {
        errors.push(Diagnostic::new_with_help(
            "a retry budget of 0 allows no retries",
            retries.span(),
            "remove `retries` to disable retries",
        ));
    } else if retries.get_ref().retries == 0 {
        errors.push(Diagnostic::new_with_help(
            "`budget` has no effect if `retries` is 0",
            retries.span(),
            "remove `budget`, or set `retries` to 1 or more",
        ));
    }
}

fn check_hedge(hedge: &Spanned<Hedge>, spec: &ClientSpec, errors: &mut Vec<Diagnostic>) {
    let Hedge { after } = *hedge.get_ref();
    if let Some(problem) = after.validation_error() {
        let help = "0.95 hedges about one read in 20";
        errors.push(Diagnostic::new_with_help(problem, hedge.span(), help));
    }

    if let Some(&timeout) = spec.timeout.value()
        && let HedgeAfter::Time(delay) = after
        && timeout <= delay
    {
        errors.push(Diagnostic::new_with_help(
            "the client times out (`timeout`) before it would hedge a read (`hedge.after`)",
            hedge.span(),
            "make `hedge.after` shorter than `timeout`",
        ));
    }

    if !may_read(spec) {
        let message = if spec.steps.is_some() {
            "`hedge` applies to reads, but no step reads"
        } else {
            "`hedge` applies to reads, but these clients have no reads in their mix"
        };
        errors.push(Diagnostic::unlabeled(message, hedge.span()));
    }
}

/// Returns true if the client group's mix or total rates include reads. Assumes that a trace
/// contains reads.
fn may_read(spec: &ClientSpec) -> bool {
    match spec.mix.value() {
        Some(mix) => mix.fraction(OpKind::Read) > 0.0,
        None => spec.reads.is_some() || spec.total_rates().next().is_none(),
    }
}

/// Validates the client options that depend on the namespace or the operation mix.
pub(super) fn check_clients_against_namespace(
    clients: ResolvedClients,
    namespace: &NamespaceSpec,
    policy: &Policy,
    errors: &mut Vec<Diagnostic>,
) {
    check_expiry(clients, namespace, errors);
    if let Some(retries) = &clients.spec.retries {
        check_retry_count(retries.get_ref(), retries.span(), errors);
    }
    if let Some(hedge) = &clients.spec.hedge
        && clients.client_group.token.is_some()
    {
        errors.push(Diagnostic::new_with_help(
            "hedged reads cannot carry the `token` of their namespace",
            hedge.span(),
            "remove `hedge` or `token`",
        ));
    }
    check_primary_after_write(clients, policy, errors);
    check_think_time(clients, namespace, errors);
}

/// Validates value expiry, which is set by the `expires` option or a trace's `expires` column.
fn check_expiry(clients: ResolvedClients, namespace: &NamespaceSpec, errors: &mut Vec<Diagnostic>) {
    let ResolvedClients { spec, client_group } = clients;
    let trace_has_expiry = client_group
        .trace
        .as_ref()
        .is_some_and(|trace| trace.counts.with_expiry > 0);
    let span = match (&spec.expires, &spec.trace) {
        (Some(expires), _) => expires.span(),
        (None, Some(trace)) if trace_has_expiry => trace.span(),
        _ => return,
    };

    let write_fraction =
        client_group.mix.fraction(OpKind::Write) + client_group.mix.fraction(OpKind::Update);
    if namespace.merges_writes() {
        let help = if spec.expires.is_some() {
            "remove `expires` or `conflicts`"
        } else {
            "remove the column `expires` from the trace, or remove `conflicts`"
        };
        let message = "values cannot expire where replicas merge them (`conflicts`)";
        errors.push(Diagnostic::new_with_help(message, span, help));
    } else if write_fraction == 0.0 {
        let help = if spec.steps.is_some() {
            "add a step that writes, or remove `expires`"
        } else {
            "add writes to the mix, or remove `expires`"
        };
        let message = "`expires` has no effect: these clients write no values";
        errors.push(Diagnostic::new_with_help(message, span, help));
    } else if let Some(expires) = spec.expires.value()
        && expires.as_constant() == Some(Duration::ZERO)
    {
        errors.push(Diagnostic::new_with_help(
            "`expires` must be longer than 0s",
            span,
            "remove it for values that do not expire",
        ));
    }
}

/// Rejects a client or compare-and-set retry count above `Retries::MAX`.
pub(super) fn check_retry_count(rule: &Retries, span: SourceRange, errors: &mut Vec<Diagnostic>) {
    let count = rule.retries;
    if count > Retries::MAX {
        let message = format!(
            "`retries` is {count}; it must be from 0 to {}",
            Retries::MAX
        );
        errors.push(Diagnostic::unlabeled(message, span));
    }
}

/// Checks that `policy` supports session tokens. A single replica must serve each read, and
/// `when_behind = "primary"` needs a primary.
pub(super) fn check_token(token: &Spanned<Token>, policy: &Policy, errors: &mut Vec<Diagnostic>) {
    if policy.read_path() != ReadPath::Local {
        errors.push(Diagnostic::new_with_help(
            "`token` needs a policy in which a single replica serves each read",
            token.span(),
            "use primary-backup, multi-primary, gossip, or consensus with reads = \"local\"",
        ));
    } else if token.get_ref().when_behind == WhenBehind::Primary
        && policy.initial_leader().is_none()
    {
        errors.push(Diagnostic::new_with_help(
            "`when_behind = \"primary\"` needs a policy with a primary",
            token.span(),
            "use `when_behind = \"wait\"` or \"other-replica\"",
        ));
    }
}

/// Checks that `primary_after_write` can take effect. It needs sessions that write and a primary
/// that serves their latest writes.
fn check_primary_after_write(
    clients: ResolvedClients,
    policy: &Policy,
    errors: &mut Vec<Diagnostic>,
) {
    let Some(window) = &clients.spec.primary_after_write else {
        return;
    };
    let mut reject = |problem: &str, help: &str| {
        let message = format!("`primary_after_write` {problem}");
        errors.push(Diagnostic::new_with_help(message, window.span(), help));
    };

    if clients.client_group.sessions.is_none() {
        reject(
            "needs `sessions` or `steps`, but these clients have neither",
            "add sessions = { users = 100 }",
        );
    } else if clients.client_group.mix.write_fraction() == 0.0 {
        reject(
            "has no effect: these clients have no writes",
            "add writes, or remove `primary_after_write`",
        );
    }

    if policy.initial_leader().is_none() {
        reject(
            "needs a policy with a primary or a leader",
            "use primary-backup or consensus, or remove `primary_after_write`",
        );
    } else if policy.coupling() == Some(Coupling::Past) {
        reject(
            "does not help with `reads.past`: the leader also serves past versions",
            "use reads = \"local\", or remove `primary_after_write`",
        );
    }
}

/// Rejects a `think` time that has no effect. The delay falls between an update's get and put, so
/// it only applies to client-side read-modify-write updates.
fn check_think_time(
    clients: ResolvedClients,
    namespace: &NamespaceSpec,
    errors: &mut Vec<Diagnostic>,
) {
    let Some(think) = &clients.spec.think else {
        return;
    };

    if clients.client_group.mix.fraction(OpKind::Update) == 0.0 {
        let help = if clients.spec.steps.is_some() {
            "for a wait between steps, set `after` on the later one"
        } else {
            "add them to the mix, or remove `think`"
        };
        let message = "`think` has no effect: these clients have no updates";
        errors.push(Diagnostic::new_with_help(message, think.span(), help));
    } else if matches!(namespace.updates.value(), Some(UpdatesSpec::AtOwner)) {
        errors.push(Diagnostic::new_with_help(
            "`think` has no effect: with `at-owner`, an update has no get",
            think.span(),
            "remove `think`, or set `updates` to \"read-then-write\" or `compare-and-set`",
        ));
    }
}
