//! A figure in each city of a case.

use edgelag_experiment::{FigureValue, are_different, has_gap};
use edgelag_model::case::{Better, Cities, Figure, Selection};
use edgelag_model::topology;

use super::source::{Shown, Source};
use crate::charts::bars::{Bar, Bars};
use crate::charts::{Chart, Plot, Tone};
use crate::summary::names::replica_locations;
use crate::text::format::capitalised;
use crate::text::numbers::range;

/// The chart of stale reads, and that of any other figure.
pub(super) const NAMES: [&str; 2] = ["stale-by-city", "by-city"];

/// Of more cities, the chart has the worst ones and the best.
const MAX_BARS: usize = 12;

/// `None` unless several cities have a value above zero.
pub(super) fn by_city(source: &Source, case: usize, selection: &Selection) -> Option<Shown> {
    let figure = selection.figure;
    let mut values = source.results(case).figures().by_city(selection.clone());
    values.sort_by(|a, b| b.value().total_cmp(&a.value()));
    if figure.better() == Better::Higher {
        values.reverse();
    }
    let [worst, .., best] = &values[..] else {
        return None;
    };

    let name = figure_name(source, selection);
    if !are_different(figure, worst, best) {
        if worst.value() == 0.0 {
            return None;
        }
        let text = |value| source.run.value_text(selection.figure, value);
        let values = range(&text(best), &text(worst));
        let sentence = if has_gap(figure, worst.value(), best.value()) {
            format!("Too few trials to tell whether the cities differ in {name} ({values}).")
        } else {
            format!("The cities do not clearly differ in {name} ({values}).")
        };
        return Some(Shown::Sentence(sentence));
    }

    let mut subtitle = capitalised(&name);
    if source.run.decision.candidates.len() > 1 {
        subtitle += &format!(" with {}", source.run.names.name(case));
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

/// Some metrics of locations cover only the whole run, which the reader has to know if the table has
/// those of a fault.
fn figure_name(source: &Source, selection: &Selection) -> String {
    let run = source.run;
    let name = run.label(&selection.clone().in_cities(Cities::Together), None);
    match run.when(&selection.clone().in_cities(Cities::Each), None) {
        Some(when) => format!("{name} {when}"),
        None if run.incidents.are_timed() => format!("{name} over the whole run"),
        None => name,
    }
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

    let text = |value| source.run.value_text(selection.figure, value);
    let is_alone = text(&values[0]) != text(&values[1]) && !values[0].overlaps(&values[1]);
    match &values[0].location {
        Some(location) if is_alone => {
            let city = source.run.names.location(location);
            format!("{} in {city}", capitalised(what))
        }
        _ => format!("Where {what}"),
    }
}

fn bar(source: &Source, case: usize, selection: &Selection, value: &FigureValue) -> Bar {
    let location = value.location.as_deref().unwrap_or_default();
    let name = source.run.names.location(location);

    // A region and an edge have different codes, even if they lie in one city.
    let city = |name| topology::find(name).map_or(name, |built_in| built_in.city);
    let has_replica =
        replica_locations(source.case(case)).any(|replica| city(&replica.name) == city(location));
    Bar {
        name,
        value: source.value(selection.figure, value),
        remark: if has_replica { "has a replica" } else { "" }.to_owned(),
    }
}
