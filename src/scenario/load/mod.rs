//! Loads a scenario: merges its systems, parent files, variants, sweep and flags, each of which is
//! a `Patch`, and resolves its cases.

mod any_of;
mod cases;
mod comparison;
mod content;
mod equal_workloads;
mod extends;
mod merged;
mod overrides;
mod patch;
mod placements;
mod provenance;
mod quantity;
mod regions;
mod search;
mod settings;
mod shape;
mod short_keys;
mod single_case;
mod step_errors;
mod sweep;
mod system_values;
mod systems;
mod table_typos;
mod topics;
mod variants;
mod warnings;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use edgelag_base::Bytes;
use edgelag_model::case::{Case, SweepAxis};
use edgelag_model::replication::CustomPolicies;

use crate::presets::Preset;
use crate::spec::file::LimitsSpec;
use crate::text::{Diagnostics, Document, Files, LoadError, Notice};
use cases::resolve_cases;
use merged::Layers;

pub use any_of::AnyOf;
pub use content::ContentHash;
pub use extends::is_scenario_file;
pub use placements::{Placements, Shortlist};
pub use provenance::merged_toml_with_sources;
pub use quantity::SettingScale;
pub use search::{Search, SearchNumber, SearchPoint, SearchSeries, SearchValue};
pub use settings::Setting;
pub use single_case::SingleCase;
pub use system_values::{SystemValue, preset_system_values};
pub use topics::Topic;

// The top-level tables that this module reads and removes. `ScenarioFile` does not know them.
const SWEEP: &str = "sweep";
const VARIANTS: &str = "variant";

/// A loaded scenario.
#[derive(Debug)]
pub struct Scenario {
    /// Its title, in one line; may be empty.
    pub title: String,
    /// Its question, in one line, from the comment at the top of the text; may be empty.
    pub question: String,
    /// Its cases: the points of a sweep in order, the variants, or the whole scenario.
    pub cases: Vec<Case>,
    /// What each of the `cases` was made from.
    pub inputs: Vec<CaseInputs>,
    /// The swept keys, the fastest-varying one last; empty without a sweep.
    pub axes: Vec<SweepAxis>,
    /// The variants, in the order of `cases`; empty if nothing is compared.
    pub variants: Vec<Variant>,
    /// The groups of cases that come from `any_of` in a fault, in order.
    pub any_of: Vec<AnyOf>,
    /// The search for a setting, if the objective names one.
    pub search: Option<Search>,
    /// The search for a placement, if the cases are only some of the combinations of `replicas`.
    pub placements: Option<Placements>,
    /// The scenario as one TOML text, with its systems, parent files and settings merged into it.
    /// Empty for a comparison, in which each [`Variant`] has its own text.
    pub merged_toml: String,
    /// A hash of everything that the results depend on.
    pub content: ContentHash,
    /// Notes on how the cases were put together, to show before they run.
    pub notes: Vec<String>,
    /// Warnings about settings, and about how the variants were put together.
    setting_warnings: Vec<Notice>,
    /// Maximum memory of the run.
    pub max_memory: Bytes,
    /// The most operations that the run may simulate.
    pub max_operations: u64,
}

/// The scenario text and presets behind one case. The simulator needs none of this, so it's kept
/// out of [`Case`].
#[derive(Debug)]
pub struct CaseInputs {
    /// The settings of its system. Empty if it uses no preset.
    pub system_values: Vec<SystemValue>,
    /// The preset of each namespace that has one, by namespace name.
    pub presets: BTreeMap<String, &'static Preset>,
    /// The namespaces that use a system without changing any of its settings.
    unmodified_systems: BTreeSet<String>,
    /// The assignments that select it from its sweep.
    settings: Vec<String>,
    /// The merged text that warnings point into, shared by all points of a sweep.
    document: Arc<Document>,
}

impl Scenario {
    /// Returns the placements to search, unless a search has already chosen the cases.
    pub fn pending_placements(&self) -> Option<&Placements> {
        self.placements
            .as_ref()
            .filter(|placements| placements.tried == 0)
    }

