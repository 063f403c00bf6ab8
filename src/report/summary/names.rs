//! The reader's names for cases and places: "Workers KV", "TTL 60 s", "Frankfurt".

use std::collections::BTreeMap;

use itertools::Itertools;

use edgelag_experiment::{Decision, MAX_NAMED};
use edgelag_model::case::{Case, FlowStep, Population, Stream, SweepAxis};
use edgelag_model::topology::{self, Location};
use edgelag_scenario::text::escape;
use edgelag_scenario::{Scenario, preset_named};

use super::text::{counted, list_with};
use crate::text::names::city;
use crate::text::numbers::{number, range, with_separators};

/// The names of the cases of a decision, by their position in it.
pub(super) struct Names {
    kind: CaseKind,
    cases: Vec<CaseName>,
    /// The locations of all cases, by canonical name. The first spelling counts.
    locations: BTreeMap<String, Location>,
}

/// What distinguishes the cases of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum CaseKind {
    System,
    Variant,
    /// Only the places of the replicas.
    Placement,
    Setting,
}

struct CaseName {
    text: String,
    /// Whether the user chose the name, so that a sentence has to quote it.
    is_label: bool,
    /// The values of the keys that vary; empty for systems and variants.
    settings: Vec<SettingName>,
}

/// A value with the words around it, such as `TTL 60 s` or `1,600 operations/s`.
struct SettingName {
    before: String,
    value: String,
    after: &'static str,
    /// The value in the base unit of its key, if all values of the key are numbers.
    number: Option<f64>,
}

/// A location in a sentence. The name of one that is not built in is quoted.
pub(super) fn place(location: &Location) -> String {
    match location.region {
        Some(_) => city(location),
        None => quoted(&location.label),
    }
}

/// Like [`place`], for a canonical name whose spelling in the scenario is not at hand.
pub(super) fn place_named(name: &str) -> String {
    topology::find(name).map_or_else(|| quoted(name), |location| location.label().to_owned())
}

pub(super) fn quoted(name: &str) -> String {
    format!("\"{}\"", escape(name))
}

/// The key that a step uses, in quotes: its own name, or else that of its namespace.
pub(super) fn key_of_step(case: &Case, step: &FlowStep) -> String {
    let namespace = &case.namespaces[step.namespace].name;
    quoted(step.key_name.as_ref().unwrap_or(namespace))
}

/// The traffic that the scenario states, with a population for each step of a flow. It leaves out
/// the copies of writers that stand for a stream of changes.
pub(super) fn clients(case: &Case) -> impl Iterator<Item = &Population> {
    case.populations.iter().filter(|population| {
        let has_source = case.namespaces[population.namespace]
            .change_stream
            .is_some();
        !has_source || population.writes_per_second() == 0.0
    })
}

/// One population for each `[client.NAME]` table.
pub(super) fn arriving_clients(case: &Case) -> impl Iterator<Item = &Population> {
    clients(case).filter(|population| !population.follows_a_step())
}

/// The sum of a rate over all clients, without peaks and flash crowds.
pub(super) fn regular_rate(case: &Case, rate: fn(&Stream) -> f64) -> f64 {
    let streams = clients(case).flat_map(|population| &population.streams);
    streams.filter(|stream| stream.is_regular()).map(rate).sum()
}

/// The locations that have a replica of any namespace, each once.
pub(super) fn replica_locations(case: &Case) -> impl Iterator<Item = &Location> {
    let replicas = case.namespaces.iter().flat_map(|namespace| {
        let placement = &namespace.placement;
        placement.replicas().map(|it| placement.location_of(it))
    });
    replicas.unique().map(|at| &case.locations[at])
}

impl Names {
    pub(super) fn of(scenario: &Scenario, decision: &Decision) -> Names {
        let kind = CaseKind::of(scenario);
        let positions = || decision.profiles.iter().map(|profile| profile.position);
        let mut cases: Vec<CaseName> = positions()
            .map(|position| CaseName::of(scenario, position, kind))
            .collect();

        // Two regions can lie in one city, and two rates can round to the same digits.
        if !cases.iter().map(|name| &name.text).all_unique() {
            let label = |position: usize| CaseName::label(label_of(scenario, position));
            cases = positions().map(label).collect();
        }

        let mut locations = BTreeMap::new();
        for location in positions().flat_map(|position| &scenario.cases[position].locations) {
            if !locations.contains_key(&location.name) {
                locations.insert(location.name.clone(), location.clone());
            }
        }
        Names {
            kind,
            cases,
            locations,
        }
    }

