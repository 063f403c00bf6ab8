//! Estimates the monthly bill by extrapolating each trial's normal traffic.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use edgelag_base::{
    Duration, LocationIx, NamespaceIx, ReplicaIx, StationIx, geography::great_circle_km,
};
use edgelag_model::case::{Case, MetricKey, Namespace, OpLabel, Phase, Stage};
use edgelag_model::price::{CostItem, MONTH, Price};
use edgelag_model::topology::Location;
use edgelag_model::workload::OpKind;
use edgelag_plan::existence_settling_time;
use edgelag_sim::counters::NamespaceCounters;
use edgelag_stats::{TrialEstimate, UNSEEN_EVENTS, estimate_ratio};

use super::row::SummaryRow;
use super::scope_table::ScopeTable;
use crate::incidents::phases::Phases;
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};

/// Locations at most this far apart are treated as zones in the same region.
const REGION_KM: f64 = 100.0;

/// The items that depend on which keys have a value.
const VALUE_ITEMS: [CostItem; 3] = [CostItem::Storage, CostItem::Egress, CostItem::OriginBytes];

/// Monthly cost per line item in US dollars, extrapolated from one trial.
type Bill = BTreeMap<CostItem, f64>;

/// Builds cost rows for each priced namespace, plus a total if there is more than one.
pub(super) fn rows(whole_run: &CaseTrials, phases: &Phases) -> Vec<SummaryRow> {
    let case = whole_run.case;
    let priced_namespaces = case
        .namespaces
        .iter()
        .positions(|namespace| namespace.price.is_some())
        .collect_vec();
    if priced_namespaces.is_empty() {
        return Vec::new();
    }

    let segments = billed_segments(case, phases);
    let normal_trials = phases
        .has_incidents()
        .then(|| whole_run.restricted_to(&segments));
    let trials = normal_trials.as_ref().unwrap_or(whole_run);
    let intensity = relative_traffic(case, phases, &segments);

    let rows_for = |scope: Scope, namespaces: &[usize]| {
        let mut bills = Vec::new();
        for (trial, seconds) in trials
            .trials
            .iter()
            .zip(trials.measured_seconds())
            .filter(|&(_, seconds)| seconds > 0.0)
        {
            let mut total = Bill::new();
            for &index in namespaces {
                for (item, cost) in
                    monthly_bill(case, index, &trial.namespaces[index], seconds * intensity)
                {
                    *total.entry(item).or_default() += cost;
                }
            }
            bills.push(total);
        }

        let seconds = trials.measured_seconds().iter().sum::<f64>() * intensity;
        let mut unseen = Bill::new();
        for &index in namespaces {
            for (item, cost) in unseen_bill(trials, index, seconds) {
                *unseen.entry(item).or_default() += cost;
            }
        }

        let mut table = ScopeTable::new(
            trials,
            scope,
            EffectiveSample::from_trial_count(bills.len()),
        );
        add_bills(&mut table, &bills, &unseen);
        let mut rows = table.into_rows();

        let mut indices = namespaces
            .iter()
            .map(|&index| NamespaceIx::from_position(index));
        if indices.any(|index| starts_with_other_keys(case, index)) {
            cover_empty_store(&mut rows);
        }
        rows
    };

    let mut rows = Vec::new();
    for &index in &priced_namespaces {
        rows.extend(rows_for(
            Scope::for_namespace(&case.namespaces[index].name),
            &[index],
        ));
    }
    if priced_namespaces.len() > 1 {
        rows.extend(rows_for(Scope::ALL, &priced_namespaces));
    }
    rows
}

/// Selects the time segments that represent a typical month when the case has incidents.
pub(super) fn billed_segments(case: &Case, phases: &Phases) -> Vec<usize> {
    let mut segments = phases.segments(&phases.normal()).to_vec();

    // If the load follows a longer cycle, such as a day, cover as much of it as possible.
    let seconds = phases.grid.seconds_in(&phases.bins(&segments));
    let has_longer_cycle =
        case.has_daily_curve() || slowest_billed_timer(case).as_secs_f64() > seconds;
    let mut episodes = phases.grid.episodes().iter();
    if has_longer_cycle && !episodes.any(|episode| episode.has_permanent_fault) {
        segments.extend(phases.segments(&Phase::for_all(Stage::After)));
    }
    segments.into_iter().unique().collect()
}

/// Returns the longest period of any timer that sends requests to a priced namespace.
pub(super) fn slowest_billed_timer(case: &Case) -> Duration {
    let mut periods = Vec::new();
    for index in case.namespace_indices() {
        if case.namespaces[index].price.is_some() {
            let streams = case.clients(index).flat_map(|clients| &clients.streams);
            periods.extend(streams.filter_map(|stream| stream.process.period()));
            periods.extend(case.namespaces[index].burst_periods());
        }
    }
    periods.into_iter().max().unwrap_or_default()
}

