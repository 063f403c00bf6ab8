//! Tests that a corrupted measurement file can't silently skew calibration.
//!
//! With every tenth line corrupted, a file in any format must either be rejected or satisfy these
//! properties:
//!
//! - Every line is parsed or reported as skipped.
//! - Arrival rates stay within 20%, unless a new warning appears.
//! - If the corrupted lines are visibly malformed, the 20% rule also applies to per-operation rates
//!   and typical latencies.

use std::collections::{BTreeMap, BTreeSet};

use toml::{Table, Value};

use edgelag_measure::{LineCount, LocationAliases, MeasurementFile, ReadPurpose, fragment};

use super::specimens::specimens;
use super::try_calibrate;

const MAX_CHANGE: f64 = 0.2;
/// Extra relative tolerance, because calibration rounds rates to three significant digits.
const ROUNDING_TOLERANCE: f64 = 0.005;
/// One in every `STRIDE` lines is corrupted.
const STRIDE: usize = 10;

struct Corruption {
    name: &'static str,
    effect: Effect,
    /// Corrupts one line, including its terminator. The second argument is a seed less than
    /// `STRIDE`.
    apply: fn(&str, usize) -> String,
}

#[derive(Clone, Copy, PartialEq)]
enum Effect {
    /// Overwrites the whole line, so the parser must skip it.
    Destroys,
    /// Leaves the line visibly malformed.
    Garbles,
    /// Drops or duplicates a line, which may leave the file well-formed.
    ChangesLines,
    /// Alters a number. Only a comparison with other lines can reveal the change.
    ChangesNumber,
}

const CORRUPTIONS: [Corruption; 11] = [
    Corruption {
        name: "foreign text",
        effect: Effect::Destroys,
        apply: |_, _| "Killed\n".to_owned(),
    },
    Corruption {
        name: "zeros after a crash",
        effect: Effect::Destroys,
        apply: |line, _| "\0".repeat(line.len()) + "\n",
    },
    Corruption {
        name: "a stray quote",
        effect: Effect::Garbles,
        apply: |line, _| format!("\"{line}"),
    },
    Corruption {
        name: "a lost beginning",
        effect: Effect::Garbles,
        apply: |line, _| line[line.floor_char_boundary(line.len() / 2)..].to_owned(),
    },
    Corruption {
        name: "a lost end",
        effect: Effect::Garbles,
        apply: |line, _| format!("{}\n", &line[..line.floor_char_boundary(line.len() / 2)]),
    },
    Corruption {
        name: "a lost line break",
        effect: Effect::Garbles,
        apply: |line, _| line.trim_end().to_owned(),
    },
    Corruption {
        name: "a lost line",
        effect: Effect::ChangesLines,
        apply: |_, _| String::new(),
    },
    Corruption {
        name: "a repeated line",
        effect: Effect::ChangesLines,
        apply: |line, _| line.repeat(2),
    },
    Corruption {
        name: "a wrong digit",
        effect: Effect::ChangesNumber,
        apply: |line, nth| replace_first_digit(line, nth, |digit| ((digit + 1) % 10).to_string()),
    },
    Corruption {
        name: "a repeated digit",
        effect: Effect::ChangesNumber,
        apply: |line, nth| replace_first_digit(line, nth, |digit| format!("{digit}{digit}")),
    },
    Corruption {
        name: "a lost digit",
        effect: Effect::ChangesNumber,
        apply: |line, nth| replace_first_digit(line, nth, |_| String::new()),
    },
];

/// Replaces the leading digit of the `nth` number in `line`. `nth` wraps around.
fn replace_first_digit(line: &str, nth: usize, replace: fn(u8) -> String) -> String {
    let bytes = line.as_bytes();
    let starts_number =
        |&at: &usize| bytes[at].is_ascii_digit() && (at == 0 || !bytes[at - 1].is_ascii_digit());

    let mut damaged = line.to_owned();
    if let Some(at) = (0..bytes.len()).filter(starts_number).cycle().nth(nth) {
        damaged.replace_range(at..=at, &replace(bytes[at] - b'0'));
    }
    damaged
}

impl Corruption {
    /// Corrupts every tenth line of `text`, starting at index `first`.
    fn corrupt(&self, text: &str, first: usize) -> String {
        let mut lines: Vec<String> = text.split_inclusive('\n').map(str::to_owned).collect();
        for line in lines.iter_mut().skip(first).step_by(STRIDE) {
            *line = (self.apply)(line, first);
        }
        lines.concat()
    }
}

