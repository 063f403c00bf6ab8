//! Extracts one case from a scenario so that callers can modify and rerun it.

use std::collections::BTreeSet;

use serde::de::DeserializeOwned;

use edgelag_model::case::{AssumedValues, Case};
use edgelag_model::replication::CustomPolicies;

use super::cases::resolve_cases;
use super::merged::Layers;
use super::settings::{Flags, Setting};
use super::systems::WORKLOAD_KEYS;
use super::{Scenario, SourceText, VARIANTS, Variant, load};
use crate::text::{Document, Files, LoadError, quoted, split_assignment};

/// A standalone case, stored as scenario text plus the settings that select the case.
#[derive(Clone, Debug)]
pub struct SingleCase {
    /// The scenario's merged TOML, or the variant's if this case is a variant.
    text: String,
    /// Assignments in `--set` syntax (`key.path=value`) that clear `sweep` and pin each swept key
    /// to this case's value.
    pub settings: Vec<String>,
    /// This case's name in the user's `variant` table, if it was defined there.
    variant: Option<String>,
    unmodified_systems: BTreeSet<String>,
    /// Each namespace's name and assumed values. The merged TOML doesn't record provenance.
    assumptions: Vec<(String, AssumedValues)>,
}

impl Scenario {
    /// Extracts the case at `index`.
    pub fn single_case(&self, index: usize) -> SingleCase {
        match self.variants.get(index) {
            Some(variant) => self.variant_case(index, variant),
            None => self.sweep_case(index),
        }
    }

    fn variant_case(&self, index: usize, variant: &Variant) -> SingleCase {
        SingleCase {
            text: variant.merged_toml.clone(),
            settings: Vec::new(),
            unmodified_systems: self.inputs[index].unmodified_systems.clone(),
            assumptions: assumptions(&self.cases[index]),
            variant: variant.is_in_table.then(|| variant.name.clone()),
        }
    }

    fn sweep_case(&self, index: usize) -> SingleCase {
        SingleCase {
            text: self.merged_toml.clone(),
            settings: self.inputs[index].settings.clone(),
            variant: None,
            unmodified_systems: self.inputs[index].unmodified_systems.clone(),
            assumptions: assumptions(&self.cases[index]),
        }
    }
}

fn assumptions(case: &Case) -> Vec<(String, AssumedValues)> {
    case.namespaces
        .iter()
        .map(|namespace| (namespace.name.clone(), namespace.assumed))
        .collect()
}

impl SingleCase {
    /// Loads the case with `assignments` applied on top.
    ///
    /// # Errors
    /// Returns all errors in the modified scenario.
    pub fn load_with(&self, assignments: &[String], files: &Files) -> Result<Case, LoadError> {
        let all_assignments = self.settings.iter().chain(assignments);
        let settings: Vec<Setting> = all_assignments.map(Setting::from_set).collect();

        let mut scenario = load("scenario", self.text.as_bytes(), &settings, files)?;
        let mut case = scenario.cases.remove(0);
        self.restore_assumptions(&mut case, assignments);
        Ok(case)
    }

    /// Marks the assumed values again after a reload, except those that `assignments` replace.
    fn restore_assumptions(&self, case: &mut Case, assignments: &[String]) {
        for (name, assumed) in &self.assumptions {
            let Some(index) = case.find_namespace(name) else {
                continue;
            };
            let is_kept = |key: &str| {
                let name = quoted(name);
                let prefixes = ["system", key].map(|key| format!("namespace.{name}.{key}="));
                !assignments
                    .iter()
                    .any(|assignment| prefixes.iter().any(|it| assignment.starts_with(it)))
            };

            let namespace = &mut case.namespaces[index];
            namespace.assumed.capacity |= assumed.capacity && is_kept("concurrency");
            namespace.assumed.write_through |=
                assumed.write_through && is_kept("cache.edge.write_through");
        }
    }

