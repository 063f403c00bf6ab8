//! Warns about workload settings that skew the results.

use std::sync::Arc;

use edgelag_model::case::{Case, ClientGroup, Namespace};
use edgelag_model::price::CostItem;
use edgelag_model::workload::Popularity;

use super::key_in;
use crate::check::warnings::Warning;
use crate::text::quoted;

/// The fraction of keys, by popularity rank, that count as hot.
const HOT_KEY_FRACTION: f64 = 0.01;

const SECONDS_PER_DAY: f64 = 86_400.0;

/// Relative tolerance for treating the measurement period as a whole number of days.
const WHOLE_DAYS_TOLERANCE: f64 = 0.05;

/// Warns if most writes hit the most-read keys only because `write_keys` defaults to the read
/// distribution.
pub(crate) fn hot_writes(case: &Case) -> Vec<Warning> {
    case.client_groups
        .iter()
        .filter(|clients| clients.writes_per_second() > 0.0)
        // Skip flows that start with a read. They write the key they read, regardless of
        // `write_keys`.
        .filter(|clients| case.arrival_source(clients).writes_per_second() > 0.0)
        .filter_map(|clients| hot_writes_warning(case, clients))
        .collect()
}

fn hot_writes_warning(case: &Case, clients: &ClientGroup) -> Option<Warning> {
    let popularity = shared_popularity(case, clients)?;
    let hot_write_fraction = popularity.hottest_keys_fraction(HOT_KEY_FRACTION)?;
    let keys = popularity.count();
    if hot_write_fraction <= 0.5 || keys == 1 {
        return None;
    }

    let name = &clients.name;
    let percent = 100.0 * hot_write_fraction;
    let hot_keys = (HOT_KEY_FRACTION * f64::from(keys)).round().max(1.0);
    Some(Warning {
        subject: format!("written keys of {name}"),
        key: key_in("client", name, "writes"),
        text: format!(
            "clients `{name}` mostly write the most-read keys: {percent:.0}% of their writes go to \
             {hot_keys} of {keys} keys, which drives the stale read rate; set \
             client.{}.write_keys.shuffled = true if other keys are written, or false to confirm",
            quoted(name)
        ),
    })
}

/// Returns the read key distribution if this group's writes use it by default. Returns `None` if
/// the group sets `write_keys` or `at_home`, if it replays a trace, or if no reads use the
/// distribution.
fn shared_popularity<'c>(case: &'c Case, clients: &'c ClientGroup) -> Option<&'c Popularity> {
    match (&clients.read_keys, &clients.write_keys) {
        (None, None) if clients.trace.is_none() => {
            // Ignore reads in flows that start with a write. They reuse the written key regardless
            // of the distribution.
            let has_readers = case.clients(clients.namespace).any(|readers| {
                readers.read_keys.is_none()
                    && readers.reads_per_second() > 0.0
                    && case.arrival_source(readers).reads_per_second() > 0.0
            });
            has_readers.then(|| case.namespaces[clients.namespace].catalog.popularity())
        }
        // With `at_home`, the overlap is intentional: users read and write their own keys.
        (Some(read_keys), _) if read_keys.home.is_some() => None,
        // Pointer equality means that the scenario omitted `write_keys`.
        (Some(read_keys), Some(write_keys))
            if Arc::ptr_eq(read_keys, write_keys) && clients.reads_per_second() > 0.0 =>
        {
            Some(&write_keys.popularity)
        }
        _ => None,
    }
}

/// Warns when monthly costs are extrapolated from a partial day of diurnal traffic.
pub(crate) fn partial_day_cost_warnings(case: &Case) -> Vec<Warning> {
    let measurement_period = case.plan.duration.since(case.plan.warmup);
    let days = measurement_period.as_secs_f64() / SECONDS_PER_DAY;
    if (days - days.round()).abs() <= WHOLE_DAYS_TOLERANCE * days {
        return Vec::new();
    }

    let mut warnings = Vec::new();
    for clients in &case.client_groups {
        let is_diurnal = clients
            .streams
            .iter()
            .any(|stream| stream.process.has_daily_cycle());
        if is_diurnal && has_usage_pricing(&case.namespaces[clients.namespace]) {
            let name = &clients.name;
            warnings.push(Warning {
                subject: format!("costs of partial days of {name}"),
                key: "duration".to_owned(),
                text: format!(
                    "monthly costs are calculated from {measurement_period}, but the traffic of clients \
                     `{name}` follows the time of day; measure whole days"
                ),
            });
        }
    }
    warnings
}

/// Warns about a peak that starts during warm-up. Also warns that peaks don't affect closed-loop or
/// trace clients.
pub(crate) fn peak_warnings(case: &Case) -> Vec<Warning> {
    let Some(first) = case.peaks.first() else {
        return Vec::new();
    };
    let mut warnings = Vec::new();

    if first.from < case.plan.warmup {
        warnings.push(Warning {
            subject: format!("start of peak {}", first.name),
            key: key_in("peak", &first.name, "start"),
            text: format!(
                "peak `{}` starts at {} s, but the warm-up ends at {} s; its start is not \
                 measured, and there is no baseline before it",
                first.name,
                first.from.as_secs_f64(),
                case.plan.warmup.as_secs_f64()
            ),
        });
    }

    for clients in &case.client_groups {
        if clients.trace.is_some() || clients.has_closed_loop() {
            let name = &clients.name;
            warnings.push(Warning {
                subject: format!("peaks of {name}"),
                key: key_in("client", name, "arrivals"),
                text: format!(
                    "peaks do not change the traffic of clients `{name}`: closed loops and traces \
                     have no rate to multiply"
                ),
            });
        }
    }

    warnings
}

/// Returns whether any part of a namespace's cost scales with traffic.
fn has_usage_pricing(namespace: &Namespace) -> bool {
    let Some(price) = &namespace.price else {
        return false;
    };
    price.items.iter().any(|(item, _)| {
        !matches!(
            item,
            CostItem::Storage | CostItem::Machines | CostItem::Base
        )
    })
}
