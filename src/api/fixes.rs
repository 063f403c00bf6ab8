//! Tests the fixes of `why` as ordinary cases: the search finds their times, and one comparison
//! runs them all.

use itertools::Itertools;

use edgelag_base::{SourceFile, Span};
use edgelag_experiment::{Assessment, Decision, Status, TimeSearch};
use edgelag_explain::{
    Candidate, Change, Fix, FixComparison, FixPlan, RejectedFix, Target, TestedFix, TimedFix,
};
use edgelag_model::case::Case;
use edgelag_model::replication::CustomPolicies;
use edgelag_report::Extent;
use edgelag_scenario::text::LoadError;
use edgelag_scenario::{Scenario, SingleCase};
use edgelag_sim::{Execution, OnProgress};

use crate::error::Error;
use crate::pipeline::{Detail, MemoryStore, MemoryTrials, Pipeline};
use crate::results::Results;

/// The name of the case without any fix.
const UNCHANGED: &str = "no change";

/// Without a threshold, the times for a flow are solved for this part of its failures. A wait has no
/// present value of which a fraction could be tried.
const REMAINING_FAILURES: f64 = 0.01;

/// The values that a search usually tries.
const SEARCH_STEPS: usize = 10;

/// How thoroughly fixes are tested.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Depth {
    /// As a run would: times are solved for. A number replaces the trials of the scenario.
    Run(Option<u32>),
    /// For a page or a test that waits for the answer: times are guessed, and trials are few.
    Glance,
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

        let aims = self.aims(&plan.target)?;
        let own = self.case.goals.iter().map(|goal| goal.text.clone());
        let mut common = self.question(&own.chain(aims.clone()).unique().collect_vec());
        common.push(format!(
            "minimize={}",
            toml::Value::from(plan.target.metric())
        ));

        let mut fixes = vec![Fix {
            name: UNCHANGED.to_owned(),
            settings: Vec::new(),
        }];
        let mut rejected = Vec::new();
        for candidate in &plan.candidates {
            let Some(fix) = self.settle(candidate, &aims)? else {
                continue;
            };
            match self.load(std::slice::from_ref(&fix), &common) {
                Ok(_) if fixes.iter().any(|it| it.name == fix.name) => {}
                Ok(_) => fixes.push(fix),
                Err(error) => rejected.push(RejectedFix {
                    name: fix.name,
                    reason: first_message(&error),
                }),
            }
        }

        let results = self.run(self.load(&fixes, &common)?)?;
        let comparison = results.with_bundle(|bundle| {
            let decision = bundle.decision();
            FixComparison {
                tested: self.verdicts(&fixes, &decision),
                rejected,
                summary: bundle.summary(&decision, Extent::WithTradeOffs),
                results: serde_json::to_value(&results).expect("results are valid JSON"),
            }
        });
        Ok(Some((comparison, results)))
    }

    /// The thresholds for which times are solved: those on the target that the case does not pass.
    fn aims(&self, target: &Target) -> Result<Vec<String>, Error> {
        let goals = self.case.goals.iter().filter(|it| target.is_subject_of(it));
        let thresholds = goals.map(|goal| goal.text.clone()).unique().collect_vec();
        if self.depth == Depth::Glance || (thresholds.is_empty() && !target.is_of_flows()) {
            return Ok(Vec::new());
        }

        let mut settings = self.question(&thresholds);
        settings.push(format!("minimize={}", toml::Value::from(target.metric())));
        let unchanged = self.assess(&self.load(&[Fix::combined([])], &settings)?)?;

        let failing = unchanged
            .checks
            .iter()
            .filter(|it| it.status != Status::Meets);
        let mut aims = failing
            .map(|check| check.goal.text.clone())
            .unique()
            .collect_vec();
        if aims.is_empty()
            && target.is_of_flows()
            && let Some(failures) = unchanged.objective_value().filter(|it| it.value() > 0.0)
        {
            // A power of ten is easy to read.
            let percent = 100.0 * REMAINING_FAILURES * failures.value();
            aims.push(format!(
                "{} < 1e{}%",
                target.metric(),
                percent.log10().floor()
            ));
        }
        Ok(aims)
    }

    /// Gives a candidate its times. `None` for a combination that does not pass, or of which one
    /// change is enough.
    fn settle(
        &self,
        Candidate(changes): &Candidate,
        aims: &[String],
    ) -> Result<Option<Fix>, Error> {
        let mut parts: Vec<Option<Fix>> = changes.iter().map(|it| Some(it.guess())).collect();
        if aims.is_empty() {
            return Ok(Some(Fix::combined(parts.iter().flatten())));
        }

        if parts.len() > 1 {
            if !self.passes(&parts, aims)? {
                return Ok(None);
            }
            for position in 0..parts.len() {
                let part = parts[position].take();
                if !self.passes(&parts, aims)? {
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
                let time = self.solve(timed, with_time, aims)?;
                parts[position] = Some(timed.at(time));
            }
        }
        Ok(Some(Fix::combined(parts.iter().flatten())))
    }

    fn passes(&self, parts: &[Option<Fix>], aims: &[String]) -> Result<bool, Error> {
        let fix = Fix::combined(parts.iter().flatten());
        match self.load(&[fix], &self.question(aims)) {
            Ok(step) => Ok(self.assess(&step)?.status() == Status::Meets),
            Err(_) => Ok(false),
        }
    }

    /// The least intrusive time that passes, or else the one that comes closest.
    fn solve(
        &self,
        timed: &TimedFix,
        with_time: impl Fn(Span) -> Fix,
        aims: &[String],
    ) -> Result<Span, Error> {
        let mut search = TimeSearch::new(timed.minimize, timed.guess, timed.range.clone());
        while let Some(time) = search.next_time() {
            match self.load(&[with_time(time)], &self.question(aims)) {
                Ok(step) => search.add(time, &step.cases[0], &self.assess(&step)?),
                Err(error) => search.refuse(time, first_message(&error)),
            }
        }
        Ok(search.answer())
    }

    /// The fixes without the unchanged case, in the order of [`FixComparison::tested`].
    fn verdicts(&self, fixes: &[Fix], decision: &Decision) -> Vec<TestedFix> {
        let status = |case: usize| decision.candidates[case].assessment.status();
        let cost = |case: usize| decision.cost(case).unwrap_or(f64::INFINITY);
        let order = (1..fixes.len())
            .sorted_by(|&a, &b| status(a).cmp(&status(b)).then(cost(a).total_cmp(&cost(b))));

        let has_verdicts = !decision.goals().is_empty();
        let for_scenario = |setting: &String| self.single_case.for_whole_scenario(setting);
        let tested = order.map(|case| {
            TestedFix::new(
                fixes[case].name.clone(),
                fixes[case].settings.iter().map(for_scenario).collect(),
                has_verdicts.then(|| status(case)),
                decision.chosen.contains(&case) && !decision.chosen.contains(&0),
            )
        });
        tested.collect()
    }

    /// The settings that replace what the scenario asks by these thresholds.
    fn question(&self, thresholds: &[String]) -> Vec<String> {
        /// Fewer trials can tell nothing apart.
        const TRIALS_OF_GLANCE: u32 = 4;

        let mut settings = vec![
            "minimize=off".to_owned(),
            "maximize=off".to_owned(),
            format!("require={}", toml::Value::from(thresholds.to_vec())),
        ];
        let trials = match self.depth {
            Depth::Run(trials) => trials,
            Depth::Glance => Some(TRIALS_OF_GLANCE),
        };
        settings.extend(trials.map(|trials| format!("trials={trials}")));
        settings
    }

    fn load(&self, fixes: &[Fix], common: &[String]) -> Result<Scenario, LoadError> {
        let variants = fixes
            .iter()
            .map(|fix| (fix.name.as_str(), [&fix.settings, common].concat()));
        self.single_case
            .load_variants(variants, &|name| (self.files)(name), self.policies)
    }

    /// Runs a scenario with one case until its thresholds are decided.
    fn assess(&self, step: &Scenario) -> Result<Assessment, Error> {
        let trials = MemoryTrials::default();
        let mut store = MemoryStore::new(step, &trials, self.threads, self.on_progress);
        let pipeline = Pipeline::new(step, Execution::Direct, self.threads)?;

        let assessments = pipeline.for_verdicts_only().assess(&mut store)?;
        assessments
            .and_then(|mut all| all.pop())
            .ok_or(Error::Stopped)
    }

    fn run(&self, scenario: Scenario) -> Result<Results, Error> {
        let trials = MemoryTrials::default();
        let mut store = MemoryStore::new(&scenario, &trials, self.threads, self.on_progress);
        let pipeline = Pipeline::new(&scenario, Execution::Direct, self.threads)?;

        let allotment = pipeline.allot(&mut store)?;
        if allotment.is_partial {
            return Err(Error::Stopped);
        }
        let findings = pipeline.findings(&allotment, &store, Detail::Estimates)?;
        Ok(Results::of_fixes(scenario, findings))
    }
}

fn first_message(error: &LoadError) -> String {
    let first = error.diagnostics.iter().next();
    first.map(|it| it.message.clone()).unwrap_or_default()
}
