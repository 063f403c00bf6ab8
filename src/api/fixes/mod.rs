//! Checks whether the fixes proposed by `why` actually work, by simulating each as an ordinary
//! case.
//!
//! Some fixes take a duration, such as a TTL or a wait, so we first search for a suitable value. A
//! final comparison then runs the fixes alongside the unchanged baseline.

mod budget;
mod ranking;

use itertools::Itertools;

use edgelag_base::{Duration, SourceFile};
use edgelag_experiment::{Assessment, Decision, MetricValue, Status, TimeSearch};
use edgelag_explain::{
    Fix, FixCandidate, FixChange, FixComparison, FixPlan, FixTarget, LoadProblem, RejectedFix,
    TestedFix, TimedFix,
};
use edgelag_model::case::Case;
use edgelag_model::replication::CustomPolicies;
use edgelag_report::Verbosity;
use edgelag_scenario::text::{LoadError, escape};
use edgelag_scenario::{Scenario, SingleCase};
use edgelag_sim::{Execution, OnProgress};

use crate::error::Error;
use crate::pipeline::{MemoryStore, MemoryTrials, Pipeline, ResultDetail};
use crate::results::Results;
use budget::FixBudget;
pub use budget::FixDepth;
use ranking::FixRanking;

/// Case label for the baseline, which has no fix applied.
const BASELINE_LABEL: &str = "no change";

/// The fraction of baseline failures that a flow fix may leave when no threshold sets a target. A
/// fix that adds a wait needs a target because it has no existing duration to adjust.
const TARGET_FAILURE_FRACTION: f64 = 0.01;

/// Typical number of steps in a search.
const SEARCH_STEPS: usize = 10;
/// A search needs at least this many runs to improve on its initial guess.
const MIN_SEARCH_STEPS: u32 = 4;

/// The success criterion used when tuning a fix's duration.
enum Criterion {
    /// All listed thresholds must pass.
    Thresholds(Vec<String>),
    /// The point estimate for `target` after the first round of trials must not exceed `limit`.
    /// This check only guides the search, so it needs no confidence interval. The final comparison
    /// measures the fix's actual effect.
    Estimate { target: FixTarget, limit: f64 },
}

/// Simulates candidate fixes against a baseline case.
pub struct FixTester<'a> {
    /// The unmodified baseline case.
    pub case: &'a Case,
    /// The baseline as an editable scenario.
    pub single_case: &'a SingleCase,
    /// Opens files that the scenario references.
    pub files: &'a (dyn Fn(&str) -> Result<SourceFile, String> + Sync),
    /// Custom replication policies available to the scenario.
    pub policies: &'a CustomPolicies,
    /// Controls how much effort goes into testing each fix.
    pub depth: FixDepth,
    /// Worker thread count. Must be at least 1.
    pub threads: usize,
    /// Progress callback. Every worker thread calls it with an increment measured in trials. Return
    /// `false` to cancel.
    pub on_progress: &'a OnProgress<'a>,
}

/// Estimates the number of trials needed to test the fixes in `plan`.
pub fn expected_trials(case: &Case, plan: &FixPlan) -> u64 {
    let changes = plan
        .candidates
        .iter()
        .flat_map(|FixCandidate(changes)| changes);
    let runs = changes.map(|change| match change {
        FixChange::Fixed(_) => 1,
        FixChange::Timed(_) => SEARCH_STEPS,
    });
    (2 + runs.sum::<usize>()) as u64 * u64::from(case.plan.rounds.first())
}

impl FixTester<'_> {
    /// Runs the unchanged case, and describes its worst failure if that is one of load or cost.
    ///
    /// # Errors
    /// Fails if a trial exceeds its limits or `on_progress` cancels.
    pub fn load_problem(&self) -> Result<Option<LoadProblem>, Error> {
        let runner = FixRunner {
            tester: self,
            budget: FixBudget::new(self.case, self.depth, 1),
        };
        let settings = runner.evaluation_settings(&runner.all_thresholds(), None);
        let results = runner.run(runner.load(&[baseline()], &settings)?)?;

        Ok(results.with_bundle(|bundle| {
            let decision = bundle.decision();
            let verdict = bundle
                .summary(&decision, Verbosity::Normal)
                .lines
                .into_iter()
                .next()?;
            LoadProblem::new(decision.candidates.first()?, verdict)
        }))
    }

    /// Compares the fixes in `plan` against the baseline. Returns `None` if the plan has no
    /// candidates.
    ///
    /// # Errors
    /// Fails if a trial exceeds its limits or `on_progress` cancels.
    pub fn compare(&self, plan: &FixPlan) -> Result<Option<(FixComparison, Results)>, Error> {
        if plan.candidates.is_empty() {
            return Ok(None);
        }

        let budget = FixBudget::new(self.case, self.depth, plan.candidates.len());
        FixRunner {
            tester: self,
            budget,
        }
        .compare(plan)
        .map(Some)
    }
}

