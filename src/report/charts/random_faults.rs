//! Random faults, which differ between trials: the share of trials affected at each time.

use itertools::Itertools;

use crate::text::format::percent;
use edgelag_experiment::FaultInterval;

/// The most faults named in the note.
const MAX_NAMED: usize = 3;

/// For each time slice, the share of the trials' time with at least one active fault.
pub(super) fn shares(
    random_faults: &[&FaultInterval],
    slices: &[(f64, f64)],
    trials: u32,
) -> Vec<f64> {
    let mut periods: Vec<(Option<u32>, f64, f64)> = random_faults
        .iter()
        .map(|fault| (fault.trial, fault.from, fault.to))
        .collect();
    periods.sort_by(|a, b| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1)));
    // Overlapping faults of one trial count once.
    let merged =
        periods
            .into_iter()
            .fold(Vec::<(Option<u32>, f64, f64)>::new(), |mut merged, next| {
                match merged.last_mut() {
                    Some(last) if last.0 == next.0 && next.1 <= last.2 => {
                        last.2 = last.2.max(next.2);
                    }
                    _ => merged.push(next),
                }
                merged
            });
    let share = |&(from, to): &(f64, f64)| {
        let inside = merged
            .iter()
            .map(|&(_, begins, ends)| (ends.min(to) - begins.max(from)).max(0.0));
        inside.sum::<f64>() / (f64::from(trials) * (to - from))
    };
    slices.iter().map(share).collect()
}

/// The legend for the shading; `max_share` is the share at the darkest shade.
pub(super) fn shading_note(random_faults: &[&FaultInterval], max_share: f64) -> String {
    let mut names: Vec<_> = random_faults
        .iter()
        .map(|fault| fault.label())
        .unique()
        .collect();
    let more = names.len().saturating_sub(MAX_NAMED);
    names.truncate(MAX_NAMED);
    let more = if more > 0 {
        format!(" and {more} more")
    } else {
        String::new()
    };
    let names = names.join(", ");
    format!(
        " · random faults ({names}{more}): shade = share of trials affected, up to {}",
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
        let slices = [(0.0, 10.0), (10.0, 20.0), (20.0, 30.0)];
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
