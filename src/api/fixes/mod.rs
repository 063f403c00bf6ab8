//! Tests the fixes of `why` as ordinary cases: the search finds their times, and one comparison
//! runs them all.

mod budget;
mod ranking;

use itertools::Itertools;

use edgelag_base::{Duration, SourceFile};
use edgelag_experiment::{Assessment, Decision, MetricValue, Status, TimeSearch};
use edgelag_explain::{
    Fix, FixCandidate, FixChange, FixComparison, FixPlan, FixTarget, RejectedFix, TestedFix,
    TimedFix,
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

/// The name of the case without any fix.
const BASELINE_LABEL: &str = "no change";

/// Without a threshold, the times for a flow are solved for this part of its failures. A wait has
/// no present value of which a fraction could be tried.
const TARGET_FAILURE_FRACTION: f64 = 0.01;

/// The values that a search usually tries.
const SEARCH_STEPS: usize = 10;
/// With fewer runs, a search is no better than its first guess.
const MIN_SEARCH_STEPS: u32 = 4;

/// What the times of fixes are solved for.
enum Criterion {
    /// These thresholds pass.
    Thresholds(Vec<String>),
    /// The estimate of a metric from the first round of trials is at most a limit. That is no
    /// verdict, so it needs no interval: the comparison states what the time achieves.
    Estimate { metric: String, limit: f64 },
}

/// A case, and all that is needed to run it with fixes.
pub struct FixTester<'a> {
    /// The case as it is.
    pub case: &'a Case,
    /// The same as a scenario that can be changed.
    pub single_case: &'a SingleCase,
    /// Opens the files that it names.
    pub files: &'a (dyn Fn(&str) -> Result<SourceFile, String> + Sync),
    /// The custom policies that it may name.
    pub policies: &'a CustomPolicies,
    /// How thoroughly to test.
    pub depth: FixDepth,
    /// The threads that run trials; at least 1.
    pub threads: usize,
    /// All threads call it with increments of progress, in trials. It returns whether to continue.
    pub on_progress: &'a OnProgress<'a>,
}

/// About how many trials the fixes of a plan take.
pub fn expected_trials(case: &Case, plan: &FixPlan) -> u64 {
    let changes = plan
        .candidates
        .iter()
        .flat_map(|FixCandidate(changes)| changes);
    let runs = changes.map(|change| match change {
        FixChange::Fixed(_) => 1,
        FixChange::Timed(_) => SEARCH_STEPS,
    });
    (2 + runs.sum::<usize>()) as u64 * u64::from(case.rounds.first())
}

impl FixTester<'_> {
    /// Compares the fixes of a plan with the unchanged case; `None` if the plan has none.
    ///
    /// # Errors
    /// A trial exceeds its limits, or `on_progress` stops the work.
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

/// A [`FixTester`] at work on one plan.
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
        let thresholds = self
            .tester
            .case
            .thresholds
            .iter()
            .map(|threshold| threshold.text.clone());
        let common_settings = self.evaluation_settings(
            &thresholds.unique().collect_vec(),
            Some(&plan.target.metric()),
        );

        let mut fixes = vec![Fix {
            name: BASELINE_LABEL.to_owned(),
            ..Fix::combined([])
        }];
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
            decision.chosen = Vec::from_iter(best);

            let mut summary = bundle.summary(&decision, Verbosity::WithTradeOffs);
            summary.lines = lines.iter().map(|line| escape(line)).collect();
            FixComparison {
                tested: self.tested_fixes(&fixes, &decision),
                rejected,
                summary,
                chart: bundle.fixes_chart(&decision),
                results: serde_json::to_value(&results).expect("results are valid JSON"),
            }
        });
        Ok((comparison, results))
    }

    fn needs_search(&self, FixCandidate(changes): &FixCandidate) -> bool {
        match &changes[..] {
            [FixChange::Fixed(_)] => false,
            // Without a threshold to meet, the vendor's minimum is the one value of interest.
            [FixChange::Timed(timed)] if self.tester.case.thresholds.is_empty() => {
                timed.minimize || timed.guess > *timed.range.start()
            }
            _ => true,
        }
    }

    /// The thresholds on the target that the case does not pass; `None` if times are only guessed.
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

        let metric = target.metric();
        let settings = self.evaluation_settings(&thresholds, Some(&metric));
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
                Some(Criterion::Estimate { metric, limit })
            }
            _ => None,
        })
    }

    /// Gives a candidate its times. `None` for a combination that does not pass, or of which one
    /// change is enough.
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
                // A cure stays worth showing if deployments are too rare to prove it.
                Status::Inconclusive => assessment
                    .tightest()
                    .is_some_and(|check| check.limit_usage == 0.0),
                Status::Fail => false,
            },
            Criterion::Estimate { limit, .. } => objective_estimate(&assessment) <= *limit,
        })
    }

    /// The least intrusive time that passes, or else the one that comes closest.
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

    /// The fixes without the unchanged case, in the order of [`FixComparison::tested`].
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

    /// The settings that replace what the scenario asks by thresholds, and by a metric to minimize.
    fn evaluation_settings(&self, thresholds: &[String], metric: Option<&str>) -> Vec<String> {
        vec![
            self.budget.setting.clone(),
            "maximize=off".to_owned(),
            format!("minimize={}", toml::Value::from(metric.unwrap_or("off"))),
            format!("require={}", toml::Value::from(thresholds.to_vec())),
        ]
    }

    fn load_step(&self, fix: Fix, criterion: &Criterion) -> Result<Scenario, LoadError> {
        let settings = match criterion {
            Criterion::Thresholds(thresholds) => self.evaluation_settings(thresholds, None),
            Criterion::Estimate { metric, .. } => self.evaluation_settings(&[], Some(metric)),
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

    /// Runs a scenario with one case until its thresholds are decided.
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
        );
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

/// The value of the objective; infinite if it has none.
fn objective_estimate(assessment: &Assessment) -> f64 {
    assessment
        .objective_value()
        .map_or(f64::INFINITY, MetricValue::value)
}

fn first_message(error: &LoadError) -> String {
    let first = error.diagnostics.iter().next();
    first
        .map(|diagnostic| diagnostic.message.clone())
        .unwrap_or_default()
}