/// A [`FixTester`] paired with the budget for one plan.
struct FixRunner<'a> {
    tester: &'a FixTester<'a>,
    budget: FixBudget,
}

impl FixRunner<'_> {
    fn compare(&self, plan: &FixPlan) -> Result<(FixComparison, Results), Error> {
        let mut remaining_searches = plan
            .candidates
            .iter()
            .filter(|candidate| self.needs_search(candidate))
            .count();
        let criterion = if remaining_searches > 0 && self.budget.can_afford(MIN_SEARCH_STEPS) {
            self.choose_criterion(&plan.target)?
        } else {
            None
        };
        let common_settings = self.evaluation_settings(&self.all_thresholds(), Some(&plan.target));

        let mut fixes = vec![baseline()];
        let mut rejected = Vec::new();
        for candidate in &plan.candidates {
            self.budget.start_search(remaining_searches);
            remaining_searches -= usize::from(self.needs_search(candidate));
            let Some(fix) = self.tune(candidate, criterion.as_ref())? else {
                continue;
            };
            match self.load(std::slice::from_ref(&fix), &common_settings) {
                Ok(_) if fixes.iter().any(|existing| existing.name == fix.name) => {}
                Ok(_) if fixes.len() > self.budget.max_fixes => rejected.push(RejectedFix {
                    name: fix.name,
                    reason: "needs --effort 2".to_owned(),
                }),
                Ok(_) => fixes.push(fix),
                Err(error) => rejected.push(RejectedFix {
                    name: fix.name,
                    reason: first_message(&error),
                }),
            }
        }

        let results = self.run(self.load(&fixes, &common_settings)?)?;
        let comparison = results.with_bundle(|bundle| {
            let mut decision = bundle.decision();
            let ranking = FixRanking {
                fixes: &fixes,
                decision: &decision,
                target: &plan.target,
            };
            let best = ranking.best();
            let lines = ranking.summary_lines(best);
            let has_fixes = ranking.has_fixes();
            decision.chosen = Vec::from_iter(best);

            let mut summary = bundle.summary(&decision, Verbosity::WithTradeOffs);
            summary.lines = lines.iter().map(|line| escape(line)).collect();
            let mut chart = bundle.fixes_chart(&decision);
            if !has_fixes {
                summary.tables.clear();
                summary.legend.clear();
                chart = None;
            }

            FixComparison {
                tested: self.tested_fixes(&fixes, &decision),
                rejected,
                summary,
                chart,
                results: serde_json::to_value(&results).expect("results are valid JSON"),
            }
        });
        Ok((comparison, results))
    }

    fn all_thresholds(&self) -> Vec<String> {
        let thresholds = self.tester.case.thresholds.iter();
        thresholds.map(|it| it.text.clone()).unique().collect()
    }

    fn needs_search(&self, FixCandidate(changes): &FixCandidate) -> bool {
        match &changes[..] {
            [FixChange::Fixed(_)] => false,
            // Skip the search if there's no threshold to meet and the initial guess is already the
            // shortest duration the vendor allows. No other value is worth trying.
            [FixChange::Timed(timed)] if self.tester.case.thresholds.is_empty() => {
                timed.minimize || timed.guess > *timed.range.start()
            }
            _ => true,
        }
    }

    /// Runs the baseline to choose a tuning criterion: any thresholds on `target` that the baseline
    /// doesn't pass, or else (for flows only) a cap on failures. Returns `None` if neither applies,
    /// in which case the fixes keep their guessed durations.
    fn choose_criterion(&self, target: &FixTarget) -> Result<Option<Criterion>, Error> {
        let all_thresholds = self.tester.case.thresholds.iter();
        let target_thresholds =
            all_thresholds.filter(|threshold| target.matches_threshold(threshold));
        let thresholds = target_thresholds
            .map(|threshold| threshold.text.clone())
            .unique()
            .collect_vec();
        if thresholds.is_empty() && !target.is_flow_metric() {
            return Ok(None);
        }

        let settings = self.evaluation_settings(&thresholds, Some(target));
        let baseline = self.assess(&self.load(&[Fix::combined([])], &settings)?)?;

        let failing_checks = baseline
            .checks
            .iter()
            .filter(|check| check.status != Status::Pass);
        let failing_thresholds = failing_checks
            .map(|check| check.threshold.text.clone())
            .unique()
            .collect_vec();
        if !failing_thresholds.is_empty() {
            return Ok(Some(Criterion::Thresholds(failing_thresholds)));
        }
        Ok(match baseline.objective_value() {
            Some(failures) if target.is_flow_metric() && failures.value() > 0.0 => {
                let limit = TARGET_FAILURE_FRACTION * failures.value();
                Some(Criterion::Estimate {
                    target: target.clone(),
                    limit,
                })
            }
            _ => None,
        })
    }

    /// Turns a candidate into a concrete fix by pruning redundant changes and tuning its durations,
    /// as far as the budget allows. Returns `None` if a candidate with several changes fails to
    /// meet `criterion` or is pruned to fewer than two.
    fn tune(
        &self,
        FixCandidate(changes): &FixCandidate,
        criterion: Option<&Criterion>,
    ) -> Result<Option<Fix>, Error> {
        let mut parts: Vec<Option<Fix>> =
            changes.iter().map(|change| Some(change.guess())).collect();
        let Some(criterion) = criterion else {
            return Ok(Some(Fix::combined(parts.iter().flatten())));
        };

        if parts.len() > 1 && self.budget.can_afford(1) {
            if !self.passes(&parts, criterion)? {
                return Ok(None);
            }
            for index in 0..parts.len() {
                let part = parts[index].take();
                if !self.budget.can_afford(1) || !self.passes(&parts, criterion)? {
                    parts[index] = part;
                }
            }
            if parts.iter().flatten().count() < 2 {
                return Ok(None);
            }
        }

        for (index, change) in changes.iter().enumerate() {
            if let FixChange::Timed(timed) = change
                && parts[index].is_some()
            {
                let with_time = |time| {
                    let mut parts = parts.clone();
                    parts[index] = Some(timed.at(time));
                    Fix::combined(parts.iter().flatten())
                };
                let time = self.search_duration(timed, with_time, criterion)?;
                parts[index] = Some(timed.at(time));
            }
        }
        Ok(Some(Fix::combined(parts.iter().flatten())))
    }

    fn passes(&self, parts: &[Option<Fix>], criterion: &Criterion) -> Result<bool, Error> {
        let Ok(step) = self.load_step(Fix::combined(parts.iter().flatten()), criterion) else {
            return Ok(false);
        };
        let assessment = self.assess(&step)?;
        Ok(match criterion {
            Criterion::Thresholds(_) => match assessment.status() {
                Status::Pass => true,
                // Keep a fix that had zero failures, even if the triggering events (such as
                // deployments) are too rare for a conclusive verdict.
                Status::Inconclusive => assessment
                    .tightest()
                    .is_some_and(|check| check.limit_usage == 0.0),
                Status::Fail => false,
            },
            Criterion::Estimate { limit, .. } => objective_estimate(&assessment) <= *limit,
        })
    }

    /// Searches for the least disruptive duration that meets `criterion`. If none does, returns the
    /// duration that came closest, or the initial guess as a last resort.
    fn search_duration(
        &self,
        timed: &TimedFix,
        with_time: impl Fn(Duration) -> Fix,
        criterion: &Criterion,
    ) -> Result<Duration, Error> {
        let mut search = TimeSearch::new(timed.minimize, timed.guess, timed.range.clone());
        while self.budget.can_afford(1)
            && let Some(time) = search.next_time()
        {
            match (self.load_step(with_time(time), criterion), criterion) {
                (Ok(step), Criterion::Thresholds(_)) => {
                    search.record(time, &step.cases[0], &self.assess(&step)?);
                }
                (Ok(step), Criterion::Estimate { limit, .. }) => {
                    search
                        .record_limit_usage(time, objective_estimate(&self.assess(&step)?) / limit);
                }
                (Err(error), _) => search.reject(time, first_message(&error)),
            }
        }
        Ok(search.solution())
    }

    /// Returns each fix with its verdict, in [`FixComparison::tested`] order. Excludes the
    /// baseline.
    fn tested_fixes(&self, fixes: &[Fix], decision: &Decision) -> Vec<TestedFix> {
        let status = |case: usize| decision.candidates[case].assessment.status();
        let cost = |case: usize| decision.cost(case).unwrap_or(f64::INFINITY);
        let rank = |case: usize| (!decision.chosen.contains(&case), status(case));
        let order = (1..fixes.len())
            .sorted_by(|&a, &b| rank(a).cmp(&rank(b)).then(cost(a).total_cmp(&cost(b))));

        let has_verdicts = !decision.thresholds().is_empty();
        let for_scenario = |setting: &String| self.tester.single_case.for_whole_scenario(setting);
        let tested = order.map(|case| {
            TestedFix::new(
                fixes[case].name.clone(),
                fixes[case].settings.iter().map(for_scenario).collect(),
                has_verdicts.then(|| status(case)),
                decision.chosen.contains(&case),
            )
        });
        tested.collect()
    }

    /// Builds overrides that apply the budget, replace the scenario's thresholds with `thresholds`,
    /// and make `target` (if any) the objective.
    fn evaluation_settings(
        &self,
        thresholds: &[String],
        target: Option<&FixTarget>,
    ) -> Vec<String> {
        let [unused, sense] = if target.is_some_and(FixTarget::is_maximized) {
            ["minimize", "maximize"]
        } else {
            ["maximize", "minimize"]
        };
        let metric = target.map_or_else(|| "off".to_owned(), FixTarget::metric);
        vec![
            self.budget.setting.clone(),
            format!("{unused}=off"),
            format!("{sense}={}", toml::Value::from(metric)),
            format!("require={}", toml::Value::from(thresholds.to_vec())),
        ]
    }

    fn load_step(&self, fix: Fix, criterion: &Criterion) -> Result<Scenario, LoadError> {
        let settings = match criterion {
            Criterion::Thresholds(thresholds) => self.evaluation_settings(thresholds, None),
            Criterion::Estimate { target, .. } => self.evaluation_settings(&[], Some(target)),
        };
        self.load(&[fix], &settings)
    }

    fn load(&self, fixes: &[Fix], common_settings: &[String]) -> Result<Scenario, LoadError> {
        let variants = fixes
            .iter()
            .map(|fix| (fix.name.as_str(), [&fix.settings, common_settings].concat()));
        self.tester.single_case.load_variants(
            variants,
            &|name| (self.tester.files)(name),
            self.tester.policies,
        )
    }

    /// Runs a single-case scenario to decide its thresholds, and charges the cost to the budget.
    fn assess(&self, step: &Scenario) -> Result<Assessment, Error> {
        let trials = MemoryTrials::default();
        let mut store =
            MemoryStore::new(step, &trials, self.tester.threads, self.tester.on_progress);
        let pipeline = Pipeline::new_unchecked(step, Execution::Partitioned, self.tester.threads)?;

        let assessments = pipeline.for_verdicts_only().assess(&mut store)?;
        let assessment = assessments
            .and_then(|mut assessments| assessments.pop())
            .ok_or(Error::Stopped)?;
        self.budget.spend(assessment.budgets_spent);
        Ok(assessment)
    }

    fn run(&self, scenario: Scenario) -> Result<Results, Error> {
        let trials = MemoryTrials::default();
        let mut store = MemoryStore::new(
            &scenario,
            &trials,
            self.tester.threads,
            self.tester.on_progress,
        )
        .compressed();
        let pipeline =
            Pipeline::new_unchecked(&scenario, Execution::Partitioned, self.tester.threads)?;

        let completed_trials = pipeline.run_rounds(&mut store)?;
        if completed_trials.is_partial {
            return Err(Error::Stopped);
        }
        let output = pipeline.aggregate(&completed_trials, &store, ResultDetail::Estimates)?;
        Ok(Results::for_fixes(scenario, output))
    }
}

fn baseline() -> Fix {
    Fix {
        name: BASELINE_LABEL.to_owned(),
        ..Fix::combined([])
    }
}

/// Returns the objective's point estimate, or infinity if it's missing.
fn objective_estimate(assessment: &Assessment) -> f64 {
    assessment
        .objective_value()
        .map_or(f64::INFINITY, MetricValue::value)
}

fn first_message(error: &LoadError) -> String {
    let first = error.diagnostics.iter().next();
    first.map_or_default(|diagnostic| diagnostic.message.clone())
}
