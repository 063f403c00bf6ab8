//! Prints the built-in presets for `edgelag list presets`.

use edgelag_scenario::{Preset, presets};

use crate::failure::CliError;
use crate::output::{print, print_scenario};
use crate::source::find_preset;

const HOW_TO_USE: &str = "\
Print one: edgelag list presets NAME
Use one:   system = \"NAME\" in a namespace, or --on NAME
";

pub(super) fn list() -> Result<(), CliError> {
    let width = presets()
        .iter()
        .map(|preset| preset.name.len())
        .max()
        .unwrap_or(0);

    let line = |Preset { name, about, .. }: &Preset| format!("{name:width$}  {about}\n");
    let lines: String = presets().iter().map(line).collect();
    print(&format!("{lines}\n{HOW_TO_USE}"))
}

pub(super) fn show(name: &str) -> Result<(), CliError> {
    print_scenario(find_preset(name)?.text)
}
