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
pub use check::warnings::Occasion;
pub use load::{
    AnyOf, CaseInputs, ContentHash, Placements, Scale, Scenario, Search, SearchNumber, SearchPoint,
    SearchValue, Series, Setting, Shortlist, SingleCase, SourceText, SystemValue, Topic, Variant,
    Workloads, is_scenario_file, load, load_side_by_side, load_with_policies,
    merged_toml_with_sources, values_of_preset,
};
pub use presets::{Evidence, Preset, preset_named, presets, suggest_preset};
pub use resolve::thresholds::parse_selector;
pub use schema::schema;
pub use starter::starter_scenario;
pub use text::{Files, quoted};

/// The JSON Schema (draft 7) of scenario files, for editor support.
pub const SCHEMA: &str = include_str!("../../scenarios/scenario.schema.json");
