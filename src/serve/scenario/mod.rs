//! The scenario that is served: the user's scenario, with clients whose operations come from
//! outside the simulation.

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

/// The scenario that all sessions of a server simulate.
pub(crate) struct ServedScenario {
    pub(crate) case: Case,
    /// The merged text, from which a session can be repeated.
    pub(crate) merged_toml: String,
    pub(crate) files: Files,
    /// For each namespace, the clients whose operations come from outside.
    pub(crate) external_groups: Vec<ClientGroupIx>,
    /// The locations where the user's scenario has clients, in its order.
    pub(crate) client_locations: Vec<LocationIx>,
    /// `limits.memory`, in bytes.
    pub(crate) max_memory: usize,
}

impl ServedScenario {
    /// Loads the user's scenario and adds the clients.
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

/// For each namespace, the clients whose operations come from outside.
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

/// The locations of `served` where `original` has clients. The two may number them differently.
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

/// The files that a scenario names. They are read once, so later changes on disk have no effect.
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

    /// Loads a scenario that names only these files.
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
