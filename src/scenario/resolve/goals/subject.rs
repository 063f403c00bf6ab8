//! Parses the first half of a goal, which selects figures: `read{location="each"}.p99`.
//!
//! It may also name a metric of `summary.csv`. If a figure shows that metric, the result is the
//! figure, so that both names mean the same.

use edgelag_model::case::{
    Figure, Measure, Metric, MetricName, OpLabel, Selection, Stat, Unit, WRITE_KINDS,
};
use edgelag_model::workload::OpKind;

use crate::resolve::goals::labels::{GoalContext, GoalLabels};
use crate::resolve::goals::names::{
    figure_of_row, figures_named, label_error, unknown_figure_error,
};
use crate::resolve::goals::syntax::{GoalError, LabelMatcher, Lexeme, Scanner};
use crate::text::suggestion;

/// What a goal limits.
pub(super) struct GoalSubject {
    /// The name of the figure or metric as written.
    pub(super) name: String,
    /// At least one. All have the same unit.
    pub(super) selections: Vec<Selection>,
}

impl GoalSubject {
    pub(super) fn unit(&self) -> Unit {
        self.selections[0].figure.unit()
    }

    /// Whether the text is about answered operations, but the figure counts the failed ones.
    pub(super) fn is_complement(&self, figure: Figure) -> bool {
        self.name == MetricName::Availability.name()
            && matches!(figure, Figure::ReadErrorRate | Figure::WriteErrorRate)
    }
}

/// The parts of the text of a subject.
struct SubjectText<'t> {
    name: Lexeme<'t>,
    labels: GoalLabels<'t>,
    stat: Option<Lexeme<'t>>,
}

/// Parses a text that has a subject and no comparison.
pub(super) fn parse_whole_subject(
    text: &str,
    context: &GoalContext,
) -> Result<GoalSubject, GoalError> {
    let mut scanner = Scanner::new(text);
    let subject = parse_subject(&mut scanner, context)
        .map_err(|error| label_error(text, context).unwrap_or(error))?;

    let rest = scanner.take_remainder();
    if !rest.text.is_empty() {
        let error = GoalError::new(rest.range, "unexpected text after the figure");
        return Err(label_error(text, context).unwrap_or(error));
    }
    Ok(subject)
}

/// Parses the name, the labels and the statistic. The labels may come before or after the latter.
pub(super) fn parse_subject(
    scanner: &mut Scanner,
    context: &GoalContext,
) -> Result<GoalSubject, GoalError> {
    let name = scanner.take_name()?;
    let mut matchers = scanner.take_labels()?;
    let stat = scanner.take_stat();
    matchers.extend(scanner.take_labels()?);
    let text = SubjectText {
        name,
        labels: GoalLabels::new(matchers)?,
        stat,
    };

    let mut figures = text.figures(context)?;
    keep_performed(&mut figures, context);

    let name = text.name.text;
    let mut selections = Vec::new();
    for figure in figures {
        selections.push(text.labels.select(figure, name, context)?);
    }
    Ok(GoalSubject {
        name: name.to_owned(),
        selections,
    })
}

