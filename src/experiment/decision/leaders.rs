//! Which cases are the best: the leaders in one metric, and the Pareto front in several.

use std::cmp::Ordering;

use super::compare::ENOUGH_ANSWERED;
use super::paired::{over_first, significant_order};
use crate::summary::{CaseSummary, Row};
use edgelag_core::case::{Better, MetricName};
use edgelag_core::stats::{InterimAnalyses, interim_difference};

/// The best cases in one metric.
#[derive(Clone, Debug)]
pub struct Leaders<'r> {
    /// The row with the best value.
    pub best: &'r Row,
    /// The other rows without a significant difference from it, or with the same latency within
    /// 1 %; the best first.
    pub equal: Vec<&'r Row>,
    /// The rows whose intervals lie apart from that of the best, although the difference is not
    /// significant: the correction for many comparisons can hide even large differences.
    pub probably_worse: Vec<&'r Row>,
    /// The rows that are significantly worse.
    pub worse: Vec<&'r Row>,
}

/// Compares rows of one metric, each from another case, with the best of them. Their common trials
/// are paired, and all differences together have a confidence of 95 %. Latencies must differ by
/// more than 1 %.
///
/// `None` for fewer than two rows and for a metric without a better direction.
pub fn leaders<'r>(rows: &[&'r Row]) -> Option<Leaders<'r>> {
    match rows.first()?.metric().definition().better {
        Better::Lower => ranked(rows, 1.0),
        Better::Higher => ranked(rows, -1.0),
        Better::Neither => None,
    }
}

/// The row with the highest value, if it is significantly above all others by the rule of
/// [`leaders`].
pub fn highest<'r>(rows: &[&'r Row]) -> Option<&'r Row> {
    ranked(rows, -1.0)
        .filter(|leaders| leaders.worse.len() + 1 == rows.len())
        .map(|leaders| leaders.best)
}

/// `sign` is 1 if the lowest value leads, and −1 if the highest one does.
fn ranked<'r>(rows: &[&'r Row], sign: f64) -> Option<Leaders<'r>> {
    let [_, _, ..] = rows else { return None };
    let mut sorted = rows.to_vec();
    sorted.sort_by(|a, b| (sign * a.estimate.value).total_cmp(&(sign * b.estimate.value)));
    let best = sorted.remove(0);
    // Bonferroni's correction is the same for several differences as for several analyses.
    let corrections = InterimAnalyses::new(sorted.len() as u32);
    let margin = if best.metric() == MetricName::Latency {
        SAME_LATENCY * best.estimate.value
    } else {
        0.0
    };
    let is_worse = |row: &&Row| {
        let trials = best.estimate.trials.min(row.estimate.trials);
        let difference = interim_difference(
            corrections,
            &over_first(best, trials),
            &over_first(row, trials),
        );
        difference.is_some_and(|(lo, hi)| {
            if sign > 0.0 {
                lo > margin
            } else {
                hi < -margin
            }
        })
    };
    let is_apart = |row: &&Row| {
        let intervals = row.estimate.interval.zip(best.estimate.interval);
        intervals.is_some_and(|(own, best)| own.0 > best.1 + margin || own.1 < best.0 - margin)
    };
    let (worse, others): (_, Vec<&Row>) = sorted.into_iter().partition(is_worse);
    let (probably_worse, equal) = others.into_iter().partition(is_apart);
    Some(Leaders {
        best,
        equal,
        probably_worse,
        worse,
    })
}

/// Latencies within this share of each other are equally good. With the same random numbers, even
/// microseconds are significant, but they decide nothing.
const SAME_LATENCY: f64 = 0.01;

/// Whether a row is a latency within 1 % above the best one.
pub fn are_same_latency(best: &Row, other: &Row) -> bool {
    best.metric() == MetricName::Latency
        && other.estimate.value <= (1.0 + SAME_LATENCY) * best.estimate.value
}

/// A larger relative difference counts as worse even if it is not significant: few trials do not
/// show that two cases are equal.
const MAX_CHANCE: f64 = 0.05;

/// Whether one case beats another: it is significantly better in one metric, and in none
/// significantly worse or more than 5 % worse. The cases that no other one beats are the Pareto
/// front.
///
/// Each metric has the row of the one case, the row of the other case, and whether less is better.
pub fn beats<'r>(metrics: impl IntoIterator<Item = (&'r Row, &'r Row, bool)>) -> bool {
    let mut is_better = false;
    for (one, other, less_is_better) in metrics {
        let (low, high) = if less_is_better {
            (one, other)
        } else {
            (other, one)
        };
        let order = significant_order(low, high);
        let (excess, base) = (
            low.estimate.value - high.estimate.value,
            other.estimate.value.abs(),
        );
        if order == Ordering::Greater || excess > MAX_CHANCE * base {
            return false;
        }
        is_better |= order == Ordering::Less;
    }
    is_better
}

