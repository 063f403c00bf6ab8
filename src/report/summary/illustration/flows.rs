//! The charts of the times to choose for the flows of a single case.

use edgelag_base::Span;
use edgelag_experiment::{Effect, Incidents, TimeSetting, TimeToChoose};
use edgelag_model::case::{Figure, Period, Selection};

use super::source::Source;
use crate::charts::needed_time::{NeededTime, TimeMark};
use crate::charts::values::{Limit, Sample, for_drawing};
use crate::charts::{Chart, Plot};
use crate::summary::flows::FlowWording;
use crate::text::numbers::exact_time;

pub(super) const NAMES: [&str; 2] = ["flow-time-1", "flow-time-2"];

/// First the times that are too short, then those that could be shorter.
pub(super) fn charts(source: &Source) -> Vec<Chart> {
    let case = source.case(0);
    let mut too_short = Vec::new();
    let mut ample = Vec::new();
    for advice in &source.profile(0).flows {
        let words = FlowWording { case, advice };
        too_short.extend(advice.too_short().map(|time| (words, time)));
        ample.extend(advice.ample_keeps().map(|time| (words, time)));
    }

    let times = too_short.into_iter().chain(ample);
    let charts = times.filter_map(|(words, time)| chart(source, words, time));
    let named = charts.zip(NAMES).map(|(chart, name)| Chart {
        name: name.to_owned(),
        ..chart
    });
    named.collect()
}

/// A chart without a name; `None` if no flow of the run has needed such a time.
fn chart(source: &Source, words: FlowWording, time: &TimeToChoose) -> Option<Chart> {
    let curve = source.run.results.flow_curves.iter().find(|curve| {
        curve.client == words.advice.client
            && curve.step == time.step
            && curve.time == time.setting.step_time()
    })?;
    let chosen = time.chosen()?;
    // The curve would mostly show the wait that the right order removes.
    if time.setting.gap() > Span::ZERO {
        return None;
    }

    let at = |seconds: f64| time.origin() + seconds;

    // If several times are too short, each saves only its own flows.
    let is_one_of_several = time.is_too_short && words.advice.too_short().count() > 1;
    let points = if is_one_of_several {
        &curve.own_points
    } else {
        &curve.points
    };
    let mut samples: Vec<Sample> = points
        .iter()
        .map(|point| Sample::of(at(point.at), &point.estimate))
        .collect();

    // By itself, a share of 0 has a wide interval. But no more flows break than with less time.
    if let [.., before, last] = &mut samples[..] {
        last.high = last.high.min(before.high);
    }

    let present = time.present.unwrap_or(0.0);
    let now = match time.present {
        Some(seconds) => format!("now {}", exact_time(seconds)),
        None => "now".to_owned(),
    };
    let limit = limit(source, &words.advice.client);
    let hint = match limit {
        Some(_) => " The tinted area misses the goal.",
        None => "",
    };

    let condition = if is_one_of_several {
        match time.setting {
            TimeSetting::Keep => " because a version is gone, with the present wait",
            _ => " because a version has not arrived yet",
        }
    } else {
        ", if nothing else changes"
    };
    let on_curve = without_longer_wait(time, chosen);

    Some(Chart {
        name: String::new(),
        title: title(words, time, chosen),
        subtitle: format!("Share of {} that break{condition}.{hint}", words.flows()),
        plot: Plot::NeededTime(NeededTime {
            name: axis_name(words, time),
            curve: samples,
            limit,
            present: TimeMark {
                at: for_drawing(present),
                label: now,
            },
            chosen: TimeMark {
                at: for_drawing(on_curve),
                label: exact_time(on_curve),
            },
        }),
    })
}

/// The goal for the flows of a client, if it applies to the whole run, as the curve does.
fn limit(source: &Source, client: &str) -> Option<Limit> {
    let of_all = Selection::of(Figure::FlowFailures);
    let mut selections = vec![of_all.clone().of_flow(client), of_all];
    if source.run.decision.incidents != Incidents::None {
        for selection in &mut selections {
            selection.period = Period::WholeRun;
        }
    }

    let limits = selections.iter().filter_map(|it| source.limit(it));
    limits.min_by(|a, b| a.at.total_cmp(&b.at))
}

/// The curve of `keep` holds for the present wait.
fn without_longer_wait(time: &TimeToChoose, chosen: f64) -> f64 {
    if time.is_too_short {
        (chosen - time.for_longer_wait).max(0.0)
    } else {
        chosen
    }
}

fn title(words: FlowWording, time: &TimeToChoose, chosen: f64) -> String {
    let mut length = exact_time(chosen);
    let is_open = matches!(words.advice.effect, Effect::GoalsOpen);
    if is_open || (time.is_at_least && words.advice.effect != Effect::MeetsGoals) {
        length.insert_str(0, "at least ");
    }
    let key = words.key(time.step);
    let earlier_key = words.earlier_key(time.step);
    let longer = if time.present.is_some() {
        ""
    } else {
        " longer"
    };

    match time.setting {
        TimeSetting::Keep if time.is_too_short && time.for_longer_wait > 0.0 => format!(
            "Keep old versions of {key} for {} plus the wait: {length} in all",
            exact_time(without_longer_wait(time, chosen))
        ),
        TimeSetting::Keep => format!("Keep old versions of {key} for {length}"),
        TimeSetting::Wait => format!("Wait {length}{longer} before step {}", time.step + 1),
        TimeSetting::WaitOfWriter { .. } => {
            format!("Wait {length}{longer} before writing {earlier_key}")
        }
        TimeSetting::ReversedWrites { .. } => format!("Write {key} {length} before {earlier_key}"),
    }
}

fn axis_name(words: FlowWording, time: &TimeToChoose) -> String {
    match (time.setting, time.present) {
        (TimeSetting::Keep, _) => "Time for which a replaced version is kept".to_owned(),
        (TimeSetting::WaitOfWriter { .. }, Some(_)) => {
            format!("Wait before writing {}", words.earlier_key(time.step))
        }
        (_, Some(_)) => format!("Wait before step {}", time.step + 1),
        (_, None) => "Further wait".to_owned(),
    }
}
