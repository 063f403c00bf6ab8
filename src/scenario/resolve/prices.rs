//! Resolves the prices of a namespace: a published price list, own figures, or both.

use crate::check::clients::ResolvedClients;
use crate::text::{Diagnostic, suggestion};
use edgelag_core::base::Spanned;
use edgelag_core::model::price::{CostItem, Price, PriceSpec, price_lists};

/// The prices of a namespace with these clients; `None` after an error, or if no price applies.
pub(super) fn resolve_price(
    spec: &Spanned<PriceSpec>,
    clients: &[ResolvedClients],
    errors: &mut Vec<Diagnostic>,
) -> Option<Price> {
    let mut list = None;
    if let Some(name) = &spec.get_ref().list {
        match find_price_list(name) {
            Ok(found) => list = Some(found),
            Err(error) => {
                errors.push(error);
                return None;
            }
        }
    }

    let mut price = spec.get_ref().with_defaults_from(list);
    if price.parts.is_empty() {
        errors.push(Diagnostic::new_with_help(
            "`price` sets no prices",
            spec.span(),
            "name a list, such as price.list = \"workers-kv-paid\" (`edgelag list prices` shows all), \
             or set figures, such as price.reads = { each_million = 0.50, included = 10_000_000 }",
        ));
        return None;
    }
    check_unused_keys(&price, spec, errors);

    // Most scenarios have no list operations. Their results should not have an empty row for the
    // cost of lists.
    let has_lists = clients
        .iter()
        .any(|clients| clients.population.lists_keys());
    if !has_lists {
        price.parts.retain(|(item, _)| *item != CostItem::Lists);
    }
    if price.parts.is_empty() {
        None
    } else {
        Some(price)
    }
}

fn find_price_list(name: &Spanned<String>) -> Result<&'static PriceSpec, Diagnostic> {
    let lists = price_lists();
    if let Some(list) = lists.get(name.get_ref()) {
        return Ok(&list.price);
    }

    let known: Vec<&String> = lists.keys().collect();
    Err(Diagnostic::new_with_help(
        format!("unknown price list `{}`", name.get_ref().escape_debug()),
        name.span(),
        suggestion(name.get_ref(), &known, "price lists"),
    ))
}

/// Reports the keys of a price that do not apply to its item.
fn check_unused_keys(price: &Price, spec: &Spanned<PriceSpec>, errors: &mut Vec<Diagnostic>) {
    for (item, tariff) in &price.parts {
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
        } else if tariff.each_replica && is_transfer {
            "each_replica"
        } else {
            continue;
        };
        let message = format!("`{unused_key}` has no effect in `{}`", item.name());
        errors.push(Diagnostic::new_with_help(message, spec.span(), "remove it"));
    }
}
