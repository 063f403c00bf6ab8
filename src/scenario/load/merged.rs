//! Merges a scenario's configuration layers into one document per variant and system. Sweep axes
//! are left unexpanded.
//!
//! From lowest to highest precedence, the layers are system, parent files, scenario file, variant,
//! sweep, and flags.

use super::extends::{take_key, take_layers};
use super::overrides::{OverrideLayers, Variation, apply_flags, check_distinct};
use super::patch::{Edit, Patch};
use super::placements::Placements;
use super::settings::{Flags, Setting};
use super::sweep::{Axis, SweepPoint, count_points, join_labels, points, read_axes, read_sources};
use super::systems::{Systems, is_system_path, remove_system_keys, system_names};
use super::variants::{VariantPatch, check_may_differ, move_variant_key_last, read_variants};
use super::{SWEEP, SourceText, VARIANTS, read_limits, regions};
use crate::check::size_limits::{check_counts, check_total_size};
use crate::resolve::unknown_names::with_unknown_names;
use crate::text::{
    Diagnostic, Diagnostics, Document, Files, LoadError, Node, Segment, SourceRange, Table, Value,
    check_name, dotted,
};

/// A scenario with every layer applied except the sweep values.
pub(super) struct MergedScenario<'f> {
    /// A distinguishing name built from the file, variant, and system names.
    pub(super) name: String,
    /// The key in the `variant` table, or empty if there are no variants.
    pub(super) variant: String,
    pub(super) question: Option<String>,
    pub(super) document: Document,
    /// Sweep axes, with keys resolved to full paths.
    pub(super) axes: Vec<Axis>,
    pub(super) placements: Option<Placements>,
    pub(super) systems: Systems,
    /// User-facing notes about the flags' effects.
    pub(super) notes: Vec<String>,
    /// Opens files relative to the scenario.
    pub(super) files: &'f Files<'f>,
}

impl MergedScenario<'_> {
    /// Renders the scenario as TOML that loads without the parent files or flags.
    pub(super) fn to_toml(&self) -> String {
        let mut document = self.with_sweep();
        if varies_replicas(&self.axes) {
            self.systems.restore_preset_references(&mut document);
        }
        document.to_toml()
    }

    /// Returns a copy of the document with the axes written back to its `sweep` table.
    pub(super) fn with_sweep(&self) -> Document {
        let mut document = self.document.clone();
        if let Some(first) = self.axes.first() {
            let sweep = Node::table(
                self.axes.iter().map(Axis::to_entry).collect(),
                first.span.clone(),
            );
            document
                .set_value(SWEEP, &first.span, sweep)
                .expect("any value can be set at the top level");
        }
        document
    }

    /// Returns a representative case document, using an example value for each swept key.
    pub(super) fn typical_document(&self) -> Document {
        let mut document = self.document.clone();
        for axis in &self.axes {
            document = axis.typical_patch().preview(&document);
        }
        document
    }

    /// Builds the case document for one sweep point.
    pub(super) fn at_point(&self, point: &SweepPoint) -> Result<Document, Diagnostics> {
        let mut document = self.document.clone();
        point.patch.apply(document.root_mut())?;
        self.systems.check_policies(&document)?;
        if varies_replicas(&self.axes) {
            self.systems.adapt_to_replicas(&mut document)?;
        }
        Ok(document)
    }
}

/// A scenario's configuration layers, parsed but not yet merged.
pub(super) struct Layers<'s> {
    /// A document that holds every source text but no values.
    sources: Document,
    question: Option<String>,
    /// The parent files, followed by the scenario file itself.
    base: Patch,
    variants: Vec<VariantPatch>,
    /// Axes that vary `system`. These expand first because the system determines what every other
    /// key refers to.
    system_axes: Vec<Axis>,
    /// Non-system axes from the `sweep` table.
    sweep: Vec<Axis>,
    /// Non-system axes from `--vary`.
    varied: Vec<Axis>,
    flags: Flags<'s>,
    max_cases: u64,
}

