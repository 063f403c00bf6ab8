//! Tests the fixes of `why` as ordinary cases: the search finds their times, and one comparison
//! runs them all.

mod budget;
mod ranking;

use itertools::Itertools;

use edgelag_base::{Duration, SourceFile};
use edgelag_experiment::{Assessment, Decision, MetricValue, Status, TimeSearch};
use edgelag_explain::{
    Candidate, Change, Fix, FixComparison, FixPlan, RejectedFix, Target, TestedFix, TimedFix,
};
use edgelag_model::case::Case;
use edgelag_model::replication::CustomPolicies;
use edgelag_report::Extent;
use edgelag_scenario::text::{LoadError, escape};
use edgelag_scenario::{Scenario, SingleCase};
use edgelag_sim::{Execution, OnProgress};

use crate::error::Error;
use crate::pipeline::{Detail, MemoryStore, MemoryTrials, Pipeline};
use crate::results::Results;
use budget::Budget;
pub use budget::Depth;
use ranking::Ranking;

/// The name of the case without any fix.
const UNCHANGED: &str = "no change";

/// Without a threshold, the times for a flow are solved for this part of its failures. A wait has
/// no present value of which a fraction could be tried.
const REMAINING_FAILURES: f64 = 0.01;

/// The values that a search usually tries.
const SEARCH_STEPS: usize = 10;
/// With fewer runs, a search is no better than its first guess.
const MIN_SEARCH_STEPS: u32 = 4;

/// What the times of fixes are solved for.
enum Aim {
    /// These thresholds pass.
    Thresholds(Vec<String>),
    /// The estimate of a metric from the first round of trials is at most a limit. That is no
    /// verdict, so it needs no interval: the comparison states what the time achieves.
    Estimate { metric: String, limit: f64 },
}

/// A case, and all that is needed to run it with fixes.
pub struct FixBench<'a> {
    /// The case as it is.
    pub case: &'a Case,
    /// The same as a scenario that can be changed.
    pub single_case: &'a SingleCase,
    /// Opens the files that it names.
    pub files: &'a (dyn Fn(&str) -> Result<SourceFile, String> + Sync),
    /// The custom policies that it may name.
    pub policies: &'a CustomPolicies,
    /// How thoroughly to test.
    pub depth: Depth,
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
        .flat_map(|Candidate(changes)| changes);
    let runs = changes.map(|change| match change {
        Change::Fixed(_) => 1,
        Change::Timed(_) => SEARCH_STEPS,
    });
    (2 + runs.sum::<usize>()) as u64 * u64::from(case.rounds.first())
}

impl FixBench<'_> {
    /// Compares the fixes of a plan with the unchanged case; `None` if the plan has none.
    ///
    /// # Errors
    /// A trial exceeds its limits, or `on_progress` stops the work.
    pub fn compare(&self, plan: &FixPlan) -> Result<Option<(FixComparison, Results)>, Error> {
        if plan.candidates.is_empty() {
            return Ok(None);
        }

        let budget = Budget::new(self.case, self.depth, plan.candidates.len());
        FixRunner {
            bench: self,
            budget,
        }
        .compare(plan)
        .map(Some)
    }
}

/// A [`FixBench`] at work on one plan.
struct FixRunner<'a> {
    bench: &'a FixBench<'a>,
    budget: Budget,
}

