//! Extrapolates the monthly cost from the normal traffic in each trial.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use edgelag_base::{LocationIx, StationIx, geography::great_circle_km};
use edgelag_model::case::{Case, MetricKey, Namespace, Phase, Stage};
use edgelag_model::price::{CostItem, MONTH, Price};
use edgelag_model::topology::Location;
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::NamespaceTally;
use edgelag_stats::{SampledEstimate, sampled_ratio};

use super::row::Row;
use super::scope_table::ScopeTable;
use crate::incidents::phases::Phases;
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};

/// Locations within this distance of each other count as zones of one region.
const REGION_KM: f64 = 100.0;

/// The monthly cost of each item in US dollars, extrapolated from one trial.
type Bill = BTreeMap<CostItem, f64>;

/// Returns the cost of each priced namespace, and their total if there are several.
pub(super) fn rows(whole: &CaseTrials, phases: &Phases) -> Vec<Row> {
    let case = whole.case;
    let priced = case
        .namespaces
        .iter()
        .positions(|namespace| namespace.price.is_some())
        .collect_vec();
    if priced.is_empty() {
        return Vec::new();
    }

    let segments = normal_segments(case, phases);
    let restricted = phases
        .has_incidents()
        .then(|| whole.restricted_to(&segments));
    let trials = restricted.as_ref().unwrap_or(whole);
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
                for (item, cost) in bill(case, index, &trial.namespaces[index], seconds * intensity)
                {
                    *total.entry(item).or_default() += cost;
                }
            }
            bills.push(total);
        }

        let mut table = ScopeTable::new(trials, scope, EffectiveSample::from_trials(bills.len()));
        add_bills(&mut table, &bills);
        table.into_rows()
    };

    let mut rows = Vec::new();
    for &index in &priced {
        rows.extend(rows_for(
            Scope::for_namespace(&case.namespaces[index].name),
            &[index],
        ));
    }
    if priced.len() > 1 {
        rows.extend(rows_for(Scope::ALL, &priced));
    }
    rows
}

/// Returns the segments that represent an ordinary month in a case with incidents.
fn normal_segments(case: &Case, phases: &Phases) -> Vec<usize> {
    let mut segments = phases.segments(&phases.normal()).to_vec();
    // A daily curve needs as much of the day as possible.
    if case.has_daily_curve()
        && !phases
            .grid
            .episodes()
            .iter()
            .any(|episode| episode.has_permanent_fault)
    {
        segments.extend(phases.segments(&Phase::for_all(Stage::After)));
    }
    segments.into_iter().unique().collect()
}

/// Returns the mean traffic in `segments` relative to the whole trial. It's below 1 if an incident
/// takes up the busy hours of a daily curve.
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

/// Adds the total and each item, from the bill of each trial.
fn add_bills(table: &mut ScopeTable, bills: &[Bill]) {
    let Some(first) = bills.first().filter(|bill| !bill.is_empty()) else {
        return;
    };

    let totals: Vec<f64> = per_trial(bills, |bill| bill.values().sum());
    table.add(MetricKey::MONTHLY_COST, mean_cost(&totals));

    for item in first.keys() {
        let costs = per_trial(bills, |bill| bill[item]);
        table.add(MetricKey::cost_of(*item), mean_cost(&costs));
    }
}

/// The mean over trials. If all trials have the same cost, the result is exactly this cost, without
/// rounding errors.
fn mean_cost(costs: &[f64]) -> Option<SampledEstimate> {
    let mut sampled = sampled_ratio(&per_trial(costs, |&cost| (cost, 1)))?;

    let first = costs[0];
    if costs.iter().all(|&cost| cost == first) {
        sampled.estimate.value = first;
        sampled.estimate.interval = sampled.estimate.interval.map(|_| (first, first));
        sampled.variation.deviations.fill(0.0);
    }
    Some(sampled)
}

/// The bill of the namespace at this position. Scales the counts of `seconds` to a month before
/// applying prices, because free allowances are monthly.
fn bill(case: &Case, index: usize, tally: &NamespaceTally, seconds: f64) -> Bill {
    let namespace = &case.namespaces[index];
    let mut bill = Bill::new();
    let Some(price) = &namespace.price else {
        return bill;
    };

    for (item, item_price) in &price.parts {
        let quantity = billed_quantity(*item, case, namespace, tally) as f64;
        let per_month = match item {
            CostItem::Machines => quantity * billed_machines(case, index, price),
            CostItem::Storage | CostItem::Base => quantity,
            _ => quantity * (MONTH / seconds),
        };

        let factor = if item_price.each_region {
            (1 + other_regions(case, namespace)) as f64 * mean_factor(namespace, price)
        } else {
            match item {
                CostItem::OriginRequests => factor_of_origin_requests(namespace, price, tally),
                CostItem::Reads | CostItem::Writes | CostItem::Deletes | CostItem::Storage => {
                    mean_factor(namespace, price)
                }
                // The quantity of machines is weighted already.
                CostItem::Machines
                | CostItem::OriginBytes
                | CostItem::Egress
                | CostItem::Transfer
                | CostItem::Base => 1.0,
            }
        };
        bill.insert(*item, item_price.tariff.cost(per_month) * factor);
    }
    bill
}