/// Returns the ratio of the mean request rate in `segments` to the whole-trial mean. The ratio
/// falls below 1 when an incident overlaps the daily peak.
fn relative_traffic(case: &Case, phases: &Phases, segments: &[usize]) -> f64 {
    if !phases.has_incidents() || !case.has_daily_curve() {
        return 1.0;
    }

    let mean_rate = |bins: Vec<usize>| {
        let (mut requests, mut seconds) = (0.0, 0.0);
        for bin in bins {
            let width = phases.grid.bin_width(bin);
            requests += case.regular_rate_at(phases.grid.bin_times(bin).start + width.half())
                * width.as_secs_f64();
            seconds += width.as_secs_f64();
        }
        requests / seconds
    };
    let ratio = mean_rate(phases.bins(segments)) / mean_rate(phases.measured_bins(case, None));
    if ratio.is_normal() { ratio } else { 1.0 }
}

/// Adds the mean total cost and a row per line item. `bills` has one entry per trial, and `unseen`
/// is what they could all have missed.
fn add_bills(table: &mut ScopeTable, bills: &[Bill], unseen: &Bill) {
    let Some(first) = bills.first().filter(|bill| !bill.is_empty()) else {
        return;
    };

    let totals: Vec<f64> = per_trial(bills, |bill| bill.values().sum());
    let total = mean_cost(&totals, unseen.values().sum());
    table.add(MetricKey::MONTHLY_COST, total);

    for item in first.keys() {
        let costs = per_trial(bills, |bill| bill[item]);
        let unseen = unseen.get(item).copied().unwrap_or(0.0);
        table.add(MetricKey::item_cost(*item), mean_cost(&costs, unseen));
    }
}

/// Returns true if other keys exist in the long run than when a trial starts, which is when it measures
/// its storage.
fn starts_with_other_keys(case: &Case, index: NamespaceIx) -> bool {
    existence_settling_time(case, index) > Duration::ZERO
}

/// Extends a bill's intervals down to what it would be if no key had a value.
fn cover_empty_store(rows: &mut [SummaryRow]) {
    let is_for_values =
        |row: &SummaryRow| matches!(row.op(), OpLabel::Cost(item) if VALUE_ITEMS.contains(&item));
    let items = rows.iter().filter(|row| is_for_values(row));
    let savings: f64 = items.map(|row| row.estimate.value).sum();

    for row in rows {
        if is_for_values(row) || row.op() == MetricKey::MONTHLY_COST.op {
            let lowest = (row.estimate.value - savings).max(0.0);
            row.update_estimate(|estimate| estimate.covering(lowest));
        }
    }
}

/// Averages `costs` across trials. Identical costs are special-cased so that a fixed price picks up
/// no floating-point error.
fn mean_cost(costs: &[f64], unseen: f64) -> Option<TrialEstimate> {
    let mut mean = estimate_ratio(&per_trial(costs, |&cost| (cost, 1)))?;

    let first = costs[0];
    if costs.iter().all(|&cost| cost == first) {
        mean.estimate.value = first;
        mean.variation.deviations.fill(0.0);
    }

    // `unseen` prices several operations at once, since a free tier could cover the first.
    let trials = costs.len() as f64;
    Some(mean.with_observations(trials, unseen * trials / UNSEEN_EVENTS))
}

/// Computes the monthly bill for namespace `index` from `seconds` of usage. Usage is scaled to a
/// month before pricing, because free tiers are monthly.
fn monthly_bill(case: &Case, index: usize, counters: &NamespaceCounters, seconds: f64) -> Bill {
    let namespace = &case.namespaces[index];
    bill_for(case, namespace, counters, |item, price| {
        let quantity = billed_quantity(item, case, namespace, counters) as f64;
        match item {
            CostItem::Machines => quantity * billed_machines(case, index, price),
            CostItem::Storage | CostItem::Base => quantity,
            _ => quantity * (MONTH / seconds),
        }
    })
}

