//! Parses the first half of a gate, which selects rows of the results: `latency{op="read"}.p99`.

use crate::resolve::gates::syntax::{GateError, LabelMatcher, Lexeme, Scanner};
use crate::text::{nearest, suggestion};
use edgelag_core::case::{
    Case, EACH_LOCATION, KEY_METRICS, METRICS, Measure, Metric, MetricName, OpLabel, RowSelection,
    Stat,
};
use edgelag_core::model::topology::locations_named;

/// Maximum number of names that a line of help lists.
const MAX_LISTED_NAMES: usize = 12;

/// A metric is suggested for an unknown name only if both share at least this many consecutive
/// letters. Shorter matches occur by chance.
const MIN_COMMON_PART: usize = 4;

/// Only this many letters of a misspelt metric are compared.
const MAX_COMPARED_LENGTH: usize = 40;

/// The names that a gate may use.
pub(crate) struct GateNames<'c> {
    namespaces: Vec<&'c str>,
    /// The locations of the case. `None` if an earlier error kept them from being resolved; every
    /// name of a location is then accepted.
    locations: Option<Vec<&'c str>>,
}

impl<'c> GateNames<'c> {
    pub(crate) fn of(case: &'c Case) -> GateNames<'c> {
        let namespaces = case
            .namespaces
            .iter()
            .map(|namespace| namespace.name.as_str());
        let locations = case.locations.iter().map(|location| location.name.as_str());
        GateNames {
            namespaces: namespaces.collect(),
            locations: Some(locations.collect()),
        }
    }

    pub(crate) fn without_locations(namespaces: Vec<&'c str>) -> GateNames<'c> {
        GateNames {
            namespaces,
            locations: None,
        }
    }
}

/// Parses a text that selects rows and has no comparison.
pub(super) fn parse_selection(text: &str, names: &GateNames) -> Result<RowSelection, GateError> {
    let mut scanner = Scanner::new(text);
    let rows = parse_rows(&mut scanner, names)
        .map_err(|error| display_name_error(text).unwrap_or(error))?;

    let rest = scanner.take_remainder();
    if !rest.text.is_empty() {
        let error = GateError::new(rest.range, "unexpected text after the metric");
        return Err(display_name_error(text).unwrap_or(error));
    }
    Ok(rows)
}

/// Parses the metric, its labels and its statistic.
pub(super) fn parse_rows(
    scanner: &mut Scanner,
    names: &GateNames,
) -> Result<RowSelection, GateError> {
    let metric = find_metric(scanner.take_metric()?)?;

    let mut namespace = None;
    let mut location = None;
    let mut op = None;
    let mut seen_keys = Vec::new();
    for label in scanner.take_labels()? {
        let key = label.key.text;
        if seen_keys.contains(&key) {
            return Err(GateError::new(
                label.key.range,
                format!("`{key}` is given twice"),
            ));
        }
        seen_keys.push(key);

        match key {
            "namespace" => namespace = Some(find_namespace(label, names)?),
            "location" => location = Some(find_location(label, metric, names)?),
            "op" => op = Some(find_op(label, metric)?),
            _ => return Err(unknown_label_error(label.key)),
        }
    }

    let available_stats = metric.stats_at(location.as_deref());
    let stat = match scanner.take_stat() {
        Some(word) => find_stat(word, metric, available_stats)?,
        None => available_stats[0],
    };

    Ok(RowSelection {
        metric,
        namespace,
        location,
        op: op.or(metric.default_op()),
        stat,
    })
}

fn unknown_label_error(key: Lexeme) -> GateError {
    let help = match nearest(key.text, &["namespace", "location", "op"]) {
        Some(similar) => format!("did you mean `{similar}`?"),
        None => "labels are namespace, location and op".to_owned(),
    };
    GateError::new(key.range, format!("unknown label `{}`", key.text)).help(help)
}

fn find_metric(name: Lexeme) -> Result<&'static Metric, GateError> {
    if let Some(metric) = Metric::from_name(name.text) {
        return Ok(metric);
    }

    let names: Vec<&str> = METRICS.iter().map(|metric| metric.name).collect();
    let help = match probable_metric(name.text, &names) {
        Some(similar) => format!("did you mean `{similar}`?"),
        None => "`edgelag metrics` lists all metrics".to_owned(),
    };
    Err(GateError::new(name.range, format!("unknown metric `{}`", name.text)).help(help))
}

/// The metric that somebody who writes an unknown name probably means.
fn probable_metric<'n>(unknown: &str, names: &'n [&'n str]) -> Option<&'n str> {
    let words_for_availability = ["error", "fail", "success", "uptime"];
    if words_for_availability
        .iter()
        .any(|word| unknown.contains(word))
    {
        return Some("availability");
    }
    nearest(unknown, names).or_else(|| name_with_common_part(unknown, names))
}

/// The name that has the longest part in common with `unknown`, such as `stale_rate` for
/// `staleness`.
fn name_with_common_part<'n>(unknown: &str, names: &[&'n str]) -> Option<&'n str> {
    let letters: Vec<char> = unknown
        .to_lowercase()
        .chars()
        .take(MAX_COMPARED_LENGTH)
        .collect();

    for length in (MIN_COMMON_PART..=letters.len()).rev() {
        let parts: Vec<String> = letters.windows(length).map(String::from_iter).collect();
        for &name in names {
            if parts.iter().any(|part| name.contains(part)) {
                return Some(name);
            }
        }
    }
    None
}

