//! Adapts the user's scenario for serving by adding external client groups, whose operations come
//! from HTTP requests.

mod check;
mod entry_points;
mod settings;

use indexmap::IndexSet;

use edgelag_base::{ClientGroupIx, LocationIx, SourceFile};
use edgelag_cli::failure::CliError;
use edgelag_cli::source::{self, LoadedScenario};
use edgelag_model::case::Case;
use edgelag_scenario::{Scenario, Setting, load};

use crate::args::ServeArgs;
pub(crate) use entry_points::{EntryPoint, UnknownName, central_entry_point, find_location};
pub(crate) use settings::{EXTERNAL_PREFIX, patched_client_table};

/// The scenario that every session simulates.
pub(crate) struct ServedScenario {
    pub(crate) case: Case,
    /// The merged scenario TOML, used to build session replays.
    pub(crate) merged_toml: String,
    pub(crate) files: Files,
    /// External client groups, indexed by namespace.
    pub(crate) external_groups: Vec<ClientGroupIx>,
    /// Client locations from the user's scenario, in declaration order.
    pub(crate) client_locations: Vec<LocationIx>,
    /// `limits.memory`, in bytes.
    pub(crate) max_memory: usize,
}

impl ServedScenario {
    /// Loads and validates the user's scenario, then adds the external client groups.
    pub(crate) fn load(args: &ServeArgs) -> Result<ServedScenario, CliError> {
        let LoadedScenario {
            scenario: original,
            files: input_files,
            ..
        } = source::scenario(&args.scenario)?;
        check::check(&original, args)?;

        let mut files = Files::default();
        for file in input_files {
            files.add(file.name, file.content);
        }
        let mut served = files.load(&original.merged_toml, &settings::settings(&original, args))?;
        let case = served.cases.remove(0);

        Ok(ServedScenario {
            merged_toml: served.merged_toml,
            files,
            external_groups: external_client_groups(&case),
            client_locations: client_locations(&original.cases[0], &case),
            max_memory: usize::try_from(original.max_memory.as_u64()).unwrap_or(usize::MAX),
            case,
        })
    }

    pub(crate) fn location_name(&self, location: LocationIx) -> &str {
        &self.case.locations[location].name
    }
}

/// Returns each namespace's external client group.
fn external_client_groups(case: &Case) -> Vec<ClientGroupIx> {
    let mut client_groups = Vec::new();
    for namespace in &case.namespaces {
        let name = settings::external_group_name(&namespace.name);
        let position = case
            .client_groups
            .iter()
            .position(|group| group.name == name);
        client_groups.extend(position.map(ClientGroupIx::from_position));
    }
    client_groups
}

/// Returns the client locations in `original` as indices into `served`, since the two cases may
/// number locations differently.
fn client_locations(original: &Case, served: &Case) -> Vec<LocationIx> {
    let mut names = IndexSet::new();
    for group in &original.client_groups {
        for &location in &group.at {
            names.insert(original.locations[location].name.as_str());
        }
    }
    names
        .iter()
        .filter_map(|name| entry_points::location_named(served, name))
        .collect()
}

/// In-memory copies of the files a scenario references. Each is read once, so later edits on disk
/// have no effect.
#[derive(Clone, Default)]
pub(crate) struct Files(Vec<(String, SourceFile)>);

impl Files {
    pub(crate) fn add(&mut self, name: String, content: SourceFile) {
        self.0.push((name, content));
    }

    pub(crate) fn open(&self, file_name: &str) -> Result<SourceFile, String> {
        match self.0.iter().find(|(name, _)| name == file_name) {
            Some((_, file)) => Ok(file.clone()),
            None => Err("it was not read before".to_owned()),
        }
    }

    /// Loads a scenario from `text`, resolving file references only against these files.
    pub(crate) fn load(&self, text: &str, settings: &[String]) -> Result<Scenario, CliError> {
        let settings: Vec<_> = settings
            .iter()
            .map(|setting| Setting::new("serve", setting))
            .collect();
        load("session", text.as_bytes(), &settings, &|name| {
            self.open(name)
        })
        .map_err(|errors| CliError::User(format!("{}\n", errors.to_string().trim_end())))
    }
}