    /// The group of `any_of` to which the case at this index belongs, if any.
    pub fn any_of_group(&self, index: usize) -> Option<&AnyOf> {
        let group_index = self
            .any_of
            .partition_point(|group| group.cases.end <= index);
        self.any_of
            .get(group_index)
            .filter(|group| group.cases.contains(&index))
    }
}

/// One variant of a comparison, as a scenario of its own.
#[derive(Clone, Debug)]
pub struct Variant {
    /// Its label: the names of its file, variant and system, and its values of swept keys.
    pub name: String,
    /// Whether it is exactly one entry of the table `variant`.
    pub is_in_table: bool,
    /// The variant as one TOML text. It has the seed and the number of trials that the whole
    /// comparison uses.
    pub merged_toml: String,
}

/// Loads the scenario text called `name`, and applies the settings in their order. If the scenario
/// has variants, they are its cases.
///
/// # Errors
/// All errors that can be found, with the source lines that they refer to.
pub fn load(
    name: &str,
    bytes: &[u8],
    settings: &[Setting],
    files: &Files,
) -> Result<Scenario, LoadError> {
    load_with_policies(name, bytes, settings, files, &CustomPolicies::new())
}

/// As [`load`], for a scenario that may name custom policies.
///
/// # Errors
/// As for [`load`].
pub fn load_with_policies(
    name: &str,
    bytes: &[u8],
    settings: &[Setting],
    files: &Files,
    policies: &CustomPolicies,
) -> Result<Scenario, LoadError> {
    let layers = Layers::read(&SourceText::new(name, bytes, files), settings)?;
    let scenarios = layers.scenarios("", files)?;
    resolve_cases(&scenarios, settings, policies)
}

/// The text of a scenario, not yet parsed.
#[derive(Clone, Copy)]
pub struct SourceText<'a> {
    /// The name under which its results are shown.
    pub name: &'a str,
    /// Its path, as the user wrote it.
    pub path: &'a str,
    /// The content of the file, which should be UTF-8.
    pub bytes: &'a [u8],
    /// Opens files by their path relative to the scenario.
    pub files: &'a Files<'a>,
}

impl<'a> SourceText<'a> {
    /// A text that is named after its path.
    fn new(path: &'a str, bytes: &'a [u8], files: &'a Files<'a>) -> SourceText<'a> {
        SourceText {
            name: path,
            path,
            bytes,
            files,
        }
    }
}

/// Whether compared scenarios may have different workloads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WorkloadPolicy {
    /// Different clients, keys, locations, networks or faults are an error.
    Equal,
    /// The workloads may differ in any way.
    Any,
}

/// Loads several scenarios as the variants of one comparison. The settings apply to each of them.
///
/// # Errors
/// As for [`load`], and scenarios that cannot be compared.
pub fn load_side_by_side(
    texts: &[SourceText],
    settings: &[Setting],
    workload_policy: WorkloadPolicy,
) -> Result<Scenario, LoadError> {
    let mut scenarios = Vec::new();
    let mut first_indices = Vec::new();
    for text in texts {
        first_indices.push(scenarios.len());
        scenarios.extend(Layers::read(text, settings)?.scenarios(text.name, text.files)?);
    }

    if workload_policy == WorkloadPolicy::Equal {
        let first_variants: Vec<_> = first_indices
            .into_iter()
            .map(|index| &scenarios[index])
            .collect();
        equal_workloads::check_equal_workloads(&first_variants)?;
    }

    resolve_cases(&scenarios, settings, &CustomPolicies::new())
}

/// Reads only the table `limits`. It is read first, because it bounds the work of reading
/// everything else.
fn read_limits(document: &Document) -> Result<LimitsSpec, Diagnostics> {
    match document.get("limits") {
        Some(limits) if !limits.is_off() => document.deserialize_at("limits"),
        _ => Ok(LimitsSpec::default()),
    }
}