fn find_namespace(label: LabelMatcher, names: &GateNames) -> Result<String, GateError> {
    if label.value == "*" || names.namespaces.contains(&label.value.as_str()) {
        Ok(label.value)
    } else {
        Err(unknown_name_error(label, &names.namespaces))
    }
}

fn find_location(
    label: LabelMatcher,
    metric: &Metric,
    names: &GateNames,
) -> Result<String, GateError> {
    if label.value == "*" {
        let message = "`*` could mean all locations together, or each of them";
        let help = "remove `location` for all together, or write location=\"each\"";
        return Err(GateError::new(label.value_range, message).help(help));
    }

    let location = match &names.locations {
        Some(locations) if label.value != EACH_LOCATION => {
            match location_code(&label.value, locations) {
                Some(code) => code.to_owned(),
                None => return Err(unknown_name_error(label, locations)),
            }
        }
        _ => label.value,
    };

    if metric.at_locations.is_empty() {
        let message = format!(
            "`{}` is reported only for all locations together",
            metric.name
        );
        return Err(GateError::new(label.value_range, message).help("remove `location`"));
    }
    Ok(location)
}

/// Finds `name` among the `locations`, and returns the code that results use for it. For example,
/// both `FRA` and `Frankfurt` give `FRA`.
fn location_code<'n>(name: &'n str, locations: &[&str]) -> Option<&'n str> {
    if locations.contains(&name) {
        return Some(name);
    }
    locations_named(name)
        .into_iter()
        .map(|city| city.name)
        .find(|code| locations.contains(code))
}

/// The error for a label whose value is none of the `known` namespaces or locations.
fn unknown_name_error(label: LabelMatcher, known: &[&str]) -> GateError {
    let help = if let Some(similar) = nearest(&label.value, known) {
        format!("did you mean `{similar}`?")
    } else if known.len() > MAX_LISTED_NAMES {
        let (listed, more) = known.split_at(MAX_LISTED_NAMES);
        format!(
            "available names: {} and {} more",
            listed.join(", "),
            more.len()
        )
    } else {
        format!("available names: {}", known.join(", "))
    };

    let message = format!("the scenario has no {} `{}`", label.key.text, label.value);
    GateError::new(label.value_range, message).help(help)
}

fn find_op(label: LabelMatcher, metric: &Metric) -> Result<OpLabel, GateError> {
    let name = label.value;
    if let Some(&op) = metric.ops.iter().find(|op| op.name() == name) {
        return Ok(op);
    }

    let message = format!(
        "`{}` is not reported for the operation `{name}`",
        metric.name
    );
    let known: Vec<&str> = metric.ops.iter().map(|op| op.name()).collect();
    let help = suggestion(&name, &known, "operations");
    Err(GateError::new(label.value_range, message).help(help))
}

fn find_stat(name: Lexeme, metric: &Metric, available: &[Stat]) -> Result<Stat, GateError> {
    if let Some(&stat) = available.iter().find(|stat| stat.name() == name.text) {
        return Ok(stat);
    }

    let exists_for_all_locations = metric.stats.iter().any(|stat| stat.name() == name.text);
    let scope = if exists_for_all_locations {
        " for single locations"
    } else {
        ""
    };
    let message = format!("`{}` has no statistic `{}`{scope}", metric.name, name.text);
    let known: Vec<&str> = available.iter().map(|stat| stat.name()).collect();
    let help = format!("available statistics{scope}: {}", known.join(", "));
    Err(GateError::new(name.range, message).help(help))
}

/// A better error for an invalid gate that uses a display name from the tables of results. For
/// `read p99`, the error suggests `latency{op=read}.p99`.
///
/// Returns `None` if the text does not start with a display name.
pub(super) fn display_name_error(text: &str) -> Option<GateError> {
    let name = text.split(['<', '>', '=', '!']).next()?.trim_end();
    let words: Vec<&str> = name.split_whitespace().collect();
    if words.len() < 2 {
        return None;
    }
    let Measure { op, metric, stat } = measure_with_display_name(&words.join(" ").to_lowercase())?;
    let metric = metric.definition();

    let mut selection = metric.name.to_owned();
    if op != OpLabel::All && metric.ops.len() != 1 {
        selection.push_str(&format!("{{op={op}}}"));
    }
    if stat != metric.default_stat(None) {
        selection.push_str(&format!(".{stat}"));
    }

    let error = GateError::new(0..name.len(), format!("unknown metric `{name}`"));
    Some(error.help(format!("write it as `{selection}`")))
}

/// The measure that tables show under this name.
fn measure_with_display_name(name: &str) -> Option<Measure> {
    if let Some(key_metric) = KEY_METRICS
        .iter()
        .find(|key_metric| key_metric.name == name)
    {
        return Some(key_metric.measure);
    }

    for metric in METRICS {
        for &op in metric.ops {
            for &stat in metric.stats {
                let measure = Measure {
                    op,
                    metric: metric.id,
                    stat,
                };
                // Users also write two short forms. `read latency` omits the statistic and means
                // the first statistic of the metric. `read p99` omits the metric and means the
                // latency.
                //
                // Tables never show the statistic `rate`, so asking for it gives the name without a
                // statistic.
                let without_stat = measure.with_stat(Stat::Rate).name_in_tables();
                if name == measure.name_in_tables()
                    || name == without_stat
                    || (metric.id == MetricName::Latency && name == format!("{op} {stat}"))
                {
                    return Some(measure);
                }
            }
        }
    }
    None
}
