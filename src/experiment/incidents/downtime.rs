//! Measures downtime: how long an incident causes more than 5% of requests to fail or stall.
//!
//! Sparse traffic can miss an outage in any one trial. Scheduled incidents occur at the same time
//! in every trial, so pooling enough trials resolves a 30-second outage even at one write per
//! minute. Change-point detection splits the pooled series into *runs*: time spans with a constant
//! error rate. For each run above the 5% limit, downtime is estimated from the time between its
//! first and last errors.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use itertools::Itertools;

use edgelag_base::{Duration, LocationIx, NamespaceIx, Time};
use edgelag_model::case::{Case, ClientGroup, Episode, Namespace, TimeGrid};
use edgelag_model::faults::{FaultEffect, LinkEnds};
use edgelag_model::replication::ReplicaOpKind;
use edgelag_model::workload::OpKind;
use edgelag_plan::offered_load::replicas_on_route;
use edgelag_sim::counters::{Disruption, Merge, RequestSeries, STALL_TIME, StationCounters};
use edgelag_stats::{
    Baseline, Counts, InterimAnalyses, IntervalEstimate, UNSEEN_EVENTS, constant_runs,
    estimate_by_jackknife,
};

use super::MAX_BATCHES;
use super::phases::Phases;
use super::recovery::is_isolated;
use crate::trials::{CaseTrials, fraction_by_trial, per_trial};

/// Service is down while the fraction of failed or stalled requests exceeds its baseline by more
/// than this margin, or is within this margin of 100%.
const MAX_DISRUPTED_FRACTION: f64 = 0.05;

/// The log-likelihood ratio needed to confidently classify a time span as up or down.
const MIN_EVIDENCE: f64 = 4.0;

/// The downtime that an episode (one incident, or several that overlap) caused for a namespace's
/// reads or writes.
#[derive(Clone, Debug)]
pub struct Outage {
    pub namespace: NamespaceIx,
    /// [`OpKind::Read`], or [`OpKind::Write`] for all kinds of writes.
    pub op: OpKind,
    /// The names of the incidents in the episode.
    pub incidents: Vec<String>,
    /// The downtime at the worst location.
    pub worst: Downtime,
    /// The downtime at each location that sent `op` requests.
    pub locations: Vec<(LocationIx, Downtime)>,
    /// The downtime with requests pooled across all locations.
    pub combined: Downtime,
    /// Whether a permanent fault's errors remain after every failover and restart.
    pub is_permanent: bool,
    /// The fraction of the keys that were down, from 0 to 1. The downtimes are those of the cohort of
    /// keys that was down the longest.
    pub key_fraction: f64,
    /// The start time of the earliest incident.
    pub(crate) start: Time,
    /// The index of the last episode that this outage spans.
    pub(crate) last_episode: usize,
}

/// The downtime at one location, or at all of them combined.
#[derive(Clone, Copy, Debug)]
pub struct Downtime {
    /// The estimated duration. Right-censored (a lower bound) if service was still down when the
    /// trial ended.
    pub seconds: IntervalEstimate,
    /// The number of requests started during the downtime, summed over all trials.
    pub requests: f64,
    /// The number of requests that failed during the downtime.
    pub failed: u64,
    /// The number of requests that stalled but eventually succeeded.
    pub stalled: u64,
    /// The end of the last disruption, or [`Time::MIN`] if there was none.
    pub(crate) until: Time,
}

impl Downtime {
    /// Estimates how many of the `requests` were held up by the outage.
    ///
    /// A request that starts less than [`STALL_TIME`] before the outage ends doesn't wait long enough
    /// to count as stalled, so a 2.5 s election stalls only 60% of the writes that it holds up.
    pub fn affected_requests(&self) -> f64 {
        let visible_fraction = 1.0 - STALL_TIME.as_secs_f64() / self.seconds.value;
        let stalled = self.stalled as f64 / visible_fraction.max(f64::EPSILON);
        (self.failed as f64 + stalled).min(self.requests)
    }

    /// Returns the confidence interval in seconds, or a zero-width interval at the point estimate
    /// if there is none.
    pub fn range(&self) -> (f64, f64) {
        self.seconds
            .interval
            .unwrap_or((self.seconds.value, self.seconds.value))
    }
}