impl<'s> Layers<'s> {
    pub(super) fn read(
        source: &SourceText,
        settings: &'s [Setting],
    ) -> Result<Layers<'s>, LoadError> {
        let mut sources = Document::from_bytes(source.path, source.bytes)?;
        let files = take_layers(&mut sources, source.path, source.files)?;
        let question = sources.question();
        let flags = Flags::parse(settings, &mut sources)?;

        let mut layers = Layers {
            sources,
            question,
            base: Patch::default(),
            variants: vec![VariantPatch::default()],
            system_axes: Vec::new(),
            sweep: Vec::new(),
            varied: Vec::new(),
            flags,
            max_cases: 0,
        };
        let cases = layers.add_files(files);
        layers
            .read_cases(&cases)
            .map_err(|errors| layers.sources.load_error(errors))?;
        Ok(layers)
    }

    /// Appends the parsed `files` to the base layer. The `sweep` and `variant` edits define the
    /// cases, so this removes them from the files and flags and returns them as a separate patch.
    fn add_files(&mut self, files: Vec<Node>) -> Patch {
        let mut cases = Patch::default();
        for mut file in files {
            let defines_cases = |key: &str| key == SWEEP || key == VARIANTS;
            let entries = file.as_table().into_iter().flatten();
            let table: Table = entries
                .filter(|entry| defines_cases(&entry.key))
                .cloned()
                .collect();
            take_key(&mut file, SWEEP);
            take_key(&mut file, VARIANTS);

            cases
                .edits
                .push(Edit::from_file(Node::table(table, file.span.clone())));
            self.base.edits.push(Edit::from_file(file));
        }

        let defines_cases =
            |edit: &mut Edit| [SWEEP, VARIANTS].contains(&edit.path[0].key.as_str());
        cases
            .edits
            .extend(self.flags.set.edits.extract_if(.., defines_cases));
        cases
    }

    /// Parses the variants and the axes from both `sweep` and `--vary`.
    fn read_cases(&mut self, cases: &Patch) -> Result<(), Diagnostics> {
        let preview = self.flags.set.preview(&self.base.preview(&self.sources));
        check_counts(&preview)?;
        self.max_cases = read_limits(&preview)?.cases;

        let mut tables = self.sources.root().clone();
        for edit in &cases.edits {
            edit.apply(&mut tables)?;
            move_variant_key_last(&edit.path, &mut tables);
        }
        let table = |key| {
            tables
                .get(key)
                .filter(|node| !node.is_off() && !node.is_empty_table())
        };

        if let Some(variants) = table(VARIANTS) {
            self.variants = read_variants(variants)?;
            self.check_case_count(self.variants.len() as u64, &preview, &variants.span)?;
        }
        if let Some(sweep) = table(SWEEP) {
            self.sweep = read_axes(sweep, self.max_cases)
                .map_err(|errors| with_unknown_names(errors, &preview))?;
        }
        self.varied = read_sources(&self.flags.vary, self.max_cases)?;

        self.separate_system_axes()?;
        if let Some(axis) = self.system_axes.last() {
            self.check_case_count(self.scenario_count(), &preview, &axis.definition.span)?;
        }
        Ok(())
    }

    fn separate_system_axes(&mut self) -> Result<(), Diagnostic> {
        let is_system_axis = |axis: &mut Axis| axis.keys.iter().all(|key| is_system_path(key));
        let flag_axes: Vec<Axis> = self.varied.extract_if(.., is_system_axis).collect();
        self.system_axes = self.sweep.extract_if(.., is_system_axis).collect();

        // A flag that sets or varies `system` overrides the file's `system` sweep, unless the two
        // target different namespaces.
        let set_paths = self.flags.set.edits.iter().map(|edit| &edit.path);
        let varied_paths = flag_axes.iter().flat_map(|axis| &axis.keys);
        for path in set_paths
            .chain(varied_paths)
            .filter(|path| is_system_path(path))
        {
            let namespace =
                |path: &[Segment]| path.iter().rev().nth(1).map(|name| name.key.clone());
            self.system_axes.retain(|axis| {
                let differs = |key: &Vec<_>| {
                    namespace(key)
                        .zip(namespace(path))
                        .is_some_and(|(a, b)| a != b)
                };
                axis.keys.iter().all(differs)
            });
        }
        self.system_axes.extend(flag_axes);

        for axis in &mut self.system_axes {
            name_systems(axis)?;
        }
        let set_systems = self
            .flags
            .set
            .edits
            .iter()
            .map(|edit| &edit.path)
            .filter(|path| is_system_path(path));
        check_distinct(&self.system_axes, set_systems)
    }

    fn scenario_count(&self) -> u64 {
        count_points(&self.system_axes).saturating_mul(self.variants.len() as u64)
    }

    /// Checks that `count` cases, each as large as `document`, fit the case count and total size
    /// limits.
    fn check_case_count(
        &self,
        count: u64,
        document: &Document,
        span: &SourceRange,
    ) -> Result<(), Diagnostic> {
        let limit = self.max_cases;
        if count > limit {
            let message = format!("the run has {count} cases; the limit is {limit}");
            let help = "use fewer values, or raise the limit: [limits] cases = …";
            return Err(Diagnostic::new_with_help(message, span.clone(), help));
        }
        check_total_size(document, count as usize, limit, span)
    }

    /// Builds one merged scenario per variant and system, prefixing each name with `name_prefix`.
    pub(super) fn scenarios<'f>(
        &self,
        name_prefix: &str,
        files: &'f Files<'f>,
    ) -> Result<Vec<MergedScenario<'f>>, LoadError> {
        let system_points = points(&self.system_axes, |axis, index| {
            // Labels only distinguish systems, so a lone system doesn't need one.
            if axis.values.len() > 1 {
                axis.value_names[index].clone()
            } else {
                String::new()
            }
        });

        let mut scenarios = Vec::new();
        for variant in &self.variants {
            let mut variant_scenarios = Vec::new();
            for system in &system_points {
                let name = join_labels(&join_labels(name_prefix, &variant.name), &system.label);
                let scenario = self
                    .merge_one(&name, variant, &system.patch, files)
                    .map_err(|mut failure| {
                        failure.diagnostics = add_case_help(failure.diagnostics, &name);
                        failure
                    })?;
                variant_scenarios.push(scenario);
            }
            check_overrides_fit(&variant_scenarios)?;
            scenarios.extend(variant_scenarios);
        }
        Ok(scenarios)
    }

    fn merge_one<'f>(
        &self,
        name: &str,
        variant: &VariantPatch,
        system: &Patch,
        files: &'f Files<'f>,
    ) -> Result<MergedScenario<'f>, LoadError> {
        let mut before_flags = self.base.clone();
        before_flags.extend(&variant.patch);
        before_flags.extend(system);
        let mut all_edits = before_flags.clone();
        all_edits.extend(&self.flags.set);

        let mut document = self.sources.clone();
        let systems = Systems::read(&all_edits, &mut document, files)?;
        let (Variation { axes, placements }, notes) = self
            .merge(&before_flags, &systems, !name.is_empty(), &mut document)
            .map_err(|errors| document.load_error(errors))?;

        Ok(MergedScenario {
            name: name.to_owned(),
            variant: variant.name.clone(),
            question: self.question.clone(),
            document,
            axes,
            placements,
            systems,
            notes,
            files,
        })
    }

    /// Merges the layers into `document`, which must be empty. Returns the axes and placements left
    /// to expand, plus any notes for the user.
    fn merge(
        &self,
        before_flags: &Patch,
        systems: &Systems,
        is_compared: bool,
        document: &mut Document,
    ) -> Result<(Variation, Vec<String>), Diagnostics> {
        for edit in &before_flags.edits {
            systems.apply(edit, document.root_mut())?;
        }

        let mut notes = Vec::new();
        if let Some((origin, locations)) = self.flags.regions {
            systems.adapt_to_replicas(document)?;
            notes = regions::move_replicas(document, origin, locations)?;
        }

        let overrides = OverrideLayers {
            sweep: &self.sweep,
            set: &self.flags.set,
            varied: &self.varied,
            max_cases: self.max_cases,
            shortlist: (!is_compared).then_some(&self.flags.shortlist),
        };
        let variation = apply_flags(&overrides, systems, document)?;
        let axes = &variation.axes;
        if self.flags.regions.is_none() && !varies_replicas(axes) {
            systems.adapt_to_replicas(document)?;
        }
        if let Some(thresholds) = &self.flags.thresholds {
            add_thresholds(thresholds, document)?;
        }
        remove_system_keys(document);
        check_counts(document)?;

        for key in axes.iter().flat_map(|axis| &axis.keys) {
            if is_compared {
                check_may_differ(key)?;
            }
            if self.flags.regions.is_some() && is_replicas_path(key) {
                let message = format!("`--regions` and the sweep both set `{}`", dotted(key));
                return Err(Diagnostic::new_with_help(
                    message,
                    key[0].span.clone(),
                    "use only one of them",
                )
                .into());
            }
        }
        if let Some(axis) = axes.last() {
            let count = count_points(axes).saturating_mul(self.scenario_count());
            self.check_case_count(count, document, &axis.definition.span)?;
        }
        Ok((variation, notes))
    }
}

