//! Tracks namespace health in short time bins to measure downtime and recovery.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Time};
use edgelag_model::workload::OpKind;
use edgelag_stats::Counts;

use super::stretch::{BinSource, Stretch};
use super::{FinishedOperation, Merge, merge_fields};

/// The latency above which a successful request is considered stalled and counts toward downtime.
pub const STALL_TIME: Duration = Duration::from_secs(1);

/// A namespace's health over time, binned by the [`TimeGrid`](edgelag_model::case::TimeGrid).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct HealthSeries {
    pub bins: Vec<HealthBin>,
    /// Read counts over time, for each location in the first cohort of keys, then in the second, and
    /// so on. See [`GroupLayout::cohort_of`](edgelag_model::case::GroupLayout::cohort_of).
    pub reads: Vec<RequestSeries>,
    /// Indexed like `reads`. Includes updates and deletes.
    pub writes: Vec<RequestSeries>,
    /// When a running replica was rebuilding its disk or catching up on missed writes.
    pub catching_up: Periods,
    /// When the leader was not the one that the trial started with.
    pub failed_over: Periods,
}

merge_fields!(HealthSeries {
    bins,
    reads,
    writes,
    catching_up,
    failed_over
});

/// The periods during which a condition held, as a map from start to end. A period that never ended
/// lasts until [`Time::NEVER`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Periods(BTreeMap<Time, Time>);

impl Periods {
    /// Records whether the condition holds from `now` on.
    pub(crate) fn update(&mut self, now: Time, holds: bool) {
        match self.0.last_entry() {
            Some(mut last) if *last.get() >= now => {
                last.insert(if holds { Time::NEVER } else { now });
            }
            _ if holds => {
                self.0.insert(now, Time::NEVER);
            }
            _ => {}
        }
    }

    fn stretched(&self, stretch: &Stretch) -> Periods {
        let periods = self.0.iter();
        Periods(
            periods
                .map(|(&start, &end)| (stretch.time(start), stretch.time(end)))
                .collect(),
        )
    }

    /// Iterates over the periods that overlap `times`, in order.
    pub fn overlapping(&self, times: Range<Time>) -> impl Iterator<Item = Range<Time>> {
        let periods = self.0.range(..times.end).map(|(&start, &end)| start..end);
        periods.filter(move |period| period.end > times.start)
    }
}

impl Merge for Periods {
    fn merge(&mut self, other: &Periods) {
        for (&start, &end) in &other.0 {
            let latest = self.0.entry(start).or_insert(end);
            *latest = end.max(*latest);
        }
    }
}

/// Health counters for one time bin, summed over all locations.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct HealthBin {
    pub requests: u64,
    /// Requests that failed or stalled.
    pub disrupted: u64,
    /// Reads and updates, including failed ones.
    pub reads: u64,
    /// Stale reads. Excludes reads that miss a permanently lost write, since such reads keep
    /// occurring after the system recovers.
    pub stale: u64,
    pub not_found: u64,
    pub origin_requests: u64,
    /// Writes that committed in this bin and were lost later.
    pub lost_writes: u64,
}

merge_fields!(HealthBin {
    requests,
    disrupted,
    reads,
    stale,
    not_found,
    origin_requests,
    lost_writes
});

impl HealthBin {
    fn stretched(self, source: &BinSource) -> HealthBin {
        // Counts are rounded separately, which must not push a part above its whole.
        let (requests, reads) = (source.count(self.requests), source.count(self.reads));
        HealthBin {
            requests,
            disrupted: source.count(self.disrupted).min(requests),
            reads,
            stale: source.count(self.stale).min(reads),
            not_found: source.count(self.not_found).min(reads),
            origin_requests: source.count(self.origin_requests),
            lost_writes: source.count(self.lost_writes),
        }
    }
}

/// One location's reads or writes, binned by start time.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RequestSeries {
    /// Requests started per bin. Empty if the location sent none.
    pub started: Vec<u64>,
    /// The sum of those requests' squared sampling weights, per bin.
    pub squared_weights: Vec<u128>,
    pub disruptions: BTreeMap<usize, Disruption>,
}

/// A summary of the failed and stalled requests in a bin.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Disruption {
    pub failed: u64,
    pub stalled: u64,
    /// The start time of the earliest disrupted request.
    pub from: Time,
    /// The latest time at which a request failed or exceeded `STALL_TIME`. Using request start
    /// times instead would understate a blocking outage by `STALL_TIME`.
    pub until: Time,
    /// The latest time at which a disrupted request received its response or error.
    pub ended: Time,
}

impl HealthSeries {
    pub(super) fn new(bins: usize, series: usize) -> HealthSeries {
        HealthSeries {
            bins: vec![HealthBin::default(); bins],
            reads: vec![RequestSeries::default(); series],
            writes: vec![RequestSeries::default(); series],
            catching_up: Periods::default(),
            failed_over: Periods::default(),
        }
    }

    pub(super) fn count_request(
        &mut self,
        bin: usize,
        request: FinishedOperation,
        disruption: Option<Disruption>,
    ) {
        let series = match request.kind {
            OpKind::Read => &mut self.reads[request.series],
            OpKind::Write | OpKind::Update | OpKind::Delete => &mut self.writes[request.series],
        };
        series.started.resize(self.bins.len(), 0);
        series.started[bin] += request.weight;
        series.squared_weights.resize(self.bins.len(), 0);
        series.squared_weights[bin] += u128::from(request.weight).pow(2);

        let counts = &mut self.bins[bin];
        counts.requests += request.weight;
        if matches!(request.kind, OpKind::Read | OpKind::Update) {
            counts.reads += request.weight;
        }
        if let Some(disruption) = disruption {
            counts.disrupted += request.weight;
            series.add_disruption(bin, &disruption);
        }
    }