/// Returns one outage per episode, or an empty list if the namespace had no `op` requests. An
/// outage that spans several episodes is repeated for each.
pub(crate) fn outages(
    trials: &CaseTrials,
    phases: &Phases,
    namespace: NamespaceIx,
    op: OpKind,
) -> Vec<Outage> {
    let locations = trials.case.locations.len();
    let counters = trials.namespace_counters(namespace.index());
    let health = counters
        .iter()
        .filter_map(|counters| counters.health.as_deref());
    let series: Vec<&[RequestSeries]> = health
        .map(|health| {
            if op == OpKind::Read {
                &health.reads[..]
            } else {
                &health.writes[..]
            }
        })
        .collect();
    if series
        .iter()
        .copied()
        .flatten()
        .all(|series| series.started.is_empty())
    {
        return Vec::new();
    }

    let measure =
        |series: &[&[RequestSeries]]| measure_outages(trials, phases, namespace, op, series);
    let fractions = trials.case.namespaces[namespace].groups.cohort_fractions();
    if fractions.len() == 1 {
        return measure(&series);
    }

    let mut cohorts = Vec::new();
    for (cohort, &fraction) in fractions
        .iter()
        .enumerate()
        .filter(|(_, fraction)| **fraction > 0.0)
    {
        let positions = cohort * locations..(cohort + 1) * locations;
        let mut outages = measure(&per_trial(&series, |series| &series[positions.clone()]));
        for outage in &mut outages {
            outage.key_fraction = fraction;
        }
        cohorts.push(outages);
    }

    let pooled = per_trial(&series, |series| pool_cohorts(series, locations));
    let all_keys = measure(&pooled.iter().map(Vec::as_slice).collect_vec());
    let worst = |(episode, all_keys)| {
        worst_cohort(
            all_keys,
            &cohorts
                .iter()
                .map(|outages| &outages[episode])
                .collect_vec(),
        )
    };
    all_keys.into_iter().enumerate().map(worst).collect()
}

/// Adds up the cohorts in one trial's `series`. The result is indexed by location.
fn pool_cohorts(series: &[RequestSeries], locations: usize) -> Vec<RequestSeries> {
    let mut pooled = vec![RequestSeries::default(); locations];
    for cohort in series.chunks(locations) {
        for (sum, series) in pooled.iter_mut().zip(cohort) {
            sum.merge(series);
        }
    }
    pooled
}

/// Returns the outage of the cohort that was down the longest, or that of `all_keys` if every cohort
/// or none was down, and the pooled requests show as much.
///
/// Losing one of 50 primaries fails only 2% of the requests, but those keys are down all the same.
fn worst_cohort(all_keys: Outage, cohorts: &[&Outage]) -> Outage {
    let lower_bound = |outage: &Outage| outage.worst.range().0;
    let down = cohorts
        .iter()
        .filter(|outage| outage.worst.seconds.value > 0.0)
        .collect_vec();
    let longest = down.iter().max_by(|a, b| {
        let by_value = a.worst.seconds.value.total_cmp(&b.worst.seconds.value);
        lower_bound(a).total_cmp(&lower_bound(b)).then(by_value)
    });

    let mut outage = match longest {
        Some(&&longest)
            if down.len() < cohorts.len()
                || lower_bound(longest) > all_keys.worst.seconds.value =>
        {
            Outage {
                key_fraction: down.iter().map(|outage| outage.key_fraction).sum(),
                ..longest.clone()
            }
        }
        _ => all_keys,
    };
    if let Some((_, high)) = &mut outage.worst.seconds.interval {
        *high = cohorts
            .iter()
            .map(|cohort| cohort.worst.range().1)
            .fold(*high, f64::max);
    }
    outage
}