/// The machines at the replicas of the namespace at this position, each weighted by the factor of
/// its region. Of namespaces that share machines and have the same price for them, only the first
/// one pays.
fn billed_machines(case: &Case, index: usize, price: &Price) -> f64 {
    let mut paid = BTreeSet::new();
    for earlier in &case.namespaces[..index] {
        if let Some(earlier_price) = &earlier.price {
            unpaid_machines(case, earlier, earlier_price, &mut paid);
        }
    }
    unpaid_machines(case, &case.namespaces[index], price, &mut paid)
}

/// Machines that are billed together: a station, or the one machine of replicas without any.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct BilledPool {
    at: LocationIx,
    station: Option<StationIx>,
    /// The bits of the price of one machine.
    price: u64,
}

/// The weighted machines of a namespace that are not `paid` yet. Adds them to that set.
fn unpaid_machines(
    case: &Case,
    namespace: &Namespace,
    price: &Price,
    paid: &mut BTreeSet<BilledPool>,
) -> f64 {
    let mut machines = 0.0;
    for replica in namespace.placement.replicas() {
        let at = namespace.placement.at[replica];
        let mut pay = |station, count: u32| {
            let pool = BilledPool {
                at,
                station,
                price: price.machine_price(replica).to_bits(),
            };
            if paid.insert(pool) {
                machines += f64::from(count) * price.factor_of(replica);
            }
        };

        let stations = case.replica_stations(namespace, at);
        if stations.is_empty() {
            pay(None, 1);
        }
        for station in stations {
            pay(Some(station), case.stations[station].sharding.machines);
        }
    }
    machines
}

/// The mean factor of the regions of the replicas.
fn mean_factor(namespace: &Namespace, price: &Price) -> f64 {
    let placement = &namespace.placement;
    let locations = placement
        .replicas()
        .unique_by(|&replica| placement.location_of(replica));
    let factors: Vec<f64> = locations.map(|replica| price.factor_of(replica)).collect();
    factors.iter().sum::<f64>() / factors.len() as f64
}

/// The mean factor of the reads that were sent to the replicas. Each has that of the replica
/// nearest to its location.
fn factor_of_origin_requests(namespace: &Namespace, price: &Price, tally: &NamespaceTally) -> f64 {
    let mut requests = 0.0;
    let mut weighted = 0.0;
    for (location, nearest) in tally
        .locations
        .iter()
        .zip(namespace.placement.nearest.iter())
    {
        if let Some(location) = location
            && let Some(&replica) = nearest.first()
        {
            requests += location.origin_requests as f64;
            weighted += location.origin_requests as f64 * price.factor_of(replica);
        }
    }

    if requests > 0.0 {
        weighted / requests
    } else {
        mean_factor(namespace, price)
    }
}

/// How many operations or bytes one trial is billed for; 1 for items that do not depend on it.
fn billed_quantity(
    item: CostItem,
    case: &Case,
    namespace: &Namespace,
    tally: &NamespaceTally,
) -> u128 {
    let all = &tally.all;
    let further = tally.further_units;
    let answered = |op| u128::from(all.op(op).latency.count());

    match item {
        // Nobody bills a read that does not leave the application.
        CostItem::Reads if namespace.local.is_some() => {
            u128::from(tally.local_fetches) + tally.polls
        }
        CostItem::Reads => {
            let of_clients =
                all.op(OpKind::Read).checked.reads + all.op(OpKind::Update).checked.reads;
            u128::from(of_clients) + tally.polls
        }
        // Changes from another namespace; deletes are billed like writes.
        CostItem::Writes if namespace.change_stream.is_some() => {
            u128::from(tally.commits) + further.writes
        }
        CostItem::Writes => answered(OpKind::Write) + answered(OpKind::Update) + further.writes,
        CostItem::Deletes => answered(OpKind::Delete) + further.deletes,
        CostItem::OriginRequests => u128::from(all.origin_requests) + further.origin_requests,
        CostItem::OriginBytes => all.origin_bytes,
        CostItem::Egress => tally.answered_bytes,
        CostItem::Transfer => tally.written_bytes * other_regions(case, namespace),
        CostItem::Storage => tally.stored_bytes,
        CostItem::Machines | CostItem::Base => 1,
    }
}

/// To how many regions a written value is sent, besides the first one that stores it.
fn other_regions(case: &Case, namespace: &Namespace) -> u128 {
    let mut regions: Vec<&Location> = Vec::new();
    for replica in namespace
        .placement
        .replicas()
        .filter(|&it| !namespace.policy.is_arbiter(it))
    {
        let location = &case.locations[namespace.placement.location_of(replica)];
        if !regions.iter().any(|known| is_same_region(known, location)) {
            regions.push(location);
        }
    }

    let copies = usize::from(namespace.policy.copies_per_key(&namespace.placement));
    regions.len().min(copies).saturating_sub(1) as u128
}

fn is_same_region(a: &Location, b: &Location) -> bool {
    match (a.coordinates, b.coordinates) {
        (Some(here), Some(there)) => great_circle_km(here, there) <= REGION_KM,
        _ => a.name == b.name,
    }
}
