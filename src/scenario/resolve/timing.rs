//! When a fault, a peak or a flash crowd starts.

use edgelag_base::{Duration, Problem, Time};

use crate::spec::file::ScenarioFile;

/// The time from the beginning of a trial until an incident that lasts for `length` starts.
///
/// Without a `start`, the incident lies in the middle of the measured time. The system has then
/// settled, and there is as much time for a baseline as for the recovery.
pub(super) fn resolve_start(
    start: Option<Duration>,
    length: Duration,
    file: &ScenarioFile,
) -> Result<Duration, Problem> {
    let duration = file.end_time();
    if let Some(start) = start {
        if Time::ZERO + start >= duration {
            let problem = Problem::new(format!(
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
        let enough = earliest_end.since(Time::ZERO) + length + length;
        return Err(
            Problem::new(message).help(format!("set duration = \"{enough}\", or set `start`"))
        );
    }
    Ok(file.warmup.unwrap_or_default() + duration.since(earliest_end).half())
}
