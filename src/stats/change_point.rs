//! Change-point detection for noisy event rates.
//!
//! A per-bin threshold doesn't work: short bins cause false alarms, and long bins blur the
//! transition. Both methods here accumulate evidence across bins instead.

use std::iter::Sum;
use std::ops::{Add, Range, Sub};

use edgelag_base::math::ln;

use super::UNSEEN_EVENTS;

/// An event count and the exposure (requests or seconds) it was measured over.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct Counts {
    pub events: f64,
    pub exposure: f64,
}

impl Counts {
    /// Returns events per unit of exposure, or 0 if the exposure is zero.
    pub fn rate(self) -> f64 {
        if self.exposure > 0.0 {
            self.events / self.exposure
        } else {
            0.0
        }
    }

    /// Returns the binomial log-likelihood ratio of the observed rate against `probability`.
    pub fn evidence_against(self, probability: f64) -> f64 {
        let term = |count: f64, expected: f64| {
            if count > 1e-9 * self.exposure {
                count * ln(count / expected)
            } else {
                0.0
            }
        };
        term(self.events, probability * self.exposure)
            + term(
                self.exposure - self.events,
                (1.0 - probability) * self.exposure,
            )
    }
}

impl Add for Counts {
    type Output = Counts;

    fn add(self, other: Counts) -> Counts {
        Counts {
            events: self.events + other.events,
            exposure: self.exposure + other.exposure,
        }
    }
}

impl Sub for Counts {
    type Output = Counts;

    fn sub(self, other: Counts) -> Counts {
        Counts {
            events: self.events - other.events,
            exposure: self.exposure - other.exposure,
        }
    }
}

impl Sum for Counts {
    fn sum<I: Iterator<Item = Counts>>(counts: I) -> Counts {
        counts.fold(Counts::default(), Add::add)
    }
}

/// Splits binomial counts into consecutive runs that each have a constant rate.
///
/// Uses binary segmentation (Scott and Knott, Biometrics 30, 1974).
pub fn constant_runs(bins: &[Counts]) -> Vec<Range<usize>> {
    let mut runs = Vec::new();
    let mut pending = Vec::from_iter((!bins.is_empty()).then_some(0..bins.len()));
    while let Some(run) = pending.pop() {
        match best_split(&bins[run.clone()]) {
            Some(length) => {
                pending.extend([run.start + length..run.end, run.start..run.start + length]);
            }
            None => runs.push(run),
        }
    }
    runs
}

/// Returns the number of bins before the most likely change point, if it is significant.
fn best_split(bins: &[Counts]) -> Option<usize> {
    /// Minimum log-likelihood ratio for a split. Noise alone rarely reaches it at any split point.
    const MIN_EVIDENCE: f64 = 7.0;

    let total: Counts = bins.iter().copied().sum();
    let rate = total.rate();
    if rate <= 0.0 || rate >= 1.0 {
        return None;
    }

    let mut split = None;
    let mut best_evidence = MIN_EVIDENCE;
    let mut left = Counts::default();
    for (length, &bin) in (1..bins.len()).zip(bins) {
        left = left + bin;
        let evidence = left.evidence_against(rate) + (total - left).evidence_against(rate);
        if evidence > best_evidence {
            best_evidence = evidence;
            split = Some(length);
        }
    }
    split
}

/// A signal's normal rate and noise level.
#[derive(Clone, Copy, Debug)]
pub struct Baseline {
    total: Counts,
    /// Event count variance per unit of exposure.
    dispersion: f64,
}

impl Baseline {
    /// Estimates a baseline from independent batches. The variance is at least that of a Poisson
    /// process in which each event has weight `weight`.
    pub fn new(batches: &[Counts], weight: f64) -> Baseline {
        let total: Counts = batches.iter().copied().sum();
        let squares: f64 = batches
            .iter()
            .map(|batch| (batch.events - total.rate() * batch.exposure).powi(2))
            .sum();
        let count = batches.len() as f64;
        let variance = (squares * count / (count - 1.0).max(1.0))
            .max(weight * (total.events + UNSEEN_EVENTS * weight));

        Baseline {
            total,
            dispersion: if total.exposure > 0.0 {
                variance / total.exposure
            } else {
                0.0
            },
        }
    }

    pub fn rate(self) -> f64 {
        self.total.rate()
    }

    /// Returns the standard error of [`Baseline::rate`].
    pub fn rate_error(self) -> f64 {
        if self.dispersion == 0.0 {
            return 0.0;
        }
        (self.dispersion / self.total.exposure).sqrt()
    }

    /// Returns how many more events `observed` has than the baseline predicts.
    pub fn excess(self, observed: Counts) -> f64 {
        observed.events - self.rate() * observed.exposure
    }

    /// Returns the standard error of [`Baseline::excess`], including the baseline's own error.
    pub fn standard_error(self, exposure: f64) -> f64 {
        if self.dispersion == 0.0 {
            return 0.0;
        }
        (self.dispersion * exposure * (1.0 + exposure / self.total.exposure)).sqrt()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn per_hundred(events: &[f64]) -> Vec<Counts> {
        events
            .iter()
            .map(|&events| Counts {
                events,
                exposure: 100.0,
            })
            .collect()
    }

    /// Checks that a rate change starts a new run but noise doesn't. Bins with 26 to 35 events stay
    /// together, since 100 requests at a 30% rate have a standard deviation of 4.6.
    #[test]
    fn splits_on_steps_but_not_noise() {
        let bins = per_hundred(&[100.0, 100.0, 26.0, 35.0, 31.0, 28.0, 0.0, 1.0]);
        assert_eq!(constant_runs(&bins), [0..2, 2..6, 6..8]);
    }

    /// Checks that the baseline and observed variances add. Each is 50 (47 Poisson events plus the
    /// pseudocount of 3), so the standard error is √100 = 10.
    #[test]
    fn standard_error_includes_baseline_error() {
        let baseline = Baseline::new(&per_hundred(&[23.5, 23.5]), 1.0);
        assert_eq!(baseline.standard_error(200.0), 10.0);
    }
}
