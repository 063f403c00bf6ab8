//! Verdicts on cases whose figures are made up, so that each expected result follows by hand.

use edgelag_model::case::{Cities, Figure, Goal, Objective, Operator, Selection};
use edgelag_scenario::ExceededLimit;
use edgelag_stats::{Estimate, TrialVariation};

use super::assessment::Assessment;
use super::caveats::Caveat;
use super::checks::{Check, Status};
use super::choice::{Choice, Miss, Pick};
use super::conclusion::Decision;
use super::differences::{Trend, TrendStep};
use super::figures::FigureValue;
use super::profile::{Incidents, Profile, Reading};
use super::rounding::round_up_time;
use super::verdict::Verdict;

/// The goal of all cases that have one: `read.p99 < 100ms`.
fn goal() -> Goal {
    Goal {
        text: "read.p99 < 100ms".to_owned(),
        selection: Figure::READ_P99.into(),
        operator: Operator::Less,
        limit: 0.1,
    }
}

fn value(value: f64, interval: Option<(f64, f64)>) -> FigureValue {
    FigureValue {
        estimate: Estimate {
            interval,
            ..Estimate::without_interval(value, 5, 1_000)
        },
        variation: TrialVariation::default(),
        is_at_least: interval == Some((value, f64::INFINITY)),
        is_guaranteed: false,
        namespace: None,
        flow: None,
        location: None,
        phase: None,
    }
}

/// A case with operations, and nothing else.
fn case() -> Profile {
    let empty = Profile {
        position: 0,
        namespace: None,
        assessment: Assessment {
            case: String::new(),
            trials: 5,
            checks: Vec::new(),
            objective: None,
            objective_definition: None,
            exceeded_limits: Vec::new(),
            overloaded: None,
        },
        incidents: Incidents::None,
        namespaces: Vec::new(),
        mixes_namespaces: false,
        flows: Vec::new(),
        stale_cause: None,
        read_failure: None,
        write_failure: None,
        loses_to_clocks: false,
        has_fencing: false,
        has_caches: false,
        effort: None,
        is_sampled: false,
        unknown_queue: None,
        diverts_reads: false,
        has_closed_loop: false,
        offered_load: 0.0,
        readings: Vec::new(),
    };
    empty.with(Figure::READ_P50, 0.001)
}

impl Profile {
    /// Adds a figure that is known within 1 %.
    fn with(self, figure: Figure, number: f64) -> Profile {
        self.with_interval(figure, number, Some((0.99 * number, 1.01 * number)))
    }

    fn with_interval(
        mut self,
        figure: Figure,
        number: f64,
        interval: Option<(f64, f64)>,
    ) -> Profile {
        self.readings.push(Reading {
            selection: figure.into(),
            value: Ok(value(number, interval)),
        });
        self
    }

    fn forbidden(mut self) -> Profile {
        self.assessment.exceeded_limits.push(ExceededLimit {
            key: "min_ttl",
            text: String::new(),
            source: String::new(),
        });
        self
    }
}

/// A case whose read p99 is this many milliseconds, give or take 5.
fn judged(milliseconds: f64) -> Profile {
    let seconds = milliseconds / 1e3;
    let status = match milliseconds {
        ..95.0 => Status::Meets,
        ..100.0 => Status::Undecided,
        _ => Status::Misses,
    };

    let mut profile = case();
    profile.assessment.checks.push(Check {
        goal: goal(),
        value: Ok(value(seconds, Some((seconds - 0.005, seconds + 0.005)))),
        status,
        doubt: None,
        used: seconds / goal().limit,
    });
    profile
        .readings
        .extend(Reading::of_assessment(&profile.assessment));
    profile
}

fn priced(milliseconds: f64, cost: f64) -> Profile {
    judged(milliseconds).with(Figure::Cost, cost)
}

fn optimising(profiles: Vec<Profile>, figure: Figure) -> Decision {
    let objective = Objective {
        text: figure.name(),
        selection: figure.into(),
        minimize: figure != Figure::Throughput,
    };
    Decision::about(profiles, Some(objective), false)
}

fn miss(case: usize) -> Miss {
    Miss {
        cases: vec![case],
        goal: Box::new(goal()),
    }
}

/// The best and the worst cases of each line of a comparison without goals.
fn extremes(profiles: Vec<Profile>) -> Vec<(Vec<usize>, Vec<usize>)> {
    let Verdict::Differences(all) = Decision::about(profiles, None, false).verdict else {
        panic!("cases without goals are compared");
    };
    all.into_iter()
        .map(|line| (line.best, line.worst))
        .collect()
}