    /// The location with this canonical name, as a label.
    pub(super) fn city(&self, name: &str) -> String {
        self.locations.get(name).map_or_else(|| escape(name), city)
    }

    /// The location with this canonical name, in a sentence.
    pub(super) fn place(&self, name: &str) -> String {
        self.locations.get(name).map_or_else(|| quoted(name), place)
    }

    pub(super) fn kind(&self) -> CaseKind {
        self.kind
    }

    /// The name in a table.
    pub(super) fn plain(&self, case: usize) -> &str {
        &self.cases[case].text
    }

    /// The name in a sentence.
    pub(super) fn called(&self, case: usize) -> String {
        let name = &self.cases[case];
        if name.is_label {
            format!("\"{}\"", name.text)
        } else if self.kind == CaseKind::Placement && name.text.contains(", ") {
            format!("[{}]", name.text)
        } else if let Some((system, settings)) = self.system_and_settings(case) {
            format!("{system} ({settings})")
        } else {
            name.text.clone()
        }
    }

    /// The two parts of a name such as `Workers KV, TTL 30 s`.
    fn system_and_settings(&self, case: usize) -> Option<(&str, &str)> {
        let name = &self.cases[case];
        if self.kind != CaseKind::System || name.is_label {
            return None;
        }
        name.text.split_once(", ")
    }

    /// The name in a sentence that has already named another value of the same key: `300 s`.
    pub(super) fn after_another(&self, case: usize) -> String {
        match &self.cases[case].settings[..] {
            [only] if self.kind == CaseKind::Setting => only.value.clone(),
            _ => self.called(case),
        }
    }

    /// The words around the values of the only key that varies, such as `TTL` or `operations/s`.
    pub(super) fn varied_setting(&self) -> String {
        let mut settings = self.cases.iter().flat_map(|case| &case.settings);
        match settings.next() {
            Some(setting) => {
                let before = setting.before.trim_end_matches(['=', ' ']);
                format!("{before}{}", setting.after).trim().to_owned()
            }
            None => String::new(),
        }
    }

    /// The value of each key that varies, with its words; empty for systems and variants.
    pub(super) fn settings(&self, case: usize) -> Vec<String> {
        self.cases[case]
            .settings
            .iter()
            .map(SettingName::text)
            .collect()
    }

    /// A number of cases, such as `7 systems`.
    pub(super) fn count(&self, count: usize) -> String {
        counted(&with_separators(count as f64), self.noun())
    }

    /// The start of a sentence about all cases, such as `All 7 systems`.
    pub(super) fn all(&self) -> String {
        match self.cases.len() {
            2 => format!("Both {}s", self.noun()),
            count => format!("All {}", self.count(count)),
        }
    }

    /// The start of a sentence about no case, such as `None of the 7 systems`.
    pub(super) fn none(&self) -> String {
        match self.cases.len() {
            2 => format!("Neither {}", self.noun()),
            count => format!("None of the {}", self.count(count)),
        }
    }

