//! Builds a [`SamplingPlan`] for a case that is too large to simulate in full, by choosing which
//! time windows and keys fit the budget.
//!
//! Any plan is unbiased, so the goal is to minimize variance. Longer windows help more than extra
//! keys, because the margins around each window are pure overhead and a few hot keys cause most of
//! the variance. The planner therefore picks the longest windows that the coarsest key sample can
//! cover with half the budget, then spends the rest on more keys.

mod access_rates;
mod capacities;
mod margin;
mod periods;
pub(crate) mod queues;
mod strata;
mod weights;

use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{Case, ClientGroup, IncidentKind, SamplingPlan};
use edgelag_model::hedge_delay::HedgeAfter;

use access_rates::{ItemTraffic, NamespaceGroup};
use capacities::CacheCapacities;
use periods::{Calendar, Schedule};
use strata::Allocation;

use crate::eligibility::{may_split_rare_writes, may_thin_reads};
use crate::sampling::queues::QueueForecast;
use crate::steady_state::cache_settling_time;
use crate::tuning::{FEW_WRITES, MIN_SPEEDUP, OPERATIONS_PER_HEDGER, SAMPLED_OPERATIONS};
use crate::writes::effective_write_rate;

/// Plans a sample that costs about `operations` per trial, or more if the smallest valid sample
/// requires it. Returns `None` if the whole case fits the budget or sampling would save less than
/// half the work.
///
/// The case must have no sampling obstacle (see `sampling_obstacle`).
pub(crate) fn plan(case: &Case, operations: f64) -> Option<SamplingPlan> {
    let operations = operations.max(work_for_hedges(case));
    if case.operations() <= operations {
        return None;
    }

    let has_busy_queues = QueueForecast::new(case) == QueueForecast::Busy;
    let planner = Planner {
        case,
        has_busy_queues,
        operations,
        traffic: ItemTraffic::new(case),
        capacities: CacheCapacities::new(case),
        calendar: Calendar::new(case, has_busy_queues),
    };

    let mut base_plan = planner.build_plan(planner.longest_affordable_windows())?;
    if has_few_writes(case, &base_plan)
        && may_split_rare_writes(case)
        && let Some(paired_plan) = planner
            .pairs_for_rare_writes()
            .and_then(|schedule| planner.build_plan(schedule))
        && !congests_logs(case, &paired_plan)
        && !repeats_writes(case, &paired_plan)
    {
        return Some(paired_plan);
    }

    oversample_rare_flows(case, &mut base_plan);
    planner.cover_cold_start(&mut base_plan);
    Some(base_plan)
}

/// Assigns dedicated keys to flows that the sample would rarely see, and adds their cost to the
/// plan.
fn oversample_rare_flows(case: &Case, sample: &mut SamplingPlan) {
    /// Flows with fewer expected samples per trial than this count as rare. With this many, ten
    /// trials estimate a failure rate to within about three percentage points.
    const TARGET_FLOWS: f64 = 100.0;
    /// The most periodic flows that one key may expect per trial.
    const MAX_PERIODIC_FLOWS: f64 = 0.5;

    let base_operations = sample.operations;
    for (index, flow) in case.indexed_flows() {
        let clients = &case.client_groups[flow.steps[0].client_group];
        let items = &sample.items[sample.namespaces[clients.namespace].strata_index];
        let sampled_items = items.drawn_count() as f64;

        let rate = clients.operations_per_second();
        let sampled_fraction = sampled_items / f64::from(items.count);
        let is_rare = rate * sample.measured_span().as_secs_f64() * sampled_fraction < TARGET_FLOWS;

        // Oversampling replaces a key's regular arrivals, so it can't apply to thinned reads, which
        // are generated separately.
        let is_thinned = rate >= sample.namespaces[clients.namespace].thinned_read_rate
            && may_thin_reads(case, clients);
        // A periodic stream is predrawn as at most one flow per key and window.
        let seconds = case.plan.duration.as_secs_f64();
        let hottest_key = case.hottest_key_fraction(clients.namespace, flow.steps[0].kind);
        let is_sparse = rate * seconds * hottest_key < MAX_PERIODIC_FLOWS;
        let can_predraw = clients.streams.iter().all(|stream| {
            stream.process.is_poisson() || (stream.process.period().is_some() && is_sparse)
        });
        // All steps must use the same item. A step that drew its own key would count the
        // oversampled flows at full weight.
        let has_one_item = flow.steps.iter().all(|step| step.item_draw == 0);
        if is_rare && can_predraw && has_one_item && !is_thinned && sampled_fraction < 1.0 {
            let flows = rate * seconds;
            sample.operations += base_operations * (flows / sampled_items).min(1.0);
            sample.rare_flows.push(index);
        }
    }
}

/// Returns the cost, in operations, of simulating `seconds` of contiguous time with the coarsest
/// key sample.
pub(crate) fn min_operations(case: &Case, seconds: f64) -> f64 {
    let schedule = Schedule {
        periods: Vec::new(),
        simulated_seconds: seconds,
        gaps: Vec::new(),
        rare_writes: None,
    };
    let allocation = Allocation::new(
        case,
        &ItemTraffic::new(case),
        &CacheCapacities::new(case),
        &schedule,
        SAMPLED_OPERATIONS,
        false,
    );
    allocation.min_work() + unsampled_work(case, seconds)
}

