//! A figure in each city of a case.

use edgelag_experiment::{FigureValue, Incidents, is_clearly_worse};
use edgelag_model::case::{Better, Cities, Figure, Period, Selection};
use edgelag_model::topology;
use edgelag_stats::TrialVariation;

use super::source::{Shown, Source};
use crate::charts::bars::{Bar, Bars};
use crate::charts::{Chart, Plot, Tone};
use crate::summary::names::replica_locations;
use crate::summary::wording::label;
use crate::text::format::capitalised;
use crate::text::numbers::range;

/// The chart of stale reads, and that of any other figure.
pub(super) const NAMES: [&str; 2] = ["stale-by-city", "by-city"];

/// Of more cities, the chart has the worst ones and the best.
const MAX_BARS: usize = 12;

/// `None` unless several cities have a value above zero.
pub(super) fn by_city(source: &Source, case: usize, selection: &Selection) -> Option<Shown> {
    let figure = selection.figure;
    let mut values = source.figures(case)?.by_city(selection.clone());
    values.sort_by(|a, b| b.value().total_cmp(&a.value()));
    if figure.better() == Better::Higher {
        values.reverse();
    }
    let [worst, .., best] = &values[..] else {
        return None;
    };

    let name = figure_name(source, selection);
    if !is_clearly_worse(figure, worst, best) {
        if worst.value() == 0.0 {
            return None;
        }
        let text = |value| source.wording.value(selection, value);
        let values = range(&text(best), &text(worst));
        let sentence = if is_clearly_worse(figure, &as_exact(worst), &as_exact(best)) {
            format!("Too few trials to tell whether the cities differ in {name} ({values}).")
        } else {
            format!("The cities do not clearly differ in {name} ({values}).")
        };
        return Some(Shown::Sentence(sentence));
    }

    let mut subtitle = capitalised(&name);
    if source.run.decision.profiles.len() > 1 {
        subtitle += &format!(" with {}", source.wording.names.called(case));
    }
    if selection.namespace.is_none() && source.case(case).namespaces.len() > 1 {
        subtitle += ", of the namespace that is worst in each city";
    }
    if selection.cities == Cities::Each
        && let Some(limit) = source.limit(selection)
    {
        subtitle += &format!(" ({})", limit.label);
    }
    let title = title(source, selection, &values);
    if values.len() > MAX_BARS {
        subtitle += &format!(
            ", in the {} worst of {} cities and the best",
            MAX_BARS - 1,
            values.len()
        );
        values.drain(MAX_BARS - 1..values.len() - 1);
    }

    let bars = values
        .iter()
        .map(|value| bar(source, case, selection, value));
    Some(Shown::Chart(Chart {
        name: NAMES[usize::from(figure != Figure::StaleRate)].to_owned(),
        title,
        subtitle,
        plot: Plot::Bars(Bars {
            tone: Tone::of(figure),
            bars: bars.collect(),
        }),
    }))
}

fn as_exact(value: &FigureValue) -> FigureValue {
    let mut exact = value.clone();
    exact.estimate.interval = None;
    exact.variation = TrialVariation::default();
    exact
}

/// Cities have figures only for the whole run, which the reader has to know if the table has others.
fn figure_name(source: &Source, selection: &Selection) -> String {
    let name = label(&selection.clone().in_cities(Cities::Together));
    if source.run.decision.incidents == Incidents::None || selection.period != Period::Usual {
        return name;
    }
    format!("{name} over the whole run")
}

/// Names the worst city only if the next one is clearly better.
fn title(source: &Source, selection: &Selection, values: &[FigureValue]) -> String {
    let figure = selection.figure;
    let what = match figure {
        Figure::StaleRate => "reads are stale most often",
        Figure::Staleness(_) => "old values last longest",
        Figure::Read(_) => "reads are slowest",
        Figure::Write(_) => "writes are slowest",
        _ => return "City by city".to_owned(),
    };

    let text = |value| source.wording.value(selection, value);
    let is_alone = text(&values[0]) != text(&values[1]) && !values[0].overlaps(&values[1]);
    match &values[0].location {
        Some(location) if is_alone => {
            let city = source.wording.names.city(location);
            format!("{} in {city}", capitalised(what))
        }
        _ => format!("Where {what}"),
    }
}

fn bar(source: &Source, case: usize, selection: &Selection, value: &FigureValue) -> Bar {
    let location = value.location.as_deref().unwrap_or_default();
    let name = source.wording.names.city(location);

    // A region and an edge have different codes, even if they lie in one city.
    let city = |name| topology::find(name).map_or(name, |built_in| built_in.city);
    let has_replica =
        replica_locations(source.case(case)).any(|replica| city(&replica.name) == city(location));
    Bar {
        name,
        value: source.value(selection, value),
        remark: if has_replica { "has a replica" } else { "" }.to_owned(),
    }
}
