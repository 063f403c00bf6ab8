//! The timelines of faults and peaks.

use edgelag_experiment::{TimelineMetric, TimelinePoint};
use edgelag_model::case::{Figure, Period, Timing};

use super::source::{Shown, Source};
use crate::charts::timeline::{Course, Line, Timeline};
use crate::charts::values::{Quantity, for_drawing};
use crate::charts::{Chart, Plot, Tone};
use crate::summary::sample::omits_time;
use crate::summary::setup::incidents_in_words;
use crate::text::numbers::exact_time;

pub(super) const FAILURES: &str = "timeline";
pub(super) const LOAD: &str = "load";

/// Of more cases, the timelines have those that the verdict chooses, and the first of the table.
const MAX_CASES: usize = 6;
/// A figure is worth a timeline if its highest value is this many times its lowest.
const NOTABLE_CHANGE: f64 = 1.5;

/// The lines of the first timeline, the undermost first.
const SHARES: [(Figure, TimelineMetric); 3] = [
    (Figure::StaleRate, TimelineMetric::StaleRate),
    (Figure::WriteErrorRate, TimelineMetric::WriteErrorRate),
    (Figure::ReadErrorRate, TimelineMetric::ReadErrorRate),
];

/// What the second timeline may show, the most telling first.
const LOADS: [(Figure, TimelineMetric); 3] = [
    (Figure::Utilization, TimelineMetric::Utilization),
    (Figure::OriginRequests, TimelineMetric::OriginRequests),
    (Figure::READ_P99, TimelineMetric::ReadLatencyP99),
];

/// Failures and stale reads; and the load, if there is a peak or nothing else to show.
pub(super) fn timelines(source: &Source) -> Vec<Shown> {
    let cases = shown_cases(source);
    let shares = shares(source, &cases);

    let mut shown = Vec::new();
    if source.run.incidents.have_peaks() || shares.is_none() {
        shown.extend(load(source, &cases).map(Shown::Chart));
    }
    if let Some(chart) = shares {
        shown.insert(0, Shown::Chart(chart));
    }
    shown
}

fn shown_cases(source: &Source) -> Vec<usize> {
    let mut kept = source.rows.clone();
    kept.sort_by_key(|case| !source.run.decision.chosen.contains(case));
    kept.truncate(MAX_CASES);

    let rows = source.rows.iter().copied();
    rows.filter(|case| kept.contains(case)).collect()
}

/// `None` if nothing ever fails or is stale.
fn shares(source: &Source, cases: &[usize]) -> Option<Chart> {
    let occurs = |&(figure, metric): &(Figure, TimelineMetric)| {
        cases
            .iter()
            .filter_map(|&case| line(source, case, figure, metric))
            .any(|line| line.points.iter().any(|&(_, share)| share > 0.0))
    };
    let shares: Vec<_> = SHARES.into_iter().filter(occurs).collect();

    let mut courses = Vec::new();
    for &case in cases {
        let lines = shares
            .iter()
            .filter_map(|&(figure, metric)| line(source, case, figure, metric));
        courses.push(course(source, case, lines.collect()));
    }

    let tones: Vec<Tone> = shares.iter().map(|&(figure, _)| Tone::of(figure)).collect();
    let title = match (tones.contains(&Tone::Failed), tones.contains(&Tone::Old)) {
        (true, true) => "Failures and stale reads over time",
        (true, false) => "Failures over time",
        (false, true) => "Stale reads over time",
        (false, false) => return None,
    };

    let when = source.run.incidents.when(&Period::Usual)?;
    let values = format!(" Numbers are means {when}.");
    Some(Chart {
        name: FAILURES.to_owned(),
        title: title.to_owned(),
        subtitle: subtitle(source, cases) + &values,
        plot: Plot::Timeline(Timeline {
            quantity: Quantity::Share,
            cases: courses,
        }),
    })
}