#[test]
fn values_differ_only_if_far_apart_above_the_floor_and_sure() {
    let latency = |seconds| case().with(Figure::READ_P99, seconds);
    let unsure = case().with_interval(Figure::READ_P99, 0.2, Some((0.05, 0.35)));

    assert_eq!(
        extremes(vec![latency(0.1), latency(0.11)]),
        [(vec![0], vec![1])]
    );
    assert_eq!(extremes(vec![latency(0.1), latency(0.104)]), []);
    assert_eq!(extremes(vec![latency(0.0002), latency(0.0009)]), []);
    assert_eq!(extremes(vec![latency(0.1), unsure]), []);
}

#[test]
fn cases_tie_if_they_read_the_same_or_cannot_be_separated() {
    let stale = |share| case().with(Figure::StaleRate, share);
    let unsure = case().with_interval(Figure::StaleRate, 0.003, Some((0.0, 0.01)));
    let cases = vec![
        stale(0.0),
        stale(0.000_05),
        unsure,
        stale(0.1),
        stale(0.501),
        stale(0.504),
    ];

    assert_eq!(extremes(cases), [(vec![0, 1, 2], vec![4, 5])]);
}

#[test]
fn what_is_unsure_open_ended_or_forbidden_is_never_the_best() {
    let longest =
        |seconds, interval| case().with_interval(Figure::MAX_STALENESS, seconds, interval);
    let cases = vec![
        longest(59.0, None),
        longest(2.0, None),
        longest(1.0, Some((1.0, f64::INFINITY))),
        longest(0.0, None).forbidden(),
        case(),
    ];
    assert_eq!(extremes(cases), [(vec![1], vec![0])]);
}

#[test]
fn the_best_value_is_only_the_best_known_unless_all_lower_bounds_exceed_it() {
    let longest =
        |seconds, interval| case().with_interval(Figure::MAX_STALENESS, seconds, interval);

    for (bound, has_unknown) in [(25.0, true), (61.0, true), (90.0, false)] {
        let cases = vec![
            longest(bound, Some((bound, f64::INFINITY))),
            longest(61.0, None),
            longest(113.0, None),
        ];
        let Verdict::Differences(all) = Decision::about(cases, None, false).verdict else {
            panic!("cases without goals are compared");
        };
        assert_eq!(all[0].has_unknown, has_unknown, "at least {bound} s");
    }
}

#[test]
fn the_run_is_undecided_if_only_an_unproven_case_may_meet_the_goal_or_be_the_best() {
    let undecided = Verdict::Choice(Choice::Undecided {
        candidates: vec![1],
        favourite: 1,
    });
    for first in [priced(150.0, 20.0), priced(50.0, 20.0)] {
        let decision = optimising(vec![first, priced(98.0, 10.0)], Figure::Cost);
        assert_eq!(decision.verdict, undecided);
        assert_eq!(decision.outcome, Some(Status::Undecided));
    }

    // A more expensive case cannot change the choice, but the other is not the only one either.
    let decision = optimising(vec![priced(50.0, 20.0), priced(98.0, 30.0)], Figure::Cost);
    assert!(matches!(decision.verdict, Verdict::Choice(Choice::Best(_))));
    assert_eq!(decision.verdict.chosen(), [0]);
}

#[test]
fn the_highest_load_comes_with_the_next_one() {
    let loaded = |milliseconds, load| judged(milliseconds).with(Figure::Throughput, load);
    let cases = vec![
        loaded(40.0, 100.0),
        loaded(60.0, 200.0),
        loaded(900.0, 300.0),
        loaded(500.0, 400.0),
    ];

    let expected = Choice::HighestLoad {
        chosen: vec![1],
        drawback: None,
        first_miss: Some(miss(2)),
    };
    assert_eq!(
        optimising(cases, Figure::Throughput).verdict,
        Verdict::Choice(expected)
    );
}

#[test]
fn a_load_that_is_not_proven_is_not_the_highest_safe_one() {
    let loaded = |milliseconds, load| Profile {
        offered_load: load,
        ..judged(milliseconds).with(Figure::Throughput, load)
    };
    let cases = vec![
        loaded(60.0, 100.0),
        loaded(99.0, 200.0),
        loaded(900.0, 300.0),
    ];

    let expected = Choice::HighestLoad {
        chosen: vec![0],
        drawback: None,
        first_miss: Some(miss(1)),
    };
    let verdict = optimising(cases, Figure::Throughput).verdict;
    assert_eq!(verdict, Verdict::Choice(expected));
}

