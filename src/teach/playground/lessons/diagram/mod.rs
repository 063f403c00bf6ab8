//! The picture that follows a lesson's controls, drawn by `pages/play/lesson_diagram.js`.
//!
//! A lesson fixes the axis and one marked operation. Every random draw has its own stream, so the
//! same users do the same things at the same times under any settings, and two diagrams differ only
//! in what the settings changed.

mod counter;
mod numbering;
mod timeline;

use serde::{Deserialize, Serialize};

use edgelag_experiment::{Check, Status};
use edgelag_report::amount;

use timeline::TimelineSpec;
pub(super) use timeline::draw_timeline;

/// The number of equal parts into which the ticks divide the axis.
const AXIS_PARTS: u8 = 4;

/// The `[diagram]` table of a lesson.
#[derive(Clone, PartialEq, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DiagramSpec {
    /// What the diagram follows, such as "One rating".
    subject: String,
    /// The callout while the marked anomaly occurs.
    broken: String,
    /// The callout once it doesn't.
    fixed: String,
    /// The callout if the marked read is fine only because the write that it misses is unconfirmed.
    early: Option<String>,
    pub(super) plot: PlotSpec,
}

#[derive(Clone, PartialEq, Debug, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(super) enum PlotSpec {
    Timeline(TimelineSpec),
    /// The confidence interval of the lesson's first threshold, on an axis from zero to `max`.
    Interval {
        role: String,
        max: f64,
    },
}

/// Lanes along one axis. Positions are fractions of the axis, from 0 to 1.
#[derive(Debug, Serialize)]
pub(super) struct Diagram {
    subject: String,
    /// Evenly spaced labels, from one end of the axis to the other.
    ticks: Vec<String>,
    lanes: Vec<Lane>,
    callout: Callout,
    legend: Vec<LegendItem>,
}

#[derive(Debug, Default, Serialize)]
struct Lane {
    role: String,
    location: String,
    spans: Vec<Span>,
    marks: Vec<Mark>,
}

#[derive(Debug, Serialize)]
struct Span {
    from: f64,
    to: f64,
    look: Look,
    label: String,
}

/// An operation, which runs from `from` to `to` and counts at `at`.
#[derive(Debug, Serialize)]
struct Mark {
    at: f64,
    from: f64,
    to: f64,
    look: Look,
    label: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Look {
    Current,
    Outdated,
    Fault,
    Write,
    Response,
    Ok,
    Anomaly,
    /// An error, in a lesson that is about something else.
    Error,
}

/// The text that points at the marked operation.
#[derive(Debug, Serialize)]
struct Callout {
    lane: usize,
    at: f64,
    look: Look,
    text: String,
    /// The lane and the position of each response that the marked user's quorum reads waited for.
    responses: Vec<(usize, f64)>,
}

#[derive(Debug, Serialize)]
struct LegendItem {
    look: Look,
    label: String,
}

impl DiagramSpec {
    fn callout_text(&self, look: Look) -> String {
        match look {
            Look::Anomaly => self.broken.clone(),
            Look::Error => "The same request now fails with an error.".to_owned(),
            _ => self.fixed.clone(),
        }
    }
}

/// Draws the confidence interval of `check` next to its limit. Returns `None` if it has none.
pub(super) fn draw_interval(
    spec: &DiagramSpec,
    role: &str,
    max: f64,
    check: &Check,
) -> Option<Diagram> {
    let (low, high) = check.value.as_ref().ok()?.estimate.interval?;
    let format = |value| amount(check.threshold.selector.metric, value);
    let interval = Span {
        from: low / max,
        to: high / max,
        look: Look::Outdated,
        label: String::new(),
    };

    let look = match check.status {
        Status::Pass => Look::Ok,
        Status::Fail | Status::Inconclusive => Look::Anomaly,
    };
    Some(Diagram {
        subject: spec.subject.clone(),
        ticks: ticks(max, format),
        lanes: vec![Lane {
            role: role.to_owned(),
            spans: vec![interval],
            ..Lane::default()
        }],
        callout: Callout {
            lane: 0,
            at: check.threshold.limit / max,
            look,
            text: spec.callout_text(look),
            responses: Vec::new(),
        },
        legend: vec![LegendItem {
            look: Look::Outdated,
            label: format!("not ruled out: up to {}", format(high)),
        }],
    })
}

fn ticks(length: f64, format: impl Fn(f64) -> String) -> Vec<String> {
    (0..=AXIS_PARTS)
        .map(|part| format(length * f64::from(part) / f64::from(AXIS_PARTS)))
        .collect()
}
