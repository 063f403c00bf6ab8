//! Turns case labels and location IDs into display names such as "Workers KV", "TTL 60 s", and
//! "Frankfurt".

use std::collections::BTreeMap;

use indexmap::IndexSet;
use itertools::Itertools;

use edgelag_base::words::pluralize;
use edgelag_experiment::{Candidate, Decision};
use edgelag_model::case::{Case, ClientGroup, Namespace, SweepAxis, TrafficStream};
use edgelag_model::replication::PolicyKind;
use edgelag_model::topology::Location;
use edgelag_model::workload::ArrivalProcess;
use edgelag_scenario::Scenario;
use edgelag_scenario::text::escape;

use super::text::list_with;
use crate::text::names::city;
use crate::text::numbers::number;

/// The maximum number of cases to list by name. Larger groups become "X and N others".
const MAX_LISTED_CASES: usize = 3;

/// The suffix of a machine count, which reads better as `14 machines` than as `machines 14`.
const MACHINES: &str = " machines";

/// Display names for a decision's candidates, looked up by candidate index.
pub(super) struct CandidateNames {
    cases: Vec<CaseName>,
    /// Each case's `mechanism`, or an empty string if its namespaces differ in it.
    mechanisms: Vec<String>,
    /// Location display names across all cases, keyed by canonical name. The first spelling seen
    /// wins.
    locations: BTreeMap<String, String>,
}

struct CaseName {
    text: String,
    /// This case's value for each swept setting. Empty when comparing systems or variants.
    settings: Vec<SettingLabel>,
}

/// The cases from a two-dimensional numeric sweep, arranged in a grid.
pub(super) struct CaseGrid {
    /// The row and column setting names, e.g., `R` and `W`.
    pub(super) settings: [String; 2],
    /// Row labels, one per value of the first setting, e.g., `R=1`.
    pub(super) rows: Vec<String>,
    pub(super) columns: Vec<String>,
    /// Candidate indices, addressed as `[row][column]`. An entry is `None` if that case has no
    /// results.
    pub(super) cases: Vec<Vec<Option<usize>>>,
}

/// A display label for a setting's value, e.g., `TTL 60 s` or `1,600 operations/s`.
struct SettingLabel {
    prefix: String,
    value: String,
    suffix: &'static str,
    /// The value in the setting's base unit, or `None` if the axis has any non-numeric value.
    number: Option<f64>,
}

/// Describes a namespace's replication policy and caching, e.g., `strict quorum` or
/// `primary + cache`.
fn mechanism(namespace: &Namespace) -> String {
    let cache = if namespace.has_caches() {
        " + cache"
    } else {
        ""
    };
    format!("{}{cache}", policy_name(namespace))
}

pub(super) fn policy_name(namespace: &Namespace) -> &'static str {
    match namespace.policy.kind() {
        _ if namespace.placement.count() == 1 => "single copy",
        PolicyKind::Quorum(quorum) if quorum.is_sloppy() => "sloppy quorum",
        PolicyKind::Quorum(quorum) => match quorum.sizes() {
            Some(sizes) if sizes.r + sizes.w > sizes.n => "strict quorum",
            Some(_) => "partial quorum",
            None => "regional quorum",
        },
        PolicyKind::PrimaryBackup(_) => "primary",
        PolicyKind::MultiPrimary(_) => "multi-primary",
        PolicyKind::Consensus(_) => "consensus",
        PolicyKind::Gossip(_) => "gossip",
        PolicyKind::Single(_) => "single copy",
        PolicyKind::Stores(_) => "independent stores",
        PolicyKind::Custom(_) => "custom policy",
    }
}

/// Returns the client groups declared in the scenario, including one per flow step.
pub(super) fn declared_clients(case: &Case) -> impl Iterator<Item = &ClientGroup> {
    case.client_groups
        .iter()
        .filter(|client_group| is_declared(case, client_group))
}

/// Returns false for the synthetic writers that model change streams and cache-aside fills.
pub(super) fn is_declared(case: &Case, client_group: &ClientGroup) -> bool {
    let has_change_stream = case.namespaces[client_group.namespace]
        .change_stream
        .is_some();
    client_group.fills_misses_for.is_none()
        && (!has_change_stream || client_group.writes_per_second() == 0.0)
}

/// Returns one client group per `[client.NAME]` table. A flow is represented by its first step,
/// since later steps have no arrival process of their own.
pub(super) fn arriving_clients(case: &Case) -> impl Iterator<Item = &ClientGroup> {
    declared_clients(case).filter(|client_group| !client_group.is_triggered())
}