/// Returns one outage per episode for the requests in `series`, which is indexed by trial and then by
/// location.
fn measure_outages(
    trials: &CaseTrials,
    phases: &Phases,
    namespace: NamespaceIx,
    op: OpKind,
    series: &[&[RequestSeries]],
) -> Vec<Outage> {
    let case = trials.case;
    let by_location = series_by_location(case, namespace, op, series);

    let pool = |positions: Vec<usize>| {
        let mut pooled = vec![RequestSeries::default(); trials.trials.len()];
        for position in positions {
            for (sum, series) in pooled.iter_mut().zip(&by_location[position].1) {
                sum.merge(series);
            }
        }
        pooled
    };
    let combined = pool((0..by_location.len()).collect());
    let combined = Vec::from_iter(&combined);

    let targets = Targets::new(trials, namespace);
    let clients = by_location.iter().map(|&(at, _)| at);
    let dependents: Vec<_> = dependent_groups(&case.namespaces[namespace], op, clients, &targets)
        .into_iter()
        .filter(|group| group.len() < by_location.len())
        .map(pool)
        .collect();

    let episodes = phases.grid.episodes();
    let measure = |first: usize, last: usize| {
        let mut episode = episodes[first].clone();
        for later in &episodes[first + 1..=last] {
            episode.absorb(later);
        }

        let drops_responses = drops_responses(case, namespace, &episode);
        let timer = OutageTimer {
            grid: &phases.grid,
            episode: &episode,
            baseline: &phases.aftermaths[first].baseline,
            settled_at: episode.active.end + phases.aftermaths[last].error_time,
            has_closed_loop: case.clients(namespace).any(ClientGroup::has_closed_loop),
            is_isolated: is_isolated(case, namespace),
            drops_responses,
            analyses: trials.analyses,
            election_timeout: election_timeout(&case.namespaces[namespace])
                .filter(|_| drops_responses),
        };
        let locations: Vec<_> = by_location
            .iter()
            .filter(|(_, series)| !is_silent(series))
            .map(|(at, series)| (*at, timer.estimate(series)))
            .collect();
        let combined = timer.estimate(&combined);
        let recovery = &phases.aftermaths[last].recoveries[namespace];
        let dependents = dependents
            .iter()
            .map(|series| timer.estimate(&Vec::from_iter(series)));
        Outage {
            namespace,
            op,
            incidents: episode.names().cloned().collect(),
            worst: worst_downtime(combined, &locations, dependents),
            locations,
            combined,
            is_permanent: recovery.is_impossible() && recovery.errors_end.is_none(),
            key_fraction: 1.0,
            start: episode.active.start,
            last_episode: last,
        }
    };

    let mut outages: Vec<Outage> = Vec::new();
    for (last, episode) in episodes.iter().enumerate() {
        let mut outage = measure(last, last);
        let recovery = &phases.aftermaths[last].recoveries[namespace];
        let continues = outage.worst.seconds.is_lower_bound()
            || (recovery.errors_end.is_none() && !recovery.has_permanent_errors(episode));
        if continues && last + 1 < episodes.len() {
            continue;
        }

        let first = outages.len();
        if first < last {
            outage = measure(first, last);
        }
        outages.resize(last + 1, outage);
    }
    outages
}

fn drops_responses(case: &Case, namespace: NamespaceIx, episode: &Episode) -> bool {
    case.faults_affecting(namespace).any(|(_, fault)| {
        fault.effect.can_drop_responses() && episode.names().any(|name| *name == fault.name)
    })
}

fn election_timeout(namespace: &Namespace) -> Option<f64> {
    let election = namespace.policy.election()?;
    (!election.is_promotion()).then(|| election.timeout.as_secs_f64())
}

/// Returns the per-trial request series for each location that sends `op` requests, even if they are
/// too rare for any trial to have simulated one.
fn series_by_location<'a>(
    case: &Case,
    namespace: NamespaceIx,
    op: OpKind,
    trials: &[&'a [RequestSeries]],
) -> Vec<(LocationIx, Vec<&'a RequestSeries>)> {
    let mut by_location = Vec::new();
    for at in (0..case.locations.len()).map(LocationIx::from_position) {
        let series: Vec<_> = trials.iter().map(|series| &series[at]).collect();
        if !is_silent(&series) || sends_requests(case, namespace, op, at) {
            by_location.push((at, series));
        }
    }
    by_location
}

fn is_silent(trials: &[&RequestSeries]) -> bool {
    trials.iter().all(|series| series.started.is_empty())
}

fn sends_requests(case: &Case, namespace: NamespaceIx, op: OpKind, at: LocationIx) -> bool {
    let streams = case.clients(namespace).flat_map(|clients| &clients.streams);
    streams
        .filter(|stream| stream.location == at)
        .any(|stream| {
            let rate = if op == OpKind::Read {
                stream.per_second * stream.mix.fraction(OpKind::Read)
            } else {
                stream.writes_per_second()
            };
            rate > 0.0
        })
}

/// The locations and links that a case's scheduled incidents hit, directly or with a backlog.
struct Targets<'a> {
    locations: BTreeSet<LocationIx>,
    links: Vec<&'a LinkEnds>,
}

