//! Parses a threshold's *subject*: the metric selector to the left of the operator.
//!
//! The syntax is `OPERATION.METRIC{LABELS}.STATISTIC`, as in `read.error_rate.timed_out`. The
//! operation and labels are optional, and most metrics have a default statistic. After an
//! operation, the metric defaults to `latency`, so `read.p99` works.

use edgelag_model::cache::Tier;
use edgelag_model::case::{
    MetricDefinition, MetricKey, MetricName, MetricSelector, OpLabel, Stat, Unit, WRITE_KINDS,
};
use edgelag_model::workload::OpKind;
use edgelag_plan::guarantees::lost_writes_key;

use crate::resolve::thresholds::labels::{ThresholdContext, ThresholdLabels};
use crate::resolve::thresholds::names::{
    diagnose_metric_name, parse_op_prefix, unknown_metric_error,
};
use crate::resolve::thresholds::syntax::{LabelMatcher, Lexeme, Scanner, ThresholdError};
use crate::text::suggestion;

/// The metrics selected by a threshold's left-hand side.
pub(super) struct ThresholdSubject {
    /// The metric name as the user wrote it, for error messages.
    pub(super) name: String,
    /// Never empty. All selected metrics have the same unit.
    pub(super) selectors: Vec<MetricSelector>,
}

impl ThresholdSubject {
    pub(super) fn unit(&self) -> Unit {
        self.selectors[0].metric.unit()
    }
}

/// A threshold's parsed metric expression, before its labels and statistic are resolved.
struct RawSubject<'t> {
    /// The metric name, or the operation name when `latency` is implied.
    name: Lexeme<'t>,
    /// The operation prefix, such as the `read` in `read.error_rate`.
    prefix: Option<OpLabel>,
    metric: &'static MetricDefinition,
    labels: ThresholdLabels<'t>,
    stat: Option<Lexeme<'t>>,
}

/// Parses `text` as a threshold's left-hand side, rejecting any trailing input.
pub(super) fn parse_whole_subject(
    text: &str,
    context: &ThresholdContext,
) -> Result<ThresholdSubject, ThresholdError> {
    let mut scanner = Scanner::new(text);
    let subject = parse_subject(&mut scanner, context)
        .map_err(|error| diagnose_metric_name(text, context).unwrap_or(error))?;

    let rest = scanner.take_remainder();
    if !rest.text.is_empty() {
        let error = ThresholdError::new(rest.range, "unexpected text after the metric");
        return Err(diagnose_metric_name(text, context).unwrap_or(error));
    }
    Ok(subject)
}

/// Parses a threshold's metric expression into selectors. Labels may come before or after the
/// statistic.
pub(super) fn parse_subject(
    scanner: &mut Scanner,
    context: &ThresholdContext,
) -> Result<ThresholdSubject, ThresholdError> {
    let first = scanner.take_name()?;
    let prefix = parse_op_prefix(first.text);
    let second = prefix.and_then(|_| scanner.take_metric_after_dot());
    let name = second.unwrap_or(first);
    let metric = match MetricDefinition::from_name(name.text) {
        Some(metric) => metric,
        None if prefix.is_some() => MetricName::Latency.definition(),
        None => return Err(unknown_metric_error(&name)),
    };

    let mut matchers = scanner.take_labels()?;
    let stat = scanner.take_stat();
    matchers.extend(scanner.take_labels()?);
    let subject = RawSubject {
        name,
        prefix,
        metric,
        labels: ThresholdLabels::new(matchers)?,
        stat,
    };

    let mut metrics = subject.metrics(context)?;
    drop_unused_ops(&mut metrics, context);

    let name = subject.name.text;
    let mut selectors = Vec::new();
    for metric in metrics {
        selectors.push(subject.labels.select(metric, name, context)?);
    }
    Ok(ThresholdSubject {
        name: name.to_owned(),
        selectors,
    })
}

