//! The monthly cost, extrapolated from the counts of each trial.

use std::collections::{BTreeMap, BTreeSet};

use super::{EVERY_NAMESPACE, EVERYWHERE, Row, RowKey, SummaryTable};
use crate::CaseTrials;
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::price::{CostItem, ItemPrice, MONTH};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{NamespaceTally, Observations};
use edgelag_core::stats::{SampledEstimate, sampled_ratio};

/// Stands for the total of a bill.
const TOTAL: &str = "*";

/// The monthly cost by part, extrapolated from one trial.
type Bill = BTreeMap<CostItem, f64>;

impl SummaryTable<'_> {
    /// Adds the cost of the namespace if it has prices.
    pub(super) fn cost(&mut self, outcome: &CaseTrials, index: usize) {
        let bill = |(case, trial): (&Case, &Observations)| {
            bill(
                &case.namespaces[index],
                &trial.namespaces[index],
                self.seconds,
            )
        };
        let bills: Vec<Bill> = outcome.by_trial().map(bill).collect();
        self.rows.extend(rows(self.key, &bills));
    }
}

/// The cost of all namespaces together, if at least two have prices.
pub(super) fn of_all_namespaces(outcome: &CaseTrials) -> Vec<Row> {
    let case = outcome.case;
    let priced = case
        .namespaces
        .iter()
        .filter(|namespace| namespace.price.is_some());
    if priced.count() < 2 {
        return Vec::new();
    }
    let seconds = case.horizon.since(case.warmup).as_secs_f64();
    let bills = outcome.by_trial().map(|(case, trial)| {
        let mut total = Bill::new();
        for (namespace, tally) in case.namespaces.iter().zip(&trial.namespaces) {
            for (part, cost) in bill(namespace, tally, seconds) {
                *total.entry(part).or_default() += cost;
            }
        }
        total
    });
    let all = RowKey {
        case: &case.label,
        namespace: EVERY_NAMESPACE,
        location: EVERYWHERE,
    };
    rows(all, &bills.collect::<Vec<_>>())
}

/// Scales the counts of `seconds` to a month before applying prices, because free allowances are
/// monthly.
fn bill(namespace: &Namespace, tally: &NamespaceTally, seconds: f64) -> Bill {
    let Some(price) = &namespace.price else {
        return Bill::new();
    };
    let all = &tally.all;
    let answered = |kind| u128::from(all.op(kind).latency.count());
    let further = tally.further_units;
    let quantity = |part| match part {
        CostItem::Reads => {
            u128::from(all.op(OpKind::Read).judged.reads + all.op(OpKind::Update).judged.reads)
        }
        // Changes from another namespace; deletes are billed like writes.
        CostItem::Writes if namespace.change_stream.is_some() => {
            u128::from(tally.commits) + further.writes
        }
        CostItem::Writes => answered(OpKind::Write) + answered(OpKind::Update) + further.writes,
        CostItem::Deletes => answered(OpKind::Delete) + further.deletes,
        CostItem::Lists => answered(OpKind::List),
        CostItem::OriginRequests => u128::from(all.origin_requests) + further.origin_requests,
        CostItem::OriginBytes => all.origin_bytes,
        CostItem::Egress => tally.answered_bytes,
        CostItem::Transfer => tally.written_bytes * other_locations(namespace),
        CostItem::Storage => tally.stored_bytes,
        CostItem::Replicas => u128::from(namespace.placement.count()),
        CostItem::Base => 1,
    };
    let in_month = |part| match part {
        CostItem::Storage | CostItem::Replicas | CostItem::Base => quantity(part) as f64,
        _ => quantity(part) as f64 * (MONTH / seconds),
    };
    let cost = |(item, part): &(CostItem, ItemPrice)| {
        let replicas = if part.each_replica {
            namespace.policy.copies_per_key(&namespace.placement)
        } else {
            1
        };
        (
            *item,
            part.tariff.cost(in_month(*item)) * f64::from(replicas),
        )
    };
    price.parts.iter().map(cost).collect()
}

/// To how many locations a written value is sent, besides the first one that stores it.
fn other_locations(namespace: &Namespace) -> u128 {
    let locations: BTreeSet<_> = namespace.placement.at.iter().collect();
    let copies = usize::from(namespace.policy.copies_per_key(&namespace.placement));
    locations.len().min(copies).saturating_sub(1) as u128
}

/// The rows of the total and of each part.
fn rows(key: RowKey, bills: &[Bill]) -> Vec<Row> {
    let Some(first) = bills.first().filter(|bill| !bill.is_empty()) else {
        return Vec::new();
    };
    let total = (
        TOTAL,
        bills
            .iter()
            .map(|bill| bill.values().sum())
            .collect::<Vec<f64>>(),
    );
    let parts = first
        .keys()
        .map(|part| (part.name(), bills.iter().map(|bill| bill[part]).collect()));
    let row = |(op, costs): (&'static str, Vec<f64>)| {
        sampled(&costs).map(|sampled| key.row(op, "cost", "per_month", "USD", sampled))
    };
    std::iter::once(total)
        .chain(parts)
        .filter_map(row)
        .collect()
}

/// The mean over trials. If all trials have the same cost, the result is exactly this cost, without
/// rounding errors.
fn sampled(costs: &[f64]) -> Option<SampledEstimate> {
    let trials: Vec<(f64, u64)> = costs.iter().map(|&cost| (cost, 1)).collect();
    let mut sampled = sampled_ratio(&trials)?;
    if costs.iter().all(|cost| *cost == costs[0]) {
        sampled.estimate.value = costs[0];
        sampled.estimate.interval = sampled.estimate.interval.map(|_| (costs[0], costs[0]));
        sampled.variation.deviations.fill(0.0);
    }
    Some(sampled)
}
