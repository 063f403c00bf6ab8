//! Medians between near and far locations. If half of the operations come from near ones, hardly
//! any takes as long as the median: it falls into the gap between their latencies, and chance
//! decides where.

use edgelag_core::case::{Measure, MetricName, Stat};
use edgelag_experiment::{Curves, Summary};

/// The shares of operations from near locations at which the median may fall into the gap.
const HALF: std::ops::RangeInclusive<f64> = 0.45..=0.55;

/// The latencies at both ends of the gap, in seconds: the medians of the slowest near location and
/// of the fastest far one. `None` if the statistic is no median, or if there is no gap.
pub(crate) fn split_median(summary: &Summary, curves: &Curves, key: Measure) -> Option<[f64; 2]> {
    if key.metric != MetricName::Latency || key.stat != Stat::P50 {
        return None;
    }

    let rows = summary
        .case(&curves.case)?
        .by_location(&curves.scope(), key);
    let mut medians: Vec<(f64, u64)> = rows
        .iter()
        .map(|row| (row.estimate.value, row.estimate.n))
        .collect();
    medians.sort_by(|a, b| a.0.total_cmp(&b.0));
    let all: u64 = medians.iter().map(|(_, count)| count).sum();
    let mut near = 0;
    medians.windows(2).find_map(|pair| {
        near += pair[0].1;
        let is_gap = HALF.contains(&(near as f64 / all as f64)) && pair[1].0 > 2.0 * pair[0].0;
        is_gap.then_some([pair[0].0, pair[1].0])
    })
}