/// Bounds the monthly cost that `trials` can all have missed in a total of `seconds`: the items that
/// clients use too rarely to have been seen, the clients whose timer is slower than a trial, and the
/// values of keys that may yet come to exist.
fn unseen_bill(trials: &CaseTrials, index: usize, seconds: f64) -> Bill {
    let case = trials.case;
    let namespace = &case.namespaces[index];
    let trial_counters = trials.namespace_counters(index);
    let Some(first) = trial_counters.first() else {
        return Bill::new();
    };

    let seen = |item| -> f64 {
        let quantity = |&counters| billed_quantity(item, case, namespace, counters) as f64;
        match item {
            CostItem::Storage => quantity(first),
            _ => trial_counters.iter().map(quantity).sum::<f64>() * (MONTH / seconds),
        }
    };
    let index = NamespaceIx::from_position(index);
    let trial_seconds = seconds / trial_counters.len() as f64;
    let unseen = |item| {
        let is_unsettled = VALUE_ITEMS.contains(&item) && starts_with_other_keys(case, index);
        if is_unsettled && item == CostItem::Storage {
            let all_values = namespace.catalog.count() as f64 * namespace.catalog.mean_size();
            return (all_values - seen(item)).max(0.0);
        }

        let (kinds, usage) = billed_operations(item, case, namespace);
        let (mut rare, mut periodic) = (0.0, 0.0);
        for stream in case.clients(index).flat_map(|clients| &clients.streams) {
            let period = stream.process.period().unwrap_or_default();
            for &kind in kinds
                .iter()
                .filter(|&&kind| stream.mix.fraction(kind) > 0.0)
            {
                if is_unsettled || period.as_secs_f64() > trial_seconds {
                    periodic += stream.per_second * stream.mix.fraction(kind);
                } else if stream.per_second > 0.0 && seen(item) == 0.0 {
                    let weight = case.typical_weights(index).weight_for(OpLabel::Op(kind));
                    rare = f64::max(rare, UNSEEN_EVENTS * weight / seconds);
                }
            }
        }
        (rare + periodic) * usage * MONTH
    };

    // What has been seen may already use up a free tier.
    let mut bill = bill_for(case, namespace, first, |item, _| seen(item) + unseen(item));
    for (item, cost) in bill_for(case, namespace, first, |item, _| seen(item)) {
        *bill.entry(item).or_default() -= cost;
    }
    bill
}

/// Prices each item's `monthly_usage`. `counters` says which regions served the origin requests.
fn bill_for(
    case: &Case,
    namespace: &Namespace,
    counters: &NamespaceCounters,
    monthly_usage: impl Fn(CostItem, &Price) -> f64,
) -> Bill {
    let mut bill = Bill::new();
    let Some(price) = &namespace.price else {
        return bill;
    };

    for (item, item_price) in &price.items {
        let factor = if item_price.each_region {
            (1 + remote_region_count(case, namespace)) as f64 * mean_price_factor(namespace, price)
        } else {
            match item {
                CostItem::OriginRequests => origin_price_factor(namespace, price, counters),
                CostItem::Reads | CostItem::Writes | CostItem::Deletes | CostItem::Storage => {
                    mean_price_factor(namespace, price)
                }
                // `billed_machines` has already applied the regional factors.
                CostItem::Machines
                | CostItem::OriginBytes
                | CostItem::Egress
                | CostItem::Transfer
                | CostItem::Base => 1.0,
            }
        };
        let cost = item_price.tariff.cost(monthly_usage(*item, price));
        bill.insert(*item, cost * factor);
    }
    bill
}

/// Returns the kinds of operation that `item` is billed for, and the usage that one of them adds.
fn billed_operations(
    item: CostItem,
    case: &Case,
    namespace: &Namespace,
) -> (&'static [OpKind], f64) {
    const READS: &[OpKind] = &[OpKind::Read, OpKind::Update];
    const WRITES: &[OpKind] = &[OpKind::Write, OpKind::Update];

    let size = namespace.catalog.mean_size();
    match item {
        CostItem::Reads | CostItem::OriginRequests => (READS, 1.0),
        CostItem::OriginBytes | CostItem::Egress => (READS, size),
        CostItem::Writes => (WRITES, 1.0),
        CostItem::Transfer => (WRITES, size * remote_region_count(case, namespace) as f64),
        CostItem::Deletes => (&[OpKind::Delete], 1.0),
        CostItem::Storage | CostItem::Machines | CostItem::Base => (&[], 0.0),
    }
}

/// Counts the replica machines billed to namespace `index`, weighted by regional price factor. When
/// namespaces share machines at the same price, only the first namespace is charged.
fn billed_machines(case: &Case, index: usize, price: &Price) -> f64 {
    let mut billed_pools = BTreeSet::new();
    for earlier in &case.namespaces[..index] {
        if let Some(earlier_price) = &earlier.price {
            claim_machines(case, earlier, earlier_price, &mut billed_pools);
        }
    }
    claim_machines(case, &case.namespaces[index], price, &mut billed_pools)
}

/// A group of machines that is billed once. A replica location with no station counts as a single
/// machine.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct BilledPool {
    at: LocationIx,
    station: Option<StationIx>,
    /// The per-machine price, stored as bits because `f64` isn't `Ord`.
    price_bits: u64,
}