    /// What a case is, such as `system`.
    pub(super) fn noun(&self) -> &'static str {
        let has_settings = |case| self.system_and_settings(case).is_some();
        match self.kind {
            CaseKind::System if (0..self.cases.len()).any(has_settings) => "setup",
            CaseKind::System => "system",
            CaseKind::Variant => "variant",
            CaseKind::Placement => "placement",
            CaseKind::Setting => "setting",
        }
    }

    /// All of a few cases with a `conjunction` such as `or`, or the number of more. It never names
    /// only some of them.
    pub(super) fn group(&self, cases: &[usize], conjunction: &str) -> String {
        if cases.len() > MAX_NAMED {
            let all = if cases.len() == self.cases.len() {
                "all "
            } else {
                ""
            };
            return format!("{all}{}", self.count(cases.len()));
        }
        if let Some(name) = self.joint_name(cases, conjunction) {
            return name;
        }
        if let Some(name) = self.setups_of_one_system(cases, conjunction) {
            return name;
        }

        let names: Vec<String> = cases.iter().map(|&case| self.called(case)).collect();
        if names.iter().any(|name| name.contains(", ")) {
            return names.join(&format!(" {conjunction} "));
        }
        list_with(&names, conjunction)
    }

    /// Such as `TTL 5 to 60 s`; `None` unless only one number varies, and the cases have all its
    /// values between two ends.
    pub(super) fn span(&self, cases: &[usize]) -> Option<String> {
        let mut by_number = Vec::new();
        for (case, name) in self.cases.iter().enumerate() {
            let [setting] = &name.settings[..] else {
                return None;
            };
            by_number.push((setting.number?, case, setting));
        }
        by_number.sort_by(|a, b| a.0.total_cmp(&b.0));

        let is_named = |&(_, case, _): &(f64, usize, &SettingName)| cases.contains(&case);
        let first = by_number.iter().position(is_named)?;
        let last = by_number.iter().rposition(is_named)?;
        if last - first + 1 != cases.len() {
            return None;
        }

        let (_, _, low) = by_number[first];
        let (_, _, high) = by_number[last];
        let values = range(&low.value, &high.value);
        Some(format!("{}{values}{}", low.before, low.after))
    }

    /// A [`Names::group`] as an entry of a list, without quotes.
    pub(super) fn entry(&self, cases: &[usize]) -> String {
        let are_words = matches!(self.kind, CaseKind::System | CaseKind::Variant);
        let has_commas = cases.iter().any(|&case| self.plain(case).contains(", "));
        if are_words && !has_commas && cases.len() <= MAX_NAMED {
            cases.iter().map(|&case| self.plain(case)).join(", ")
        } else {
            self.group(cases, "or")
        }
    }

    /// Such as `Workers KV (TTL 30 s or TTL 60 s)`; `None` unless all cases have the same system.
    fn setups_of_one_system(&self, cases: &[usize], conjunction: &str) -> Option<String> {
        let (system, _) = self.system_and_settings(*cases.first()?)?;

        let mut all_settings = Vec::new();
        for &case in cases {
            let (own_system, settings) = self.system_and_settings(case)?;
            if own_system != system || settings.contains(", ") {
                return None;
            }
            all_settings.push(settings.to_owned());
        }
        Some(format!(
            "{system} ({})",
            list_with(&all_settings, conjunction)
        ))
    }

    /// One name for cases that differ in a single setting, such as `R=1 or 2, W=1`.
    fn joint_name(&self, cases: &[usize], conjunction: &str) -> Option<String> {
        let first = &self.cases[*cases.first()?].settings;
        if self.kind != CaseKind::Setting || first.is_empty() {
            return None;
        }

        let mut parts = Vec::new();
        let mut differing = 0;
        for (index, setting) in first.iter().enumerate() {
            let values: Vec<String> = cases
                .iter()
                .map(|&case| self.cases[case].settings[index].value.clone())
                .unique()
                .collect();
            differing += usize::from(values.len() > 1);

            // Between several settings, commas must separate only those.
            let values = match first.len() {
                1 => list_with(&values, conjunction),
                _ => values.join(&format!(" {conjunction} ")),
            };
            parts.push(format!("{}{values}{}", setting.before, setting.after));
        }

        (differing <= 1).then(|| parts.join(", "))
    }
}

impl CaseKind {
    fn of(scenario: &Scenario) -> CaseKind {
        if !scenario.variants.is_empty() {
            let are_whole_systems = !scenario.variants[0].is_in_table;
            return if are_whole_systems {
                CaseKind::System
            } else {
                CaseKind::Variant
            };
        }

        let mut varied = scenario.axes.iter().filter(|axis| axis.values.len() > 1);
        match (varied.next(), varied.next()) {
            (Some(axis), None) if last_key(axis) == "replicas" => CaseKind::Placement,
            _ => CaseKind::Setting,
        }
    }
}

