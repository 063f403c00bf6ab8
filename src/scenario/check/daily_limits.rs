//! Rejects the scenarios in which a free plan's daily limits would give a wrong result.

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::Case;
use edgelag_model::replication::PolicyKind;

use crate::check::warnings::key_in;
use crate::text::{Diagnostic, Document};

pub(crate) fn check_daily_limits(case: &Case, document: &Document, errors: &mut Vec<Diagnostic>) {
    for index in case.namespace_indices() {
        let namespace = &case.namespaces[index];
        if namespace.daily_limits().is_some()
            && let Some((message, help)) = find_conflict(case, index)
        {
            let span = document.span_at(&key_in("namespace", &namespace.name, "price.list"));
            errors.push(Diagnostic::new_with_help(message, span, help));
        }
    }
}

/// Returns an error message and its help text.
fn find_conflict(case: &Case, index: NamespaceIx) -> Option<(&'static str, &'static str)> {
    let namespace = &case.namespaces[index];
    let measured = case.plan.duration.since(case.plan.warmup);

    if !matches!(namespace.policy.kind(), PolicyKind::Stores(_)) {
        Some((
            "this price list has the daily limits of Workers KV, but the system is another",
            "set `system = \"workers-kv\"`, or use another price list",
        ))
    } else if case.client_groups.iter().any(|group| group.trace.is_some()) {
        Some((
            "daily limits reset at 00:00 UTC, but a trace is replayed from its first row",
            "describe the traffic with rates and `day`, or use another price list",
        ))
    } else if case.has_incidents() {
        // An incident's downtime and recovery couldn't be told from the hours that the limits block.
        Some((
            "daily limits cannot be combined with scheduled faults, peaks, or a cold start",
            "describe a busy day with its own rates, or with `day`",
        ))
    } else if namespace.polls() || namespace.change_stream.is_some() {
        Some((
            "daily limits don't count the requests of polls or change streams",
            "describe those requests as clients, or use another price list",
        ))
    } else if !measured.as_nanos().is_multiple_of(Duration::DAY.as_nanos()) {
        Some((
            "daily limits need a trial that measures whole days",
            "set `duration` to a multiple of 24h after the warm-up",
        ))
    } else {
        None
    }
}
