//! Describes how much of the workload a sampled case actually simulates.

use itertools::Itertools;

use edgelag_model::case::{Case, MetricKey};

use crate::text::numbers::{amount, number, range};

/// Returns true if `case` samples time windows instead of measuring its full duration.
pub(super) fn omits_time(case: &Case) -> bool {
    let mut periods = case.plan.sample.iter().flat_map(|sample| &sample.periods);
    case.plan.fast_forward.is_some() || periods.any(|period| period.weight > 1)
}

/// Describes the sample, such as `210,000 keys sampled over 9 min of each trial`. Returns `None` if
/// no case is sampled.
pub fn describe_sample(cases: &[&Case]) -> Option<String> {
    let mut keys = Vec::new();
    let mut seconds = Vec::new();
    let mut omits_keys = false;
    for case in cases {
        let simulated = &case.simulated().plan;
        let span = match &case.plan.sample {
            Some(sample) => sample.measured_span(),
            None if case.plan.fast_forward.is_some() => simulated.duration.since(simulated.warmup),
            None => continue,
        };
        keys.push(case.simulated_keys() as f64);
        seconds.push(span.as_secs_f64());
        omits_keys |= case.simulated_keys() < case.declared_keys();
    }

    let (fewest, most) = keys.iter().minmax().into_option()?;
    let (shortest, longest) = seconds.iter().minmax().into_option()?;
    let fewest = number(*fewest);
    let most = number(*most);
    let shortest = rough_time(*shortest);
    let longest = rough_time(*longest);
    let key_phrase = format!("{} keys sampled", range(&fewest, &most));
    let time_phrase = format!("{} of each trial", range(&shortest, &longest));

    let omits_time = cases.iter().any(|case| omits_time(case));
    let mut text = match (omits_keys, omits_time) {
        (true, true) => format!("{key_phrase} over {time_phrase}"),
        (true, false) => key_phrase,
        (false, true) => format!("{time_phrase} sampled"),
        (false, false) => "reads of hot keys sampled".to_owned(),
    };
    if keys.len() < cases.len() {
        text += &format!(" in {} of {} cases", keys.len(), cases.len());
    }
    Some(text)
}

fn rough_time(seconds: f64) -> String {
    amount(MetricKey::MAX_STALENESS, seconds)
}
