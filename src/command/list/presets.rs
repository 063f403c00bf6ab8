//! `edgelag list presets`.

use std::fmt::Write;

use crate::failure::CliError;
use crate::output::{print, print_scenario};
use edgelag_scenario::{Preset, compositions, preset_named, presets, suggest_preset};

pub(super) fn list() -> Result<(), CliError> {
    let width = presets()
        .iter()
        .chain(compositions())
        .map(|preset| preset.name.len())
        .max()
        .unwrap_or(0);
    let mut text = String::new();
    for Preset { name, about, .. } in presets() {
        let _ = writeln!(text, "{name:width$}  {about}");
    }
    let _ = writeln!(text, "\nStores that feed stores:");
    for Preset { name, about, .. } in compositions() {
        let _ = writeln!(text, "{name:width$}  {about}");
    }
    let _ = writeln!(
        text,
        "\nPrint one: edgelag list presets NAME\nUse one:   extends = \"preset:NAME\""
    );
    print(&text)
}

pub(super) fn show(name: &str) -> Result<(), CliError> {
    print_scenario(find(name)?.text)
}

/// Finds a preset by name.
pub(crate) fn find(name: &str) -> Result<&'static Preset, CliError> {
    preset_named(name).ok_or_else(|| {
        let help = suggest_preset(name, "");
        CliError::user(format!(
            "unknown preset `{}`\n  = help: {help}",
            name.escape_debug()
        ))
    })
}