/// The availabilities that are too low for a comparison with other cases, the lowest first.
pub fn low_availabilities<'r>(cases: impl IntoIterator<Item = &'r CaseSummary>) -> Vec<&'r Row> {
    let mut rows: Vec<&Row> = cases
        .into_iter()
        .flat_map(|case| case.of_metric(MetricName::Availability))
        .filter(|row| row.is_overall() && row.estimate.value < ENOUGH_ANSWERED)
        .collect();
    rows.sort_by(|a, b| a.estimate.value.total_cmp(&b.estimate.value));
    rows
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scope::Scope;
    use edgelag_core::case::{Measure, Stat};
    use edgelag_core::model::workload::OpKind;
    use edgelag_core::stats::sampled_ratio;

    fn row(case: &str, metric: MetricName, trials: &[f64]) -> Row {
        let trials: Vec<(f64, u64)> = trials.iter().map(|&value| (value, 1)).collect();
        let measure = Measure::new(OpKind::Read, metric, Stat::P50);
        Row::new(
            case,
            Scope::of_namespace("kv"),
            measure,
            sampled_ratio(&trials).unwrap(),
        )
    }

    /// By hand: `b` is 1 above `a` in every trial, so the difference has no variation. `c` differs
    /// from `a` by 0, 2, 0 and 2: mean 1, standard error 1.1547 / 2 = 0.57735, and t(3) is 3.18 or
    /// more, so the interval contains 0.
    #[test]
    fn cases_are_compared_with_the_best_trial_by_trial() {
        let values = [1.0, 5.0, 9.0, 5.0];
        let a = row("a", MetricName::Latency, &values);
        let b = row("b", MetricName::Latency, &values.map(|value| value + 1.0));
        let c = row("c", MetricName::Latency, &[1.0, 7.0, 9.0, 7.0]);
        let found = leaders(&[&c, &b, &a]).unwrap();
        assert_eq!(found.best.case, "a");
        assert_eq!(
            found.equal.iter().map(|row| &row.case).collect::<Vec<_>>(),
            ["c"]
        );
        assert_eq!(
            found.worse.iter().map(|row| &row.case).collect::<Vec<_>>(),
            ["b"]
        );
        // `--until` adds trials to some cases only.
        let longer = row("b", MetricName::Latency, &[2.0, 6.0, 10.0, 6.0, 3.0, 9.0]);
        assert_eq!(leaders(&[&a, &longer]).unwrap().worse.len(), 1);
        assert!(leaders(&[&a]).is_none());
        let [a, b] = [("a", 0.5), ("b", 0.75)]
            .map(|(case, value)| row(case, MetricName::HitRatio, &[value; 4]));
        assert_eq!(
            leaders(&[&a, &b]).unwrap().best.case,
            "b",
            "more hits are better"
        );
    }

    /// By hand: `close` is 0.5 % above `best` in every trial. `far` has the mean 50 with a standard
    /// error of 11.55, so its interval begins at 13.3, above 4. For two comparisons, t(3) is 4.18,
    /// and the difference of 46 needs 48.2.
    #[test]
    fn tiny_differences_are_none_and_large_ones_are_no_ties() {
        let rows = [
            ("best", [4.0; 4]),
            ("close", [4.02; 4]),
            ("far", [30.0, 70.0, 30.0, 70.0]),
        ];
        let [best, close, far] = rows.map(|(case, values)| row(case, MetricName::Latency, &values));
        let Leaders {
            equal,
            probably_worse,
            worse,
            ..
        } = leaders(&[&far, &close, &best]).unwrap();
        assert_eq!(
            (&*equal[0].case, &*probably_worse[0].case, worse.len()),
            ("close", "far", 0)
        );
    }

    /// By hand: `slow` is 1 above `fast` in every trial, which only paired trials show. `close` and
    /// `noisy` differ from `fast` by chance, as `c` above: by 4 % and by 20 %.
    #[test]
    fn a_case_beats_another_if_it_is_better_in_one_metric_and_worse_in_none() {
        let [fast, slow, close, noisy] =
            &[(0.0, 0.0), (1.0, 1.0), (0.0, 0.4), (0.0, 2.0)].map(|(odd, even)| {
                row(
                    "",
                    MetricName::Latency,
                    &[1.0 + odd, 5.0 + even, 9.0 + odd, 5.0 + even],
                )
            });
        assert!(beats([(fast, slow, true), (close, fast, true)]) && beats([(slow, fast, false)]));
        assert!(!beats([(fast, slow, true), (slow, fast, true)]) && !beats([(fast, noisy, true)]));
        assert!(!beats([(fast, slow, true), (noisy, fast, true)]));
        assert!(highest(&[fast, slow]).is_some_and(|row| row.estimate.value == 6.0));
        assert!(highest(&[fast, noisy]).is_none());
    }
}