impl<'a> Targets<'a> {
    fn new(trials: &CaseTrials<'a>, namespace: NamespaceIx) -> Targets<'a> {
        let case = trials.case;
        let mut incidents = case.timed_incidents();

        let mut links = Vec::new();
        for (_, fault) in case.faults_affecting(namespace) {
            if let FaultEffect::Link { ends, .. } = &fault.effect
                && let Some(position) = incidents
                    .iter()
                    .position(|incident| incident.name == fault.name)
            {
                incidents.swap_remove(position);
                links.push(ends);
            }
        }

        let locations = incidents
            .into_iter()
            .flat_map(|incident| incident.locations);
        Targets {
            locations: locations
                .chain(congested_locations(trials, namespace))
                .collect(),
            links,
        }
    }

    /// Returns true if a fault can disturb a request from `a` to `b`, or its response.
    fn separates(&self, a: LocationIx, b: LocationIx) -> bool {
        self.links
            .iter()
            .any(|ends| ends.affects(a, b) || ends.affects(b, a))
    }
}

/// Returns the locations where a queue was full, or long enough to stall or time out a request.
fn congested_locations(trials: &CaseTrials, index: NamespaceIx) -> Vec<LocationIx> {
    let case = trials.case;
    let timeouts = case.clients(index).map(|clients| clients.timeout);
    let patience = timeouts
        .chain([case.namespaces[index].timeout])
        .flatten()
        .fold(STALL_TIME, Duration::min);

    // A request also needs time for the network and its own service.
    let is_congested = |counters: &&StationCounters| {
        counters.refused > 0 || counters.waits.max() > Some(patience.half().as_nanos())
    };
    case.limited_stations()
        .filter(|&(station, _)| case.stations[station].serves(index))
        .filter(|&(station, _)| trials.station_counters(station).iter().any(is_congested))
        .map(|(station, _)| case.stations[station].at)
        .collect()
}

/// How an incident can reach the requests from a location.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Exposure {
    /// It hits this location, which sends or handles the requests, or its links to the replicas.
    Location(LocationIx),
    /// It hits the link between the requests' location and this host.
    LinkTo(LocationIx),
}

/// Groups the positions in `clients` by how an incident can reach their `op` requests.
///
/// Only a group's own requests are evidence about it. If Sydney reads from a failed replica in
/// Singapore, a million successful reads in Virginia don't rule out an outage.
fn dependent_groups(
    namespace: &Namespace,
    op: OpKind,
    clients: impl Iterator<Item = LocationIx>,
    targets: &Targets,
) -> BTreeSet<Vec<usize>> {
    let is_hit = |host: LocationIx| {
        let mut replicas = namespace.placement.at.iter();
        targets.locations.contains(&host) || replicas.any(|&at| targets.separates(host, at))
    };

    let mut groups: BTreeMap<Exposure, Vec<usize>> = BTreeMap::new();
    let mut singles = BTreeSet::new();
    for (position, client) in clients.enumerate() {
        if targets.locations.contains(&client) {
            singles.insert(vec![position]);
        }
        for host in hosts_on_path(namespace, op, client) {
            let mut add = |exposure| groups.entry(exposure).or_default().push(position);
            if targets.separates(client, host) {
                add(Exposure::LinkTo(host));
            } else if is_hit(host) {
                add(Exposure::Location(host));
            }
        }
    }
    groups.into_values().chain(singles).collect()
}

/// Returns the upper cache, coordinators, and queried replicas that normally handle `op` requests
/// from `client`.
fn hosts_on_path(namespace: &Namespace, op: OpKind, client: LocationIx) -> BTreeSet<LocationIx> {
    let Namespace {
        policy, placement, ..
    } = namespace;
    if op != OpKind::Read {
        let routes = policy.possible_routes(ReplicaOpKind::Write, client, placement);
        return routes
            .iter()
            .map(|possible| possible.route.coordinator())
            .collect();
    }

    let upper = namespace
        .upper
        .as_ref()
        .map(|upper| upper.location_for(client));
    let mut hosts = BTreeSet::from_iter(upper);
    for possible in policy.possible_routes(ReplicaOpKind::Read, upper.unwrap_or(client), placement)
    {
        hosts.insert(possible.route.coordinator());
        hosts.extend(
            replicas_on_route(namespace, possible.route)
                .iter()
                .map(|replica| replica.at),
        );
    }
    hosts
}

