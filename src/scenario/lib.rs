//! Parses and validates TOML scenarios and expands them into [`Case`](edgelag_model::case::Case)s.
//! Every `Case` it produces is valid, so later stages don't need to check their input.
//!
//! The main types are:
//! - `Scenario`: a loaded scenario and its cases.
//! - `Setting`: an override for scenario values, such as a `--set` flag.
//! - `Preset`: a built-in model of a real system.
//! - `text::Diagnostic`: an error that points into the source text.
//!
//! Start reading at the `load` function, which merges presets, parent files, variants, sweeps, and
//! settings. The `spec` module defines the file format, `resolve` turns it into cases, and `check`
//! validates them.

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
    load_with_policies, merged_toml_with_sources, preset_system_values, with_assignments,
};
pub use presets::{Preset, Provenance, preset_named, presets, suggest_preset};
pub use resolve::thresholds::parse_selector;
pub use schema::schema;
pub use starter::starter_scenario;
pub use text::{Files, quoted};

/// The pregenerated JSON Schema (draft 7) that editors use to validate scenario files.
pub const SCHEMA: &str = include_str!("scenario.schema.json");
