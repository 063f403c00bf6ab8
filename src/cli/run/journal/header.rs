//! Makes a journal self-describing. The first entry is a header with enough information to reload
//! the run's cases and determine which trials belong in the file.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use edgelag_api::Edits;
use edgelag_base::SourceFile;
use edgelag_experiment::{CaseId, TrialId};
use edgelag_scenario::{Scenario, WorkloadPolicy, is_scenario_file};

use crate::args::Shard;
use crate::failure::CliError;
use crate::input::{self, IoFailureFlag};
use crate::output::display_path;
use crate::source::{InputFile, LoadRequest, LoadedScenario, ScenarioSource};

/// Describes the run that a journal belongs to. Treat a deserialized header as untrusted input.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct JournalHeader {
    /// The edgelag version that wrote the journal.
    pub version: String,
    /// The name used for the run's results.
    pub scenario: String,
    /// The command line that reproduces the run.
    pub command: String,
    /// The unmodified source of each scenario. A side-by-side comparison has more than one.
    pub texts: Vec<StoredText>,
    /// The overrides to apply to `texts`.
    pub edits: Edits,
    /// The shard this journal covers, or `None` if the run isn't sharded.
    pub shard: Option<Shard>,
    /// Whether the run can move on to other cases, in a search or to lengthen its trials.
    pub has_steps: bool,
    /// The run's cases, in scenario order.
    pub cases: Vec<PlannedCase>,
}

/// A case's ID and trial limit, as recorded in the journal header.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PlannedCase {
    /// The ID that journal entries use to refer to this case.
    pub(crate) id: CaseId,
    /// The maximum number of trials the case can run.
    pub(crate) max_trials: u32,
}

/// A scenario's source text, bundled with the files it references.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StoredText {
    name: String,
    origin: String,
    bytes: Vec<u8>,
    files: Vec<StoredFile>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct StoredFile {
    /// The file name as written in the scenario.
    name: String,
    /// The original file's path, relative to the original run's working directory.
    path: String,
    content: StoredContent,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
enum StoredContent {
    Copy(Vec<u8>),
    /// The SHA-256 hash of a file that is too large to embed.
    Hash([u8; 32]),
}

/// Where a journal header will be loaded, which sets the size limit for embedded files.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Portability {
    /// The header stays on the machine that wrote it, so it can reference large traces by path.
    ThisMachine,
    /// The header may move to another machine as part of a shard or an executor task.
    AnyMachine,
}

/// The size limit for embedding a data file under [`Portability::ThisMachine`].
const MAX_LOCAL_EMBED_BYTES: u64 = 1 << 20;

impl JournalHeader {
    /// Checks that a deserialized header has at least one scenario and that its shard, if any, is
    /// valid.
    pub(crate) fn is_valid(&self) -> bool {
        !self.texts.is_empty() && self.shard.is_none_or(Shard::is_valid)
    }

    /// Replaces the header's cases and edits. `scenario` is either the run's scenario or one of its
    /// search steps.
    pub(crate) fn set_cases(&mut self, scenario: &Scenario, edits: &Edits) {
        self.edits.clone_from(edits);
        self.cases = PlannedCase::for_scenario(scenario);
    }

    /// Rebuilds the run's load request from the stored sources and edits.
    pub(crate) fn request(&self) -> Result<LoadRequest, CliError> {
        let sources = self.texts.iter().map(StoredText::to_source);
        Ok(LoadRequest {
            sources: sources.collect::<Result<_, _>>()?,
            edits: self.edits.clone(),
            // The run that wrote this header already validated the workloads.
            workloads: WorkloadPolicy::Any,
        })
    }

    /// Reloads the scenario and verifies that its case IDs match the header. `origin` names the
    /// header's source in error messages, such as "the task".
    pub(crate) fn load(&self, origin: &str) -> Result<LoadedScenario, CliError> {
        let mut loaded = self.request()?.load()?;
        loaded.name.clone_from(&self.scenario);

        let planned_cases = PlannedCase::for_scenario(&loaded.scenario);
        let loaded_ids = planned_cases.iter().map(|case| case.id);
        let saved_ids = self.cases.iter().map(|case| case.id);
        if !loaded_ids.eq(saved_ids) {
            return Err(CliError::user(format!(
                "{origin} was written by another build of edgelag {}",
                self.version
            ))
            .with_help("use the same binary on all machines"));
        }
        Ok(loaded)
    }
}

impl PlannedCase {
    fn for_scenario(scenario: &Scenario) -> Vec<PlannedCase> {
        let mut planned_cases = Vec::new();
        for (id, case) in CaseId::all(scenario).into_iter().zip(&scenario.cases) {
            let max_trials = case.plan.rounds.last();
            planned_cases.push(PlannedCase { id, max_trials });
        }
        planned_cases
    }
}

