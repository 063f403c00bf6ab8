//! Which times of a log describe the store, and which what users see.

use std::collections::BTreeMap;

use super::period::Period;
use super::{Entry, Recorder, RequestLog, warm_up};
use crate::distribution::Distribution;
use crate::measured::{Group, Measured, TimeKind};
use crate::outcome::{CacheStatus, Outcome};
use crate::text::number::median;

/// A median of fewer times says little.
const MIN_TIMES_FOR_MEDIAN: usize = 40;

/// An answered request with its time in nanoseconds.
#[derive(Clone, Copy)]
struct Timed<'l> {
    entry: &'l Entry,
    time: f64,
}

/// Adds the times of all answered requests, by where they were measured.
pub(super) fn add_latencies(log: &RequestLog, measured: &mut Measured) {
    let answered = log.entries.iter().filter(|entry| is_answered(entry));
    let requests = with_times(answered, measured);
    add_by_group(log, &requests, measured, |entry| {
        Group::new(log.measured_at(entry), entry.operation)
    });
}

/// Adds the times of the requests that show how long the store needs.
pub(super) fn add_service_times(log: &RequestLog, period: &Period, measured: &mut Measured) {
    let at_store = log
        .entries
        .iter()
        .filter(|entry| is_answered(entry) && entry.cache != Some(CacheStatus::Hit));
    let mut requests = with_times(at_store, measured);

    if log.recorder == Recorder::Client && is_saturated(&requests) {
        measured.warn(format!(
            "the server was saturated: after the first requests, all had to wait. Their times are \
             excluded. It serves {:.0}/s; measure again with fewer workers",
            log.entries.len() as f64 / period.seconds()
        ));
        return;
    }
    if log.recorder == Recorder::Edge && !requests.is_empty() {
        keep_nearest_edge(log, &mut requests, measured);
    }
    if let Some(seconds) = warm_up_seconds(&requests, period) {
        measured.warn(warm_up::warning(seconds));
        requests.retain(|request| period.recorded_until(request.entry.at) >= seconds);
    }

    add_by_group(log, &requests, measured, |entry| {
        Group::anywhere(entry.operation)
    });
}

fn is_answered(entry: &Entry) -> bool {
    entry.outcome == Outcome::Answered
}

/// The requests that have a time. Warns if only a part of them has.
fn with_times<'l>(
    entries: impl Iterator<Item = &'l Entry>,
    measured: &mut Measured,
) -> Vec<Timed<'l>> {
    let mut requests = Vec::new();
    let mut without_time = 0;
    for entry in entries {
        match entry.time {
            Some(time) => requests.push(Timed { entry, time }),
            None => without_time += 1,
        }
    }

    if without_time > 0 && !requests.is_empty() {
        measured.leave_out(format!(
            "{without_time} of {} successful requests have no time",
            without_time + requests.len()
        ));
    }
    requests
}

fn add_by_group(
    log: &RequestLog,
    requests: &[Timed],
    measured: &mut Measured,
    group_of: impl Fn(&Entry) -> Group,
) {
    let mut by_group: BTreeMap<Group, Vec<f64>> = BTreeMap::new();
    for request in requests {
        let times = by_group.entry(group_of(request.entry)).or_default();
        times.push(request.time);
    }

    let kind = match log.recorder {
        Recorder::Server => TimeKind::Service,
        Recorder::Edge | Recorder::Client => TimeKind::Client,
    };
    for (group, times) in by_group {
        measured.add_times(kind, group, Distribution::from_samples(times));
    }
}

/// A miss contains the round trip to the store, which a simulation adds again. It is shortest at
/// the edge whose misses are fastest.
fn keep_nearest_edge(log: &RequestLog, requests: &mut Vec<Timed>, measured: &mut Measured) {
    let mut by_location: BTreeMap<usize, Vec<f64>> = BTreeMap::new();
    for request in &*requests {
        if let Some(location_name) = request.entry.location_name {
            by_location
                .entry(location_name)
                .or_default()
                .push(request.time);
        }
    }

    let nearest = by_location
        .into_iter()
        .filter(|(_, times)| times.len() >= MIN_TIMES_FOR_MEDIAN)
        .filter_map(|(location_name, times)| Some((location_name, median(times)?)))
        .min_by(|(_, a), (_, b)| a.total_cmp(b));
    let Some((location_name, _)) = nearest else {
        measured.warn("service times are inflated by the round trip from the edge");
        return;
    };

    requests.retain(|request| request.entry.location_name == Some(location_name));
    measured.warn(format!(
        "service times come from misses at {}, where they are fastest; they are inflated by the \
         round trip from there",
        log.aliases[location_name]
    ));
}

/// A closed loop fills the queue of a slow server and keeps it filled, so that hardly any later
/// request is as fast as the first ones.
fn is_saturated(requests: &[Timed]) -> bool {
    const FIRST_REQUESTS: usize = 10;
    const MIN_SLOWDOWN: f64 = 4.0;

    if requests.len() < MIN_TIMES_FOR_MEDIAN {
        return false;
    }
    let first = first_percentile(&requests[..FIRST_REQUESTS]);
    let later = first_percentile(&requests[requests.len() / 2..]);
    later > MIN_SLOWDOWN * first
}

fn first_percentile(requests: &[Timed]) -> f64 {
    let mut times: Vec<f64> = requests.iter().map(|request| request.time).collect();
    times.sort_by(f64::total_cmp);
    times[times.len() / 100]
}

/// How long the first requests were slower than the rest; `None` if they were not.
fn warm_up_seconds(requests: &[Timed], period: &Period) -> Option<f64> {
    const MAX_WINDOWS: usize = 24;

    let windows = (requests.len() / MIN_TIMES_FOR_MEDIAN).min(MAX_WINDOWS);
    let last_window = windows.checked_sub(1)?;
    let window_seconds = period.seconds() / windows as f64;

    let mut by_window = vec![Vec::new(); windows];
    for request in requests {
        let window = period.recorded_until(request.entry.at) / window_seconds;
        by_window[(window as usize).min(last_window)].push(request.time);
    }
    let medians: Vec<Option<f64>> = by_window.into_iter().map(median).collect();
    let slow_seconds = warm_up::slow_windows(&medians) as f64 * window_seconds;

    // Less than a second is only the first connection. Requests at the border may be slow, too, so
    // one more window is left out, unless it is the last.
    if slow_seconds <= 1.0 {
        return None;
    }
    let margin = if windows > 2 { window_seconds } else { 0.0 };
    Some(slow_seconds + margin)
}