/// The user-visible result of calibrating from one file. The maps are keyed by TOML path.
#[derive(Default)]
struct Calibration {
    lines: LineCount,
    /// The scenario fragment, or `None` if the file has no usable data.
    text: Option<String>,
    warnings: Vec<String>,
    /// Arrival rates in requests per second. `operation_rates` uses the same unit.
    rates: BTreeMap<String, f64>,
    operation_rates: BTreeMap<String, f64>,
    /// Typical latencies in nanoseconds.
    typical_latencies: BTreeMap<String, f64>,
}

impl Calibration {
    /// Calibrates from `text`. Returns `None` if the file fails to parse.
    fn new(name: &str, text: &str) -> Option<Calibration> {
        let file = MeasurementFile::read(name, text.as_bytes(), ReadPurpose::Calibration).ok()?;
        let mut calibration = Calibration {
            lines: file.lines().clone(),
            ..Calibration::default()
        };

        if let Ok(fragment) = fragment(vec![file], &LocationAliases::new()) {
            calibration.collect_values("", &fragment.text.parse().expect(&fragment.text));
            calibration.text = Some(fragment.text);
            calibration.warnings = fragment.warnings;
        }
        Some(calibration)
    }

    fn collect_values(&mut self, path: &str, table: &Table) {
        if let Some(arrivals) = table.get("arrivals") {
            let rate = arrivals["poisson"].as_str().unwrap().trim_end_matches("/s");
            let rate: f64 = rate.parse().unwrap();
            self.rates.insert(path.to_owned(), rate);

            let mix = table.get("mix").and_then(Value::as_table);
            for (operation, fraction) in mix.into_iter().flatten() {
                let name = format!("{path}.{operation}");
                self.operation_rates.insert(name, rate * number(fraction));
            }
            return;
        }

        for (key, value) in table {
            let path = format!("{path}.{key}");
            if let Some(nanos) = typical_latency(value) {
                self.typical_latencies.insert(path, nanos);
            } else if let Some(inner) = value.as_table() {
                self.collect_values(&path, inner);
            }
        }
    }

    /// Returns whether the corruption triggered a warning that `intact` lacks. Warnings that differ
    /// only in their numbers count as equal, since they don't alert the user to the corruption.
    fn has_new_warning(&self, intact: &Calibration) -> bool {
        let normalize = |warning: &String| warning.replace(|c: char| !c.is_alphabetic(), "");
        let baseline: BTreeSet<String> = intact.warnings.iter().map(normalize).collect();
        self.warnings
            .iter()
            .any(|warning| !baseline.contains(&normalize(warning)))
    }
}

fn number(value: &Value) -> f64 {
    value.clone().try_into().unwrap()
}

/// Returns a latency distribution's median in nanoseconds, falling back to its minimum.
fn typical_latency(value: &Value) -> Option<f64> {
    if let Some(text) = value.as_str() {
        let has_unit = text.ends_with('s');
        return edgelag_base::parse_measured_nanos(text, 1.0).filter(|_| has_unit);
    }
    let Some(knots) = value.get("quantiles") else {
        return typical_latency(value.get("p50").or_else(|| value.get("by"))?);
    };

    let knots = knots.as_array()?;
    let above = knots.iter().position(|knot| number(&knot["at"]) >= 0.5)?;
    let [low, high] = [&knots[above - 1], &knots[above]];
    let progress = (0.5 - number(&low["at"])) / (number(&high["at"]) - number(&low["at"]));
    let [low, high] = [
        typical_latency(&low["value"])?,
        typical_latency(&high["value"])?,
    ];
    Some(low + progress * (high - low))
}

/// Describes each value that changed by more than the tolerance. A value missing from `after`
/// counts as 0.
fn excessive_changes(before: &BTreeMap<String, f64>, after: &BTreeMap<String, f64>) -> Vec<String> {
    let mut changes = Vec::new();
    for (name, before) in before {
        let after = after.get(name).copied().unwrap_or(0.0);
        if (after - before).abs() > (MAX_CHANGE + ROUNDING_TOLERANCE) * before {
            changes.push(format!("{name} is {after} instead of {before}"));
        }
    }
    changes
}

