//! Checks the client timeout, the retry budget and hedging.

use crate::spec::file::ClientSpec;
use crate::text::Diagnostic;
use edgelag_core::base::{Probability, Span, Spanned};
use edgelag_core::model::workload::OpKind;
use edgelag_core::stats::HedgeAfter;

/// Allowed number of hedged requests for a read.
const HEDGES: std::ops::RangeInclusive<u8> = 1..=10;

/// Reports options without effect, and values out of range.
pub(crate) fn check_client_timeouts(spec: &ClientSpec, errors: &mut Vec<Diagnostic>) {
    let mut report =
        |problem: String, place, help: &str| errors.push(Diagnostic::at(problem, place, help));
    let timeout = spec.timeout.as_ref().map(Spanned::get_ref);
    if let (Some(&Span::ZERO), Some(at)) = (timeout, &spec.timeout) {
        report("`timeout` must be longer than 0s".to_owned(), at.span(), "");
    }
    if let Some(retries) = &spec.retries
        && let Some(budget) = retries.get_ref().budget
    {
        if budget == Probability::ZERO {
            let help = "remove `retries` to disable retries";
            report(
                "a retry budget of 0 allows no retries".to_owned(),
                retries.span(),
                help,
            );
        } else if retries.get_ref().retries == 0 {
            let help = "remove `budget`, or set `retries` to 1 or more";
            report(
                "`budget` has no effect if `retries` is 0".to_owned(),
                retries.span(),
                help,
            );
        }
    }
    let Some(hedge) = &spec.hedge else { return };
    let (rule, place) = (hedge.get_ref(), hedge.span());
    if !HEDGES.contains(&rule.most) {
        report(
            format!("`most` is {}; it must be from 1 to 10", rule.most),
            place.clone(),
            "",
        );
    }
    if let Some(problem) = rule.after.problem() {
        report(problem, place.clone(), "0.95 hedges about one read in 20");
    }
    if let (Some(&timeout), HedgeAfter::Time(after)) = (timeout, rule.after)
        && timeout <= after
    {
        let problem =
            "the client times out (`timeout`) before it would hedge a read (`hedge.after`)"
                .to_owned();
        report(
            problem,
            place.clone(),
            "make `hedge.after` shorter than `timeout`",
        );
    }
    if spec
        .mix
        .as_ref()
        .is_some_and(|mix| mix.get_ref().share(OpKind::Read) == 0.0)
    {
        report(
            "`hedge` applies to reads, but these clients have no reads in their mix".to_owned(),
            place.clone(),
            "",
        );
    }
    if spec.token.is_some() {
        let problem = "hedged reads cannot carry a `token`".to_owned();
        report(problem, place, "remove `hedge` or `token`");
    }
}
