//! Random faults, which differ between trials: the share of trials affected at each time.

use std::ops::Range;

use itertools::Itertools;

use crate::text::format::percent;
use edgelag_experiment::FaultInterval;

/// The most faults named in the note.
const MAX_NAMED: usize = 3;

/// For each time slice, the share of the trials' time with at least one active fault.
pub(super) fn shares(
    random_faults: &[&FaultInterval],
    slices: &[Range<f64>],
    trials: u32,
) -> Vec<f64> {
    let periods = merge_overlapping(random_faults);

    let mut shares = Vec::new();
    for slice in slices {
        let mut affected = 0.0;
        for period in &periods {
            affected += (period.to.min(slice.end) - period.from.max(slice.start)).max(0.0);
        }
        shares.push(affected / (f64::from(trials) * (slice.end - slice.start)));
    }
    shares
}

/// A time in which a trial has at least one active fault, in seconds.
struct AffectedPeriod {
    trial: Option<u32>,
    from: f64,
    to: f64,
}

fn merge_overlapping(faults: &[&FaultInterval]) -> Vec<AffectedPeriod> {
    let mut faults = faults.to_vec();
    faults.sort_by(|a, b| a.trial.cmp(&b.trial).then(a.from.total_cmp(&b.from)));

    let mut periods: Vec<AffectedPeriod> = Vec::new();
    for &FaultInterval {
        trial, from, to, ..
    } in faults
    {
        match periods.last_mut() {
            Some(last) if last.trial == trial && from <= last.to => last.to = last.to.max(to),
            _ => periods.push(AffectedPeriod { trial, from, to }),
        }
    }
    periods
}

/// The legend for the shading; `max_share` is the share at the darkest shade.
pub(super) fn shading_note(random_faults: &[&FaultInterval], max_share: f64) -> String {
    let labels: Vec<String> = random_faults
        .iter()
        .map(|fault| fault.label())
        .unique()
        .collect();

    let mut names = labels.iter().take(MAX_NAMED).join(", ");
    if labels.len() > MAX_NAMED {
        names += &format!(" and {} more", labels.len() - MAX_NAMED);
    }
    format!(
        " · random faults ({names}): shade = share of trials affected, up to {}",
        percent(max_share)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn period(trial: u32, from: f64, to: f64) -> FaultInterval {
        FaultInterval {
            trial: Some(trial),
            location: "FRA".to_owned(),
            kind: "site-down",
            from,
            to,
        }
    }

    /// Slices of 10 s in four trials are 40 s each. The first has faults for 5 s in one trial and
    /// 10 s in another, the second for 2 s. Overlapping faults of one trial count once; the last
    /// fault ends after the last slice.
    #[test]
    fn shares_refer_to_the_time_of_all_trials() {
        let faults = [
            period(0, 0.0, 5.0),
            period(2, 4.0, 12.0),
            period(2, 0.0, 6.0),
            period(3, 25.0, 99.0),
        ];
        let faults: Vec<&FaultInterval> = faults.iter().collect();
        let slices = [0.0..10.0, 10.0..20.0, 20.0..30.0];
        assert_eq!(
            shares(&faults, &slices, 4),
            [15.0 / 40.0, 2.0 / 40.0, 5.0 / 40.0]
        );
        assert_eq!(shares(&[], &slices, 4), [0.0; 3]);
        let shading_note = shading_note(&faults, 0.375);
        assert_eq!(
            shading_note,
            " · random faults (FRA down): shade = share of trials affected, up to 37.5 %"
        );
    }
}
