//! The best of several cases in one metric, and the cases without a significant difference from it.

use super::solve::over_first;
use super::{ENOUGH_ANSWERED, EVERYWHERE, Row, Summary, better};
use edgelag_core::case::Better;
use edgelag_core::stats::{InterimAnalyses, interim_difference};

/// The best cases in one metric.
#[derive(Clone, Debug)]
pub struct Leaders<'r> {
    /// The row with the best value.
    pub best: &'r Row,
    /// The other rows without a significant difference from it, the best first.
    pub equal: Vec<&'r Row>,
    /// The rows that are significantly worse.
    pub worse: Vec<&'r Row>,
}

/// Compares rows of one metric, each from another case, with the best of them. Their common trials are paired, and all
/// differences together have a confidence of 95 %.
///
/// `None` for fewer than two rows and for a metric without a better direction.
pub fn leaders<'r>(rows: &[&'r Row]) -> Option<Leaders<'r>> {
    let (&first, [_, ..]) = rows.split_first()? else { return None };
    let sign = match better(first.metric) {
        Better::Lower => 1.0,
        Better::Higher => -1.0,
        Better::Neither => return None,
    };
    let mut sorted = rows.to_vec();
    sorted.sort_by(|a, b| (sign * a.estimate.value).total_cmp(&(sign * b.estimate.value)));
    let best = sorted.remove(0);
    // Bonferroni's correction is the same for several differences as for several analyses.
    let corrections = InterimAnalyses::new(sorted.len() as u32);
    let is_worse = |row: &&Row| {
        let trials = best.estimate.trials.min(row.estimate.trials);
        let difference = interim_difference(corrections, &over_first(best, trials), &over_first(row, trials));
        difference.is_some_and(|(lo, hi)| if sign > 0.0 { lo > 0.0 } else { hi < 0.0 })
    };
    let (worse, equal) = sorted.into_iter().partition(is_worse);
    Some(Leaders { best, equal, worse })
}

/// The availabilities that are too low for a comparison with other cases, the lowest first.
pub fn low_availabilities(summary: &Summary) -> Vec<&Row> {
    let is_too_low = |row: &&Row| {
        (row.metric, row.location.as_str()) == ("availability", EVERYWHERE)
            && row.estimate.value < ENOUGH_ANSWERED
    };
    let mut rows: Vec<&Row> = summary.rows.iter().filter(is_too_low).collect();
    rows.sort_by(|a, b| a.estimate.value.total_cmp(&b.estimate.value));
    rows
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_core::stats::{SampledEstimate, sampled_ratio};

    fn row(case: &str, metric: &'static str, trials: &[f64]) -> Row {
        let trials: Vec<(f64, u64)> = trials.iter().map(|&value| (value, 1)).collect();
        let SampledEstimate { estimate, variation: spread } = sampled_ratio(&trials).unwrap();
        let [case, namespace, location] = [case, "kv", "*"].map(str::to_owned);
        Row { case, namespace, location, op: "read", metric, stat: "p50", unit: "s", estimate, spread }
    }

    /// By hand: `b` is 1 above `a` in every trial, so the difference has no variation. `c` differs from `a` by 0, 2, 0
    /// and 2: mean 1, standard error 1.1547 / 2 = 0.57735, and t(3) is 3.18 or more, so the interval contains 0.
    #[test]
    fn cases_are_compared_with_the_best_trial_by_trial() {
        let values = [1.0, 5.0, 9.0, 5.0];
        let a = row("a", "latency", &values);
        let b = row("b", "latency", &values.map(|value| value + 1.0));
        let c = row("c", "latency", &[1.0, 7.0, 9.0, 7.0]);
        let found = leaders(&[&c, &b, &a]).unwrap();
        assert_eq!(found.best.case, "a");
        assert_eq!(found.equal.iter().map(|row| &row.case).collect::<Vec<_>>(), ["c"]);
        assert_eq!(found.worse.iter().map(|row| &row.case).collect::<Vec<_>>(), ["b"]);
        // `--until` adds trials to some cases only.
        let longer = row("b", "latency", &[2.0, 6.0, 10.0, 6.0, 3.0, 9.0]);
        assert_eq!(leaders(&[&a, &longer]).unwrap().worse.len(), 1);
        assert!(leaders(&[&a]).is_none());
        let [a, b] = [("a", 0.5), ("b", 0.75)].map(|(case, value)| row(case, "hit_ratio", &[value; 4]));
        assert_eq!(leaders(&[&a, &b]).unwrap().best.case, "b", "more hits are better");
    }
}
