//! Resolves a namespace's pricing from a published price list, custom prices, or both.

use edgelag_base::Spanned;
use edgelag_base::geography::great_circle_km;
use edgelag_model::price::{CostItem, Price, PriceList, PriceSpec, price_lists};
use edgelag_model::topology::{self, Location};

use crate::text::{Diagnostic, suggestion};

/// Resolves pricing for a namespace hosted at `replicas`. Reports an error and returns `None` if
/// the price list is unknown or no prices are set.
pub(super) fn resolve_price(
    spec: &Spanned<PriceSpec>,
    replicas: &[&Location],
    errors: &mut Vec<Diagnostic>,
) -> Option<Price> {
    let mut list = None;
    if let Some(name) = &spec.get_ref().list {
        match find_price_list(name) {
            Ok(price_list) => list = Some(price_list),
            Err(error) => {
                errors.push(error);
                return None;
            }
        }
    }

    let mut price = spec
        .get_ref()
        .with_defaults_from(list.map(|list| &list.price));
    if price.items.is_empty() {
        errors.push(Diagnostic::new_with_help(
            "`price` sets no prices",
            spec.span(),
            "name a list, such as price.list = \"workers-kv-paid\" (`edgelag list prices` shows all), \
             or set prices, such as price.reads = { each_million = 0.50, included = 10_000_000 }",
        ));
        return None;
    }
    check_unused_keys(&price, spec, errors);

    if let Some(list) = list {
        price.replica_factors = replica_factors(list, replicas);
        price.daily_limits = list.daily_limits.as_ref();
    }
    Some(price)
}

fn find_price_list(name: &Spanned<String>) -> Result<&'static PriceList, Diagnostic> {
    let lists = price_lists();
    if let Some(list) = lists.get(name.get_ref()) {
        return Ok(list);
    }

    let names: Vec<&String> = lists.keys().collect();
    Err(Diagnostic::new_with_help(
        format!("unknown price list `{}`", name.get_ref().escape_debug()),
        name.span(),
        suggestion(name.get_ref(), &names, "price lists"),
    ))
}

/// Returns each replica's price multiplier, taken from the nearest region in `list`. A replica
/// without coordinates gets 1. The result is empty if `list` has no regional pricing.
fn replica_factors(list: &PriceList, replicas: &[&Location]) -> Vec<f64> {
    let mut regions = Vec::new();
    for (name, factor) in list.region_factors() {
        let region = topology::find(name).expect("price lists name built-in locations");
        regions.push((region.coordinates, factor));
    }
    if regions.is_empty() {
        return Vec::new();
    }

    let nearest_factor = |replica: &Location| {
        let here = replica.coordinates?;
        let distances = regions
            .iter()
            .map(|&(there, factor)| (great_circle_km(here, there), factor));
        let (_, factor) = distances.min_by(|a, b| a.0.total_cmp(&b.0))?;
        Some(factor)
    };
    replicas
        .iter()
        .map(|replica| nearest_factor(replica).unwrap_or(1.0))
        .collect()
}

/// Reports pricing options that don't apply to the cost item they're set on.
fn check_unused_keys(price: &Price, spec: &Spanned<PriceSpec>, errors: &mut Vec<Diagnostic>) {
    for (item, tariff) in &price.items {
        let has_units = matches!(
            item,
            CostItem::OriginRequests | CostItem::Writes | CostItem::Deletes
        );
        let is_transfer = matches!(
            item,
            CostItem::OriginBytes | CostItem::Egress | CostItem::Transfer
        );

        let unused_key = if tariff.unit.is_some() && !has_units {
            "unit"
        } else if tariff.each_region && is_transfer {
            "each_region"
        } else if tariff.double_if_strong && *item != CostItem::OriginRequests {
            "double_if_strong"
        } else {
            continue;
        };
        let message = format!("`{unused_key}` has no effect in `{}`", item.name());
        errors.push(Diagnostic::new_with_help(message, spec.span(), "remove it"));
    }
}
