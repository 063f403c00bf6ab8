//! When a fault, a peak or a flash crowd starts.

use edgelag_base::{Duration, InputError, Spanned, Time};
use edgelag_model::case::Case;
use edgelag_plan::worst_midpoint;

use crate::spec::file::ScenarioFile;

/// The time from the beginning of a trial until an incident that lasts for `length` starts.
///
/// Without a `start`, the incident lies in the middle of the measured time. The system has then
/// settled, and there is as much time for a baseline as for the recovery.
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

/// Starts the incidents that have a length but no `start` at the worst time of a daily curve.
/// They share a midpoint, as they do without a curve.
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

/// Calls `choose` with the name and length of each incident that needs a start.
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