#[test]
fn a_trend_says_where_it_is_steep_and_has_no_turn() {
    let verdict = |seconds: &[f64]| {
        let cases = seconds
            .iter()
            .map(|&p99| case().with(Figure::READ_P99, p99));
        Decision::about(cases.collect(), None, true).verdict
    };
    let trend = |main_step, last| {
        Verdict::Trends(vec![Trend {
            figure: Figure::READ_P99,
            first: 0,
            last,
            main_step,
        }])
    };

    assert_eq!(verdict(&[0.16, 0.11, 0.06, 0.01]), trend(None, 3));
    assert_eq!(
        verdict(&[0.16, 0.16, 0.161, 0.01]),
        trend(Some(TrendStep { from: 2, to: 3 }), 3)
    );
    assert!(matches!(
        verdict(&[0.16, 0.5, 0.01]),
        Verdict::Differences(_)
    ));
}

#[test]
fn a_rejected_case_gets_no_warning_while_another_can_be_chosen() {
    let failing = || judged(150.0).with(Figure::WriteErrorRate, 0.3);
    let caveats = |other| Decision::about(vec![failing(), other], None, false).caveats;
    let trouble = Caveat::Trouble {
        cases: vec![0],
        figures: vec![Figure::WriteErrorRate],
        others: Vec::new(),
    };

    assert!(!caveats(judged(50.0)).contains(&trouble));
    assert!(caveats(judged(120.0)).contains(&trouble));
}

#[test]
fn what_is_not_allowed_is_no_trend_and_no_success() {
    let latency = |seconds| case().with(Figure::READ_P99, seconds);
    let cases = vec![latency(0.5).forbidden(), latency(0.2), latency(0.1)];
    let Verdict::Trends(trends) = Decision::about(cases, None, true).verdict else {
        panic!("the allowed cases differ");
    };
    assert_eq!(trends[0].first, 1);

    for count in 1..=2 {
        let decision = Decision::about(vec![latency(0.1).forbidden(); count], None, true);
        assert_eq!(decision.outcome, Some(Status::Misses));
    }
}

#[test]
fn a_goal_for_one_namespace_hides_no_other() {
    let store = |cost, stale| {
        let mut profile = priced(50.0, cost).with(Figure::StaleRate, stale);
        let selection = Selection::of(Figure::StaleRate).in_namespace("sessions");
        profile.assessment.checks[0].goal.selection = selection;
        profile
    };
    let decision = optimising(vec![store(10.0, 0.58), store(20.0, 0.3)], Figure::Cost);

    assert!(
        decision
            .verdict
            .states(&decision.profiles, 0, Figure::StaleRate)
    );
    assert!(decision.shown.optional.contains(&Figure::StaleRate.into()));
}

#[test]
fn an_expensive_winner_does_not_hide_in_a_tie() {
    let store = |p99, cost| case().with(Figure::READ_P99, p99).with(Figure::Cost, cost);
    let stale = |profile: Profile| profile.with(Figure::StaleRate, 0.2);
    let cases = vec![
        stale(store(0.01, 157_000.0)),
        stale(store(0.01, 60.0)),
        stale(store(0.2, 30.0)),
        store(0.2, 70.0).with(Figure::StaleRate, 0.0),
    ];

    let expensive = Caveat::Trouble {
        cases: vec![0],
        figures: vec![Figure::Cost],
        others: Vec::new(),
    };
    assert_eq!(Decision::about(cases, None, false).caveats, [expensive]);
}

#[test]
fn a_warning_about_the_worst_case_does_not_clear_the_others() {
    let failing = |share| judged(50.0).with(Figure::WriteErrorRate, share);
    let cases = vec![
        failing(0.0),
        failing(0.66),
        failing(0.34),
        failing(0.0),
        failing(0.0),
    ];

    let trouble = Caveat::Trouble {
        cases: vec![1],
        figures: vec![Figure::WriteErrorRate],
        others: vec![2],
    };
    assert!(
        Decision::about(cases, None, false)
            .caveats
            .contains(&trouble)
    );
}