    /// Loads a scenario that compares variants of this case. `variants` must yield at least one
    /// `(name, assignments)` pair.
    ///
    /// # Errors
    /// Returns all errors in the first invalid variant.
    pub fn load_variants<'v>(
        &self,
        variants: impl IntoIterator<Item = (&'v str, Vec<String>)>,
        files: &Files,
        policies: &CustomPolicies,
    ) -> Result<Scenario, LoadError> {
        let source = SourceText::new("scenario", self.text.as_bytes(), files);

        let variants = Vec::from_iter(variants);
        let mut merged_scenarios = Vec::new();
        for (name, assignments) in &variants {
            // The scenario text already inlines each system's settings, so switching systems has to
            // clear the old settings even if the user never modified them.
            let assignments: Vec<String> = assignments
                .iter()
                .flat_map(|assignment| self.expand_system_switch(assignment))
                .collect();
            let all_assignments = self.settings.iter().chain(&assignments);
            let settings: Vec<Setting> = all_assignments.map(Setting::from_set).collect();
            merged_scenarios.extend(Layers::read(&source, &settings)?.scenarios(name, files)?);
        }

        let mut scenario = resolve_cases(&merged_scenarios, &[], policies)?;
        for (case, (_, assignments)) in scenario.cases.iter_mut().zip(&variants) {
            self.restore_assumptions(case, assignments);
        }
        Ok(scenario)
    }

    /// Returns the assignments that switch `namespace` to `system` and discard the user's overrides
    /// for the old system.
    pub fn assignments_to_switch(&self, namespace: &str, system: &str) -> Vec<String> {
        let assignment = format!("namespace.{}.system={system}", quoted(namespace));
        if self.unmodified_systems.contains(namespace) {
            return vec![assignment];
        }
        self.expand_system_switch(&assignment)
    }

    /// Expands `namespace.NAME.system=…` into assignments that clear the namespace, set its system,
    /// and restore its workload keys. Other assignments pass through unchanged.
    fn expand_system_switch(&self, assignment: &str) -> Vec<String> {
        let Some(namespace) =
            split_assignment(assignment).and_then(|(path, _)| path.strip_suffix(".system"))
        else {
            return vec![assignment.to_owned()];
        };

        let mut assignments = vec![format!("{namespace}=off"), assignment.to_owned()];
        for key in WORKLOAD_KEYS {
            let path = format!("{namespace}.{key}");
            assignments.extend(self.toml_at(&path).map(|value| format!("{path}={value}")));
        }
        assignments
    }

    /// Scopes `assignment` to this case's variant so that the user can apply it to the original
    /// scenario. For variant `a`, `duration=60s` becomes `variant.a.duration=60s`. Returns the
    /// assignment unchanged if the case isn't from the `variant` table.
    pub fn for_whole_scenario(&self, assignment: &str) -> String {
        if let Some(name) = &self.variant
            && let Some((path, value)) = split_assignment(assignment)
        {
            return format!("{VARIANTS}.{}.{}={value}", quoted(name), quoted(path));
        }
        assignment.to_owned()
    }

    /// Returns the value at `path` as inline TOML.
    pub fn toml_at(&self, path: &str) -> Option<String> {
        Some(self.document()?.get(path)?.to_inline())
    }

    /// Returns an assignment that removes `key` from the table at `path`, or `None` if the key
    /// isn't set.
    pub fn assignment_to_remove(&self, path: &str, key: &str) -> Option<String> {
        let path = format!("{path}.{}", quoted(key));
        let is_set = !self.document()?.get(&path)?.is_off();
        is_set.then(|| format!("{path}=off"))
    }

    /// Deserializes the value at `path`. Returns `None` if the value is missing or isn't a valid
    /// `T`.
    pub fn read<T: DeserializeOwned>(&self, path: &str) -> Option<T> {
        self.document()?.deserialize_at(path).ok()
    }

    /// Parses the scenario text and applies this case's settings.
    fn document(&self) -> Option<Document> {
        let mut document = Document::parse("resolved", &self.text).ok()?;
        let settings: Vec<Setting> = self.settings.iter().map(Setting::from_set).collect();
        let flags = Flags::parse(&settings, &mut document).ok()?;
        flags.set.apply(document.root_mut()).ok()?;
        Some(document)
    }
}
