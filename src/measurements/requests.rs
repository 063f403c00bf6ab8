//! Single requests, from logs, traces and load generators.

use std::collections::BTreeMap;

use edgelag_core::model::workload::{OpKind, operation_kind};

use crate::{Distribution, Kind, Measured, Operation, Traffic};

/// One request of a file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Request<'r> {
    /// Seconds since any origin.
    pub(crate) at: f64,
    /// Where it comes from; empty if unknown.
    pub(crate) place: &'r str,
    /// The word for its operation, such as `GET`.
    pub(crate) operation: &'r str,
    /// Empty if unknown.
    pub(crate) key: &'r str,
    /// Size of the value that was read.
    pub(crate) bytes: Option<f64>,
    /// Nanoseconds, if the request was answered without an error.
    pub(crate) time: Option<f64>,
}

/// Collects the requests of a file.
#[derive(Debug, Default)]
pub(crate) struct Requests {
    /// When each began, its operation, and its time in nanoseconds.
    all: Vec<(f64, Operation, Option<f64>)>,
    traffic: BTreeMap<String, Traffic>,
    keys: BTreeMap<String, u64>,
    bytes: Vec<(f64, u64)>,
}

impl Requests {
    /// Adds a request.
    pub(crate) fn add(&mut self, request: &Request) {
        let operation = operation(request.operation);
        self.all.push((request.at, operation, request.time));
        let traffic = self.traffic.entry(request.place.to_owned()).or_default();
        request.place.clone_into(&mut traffic.place);
        traffic.counts[operation as usize] += 1.0;
        traffic.hours[(request.at / 3600.0).rem_euclid(24.0) as usize % 24] += 1.0;
        if !request.key.is_empty() {
            *self.keys.entry(request.key.to_owned()).or_default() += 1;
        }
        let is_read = operation != Operation::Write;
        self.bytes.extend(
            request
                .bytes
                .filter(|bytes| is_read && *bytes > 0.0)
                .map(|bytes| (bytes, 1)),
        );
    }

    /// What the requests say together. Their times are of this kind.
    pub(crate) fn measured(mut self, kind: Kind) -> Measured {
        let mut measured = Measured::default();
        self.all.sort_by(|a, b| a.0.total_cmp(&b.0));
        let (Some(first), Some(last)) = (self.all.first(), self.all.last()) else {
            return measured;
        };
        // A time in whole seconds stands for the whole second.
        let resolution = if self.all.iter().all(|request| request.0.fract() == 0.0) {
            1.0
        } else {
            0.0
        };
        let (start, seconds) = (first.0, last.0 - first.0 + resolution);
        // Windows with enough samples for a median, to compare the beginning with the rest.
        let windows = (self.all.len() / 40).min(24);
        let window =
            |at: f64| (((at - start) / seconds * windows as f64) as usize).min(windows.max(1) - 1);
        let mut by_window = vec![Vec::new(); windows];
        for (at, _, time) in self.all.iter().filter(|_| windows > 0) {
            by_window[window(*at)].extend(time.map(|time| (time, 1)));
        }
        let slow = warm_up(by_window);
        let cut = |skipped: usize| seconds * skipped as f64 / windows as f64;
        // Less than a second is only the first connection. Requests at the border may be slow, too.
        let skipped = if cut(slow) > 1.0 { slow + 1 } else { 0 };
        if skipped > 0 {
            measured.note(warm_up_note(cut(skipped)));
        }
        let failed = self
            .all
            .iter()
            .filter(|request| request.2.is_none())
            .count();
        if failed > 0 && failed < self.all.len() {
            measured.note(format!(
                "{failed} requests failed or have no time; they count for the rate only"
            ));
        }
        for operation in [Operation::Read, Operation::Write, Operation::Any] {
            let kept = self
                .all
                .iter()
                .filter(|(at, own, _)| *own == operation && window(*at) >= skipped);
            let samples = kept.filter_map(|request| Some((request.2?, 1))).collect();
            measured.add_times(kind, operation, "", Distribution::of_samples(samples));
        }
        // A closed loop fills the queue of a slow server and keeps it filled, so that hardly any
        // later request is fast.
        let fast = |part: &[(f64, Operation, Option<f64>)]| {
            let mut times: Vec<f64> = part.iter().filter_map(|request| request.2).collect();
            times.sort_by(f64::total_cmp);
            times.get(times.len() / 100).copied()
        };
        let (first, later) = self.all.split_at(self.all.len() / 2);
        let ends = fast(&first[..first.len().min(10)]).zip(fast(later));
        if kind == Kind::Client && ends.is_some_and(|(first, later)| later > 4.0 * first) {
            measured.times.clear();
            measured.note(format!(
                "the server was saturated: after the first requests, all had to wait. Their times \
                 are left out. It serves {:.0}/s; measure again with fewer workers",
                self.all.len() as f64 / seconds
            ));
        }
        measured.traffic = self
            .traffic
            .into_values()
            .map(|traffic| Traffic { seconds, ..traffic })
            .collect();
        measured.keys = self.keys.into_values().collect();
        measured.sizes = Distribution::of_samples(self.bytes);
        measured
    }
}

/// The operation that a word stands for: `GET`, `SELECT`, `update`.
pub(crate) fn operation(word: &str) -> Operation {
    match operation_kind(word.as_bytes()) {
        None => Operation::Any,
        Some(OpKind::Read) => Operation::Read,
        Some(_) => Operation::Write,
    }
}

/// The number of windows at the beginning whose median is higher than that of the second half by a
/// factor of 1.5.
pub(crate) fn warm_up(windows: Vec<Vec<(f64, u64)>>) -> usize {
    let median = |samples| Distribution::of_samples(samples).map_or(0.0, |values| values.median());
    let medians: Vec<f64> = windows.into_iter().map(median).collect();
    let (first, later) = medians.split_at(medians.len() / 2);
    let usual = median(later.iter().map(|median| (*median, 1)).collect());
    first
        .iter()
        .take_while(|median| usual > 0.0 && **median > 1.5 * usual)
        .count()
}

/// The note about a warm-up of this length.
pub(crate) fn warm_up_note(seconds: f64) -> String {
    format!(
        "the first {seconds:.0} s were slower than the rest (warm-up); their times are left out"
    )
}
