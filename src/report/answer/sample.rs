//! The line that says what the trials of sampled cases have simulated.

use itertools::Itertools;

use crate::text::numbers::{amount, count, exact_time, range};
use edgelag_core::base::Time;
use edgelag_core::case::{Case, Figure};

/// The part of the traffic that each trial of these cases simulates, such as `210,000 of the keys,
/// for 9 min of 24 h`; `None` if no case is sampled.
pub fn sample_in_words(cases: &[&Case]) -> Option<String> {
    let mut keys = Vec::new();
    let mut seconds = Vec::new();
    let mut omits_keys = false;
    let mut omits_time = false;
    for case in cases {
        let Some(sample) = &case.sample else { continue };
        keys.push(case.simulated_keys() as f64);
        seconds.push(sample.measured_span().as_secs_f64());
        omits_keys |= case.simulated_keys() < case.declared_keys();
        omits_time |= sample.periods.iter().any(|period| period.weight > 1);
    }

    let (fewest, most) = keys.iter().minmax().into_option()?;
    let mut text = if omits_keys {
        format!("{} of the keys", range(&count(*fewest), &count(*most)))
    } else if omits_time {
        "all keys".to_owned()
    } else {
        "some of the reads of popular keys".to_owned()
    };

    if omits_time {
        let (shortest, longest) = seconds.iter().minmax().into_option()?;
        text += &format!(
            ", for {}",
            range(&rough_time(*shortest), &rough_time(*longest))
        );
        if let Ok(horizon) = cases.iter().map(|case| case.horizon).all_equal_value() {
            text += &format!(
                " of {}",
                exact_time(horizon.since(Time::ZERO).as_secs_f64())
            );
        }
    }
    if keys.len() < cases.len() {
        text += &format!(", in {} of {} cases", keys.len(), cases.len());
    }
    Some(text)
}

/// The same for the answer of a run, in which some case has as few as this many `trials`.
pub(super) fn sample_of_run(cases: &[&Case], trials: u32) -> Option<String> {
    let sample = sample_in_words(cases)?;
    Some(match trials {
        1 => format!("{sample}; one trial cannot show its error"),
        _ => format!("{sample}; the intervals include its error"),
    })
}

fn rough_time(seconds: f64) -> String {
    amount(Figure::MAX_STALENESS, seconds)
}
