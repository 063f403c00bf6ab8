//! Ranks the remedies for stale reads or broken flows, and explains some of these.

use edgelag_base::parallel::Pool;
use edgelag_experiment::RunError;
use edgelag_explain::{
    Effect, Explained, FigureChange, Inquiry, Stopped, Story, TestedRemedy, WhyQuery, remedy_label,
};
use edgelag_model::case::Figure;

use crate::error::Error;
use crate::options::Options;
use crate::run::{Progress, load};

/// Why reads are stale or flows break, and what helps. It prints as `edgelag why` does.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Diagnosis {
    /// The tested remedies: first those that help, the best first. Empty if no selected read is
    /// stale, and no flow broke.
    pub remedies: Vec<Remedy>,
    /// What happened to each explained read.
    pub reads: Vec<Story>,
    /// What happened to each explained flow. If there is one, no read is explained.
    pub flows: Vec<Story>,
    text: String,
    json: String,
}

/// A change of the scenario, and what it does to all reads of a namespace, or to all flows of a
/// client.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Remedy {
    /// What is changed, in words: `purge on each write`, `TTL 30 s`.
    pub name: String,
    /// The edits that apply it, for [`Options::set`].
    pub settings: Vec<String>,
    /// Whether it helps.
    pub effect: Effect,
    /// Whether it helps and can be set, unlike the absence of a fault or of a lag.
    pub is_recommended: bool,
    /// The share of stale reads, 0 to 1; `None` if no read is answered with the remedy, and for a
    /// remedy for flows.
    pub stale: Option<Change>,
    /// The share of broken flows, 0 to 1, if the remedy is for those.
    pub broken: Option<Change>,
    /// The figures that clearly get worse, the gravest first.
    pub costs: Vec<Change>,
}

/// A metric without and with a remedy: a share from 0 to 1, seconds, dollars a month, or a rate
/// per second.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Change {
    /// The name of the metric, as in goals: `stale_rate`, `read.p99`.
    pub metric: String,
    /// Its value without the remedy.
    pub before: f64,
    /// Its value with the remedy.
    pub after: f64,
}

/// Explains the stale reads that `query` selects in the scenario `text`, and ranks the remedies by
/// their effect on all reads, as `edgelag why` does. If flows break and `query` selects no
/// reads, it does so for a broken flow.
///
/// This takes a few seconds, or about as long as four runs. Results do not depend on the number of
/// threads.
///
/// The first page of this documentation has an example.
///
/// # Errors
/// The scenario is wrong, the query selects something that it lacks, its trial cannot be recorded,
/// or the progress function stops the work.
pub fn why(text: &str, query: &WhyQuery, options: &Options) -> Result<Diagnosis, Error> {
    let scenario = load(text, options)?.scenario;
    let inquiry = Inquiry::record(&scenario, options.scenario_name(), query)?;
    let files = |name: &str| options.file_named(name);
    let mut explained = inquiry.explain(&files);

    let progress = Progress::of_trials(options, explained.total_trials() as f64);
    let pool = Pool::new(options.thread_count()).map_err(RunError::from)?;
    explained
        .rank_remedies(&pool, &|trials| progress.add(trials))
        .map_err(|Stopped| Error::Stopped)?;
    Ok(Diagnosis::new(&explained))
}

impl Diagnosis {
    fn new(explained: &Explained) -> Diagnosis {
        let why = explained.why();
        let tested = why.remedies.iter().flat_map(|ranking| &ranking.tested);
        Diagnosis {
            remedies: tested.map(Remedy::new).collect(),
            reads: why.reads.iter().map(|read| why.story(read)).collect(),
            flows: why.flows.iter().map(|flow| why.flow_story(flow)).collect(),
            text: explained.to_text(),
            json: why.to_json(),
        }
    }

    /// The recommended remedy that leaves the fewest stale reads or broken flows, if there is one.
    pub fn best(&self) -> Option<&Remedy> {
        self.remedies.iter().find(|remedy| remedy.is_recommended)
    }

    /// The output of `edgelag why --format json`. It also has the confidence intervals, and the
    /// remedies that were left out.
    pub fn json(&self) -> &str {
        &self.json
    }
}

impl std::fmt::Display for Diagnosis {
    fn fmt(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        formatter.write_str(&self.text)
    }
}

impl Remedy {
    fn new(tested: &TestedRemedy) -> Remedy {
        let share_of = |figure| tested.share.as_ref().filter(|share| share.figure == figure);
        Remedy {
            name: remedy_label(&tested.remedy),
            settings: tested.settings.clone(),
            effect: tested.effect,
            is_recommended: tested.is_recommended(),
            stale: share_of(Figure::StaleRate).map(Change::new),
            broken: share_of(Figure::FlowFailures).map(Change::new),
            costs: tested.costs.iter().map(Change::new).collect(),
        }
    }
}

impl Change {
    fn new(change: &FigureChange) -> Change {
        Change {
            metric: change.figure.name(),
            before: change.before.value,
            after: change.after.value,
        }
    }
}