    pub(super) fn stretched(&self, stretch: &Stretch) -> HealthSeries {
        let sources = stretch.bins.iter();
        let stretch_all = |locations: &[RequestSeries]| {
            locations
                .iter()
                .map(|series| series.stretched(stretch))
                .collect()
        };

        HealthSeries {
            bins: sources
                .map(|source| self.bins[source.short_bin].stretched(source))
                .collect(),
            reads: stretch_all(&self.reads),
            writes: stretch_all(&self.writes),
            catching_up: self.catching_up.stretched(stretch),
            failed_over: self.failed_over.stretched(stretch),
        }
    }

    pub(super) fn is_compatible_with(&self, other: &HealthSeries) -> bool {
        let is_valid = |series: &RequestSeries| {
            [0, self.bins.len()].contains(&series.started.len())
                && series.squared_weights.len() == series.started.len()
                && series
                    .disruptions
                    .keys()
                    .all(|&bin| bin < series.started.len())
        };
        self.bins.len() == other.bins.len()
            && self.reads.len() == other.reads.len()
            && self.writes.len() == other.writes.len()
            && self.reads.iter().chain(&self.writes).all(is_valid)
    }
}

impl RequestSeries {
    /// Sums the disrupted and total request counts across `pool`. Returns one entry per index in
    /// `bins`.
    ///
    /// The counts are evidence, so a sampled request counts at most once, whatever its weight. Each
    /// bin's total is its effective sample size (Kish, Survey Sampling, 1965).
    pub fn pooled_counts(pool: &[&RequestSeries], bins: &[usize]) -> Vec<Counts> {
        let mut sums = vec![(Counts::default(), 0.0); bins.len()];
        for series in pool.iter().filter(|series| !series.started.is_empty()) {
            for ((counts, squares), &bin) in sums.iter_mut().zip(bins) {
                counts.events +=
                    series.disruptions.get(&bin).map_or(0, Disruption::requests) as f64;
                counts.exposure += series.started[bin] as f64;
                *squares += series.squared_weights[bin] as f64;
            }
        }

        let unweighted = |(counts, squares): (Counts, f64)| {
            let weight = (squares / counts.exposure).max(1.0);
            Counts {
                events: counts.events / weight,
                exposure: counts.exposure / weight,
            }
        };
        sums.into_iter().map(unweighted).collect()
    }

    /// Returns the weighted number of requests that started in `bins`.
    pub fn started_in(&self, bins: Range<usize>) -> u64 {
        self.started
            .get(bins)
            .map_or(0, |counts| counts.iter().sum())
    }

    /// Merges the disruptions in `bins`. Returns `None` if there are none.
    pub fn disruption_in(&self, bins: Range<usize>) -> Option<Disruption> {
        self.disruptions
            .range(bins)
            .map(|(_, &disruption)| disruption)
            .reduce(Disruption::combine)
    }

    fn stretched(&self, stretch: &Stretch) -> RequestSeries {
        let mut series = RequestSeries::default();
        if self.started.is_empty() {
            return series;
        }

        for (bin, source) in stretch.bins.iter().enumerate() {
            let started = source.count(self.started[source.short_bin]);
            series.started.push(started);
            series
                .squared_weights
                .push(u128::from(started) * u128::from(source.repeats));

            let Some(short) = self.disruptions.get(&source.short_bin) else {
                continue;
            };
            let failed = source.count(short.failed).min(started);
            let disruption = Disruption {
                failed,
                stalled: source.count(short.stalled).min(started - failed),
                from: source.first(short.from),
                until: source.last(short.until),
                ended: source.last(short.ended),
            };
            if disruption.requests() > 0 {
                series.disruptions.insert(bin, disruption);
            }
        }
        series
    }

    fn add_disruption(&mut self, bin: usize, disruption: &Disruption) {
        self.disruptions
            .entry(bin)
            .and_modify(|existing| *existing = existing.combine(*disruption))
            .or_insert(*disruption);
    }
}

impl Merge for RequestSeries {
    fn merge(&mut self, other: &RequestSeries) {
        self.started.merge(&other.started);
        self.squared_weights.merge(&other.squared_weights);
        for (&bin, disruption) in &other.disruptions {
            self.add_disruption(bin, disruption);
        }
    }
}

impl Disruption {
    pub fn requests(&self) -> u64 {
        self.failed + self.stalled
    }

    /// Estimates the last disrupted request's latency in seconds, assuming that it stalled rather
    /// than failed.
    pub fn stall_seconds(&self) -> f64 {
        (self.ended.since(self.until) + STALL_TIME).as_secs_f64()
    }

    pub fn seconds(&self) -> f64 {
        self.until.since(self.from).as_secs_f64()
    }

    #[must_use]
    pub fn combine(self, other: Disruption) -> Disruption {
        Disruption {
            failed: self.failed + other.failed,
            stalled: self.stalled + other.stalled,
            from: self.from.min(other.from),
            until: self.until.max(other.until),
            ended: self.ended.max(other.ended),
        }
    }
}