impl FixRunner<'_> {
    fn compare(&self, plan: &FixPlan) -> Result<(FixComparison, Results), Error> {
        let mut searches = plan
            .candidates
            .iter()
            .filter(|candidate| self.needs_search(candidate))
            .count();
        let aim = if searches > 0 && self.budget.allows(MIN_SEARCH_STEPS) {
            self.aim(&plan.target)?
        } else {
            None
        };
        let own = self
            .bench
            .case
            .thresholds
            .iter()
            .map(|threshold| threshold.text.clone());
        let common = self.question(&own.unique().collect_vec(), Some(&plan.target.metric()));

        let mut fixes = vec![Fix {
            name: UNCHANGED.to_owned(),
            ..Fix::combined([])
        }];
        let mut rejected = Vec::new();
        for candidate in &plan.candidates {
            self.budget.start_search(searches);
            searches -= usize::from(self.needs_search(candidate));
            let Some(fix) = self.settle(candidate, aim.as_ref())? else {
                continue;
            };
            match self.load(std::slice::from_ref(&fix), &common) {
                Ok(_) if fixes.iter().any(|it| it.name == fix.name) => {}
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

        let results = self.run(self.load(&fixes, &common)?)?;
        let comparison = results.with_bundle(|bundle| {
            let mut decision = bundle.decision();
            let ranking = Ranking {
                fixes: &fixes,
                decision: &decision,
                target: &plan.target,
            };
            let best = ranking.best();
            let lines = ranking.lines(best);
            decision.chosen = Vec::from_iter(best);

            let mut summary = bundle.summary(&decision, Extent::WithTradeOffs);
            summary.lines = lines.iter().map(|line| escape(line)).collect();
            FixComparison {
                tested: self.verdicts(&fixes, &decision),
                rejected,
                summary,
                chart: bundle.chart_of_fixes(&decision),
                results: serde_json::to_value(&results).expect("results are valid JSON"),
            }
        });
        Ok((comparison, results))
    }

    fn needs_search(&self, Candidate(changes): &Candidate) -> bool {
        match &changes[..] {
            [Change::Fixed(_)] => false,
            // Without a threshold to meet, the vendor's minimum is the one value of interest.
            [Change::Timed(timed)] if self.bench.case.thresholds.is_empty() => {
                timed.minimize || timed.guess > *timed.range.start()
            }
            _ => true,
        }
    }

    /// The thresholds on the target that the case does not pass; `None` if times are only guessed.
    fn aim(&self, target: &Target) -> Result<Option<Aim>, Error> {
        let all = self.bench.case.thresholds.iter();
        let on_target = all.filter(|it| target.is_subject_of(it));
        let thresholds = on_target.map(|it| it.text.clone()).unique().collect_vec();
        if thresholds.is_empty() && !target.is_of_flows() {
            return Ok(None);
        }

        let metric = target.metric();
        let question = self.question(&thresholds, Some(&metric));
        let unchanged = self.assess(&self.load(&[Fix::combined([])], &question)?)?;

        let failing = unchanged
            .checks
            .iter()
            .filter(|it| it.status != Status::Pass);
        let failing = failing
            .map(|check| check.threshold.text.clone())
            .unique()
            .collect_vec();
        if !failing.is_empty() {
            return Ok(Some(Aim::Thresholds(failing)));
        }
        Ok(match unchanged.objective_value() {
            Some(failures) if target.is_of_flows() && failures.value() > 0.0 => {
                let limit = REMAINING_FAILURES * failures.value();
                Some(Aim::Estimate { metric, limit })
            }
            _ => None,
        })
    }

    /// Gives a candidate its times. `None` for a combination that does not pass, or of which one
    /// change is enough.
    fn settle(
        &self,
        Candidate(changes): &Candidate,
        aim: Option<&Aim>,
    ) -> Result<Option<Fix>, Error> {
        let mut parts: Vec<Option<Fix>> = changes.iter().map(|it| Some(it.guess())).collect();
        let Some(aim) = aim else {
            return Ok(Some(Fix::combined(parts.iter().flatten())));
        };

        if parts.len() > 1 && self.budget.allows(1) {
            if !self.passes(&parts, aim)? {
                return Ok(None);
            }
            for position in 0..parts.len() {
                let part = parts[position].take();
                if !self.budget.allows(1) || !self.passes(&parts, aim)? {
                    parts[position] = part;
                }
            }
            if parts.iter().flatten().count() < 2 {
                return Ok(None);
            }
        }

        for (position, change) in changes.iter().enumerate() {
            if let Change::Timed(timed) = change
                && parts[position].is_some()
            {
                let with_time = |time| {
                    let mut parts = parts.clone();
                    parts[position] = Some(timed.at(time));
                    Fix::combined(parts.iter().flatten())
                };
                let time = self.solve(timed, with_time, aim)?;
                parts[position] = Some(timed.at(time));
            }
        }
        Ok(Some(Fix::combined(parts.iter().flatten())))
    }

    fn passes(&self, parts: &[Option<Fix>], aim: &Aim) -> Result<bool, Error> {
        let Ok(step) = self.load_step(Fix::combined(parts.iter().flatten()), aim) else {
            return Ok(false);
        };
        let assessment = self.assess(&step)?;
        Ok(match aim {
            Aim::Thresholds(_) => match assessment.status() {
                Status::Pass => true,
                // A cure stays worth showing if deployments are too rare to prove it.
                Status::Inconclusive => assessment.tightest().is_some_and(|it| it.used == 0.0),
                Status::Fail => false,
            },
            Aim::Estimate { limit, .. } => estimate(&assessment) <= *limit,
        })
    }

    /// The least intrusive time that passes, or else the one that comes closest.
    fn solve(
        &self,
        timed: &TimedFix,
        with_time: impl Fn(Duration) -> Fix,
        aim: &Aim,
    ) -> Result<Duration, Error> {
        let mut search = TimeSearch::new(timed.minimize, timed.guess, timed.range.clone());
        while self.budget.allows(1)
            && let Some(time) = search.next_time()
        {
            match (self.load_step(with_time(time), aim), aim) {
                (Ok(step), Aim::Thresholds(_)) => {
                    search.add(time, &step.cases[0], &self.assess(&step)?);
                }
                (Ok(step), Aim::Estimate { limit, .. }) => {
                    search.add_share_of_limit(time, estimate(&self.assess(&step)?) / limit);
                }
                (Err(error), _) => search.refuse(time, first_message(&error)),
            }
        }
        Ok(search.solution())
    }

    /// The fixes without the unchanged case, in the order of [`FixComparison::tested`].
    fn verdicts(&self, fixes: &[Fix], decision: &Decision) -> Vec<TestedFix> {
        let status = |case: usize| decision.candidates[case].assessment.status();
        let cost = |case: usize| decision.cost(case).unwrap_or(f64::INFINITY);
        let rank = |case: usize| (!decision.chosen.contains(&case), status(case));
        let order = (1..fixes.len())
            .sorted_by(|&a, &b| rank(a).cmp(&rank(b)).then(cost(a).total_cmp(&cost(b))));

        let has_verdicts = !decision.thresholds().is_empty();
        let for_scenario = |setting: &String| self.bench.single_case.for_whole_scenario(setting);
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
    fn question(&self, thresholds: &[String], metric: Option<&str>) -> Vec<String> {
        vec![
            self.budget.setting.clone(),
            "maximize=off".to_owned(),
            format!("minimize={}", toml::Value::from(metric.unwrap_or("off"))),
            format!("require={}", toml::Value::from(thresholds.to_vec())),
        ]
    }

    fn load_step(&self, fix: Fix, aim: &Aim) -> Result<Scenario, LoadError> {
        let question = match aim {
            Aim::Thresholds(thresholds) => self.question(thresholds, None),
            Aim::Estimate { metric, .. } => self.question(&[], Some(metric)),
        };
        self.load(&[fix], &question)
    }

    fn load(&self, fixes: &[Fix], common: &[String]) -> Result<Scenario, LoadError> {
        let variants = fixes
            .iter()
            .map(|fix| (fix.name.as_str(), [&fix.settings, common].concat()));
        self.bench.single_case.load_variants(
            variants,
            &|name| (self.bench.files)(name),
            self.bench.policies,
        )
    }

    /// Runs a scenario with one case until its thresholds are decided.
    fn assess(&self, step: &Scenario) -> Result<Assessment, Error> {
        let trials = MemoryTrials::default();
        let mut store = MemoryStore::new(step, &trials, self.bench.threads, self.bench.on_progress);
        let pipeline = Pipeline::unchecked(step, Execution::Direct, self.bench.threads)?;

        let assessments = pipeline.for_verdicts_only().assess(&mut store)?;
        let assessment = assessments
            .and_then(|mut all| all.pop())
            .ok_or(Error::Stopped)?;
        self.budget.spend(assessment.budgets_spent);
        Ok(assessment)
    }

    fn run(&self, scenario: Scenario) -> Result<Results, Error> {
        let trials = MemoryTrials::default();
        let mut store = MemoryStore::new(
            &scenario,
            &trials,
            self.bench.threads,
            self.bench.on_progress,
        );
        let pipeline = Pipeline::unchecked(&scenario, Execution::Direct, self.bench.threads)?;

        let allotment = pipeline.allot(&mut store)?;
        if allotment.is_partial {
            return Err(Error::Stopped);
        }
        let findings = pipeline.findings(&allotment, &store, Detail::Estimates)?;
        Ok(Results::for_fixes(scenario, findings))
    }
}

/// The value of the objective; infinite if it has none.
fn estimate(assessment: &Assessment) -> f64 {
    assessment
        .objective_value()
        .map_or(f64::INFINITY, MetricValue::value)
}

fn first_message(error: &LoadError) -> String {
    let first = error.diagnostics.iter().next();
    first.map(|it| it.message.clone()).unwrap_or_default()
}
