//! Prints a card (simulated versus published results) for each preset named on the command line.
//! With no arguments, it runs every preset, which takes a few minutes:
//!
//! ```sh
//! cargo run -p edgelag-cards > results/presets/cards.txt
//! ```

use std::process::ExitCode;

use edgelag_cli::{CliError, print_bytes};
use edgelag_scenario::{preset_named, presets};

fn main() -> ExitCode {
    match print_cards() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => error.report(),
    }
}

fn print_cards() -> Result<(), CliError> {
    let mut selected_presets = Vec::new();
    for name in std::env::args().skip(1) {
        let Some(preset) = preset_named(&name) else {
            return Err(CliError::user(format!("unknown preset `{name}`")));
        };
        selected_presets.push(preset);
    }
    if selected_presets.is_empty() {
        selected_presets.extend(presets());
    }

    for preset in selected_presets {
        print_bytes(edgelag_cards::card(preset)?.as_bytes())?;
    }
    Ok(())
}
