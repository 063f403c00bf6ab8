//! Cases that differ in only one of their namespaces. A figure of a case is that of its worst
//! namespace, which can be another one, and then hides the difference.

use edgelag_model::case::{Case, Figure, Selection};

use super::profile::Profile;
use super::shown::Shown;

/// With more namespaces, computing the figures of each would slow a large sweep down.
const MAX_NAMESPACES: usize = 8;

/// What the table shows of the affected namespace, the most important first.
const FIGURES: [Figure; 5] = [
    Figure::StaleRate,
    Figure::OriginRequests,
    Figure::HitRatio,
    Figure::READ_P99,
    Figure::READ_P50,
];

/// The figures of each namespace that [`show_affected_namespace`] needs in the profiles.
pub(super) fn figures_by_namespace(case: &Case) -> Vec<Selection> {
    if !(2..=MAX_NAMESPACES).contains(&case.namespaces.len()) {
        return Vec::new();
    }

    let mut selections = Vec::new();
    for namespace in &case.namespaces {
        for figure in FIGURES {
            selections.push(Selection::of(figure).in_namespace(&namespace.name));
        }
    }
    selections
}

/// If only the figures of one namespace differ, they replace the optional ones of the worst.
pub(super) fn show_affected_namespace(
    shown: &mut Shown,
    profiles: &[Profile],
    by_namespace: &[Selection],
) {
    let mut differing = by_namespace.iter().filter(|it| differs(profiles, it));
    let Some(affected) = differing.next().map(|it| &it.namespace) else {
        return;
    };
    let is_only_one = differing.all(|it| it.namespace == *affected);
    if !is_only_one || !profiles.iter().any(|case| case.mixes_namespaces) {
        return;
    }

    let mut columns = Vec::new();
    for selection in by_namespace.iter().filter(|it| it.namespace == *affected) {
        let of_worst = Selection::of(selection.figure);
        let has_column = shown.optional.contains(&of_worst) || shown.required.contains(&of_worst);
        let is_hidden = profiles.iter().any(|case| {
            let own = case.value(selection);
            own.is_some() && own != case.value(&of_worst)
        });

        if has_column && is_hidden && !shown.required.contains(selection) {
            columns.push(selection.clone());
            let replaced = shown.optional.extract_if(.., |it| *it == of_worst);
            shown.further.extend(replaced);
        }
    }
    shown.optional.splice(..0, columns);
}

/// Whether the interval of any case lies apart from that of the first.
fn differs(profiles: &[Profile], selection: &Selection) -> bool {
    let mut values = profiles.iter().filter_map(|case| case.value(selection));
    let Some(first) = values.next() else {
        return false;
    };
    values.any(|value| !value.overlaps(first))
}
