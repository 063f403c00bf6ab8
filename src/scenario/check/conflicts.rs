//! Checks of conflict rules, updates, retries and tokens against the replication policy.

use crate::spec::file::{ClientSpec, NamespaceSpec};
use crate::text::Diagnostic;
use edgelag_core::base::Spanned;
use edgelag_core::case::{Population, Token, WhenBehind};
use edgelag_core::model::conflicts::{Retries, UpdatesSpec};
use edgelag_core::model::replication::{Placement, Policy, ReadPath};
use edgelag_core::model::workload::OpKind;

/// Maximum number of retries of an operation.
const MAX_RETRIES: u8 = 100;

/// Checks the retries and the token of a client population.
pub(crate) fn check_retries_and_token(
    spec: &ClientSpec,
    policy: &Policy,
    errors: &mut Vec<Diagnostic>,
) {
    if let Some(retries) = &spec.retries
        && retries.get_ref().retries > MAX_RETRIES
    {
        let problem = format!(
            "`retries` is {}; it must be from 0 to {MAX_RETRIES}",
            retries.get_ref().retries
        );
        errors.push(Diagnostic::new(problem, retries.span(), ""));
    }
    if let Some(token) = &spec.token {
        check_token(token, spec.sessions.is_some(), policy, errors);
    }
}

/// Checks that clients with a think time have updates in which they can think.
pub(crate) fn check_think(
    spec: &ClientSpec,
    clients: &Population,
    updates: &UpdatesSpec,
    errors: &mut Vec<Diagnostic>,
) {
    let Some(think) = &spec.think else { return };
    let (problem, help) = if clients.mix.share(OpKind::Update) == 0.0 {
        (
            "`think` has no effect: these clients have no updates",
            "add them to the mix, or remove `think`",
        )
    } else if matches!(updates, UpdatesSpec::AtOwner) {
        let help = "remove `think`, or set `updates` to \"read-then-write\" or `compare-and-set`";
        (
            "`think` has no effect: with `at-owner`, an update has no get",
            help,
        )
    } else {
        return;
    };
    errors.push(Diagnostic::at(problem, think.span(), help));
}

/// Checks the conflict rule and the updates of a namespace.
pub(crate) fn check_conflicts(
    spec: &NamespaceSpec,
    placement: &Placement,
    policy: &Policy,
    errors: &mut Vec<Diagnostic>,
) {
    let capabilities = policy.capabilities();
    let conflicts = spec
        .conflicts
        .as_ref()
        .map(|rule| *rule.get_ref())
        .unwrap_or_default();
    let by_clock = conflicts.by_clock();
    if by_clock && capabilities.counts_versions {
        let problem = "`bounds.versions` counts versions in order of arrival, but `conflicts` orders them by clock";
        let help = "set `bounds.age` instead, or remove `conflicts`";
        errors.push(Diagnostic::at(problem, spec.replication.span(), help));
    }
    if let Some(quota) = &spec.quota
        && let Some(problem) = quota.get_ref().problem()
    {
        errors.push(Diagnostic::new(problem, quota.span(), ""));
    }
    let Some(updates) = spec.updates.as_ref().filter(|_| !conflicts.merges()) else {
        return;
    };
    let mode = match updates.get_ref() {
        UpdatesSpec::ReadThenWrite => return,
        UpdatesSpec::CompareAndSet(Retries {
            retries, budget, ..
        }) => {
            if budget.is_some() {
                let problem = "`budget` applies to retries after failures, not after conflicts";
                let help = "set it for the clients: retries = { budget = \"10%\" }";
                errors.push(Diagnostic::at(problem, updates.span(), help));
            }
            if *retries > MAX_RETRIES {
                let problem = format!("`retries` is {retries}; it must be from 0 to {MAX_RETRIES}");
                errors.push(Diagnostic::new(problem, updates.span(), ""));
            }
            "`compare-and-set`"
        }
        UpdatesSpec::AtOwner => "`at-owner`",
    };
    let mut report =
        |problem: String, help: &str| errors.push(Diagnostic::at(problem, updates.span(), help));
    if !capabilities.orders_writes && placement.count() > 1 {
        report(
            format!(
                "{mode} needs one replica that orders all writes; this replication policy has none"
            ),
            "use primary-backup, consensus or a single replica, or remove `updates`",
        );
    }
    if by_clock {
        report(
            format!(
                "{mode} decides by the order of writes at one replica, but `conflicts` decides by clocks"
            ),
            "remove `conflicts` or `updates`",
        );
    }
}

/// Checks that a token has a session, and that a single replica answers each read.
fn check_token(
    token: &Spanned<Token>,
    has_session: bool,
    policy: &Policy,
    errors: &mut Vec<Diagnostic>,
) {
    let mut report =
        |problem: &str, help: &str| errors.push(Diagnostic::at(problem, token.span(), help));
    if !has_session {
        report(
            "`token` needs `sessions`, but these clients have none",
            "add sessions = { users = 100 }",
        );
    }
    let capabilities = policy.capabilities();
    if capabilities.reads != ReadPath::Local {
        let help = "use primary-backup, multi-primary, gossip, or consensus with reads = \"local\"";
        report(
            "`token` needs a policy in which a single replica answers each read",
            help,
        );
    } else if token.get_ref().when_behind == WhenBehind::Primary && capabilities.leader.is_none() {
        let help = "use `when_behind = \"wait\"` or \"other-replica\"";
        report(
            "`when_behind = \"primary\"` needs a policy with a primary",
            help,
        );
    }
}
