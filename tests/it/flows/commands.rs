//! Flows in the options, the output and the files of `run`, `check` and `why`.

use indoc::{formatdoc, indoc};
use serde_json::Value;

use edgelag_sim::record_trial;
use edgelag_test_support::fixtures::flows::{
    DEPLOYMENT, PAGE_FIRST, SIGNUP, UNCACHED_SITE, client, site,
};
use edgelag_test_support::phrases::assert_says;

use crate::edgelag::Folder;

#[test]
fn varied_steps_have_short_names() {
    let folder = Folder::empty().file("s.toml", UNCACHED_SITE);
    let ran = folder.edgelag("run s.toml --vary keep=0s,10s -o out").run();
    let answer = ran.exits(0).stdout();
    assert!(answer.contains("keep 10 s"), "{answer}");

    let ran = folder
        .edgelag("check s.toml --resolved --set keep=5s")
        .run();
    let resolved = ran.exits(0).stdout();
    assert!(resolved.contains("# s.toml, line 23; --set"), "{resolved}");
}

/// Two retries are the faster choice only because the slow flows break.
#[test]
fn the_search_and_the_files_have_flows() {
    let text = formatdoc! {"
        require = ['flow_failures < 5%']
        minimize = 'flow_time.p99'
        {SIGNUP}[sweep]
        'client.signup.steps.2.retries.retries' = [2, 3]
    "};
    let folder = Folder::empty().file("s.toml", &text);
    let ran = folder
        .edgelag("run s.toml -o out --format json")
        .run()
        .exits(0);

    let document = ran.json();
    let [chosen] = &document["chosen"].as_array().unwrap()[..] else {
        panic!("{document}");
    };
    assert!(chosen.as_str().unwrap().ends_with('3'), "{chosen}");
    assert_eq!(document["goals"][0]["namespace"], "client.signup");

    let summary = folder.text("out/summary.csv");
    assert!(
        summary.contains(",client.signup,*,*,flow_failures,rate,0.5"),
        "{summary}"
    );
    let goals = folder.text("out/goals.csv");
    assert!(
        goals.contains(",flow_failures,client.signup,*,*,0.5"),
        "{goals}"
    );
}

#[test]
fn why_tells_that_a_value_was_removed() {
    let steps = "{ write = 'a' }, { read = 'a', after = '3s', requires = 'same' }";
    let folder = Folder::empty();
    let scenario = format!(
        "duration = '1min'
        namespace.a = {{ keys.count = 1, replicas = ['IAD'], replication.single = {{}} }}
        {}expires.constant = '1s'",
        client("users", "every = '5s'", steps)
    );
    std::fs::write(folder.at("expiry.toml"), scenario).unwrap();

    let story = folder.edgelag("why expiry.toml").run().exits(0).stdout();
    let story = story.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(story.contains("had expired 2 s before"), "{story}");
}

#[test]
#[ignore = "slow"]
fn the_command_explains_a_flow_unless_an_option_selects_reads() {
    let folder = Folder::empty().file("d.toml", DEPLOYMENT);
    let why = |options: &str| folder.edgelag(&format!("why d.toml {options}")).run();

    let text = why("-o flow").exits(0).stdout();
    assert!(
        text.contains("\n\n1. A typical broken flow of visitors"),
        "{text}"
    );
    let answer = text.lines().next().unwrap();
    assert_says(answer, &["of the flows of visitors break. Best remedy: "]);
    for name in ["flow/why-1.svg", "flow/report.html"] {
        assert_says(&folder.text(name), &["Broken because"]);
    }
    assert_says(&folder.text("flow/why.csv"), &["assets,too_new,1,heading"]);

    let json = why("-o flow --format json").json();
    assert_eq!(json["flows"][0]["cause"], "too_new");
    assert_eq!(
        json["flows"][0]["steps"][0]["attempts"][0]["stale_cause"],
        "edge_cache"
    );
    assert_eq!(json["reads"], Value::Array(Vec::new()));

    let text = why("-o read --namespace pages").exits(0).stdout();
    assert!(text.contains("1. The most overdue"), "{text}");
    assert!(!text.contains("flow of"), "{text}");

    let text = why("-o kept --set client.visitors.steps.2.keep=1h")
        .exits(0)
        .stdout();
    assert!(text.starts_with("No flow broke in trial 0: "), "{text}");
    assert_says(&text, &["1. The most overdue"]);

    let error = why("-o none --client visitor").exits(2).stderr();
    assert_says(
        &error,
        &[
            "unknown client with steps `visitor`",
            "did you mean `visitors`?",
        ],
    );
}

#[test]
fn a_scenario_without_steps_has_no_client_to_select() {
    let folder = Folder::with_small();
    let ran = folder.edgelag("why small.toml --client users").run();
    assert_says(
        &ran.exits(2).stderr(),
        &["no client of this scenario has `steps`"],
    );
}

#[test]
fn the_page_of_a_run_shows_a_broken_flow() {
    let folder = Folder::empty().file("d.toml", DEPLOYMENT);
    folder.edgelag("run d.toml -q -o out").run().exits(0);
    assert_says(
        &folder.text("out/report.html"),
        &["One typical &quot;visitors&quot; flow that breaks"],
    );
}

/// The column in which these words first appear.
fn column_of(words: &str, text: &str) -> Option<usize> {
    let (before, _) = text.lines().find_map(|line| line.split_once(words))?;
    Some(before.chars().count())
}

/// One of these remedies has a name of 44 columns, and another a caveat of 34. A read with a token
/// that waits takes as long as the lag, whose p99 of 2 s a few trials hardly know.
#[test]
#[ignore = "slow"]
fn an_uncertain_tail_is_a_cost_and_costs_stay_in_their_column() {
    let folder = Folder::empty().file(
        "s.toml",
        indoc! {"
            extends = 'cards/postgres-async.toml'
            namespace.kv.replication.primary-backup.replay_lag = { p50 = '100ms', p99 = '2s' }
            [client.users]
            at = 'IAD'
            arrivals.poisson = '20/s'
            steps = [{ write = 'kv' }, { read = 'kv', at = 'FRA', after = '50ms' }]
        "},
    );
    let text = folder
        .edgelag("why s.toml --trials 4")
        .run()
        .exits(0)
        .stdout();

    let (_, rest) = text.split_once("  session token that waits").unwrap();
    let (costs, _) = rest.split_once("--set").unwrap();
    assert!(costs.contains("flow p99"), "{text}");

    let heading = column_of("side effects", &text);
    for note in ["flow p50", "write p99", "some operations wait"] {
        assert_eq!(column_of(note, &text), heading, "{text}");
    }
}

/// Few flows break, for two causes. Retries remove one of them in every trial, but the shares vary
/// too much for four trials to prove that a combination removes both.
#[test]
#[ignore = "slow"]
fn a_partial_remedy_is_not_called_the_best_while_a_better_one_is_uncertain() {
    let folder = Folder::empty().file(
        "s.toml",
        indoc! {"
            extends = 'cards/workers-kv.toml'
            [client.editor]
            at = 'IAD'
            arrivals.poisson = '0.2/s'
            steps = [{ write = 'kv', key = 'product' }, { write = 'kv', key = 'index' }]
            [client.users]
            at = 'edges'
            per_location = true
            arrivals.poisson = '2/s'
            steps = [{ read = 'kv', key = 'index' }, { read = 'kv', key = 'product' }]
        "},
    );

    for (command, verdict) in [
        ("why s.toml --trials 4 -o few", "Probably the best remedy: "),
        ("why s.toml", "Best remedy: "),
    ] {
        let text = folder.edgelag(command).run().exits(0).stdout();
        let (_, named) = text.split_once(verdict).expect(&text);
        let (remedy, _) = named.split_once(". ").unwrap();
        assert!(remedy.contains("keep old"), "{text}");
        assert!(remedy.contains('+'), "{text}");
    }
}

/// The story ends with the remedies, and no flow breaks with the settings of the best one, also if
/// they are for a variant.
#[test]
#[ignore = "slow"]
fn the_command_prints_settings_that_can_be_pasted() {
    let cache = "cache.edge.ttl = '4s'";
    let mixed = site(cache, cache, PAGE_FIRST, "read = 'assets'");
    let two_variants = indoc! {"
        [variant.a]
        [variant.b]
        client.users.steps.2.keep = '1s'"};

    for variants in ["", two_variants] {
        let folder = Folder::empty().file("s.toml", format!("trials = 4\n{mixed}{variants}"));
        let text = folder.edgelag("why s.toml").run().exits(0).stdout();
        let (story, remedies) = text.split_once("Remedies, the best first").unwrap();
        assert!(story.contains("\n1. "), "{text}");
        assert!(remedies.contains("  + keep old"), "{text}");
        assert!(remedies.contains("before pages alone"), "{text}");

        let ran = folder.edgelag("why s.toml --format json").run().exits(0);
        let json = ran.json();
        let best = &json["remedies"]["tested"][0];
        assert_eq!(json["remedies"]["client"], "users");
        assert_eq!(best["flow_failures"]["after"]["value"], 0.0);

        let settings: Vec<String> = serde_json::from_value(best["settings"].clone()).unwrap();
        let scenario = edgelag_test_support::lab::load_with(&folder.text("s.toml"), &settings);
        let (_, history) = record_trial(&scenario.cases[0], 7).unwrap();
        assert!(history.broken_flows.is_empty(), "{settings:?}");
    }
}
