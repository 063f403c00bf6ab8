//! Tests the total-rate keys, such as `reads` and `writes`. The expected rates were computed by
//! hand from the TOML.

use indoc::formatdoc;

use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_test_support::lab::{load, load_with, load_with_file, trial, try_load};
use edgelag_test_support::scenario_text::with_clients_at;
use edgelag_test_support::snapshot::{Transcript, stored};

use super::{FOUR_CITIES, assert_close, load_errors};

const TOTALS: &str = "reads = '300/s'\nwrites = '100/s'\n";
const ARRIVALS: &str = "arrivals.poisson = '10/s'\nmix = { read = 0.5, update = 0.5 }\n";

/// Asserts the total rate for each operation kind. Kinds missing from `expected` must have a rate
/// of zero.
#[track_caller]
fn assert_rates(case: &Case, expected: &[(OpKind, f64)]) {
    for kind in OpKind::ALL {
        let mut total = 0.0;
        for stream in &case.client_groups[0].streams {
            total += stream.per_second * stream.mix.fraction(kind);
        }

        let entry = expected.iter().find(|(other, _)| *other == kind);
        assert_close(total, entry.map_or(0.0, |&(_, rate)| rate));
    }
}

#[test]
fn sets_rate_per_operation_kind() {
    let text = formatdoc! {"
        {FOUR_CITIES}{TOTALS}updates = '60/min'
        deletes = '2/s'"};
    let expected = [
        (OpKind::Read, 300.0),
        (OpKind::Write, 100.0),
        (OpKind::Update, 1.0),
        (OpKind::Delete, 2.0),
    ];
    assert_rates(&load(&text).cases[0], &expected);
}

#[test]
fn totals_are_split_evenly_or_by_weight() {
    for (at, expected) in [
        ("'edges'", [100.0; 4]),
        (
            "{ FRA = 5, IAD = 2, SIN = 1, NRT = 0 }",
            [250.0, 100.0, 50.0, 0.0],
        ),
    ] {
        let scenario = load(&with_clients_at(&format!("{FOUR_CITIES}{TOTALS}"), at));
        let streams = &scenario.cases[0].client_groups[0].streams;
        let rates: Vec<f64> = streams.iter().map(|stream| stream.per_second).collect();
        assert_eq!(rates, expected);
    }
}

#[test]
fn totals_and_arrivals_produce_identical_trials() {
    let arrivals = "arrivals.poisson = '400/s'\nmix = { read = 3, write = 1 }\n";
    for day in ["", "day.sine = { peak = '20h', night = 0.2 }"] {
        let by_totals = trial(&format!("{FOUR_CITIES}{TOTALS}{day}"));
        let by_arrivals = trial(&format!("{FOUR_CITIES}{arrivals}{day}"));
        assert!(by_totals.to_bytes() == by_arrivals.to_bytes());
    }
}

/// Applies the overrides in `keys` to the `client.users` table through each mechanism: `extends`,
/// command-line settings, a sweep, and variants. Returns each scenario's last case twice, once
/// extracted with `single_case` and once as loaded.
fn cases_with_overrides(base: &str, keys: &[(&str, &str)]) -> Vec<Case> {
    let mut table = String::new();
    let mut paths = String::new();
    let mut axes = String::new();
    let mut settings = Vec::new();
    for (key, value) in keys {
        table += &format!("{key} = '{value}'\n");
        paths += &format!("'client.users.{key}' = '{value}'\n");
        axes += &format!("'client.users.{key}' = ['{value}']\n");
        settings.push(format!("client.users.{key}={value}"));
    }

    let extending = format!("extends = 'base.toml'\n[client.users]\n{table}");
    let scenarios = [
        load_with_file(&extending, base),
        load_with(base, &settings),
        load(&format!("{base}[sweep]\n{axes}")),
        load(&format!("{base}[variant.a]\n[variant.b]\n{paths}")),
        load(&format!(
            "{base}[variant.a]\n[variant.b.client.users]\n{table}"
        )),
    ];

    let mut cases = Vec::new();
    for mut scenario in scenarios {
        let extracted = scenario.single_case(scenario.cases.len() - 1);
        cases.push(extracted.load_with(&[], &|_| Err(String::new())).unwrap());
        cases.extend(scenario.cases.pop());
    }
    cases
}

#[test]
fn totals_replace_arrivals_and_mix() {
    let base = format!("{FOUR_CITIES}{ARRIVALS}");
    for case in cases_with_overrides(&base, &[("reads", "70/s"), ("writes", "7/s")]) {
        assert_rates(&case, &[(OpKind::Read, 70.0), (OpKind::Write, 7.0)]);
    }
}

#[test]
fn overriding_one_total_preserves_others() {
    for case in cases_with_overrides(&format!("{FOUR_CITIES}{TOTALS}"), &[("reads", "70/s")]) {
        assert_rates(&case, &[(OpKind::Read, 70.0), (OpKind::Write, 100.0)]);
    }
}

#[test]
fn invalid_total_rates_are_reported() {
    let mut messages = Transcript::default();
    for keys in [
        "reads = '1/s'\narrivals.poisson = '1/s'",
        "writes = '1/s'\nmix.read = 1",
        "reads = '1/s'\ntrace.file = 'trace.csv'",
        "reads = '1e308/s'\nwrites = '1e308/s'",
        "writes = '1/s'\nhedge.after = '10ms'",
    ] {
        let heading = keys.replace('\n', ", ");
        messages.add(heading, load_errors(&format!("{FOUR_CITIES}{keys}")));
    }

    messages.assert_eq(stored("planning/mistakes_in_total_rates"));
}

/// Overriding inherited `arrivals` with a single total rate such as `reads`, or vice versa, is an
/// error. Allowing it would silently drop the other inherited operations.
#[test]
fn rejects_override_that_drops_operations() {
    for (inherited, override_key) in [
        (ARRIVALS, "reads"),
        (ARRIVALS, "writes"),
        (ARRIVALS, "updates"),
        (TOTALS, "arrivals.poisson"),
    ] {
        let text = format!("extends = 'base.toml'\nclient.users.{override_key} = '70/s'");
        let error = try_load(&text, &format!("{FOUR_CITIES}{inherited}")).unwrap_err();
        assert!(error.contains("cannot be combined"), "{error}");
    }

    let text = "extends = 'base.toml'\nclient.users.mix = { read = 1 }";
    let error = try_load(text, &format!("{FOUR_CITIES}{TOTALS}")).unwrap_err();
    assert!(error.contains("`mix` needs `arrivals`"), "{error}");
}
