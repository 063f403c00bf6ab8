//! Parses gates and checks their names against a case.

use std::ops::Range;

use crate::resolve::gates::TextError;
use crate::resolve::gates::bound::bound;
use crate::resolve::gates::syntax::{Label, Part, Reader, normalise_spaces};
use crate::resolve::gates::table_names::in_gate_syntax;
use crate::text::{nearest, suggestion};
use edgelag_core::case::Case;
use edgelag_core::case::METRICS;
use edgelag_core::case::Metric;
use edgelag_core::case::{EACH_LOCATION, GateCondition, GateOperator, RowSelection};
use edgelag_core::model::topology::locations_named;

/// The names that a gate may use.
pub(crate) struct KnownNames<'c> {
    namespaces: Vec<&'c str>,
    /// `None` if they are not resolved yet: all names are accepted.
    locations: Option<Vec<&'c str>>,
}

impl<'c> KnownNames<'c> {
    pub(crate) fn new(case: &'c Case) -> KnownNames<'c> {
        KnownNames {
            namespaces: case
                .namespaces
                .iter()
                .map(|namespace| namespace.name.as_str())
                .collect(),
            locations: Some(
                case.locations
                    .iter()
                    .map(|place| place.name.as_str())
                    .collect(),
            ),
        }
    }

    pub(crate) fn without_locations(namespaces: Vec<&'c str>) -> KnownNames<'c> {
        KnownNames {
            namespaces,
            locations: None,
        }
    }
}

const COMPARISONS: [(&str, GateOperator); 5] = [
    ("<", GateOperator::Less),
    ("<=", GateOperator::LessOrEqual),
    (">", GateOperator::Greater),
    (">=", GateOperator::GreaterOrEqual),
    ("==", GateOperator::Equal),
];

/// Parses a whole gate.
pub(crate) fn gate(text: &str, known: &KnownNames) -> Result<GateCondition, TextError> {
    parse_gate(text, known).map_err(|error| with_gate_syntax(text, error))
}

/// Parses a selection of rows without a comparison.
pub(crate) fn selection(text: &str, known: &KnownNames) -> Result<RowSelection, TextError> {
    parse_selection(text, known).map_err(|error| with_gate_syntax(text, error))
}

/// If the text names a metric as tables do, the error says how to write it.
fn with_gate_syntax(text: &str, error: TextError) -> TextError {
    match in_gate_syntax(text) {
        Some((name, metric)) => TextError::new(0..name.len(), format!("unknown metric `{name}`"))
            .help(format!("write it as `{metric}`")),
        None => error,
    }
}

fn parse_gate(text: &str, known: &KnownNames) -> Result<GateCondition, TextError> {
    let mut reader = Reader::new(text);
    let rows = parse_rows(&mut reader, known)?;
    let (sign, at) = reader.comparison();
    let operator = COMPARISONS.iter().find(|(symbol, _)| *symbol == sign);
    let Some(&(_, operator)) = operator else {
        let at = if sign.is_empty() { reader.here() } else { at };
        let found_text = if sign.is_empty() {
            String::new()
        } else {
            format!(", found `{sign}`")
        };
        let error = TextError::new(at, format!("expected a comparison{found_text}"));
        return Err(error.help("a gate compares with <, <=, >, >= or =="));
    };
    let (value, value_at) = reader.remainder();
    if value.is_empty() {
        return Err(TextError::new(
            value_at,
            "expected a value after the comparison",
        ));
    }
    let bound = bound(value, value_at.clone(), rows.metric, rows.stat)?;
    check_comparison(operator, at, value_at, bound, &rows)?;
    Ok(GateCondition {
        text: normalise_spaces(text, " "),
        rows,
        operator,
        bound,
    })
}

fn parse_selection(text: &str, known: &KnownNames) -> Result<RowSelection, TextError> {
    let mut reader = Reader::new(text);
    let rows = parse_rows(&mut reader, known)?;
    match reader.remainder() {
        ("", _) => Ok(rows),
        (_, at) => Err(TextError::new(at, "unexpected text after the metric")),
    }
}

/// Rejects comparisons that no number of trials can decide, and those that always or never hold.
fn check_comparison(
    operator: GateOperator,
    sign: Range<usize>,
    value: Range<usize>,
    bound: f64,
    rows: &RowSelection,
) -> Result<(), TextError> {
    let RowSelection {
        metric: Metric { name, .. },
        stat,
        ..
    } = rows;
    let is_share = rows.metric.is_share(stat);
    let is_extreme = bound == 0.0 || (bound == 1.0 && is_share);
    let (always, never) = ("so the gate always passes", "so the gate always fails");
    let decided = match operator {
        GateOperator::Equal if !is_extreme => {
            let problem = format!("`{name}` cannot be tested for exactly this value");
            let help =
                "`==` works only with 0 (none was observed) and, for shares, with 100% (all were)";
            return Err(TextError::new(sign, problem)
                .help(help)
                .help("otherwise use <, <=, > or >="));
        }
        GateOperator::Equal => None,
        GateOperator::Less => (bound == 0.0).then_some(("below", never)),
        GateOperator::LessOrEqual => (bound == 1.0 && is_share).then_some(("above", always)),
        GateOperator::Greater => (bound == 1.0 && is_share).then_some(("above", never)),
        GateOperator::GreaterOrEqual => (bound == 0.0).then_some(("below", always)),
    };
    match decided {
        None => Ok(()),
        Some((beyond, result)) => {
            let help = if is_share {
                "use `== 0` to require that none was observed, and `== 100%` for all"
            } else {
                "use a value above 0"
            };
            Err(TextError::new(
                value,
                format!("`{name}` is never {beyond} this value, {result}"),
            )
            .help(help))
        }
    }
}

fn parse_rows(reader: &mut Reader, known: &KnownNames) -> Result<RowSelection, TextError> {
    let metric = find_metric(reader.metric()?)?;
    let mut rows = RowSelection {
        metric,
        namespace: None,
        location: None,
        op: None,
        stat: metric.stats_at(None)[0],
    };
    let mut seen: Vec<&str> = Vec::new();
    for Label {
        key: (key, key_at),
        name,
        name_at,
    } in reader.labels()?
    {
        if seen.contains(&key) {
            return Err(TextError::new(key_at, format!("`{key}` is given twice")));
        }
        seen.push(key);
        match key {
            "namespace" if name == "*" => rows.namespace = Some(name),
            "namespace" => {
                rows.namespace = Some(find_name(&name, name_at, &known.namespaces, "namespace")?);
            }
            "location" if name == "*" => {
                let problem = "`*` could mean all locations together, or each of them";
                let help = "remove `location` for all together, or write location=\"each\"";
                return Err(TextError::new(name_at, problem).help(help));
            }
            "location" => rows.location = Some(find_location(name, name_at, metric, known)?),
            "op" => rows.op = Some(find_op(&name, name_at, metric)?),
            _ => {
                let help = match nearest(key, &["namespace", "location", "op"]) {
                    Some(near) => format!("did you mean `{near}`?"),
                    None => "labels are namespace, location and op".to_owned(),
                };
                return Err(TextError::new(key_at, format!("unknown label `{key}`")).help(help));
            }
        }
    }
    let stats = metric.stats_at(rows.location.as_deref());
    rows.op = rows
        .op
        .or_else(|| metric.ops.first().copied().filter(|op| *op == "*"));
    rows.stat = match reader.stat() {
        Some(part) => find_stat(part, metric, stats)?,
        None => stats[0],
    };
    Ok(rows)
}

fn find_metric((name, at): Part) -> Result<&'static Metric, TextError> {
    if let Some(metric) = METRICS.iter().find(|metric| metric.name == name) {
        return Ok(metric);
    }
    let names: Vec<&str> = METRICS.iter().map(|metric| metric.name).collect();
    let means_failures = ["error", "fail", "success", "uptime"]
        .iter()
        .any(|part| name.contains(part));
    let similar = || nearest(name, &names).or_else(|| name_with_common_part(name, &names));
    let help = match if means_failures {
        Some("availability")
    } else {
        similar()
    } {
        Some(near) => format!("did you mean `{near}`?"),
        None => "`edgelag metrics` lists all metrics".to_owned(),
    };
    Err(TextError::new(at, format!("unknown metric `{name}`")).help(help))
}

/// Shorter common parts of two names are chance.
const MIN_COMMON_PART: usize = 4;

/// The name that has the longest part in common with `name`, such as `stale_rate` for `staleness`.
fn name_with_common_part<'n>(name: &str, names: &[&'n str]) -> Option<&'n str> {
    let letters: Vec<char> = name
        .to_lowercase()
        .chars()
        .take(MAX_COMPARED_LENGTH)
        .collect();
    let has_part = |known: &str, length: usize| {
        letters
            .windows(length)
            .any(|part| known.contains(&part.iter().collect::<String>()))
    };
    let lengths = (MIN_COMMON_PART..=letters.len()).rev();
    lengths
        .flat_map(|length| {
            names
                .iter()
                .copied()
                .filter(move |known| has_part(known, length))
        })
        .next()
}

