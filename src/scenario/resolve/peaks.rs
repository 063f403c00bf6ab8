//! Turns `[peak.NAME]` tables into extra client traffic.

use std::sync::Arc;

use edgelag_base::limits::PEAK_STREAMS;
use edgelag_base::{InputError, Time};
use edgelag_model::case::{ClientGroup, TrafficStream};
use edgelag_model::workload::Peak;

use crate::check::names::check_table_names;
use crate::resolve::timing::resolve_start;
use crate::spec::clients::{ClientSpec, PeakSpec};
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, SourceRange};

/// A peak with the source span of its name.
struct SpannedPeak {
    peak: Peak,
    span: SourceRange,
}

/// Resolves the peaks and returns them sorted by start time. Also adds each peak's per-location
/// streams to `client_groups`.
pub(super) fn resolve_peaks(
    file: &ScenarioFile,
    client_groups: &mut [ClientGroup],
    errors: &mut Vec<Diagnostic>,
) -> Vec<Peak> {
    check_table_names(file.peak.keys(), errors);
    let duration = file.end_time();

    let mut spanned_peaks = Vec::new();
    for (name, spec) in &file.peak {
        let span = name.span();
        match resolve_peak(name.get_ref(), spec, file) {
            Ok(peak) => spanned_peaks.push(SpannedPeak { peak, span }),
            Err(problem) => errors.push(Diagnostic::from_input_error(problem, span)),
        }
    }
    spanned_peaks.sort_by_key(|entry| entry.peak.from);
    check_overlaps(&spanned_peaks, errors);

    let Some(first) = spanned_peaks.first() else {
        return Vec::new();
    };
    if let Err(problem) = check_clients(file, client_groups, spanned_peaks.len()) {
        errors.push(Diagnostic::from_input_error(problem, first.span.clone()));
        return Vec::new();
    }

    let peaks: Vec<Peak> = spanned_peaks.into_iter().map(|entry| entry.peak).collect();
    for peak in &peaks {
        let peak = Arc::new(peak.clone());
        for client_group in &mut *client_groups {
            add_streams(client_group, &peak, duration);
        }
    }
    peaks
}

fn resolve_peak(name: &str, spec: &PeakSpec, file: &ScenarioFile) -> Result<Peak, InputError> {
    let PeakSpec {
        start,
        lasting,
        ramp,
        factor,
    } = *spec;

    let start = resolve_start(start, lasting, file)?;
    Peak::new(name, start, lasting, ramp, factor)
}

/// Reports each peak that overlaps the previous one. `peaks` must be sorted by start time.
fn check_overlaps(peaks: &[SpannedPeak], errors: &mut Vec<Diagnostic>) {
    for [earlier, later] in peaks.array_windows() {
        if later.peak.from < earlier.peak.until {
            let message = format!(
                "the peak `{}` overlaps the peak `{}`",
                later.peak.name, earlier.peak.name
            );
            let end = earlier.peak.until.since(Time::ZERO);
            let help = format!("start it at {end} or later");
            errors.push(Diagnostic::new_with_help(message, later.span.clone(), help));
        }
    }
}

/// Checks that at least one client has a request rate for peaks to scale, and that the number of
/// (peak, client location) pairs is at most `PEAK_STREAMS`.
fn check_clients(
    file: &ScenarioFile,
    client_groups: &[ClientGroup],
    peak_count: usize,
) -> Result<(), InputError> {
    let has_only_schedules = |spec: &ClientSpec| {
        spec.arrivals.is_none() && spec.total_rates().all(|rate| rate.interval().is_some())
    };
    let mut specs = file.client.values();
    if specs.all(|spec| spec.is_closed_loop() || spec.trace.is_some() || has_only_schedules(spec)) {
        let message = "the peak has no effect: closed loops, schedules, and traces have no rate";
        let help = "give clients a rate, such as reads = \"100/s\", or remove the peak";
        return Err(InputError::new(message).help(help));
    }

    let locations: usize = client_groups.iter().map(|clients| clients.at.len()).sum();
    let pairs = peak_count * locations;
    if pairs > PEAK_STREAMS {
        let message = format!(
            "{peak_count} peaks with {locations} client locations make {pairs} pairs; the limit is \
             {PEAK_STREAMS}"
        );
        return Err(InputError::new(message).help("use fewer peaks, clients or locations"));
    }
    Ok(())
}

/// Adds a stream of extra traffic for each baseline stream that `peak` affects.
fn add_streams(client_group: &mut ClientGroup, peak: &Arc<Peak>, duration: Time) {
    let mut added = Vec::new();
    for regular in &client_group.streams {
        if regular.is_regular()
            && let Some(process) = regular.process.extra_arrivals(peak)
        {
            let mut stream = TrafficStream::new(regular.location, process, regular.mix, duration);
            stream.peak = Some(peak.name.clone());
            // Scale by keys per arrival, since `per_second` counts keys and one arrival can request
            // several.
            let arrivals = regular.process.mean_rate(duration);
            if arrivals > 0.0 {
                stream.per_second *= regular.per_second / arrivals;
            }
            added.push(stream);
        }
    }
    client_group.streams.extend(added);
}
