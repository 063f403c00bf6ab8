//! Failures that forbid a verdict. A variant that answers fewer operations can look better in all
//! metrics that ignore failures: reads of a system that accepts no writes are always fresh.

use super::{Compared, DifferenceVerdict};
use edgelag_core::case::{Better, IgnoredFailures, MetricName, OpLabel};

/// If a variant answers a smaller share of its operations, metrics that ignore failures get no
/// verdict.
pub const ENOUGH_ANSWERED: f64 = 0.99;

/// Operations that a variant leaves unanswered: more than the other one, or too many.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Unanswered {
    /// The variant.
    pub by: FailingVariant,
    /// The operation.
    pub op: OpLabel,
    /// The share of answered operations.
    pub answered: f64,
}

/// The variant that fails.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FailingVariant {
    /// The first variant.
    A,
    /// The other variant.
    B,
    /// Both answer too few operations, without a significant difference.
    Both,
}

/// Marks the rows that failures distort, and withdraws their verdicts. `rows` are those of one
/// variant, in the order of the summary: all locations of a namespace come before its single
/// locations, and all namespaces together come last.
pub(super) fn mark(rows: &mut [Compared]) {
    let (mut in_namespace, mut in_all) = (Vec::new(), Vec::new());
    for group in rows.chunk_by_mut(|x, y| x.a.scope() == y.a.scope()) {
        let here: Vec<Unanswered> = group.iter().filter_map(unanswered_in).collect();
        let is_total = group[0].a.namespace().is_none();
        if group[0].a.is_overall() && !is_total {
            in_namespace.clone_from(&here);
            in_all.extend_from_slice(&here);
        }
        let everywhere = if is_total { &in_all } else { &in_namespace };
        for row in group.iter_mut() {
            row.mark(&here, everywhere);
        }
    }
}

impl Compared {
    /// Marks the row with the most frequent failures that distort it: those at its location, or
    /// those everywhere.
    fn mark(&mut self, here: &[Unanswered], everywhere: &[Unanswered]) {
        let metric = self.a.metric().definition();
        let is_relevant = |it: &&Unanswered| {
            let is_by_better_variant = matches!(
                (it.by, self.verdict),
                (FailingVariant::A, DifferenceVerdict::A)
                    | (FailingVariant::B, DifferenceVerdict::B)
            );
            match metric.ignored_failures {
                _ if metric.better == Better::Neither => false,
                _ if (it.by, self.verdict)
                    == (FailingVariant::Both, DifferenceVerdict::Identical) =>
                {
                    false
                }
                IgnoredFailures::None => false,
                IgnoredFailures::SameOperation => it.op == self.a.op(),
                // Failed writes make reads fresher. If the variant with more failures is staler all
                // the same, the other one is better.
                IgnoredFailures::AnyOperation => it.op == self.a.op() || is_by_better_variant,
                IgnoredFailures::RareOperation => is_by_better_variant,
            }
        };
        let failures = if metric.ignored_failures == IgnoredFailures::AnyOperation {
            everywhere
        } else {
            here
        };
        let relevant = failures.iter().filter(is_relevant);
        self.unanswered = relevant
            .min_by(|x, y| x.answered.total_cmp(&y.answered))
            .copied();
        if self.unanswered.is_some() {
            self.withdraw_verdict();
        }
    }

    /// Calls neither variant better.
    pub(super) fn withdraw_verdict(&mut self) {
        if matches!(self.verdict, DifferenceVerdict::A | DifferenceVerdict::B) {
            self.verdict = DifferenceVerdict::Differ;
        }
    }
}

/// What a row with the availability of an operation shows.
fn unanswered_in(row: &Compared) -> Option<Unanswered> {
    if row.a.metric() != MetricName::Availability {
        return None;
    }
    let [a, b] = [&row.a, &row.b].map(|row| row.estimate.value);
    let by = match (row.verdict, a < ENOUGH_ANSWERED, b < ENOUGH_ANSWERED) {
        (DifferenceVerdict::B, ..) | (_, true, false) => FailingVariant::A,
        (DifferenceVerdict::A, ..) | (_, false, true) => FailingVariant::B,
        (_, true, true) => FailingVariant::Both,
        (_, false, false) => return None,
    };
    Some(Unanswered {
        by,
        op: row.a.op(),
        answered: a.min(b),
    })
}