#[test]
fn a_load_under_which_servers_collapse_is_a_higher_one() {
    let loaded = |milliseconds, offered_load, answered| Profile {
        offered_load,
        ..judged(milliseconds).with(Figure::Throughput, answered)
    };
    let cases = vec![loaded(40.0, 200.0, 200.0), loaded(900.0, 300.0, 150.0)];

    let expected = Choice::HighestLoad {
        chosen: vec![0],
        drawback: None,
        first_miss: Some(miss(1)),
    };
    let verdict = optimising(cases, Figure::Throughput).verdict;
    assert_eq!(verdict, Verdict::Choice(expected));
}

#[test]
fn if_none_meets_the_goal_the_closest_allowed_case_is_named() {
    let cases = vec![judged(300.0), judged(150.0), judged(50.0).forbidden()];
    let decision = Decision::about(cases, None, false);

    let closest = Some(miss(1));
    assert_eq!(
        decision.verdict,
        Verdict::Choice(Choice::NoneMeets {
            closest,
            drawback: None
        })
    );
    assert_eq!(decision.outcome, Some(Status::Misses));
    assert_eq!(decision.caveats, [Caveat::NotAllowed(vec![2])]);
    assert_eq!(decision.shown.cases, [1, 0, 2]);
}

#[test]
fn the_only_case_that_meets_the_goal_comes_with_its_drawback() {
    let cases = vec![
        judged(150.0).with(Figure::StaleRate, 0.28),
        judged(50.0).with(Figure::StaleRate, 0.41),
    ];

    let expected = Pick {
        chosen: vec![1],
        drawback: Some(Figure::StaleRate),
        rejected: Some(miss(0)),
    };
    assert_eq!(
        optimising(cases, Figure::StaleRate).verdict,
        Verdict::Choice(Choice::Only(expected))
    );
}

#[test]
fn what_all_cases_share_is_the_drawback_of_none() {
    let store = |latency| {
        case()
            .with(Figure::ReadErrorRate, 0.98)
            .with(Figure::READ_P99, latency)
    };

    let decision = Decision::about(vec![store(0.1), store(0.2)], None, false);
    let Verdict::Differences(all) = decision.verdict else {
        panic!("cases without goals are compared");
    };
    assert_eq!(all[0].drawback, None);
}

#[test]
fn a_table_that_is_cut_keeps_the_cases_that_differ() {
    let mut cases = vec![case().with(Figure::StaleRate, 0.0); 24];
    for percent in 1..=12 {
        cases.push(case().with(Figure::StaleRate, f64::from(percent) / 100.0));
    }

    let expected: Vec<usize> = [0].into_iter().chain(24..36).collect();
    assert_eq!(Decision::about(cases, None, false).shown.cases, expected);
}

#[test]
fn the_fastest_case_says_once_that_its_old_values_last_long() {
    let store = |latency, staleness| {
        case()
            .with(Figure::StaleRate, staleness / 1e4)
            .with(Figure::MAX_STALENESS, staleness)
            .with(Figure::READ_P99, latency)
            .with(Figure::WRITE_P99, latency)
    };
    let drawbacks = |staleness| {
        let cases = vec![store(0.1, staleness), store(0.2, 0.0)];
        let Verdict::Differences(all) = Decision::about(cases, None, false).verdict else {
            panic!("cases without goals are compared");
        };
        let of_fastest = all.iter().filter(|line| line.best == [0]);
        let drawbacks = of_fastest.filter_map(|line| line.drawback);
        drawbacks.collect::<Vec<_>>()
    };

    assert_eq!(drawbacks(60.0), [Figure::MAX_STALENESS]);
    assert_eq!(drawbacks(0.5), []);
}

#[test]
fn nothing_is_recommended_without_an_objective_or_if_all_tie() {
    let cases = || vec![priced(50.0, 63.0), priced(150.0, 63.0), priced(60.0, 63.2)];
    let several = |are_tied| {
        Verdict::Choice(Choice::Several {
            meeting: vec![0, 2],
            are_tied,
            undecided: Vec::new(),
            drawbacks: Vec::new(),
            rejected: Some(miss(1)),
        })
    };

    assert_eq!(
        Decision::about(cases(), None, false).verdict,
        several(false)
    );
    assert_eq!(optimising(cases(), Figure::Cost).verdict, several(true));
}

