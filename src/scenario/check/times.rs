//! Checks that a scenario's incidents and flows fit into its trial, whose length the planner may
//! have chosen.

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, InputError, Rate, Spanned};
use edgelag_model::faults::Fault;
use edgelag_model::workload::ArrivalsSpec;
use edgelag_plan::{IncidentId, Schedule, TrialTimes};

use crate::spec::OptionalValue;
use crate::spec::clients::ClientSpec;
use crate::spec::faults::FaultSpec;
use crate::spec::file::ScenarioFile;
use crate::spec::steps::StepSpec;
use crate::text::{Diagnostic, SourceRange};

pub(crate) fn check_times(file: &ScenarioFile, schedule: &Schedule, errors: &mut Vec<Diagnostic>) {
    let times = schedule.times;
    for clients in file.client.values() {
        check_clients(clients, times, errors);
    }

    for (name, peak) in &file.peak {
        errors.extend(check_start(peak.start, peak.lasting, times, name.span()).err());
    }
    check_overlaps(file, schedule, errors);

    for fault in file.fault.values() {
        errors.extend(check_fault(fault, times).err());
    }
}

/// Rejects a trial that ends before its warm-up does. `span` locates the duration.
pub(crate) fn check_window(times: TrialTimes, span: SourceRange) -> Result<(), Diagnostic> {
    if times.duration > times.warmup {
        return Ok(());
    }
    Err(Diagnostic::new_with_help(
        "nothing is measured: `duration` is not later than `warmup`",
        span,
        "only operations that start between `warmup` and `duration` are measured",
    ))
}

fn check_clients(spec: &ClientSpec, times: TrialTimes, errors: &mut Vec<Diagnostic>) {
    if let Some(steps) = spec.steps.value() {
        check_total_wait(steps, times.duration, errors);
    }

    if let Some(arrivals) = &spec.arrivals
        && let ArrivalsSpec::Bursts(bursts) = arrivals.get_ref()
        && let Some(&first) = bursts.at.first()
        && first >= times.duration
    {
        errors.push(Diagnostic::new_with_help(
            format!("the burst at {first} starts after the end of the trial"),
            arrivals.span(),
            "set an earlier `at`, or a longer duration",
        ));
    }

    for flash in spec.flash.values() {
        let crowd = flash.get_ref();
        errors.extend(check_start(crowd.start, crowd.lasting, times, flash.span()).err());
    }
}

fn check_fault(spec: &FaultSpec, times: TrialTimes) -> Result<(), Diagnostic> {
    if let Some(rate) = &spec.rate {
        return check_occurrences(rate, times.duration);
    }

    let span = match (&spec.start, &spec.lasting) {
        (Some(start), _) => start.span(),
        (None, Some(lasting)) => lasting.span(),
        (None, None) => return Ok(()),
    };
    let length = spec.lasting.value().map_or(Duration::MAX, Dist::median);
    check_start(spec.start.value().copied(), length, times, span)
}

fn check_occurrences(rate: &Spanned<Rate>, duration: Duration) -> Result<(), Diagnostic> {
    let expected_count = rate.get_ref().as_per_second() * duration.as_secs_f64();
    let limit = Fault::MAX_OCCURRENCES;
    if expected_count > limit {
        let message = format!(
            "the fault is expected {expected_count:.0} times in a trial; the limit is {limit}"
        );
        return Err(Diagnostic::unlabeled(message, rate.span()));
    }
    Ok(())
}

/// Checks that an incident starts during the trial. Without a `start`, it must also leave time for
/// a baseline.
fn check_start(
    start: Option<Duration>,
    length: Duration,
    times: TrialTimes,
    span: SourceRange,
) -> Result<(), Diagnostic> {
    let earliest_end = times.warmup + length;
    let problem = match start {
        Some(start) if start >= times.duration => {
            let message = format!("`start` is {start}, which is after the end of the trial");
            InputError::new(message).help("set an earlier `start`, or a longer `duration`")
        }
        None if earliest_end >= times.duration => {
            let measured = times.measured();
            let message = format!(
                "`for` is {length}, which leaves no baseline: only {measured} are measured"
            );
            let suggested_duration = earliest_end + length + length;
            InputError::new(message).help(format!(
                "set duration = \"{suggested_duration}\", or set `start`"
            ))
        }
        _ => return Ok(()),
    };
    Err(Diagnostic::from_input_error(problem, span))
}

/// Reports each peak that overlaps the previous one.
fn check_overlaps(file: &ScenarioFile, schedule: &Schedule, errors: &mut Vec<Diagnostic>) {
    let mut peaks = Vec::new();
    for (name, peak) in &file.peak {
        let id = IncidentId::Peak(name.get_ref().clone());
        let start = peak.start.unwrap_or(schedule.start_for(&id, peak.lasting));
        peaks.push((name, start..start + peak.lasting));
    }
    peaks.sort_by_key(|(_, times)| times.start);

    for [(earlier_name, earlier), (name, later)] in peaks.array_windows() {
        if later.start < earlier.end {
            let message = format!(
                "the peak `{}` overlaps the peak `{}`",
                name.get_ref(),
                earlier_name.get_ref()
            );
            let help = format!("start it at {} or later", earlier.end);
            errors.push(Diagnostic::new_with_help(message, name.span(), help));
        }
    }
}

/// Rejects a flow whose median delays and mean retry backoffs add up to `duration` or more. Such a
/// flow would finish after all other traffic has stopped.
fn check_total_wait(steps: &[Spanned<StepSpec>], duration: Duration, errors: &mut Vec<Diagnostic>) {
    let mut total_wait = Duration::ZERO;
    for step in steps {
        if let Some(after) = step.get_ref().after.value() {
            total_wait += after.median();
        }
        if let Some(retries) = step.get_ref().retries.value() {
            for earlier_retries in 0..retries.retries {
                total_wait += Duration::from_nanos_f64(retries.mean_backoff_nanos(earlier_retries));
            }
        }

        if total_wait >= duration {
            errors.push(Diagnostic::new_with_help(
                format!(
                    "the flow waits for {total_wait} up to this step, but `duration` is {duration}"
                ),
                step.span(),
                "set a duration that is several times as long as the flow",
            ));
            return;
        }
    }
}