/// Only this many letters of a misspelt metric are compared.
const MAX_COMPARED_LENGTH: usize = 40;

fn find_location(
    name: String,
    at: Range<usize>,
    metric: &Metric,
    known: &KnownNames,
) -> Result<String, TextError> {
    let name = match &known.locations {
        _ if name == EACH_LOCATION => name,
        None => name,
        Some(locations) => {
            let is_known = |name: &str| locations.contains(&name);
            let city = locations_named(&name)
                .into_iter()
                .find(|city| is_known(city.name));
            let code = city
                .filter(|_| !is_known(&name))
                .map_or(name.as_str(), |city| city.name);
            find_name(code, at.clone(), locations, "location")?
        }
    };
    if metric.at_locations.is_empty() {
        let problem = format!(
            "`{}` is reported only for all locations together",
            metric.name
        );
        return Err(TextError::new(at, problem).help("remove `location`"));
    }
    Ok(name)
}

fn find_op(name: &str, at: Range<usize>, metric: &Metric) -> Result<&'static str, TextError> {
    let ops = metric.ops;
    ops.iter().copied().find(|op| *op == name).ok_or_else(|| {
        let problem = format!(
            "`{}` is not reported for the operation `{name}`",
            metric.name
        );
        let help = suggestion(name, ops, "operations");
        TextError::new(at, problem).help(help)
    })
}

