//! `edgelag list presets`.

use edgelag_scenario::{Preset, compositions, presets};

use crate::failure::CliError;
use crate::output::{print, print_scenario};
use crate::source::find_preset;

const HOW_TO_USE: &str = "\
Print one: edgelag list presets NAME
Use one:   extends = \"preset:NAME\"
";

pub(super) fn list() -> Result<(), CliError> {
    let all = presets().iter().chain(compositions());
    let width = all.map(|preset| preset.name.len()).max().unwrap_or(0);

    print(&format!(
        "{}\nStores that feed stores:\n{}\n{HOW_TO_USE}",
        lines(presets(), width),
        lines(compositions(), width)
    ))
}

fn lines(presets: &[Preset], width: usize) -> String {
    let line = |Preset { name, about, .. }: &Preset| format!("{name:width$}  {about}\n");
    presets.iter().map(line).collect()
}

pub(super) fn show(name: &str) -> Result<(), CliError> {
    print_scenario(find_preset(name)?.text)
}
