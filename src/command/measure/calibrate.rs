//! `edgelag calibrate`: turns the user's measurements into a part of a scenario.

use edgelag_measurements::{fragment, toml_string};

use crate::args::{CalibrateArgs, places};
use crate::failure::CliError;
use crate::input;
use crate::measurement_files::read_measurements;
use crate::output::{display_path, print_message, print_scenario};

/// Prints the part of the scenario, or writes it to a file that scenarios can extend.
pub(crate) fn calibrate(args: &CalibrateArgs) -> Result<(), CliError> {
    input::register(&args.files);
    let out = args.force.claim_if_given(args.out.as_deref())?;

    let measurements = read_measurements(&args.files)?;
    let text = fragment(&measurements, &places(&args.place));

    let Some(out) = out else {
        return print_scenario(&text);
    };
    out.write(&text)?;

    let name = display_path(out.path());
    print_message(&format!(
        "created {name}; use it in a scenario: extends = {}",
        toml_string(&name)
    ));
    Ok(())
}
