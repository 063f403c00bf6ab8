//! `edgelag report`: builds results from saved trials, or rebuilds a finished run's HTML report.

use std::io::ErrorKind;
use std::path::Path;
use std::process::ExitCode;

use edgelag_report::{Checksums, PAGE, PageContent, ResultFile, manifest_json};

use crate::args::{OutputArgs, ReportArgs};
use crate::failure::CliError;
use crate::output::{display_path, print};
use crate::results_dir::{
    Directory, ForeignFiles, MANIFEST, ManifestFile, ResultsDir, not_results_dir,
};
use crate::run::merge::{has_saved_trials, merge};

/// Hint shown when the argument isn't a results directory.
const HELP: &str = "use a folder written by `edgelag run`, by default in results/";

/// Merges saved trials into results. Given a single directory with no saved trials, rebuilds only
/// its HTML report.
pub(super) fn report(args: &ReportArgs) -> Result<ExitCode, CliError> {
    match &args.folders[..] {
        [dir] if !has_saved_trials(dir) => {
            rebuild_page(dir, &args.results)?;
            Ok(ExitCode::SUCCESS)
        }
        dirs => merge(dirs, &args.results),
    }
}

/// Rebuilds a results directory's HTML report from `run.json`, and with `--png`, draws its charts.
fn rebuild_page(path: &Path, args: &OutputArgs) -> Result<(), CliError> {
    // Validate the manifest before locking the directory. We reread it under the lock, since
    // another run could replace it in the meantime.
    read_manifest(&open(path)?)?;
    if args.needs_trials() {
        return Err(CliError::user(format!(
            "{} has no saved trials, so only its HTML report and PNG charts can be rebuilt",
            display_path(path)
        ))
        .with_help("pass these options to `edgelag run`"));
    }

    let foreign_files = ForeignFiles::from_force(args.force);
    let mut dir = ResultsDir::open(path, foreign_files, |name| name == PAGE)?;
    let mut manifest = read_manifest(dir.directory())?;

    let mut files = Vec::new();
    if args.png {
        files = parse_page(dir.directory(), &manifest.bytes)?.png_files();
        list_files(&mut manifest, &files);
    }
    files.push(render_page(dir.directory(), &manifest.bytes)?);
    dir.put(&files, |_| false, &with_checksums(manifest, &files))?;

    if args.quiet {
        return Ok(());
    }
    print(&format!("{}\n", display_path(&path.join(PAGE))))
}

fn open(path: &Path) -> Result<Directory, CliError> {
    Directory::open(path).map_err(|error| match error.kind() {
        ErrorKind::NotFound | ErrorKind::NotADirectory => {
            not_results_dir(path, "it is not a folder", HELP)
        }
        _ => CliError::io(format!("opening {}", display_path(path)), &error),
    })
}

/// Renders the HTML report from `manifest`. `directory` is only used in error messages.
pub(super) fn render_page(directory: &Directory, manifest: &[u8]) -> Result<ResultFile, CliError> {
    Ok((PAGE.to_owned(), parse_page(directory, manifest)?.to_html()))
}

fn parse_page(directory: &Directory, manifest: &[u8]) -> Result<PageContent, CliError> {
    PageContent::parse(manifest)
        .map_err(|error| CliError::user(format!("in {}: {error}", display_path(directory.path()))))
}

/// Adds the names of `files` to those that `manifest` lists.
fn list_files(manifest: &mut ManifestFile, files: &[ResultFile]) {
    if let Some(names) = manifest.json["files"].as_array_mut() {
        for (name, _) in files {
            if !names.iter().any(|listed| listed == name) {
                names.push(name.as_str().into());
            }
        }
    }
    manifest.bytes = manifest_json(&manifest.json);
}

fn read_manifest(directory: &Directory) -> Result<ManifestFile, CliError> {
    let path = directory.path();
    let manifest =
        ManifestFile::read(directory).map_err(|error| error.into_cli_error(path, HELP))?;
    if !manifest.json["files"].is_array() {
        let reason = format!("{MANIFEST}: the list of files is missing");
        return Err(not_results_dir(path, reason, HELP));
    }
    Ok(manifest)
}

/// Serializes `manifest` with checksums for `files`. Returns the original bytes if the checksums
/// are already up to date.
fn with_checksums(mut manifest: ManifestFile, files: &[ResultFile]) -> Vec<u8> {
    let old_checksums = Checksums::from_manifest(&manifest.json);
    let mut checksums = old_checksums.clone();
    checksums.add(files);
    if checksums == old_checksums {
        return manifest.bytes;
    }

    checksums.store_in(&mut manifest.json);
    manifest_json(&manifest.json)
}