impl StoredText {
    /// Captures `source` and the files it has opened. Load the scenario first, since loading is
    /// what opens those files.
    pub(crate) fn new(
        source: &ScenarioSource,
        portability: Portability,
    ) -> Result<StoredText, CliError> {
        let mut files = Vec::new();
        for file in source.opened_files() {
            let content = StoredContent::new(&file, portability);
            files.push(StoredFile {
                content: content.map_err(|error| file.read_error(&error))?,
                path: file.path.display().to_string(),
                name: file.name,
            });
        }

        Ok(StoredText {
            name: source.name.clone(),
            origin: source.origin.clone(),
            bytes: source.bytes.clone(),
            files,
        })
    }

    fn to_source(&self) -> Result<ScenarioSource, CliError> {
        let files = self
            .files
            .iter()
            .map(StoredFile::open)
            .collect::<Result<_, _>>()?;
        Ok(ScenarioSource::with_files(
            &self.name,
            &self.origin,
            self.bytes.clone(),
            files,
        ))
    }
}

impl StoredContent {
    fn new(file: &InputFile, portability: Portability) -> std::io::Result<StoredContent> {
        let copy = if portability == Portability::AnyMachine || is_scenario_file(&file.name) {
            file.content.read_if_within_limit()?
        } else {
            file.content.read_up_to(MAX_LOCAL_EMBED_BYTES)?
        };
        if let Some(bytes) = copy {
            return Ok(StoredContent::Copy(bytes));
        }

        match file.content.sha256_as_read() {
            Some(hash) => Ok(StoredContent::Hash(hash)),
            None => file.content.sha256().map(StoredContent::Hash),
        }
    }
}

impl StoredFile {
    /// Opens the embedded copy if there is one. Otherwise, opens the original file and verifies its
    /// hash.
    fn open(&self) -> Result<InputFile, CliError> {
        let path = PathBuf::from(&self.path);
        let content = match &self.content {
            StoredContent::Copy(bytes) => bytes.clone().into(),
            StoredContent::Hash(hash) => open_original(&path, hash).map_err(|message| {
                CliError::user(message).with_help(
                    "the file is too large to be stored with the trials: use the machine that \
                     ran them, or copy it to this path",
                )
            })?,
        };
        Ok(InputFile::new(&self.name, path, content))
    }
}

fn open_original(path: &Path, expected_hash: &[u8; 32]) -> Result<SourceFile, String> {
    let path_text = display_path(path);
    let content = input::open_source(path, &IoFailureFlag::default())
        .map_err(|reason| format!("cannot read {path_text}: {reason}"))?;
    let hash = content
        .sha256()
        .map_err(|error| format!("cannot read {path_text}: {error}"))?;

    if hash != *expected_hash {
        return Err(format!("{path_text} has changed since the trials were run"));
    }
    Ok(content)
}

/// An index for looking up a journal's trials without scanning the header's case list.
#[derive(Clone, Debug)]
pub(crate) struct TrialIndex {
    cases: Vec<PlannedCase>,
    case_index_by_id: BTreeMap<CaseId, usize>,
    /// The exclusive prefix sum of `max_trials`: each case's starting position in the run-wide
    /// trial order.
    trial_offsets: Vec<u64>,
    shard: Option<Shard>,
}

impl TrialIndex {
    pub(crate) fn new(header: &JournalHeader) -> TrialIndex {
        let mut case_index_by_id = BTreeMap::new();
        let mut trial_offsets = Vec::new();
        let mut trials = 0;
        for (index, case) in header.cases.iter().enumerate() {
            case_index_by_id.insert(case.id, index);
            trial_offsets.push(trials);
            trials += u64::from(case.max_trials);
        }

        TrialIndex {
            cases: header.cases.clone(),
            case_index_by_id,
            trial_offsets,
            shard: header.shard,
        }
    }

    pub(crate) fn case_id(&self, trial: TrialId) -> CaseId {
        self.cases[trial.case].id
    }

    /// Resolves a saved case ID and trial number to a `TrialId`. Returns `None` if the trial
    /// doesn't belong in this journal.
    pub(crate) fn find(&self, case: CaseId, trial: u32) -> Option<TrialId> {
        let case = *self.case_index_by_id.get(&case)?;
        let id = TrialId { case, trial };
        self.contains(id).then_some(id)
    }

    /// Returns true if `id` is in range for the run and assigned to this journal's shard.
    pub(crate) fn contains(&self, id: TrialId) -> bool {
        let Some(case) = self.cases.get(id.case) else {
            return false;
        };
        if id.trial >= case.max_trials {
            return false;
        }
        self.shard
            .is_none_or(|shard| self.shard_for(id) == shard.number)
    }

    /// Iterates over every trial assigned to this journal, whether or not it has run.
    pub(crate) fn trials(&self) -> impl Iterator<Item = TrialId> {
        self.cases
            .iter()
            .enumerate()
            .flat_map(|(case, planned_case)| {
                (0..planned_case.max_trials).map(move |trial| TrialId { case, trial })
            })
            .filter(|&trial| self.contains(trial))
    }

    /// Returns the 1-based shard number for a trial. Assignment is round-robin and continues across
    /// case boundaries.
    pub(crate) fn shard_for(&self, id: TrialId) -> u32 {
        let shards = self.shard.map_or(1, |shard| shard.count);
        let position = self.trial_offsets[id.case] + u64::from(id.trial);
        (position % u64::from(shards)) as u32 + 1
    }
}