fn load(source: &Source, cases: &[usize]) -> Option<Chart> {
    for (figure, metric) in LOADS {
        let mut courses = Vec::new();
        for &case in cases {
            let mut lines = Vec::from_iter(line(source, case, figure, metric));
            for line in &mut lines {
                line.name = source.run.title(&figure.into(), None);
            }
            courses.push(course(source, case, lines));
        }

        let mut lines = courses.iter().flat_map(|course| &course.lines);
        if lines.any(changes) {
            let title = match figure {
                Figure::Utilization => "Load of the busiest servers over time",
                Figure::OriginRequests => "Reads per second that reach the store",
                _ => "Read p99 over time",
            };
            return Some(Chart {
                name: LOAD.to_owned(),
                title: title.to_owned(),
                subtitle: subtitle(source, cases),
                plot: Plot::Timeline(Timeline {
                    quantity: Quantity::of(figure.unit()),
                    cases: courses,
                }),
            });
        }
    }
    None
}

fn changes(line: &Line) -> bool {
    let values = line.points.iter().map(|&(_, value)| value);
    let lowest = values.clone().fold(f64::INFINITY, f64::min);
    values.fold(0.0, f64::max) > NOTABLE_CHANGE * lowest
}

fn subtitle(source: &Source, cases: &[usize]) -> String {
    /// A longer list of incidents would leave no room for the rest.
    const MAX_LENGTH: usize = 120;

    let all = source.run.decision.candidates.len();
    let of_cases: Vec<_> = cases
        .iter()
        .map(|&case| source.run.candidate(case))
        .collect();

    let incidents = incidents_in_words(&of_cases).filter(|text| text.len() <= MAX_LENGTH);
    let mut text = format!(
        "Gray: {}.",
        incidents.as_deref().unwrap_or("faults and peaks")
    );
    if let Some(seconds) = diluting_interval(source, cases) {
        text += &format!(
            " Each point covers {}, which flattens what is shorter.",
            exact_time(seconds)
        );
    }
    if of_cases.iter().any(|it| omits_time(it.case())) {
        text += " Calm times are sampled, and drawn as their mean.";
    }

    if cases.len() < all {
        text += &format!(" {} of {all} cases are shown.", cases.len());
    }
    text
}

/// The seconds that a point of a timeline covers, if that is longer than an incident.
fn diluting_interval(source: &Source, cases: &[usize]) -> Option<f64> {
    cases.iter().find_map(|&case| {
        let point = source.results(case).curves.first()?.timeline.first()?;
        let interval = point.to - point.from;
        let has_shorter = course(source, case, Vec::new())
            .incidents
            .into_iter()
            .any(|(from, to)| to - from < interval);
        has_shorter.then_some(interval)
    })
}

fn course(source: &Source, case: usize, lines: Vec<Line>) -> Course {
    let mut incidents = Vec::new();
    for incident in source.case(case).incidents() {
        let Timing::Fixed(periods) = incident.timing else {
            continue;
        };
        for period in periods {
            let seconds = (period.start.as_secs_f64(), period.end.as_secs_f64());
            if !incidents.contains(&seconds) {
                incidents.push(seconds);
            }
        }
    }

    Course {
        name: source.run.names.name(case),
        incidents,
        lines,
    }
}

/// Of the namespace, or the servers, whose value the table has. `None` if it has none.
fn line(source: &Source, case: usize, figure: Figure, metric: TimelineMetric) -> Option<Line> {
    let value = source.get(case, figure)?;
    let points = if figure == Figure::Utilization {
        &source
            .results(case)
            .summary
            .server_timelines
            .iter()
            .find(|station| station.scope == value.scope())?
            .points
    } else {
        &source.curves_behind(case, figure)?.timeline
    };

    let of_metric = points.iter().filter(|point| point.metric == metric);
    Some(Line {
        name: figure.label(),
        value: Some(source.value(figure, &value)),
        tone: Tone::of(figure),
        is_wide: figure == Figure::WriteErrorRate,
        points: of_metric.map(at_middle).collect(),
    })
}

fn at_middle(point: &TimelinePoint) -> (f64, f64) {
    (
        point.from.midpoint(point.to),
        for_drawing(point.estimate.value),
    )
}