fn find_stat(
    (name, at): Part,
    metric: &Metric,
    stats: &'static [&'static str],
) -> Result<&'static str, TextError> {
    let known_stat = stats.iter().copied().find(|stat| *stat == name);
    known_stat.ok_or_else(|| {
        let is_for_all_locations = metric.stats.contains(&name);
        let (problem, scope) = if is_for_all_locations {
            (
                format!(
                    "`{}` has no statistic `{name}` for single locations",
                    metric.name
                ),
                " for single locations",
            )
        } else {
            (format!("`{}` has no statistic `{name}`", metric.name), "")
        };
        TextError::new(at, problem)
            .help(format!("available statistics{scope}: {}", stats.join(", ")))
    })
}

/// Maximum number of names that a help line lists.
const MAX_NAMES: usize = 12;

fn find_name(
    name: &str,
    at: Range<usize>,
    names: &[&str],
    kind: &str,
) -> Result<String, TextError> {
    if names.contains(&name) {
        return Ok(name.to_owned());
    }
    let help = if let Some(near) = nearest(name, names) {
        format!("did you mean `{near}`?")
    } else {
        let more = names.len().saturating_sub(MAX_NAMES);
        let more = if more > 0 {
            format!(" and {more} more")
        } else {
            String::new()
        };
        let shown = &names[..names.len().min(MAX_NAMES)];
        format!("available names: {}{more}", shown.join(", "))
    };
    Err(TextError::new(at, format!("the scenario has no {kind} `{name}`")).help(help))
}