/// Sums `rate` over all declared clients' traffic streams, excluding peaks and flash crowds.
pub(super) fn baseline_rate(case: &Case, rate: fn(&TrafficStream) -> f64) -> f64 {
    let streams = declared_clients(case).flat_map(|client_group| &client_group.streams);
    streams
        .filter(|stream| {
            stream.is_regular() && !matches!(stream.process, ArrivalProcess::Pulses { .. })
        })
        .map(rate)
        .sum()
}

/// Returns the distinct locations that host a replica of any namespace.
pub(super) fn replica_locations(case: &Case) -> impl Iterator<Item = &Location> {
    let replicas = case.namespaces.iter().flat_map(|namespace| {
        let placement = &namespace.placement;
        placement
            .replicas()
            .map(|replica| placement.enclosing_location(replica))
    });
    replicas.unique().map(|location| &case.locations[location])
}

impl CandidateNames {
    pub(super) fn new(scenario: &Scenario, decision: &Decision) -> CandidateNames {
        let positions = || decision.candidates.iter().map(Candidate::position);
        let mut cases: Vec<CaseName> = positions()
            .map(|position| CaseName::new(scenario, position))
            .collect();

        // Fall back to raw labels if names collide, as when two regions share a city or two rates
        // round to the same value.
        if !cases.iter().map(|name| &name.text).all_unique() {
            for (name, position) in cases.iter_mut().zip(positions()) {
                name.text = escape(row_label(scenario, position));
                name.settings.clear();
            }
        }

        let mut locations = BTreeMap::new();
        for location in positions().flat_map(|position| &scenario.cases[position].locations) {
            if !locations.contains_key(&location.name) {
                locations.insert(location.name.clone(), city(location));
            }
        }

        let mechanisms = positions().map(|position| {
            let namespaces = scenario.cases[position].namespaces.iter();
            namespaces
                .map(mechanism)
                .all_equal_value()
                .unwrap_or_default()
        });
        CandidateNames {
            cases,
            mechanisms: mechanisms.collect(),
            locations,
        }
    }

    /// Returns a case's replication mechanism, unless all cases use the same one.
    pub(super) fn mechanism(&self, case: usize) -> Option<&str> {
        let mechanism = self.mechanisms[case].as_str();
        (!mechanism.is_empty() && !self.mechanisms.iter().all_equal()).then_some(mechanism)
    }

    /// Looks up a location's display name by its canonical name.
    pub(super) fn location(&self, name: &str) -> String {
        self.locations
            .get(name)
            .cloned()
            .unwrap_or_else(|| escape(name))
    }

    pub(super) fn name(&self, case: usize) -> String {
        self.cases[case].text.clone()
    }

    /// Returns `true` if there are multiple cases and they differ in a single numeric setting, such
    /// as a TTL.
    pub(super) fn is_numeric_sweep(&self) -> bool {
        self.cases.len() > 1
            && self
                .cases
                .iter()
                .all(|case| case.sole_numeric_setting().is_some())
    }

    /// Returns the swept value for `case`, both in base units and as display text. Returns `None`
    /// unless a single numeric setting varies.
    pub(super) fn swept_value(&self, case: usize) -> Option<(f64, &str)> {
        let setting = self.cases[case].sole_numeric_setting()?;
        Some((setting.number?, &setting.value))
    }

    /// Returns the setting name for a one-dimensional numeric sweep, e.g., `TTL` or `reads/s`.
    pub(super) fn swept_setting(&self) -> Option<String> {
        Some(self.cases.first()?.sole_numeric_setting()?.name())
    }

    /// Formats `cases` as a range, e.g., `TTL 1 s to 6 s`. Returns `None` unless they cover a
    /// contiguous part of a numeric sweep.
    fn range(&self, cases: &[usize]) -> Option<String> {
        let number = |case: usize| {
            self.swept_value(case)
                .map_or(f64::NAN, |(number, _)| number)
        };
        let extremes = cases
            .iter()
            .minmax_by(|&&a, &&b| number(a).total_cmp(&number(b)));
        let (&low, &high) = extremes.into_option()?;

        let cases_in_range = (0..self.cases.len())
            .filter(|&case| (number(low)..=number(high)).contains(&number(case)));
        if cases_in_range.count() != cases.len() {
            return None;
        }

        let first = self.cases[low].sole_numeric_setting()?;
        let last = self.cases[high].sole_numeric_setting()?;
        Some(format!(
            "{}{} to {}{}",
            first.prefix, first.value, last.value, last.suffix
        ))
    }