impl RawSubject<'_> {
    fn metrics(&self, context: &ThresholdContext) -> Result<Vec<MetricKey>, ThresholdError> {
        let metric = self.metric.id;
        let stat = self.resolve_stat(context)?;

        let ops = match (self.resolve_op(context)?, metric) {
            (Some(op), _) => vec![op],
            (None, MetricName::ErrorRate | MetricName::Latency) => {
                vec![OpLabel::READ, OpLabel::AllWrites]
            }
            (None, MetricName::StaleRate) => vec![OpLabel::READ],
            (None, _) => vec![OpLabel::All],
        };
        let for_op = |op| MetricKey::for_group(op, metric, stat);
        Ok(ops.into_iter().map(for_op).collect())
    }

    /// Resolves the `tier` label, operation prefix, or `op` label. Returns `None` if the subject
    /// has none of them.
    fn resolve_op(&self, context: &ThresholdContext) -> Result<Option<OpLabel>, ThresholdError> {
        let metric = self.metric;
        if let Some(label) = &self.labels.tier {
            if self.labels.op.is_some()
                || self
                    .prefix
                    .is_some_and(|prefix| !prefix.includes(OpLabel::Op(OpKind::Read)))
            {
                let message = "`tier` can't be combined with an operation";
                return Err(ThresholdError::new(label.value_range.clone(), message));
            }
            return resolve_tier_label(label, metric).map(Some);
        }

        match (self.prefix, &self.labels.op) {
            (None, None) => Ok(None),
            (Some(_), Some(label)) => {
                let message = "the operation is specified twice";
                Err(ThresholdError::new(label.value_range.clone(), message).help("remove `op`"))
            }
            (Some(prefix), None) if metric.ops.iter().any(|&op| prefix.includes(op)) => {
                Ok(Some(prefix))
            }
            (Some(_), None) => {
                let message = format!("`{}` is not reported for this operation", metric.name);
                let help = format!("use just `{}`", metric.name);
                Err(ThresholdError::new(0..self.name.range.end, message).help(help))
            }
            (None, Some(label)) => {
                let op = resolve_op_label(label, metric)?;
                let has_all_writes =
                    matches!(metric.id, MetricName::ErrorRate | MetricName::Latency);
                if has_all_writes && is_only_write_kind(op, context) {
                    return Ok(Some(OpLabel::AllWrites));
                }
                Ok(Some(op))
            }
        }
    }

    /// Resolves the statistic, falling back to the metric's default. Latency and flow time have no
    /// default.
    fn resolve_stat(&self, context: &ThresholdContext) -> Result<Stat, ThresholdError> {
        let metric = self.metric;
        let available = metric.stats_at(self.labels.location());
        // If the metric has no per-location statistics, let `select` reject the `location` label
        // later.
        let available = if available.is_empty() {
            metric.stats
        } else {
            available
        };

        let Some(word) = &self.stat else {
            return match metric.id {
                MetricName::Latency | MetricName::FlowTime => {
                    let name = self.name.text;
                    let message = format!("`{name}` needs a statistic");
                    let help = format!("for example: `{name}.p99`");
                    Err(ThresholdError::new(self.name.range.clone(), message).help(help))
                }
                MetricName::LostWrites => Ok(context
                    .case
                    .map_or(available[0], |case| lost_writes_key(case).stat)),
                _ => Ok(available[0]),
            };
        };
        if let Some(&stat) = available.iter().find(|stat| stat.name() == word.text) {
            return Ok(stat);
        }

        let exists_for_all_locations = metric.stats.iter().any(|stat| stat.name() == word.text);
        let scope = if exists_for_all_locations {
            " for individual locations"
        } else {
            ""
        };
        let stat_names: Vec<&str> = available.iter().map(|stat| stat.name()).collect();
        let message = format!(
            "`{}` has no statistic `{}`{scope}",
            self.name.text, word.text
        );
        let help = format!("available statistics{scope}: {}", stat_names.join(", "));
        Err(ThresholdError::new(word.range.clone(), message).help(help))
    }
}

fn resolve_tier_label(
    label: &LabelMatcher,
    metric: &MetricDefinition,
) -> Result<OpLabel, ThresholdError> {
    let error = |message: String| ThresholdError::new(label.value_range.clone(), message);
    let Some(tier) = Tier::ALL
        .into_iter()
        .find(|tier| tier.name() == label.value)
    else {
        let help = suggestion(&label.value, &Tier::ALL.map(Tier::name), "tiers");
        return Err(error(format!("unknown cache tier `{}`", label.value)).help(help));
    };

    if !metric.ops.contains(&OpLabel::Tier(tier)) {
        return Err(
            error(format!("`{}` is not reported by cache tier", metric.name)).help("remove `tier`"),
        );
    }
    Ok(OpLabel::Tier(tier))
}

fn resolve_op_label(
    label: &LabelMatcher,
    metric: &MetricDefinition,
) -> Result<OpLabel, ThresholdError> {
    let name = &label.value;
    if let Some(&op) = metric.ops.iter().find(|op| op.name() == name) {
        return Ok(op);
    }

    let op_names: Vec<&str> = metric.ops.iter().map(|op| op.name()).collect();
    let message = format!(
        "`{}` is not reported for the operation `{name}`",
        metric.name
    );
    let help = suggestion(name, &op_names, "operations");
    Err(ThresholdError::new(label.value_range.clone(), message).help(help))
}

/// Returns whether `op` is the only kind of write in the case. If so, a threshold on `op` can use
/// the metric for all writes, since no other kind can dilute it.
fn is_only_write_kind(op: OpLabel, context: &ThresholdContext) -> bool {
    let mut write_kinds = WRITE_KINDS.to_vec();
    write_kinds.retain(|&kind| performs(context, kind));
    matches!(write_kinds[..], [kind] if OpLabel::Op(kind) == op)
}

/// Drops metrics for operations that the case never performs, but always keeps at least one. For
/// example, `error_rate` checks only reads in a read-only workload.
fn drop_unused_ops(metrics: &mut Vec<MetricKey>, context: &ThresholdContext) {
    let is_performed = |metric: &MetricKey| {
        metric.row_keys().iter().any(|key| match key.op {
            OpLabel::Op(kind) => performs(context, kind),
            _ => true,
        })
    };

    if metrics.iter().any(is_performed) {
        metrics.retain(is_performed);
    } else {
        metrics.truncate(1);
    }
}

fn performs(context: &ThresholdContext, kind: OpKind) -> bool {
    let Some(case) = context.case else {
        return true;
    };

    case.client_groups.iter().any(|group| {
        // Trace and flash crowd streams override the group's mix.
        group.mix.fraction(kind) > 0.0
            || group
                .streams
                .iter()
                .any(|stream| stream.mix.fraction(kind) > 0.0)
    })
}