/// Inserts the namespace's pools into `billed_pools` and returns the number of newly billed
/// machines, weighted by regional price factor.
fn claim_machines(
    case: &Case,
    namespace: &Namespace,
    price: &Price,
    billed_pools: &mut BTreeSet<BilledPool>,
) -> f64 {
    let mut machines = 0.0;
    for replica in namespace.placement.replicas() {
        let at = namespace.placement.at[replica];
        let mut claim = |station, count: u32| {
            let pool = BilledPool {
                at,
                station,
                price_bits: price.machine_price(replica).to_bits(),
            };
            if billed_pools.insert(pool) {
                machines += f64::from(count) * price.replica_factor(replica);
            }
        };

        let stations = case.replica_stations(namespace, at);
        if stations.is_empty() {
            claim(None, 1);
        }
        for station in stations {
            claim(Some(station), case.stations[station].sharding.machines);
        }
    }
    machines
}

/// Averages the regional price factor over the distinct replica locations.
fn mean_price_factor(namespace: &Namespace, price: &Price) -> f64 {
    let placement = &namespace.placement;
    let locations = placement
        .replicas()
        .filter(|&replica| is_billed_for_data(namespace, replica))
        .unique_by(|&replica| placement.enclosing_location(replica));
    let factors: Vec<f64> = locations
        .map(|replica| price.replica_factor(replica))
        .collect();
    factors.iter().sum::<f64>() / factors.len() as f64
}

/// Averages the regional price factor over origin requests, pricing each request at its nearest
/// replica.
fn origin_price_factor(namespace: &Namespace, price: &Price, counters: &NamespaceCounters) -> f64 {
    let mut requests = 0.0;
    let mut weighted_sum = 0.0;
    for (location, nearest) in counters
        .locations
        .iter()
        .zip(namespace.placement.nearest.iter())
    {
        if let Some(location) = location
            && let Some(&replica) = nearest.first()
        {
            requests += location.origin_requests as f64;
            weighted_sum += location.origin_requests as f64 * price.replica_factor(replica);
        }
    }

    if requests > 0.0 {
        weighted_sum / requests
    } else {
        mean_price_factor(namespace, price)
    }
}

/// Returns a trial's billable usage in operations or bytes, or 1 for fixed-cost items.
fn billed_quantity(
    item: CostItem,
    case: &Case,
    namespace: &Namespace,
    counters: &NamespaceCounters,
) -> u128 {
    let all = &counters.all;
    let extra_units = counters.extra_units;
    let successes = |op| u128::from(all.op(op).latency.count());

    match item {
        // Reads served by the in-process cache are free.
        CostItem::Reads if namespace.local.is_some() => {
            u128::from(counters.local_fetches) + counters.polls
        }
        CostItem::Reads => {
            let client_reads =
                all.op(OpKind::Read).checked.reads + all.op(OpKind::Update).checked.reads;
            u128::from(client_reads) + counters.polls
        }
        // A namespace fed by a change stream is billed one write per commit, including deletes.
        CostItem::Writes if namespace.change_stream.is_some() => {
            u128::from(counters.commits) + extra_units.writes
        }
        CostItem::Writes => {
            successes(OpKind::Write) + successes(OpKind::Update) + extra_units.writes
        }
        CostItem::Deletes => successes(OpKind::Delete) + extra_units.deletes,
        CostItem::OriginRequests => u128::from(all.origin_requests) + extra_units.origin_requests,
        CostItem::OriginBytes => all.origin_bytes,
        CostItem::Egress => counters.served_bytes,
        CostItem::Transfer => counters.written_bytes * remote_region_count(case, namespace),
        CostItem::Storage => counters.stored_bytes,
        CostItem::Machines | CostItem::Base => 1,
    }
}

/// Counts the regions that store a copy of each write, minus one for the home region.
fn remote_region_count(case: &Case, namespace: &Namespace) -> u128 {
    let mut regions: Vec<&Location> = Vec::new();
    for replica in namespace
        .placement
        .replicas()
        .filter(|&replica| is_billed_for_data(namespace, replica))
    {
        let location = &case.locations[namespace.placement.enclosing_location(replica)];
        if !regions
            .iter()
            .any(|region| is_same_region(region, location))
        {
            regions.push(location);
        }
    }

    let copies = usize::from(namespace.policy.copies_per_key(&namespace.placement));
    regions.len().min(copies).saturating_sub(1) as u128
}

/// Returns true if the bill includes `replica`'s writes, storage, and transfer. A service doesn't charge
/// for a witness, but one on your own machines receives each write like any other replica.
fn is_billed_for_data(namespace: &Namespace, replica: ReplicaIx) -> bool {
    let policy = &namespace.policy;
    !policy.is_arbiter(replica) && (!policy.is_witness(replica) || namespace.pays_for_machines())
}

fn is_same_region(a: &Location, b: &Location) -> bool {
    match (a.coordinates, b.coordinates) {
        (Some(here), Some(there)) => great_circle_km(here, there) <= REGION_KM,
        _ => a.name == b.name,
    }
}