impl SubjectText<'_> {
    fn figures(&self, context: &GoalContext) -> Result<Vec<Figure>, GoalError> {
        let named = figures_named(self.name.text);
        let metric = Metric::from_name(self.name.text);

        // Some names, such as `cost`, are both. The metric has more operations and statistics.
        let has_details = self.labels.op.is_some() || self.stat.is_some();
        match metric {
            Some(metric) if named.is_empty() || has_details => {
                self.figures_of_metric(metric, context)
            }
            None if named.is_empty() => Err(unknown_figure_error(&self.name)),
            _ => self.narrow_figures(named),
        }
    }

    /// Applies the operation and the statistic to the figures that the name stands for.
    fn narrow_figures(&self, mut figures: Vec<Figure>) -> Result<Vec<Figure>, GoalError> {
        let name = self.name.text;
        let metric = figures[0].main_measure().definition();

        if let Some(label) = &self.labels.op {
            figures.retain(|&figure| {
                figure != Figure::Throughput && figure.main_measure().op.name() == label.value
            });
            if figures.is_empty() {
                let message = format!(
                    "`{name}` is not reported for the operation `{}`",
                    label.value
                );
                let help = format!("remove `op`, or use the metric `{}`", metric.name);
                return Err(GoalError::new(label.value_range.clone(), message).help(help));
            }
        }

        match (figures[0], &self.stat) {
            (Figure::FlowTime(_) | Figure::Read(_) | Figure::Write(_), None) => {
                let message = format!("`{name}` needs a statistic of the latency");
                let help = format!("write e.g. `{name}.p99`");
                Err(GoalError::new(self.name.range.clone(), message).help(help))
            }
            (_, None) => Ok(figures),
            (Figure::FlowTime(_), _) => Ok(vec![Figure::FlowTime(self.find_stat(metric)?)]),
            (Figure::Read(_), _) => Ok(vec![Figure::Read(self.find_stat(metric)?)]),
            (Figure::Write(_), _) => Ok(vec![Figure::Write(self.find_stat(metric)?)]),
            (_, Some(stat)) => {
                let message = format!("`{name}` has no statistics");
                let help = format!("remove `.{}`", stat.text);
                Err(GoalError::new(stat.range.clone(), message).help(help))
            }
        }
    }

    fn figures_of_metric(
        &self,
        metric: &'static Metric,
        context: &GoalContext,
    ) -> Result<Vec<Figure>, GoalError> {
        let op = match &self.labels.op {
            Some(label) => Some(find_op(label, metric)?),
            None => None,
        };
        let stat = self.find_stat(metric)?;
        let of_op = |op| {
            figure_of_row(Measure {
                op,
                metric: metric.id,
                stat,
            })
        };

        // The mean over the whole run would hide a peak.
        if metric.id == MetricName::Utilization && self.stat.is_none() {
            return Ok(vec![Figure::Utilization]);
        }

        let of_all_writes = match metric.id {
            MetricName::Availability => Some(Figure::WriteErrorRate),
            MetricName::Latency => Some(Figure::Write(stat)),
            _ => None,
        };
        Ok(match (op, of_all_writes) {
            (Some(op), Some(writes)) if is_only_kind_of_write(op, context) => vec![writes],
            (Some(op), _) => vec![of_op(op)],
            (None, Some(writes)) => vec![of_op(OpLabel::READ), writes],
            (None, None) if metric.id == MetricName::StaleRate || metric.ops.len() == 1 => {
                metric.ops.iter().copied().map(of_op).collect()
            }
            (None, None) => vec![of_op(OpLabel::All)],
        })
    }

    /// The statistic that the text names, or else the default one of the metric.
    fn find_stat(&self, metric: &Metric) -> Result<Stat, GoalError> {
        let available = metric.stats_at(self.labels.location());
        // Without statistics for single locations, the label `location` gets an error of its own.
        let available = if available.is_empty() {
            metric.stats
        } else {
            available
        };

        let Some(word) = &self.stat else {
            return Ok(available[0]);
        };
        if let Some(&stat) = available.iter().find(|stat| stat.name() == word.text) {
            return Ok(stat);
        }

        let exists_for_all_locations = metric.stats.iter().any(|stat| stat.name() == word.text);
        let scope = if exists_for_all_locations {
            " for single locations"
        } else {
            ""
        };
        let known: Vec<&str> = available.iter().map(|stat| stat.name()).collect();
        let message = format!(
            "`{}` has no statistic `{}`{scope}",
            self.name.text, word.text
        );
        let help = format!("available statistics{scope}: {}", known.join(", "));
        Err(GoalError::new(word.range.clone(), message).help(help))
    }
}

fn find_op(label: &LabelMatcher, metric: &Metric) -> Result<OpLabel, GoalError> {
    let name = &label.value;
    if let Some(&op) = metric.ops.iter().find(|op| op.name() == name) {
        return Ok(op);
    }

    let known: Vec<&str> = metric.ops.iter().map(|op| op.name()).collect();
    let message = format!(
        "`{}` is not reported for the operation `{name}`",
        metric.name
    );
    let help = suggestion(name, &known, "operations");
    Err(GoalError::new(label.value_range.clone(), message).help(help))
}

/// Whether the rows of this operation cover all writes of the case. Otherwise the other kinds of
/// writes would dilute a goal about this one.
fn is_only_kind_of_write(op: OpLabel, context: &GoalContext) -> bool {
    let mut performed = WRITE_KINDS.to_vec();
    performed.retain(|&kind| performs(context, kind));
    matches!(performed[..], [kind] if OpLabel::Op(kind) == op)
}

/// Removes the figures about operations that the case does not have, unless none would remain:
/// `failed` is no goal for writes if nobody writes.
fn keep_performed(figures: &mut Vec<Figure>, context: &GoalContext) {
    let is_performed = |figure: &Figure| {
        figure.measures().iter().any(|measure| match measure.op {
            OpLabel::Op(kind) => performs(context, kind),
            _ => true,
        })
    };

    if figures.iter().any(is_performed) {
        figures.retain(is_performed);
    } else {
        figures.truncate(1);
    }
}

fn performs(context: &GoalContext, kind: OpKind) -> bool {
    let Some(case) = context.case else {
        return true;
    };

    case.populations.iter().any(|clients| {
        // The streams of traces and of flash crowds have mixes of their own.
        clients.mix.share(kind) > 0.0
            || clients
                .streams
                .iter()
                .any(|stream| stream.mix.share(kind) > 0.0)
    })
}
