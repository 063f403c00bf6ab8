//! Warns of monthly costs that are computed from a part of a day, although traffic follows the time
//! of day.

use edgelag_core::base::Span;
use edgelag_core::case::{Case, Population};
use edgelag_core::model::price::CostItem;

const DAY: f64 = 86_400.0;
/// Whole days, apart from this share of the measured time.
const TOLERANCE: f64 = 0.05;

/// The warnings of a case: the subject and the text of each.
pub(crate) fn costs_of_partial_days(case: &Case) -> impl Iterator<Item = (String, String)> {
    let measured = case.horizon.since(case.warmup);
    let days = measured.as_secs_f64() / DAY;
    let is_partial = (days - days.round()).abs() > TOLERANCE * days;
    let follows_day = move |clients: &&Population| {
        let price = case.namespaces[clients.namespace].price.as_ref();
        let is_per_use = |item: &CostItem| {
            !matches!(
                item,
                CostItem::Storage | CostItem::Replicas | CostItem::Base
            )
        };
        let has_price =
            price.is_some_and(|price| price.parts.iter().any(|(item, _)| is_per_use(item)));
        is_partial
            && has_price
            && clients
                .streams
                .iter()
                .any(|stream| stream.process.follows_day())
    };
    case.populations
        .iter()
        .filter(follows_day)
        .map(move |clients| (subject(clients), warning(clients, measured)))
}

fn subject(clients: &Population) -> String {
    format!("costs of partial days of {}", clients.name)
}

fn warning(clients: &Population, measured: Span) -> String {
    format!(
        "monthly costs are calculated from {measured}, but the traffic of clients `{}` follows the time of day; measure \
         whole days",
        clients.name
    )
}
