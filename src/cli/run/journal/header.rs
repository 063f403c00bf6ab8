//! The first entry of a journal: everything that is needed to load the run's cases again, on any
//! machine, and to tell which trials belong into the journal.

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

/// Describes the run to which saved trials belong. It may come from a stranger.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct JournalHeader {
    /// The version of edgelag.
    pub version: String,
    /// The name of the results.
    pub scenario: String,
    /// The command that repeats the run.
    pub command: String,
    /// The scenario, or those that are compared side by side, as the user wrote them.
    pub texts: Vec<StoredText>,
    /// The changes to them.
    pub edits: Edits,
    /// The part of the trials that the journal is for; `None` for all.
    pub shard: Option<Shard>,
    /// Whether the run searches, so that its cases change from step to step.
    pub is_search: bool,
    /// The cases in order.
    pub cases: Vec<PlannedCase>,
}

/// A case of a journal.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PlannedCase {
    /// What its saved trials call it.
    pub(crate) id: CaseId,
    /// The most trials that it can get.
    pub(crate) max_trials: u32,
}

/// The text of a scenario with the files that it names.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StoredText {
    name: String,
    origin: String,
    bytes: Vec<u8>,
    files: Vec<StoredFile>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct StoredFile {
    /// What the scenario calls it.
    name: String,
    /// The path of the original, relative to the folder of the original command.
    path: String,
    content: StoredContent,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
enum StoredContent {
    Copy(Vec<u8>),
    /// The SHA-256 of an original that is too large to copy.
    Hash([u8; 32]),
}

/// Where a header is read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Portability {
    /// Where it was written, so large traces need no copy.
    ThisMachine,
    /// Anywhere: shards and tasks of executors.
    AnyMachine,
}

/// The largest file that is copied for [`Portability::ThisMachine`], in bytes.
const MAX_LOCAL_EMBED_BYTES: u64 = 1 << 20;

impl JournalHeader {
    /// Whether a header from a file describes a possible run.
    pub(crate) fn is_valid(&self) -> bool {
        !self.texts.is_empty() && self.shard.is_none_or(Shard::is_valid)
    }

    /// Describes the cases of this scenario, which is that of the run or a step of its search.
    pub(crate) fn set_cases(&mut self, scenario: &Scenario, edits: &Edits) {
        self.edits.clone_from(edits);
        self.cases = PlannedCase::for_scenario(scenario);
    }

    /// What the cases are loaded from.
    pub(crate) fn request(&self) -> Result<LoadRequest, CliError> {
        let sources = self.texts.iter().map(StoredText::to_source);
        Ok(LoadRequest {
            sources: sources.collect::<Result<_, _>>()?,
            edits: self.edits.clone(),
            // They were checked when the header was written.
            workloads: WorkloadPolicy::Any,
        })
    }

    /// Loads the cases again. `origin` names the header in errors.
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
            let max_trials = case.rounds.last();
            planned_cases.push(PlannedCase { id, max_trials });
        }
        planned_cases
    }
}

impl StoredText {
    /// Stores a scenario that has been loaded, and so has opened its files.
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
    /// Opens the copy, or the original if it has not changed.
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

/// Answers questions about the trials of a header without a pass over its cases.
#[derive(Clone, Debug)]
pub(crate) struct TrialIndex {
    cases: Vec<PlannedCase>,
    case_index_by_id: BTreeMap<CaseId, usize>,
    /// For each case, the number of trials of all cases before it.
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

    /// The trial that a saved one is; `None` if it does not belong into the journal.
    pub(crate) fn find(&self, case: CaseId, trial: u32) -> Option<TrialId> {
        let case = *self.case_index_by_id.get(&case)?;
        let id = TrialId { case, trial };
        self.contains(id).then_some(id)
    }

    /// Whether the run can have this trial, and it belongs to the shard.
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

    /// All trials that belong into the journal.
    pub(crate) fn trials(&self) -> impl Iterator<Item = TrialId> {
        self.cases
            .iter()
            .enumerate()
            .flat_map(|(case, planned_case)| {
                (0..planned_case.max_trials).map(move |trial| TrialId { case, trial })
            })
            .filter(|&trial| self.contains(trial))
    }

    /// The number of a trial's shard, from 1. Trials are dealt out in turn over all cases.
    pub(crate) fn shard_for(&self, id: TrialId) -> u32 {
        let shards = self.shard.map_or(1, |shard| shard.count);
        let position = self.trial_offsets[id.case] + u64::from(id.trial);
        (position % u64::from(shards)) as u32 + 1
    }
}