fn is_replicas_path(path: &[Segment]) -> bool {
    matches!(path, [_, _, last] if last.key == "replicas")
}

fn varies_replicas(axes: &[Axis]) -> bool {
    axes.iter()
        .flat_map(|axis| &axis.keys)
        .any(|key| is_replicas_path(key))
}

/// Appends the `--require` thresholds, skipping any that the scenario already has.
fn add_thresholds(thresholds: &Node, document: &mut Document) -> Result<(), Diagnostics> {
    let existing = document
        .get("require")
        .filter(|existing| !existing.is_off());
    let mut all = match existing.map(Node::as_array) {
        None => Vec::new(),
        Some(Some(existing)) => existing.to_vec(),
        // `require` isn't an array. Scenario validation reports that later.
        Some(None) => return Ok(()),
    };

    let existing_count = all.len();
    for threshold in thresholds.as_array().unwrap_or_default() {
        if !all[..existing_count]
            .iter()
            .any(|existing| existing.as_str() == threshold.as_str())
        {
            all.push(threshold.clone());
        }
    }
    let all = Node {
        span: thresholds.span.clone(),
        value: Value::Array(all),
    };
    document.set_value("require", &thresholds.span, all)
}

/// Assigns default names to a system axis's values if the user gave none. Fails if a name is
/// invalid or duplicated.
fn name_systems(axis: &mut Axis) -> Result<(), Diagnostic> {
    let systems: Option<Vec<&str>> = axis
        .definition
        .as_array()
        .and_then(|list| list.iter().map(Node::as_str).collect());
    if let Some(systems) = systems {
        axis.value_names = system_names(&systems);
    }

    for (index, (name, value)) in axis.value_names.iter().zip(&axis.values).enumerate() {
        check_name(name)
            .map_err(|problem| Diagnostic::from_input_error(problem, value.span.clone()))?;
        if axis.value_names[..index].contains(name) {
            return Err(Diagnostic::unlabeled(
                format!("`{name}` is listed twice"),
                value.span.clone(),
            ));
        }
    }
    Ok(())
}

/// Checks that overrides mean the same thing on every compared system. An override that tunes one
/// system's cache must not add that cache to another.
fn check_overrides_fit(scenarios: &[MergedScenario]) -> Result<(), LoadError> {
    for scenario in scenarios {
        let document = scenario.typical_document();
        for other in scenarios {
            scenario
                .systems
                .check_no_added_caches(&other.systems, &document)
                .map_err(|error| document.load_error(error))?;
        }
    }
    Ok(())
}

/// Adds a help line naming the case to each error. Does nothing if `label` is empty, as it is in a
/// single-case run.
pub(super) fn add_case_help(errors: Diagnostics, label: &str) -> Diagnostics {
    if label.is_empty() {
        return errors;
    }
    errors.with_help(&format!("this error is in the case `{label}`"))
}
