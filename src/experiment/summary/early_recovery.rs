//! Keeps a slow recovery from diluting a fast one.
//!
//! The recovery phase lasts until its slowest signal settles. Averaged over the 200 s that a cache
//! takes to refill, 5 s of errors would shrink 40-fold and pass their threshold. A metric that is
//! clearly worse before the fastest signal settles therefore covers only that early part. The
//! other metrics keep the whole phase, which has more observations.

use rustc_hash::{FxHashMap, FxHashSet};

use edgelag_model::case::{MetricKey, Polarity};

use super::row::{RowKey, SummaryRow};
use crate::incidents::phases::{PhaseTrials, Phases};
use crate::scope::Scope;
use crate::trials::CaseTrials;

/// The rows that cover only the early part of their phase. They are chosen once from all trials, so
/// that a row covers the same time in every subset of the trials.
pub(super) struct EarlyRows(FxHashSet<RowKey>);

impl EarlyRows {
    pub(super) fn choose(
        trials: &CaseTrials,
        phases: &Phases,
        rows_in: impl Fn(&PhaseTrials) -> Vec<SummaryRow>,
    ) -> EarlyRows {
        let mut keys = FxHashSet::default();
        for phase in phases.iter() {
            if let Some(early) = PhaseTrials::early(trials, phases, phase) {
                let whole = PhaseTrials::new(trials, phases, Some(phase));
                keys.extend(diluted_keys(&rows_in(&whole), rows_in(&early)));
            }
        }
        EarlyRows(keys)
    }

    pub(super) fn contains(&self, scope: Scope, metric_key: MetricKey) -> bool {
        self.0.contains(&RowKey { scope, metric_key })
    }

    /// Replaces the chosen rows among `whole` with their `early` counterparts. Drops those that
    /// have none.
    pub(super) fn apply(&self, whole: Vec<SummaryRow>, early: Vec<SummaryRow>) -> Vec<SummaryRow> {
        let mut early = by_key(early);
        whole
            .into_iter()
            .filter_map(|row| {
                if self.0.contains(&row.key) {
                    early.remove(&row.key)
                } else {
                    Some(row)
                }
            })
            .collect()
    }
}

/// Returns the rows to take from `early`. One diluted statistic brings along the others of its
/// metric, such as a p99.9 with too few samples to show it, unless they are better.
fn diluted_keys(whole: &[SummaryRow], early: Vec<SummaryRow>) -> Vec<RowKey> {
    let early = by_key(early);
    let pairs: Vec<(&RowKey, Badness, Badness)> = whole
        .iter()
        .filter(|row| !row.metric_key().is_maximum())
        .filter_map(|row| {
            let early = early.get(&row.key)?;
            Some((&row.key, Badness::of(row)?, Badness::of(early)?))
        })
        .collect();

    let metric = |key: &RowKey| (key.scope.clone(), key.metric_key.op, key.metric_key.name);
    let diluted: FxHashSet<_> = pairs
        .iter()
        .filter(|(_, whole, early)| early.is_clearly_worse_than(whole))
        .map(|(key, ..)| metric(key))
        .collect();

    pairs
        .into_iter()
        .filter(|(key, whole, early)| diluted.contains(&metric(key)) && early.value >= whole.value)
        .map(|(key, ..)| key.clone())
        .collect()
}

/// An estimate and its confidence interval, signed so that higher is worse.
struct Badness {
    value: f64,
    low: f64,
    high: f64,
}

impl Badness {
    /// Returns `None` if the metric has no worse direction.
    fn of(row: &SummaryRow) -> Option<Badness> {
        let value = row.estimate.value;
        let unbounded = (f64::NEG_INFINITY, f64::INFINITY);
        let (low, high) = row.estimate.interval.unwrap_or(unbounded);
        match row.metric_key().polarity() {
            Polarity::Lower => Some(Badness { value, low, high }),
            Polarity::Higher => Some(Badness {
                value: -value,
                low: -high,
                high: -low,
            }),
            Polarity::Neither => None,
        }
    }

    /// Compares an early part with its whole phase. Their intervals can overlap however much the
    /// phase dilutes the part, because both count the same events. Noise only widens the part's
    /// interval, so it rarely raises the lower bound.
    fn is_clearly_worse_than(&self, whole: &Badness) -> bool {
        self.value > whole.high && self.low >= whole.low
    }
}

fn by_key(rows: Vec<SummaryRow>) -> FxHashMap<RowKey, SummaryRow> {
    rows.into_iter().map(|row| (row.key.clone(), row)).collect()
}
