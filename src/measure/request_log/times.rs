//! Extracts user-visible latencies and store service times from a request log.
//!
//! Logged latency doesn't always reflect the store, so service times exclude cache hits, warm-up,
//! distant edges, and saturated load tests.

use std::collections::BTreeMap;

use super::period::Period;
use super::{Entry, LogOrigin, RequestLog, warm_up};
use crate::distribution::Distribution;
use crate::measurements::{Measurements, RequestGroup, TimeKind};
use crate::outcome::{CacheStatus, Outcome};
use crate::text::number::median;

/// Minimum sample size for a meaningful median.
const MIN_SAMPLES_FOR_MEDIAN: usize = 40;

/// A successful request and its latency in nanoseconds.
#[derive(Clone, Copy)]
struct TimedRequest<'l> {
    entry: &'l Entry,
    latency: f64,
}

/// Records the latencies of all successful requests, grouped by measurement location and operation.
pub(super) fn add_latencies(log: &RequestLog, measurements: &mut Measurements) {
    let successes = log.entries.iter().filter(|entry| is_successful(entry));
    let requests = timed_requests(successes, measurements);
    add_by_group(log, &requests, measurements, |entry| {
        RequestGroup::new(log.edge_location(entry), entry.operation)
    });
}

/// Records service times, using only requests whose latency is representative of the store.
pub(super) fn add_service_times(
    log: &RequestLog,
    period: &Period,
    measurements: &mut Measurements,
) {
    let store_entries = log
        .entries
        .iter()
        .filter(|entry| is_successful(entry) && entry.cache != Some(CacheStatus::Hit));
    let mut requests = timed_requests(store_entries, measurements);

    if log.origin == LogOrigin::Client && is_saturated(&requests) {
        measurements.warn(format!(
            "the server was saturated: after the first requests, all had to wait. Their times are \
             excluded. It serves {:.0}/s; measure again with fewer workers",
            log.entries.len() as f64 / period.seconds()
        ));
        return;
    }
    if log.origin == LogOrigin::Edge && !requests.is_empty() {
        keep_nearest_edge(log, &mut requests, measurements);
    }
    if let Some(seconds) = warm_up_seconds(&requests, period) {
        measurements.warn(warm_up::warning(seconds));
        requests.retain(|request| period.recorded_until(request.entry.at) >= seconds);
    }

    add_by_group(log, &requests, measurements, |entry| {
        RequestGroup::without_location(entry.operation)
    });
}

fn is_successful(entry: &Entry) -> bool {
    entry.outcome == Outcome::Succeeded
}

/// Collects the requests that have a latency. Warns if some have one and others don't.
fn timed_requests<'l>(
    entries: impl Iterator<Item = &'l Entry>,
    measurements: &mut Measurements,
) -> Vec<TimedRequest<'l>> {
    let mut requests = Vec::new();
    let mut untimed_count = 0;
    for entry in entries {
        match entry.latency {
            Some(latency) => requests.push(TimedRequest { entry, latency }),
            None => untimed_count += 1,
        }
    }

    if untimed_count > 0 && !requests.is_empty() {
        measurements.record_omission(format!(
            "{untimed_count} of {} successful requests have no time",
            untimed_count + requests.len()
        ));
    }
    requests
}

fn add_by_group(
    log: &RequestLog,
    requests: &[TimedRequest],
    measurements: &mut Measurements,
    group_for: impl Fn(&Entry) -> RequestGroup,
) {
    let mut by_group: BTreeMap<RequestGroup, Vec<f64>> = BTreeMap::new();
    for request in requests {
        let latencies = by_group.entry(group_for(request.entry)).or_default();
        latencies.push(request.latency);
    }

    let kind = match log.origin {
        LogOrigin::Server => TimeKind::Service,
        LogOrigin::Edge | LogOrigin::Client => TimeKind::Client,
    };
    for (group, latencies) in by_group {
        measurements.add_latencies(kind, group, Distribution::from_samples(latencies));
    }
}

/// Keeps only the requests from the edge with the lowest median miss latency, if any edge has
/// enough samples.
///
/// Miss latency includes the round trip to the store, which the simulation adds again. The nearest
/// edge minimizes this double counting.
fn keep_nearest_edge(
    log: &RequestLog,
    requests: &mut Vec<TimedRequest>,
    measurements: &mut Measurements,
) {
    let mut by_location: BTreeMap<usize, Vec<f64>> = BTreeMap::new();
    for request in &*requests {
        if let Some(location_name) = request.entry.location_name {
            by_location
                .entry(location_name)
                .or_default()
                .push(request.latency);
        }
    }

    let nearest = by_location
        .into_iter()
        .filter(|(_, latencies)| latencies.len() >= MIN_SAMPLES_FOR_MEDIAN)
        .filter_map(|(location_name, latencies)| Some((location_name, median(latencies)?)))
        .min_by(|(_, a), (_, b)| a.total_cmp(b));
    let Some((location_name, _)) = nearest else {
        measurements.warn("service times are inflated by the round trip from the edge");
        return;
    };

    requests.retain(|request| request.entry.location_name == Some(location_name));
    measurements.warn(format!(
        "service times come from misses at {}, where they are fastest; they are inflated by the \
         round trip from there",
        log.location_names[location_name]
    ));
}

/// Detects whether a closed-loop load generator saturated the server. A saturated server's queue
/// fills and stays full, so nearly every request is slower than the first few.
fn is_saturated(requests: &[TimedRequest]) -> bool {
    const FIRST_REQUESTS: usize = 10;
    const MIN_SLOWDOWN: f64 = 4.0;

    if requests.len() < MIN_SAMPLES_FOR_MEDIAN {
        return false;
    }
    let initial_p1 = p1_latency(&requests[..FIRST_REQUESTS]);
    let steady_p1 = p1_latency(&requests[requests.len() / 2..]);
    steady_p1 > MIN_SLOWDOWN * initial_p1
}

fn p1_latency(requests: &[TimedRequest]) -> f64 {
    let mut latencies: Vec<f64> = requests.iter().map(|request| request.latency).collect();
    latencies.sort_by(f64::total_cmp);
    latencies[latencies.len() / 100]
}

/// Returns how many seconds to discard as warm-up, or `None` if the log has no slow initial phase.
fn warm_up_seconds(requests: &[TimedRequest], period: &Period) -> Option<f64> {
    const MAX_WINDOWS: usize = 24;

    let windows = (requests.len() / MIN_SAMPLES_FOR_MEDIAN).min(MAX_WINDOWS);
    let last_window = windows.checked_sub(1)?;
    let window_seconds = period.seconds() / windows as f64;

    let mut by_window = vec![Vec::new(); windows];
    for request in requests {
        let window = period.recorded_until(request.entry.at) / window_seconds;
        by_window[(window as usize).min(last_window)].push(request.latency);
    }
    let medians: Vec<Option<f64>> = by_window.into_iter().map(median).collect();
    let slow_seconds = warm_up::slow_windows(&medians) as f64 * window_seconds;

    // A slowdown that lasts a second or less is just connection setup. A real warm-up may extend
    // past the slow windows, so discard one extra window unless that would leave none.
    if slow_seconds <= 1.0 {
        return None;
    }
    let margin = if windows > 2 { window_seconds } else { 0.0 };
    Some(slow_seconds + margin)
}
