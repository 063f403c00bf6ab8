//! Checks of values that expire.

use crate::spec::file::{ClientSpec, NamespaceSpec};
use crate::text::Diagnostic;
use edgelag_core::base::Span;
use edgelag_core::case::Population;
use edgelag_core::model::workload::OpKind;

/// Checks the `expires` of the clients of a namespace.
pub(crate) fn check_expiry<'a>(
    spec: &NamespaceSpec,
    clients: impl Iterator<Item = (&'a ClientSpec, &'a Population)>,
    errors: &mut Vec<Diagnostic>,
) {
    let merges = spec
        .conflicts
        .as_ref()
        .is_some_and(|rule| rule.get_ref().merges());
    for (clients, population) in clients {
        let has_rows = population
            .trace
            .as_ref()
            .is_some_and(|trace| trace.counts.with_expiry > 0);
        let place = match (&clients.expires, &clients.trace) {
            (Some(expires), _) => expires.span(),
            (None, Some(trace)) if has_rows => trace.span(),
            _ => continue,
        };
        let writes = population.mix.share(OpKind::Write) + population.mix.share(OpKind::Update);
        let constant = clients
            .expires
            .as_ref()
            .and_then(|expires| expires.get_ref().as_constant());
        let (problem, help) = if merges {
            (
                "values cannot expire where replicas merge them (`conflicts`)",
                match clients.expires {
                    Some(_) => "remove `expires` or `conflicts`",
                    None => "remove the column `expires` from the trace, or remove `conflicts`",
                },
            )
        } else if writes == 0.0 {
            (
                "`expires` has no effect: these clients write no values",
                "add writes to the mix, or remove `expires`",
            )
        } else if constant == Some(Span::ZERO) {
            (
                "`expires` must be longer than 0s",
                "remove it for values that do not expire",
            )
        } else {
            continue;
        };
        errors.push(Diagnostic::at(problem, place, help));
    }
}
