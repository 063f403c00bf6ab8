//! `edgelag calibrate`: derives scenario settings from real measurements.

use edgelag_cli::failure::CliError;
use edgelag_cli::input;
use edgelag_cli::output::{display_path, print_message, print_scenario};

use crate::args::{CalibrateArgs, aliases};
use crate::commands::files::{print_warnings, read_measurements};
use crate::fragment::{fragment, toml_string};
use crate::measurements::ReadPurpose;

/// Generates a scenario fragment and writes it to stdout, or to a file that scenarios can extend.
pub(crate) fn calibrate(args: &CalibrateArgs) -> Result<(), CliError> {
    input::register(&args.files);
    let out = args.force.claim_if_given(args.out.as_deref())?;

    let files = read_measurements(&args.files, ReadPurpose::Calibration)?;
    let fragment = fragment(files, &aliases(&args.location)).map_err(CliError::user)?;
    print_warnings(&fragment.warnings);

    let Some(out) = out else {
        return print_scenario(&fragment.text);
    };
    out.write(&fragment.text)?;

    let name = display_path(out.path());
    print_message(&format!(
        "created {name}; use it in a scenario: extends = {}",
        toml_string(&name)
    ));
    Ok(())
}
