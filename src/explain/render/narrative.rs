//! Renders a [`Narrative`] as text or a timeline chart.

use itertools::Itertools;

use edgelag_base::{Duration, Time};
use edgelag_report::charts::narrative::{self, Arrow};
use edgelag_report::charts::values::round_for_chart;
use edgelag_report::charts::{Chart, Plot, Tone};
use edgelag_scenario::text::escape;

use crate::narrative::words::format_duration;
use crate::narrative::{Narrative, NarrativeStep};

/// A plain-text explanation of a stale read, failed flow, or lost update. Embedded names are not
/// escaped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RenderedNarrative {
    /// The symptom and its cause, such as `Reads are stale because a replica lags behind`.
    pub heading: String,
    /// One sentence per step in chronological order, such as
    /// `9 s: User in Paris updates preferences`.
    pub sentences: Vec<String>,
}

impl Narrative<'_> {
    /// Renders the headline and one timestamped sentence per step.
    pub fn render(&self) -> RenderedNarrative {
        let sentence = |step| format!("{}: {}", self.timestamp(step), self.sentence(step));
        RenderedNarrative {
            heading: self.headline.clone(),
            sentences: self.steps.iter().map(sentence).collect(),
        }
    }

    /// Formats the narrative for the terminal, with right-aligned timestamps.
    pub(super) fn to_text(&self) -> String {
        let widths = self
            .steps
            .iter()
            .map(|step| self.timestamp(step).chars().count());
        let width = widths.max().unwrap_or(0);

        let mut text = format!("{}\n\n", escape(&self.headline));
        for step in &self.steps {
            text += &format!(
                "  {:>width$}  {}{}\n",
                self.timestamp(step),
                escape(&self.sentence(step)),
                failure_marker(step)
            );
        }
        text + &format!("\n{}\n", escape(&self.caption))
    }

    /// Renders the timeline chart as SVG.
    pub fn to_svg(&self) -> String {
        self.to_chart(String::new()).to_narrow_svg()
    }

    pub(super) fn to_chart(&self, name: String) -> Chart {
        let (first, last) = (self.steps[0].at, self.steps[self.steps.len() - 1].at);
        // Pad the time axis on both sides, using a fixed margin if all steps are simultaneous.
        let length = last.since(first);
        let margin = if length == Duration::ZERO {
            2.0
        } else {
            length.as_secs_f64() / 10.0
        };
        let seconds = |time: Time| {
            let offset = time.since(first).as_secs_f64() - first.since(time).as_secs_f64();
            round_for_chart(offset.clamp(-margin, length.as_secs_f64() + margin))
        };

        let order = (0..self.lanes.len()).sorted_by_key(|&lane| self.lanes[lane].level);
        let mut rows = vec![0; self.lanes.len()];
        let mut lanes = Vec::new();
        for (row, lane) in order.enumerate() {
            rows[lane] = row;
            let periods = self.lanes[lane]
                .periods
                .iter()
                .filter(|period| {
                    !period.times.is_empty()
                        && period.times.start <= last
                        && period.times.end >= first
                })
                .map(|period| narrative::LaneSpan {
                    from: seconds(period.times.start),
                    to: seconds(period.times.end),
                    tone: period.tone,
                    label: period.label.clone(),
                    is_stale: period.is_stale,
                });
            lanes.push(narrative::Lane {
                name: self.lanes[lane].name.clone(),
                periods: periods.collect(),
            });
        }

        let steps = self.steps.iter().map(|step| narrative::LaneStep {
            at: seconds(step.at),
            time: self.timestamp(step),
            lane: rows[step.lane],
            tone: step.tone,
            text: step.text.clone(),
            arrow: step.arrow.map(|arrow| match arrow {
                Arrow::From(lane) => Arrow::From(rows[lane]),
                Arrow::To(lane) => Arrow::To(rows[lane]),
            }),
        });
        Chart {
            name,
            title: self.headline.clone(),
            subtitle: self.caption.clone(),
            plot: Plot::Story(narrative::NarrativeChart {
                length: seconds(last),
                lanes,
                steps: steps.collect(),
            }),
        }
    }

    fn timestamp(&self, step: &NarrativeStep) -> String {
        // Truncate to microseconds to hide the nanosecond offsets that break ties between
        // simultaneous requests.
        format_duration(Duration::from_nanos(
            self.elapsed(step).as_nanos() / 1_000 * 1_000,
        ))
    }

    pub(super) fn sentence(&self, step: &NarrativeStep) -> String {
        format!("{} {}", self.subject(step), step.text)
    }
}

fn failure_marker(step: &NarrativeStep) -> &'static str {
    if step.tone == Tone::Failed {
        "\u{a0}✗"
    } else {
        ""
    }
}
