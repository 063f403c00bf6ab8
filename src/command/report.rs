//! `edgelag report`.

use std::io::ErrorKind;
use std::path::Path;
use std::process::ExitCode;

use serde_json::Value;

use super::args::{OutputArgs, ReportArgs};
use super::failure::CliError;
use super::folder::{Directory, MANIFEST, ResultsFolder};
use super::output::{display_path, print};
use super::run::merge::{has_saved_trials, merge};
use edgelag_report::{PAGE, PageContent, ResultFile};

/// Writes the results of saved trials, or the page of finished results.
pub(super) fn report(args: &ReportArgs) -> Result<ExitCode, CliError> {
    match &args.folders[..] {
        [folder] if !has_saved_trials(folder) => {
            recreate_page(folder, &args.results)?;
            Ok(ExitCode::SUCCESS)
        }
        folders => merge(folders, &args.results),
    }
}

/// Recreates the report page of a results folder from `run.json`.
fn recreate_page(path: &Path, args: &OutputArgs) -> Result<(), CliError> {
    // Check before the folder is locked; read again afterwards, when no other run can replace the
    // manifest.
    manifest(&open(path)?)?;
    if args.needs_trials() {
        return Err(CliError::user(format!(
            "{} has no saved trials, so only its page can be made again\n  = help: give these \
             options to `edgelag run`",
            display_path(path)
        )));
    }

    let mut folder = ResultsFolder::open(path, false)?;
    let manifest = manifest(folder.directory())?;
    let page = create_page(folder.directory(), &manifest)?;
    folder.put(&[page], |_| false, &manifest)?;

    if args.quiet {
        return Ok(());
    }
    print(&format!("{}\n", display_path(&path.join(PAGE))))
}

fn open(path: &Path) -> Result<Directory, CliError> {
    Directory::open(path).map_err(|error| match error.kind() {
        ErrorKind::NotFound | ErrorKind::NotADirectory => {
            not_results_folder(path, "it is not a folder")
        }
        _ => CliError::io(format!("opening {}", display_path(path)), &error),
    })
}

/// Creates the page of a manifest in this folder.
pub(super) fn create_page(directory: &Directory, manifest: &[u8]) -> Result<ResultFile, CliError> {
    let invalid = |error| CliError::user(format!("in {}: {error}", display_path(directory.path())));
    Ok((
        PAGE.to_owned(),
        PageContent::read(manifest).map_err(invalid)?.to_html(),
    ))
}

/// Reads the manifest, with the page added to its list of files.
fn manifest(directory: &Directory) -> Result<Vec<u8>, CliError> {
    let path = directory.path();
    let bytes = directory
        .read(MANIFEST)
        .map_err(|error| match error.kind() {
            ErrorKind::NotFound => not_results_folder(path, "run.json is missing"),
            _ => CliError::io(
                format!("reading {}", display_path(&path.join(MANIFEST))),
                &error,
            ),
        })?;
    let invalid =
        |reason: &dyn std::fmt::Display| not_results_folder(path, &format!("run.json: {reason}"));
    let mut manifest: Value = serde_json::from_slice(&bytes).map_err(|error| invalid(&error))?;
    if manifest.get("edgelag").is_none() {
        return Err(invalid(&"the version of edgelag is missing"));
    }
    let Some(files) = manifest.get_mut("files").and_then(Value::as_array_mut) else {
        return Err(invalid(&"the list of files is missing"));
    };
    if files.iter().any(|name| name == PAGE) {
        return Ok(bytes);
    }
    files.push(PAGE.into());
    Ok(format!("{manifest:#}\n").into_bytes())
}

fn not_results_folder(path: &Path, reason: &str) -> CliError {
    CliError::user(format!(
        "{} is not a results folder of edgelag: {reason}\n  = help: use a folder written by \
         `edgelag run`, by default in results/",
        display_path(path)
    ))
}