/// A cost from two trials, which lie `deviation` above and below it.
fn costing(mut profile: Profile, cost: f64, deviation: f64) -> Profile {
    // Student's t with one degree of freedom.
    let half_width = 12.706 * deviation.abs();
    let mut cost = value(cost, Some((cost - half_width, cost + half_width)));
    cost.estimate.trials = 2;
    cost.variation.deviations = vec![deviation, -deviation];

    profile.readings.push(Reading {
        selection: Figure::Cost.into(),
        value: Ok(cost),
    });
    profile
}

/// The paired differences are 145 ± 30, with a standard deviation of 42.4, so the half-width is 381.
#[test]
fn costs_that_only_wide_intervals_tie_are_not_equally_low() {
    let costs = |profile: fn() -> Profile, second| {
        vec![
            costing(profile(), 134.0, -10.0),
            costing(profile(), second, 20.0),
            costing(profile(), 5_000.0, 1.0),
        ]
    };

    let decision = optimising(costs(|| judged(50.0), 279.0), Figure::Cost);
    let undecided = Choice::BestUndecided {
        candidates: vec![0, 1],
    };
    assert_eq!(decision.verdict, Verdict::Choice(undecided));
    assert_eq!(decision.outcome, Some(Status::Meets));

    let decision = optimising(costs(|| judged(50.0), 136.0), Figure::Cost);
    assert_eq!(decision.verdict.chosen(), [0, 1]);
}

#[test]
fn a_sample_names_no_worst_city_whose_value_has_no_interval() {
    let names_city = |interval| {
        let mut profile = case().with(Figure::WRITE_P99, 0.48);
        profile.is_sampled = true;
        profile.readings.push(Reading {
            selection: Selection::of(Figure::WRITE_P99).in_cities(Cities::Each),
            value: Ok(value(1.7, interval)),
        });
        let decision = Decision::about(vec![profile], None, false);
        decision.worst_city(Figure::WRITE_P99).is_some()
    };

    assert!(names_city(Some((1.5, 1.9))));
    assert!(!names_city(None));
}

#[test]
fn the_best_case_comes_with_the_closest_better_miss_and_with_what_is_not_known() {
    let cases = vec![
        priced(50.0, 635.0).with(Figure::Utilization, 0.5),
        priced(50.0, 338.0),
        priced(400.0, 10.0),
        priced(200.0, 40.0),
        priced(110.0, 4_000.0),
        judged(50.0),
    ];
    let decision = optimising(cases, Figure::Cost);

    let expected = Pick {
        chosen: vec![1],
        drawback: None,
        rejected: Some(miss(3)),
    };
    assert_eq!(decision.verdict, Verdict::Choice(Choice::Best(expected)));
    assert_eq!(decision.outcome, Some(Status::Meets));
    assert_eq!(decision.caveats, [Caveat::ObjectiveUnknown(vec![5])]);
    assert_eq!(decision.shown.cases, [1, 0, 5, 2, 3, 4]);
}

#[test]
fn a_long_table_keeps_the_first_rows_and_the_miss_that_is_named() {
    let mut cases: Vec<Profile> = (1..=20)
        .map(|step| priced(50.0, 100.0 * f64::from(step)))
        .collect();
    cases.push(priced(200.0, 10.0));

    let shown = optimising(cases, Figure::Cost).shown;
    assert_eq!(shown.cases, [0, 1, 2, 3, 4, 5, 6, 7, 20]);
}

#[test]
fn a_value_gets_more_digits_if_it_would_read_like_its_limit() {
    let decision = Decision::about(vec![judged(50.0)], None, false);
    let digits = |seconds| decision.extra_digits(&Figure::READ_P99.into(), seconds);

    assert_eq!([0.05, 0.1, 0.1003, 0.100_04].map(digits), [0, 0, 1, 2]);
}

/// 3,601 s are 60.02 min, and 7,300 s are 2.03 h.
#[test]
fn a_time_to_choose_is_rounded_up_to_two_digits_of_its_unit() {
    let examples = [
        (0.0, 0.001),
        (0.2, 0.2),
        (0.200_000_001, 0.21),
        (0.991, 1.0),
        (1.81, 1.9),
        (131.0, 140.0),
        (3_600.0, 3_600.0),
        (3_601.0, 3_660.0),
        (7_300.0, 7_560.0),
    ];
    for (seconds, expected) in examples {
        let rounded = round_up_time(seconds);
        assert!(
            (rounded / expected - 1.0).abs() < 1e-12,
            "{seconds}: {rounded}"
        );
    }
}
