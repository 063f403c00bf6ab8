//! Parses scenario text into [`Case`](edgelag_model::case::Case)s. A `Case` is always valid, so
//! later stages need no checks.

mod check;
mod load;
mod presets;
mod resolve;
mod schema;
mod spec;
mod starter;
pub mod text;

pub use check::missing_results::why_no_value;
pub use check::system_limits::{ExceededLimit, exceeded_limits};
pub use check::warnings::WarningMode;
pub use load::{
    AnyOf, CaseInputs, ContentHash, Placements, Scenario, Search, SearchNumber, SearchPoint,
    SearchSeries, SearchValue, Setting, SettingScale, Shortlist, SingleCase, SourceText,
    SystemValue, Topic, Variant, WorkloadPolicy, is_scenario_file, load, load_side_by_side,
    load_with_policies, merged_toml_with_sources, preset_system_values,
};
pub use presets::{Preset, Provenance, preset_named, presets, suggest_preset};
pub use resolve::thresholds::parse_selector;
pub use schema::schema;
pub use starter::starter_scenario;
pub use text::{Files, quoted};

/// The JSON Schema (draft 7) of scenario files, for editor support.
pub const SCHEMA: &str = include_str!("../../scenarios/scenario.schema.json");