/// Estimates the downtime at the worst location.
///
/// Ranks locations by lower confidence bound, because the highest point estimate is usually noise
/// from a low-traffic location. The result's upper bound covers every location's point estimate,
/// and the upper bound for each group of `dependents` (see [`dependent_groups`]).
fn worst_downtime(
    combined: Downtime,
    locations: &[(LocationIx, Downtime)],
    dependents: impl Iterator<Item = Downtime>,
) -> Downtime {
    // Pooling locations helps with sparse traffic, but overstates downtime when they fail one after
    // another.
    let longest = locations
        .iter()
        .map(|&(_, local)| local)
        .max_by(|a, b| a.range().1.total_cmp(&b.range().1));
    let mut worst = longest
        .filter(|local| local.range().1 < combined.seconds.value)
        .unwrap_or(combined);

    let mut ceiling = dependents
        .map(|group| group.range().1)
        .fold(worst.range().1, f64::max);
    for (_, local) in locations {
        if local.range().0 > worst.range().0 {
            worst = *local;
        }

        ceiling = ceiling.max(local.seconds.value);
    }

    if let Some((_, high)) = &mut worst.seconds.interval {
        *high = high.max(ceiling);
    }
    worst
}

/// Measures downtime during one episode, including the *calm period*: the time after the episode's
/// incidents end.
struct OutageTimer<'a> {
    grid: &'a TimeGrid,
    episode: &'a Episode,
    baseline: &'a [usize],
    /// When errors and backlogs are back to normal everywhere.
    settled_at: Time,
    has_closed_loop: bool,

    /// Whether the incidents can't reach the namespace, so that no outage can go unnoticed.
    is_isolated: bool,
    /// Whether a fault can leave the requests that are in flight without a response.
    drops_responses: bool,
    analyses: InterimAnalyses,
    /// The election timeout in seconds, if these incidents can trigger an election. An election
    /// takes a random time between one and two timeouts.
    election_timeout: Option<f64>,
}

/// The downtime measured from one pooled request series.
#[derive(Default)]
struct TimedOutage {
    seconds: f64,
    /// Bounds on `seconds`, given the request count and spacing.
    min_seconds: f64,
    max_seconds: f64,
    /// The downtime that the fraction of disrupted requests proves, however much the trials differ.
    proven_seconds: f64,
    /// The number of requests started during the downtime.
    requests: f64,
    disruption: Option<Disruption>,
    /// Whether service is still down at the end of the calm period.
    is_ongoing: bool,
    /// The time that a worst-case election could add to `seconds`, if the outage includes an
    /// election.
    election_margin: Option<f64>,
}