struct Planner<'a> {
    case: &'a Case,
    /// The per-trial operation budget.
    operations: f64,
    traffic: ItemTraffic<'a>,
    capacities: CacheCapacities<'a>,
    calendar: Calendar,
    has_busy_queues: bool,
}

impl Planner<'_> {
    fn allocation(&self, schedule: &Schedule) -> Allocation {
        Allocation::new(
            self.case,
            &self.traffic,
            &self.capacities,
            schedule,
            self.operations,
            self.has_busy_queues,
        )
    }

    /// Returns the operation budget that a schedule must fit when run with the coarsest key sample.
    /// The `smallest` schedule always fits, since shortening windows can't avoid the cost of
    /// thinned reads and transients.
    fn schedule_budget(&self, smallest: &Schedule) -> f64 {
        let min_work = self.allocation(smallest).min_work();
        f64::max(self.operations / 2.0, MIN_SPEEDUP * min_work)
    }

    fn longest_affordable_windows(&self) -> Schedule {
        let shortest = self.calendar.shortest_window();
        let budget = self.schedule_budget(&self.calendar.schedule(shortest));

        let mut window = self.calendar.longest_window();
        if self.has_busy_queues && (self.case.has_incidents() || self.case.has_daily_curve()) {
            let dense = self
                .calendar
                .window_for_dense_sample(self.time_for(self.operations));
            window = window.min(self.outweigh_gaps(dense));
        }
        loop {
            let schedule = self.calendar.schedule(window);
            if window == shortest || self.allocation(&schedule).min_work() <= budget {
                return schedule;
            }
            window = shrink_window(window).max(shortest);
        }
    }

    /// Lengthens `window` until at most half of the work is for the writes between windows. Each
    /// sampled key needs those, so short windows with many keys would measure almost nothing.
    fn outweigh_gaps(&self, mut window: Duration) -> Duration {
        loop {
            let mut schedule = self.calendar.schedule(window);
            let allocation = self.allocation(&schedule);
            let density = allocation.density_for(self.operations);

            schedule.gaps.clear();
            if 2.0 * self.allocation(&schedule).work_at(density) >= allocation.work_at(density) {
                return window;
            }
            window = window * 2;
        }
    }

    /// Returns how long all clients combined take to issue `operations` operations.
    fn time_for(&self, operations: f64) -> Duration {
        let rate: f64 = self
            .case
            .client_groups
            .iter()
            .map(ClientGroup::operations_per_second)
            .sum();
        Duration::from_secs_f64(operations / rate)
    }

    /// Briefly simulates every key after a cold start with busy queues. Does nothing if the case
    /// has bounded caches or faults, because unsampled keys are later dropped and can't compete for
    /// cache space or catch up.
    fn cover_cold_start(&self, sample: &mut SamplingPlan) {
        let case = self.case;
        let is_cold = case
            .timed_incidents()
            .iter()
            .any(|incident| incident.kind == IncidentKind::ColdStart);
        let has_unlimited_caches = case
            .namespace_indices()
            .all(|index| self.capacities.widest_stratum(index) == u32::MAX);
        // Periodic per-key arrivals are generated only for sampled keys, so a trial that has them
        // must be sampled from the start.
        let has_schedule = case
            .client_groups
            .iter()
            .flat_map(|clients| &clients.streams)
            .any(|stream| stream.process.interval_per_key().is_some());
        if is_cold
            && !has_schedule
            && self.has_busy_queues
            && has_unlimited_caches
            && case.faults.is_empty()
        {
            sample.unsampled_until =
                (Time::ZERO + self.time_for(self.operations)).min(sample.periods[0].times.end);
            sample.operations += self.operations;
        }
    }

    /// Picks a schedule of paired periods for oversampling rare writes. Aims for one pair per write
    /// to the most-written item, budget permitting. More pairs would shrink the key sample without
    /// capturing more writes.
    fn pairs_for_rare_writes(&self) -> Option<Schedule> {
        let rates = self
            .traffic
            .groups
            .iter()
            .map(NamespaceGroup::highest_write_rate);
        let writes = rates.fold(0.0, f64::max) * self.case.plan.duration.as_secs_f64();

        let mut schedules = self
            .calendar
            .paired_schedules(self.case.plan.duration)
            .into_iter();
        let mut best = schedules.next()?;
        let budget = self.schedule_budget(&best);
        for schedule in schedules {
            let pairs = (best.periods.len() / 2) as f64;
            if pairs >= writes || self.allocation(&schedule).min_work() > budget {
                break;
            }
            best = schedule;
        }
        Some(best)
    }

    /// Builds the sampling plan for `schedule`, or returns `None` if it would save less than half
    /// the work.
    fn build_plan(&self, schedule: Schedule) -> Option<SamplingPlan> {
        let allocation = self.allocation(&schedule);

        // The coarsest sample barely covers the long tail of cold keys, so always add at least half
        // the budget for that tail.
        let work_with_tail = allocation.min_work() + self.operations / 2.0;
        let density = allocation.density_for(self.operations.max(work_with_tail));
        let work = allocation.work_at(density)
            + unsampled_work(self.case, self.case.simulated_span().as_secs_f64());
        if work > self.case.operations() / 2.0 {
            return None;
        }

        let margin = self.calendar.margin;
        let has_gaps = schedule.periods.iter().any(|period| period.weight > 1);
        let fill_times = self
            .case
            .namespace_indices()
            .map(|index| cache_settling_time(self.case, index));
        let mut sample = SamplingPlan {
            fills_caches: !has_gaps || self.capacities.fill_within(margin),
            items: allocation.strata_at(density),
            namespaces: allocation.into_namespaces(),
            periods: schedule.periods,
            rare_writes: schedule.rare_writes,
            writes_in_flight: margin::writes_in_flight(self.case),
            rare_flows: Vec::new(),
            may_thin_reads: self
                .case
                .client_groups
                .iter()
                .map(|clients| may_thin_reads(self.case, clients))
                .collect(),
            margin,
            cache_fill_time: fill_times.max().unwrap_or_default(),
            unsampled_until: Time::MIN,
            operations: work,
            weights: Vec::new(),
        };
        sample.weights = weights::typical_weights(&self.traffic, &sample);
        Some(sample)
    }
}

