//! Chooses start times for faults, peaks, and flash crowds.

use edgelag_base::{Duration, InputError, Spanned, Time};
use edgelag_model::case::Case;
use edgelag_plan::worst_midpoint;

use crate::spec::file::ScenarioFile;

/// Returns an incident's start time as an offset into the trial.
///
/// If `start` is `None`, the incident is centered in the measurement period. That lets the system
/// reach steady state first and leaves equal time for the baseline and the recovery.
pub(super) fn resolve_start(
    start: Option<Duration>,
    length: Duration,
    file: &ScenarioFile,
) -> Result<Duration, InputError> {
    let duration = file.end_time();
    if let Some(start) = start {
        if Time::ZERO + start >= duration {
            let problem = InputError::new(format!(
                "`start` is {start}, which is after the end of the trial"
            ));
            return Err(problem.help("set an earlier `start`, or a longer `duration`"));
        }
        return Ok(start);
    }

    let earliest_end = file.warmup_time() + length;
    if earliest_end >= duration {
        let measured = duration.since(file.warmup_time());
        let message =
            format!("`for` is {length}, which leaves no baseline: only {measured} are measured");
        let suggested_duration = earliest_end.since(Time::ZERO) + length + length;
        return Err(InputError::new(message).help(format!(
            "set duration = \"{suggested_duration}\", or set `start`"
        )));
    }
    Ok(file.warmup.unwrap_or_default() + duration.since(earliest_end).half())
}

/// Centers each incident that has a length but no `start` on the time of day when the impact is
/// highest. Skips random faults, and does nothing if traffic has no daily curve or the trial is too
/// short.
pub(super) fn schedule_at_worst_time(file: &mut ScenarioFile, case: &Case) {
    let mut names = Vec::new();
    let mut longest = Duration::ZERO;
    fill_missing_starts(file, |name, length| {
        names.push(name.to_owned());
        longest = longest.max(length);
        None
    });

    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    if !names.is_empty()
        && let Some(midpoint) = worst_midpoint(case, &names, longest)
    {
        fill_missing_starts(file, |_, length| {
            Some(midpoint.since(Time::ZERO + length.half()))
        });
    }
}

/// Sets each unscheduled incident's start to `choose(name, length)`.
fn fill_missing_starts(
    file: &mut ScenarioFile,
    mut choose: impl FnMut(&str, Duration) -> Option<Duration>,
) {
    for (name, fault) in &mut file.fault {
        if let (None, None, Some(length)) = (&fault.start, &fault.rate, &fault.lasting) {
            let start = choose(name.get_ref(), length.get_ref().median());
            fault.start = start.map(|start| Spanned::new(length.span(), start));
        }
    }

    for (name, peak) in &mut file.peak {
        peak.start = peak.start.or_else(|| choose(name.get_ref(), peak.lasting));
    }

    for (name, crowd) in file
        .client
        .values_mut()
        .flat_map(|clients| &mut clients.flash)
    {
        let mut spec = crowd.get_ref().clone();
        spec.start = spec.start.or_else(|| choose(name.get_ref(), spec.lasting));
        *crowd = Spanned::new(crowd.span(), spec);
    }
}
