//! Validates `[peak.NAME]` tables.

use edgelag_base::InputError;
use edgelag_base::limits::PEAK_STREAMS;
use edgelag_model::case::ClientGroup;
use edgelag_model::workload::Peak;

use crate::check::names::check_table_names;
use crate::spec::clients::ClientSpec;
use crate::spec::file::ScenarioFile;
use crate::text::Diagnostic;

/// Resolves the peaks and returns them sorted by start time.
pub(super) fn resolve_peaks(
    file: &ScenarioFile,
    client_groups: &[ClientGroup],
    errors: &mut Vec<Diagnostic>,
) -> Vec<Peak> {
    check_table_names(file.peak.keys(), errors);

    let mut peaks = Vec::new();
    let mut spans = Vec::new();
    for (name, spec) in &file.peak {
        let start = spec.start.unwrap_or_default();
        match Peak::new(name.get_ref(), start, spec.lasting, spec.ramp, spec.factor) {
            Ok(peak) => {
                peaks.push(peak);
                spans.push(name.span());
            }
            Err(problem) => errors.push(Diagnostic::from_input_error(problem, name.span())),
        }
    }
    peaks.sort_by_key(|peak| peak.from);

    if let Some(span) = spans.first()
        && let Err(problem) = check_clients(file, client_groups, peaks.len())
    {
        errors.push(Diagnostic::from_input_error(problem, span.clone()));
    }
    peaks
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