    /// Arranges the cases in a grid. Returns `None` unless exactly two settings vary and both are
    /// numeric.
    pub(super) fn grid(&self) -> Option<CaseGrid> {
        let mut rows = IndexSet::new();
        let mut columns = IndexSet::new();
        let mut cells = Vec::new();
        for case in &self.cases {
            let [row, column] = &case.settings[..] else {
                return None;
            };
            row.number.and(column.number)?;
            cells.push((
                rows.insert_full(row.text()).0,
                columns.insert_full(column.text()).0,
            ));
        }

        let mut cases = vec![vec![None; columns.len()]; rows.len()];
        for (case, (row, column)) in cells.into_iter().enumerate() {
            cases[row][column] = Some(case);
        }
        let settings = &self.cases.first()?.settings;
        Some(CaseGrid {
            settings: [settings[0].name(), settings[1].name()],
            rows: rows.into_iter().collect(),
            columns: columns.into_iter().collect(),
            cases,
        })
    }

    /// Returns a collective name for `cases`. Prefers a setting value unique to the group, then a
    /// numeric range, and then a list joined with "and".
    pub(super) fn group(&self, cases: &[usize]) -> String {
        self.join(cases, "and")
    }

    /// Names `cases` like [`CandidateNames::group`], but joins them with "or".
    pub(super) fn alternatives(&self, cases: &[usize]) -> String {
        self.join(cases, "or")
    }

    fn join(&self, cases: &[usize], conjunction: &str) -> String {
        let [first, _, ..] = *cases else {
            return cases.iter().map(|&case| self.name(case)).collect();
        };

        for (position, setting) in self.cases[first].settings.iter().enumerate() {
            let values = self.cases.iter().map(|case| &case.settings[position].value);
            if values
                .positions(|value| *value == setting.value)
                .eq(cases.iter().copied().sorted())
            {
                return setting.text();
            }
        }

        if cases.len() > 2
            && let Some(range) = self.range(cases)
        {
            return range;
        }

        if cases.len() > MAX_LISTED_CASES {
            let mechanism = self.mechanism(first);
            let alike = (0..self.cases.len()).filter(|&case| self.mechanism(case) == mechanism);
            if let Some(mechanism) = mechanism
                && alike.eq(cases.iter().copied().sorted())
            {
                return format!("every {mechanism}");
            }
            return format!(
                "{} {conjunction} {} others",
                self.name(first),
                cases.len() - 1
            );
        }
        let names: Vec<String> = cases.iter().map(|&case| self.name(case)).collect();
        if names.iter().any(|name| name.contains(", ")) {
            return names.join("; ");
        }
        list_with(&names, conjunction)
    }
}

impl CaseName {
    fn new(scenario: &Scenario, position: usize) -> CaseName {
        if !scenario.variants.is_empty() {
            return CaseName {
                text: series_name(scenario, row_label(scenario, position)),
                settings: Vec::new(),
            };
        }

        let case = &scenario.cases[position];
        let mut settings = Vec::new();
        let is_searched = |axis: &SweepAxis| {
            scenario
                .search
                .as_ref()
                .is_some_and(|search| search.setting == axis.path)
        };
        for axis in scenario
            .axes
            .iter()
            .filter(|axis| axis.values.len() > 1 || is_searched(axis))
        {
            settings.push(SettingLabel::new(axis, axis.indices[position], case));
        }
        CaseName {
            text: settings.iter().map(SettingLabel::text).join(", "),
            settings,
        }
    }

    /// Returns the case's swept setting if there is exactly one and it is numeric.
    fn sole_numeric_setting(&self) -> Option<&SettingLabel> {
        let setting = self.settings.iter().exactly_one().ok()?;
        setting.number.and(Some(setting))
    }
}

impl SettingLabel {
    /// Returns the label without its value, e.g., `TTL` for `TTL 60 s`.
    fn name(&self) -> String {
        let prefix = self.prefix.trim_end_matches(['=', ' ']);
        format!("{prefix}{}", self.suffix).trim().to_owned()
    }

    fn text(&self) -> String {
        if self.suffix == MACHINES {
            return pluralize(&self.value, "machine");
        }
        format!("{}{}{}", self.prefix, self.value, self.suffix)
    }

