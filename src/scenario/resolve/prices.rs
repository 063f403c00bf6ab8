//! Resolves the prices of a namespace.

use crate::text::{Diagnostic, suggestion};
use edgelag_core::base::Spanned;
use edgelag_core::model::price::{CostItem, Price, PriceSpec, price_lists};

/// The prices of a namespace; `None` after an error. `has_lists`: whether clients list its keys.
pub(crate) fn price(
    spec: &Spanned<PriceSpec>,
    has_lists: bool,
    errors: &mut Vec<Diagnostic>,
) -> Option<Price> {
    let lists = price_lists();
    let list = match &spec.get_ref().list {
        None => None,
        Some(name) => {
            let Some(list) = lists.get(name.get_ref()) else {
                let names: Vec<&str> = lists.keys().map(String::as_str).collect();
                let help = suggestion(name.get_ref(), &names, "price lists");
                let problem = format!("unknown price list `{}`", name.get_ref().escape_debug());
                errors.push(Diagnostic::at(problem, name.span(), help));
                return None;
            };
            Some(&list.price)
        }
    };
    let mut price = spec.get_ref().over(list);
    if price.parts.is_empty() {
        let help = "name a list, such as price.list = \"workers-kv-paid\" (`edgelag prices` shows all), or set \
                    figures, such as price.reads = { each_million = 0.50, included = 10_000_000 }";
        errors.push(Diagnostic::at("`price` sets no prices", spec.span(), help));
        return None;
    }
    for (item, part) in &price.parts {
        let has_units = matches!(
            item,
            CostItem::OriginRequests | CostItem::Writes | CostItem::Deletes
        );
        let is_transfer = matches!(
            item,
            CostItem::OriginBytes | CostItem::Egress | CostItem::Transfer
        );
        let wrong = (part.unit.is_some() && !has_units).then_some("unit");
        if let Some(key) = wrong.or((part.each_replica && is_transfer).then_some("each_replica")) {
            let problem = format!("`{key}` has no effect in `{}`", item.name());
            errors.push(Diagnostic::at(problem, spec.span(), "remove it"));
        }
    }
    price
        .parts
        .retain(|(part, _)| has_lists || *part != CostItem::Lists);
    Some(price).filter(|price| !price.parts.is_empty())
}
