//! `edgelag report`: makes results from saved trials, or the page from finished results.

use std::io::ErrorKind;
use std::path::Path;
use std::process::ExitCode;

use serde_json::Value;

use edgelag_report::{PAGE, PageContent, ResultFile};

use crate::args::{OutputArgs, ReportArgs};
use crate::failure::CliError;
use crate::folder::{Directory, MANIFEST, ResultsFolder};
use crate::output::{display_path, print};
use crate::run::merge::{has_saved_trials, merge};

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
    read_manifest(&open(path)?)?;
    if args.needs_trials() {
        return Err(CliError::user(format!(
            "{} has no saved trials, so only its page can be made again\n  = help: give these \
             options to `edgelag run`",
            display_path(path)
        )));
    }

    let mut folder = ResultsFolder::open(path, false)?;
    let manifest = read_manifest(folder.directory())?;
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
    let content = PageContent::read(manifest).map_err(|error| {
        CliError::user(format!("in {}: {error}", display_path(directory.path())))
    })?;
    Ok((PAGE.to_owned(), content.to_html()))
}

/// Reads the manifest, with the page added to its list of files.
fn read_manifest(directory: &Directory) -> Result<Vec<u8>, CliError> {
    let path = directory.path();
    let bytes = match directory.read(MANIFEST) {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            return Err(not_results_folder(path, "run.json is missing"));
        }
        read => read.map_err(CliError::on_path("reading", path.join(MANIFEST)))?,
    };
    with_page_listed(bytes)
        .map_err(|reason| not_results_folder(path, &format!("run.json: {reason}")))
}

/// A manifest that already lists the page keeps its bytes. The error says why this is no manifest.
fn with_page_listed(bytes: Vec<u8>) -> Result<Vec<u8>, String> {
    let mut manifest: Value = serde_json::from_slice(&bytes).map_err(|error| error.to_string())?;
    if manifest.get("edgelag").is_none() {
        return Err("the version of edgelag is missing".to_owned());
    }
    let Some(files) = manifest.get_mut("files").and_then(Value::as_array_mut) else {
        return Err("the list of files is missing".to_owned());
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