    /// Builds the label for the value at `index` on `axis`.
    fn new(axis: &SweepAxis, index: usize, case: &Case) -> SettingLabel {
        let in_base_unit = axis.numbers.get(index).copied();
        let total = |rate: fn(&TrafficStream) -> f64, suffix| SettingLabel {
            prefix: String::new(),
            value: number(baseline_rate(case, rate)),
            suffix,
            number: in_base_unit,
        };

        // A scenario may set arrival rates per location, but users think in total traffic, so show
        // the sum.
        let is_client_rate = axis.unit == "1/s" && axis.path.starts_with("client.");
        let prefix = match last_key(axis) {
            "reads" if is_client_rate => return total(TrafficStream::reads_per_second, " reads/s"),
            "writes" if is_client_rate => {
                return total(TrafficStream::writes_per_second, " writes/s");
            }
            _ if is_client_rate && axis.path.split('.').rev().nth(1) == Some("arrivals") => {
                return total(|stream| stream.per_second, " operations/s");
            }
            "machines" if axis.name == "machines" => {
                return SettingLabel {
                    prefix: String::new(),
                    value: escape(&axis.values[index]),
                    suffix: MACHINES,
                    number: in_base_unit,
                };
            }
            "replicas" => {
                return SettingLabel {
                    prefix: String::new(),
                    value: replica_locations(case).map(city).unique().join(", "),
                    suffix: "",
                    number: None,
                };
            }
            _ => value_prefix(&axis.name),
        };

        SettingLabel {
            prefix,
            value: with_space_before_unit(&escape(&axis.values[index])),
            suffix: "",
            number: in_base_unit,
        }
    }
}

/// Converts a variant label to a display name, e.g., `workers-kv ttl=30s` to
/// `Workers KV, TTL 30 s`.
pub(super) fn series_name(scenario: &Scenario, label: &str) -> String {
    // Search only the presets in use, since a variant may share its name with an unrelated preset.
    let find_preset = |name: &str| {
        let mut presets = scenario
            .inputs
            .iter()
            .flat_map(|inputs| inputs.presets.values());
        presets.find(|preset| preset.name == name)
    };

    let mut parts = Vec::new();
    for (position, word) in label.split(' ').enumerate() {
        parts.push(match word.split_once('=') {
            Some((key, value)) => value_prefix(key) + &with_space_before_unit(&escape(value)),
            None if position > 0 => return escape(label),
            None => {
                find_preset(word).map_or_else(|| escape(word), |preset| preset.title.to_owned())
            }
        });
    }
    parts.join(", ")
}

/// Returns the row label for the case at `position`. An `any_of` fault expands to one case per
/// fault location. Those cases share a row, so they use the group label, which omits the location.
fn row_label(scenario: &Scenario, position: usize) -> &str {
    match scenario.any_of_group(position) {
        Some(group) => &group.label,
        None => &scenario.cases[position].label,
    }
}

/// Converts the last segment of a setting's path to a display name, e.g., `ttl` to `TTL`.
pub(super) fn setting_name(key: &str) -> String {
    value_prefix(key).trim_end_matches(['=', ' ']).to_owned()
}

fn last_key(axis: &SweepAxis) -> &str {
    axis.path.rsplit('.').next().unwrap_or_default()
}

/// Returns the text that precedes an axis value, e.g., `R=` for `r`. `name` is either the tail of
/// the setting's path or a user-defined axis name.
fn value_prefix(name: &str) -> String {
    if ["n", "r", "w"].contains(&name) {
        return format!("{}=", name.to_uppercase());
    }

    // Location names are self-explanatory and need no prefix.
    if name == "at" {
        return String::new();
    }

    let mut words = name.split(['.', '_']).map(|word| match word {
        "ttl" => "TTL",
        "bytes" => "cache",
        "poisson" => "request rate",
        "pull" => "pull interval",
        other => other,
    });
    format!("{} ", escape(&words.join(" ")))
}

/// Inserts a space between a number and its unit, so `60s` becomes `60 s`. Leaves other values,
/// including multipliers like `2x`, unchanged.
pub(super) fn with_space_before_unit(value: &str) -> String {
    let digits = value.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let is_multiple = value[digits.len()..] == *"x";
    if digits.len() == value.len() || is_multiple || digits.parse::<f64>().is_err() {
        return value.to_owned();
    }
    format!("{digits} {}", &value[digits.len()..])
}