/// Returns true if any namespace has too few effective writes per trial for a reliable stale-read
/// estimate.
fn has_few_writes(case: &Case, sample: &SamplingPlan) -> bool {
    let seconds = sample.measured_span().as_secs_f64();
    let mut rates = case
        .namespace_indices()
        .filter_map(|index| effective_write_rate(case, index));
    rates.any(|rate| rate * seconds < FEW_WRITES)
}

/// Returns true if a periodic writer's interval is less than twice the padded sampling window. Such
/// a writer risks writing twice in one window, but rare-write sampling draws at most one write.
fn repeats_writes(case: &Case, sample: &SamplingPlan) -> bool {
    let window = sample
        .rare_writes
        .map_or(0.0, |rare_writes| rare_writes.padded_window);
    let writers = case
        .namespace_indices()
        .flat_map(|index| case.writers(index));
    let streams = writers.flat_map(|group| &case.arrival_source(group).streams);
    let mut periods = streams.filter_map(|stream| stream.process.period());
    periods.any(|period| period.as_secs_f64() < 2.0 * window)
}

/// Returns true if oversampled writes would cause frequent head-of-line blocking in a replication
/// log.
fn congests_logs(case: &Case, sample: &SamplingPlan) -> bool {
    /// The maximum fraction of writes that may arrive within the p99 jitter of an earlier write.
    const MAX_BLOCKED_FRACTION: f64 = 0.1;

    let jitter = case.network.extra_delay_tail_bound(100.0).as_secs_f64();
    let simulated_rate =
        |index: NamespaceIx| case.write_rate(index) / sample.weights[index].writes.arithmetic;
    case.namespace_indices().any(|index| {
        let extra_rate = simulated_rate(index) - case.write_rate(index);
        case.namespaces[index].policy.keeps_message_order()
            && extra_rate * jitter > MAX_BLOCKED_FRACTION
    })
}

/// Counts the operations that sampling can't skip: isolated writes and periodic arrivals. A trial
/// has to generate every periodic arrival to find the ones that hit sampled keys.
fn unsampled_work(case: &Case, seconds: f64) -> f64 {
    let mut work = 0.0;
    for namespace in &case.namespaces {
        work += namespace.visibility.isolated_writes as f64;
    }

    for stream in case
        .client_groups
        .iter()
        .flat_map(|clients| &clients.streams)
    {
        if stream.process.period().is_some() {
            work += stream.per_second * seconds;
        }
    }
    work
}

/// Returns the minimum operation budget for quantile-based hedging, where clients and coordinators
/// must first learn their latency distribution.
pub fn work_for_hedges(case: &Case) -> f64 {
    let mut hedgers = 0;
    for clients in &case.client_groups {
        let after = clients.hedge.map(|hedge| hedge.after);
        if matches!(after, Some(HedgeAfter::Quantile(_))) {
            hedgers += clients.at.len();
        }
    }
    for namespace in &case.namespaces {
        if namespace.policy.hedges_by_quantile() {
            hedgers += namespace.placement.at.len();
        }
    }
    OPERATIONS_PER_HEDGER * hedgers as f64
}

/// Returns, for each namespace, the most keys that one sampled key can represent in its caches.
pub fn widest_strata(case: &Case) -> Vec<u32> {
    let capacities = CacheCapacities::new(case);
    case.namespace_indices()
        .map(|index| capacities.widest_stratum(index))
        .collect()
}

fn shrink_window(window: Duration) -> Duration {
    Duration::from_nanos(window.as_nanos() / 3 * 2)
}