impl CaseName {
    fn of(scenario: &Scenario, position: usize, kind: CaseKind) -> CaseName {
        let case = &scenario.cases[position];
        if kind == CaseKind::System
            && let Some(text) = preset_with_settings(label_of(scenario, position))
        {
            return CaseName {
                text,
                is_label: false,
                settings: Vec::new(),
            };
        }
        if !scenario.variants.is_empty() {
            return CaseName::label(label_of(scenario, position));
        }

        let mut settings = Vec::new();
        for axis in scenario.axes.iter().filter(|axis| axis.values.len() > 1) {
            settings.push(SettingName::of(axis, axis.indices[position], case));
        }

        CaseName {
            text: settings.iter().map(SettingName::text).join(", "),
            is_label: false,
            settings,
        }
    }

    fn label(text: &str) -> CaseName {
        CaseName {
            text: escape(text),
            is_label: true,
            settings: Vec::new(),
        }
    }
}

impl SettingName {
    fn text(&self) -> String {
        format!("{}{}{}", self.before, self.value, self.after)
    }

    /// The name of the value that `axis` has at `index`.
    fn of(axis: &SweepAxis, index: usize, case: &Case) -> SettingName {
        let in_base_unit = axis.numbers.get(index).copied();
        let total = |rate: fn(&Stream) -> f64, after| SettingName {
            before: String::new(),
            value: number(regular_rate(case, rate)),
            after,
            number: in_base_unit,
        };

        // Arrivals may be given for each location, but the reader thinks of all traffic.
        let is_client_rate = axis.unit == "1/s" && axis.path.starts_with("client.");
        let before = match last_key(axis) {
            "reads" if is_client_rate => return total(Stream::reads_per_second, " reads/s"),
            "writes" if is_client_rate => return total(Stream::writes_per_second, " writes/s"),
            _ if is_client_rate && axis.path.split('.').rev().nth(1) == Some("arrivals") => {
                return total(|stream| stream.per_second, " operations/s");
            }
            "replicas" => {
                return SettingName {
                    before: String::new(),
                    value: replica_locations(case).map(city).unique().join(", "),
                    after: "",
                    number: None,
                };
            }
            _ => words_before_value(&axis.name),
        };

        SettingName {
            before,
            value: with_space_before_unit(&escape(&axis.values[index])),
            after: "",
            number: in_base_unit,
        }
    }
}

/// `Workers KV, TTL 30 s` for the label `workers-kv ttl=30s`; `None` if it is that of no preset.
fn preset_with_settings(label: &str) -> Option<String> {
    let mut words = label.split(' ');
    let mut text = preset_named(words.next()?)?.title.to_owned();
    for setting in words {
        let (key, value) = setting.split_once('=')?;
        let value = with_space_before_unit(&escape(value));
        text += &format!(", {}{value}", words_before_value(key));
    }
    Some(text)
}

/// The label of a row. That of an `any_of` stands for all its cases, so it names no lost location.
fn label_of(scenario: &Scenario, position: usize) -> &str {
    match scenario.any_of_at(position) {
        Some(group) => &group.label,
        None => &scenario.cases[position].label,
    }
}

/// The name of a series of a search, from its label.
pub(super) fn series_name(label: &str) -> String {
    preset_with_settings(label).unwrap_or_else(|| escape(label))
}

/// The words for the last key of a setting, such as `TTL`.
pub(super) fn setting_name(key: &str) -> String {
    words_before_value(key)
        .trim_end_matches(['=', ' '])
        .to_owned()
}

fn last_key(axis: &SweepAxis) -> &str {
    axis.path.rsplit('.').next().unwrap_or_default()
}

/// The words for the name of an axis, which is the end of its key or a name of the user.
fn words_before_value(name: &str) -> String {
    if ["n", "r", "w"].contains(&name) {
        return format!("{}=", name.to_uppercase());
    }

    // A place needs no word before it.
    if name == "at" {
        return String::new();
    }

    let mut words = name.split(['.', '_']).map(|word| match word {
        "ttl" => "TTL",
        "bytes" => "cache",
        "pull" => "pull interval",
        other => other,
    });
    format!("{} ", escape(&words.join(" ")))
}

/// `60 s` for `60s`. Other values stay as they are.
pub(super) fn with_space_before_unit(value: &str) -> String {
    let digits = value.trim_end_matches(|c: char| c.is_ascii_alphabetic() || c == '%');
    let is_multiple = value[digits.len()..] == *"x";
    if digits.len() == value.len() || is_multiple || digits.parse::<f64>().is_err() {
        return value.to_owned();
    }
    format!("{digits} {}", &value[digits.len()..])
}