/// Checks that every line in the corrupted `text` was parsed or reported as skipped, and returns
/// the violations.
fn line_count_violations(text: &str, damaged: &Calibration, destroyed: usize) -> Vec<String> {
    let mut violations = Vec::new();
    let lines = &damaged.lines;
    let total = text.lines().count();
    let skipped = lines.unneeded() + lines.unreadable();
    if lines.read() + skipped != total || skipped < destroyed {
        violations.push(format!("of {total} lines: {lines:?}"));
    }

    let Some(fragment) = &damaged.text else {
        return violations;
    };
    if skipped > 0 && !fragment.contains(&format!("{} of {total} lines read", lines.read())) {
        violations.push(format!("{skipped} skipped lines are not reported"));
    }
    let warning = format!("{} of {total} lines cannot be read", lines.unreadable());
    if lines.unreadable() > 0 && !damaged.warnings.concat().contains(&warning) {
        violations.push(format!("no warning says: {warning}"));
    }
    violations
}

fn silent_changes(intact: &Calibration, damaged: &Calibration, effect: Effect) -> Vec<String> {
    if damaged.text.is_none() || damaged.has_new_warning(intact) {
        return Vec::new();
    }

    let mut changes = excessive_changes(&intact.rates, &damaged.rates);
    if matches!(effect, Effect::Destroys | Effect::Garbles) {
        let rates = &damaged.operation_rates;
        changes.extend(excessive_changes(&intact.operation_rates, rates));

        // Ignore latencies that the corruption removed from the output, since they can't mislead
        // the user.
        let mut latencies = intact.typical_latencies.clone();
        latencies.retain(|name, _| damaged.typical_latencies.contains_key(name));
        changes.extend(excessive_changes(&latencies, &damaged.typical_latencies));
    }
    changes
}

#[test]
#[ignore = "slow"]
fn corruption_is_harmless_or_reported() {
    let mut violations = Vec::new();
    for (name, text) in specimens() {
        let intact = Calibration::new(name, &text).expect(name);
        assert_eq!(intact.lines.unreadable(), 0, "{name}");

        for corruption in &CORRUPTIONS {
            for first in 0..STRIDE.min(text.lines().count()) {
                let damaged_text = corruption.corrupt(&text, first);
                let Some(damaged) = Calibration::new(name, &damaged_text) else {
                    continue;
                };
                let destroyed = match corruption.effect {
                    Effect::Destroys => text.lines().skip(first).step_by(STRIDE).count(),
                    _ => 0,
                };

                let mut case_violations = line_count_violations(&damaged_text, &damaged, destroyed);
                case_violations.extend(silent_changes(&intact, &damaged, corruption.effect));
                let case = format!("{name}, {} from line {}", corruption.name, first + 1);
                violations.extend(
                    case_violations
                        .iter()
                        .map(|violation| format!("{case}: {violation}")),
                );
            }
        }
    }

    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

/// Guards against a vacuous property test, which would pass if calibration rejected every file or
/// the test extracted no values.
#[test]
fn log_with_junk_lines_still_calibrates() {
    let mut files_with_rates = 0;
    for (name, text) in specimens() {
        // Skip short files. Also skip single JSON documents, since parsing them is all or nothing.
        let is_document = serde_json::from_str::<serde_json::Value>(&text).is_ok();
        if is_document || text.lines().count() < 50 {
            continue;
        }

        let intact = Calibration::new(name, &text).expect(name);
        let damaged = Calibration::new(name, &CORRUPTIONS[0].corrupt(&text, 5)).expect(name);
        assert!(!damaged.typical_latencies.is_empty(), "{name}");
        assert_eq!(
            excessive_changes(&intact.rates, &damaged.rates),
            [""; 0],
            "{name}"
        );
        files_with_rates += usize::from(!damaged.rates.is_empty());
    }

    assert!(files_with_rates >= 14, "{files_with_rates}");
}

#[test]
fn every_format_has_specimen() {
    let mut results = String::new();
    for (name, text) in specimens() {
        results += &match try_calibrate(name, &text) {
            Ok(fragment) => fragment.text.replace(&format!("# {name}: "), "format: "),
            Err(error) => error.to_string().replace(')', "\n"),
        };
    }

    let message = try_calibrate("letter", "Dear Sir").unwrap_err().to_string();
    let (_, formats) = message.split_once("known formats are ").unwrap();
    for format in formats.split(", ") {
        assert!(
            results.contains(&format!("format: {format}\n")),
            "add a file of the format `{format}` to `specimens`"
        );
    }
}