impl OutageTimer<'_> {
    fn estimate(&self, trials: &[&RequestSeries]) -> Downtime {
        /// If most requests stall even before the incident, stalls shorter than this multiple of
        /// the baseline mean don't count as downtime.
        const MIN_SLOWDOWN: f64 = 3.0;

        let baseline_stall = self.baseline_stall_seconds(trials);
        if baseline_stall.is_none() && !self.has_closed_loop {
            return self.estimate_disruptions(trials);
        }

        let mut adjusted: Vec<RequestSeries> = trials.iter().copied().cloned().collect();
        for series in &mut adjusted {
            series.disruptions.retain(|_, disruption| {
                if baseline_stall
                    .is_some_and(|baseline| disruption.stall_seconds() < MIN_SLOWDOWN * baseline)
                {
                    disruption.stalled = 0;
                }
                // Correct for coordinated omission: a blocked closed-loop client stops sending the
                // requests that would reveal the outage.
                if self.has_closed_loop {
                    disruption.until = disruption.ended;
                }
                disruption.requests() > 0
            });
        }
        self.estimate_disruptions(&Vec::from_iter(&adjusted))
    }

    /// Returns the mean stall duration before the incident if most requests were already stalling,
    /// or `None` otherwise.
    fn baseline_stall_seconds(&self, trials: &[&RequestSeries]) -> Option<f64> {
        let (mut started, mut stalled, mut seconds) = (0, 0, 0.0);
        for series in trials {
            for &bin in self.baseline {
                started += series.started.get(bin).unwrap_or(&0);
                if let Some(disruption) = series.disruptions.get(&bin) {
                    stalled += disruption.stalled;
                    seconds += disruption.stalled as f64 * disruption.stall_seconds();
                }
            }
        }
        (stalled > started / 2).then(|| seconds / stalled as f64)
    }

    fn estimate_disruptions(&self, trials: &[&RequestSeries]) -> Downtime {
        let outage = self.measure_outage(trials);
        let mut replicates = vec![0.0; trials.len().min(MAX_BATCHES)];
        if outage.seconds > 0.0 && outage.election_margin.is_none() {
            for (omitted, replicate) in replicates.iter_mut().enumerate() {
                let kept = (0..trials.len()).filter(|trial| trial % MAX_BATCHES != omitted);
                *replicate = self
                    .measure_outage(&kept.map(|trial| trials[trial]).collect::<Vec<_>>())
                    .seconds;
            }

            // `min_seconds` says whether there was an outage at all. The jackknife is for its length.
            if outage.min_seconds > 0.0
                && replicates.iter().filter(|&&seconds| seconds > 0.0).count() > 1
            {
                replicates.retain(|&seconds| seconds > 0.0);
            }
        }

        // If the errors stop when the incident does, don't let the margin of error push the
        // downtime's upper bound past the incident's duration plus `STALL_TIME`.
        let until = outage
            .disruption
            .map_or(Time::MIN, |disruption| disruption.until);
        let latest_end = self.episode.active.end + STALL_TIME;
        let ceiling = if until <= latest_end {
            latest_end.since(self.episode.active.start).as_secs_f64()
        } else {
            f64::INFINITY
        };

        let worst_election = outage.seconds + outage.election_margin.unwrap_or(0.0);
        let mut seconds = estimate_by_jackknife(
            outage.seconds,
            &replicates,
            outage.min_seconds..=outage.max_seconds.max(worst_election),
            trials.len(),
            self.analyses,
        );
        if let Some((low, high)) = &mut seconds.interval {
            *low = low.max(outage.proven_seconds);
            *high = high.min(ceiling.max(outage.max_seconds));
        }
        if outage.is_ongoing {
            seconds = seconds.into_lower_bound();
        }

        Downtime {
            seconds,
            requests: outage.requests,
            failed: outage.disruption.map_or(0, |disruption| disruption.failed),
            stalled: outage.disruption.map_or(0, |disruption| disruption.stalled),
            until,
        }
    }

    fn measure_outage(&self, trials: &[&RequestSeries]) -> TimedOutage {
        let Range {
            start: limit,
            end: highest_limit,
        } = self.limit(trials);

        let Episode {
            active, calm_until, ..
        } = self.episode;
        let mut runs = self.runs(trials, active.clone());
        runs.extend(self.runs(trials, active.end..*calm_until));

        let is_down = |run: &Run| run.counts.rate() > highest_limit;
        let mut outage = TimedOutage::default();
        for adjacent in runs.chunk_by(|a, b| is_down(a) && is_down(b)) {
            let run = Run {
                times: adjacent[0].times.start..adjacent[adjacent.len() - 1].times.end,
                counts: adjacent.iter().map(|run| run.counts).sum(),
            };
            let is_down = is_down(&run);
            let is_certain = if is_down {
                run.counts.evidence_against(highest_limit) >= MIN_EVIDENCE
            } else {
                is_shown_up(run.counts, limit)
            };

            // Faults clear when the trial ends, so the final requests don't have time to stall.
            let last_bin = self.grid.bin_at(calm_until.earlier_by(STALL_TIME));
            let reaches_end = run.times.end >= self.grid.bin_times(last_bin).start;
            outage.is_ongoing |= is_down && is_certain && reaches_end;
            if is_down {
                self.add_down_run(&mut outage, trials, &run, is_certain);
            } else {
                outage.max_seconds += self.max_undetected_seconds(&run, limit, is_certain);
                outage.max_seconds += self.possible_burst_seconds(trials, &run, limit);
            }
        }
        if outage.seconds == 0.0 && self.may_hide_onset(trials, limit) {
            outage.max_seconds += STALL_TIME.as_secs_f64();
        }
        outage
    }

    /// Returns the disrupted fraction above which service is down, from its estimate to the highest
    /// that the baseline's noise allows.
    fn limit(&self, trials: &[&RequestSeries]) -> Range<f64> {
        const STANDARD_ERRORS: f64 = 3.0;

        let in_baseline = |series: &&RequestSeries| -> Counts {
            let counts = RequestSeries::pooled_counts(&[series], self.baseline);
            counts.into_iter().sum()
        };
        let counts: Vec<Counts> = trials.iter().map(in_baseline).collect();
        let normal = Baseline::new(&counts, 0.0);

        let above = |rate: f64| (rate + MAX_DISRUPTED_FRACTION).min(1.0 - MAX_DISRUPTED_FRACTION);
        above(normal.rate())..above(normal.rate() + STANDARD_ERRORS * normal.rate_error())
    }

    /// Returns true if too few requests were in flight as a fault struck to show that they survived.
    /// However brief, such a burst is down for as long as its requests take to stall.
    fn may_hide_onset(&self, trials: &[&RequestSeries], limit: f64) -> bool {
        let onset = [self.grid.bin_at(self.episode.active.start)];
        let counts = RequestSeries::pooled_counts(trials, &onset)[0];
        self.drops_responses && !self.is_isolated && !is_shown_up(counts, limit)
    }

    fn runs(&self, trials: &[&RequestSeries], times: Range<Time>) -> Vec<Run> {
        let bins: Vec<usize> = self.grid.bins_in(times).collect();
        let counts = RequestSeries::pooled_counts(trials, &bins);
        constant_runs(&counts)
            .into_iter()
            .map(|run| Run {
                times: self.grid.bin_times(bins[run.start]).start
                    ..self.grid.bin_times(bins[run.end - 1]).end,
                counts: counts[run].iter().copied().sum(),
            })
            .collect()
    }

    /// Returns an upper bound on undetected downtime in a time span that looks healthy.
    fn max_undetected_seconds(&self, run: &Run, limit: f64, is_certain: bool) -> f64 {
        let is_error_free = run.counts.events == 0.0;
        if self.is_isolated && is_error_free {
            return 0.0;
        }

        let fraction = if is_certain {
            (UNSEEN_EVENTS / (limit * run.counts.exposure)).min(1.0)
        } else {
            1.0
        };
        let seconds = fraction * run.seconds();

        // Once an incident and its backlog are over, an error-free span gives no reason to suspect
        // an outage.
        let is_calm = run.times.start >= self.episode.active.end
            && !self.episode.is_step_change
            && !self.episode.is_nested();
        if is_calm && is_error_free {
            return seconds.min(self.settled_at.since(run.times.start).as_secs_f64());
        }
        seconds
    }

    /// Returns the downtime that the errors in a healthy-looking run would cause as a burst, or 0 if
    /// they are too spread out to exceed `limit`.
    ///
    /// A few simulated errors don't make a change point, however many real ones they stand for. Even
    /// a 50 ms burst is down for as long as its requests take to time out.
    fn possible_burst_seconds(&self, trials: &[&RequestSeries], run: &Run, limit: f64) -> f64 {
        let bins = self.grid.bins_in(run.times.clone());
        let disrupted = trials
            .iter()
            .flat_map(|series| series.disruptions.range(bins.clone()))
            .map(|(&bin, _)| bin);
        let Some((first, last)) = disrupted.clone().min().zip(disrupted.max()) else {
            return 0.0;
        };

        let burst: Vec<usize> = (first..=last).collect();
        let counts: Counts = RequestSeries::pooled_counts(trials, &burst)
            .into_iter()
            .sum();
        if counts.rate() <= limit {
            return 0.0;
        }

        trials
            .iter()
            .filter_map(|series| series.disruption_in(bins.clone()))
            .reduce(Disruption::combine)
            .map_or(0.0, |disruption| disruption.seconds())
    }

    /// Returns the time bins that an outage covers in a single trial.
    ///
    /// `run` is computed from pooled trials and ends once service is back in about 95% of trials.
    /// To avoid cutting off the slowest elections, this function extends the range by up to one
    /// election timeout.
    fn outage_bins(&self, series: &RequestSeries, run: &Run) -> Range<usize> {
        let mut bins = self.grid.bins_in(run.times.clone());
        let Some(timeout) = self.election_timeout else {
            return bins;
        };

        let latest =
            (run.times.end + Duration::from_secs_f64(timeout)).min(self.episode.calm_until);
        // With sparse traffic, an empty bin doesn't mean that the outage is over.
        let may_be_down = |bin: usize| {
            let disrupted = series.disruptions.get(&bin).map_or(0, Disruption::requests);
            let started = series.started.get(bin).copied().unwrap_or(0);
            started == 0 || disrupted > started / 2
        };
        while self.grid.bin_times(bins.end - 1).end < latest && may_be_down(bins.end - 1) {
            bins.end += 1;
        }
        bins
    }

    /// Returns a lower confidence bound on the fraction of `run` in which a trial's service is down.
    ///
    /// Requests sample the time at random, so they bound it even if they are too few to show when an
    /// outage starts and ends.
    fn min_time_down(&self, trials: &[&RequestSeries], run: &Run) -> f64 {
        let bins = self.grid.bins_in(run.times.clone());
        let counts = trials.iter().map(|series| {
            let started = series.started_in(bins.clone());
            let disruption = series.disruption_in(bins.clone());
            let disrupted = disruption.as_ref().map_or(0, Disruption::requests);
            (disrupted.min(started), started)
        });

        let fraction = fraction_by_trial(counts);
        let disrupted = fraction.and_then(|fraction| {
            fraction
                .with_interim_interval(self.analyses)
                .estimate
                .interval
        });
        disrupted.map_or(0.0, |(low, _)| (low - self.limit(trials).end).max(0.0))
    }

    fn add_down_run(
        &self,
        outage: &mut TimedOutage,
        trials: &[&RequestSeries],
        run: &Run,
        is_certain: bool,
    ) {
        /// The minimum simulated error count for measuring an outage's duration in one trial.
        const MIN_ERRORS_PER_TRIAL: f64 = 10.0;

        let by_trial: Vec<Disruption> = trials
            .iter()
            .filter_map(|series| series.disruption_in(self.outage_bins(series, run)))
            .collect();
        let Some(pooled) = by_trial.iter().copied().reduce(Disruption::combine) else {
            return;
        };

        // On average, an outage starts one interarrival gap before its first error and ends one gap
        // after its last.
        let gap = run.seconds() / (run.counts.events + 1.0);
        let envelope = (pooled.seconds() + 2.0 * gap).min(run.seconds().max(pooled.seconds()));

        // `envelope` spans the errors from all trials, so it tracks the longest outage. Election
        // time is bounded, so the envelope converges to the worst-case election. The time to drain
        // a backlog is unbounded, so use the mean outage instead if each trial has enough errors.
        let errors_per_trial = run.counts.events / by_trial.len() as f64;
        let mut seconds = envelope;
        if let Some(timeout) = self.election_timeout.filter(|&timeout| envelope >= timeout) {
            let mut shortest = envelope;
            if errors_per_trial >= MIN_ERRORS_PER_TRIAL {
                shortest = by_trial
                    .iter()
                    .map(Disruption::seconds)
                    .fold(envelope, f64::min);
                shortest += UNSEEN_EVENTS * envelope / errors_per_trial;
            }
            *outage.election_margin.get_or_insert(0.0) += (shortest + timeout - envelope).max(0.0);
        } else if errors_per_trial >= MIN_ERRORS_PER_TRIAL {
            let observed =
                by_trial.iter().map(Disruption::seconds).sum::<f64>() / trials.len() as f64;
            seconds = envelope.min(observed * errors_per_trial / (errors_per_trial - 2.0));
        }

        outage.seconds += seconds;
        if is_certain {
            let observed = seconds.min(pooled.seconds());
            outage.min_seconds += observed;
            outage.proven_seconds += observed * self.min_time_down(trials, run);
        }
        outage.max_seconds += seconds + UNSEEN_EVENTS * gap;
        let bins = self.grid.bins_in(run.times.clone());
        let started: u64 = trials
            .iter()
            .map(|series| series.started_in(bins.clone()))
            .sum();
        outage.requests += (started as f64 * (seconds / run.seconds().max(envelope)))
            .max(pooled.requests() as f64);
        outage.disruption = Some(
            outage
                .disruption
                .map_or(pooled, |earlier| earlier.combine(pooled)),
        );
    }
}

fn is_shown_up(counts: Counts, limit: f64) -> bool {
    counts.rate() < limit && counts.evidence_against(limit) >= MIN_EVIDENCE
}

/// A span of consecutive bins, with its disrupted and total request counts.
struct Run {
    times: Range<Time>,
    counts: Counts,
}

impl Run {
    fn seconds(&self) -> f64 {
        self.times.end.since(self.times.start).as_secs_f64()
    }
}
