//! Finds when traffic peaks and how high it gets, for load estimates.

use std::ops::Range;

use edgelag_base::{Duration, Time};

use super::{Case, Resource, TrafficStream};
use crate::replication::ReplicaOpKind;
use crate::workload::Peak;

const HOUR: Duration = Duration::from_secs(3_600);

impl<P> Case<P> {
    pub fn has_daily_curve(&self) -> bool {
        let mut streams = self
            .client_groups
            .iter()
            .flat_map(|clients| &clients.streams);
        streams.any(|stream| stream.process.has_daily_cycle())
    }

    /// Returns true if only whole days are typical, because traffic or limits follow the time of day.
    pub fn has_daily_cycle(&self) -> bool {
        let mut namespaces = self.namespaces.iter();
        self.has_daily_curve() || namespaces.any(|namespace| namespace.daily_limits().is_some())
    }
}

impl Case {
    /// Returns the baseline traffic at `time` in operations per second, including daily cycles but
    /// excluding peaks.
    pub fn regular_rate_at(&self, time: Time) -> f64 {
        let streams = self
            .client_groups
            .iter()
            .flat_map(|clients| &clients.streams);
        streams
            .filter(|stream| {
                stream.peak.is_none()
                    && (stream.process.has_daily_cycle() || stream.process.is_steady())
            })
            .map(|stream| stream.process.rate_at(time))
            .sum()
    }

    /// Returns the busiest hour of each measured day.
    ///
    /// Time zones peak at different hours, so if any replica can come under heavy load, hours are
    /// ranked by the busiest replica's utilization instead of total traffic. Returns an empty list
    /// if traffic has no daily cycle or the measurement window is an hour or shorter.
    pub fn busiest_hour(&self) -> Vec<Range<Time>> {
        const STEPS_PER_HOUR: usize = 4;
        const STEP: Duration = Duration::from_nanos(HOUR.as_nanos() / STEPS_PER_HOUR as u64);

        if !self.has_daily_curve() || self.plan.duration.since(self.plan.warmup) <= HOUR {
            return Vec::new();
        }

        let times_from =
            |first: Time, step| std::iter::successors(Some(first), move |&time| Some(time + step));
        let by_replica = self.replica_demands();
        let load_at = |time: Time| {
            let utilization = |streams: &Vec<(&TrafficStream, f64)>| {
                streams
                    .iter()
                    .map(|(stream, cost)| cost * stream.process.rate_at(time))
                    .sum()
            };
            by_replica
                .iter()
                .map(utilization)
                .reduce(f64::max)
                .unwrap_or_else(|| self.regular_rate_at(time))
        };
        let hourly_load = |start: Time| -> f64 {
            times_from(start + STEP.half(), STEP)
                .take(STEPS_PER_HOUR)
                .map(load_at)
                .sum()
        };
        let fits = |&start: &Time| start + HOUR <= self.plan.duration;

        let starts = times_from(self.plan.warmup, STEP)
            .take(24 * STEPS_PER_HOUR)
            .take_while(fits);
        let busiest = starts
            .map(|start| (start, hourly_load(start)))
            .max_by(|(_, a), (_, b)| a.total_cmp(b));
        let first = busiest.map_or(self.plan.warmup, |(start, _)| start);
        times_from(first, Duration::DAY)
            .take_while(fits)
            .map(|start| start..start + HOUR)
            .collect()
    }

    /// Lists the streams that feed each replica station, paired with the utilization that one
    /// request per second adds.
    ///
    /// Only stations that see a daily curve and can exceed 50% utilization are included. The
    /// estimate ignores caches and treats writes as reads.
    fn replica_demands(&self) -> Vec<Vec<(&TrafficStream, f64)>> {
        const BUSY_UTILIZATION: f64 = 0.5;

        let mut demands = vec![Vec::new(); self.stations.len()];
        for clients in &self.client_groups {
            let namespace = &self.namespaces[clients.namespace];
            for stream in clients.streams.iter().filter(|stream| stream.is_regular()) {
                for candidate in namespace.policy.possible_routes(
                    ReplicaOpKind::Read,
                    stream.location,
                    &namespace.placement,
                ) {
                    for station in self.replica_stations(namespace, candidate.route.coordinator()) {
                        let capacity = self
                            .queue_size(Resource::Servers(station))
                            .total_concurrency();
                        demands[station].push((
                            stream,
                            candidate.fraction * self.stations[station].typical_service()
                                / capacity,
                        ));
                    }
                }
            }
        }

        demands.retain(|streams| {
            let max_utilization: f64 = streams
                .iter()
                .map(|(stream, cost)| cost * stream.process.max_rate())
                .sum();
            max_utilization > BUSY_UTILIZATION
                && streams
                    .iter()
                    .any(|(stream, _)| stream.process.has_daily_cycle())
        });
        demands
    }

    /// Returns the traffic multiplier at `time`, or 1 if no peak is active.
    pub fn peak_factor_at(&self, time: Time) -> f64 {
        let ended_count = self.peaks.partition_point(|peak| peak.until <= time);
        let active = self.peaks.get(ended_count).filter(|peak| peak.from <= time);
        active.map_or(1.0, |peak| 1.0 + (peak.factor - 1.0) * peak.height(time))
    }

    /// Returns the largest traffic multiplier across all peaks, or 1 if there are none.
    pub fn max_peak_factor(&self) -> f64 {
        let factors = self.peaks.iter().map(|peak| peak.factor);
        factors.fold(1.0, f64::max)
    }

    /// Returns the peak with the largest multiplier, if any.
    pub fn highest_peak(&self) -> Option<&Peak> {
        self.peaks
            .iter()
            .max_by(|left, right| left.factor.total_cmp(&right.factor))
    }

    /// Returns the operations per second that `stream` contributes while `peak` is at full height.
    pub fn rate_at_peak(&self, stream: &TrafficStream, peak: &Peak) -> f64 {
        match &stream.peak {
            Some(name) if *name == peak.name => {
                stream.per_second / peak.mean_height(self.plan.duration)
            }
            Some(_) => 0.0,
            None => stream.per_second,
        }
    }
}
