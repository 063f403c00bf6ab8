//! The answer gives a time to choose that works, and promises no more than the run shows.

use edgelag_report::Answer;
use indoc::indoc;

use crate::answers::{answer_to, number_after, verdict};
use crate::edgelag::Folder;

/// A page is cached for T = 600 s, and names assets that are not cached. With visits at the rate
/// λ = 0.1/s and assets kept for R, each deployment breaks λ²(T − R)² / (2(1 + λT)) of the 360
/// visits of an hour at an edge: a share of 2.277e-7 (600 − R)². There are over 100 deployments.
const DEPLOYMENT: &str = r#"
trials = 10
duration = "13h"
[namespace.pages]
keys.count = 1
replicas = ["IAD"]
replication.single = {}
cache.edge.ttl = "10min"
[namespace.assets]
keys.count = 1
replicas = ["IAD"]
replication.single = {}
[client.deploy]
at = "IAD"
arrivals.every = "1h"
steps = [{ write = "assets" }, { write = "pages" }]
[client.visitors]
at = ["SJC", "FRA", "NRT"]
per_location = true
arrivals.poisson = "6/min"
steps = [{ read = "pages" }, { read = "assets", keep = "1min" }]
"#;

/// A write reaches Frankfurt after 4.01 s and less than 80 ms on the way, and is answered at once.
const SIGNUP: &str = r#"
trials = 4
duration = "200s"
[namespace.db]
keys.count = 10_000
replicas = ["IAD", "FRA"]
[namespace.db.replication.primary-backup]
primary = "IAD"
mode = "asynchronous"
read_from = "nearest"
lag = "4.01s"
[client.signup]
at = "IAD"
arrivals.poisson = "1/s"
steps = [{ write = "db" }, { read = "db", at = "FRA", after = "200ms" }]
"#;

/// The same store with two namespaces: an index that is read at its only replica, and the data that
/// it names, which are read in Frankfurt.
const INDEX: &str = r#"
trials = 4
duration = "1000s"
[namespace.index]
keys.count = 1
replicas = ["FRA"]
replication.single = {}
[namespace.data]
keys.count = 1
replicas = ["IAD", "FRA"]
[namespace.data.replication.primary-backup]
primary = "IAD"
mode = "asynchronous"
read_from = "nearest"
lag = "4.01s"
[client.editor]
at = "IAD"
arrivals.every = "30s"
steps = [{ write = "data" }, { write = "index", after = "1s" }]
[client.reader]
at = "FRA"
arrivals.poisson = "5/s"
steps = [{ read = "index" }, { read = "data", requires = "at-least" }]
"#;

fn lines(scenario: &str, options: &str) -> Vec<String> {
    verdict(&answer_to(scenario, options, 0))
}

#[track_caller]
fn assert_warns(answer: &Answer, part: &str) {
    let mut warnings = answer.warnings.iter();
    assert!(warnings.any(|it| it.contains(part)), "{answer:#?}");
}

/// No page is older than T, and of some 300 caches that meet a deployment, one has nearly that age.
/// R = 60 s breaks 6.6 %; four standard errors of so many caches are 1.3 points.
#[test]
#[ignore = "slow"]
fn old_versions_are_to_be_kept_for_the_ttl_of_the_page() {
    let said = lines(DEPLOYMENT, "");
    assert!((5.3..7.9).contains(&number_after(&said[0], "")), "{said:?}");
    let cause =
        r#"of "visitors" flows break, because "pages" needs a version of "assets" that is gone."#;
    assert!(said[0].ends_with(cause), "{said:?}");
    let kept = number_after(&said[1], r#"With old versions of "assets" kept for "#);
    assert!(
        said[1].ends_with("(now 1 min) after they are replaced, none would break."),
        "{said:?}"
    );
    assert!(said[1].contains("kept for 10 min"), "{said:?}");

    let said = lines(DEPLOYMENT, "--set client.visitors.steps.2.keep=1h");
    assert_eq!(said[0], r#"No "visitors" flow breaks."#);
    assert_eq!(number_after(&said[1], " for ").to_bits(), kept.to_bits());
    assert!(
        said[1].ends_with("(now 60 min) would be enough."),
        "{said:?}"
    );
}

fn meets_goal_with_keep(folder: &Folder, goal: &str, seconds: f64) -> bool {
    let keep = format!("--set client.visitors.steps.2.keep={seconds}s");
    let command = format!("run s.toml -o out -q {goal} {keep}");
    folder.edgelag(&command).run();
    folder.text("out/goals.csv").contains(",meets,")
}

/// The formula gives 2 % at R = 304 s, and the interval asks for a little more. `keep` changes no
/// random number, so a run with the recommended time meets the goal, and one with less does not.
#[test]
#[ignore = "slow"]
fn the_time_for_a_goal_is_the_shortest_that_meets_it() {
    let goal = "--require flow_failures<2%";
    let said = verdict(&answer_to(DEPLOYMENT, goal, 1));
    assert!(said[0].starts_with("Goal missed: broken flows"), "{said:?}");
    assert!(said[2].ends_with("they would meet the goal."), "{said:?}");
    let kept = number_after(&said[2], " kept for ");
    assert!((270.0..=370.0).contains(&kept), "{said:?}");

    let folder = Folder::empty().file("s.toml", DEPLOYMENT);
    assert!(meets_goal_with_keep(&folder, goal, kept));
    assert!(!meets_goal_with_keep(&folder, goal, kept - 10.0));
}

/// The trials are the independent part, so the tolerance is twice the interval: about four standard
/// errors. The last points rest on too few flows for that.
#[test]
#[ignore = "slow"]
fn the_curve_follows_the_formula_and_is_the_first_chart() {
    let folder = Folder::empty().file("s.toml", DEPLOYMENT);
    let options = "--set client.visitors.steps.2.keep=5min --require flow_failures<50%";
    let command = format!("run s.toml -o out -q {options}");
    folder.edgelag(&command).run().exits(0);

    let table = folder.text("out/flow_times.csv");
    let mut checked = 0;
    for line in table.lines().skip(1) {
        let cells: Vec<&str> = line.split(',').collect();
        assert_eq!(cells[2..5], ["visitors", "2", "keep"]);

        let kept: f64 = cells[5].parse().unwrap();
        let share: f64 = cells[6].parse().unwrap();
        let low: f64 = cells[7].parse().unwrap();
        let high: f64 = cells[8].parse().unwrap();
        if kept < 500.0 {
            let expected = 2.277e-7 * (600.0 - kept).powi(2);
            assert!((share - expected).abs() < high - low, "{line}: {expected}");
            checked += 1;
        }
    }

    assert!(checked > 30, "{table}");

    let manifest = folder.json("out/run.json");
    let plot = &manifest["illustrations"]["charts"][0]["plot"]["needed_time"];
    assert_eq!(plot["present"]["at"], 300.0);
    assert_eq!(plot["limit"]["at"], 0.5);
    assert!(folder.text("out/report.html").contains("version is gone"));
}

#[test]
fn a_read_of_an_own_write_is_to_wait_for_the_lag() {
    let said = lines(SIGNUP, "");
    let cause = "because they do not find their own write in Frankfurt.";
    assert_eq!(
        said[0],
        format!(r#"100 % of "signup" flows break, {cause}"#)
    );
    assert_eq!(
        said[1],
        "With a wait of 4.1 s (now 200 ms) before step 2, or retries for that long, none would break."
    );

    let said = lines(SIGNUP, "--set client.signup.steps.2.after=4.1s");
    assert!(
        said[0].starts_with(r#"No "signup" flow breaks."#),
        "{said:?}"
    );
}

/// The last attempt begins after 0.2 s + 2 × 1 s, so it is between 1.81 and 1.89 s early.
#[test]
fn with_retries_the_wait_is_a_further_one() {
    let retries =
        r#"retries = { retries = 2, backoff = "1s", growth = "constant", jitter = false }"#;
    let scenario = SIGNUP.replace(r#""200ms""#, &format!(r#""200ms", {retries}"#));
    assert_eq!(
        lines(&scenario, "")[1],
        "With 1.9 s more of waiting or retrying at step 2, none of these would have broken."
    );
}

/// The index takes the same way to Frankfurt as the data, so the editor must wait for the lag of
/// 4.01 s. Of 130 changes, some have a reader within the first 10 ms, or the answer is 4 s.
#[test]
#[ignore = "slow"]
fn the_writer_is_to_wait_between_its_writes() {
    let said = lines(INDEX, "");
    let cause = r#"because "index" needs a version of "data" that has not arrived yet."#;
    assert!(said[0].ends_with(cause), "{said:?}");
    let remedy = r#"With a wait of 4.1 s (now 1 s) before "editor" writes "index""#;
    let rest = "hardly any would break. Or let step 2 retry for 3.1 s.";
    assert_eq!(said[1], format!("{remedy}, {rest}"));

    let said = lines(INDEX, "--set client.editor.steps.2.after=4.1s");
    assert!(
        said[0].starts_with(r#"No "reader" flow breaks."#),
        "{said:?}"
    );
}

#[test]
fn a_wrong_order_of_the_writes_comes_first() {
    let reversed = INDEX.replace(
        r#"{ write = "data" }, { write = "index", after = "1s" }"#,
        r#"{ write = "index" }, { write = "data" }"#,
    );
    let said = lines(&reversed, "");
    let start = r#""editor" writes in the wrong order: with "data" written "#;
    assert!(
        (4.1..=4.2).contains(&number_after(&said[1], start)),
        "{said:?}"
    );
    assert!(
        said[1].contains(r#" s before "index", hardly any "#),
        "{said:?}"
    );
}

/// While the writer waits, the old index names the old data. So a wait needs a `keep`, although no
/// flow has needed one so far.
#[test]
fn a_longer_wait_comes_with_the_keep_that_it_needs() {
    let same = INDEX.replace(r#"requires = "at-least""#, r#"requires = "same""#);
    let answer = answer_to(&same, "--set client.editor.steps.2.after=0s", 0);
    let remedy = &verdict(&answer)[1];
    assert!(
        remedy.ends_with("hardly any of these would have broken."),
        "{remedy}"
    );
    assert_warns(&answer, "Rerun with the new times.");

    let wait = number_after(remedy, "With a wait of ");
    let keep = number_after(remedy, r#"old versions of "data" kept for "#);
    let options = format!(
        "--set client.editor.steps.2.after={wait}s --set client.reader.steps.2.keep={keep}s"
    );
    assert_eq!(lines(&same, &options)[0], r#"No "reader" flow breaks."#);
}

#[test]
#[ignore = "slow"]
fn no_promise_goes_beyond_the_run() {
    // This lag has no end.
    let random = INDEX.replace(r#"lag = "4.01s""#, r#"lag.exponential.mean = "2s""#);
    let answer = answer_to(&random, "--trials 2", 0);
    assert!(verdict(&answer)[1].contains("of these would have broken"));

    // The flows that the wait saves have never taken the third step.
    let third = r#""200ms" }, { read = "db", at = "IAD" }"#;
    let said = lines(&SIGNUP.replace(r#""200ms" }"#, third), "");
    assert!(said[1].ends_with("they would get past step 2."), "{said:?}");

    let fault = indoc! {r#"
        [fault.down]
        what.replica-down.namespaces = ["db"]
        start = "50s"
        for = "20s"
    "#};
    let said = lines(&format!("{SIGNUP}{fault}"), "").join(" ");
    assert!(said.contains("would still break"), "{said}");
    assert!(!said.contains(", none "), "{said}");
}

#[test]
fn untested_flows_have_not_passed() {
    let nothing = DEPLOYMENT.replace(r#"keep = "1min""#, r#"requires = "nothing""#);
    let never = DEPLOYMENT.replace(
        r#"arrivals.every = "1h""#,
        r#"arrivals.poisson = "0.000001/h""#,
    );

    for (scenario, reason) in [(nothing, "no read requires"), (never, "none changes")] {
        let answer = answer_to(&scenario, "--trials 2", 0);
        let said = verdict(&answer).join(" ");
        assert!(!said.contains("breaks"), "{said}");
        assert!(!said.contains("deploy"), "{said}");
        assert_warns(&answer, &format!("is untested: {reason}"));
    }
}

#[test]
fn a_single_read_beside_a_flow_is_only_traffic() {
    let lists = indoc! {r#"
        [client.lists]
        at = "FRA"
        arrivals.poisson = "1/s"
        steps = [{ read = "db" }]"#};
    let answer = answer_to(&format!("{SIGNUP}{lists}"), "", 0);

    let said = [verdict(&answer), answer.warnings].concat().join(" ");
    assert!(!said.contains("lists"), "{said}");
}

#[test]
fn each_of_several_cases_has_its_time() {
    let lag = "namespace.db.replication.primary-backup.lag";
    let answer = answer_to(SIGNUP, &format!("--vary {lag}=10ms,2.01s,4.01s"), 0);
    let table = &answer.tables[0];
    let column = table
        .columns
        .iter()
        .position(|it| it.heading == "wait needed");

    let cells = table
        .rows
        .iter()
        .map(|row| &row.cells[column.unwrap()].text);
    assert_eq!(cells.collect::<Vec<_>>(), ["no more", "2.1 s", "4.1 s"]);
}

/// Each flow is one write and three reads, of which none begins in another city.
#[test]
fn steps_are_operations_but_no_further_users() {
    let scenario = SIGNUP.replace(r#"at = "FRA", after"#, r#"keys = 3, at = "FRA", after"#);
    let facts = answer_to(&scenario, "", 0).simulated;

    assert_eq!(
        facts[0].text,
        "in Washington; 3 reads/s and 1 write/s; 10,000 keys"
    );
    assert_eq!(
        facts[1].text,
        "\"signup\" from Washington (1 flow/s): write \"db\", then read \"db\" in Frankfurt after \
         200 ms (3 keys)"
    );
}

/// The lag in a log is log-normal with σ = ln 20 / 2.326, so 0.1 % of all flows meet more than
/// 0.1 s × exp(3.09 σ) = 5.35 s. Such a lag lasts for seconds, and breaks all flows meanwhile.
const LOG: &str = r#"
require = ["flow_failures < 0.1%"]
trials = 5
warmup = "10s"
duration = "130s"
[namespace.db]
keys.count = 10_000
replicas = ["IAD", "FRA"]
[namespace.db.replication.primary-backup]
primary = "IAD"
read_from = "nearest"
fan_out = "log"
replay_lag = { p50 = "100ms", p99 = "2s" }
[client.users]
at = "IAD"
arrivals.poisson = "3/s"
steps = [{ write = "db" }, { read = "db", at = "FRA", after = "50ms" }]
"#;

/// A goal of 0.1 % needs 3,000 episodes of 1 to 6 s each, which are 25 to 150 trials.
#[test]
#[ignore = "slow"]
fn flows_in_one_episode_of_lag_are_not_independent() {
    for seed in 1..=3 {
        let said = verdict(&answer_to(LOG, &format!("--seed {seed}"), 1)).join(" ");
        assert!(said.contains("too short to tell which time"), "{said}");
    }

    let folder = Folder::empty().file("s.toml", LOG);
    let _ = folder.edgelag("run s.toml -o out -q --set after=30s").run();
    assert!(folder.text("out/goals.csv").contains("too_few_samples"));
}

/// At a confidence of 95 %, three or more of ten promises fail with a probability of 1 %.
#[test]
#[ignore = "slow: ten runs of 150 trials"]
fn a_time_that_is_promised_for_a_goal_meets_it() {
    let mut too_short = 0;
    for seed in 1..=10 {
        let said = verdict(&answer_to(LOG, &format!("--seed {seed} --trials 150"), 1));
        assert!(said[2].ends_with("would meet the goal."), "{said:?}");
        if number_after(&said[2], "With a wait of ") < 5.35 {
            too_short += 1;
        }
    }
    assert!(too_short < 3);
}

/// A key set is cached for 60 min, and a token is used for up to 30 min. So the new key must be
/// published 60 min before it signs, and the old one is needed until 90 min after that.
const ROTATION: &str = r#"
trials = 4
duration = "10d"
[namespace.signer]
keys.count = 1
replicas = ["IAD"]
replication.single = {}
[namespace.jwks]
keys.count = 1
replicas = ["IAD"]
replication.single = {}
cache.edge.ttl = "1h"
[client.rotate]
at = "IAD"
arrivals.every = "1d"
steps = [{ write = "jwks" }, { write = "signer" }]
[client.users]
at = ["IAD", "FRA"]
per_location = true
arrivals.poisson = "0.02/s"
steps = [{ read = "signer" }, { read = "jwks", after.uniform = { min = "0s", max = "30min" } }]
"#;

#[test]
#[ignore = "slow"]
fn the_limits_of_the_scenario_are_named_instead_of_samples_below_them() {
    let answer = answer_to(ROTATION, "", 0);
    let wait = r#"With a wait of 60 min before "rotate" writes "signer""#;
    let keep = r#"old versions of "jwks" kept for 90 min after they are replaced"#;
    assert_eq!(
        verdict(&answer)[1],
        format!("{wait} and {keep}, hardly any would break.")
    );
    assert!(answer.warnings.is_empty(), "{answer:#?}");

    let facts: Vec<&str> = answer.simulated.iter().map(|it| it.text.as_str()).collect();
    let facts = facts.join(" ");
    assert!(facts.contains("(1 flow/day)"), "{facts}");
    assert!(facts.contains("after 0 s to 30 min"), "{facts}");

    // A wait that the writer has already does not count twice.
    let said = lines(ROTATION, "--set client.rotate.steps.2.after=10min");
    assert!(said[1].contains("wait of 60 min (now 10 min)"), "{said:?}");
    assert!(said[1].contains("kept for 90 min"), "{said:?}");
}

#[test]
#[ignore = "slow"]
fn each_of_two_charts_shows_the_flows_that_its_time_saves() {
    let folder = Folder::empty().file("s.toml", ROTATION);
    folder.edgelag("run s.toml -o out -q").run().exits(0);

    let manifest = folder.json("out/run.json");
    let charts = &manifest["illustrations"]["charts"];
    for (position, chosen) in [(0, 3_600.0), (1, 1_800.0)] {
        let plot = &charts[position]["plot"]["needed_time"];
        assert_eq!(plot["chosen"]["at"], chosen);
        assert_eq!(plot["curve"].as_array().unwrap().last().unwrap()["y"], 0.0);
    }
    let title = charts[1]["title"].as_str().unwrap();
    assert!(
        title.ends_with("30 min plus the wait: 90 min in all"),
        "{title}"
    );
}

fn row_names(answer: &Answer) -> Vec<&str> {
    let rows = answer.tables.iter().flat_map(|table| &table.rows);
    rows.map(|row| row.name.as_str()).collect()
}

/// Workers KV takes one write of a key per second, so many of these changes fail.
#[test]
fn a_writer_that_only_fails_does_not_hide_the_readers() {
    let scenario = r#"
extends = "cards/workers-kv.toml"
trials = 2
[client.editor]
at = "IAD"
arrivals.poisson = "3/s"
steps = [{ write = "kv", key = "product" }, { write = "kv", key = "index" }]
[client.users]
at = "edges"
per_location = true
arrivals.poisson = "0.5/s"
steps = [{ read = "kv", key = "index" }, { read = "kv", key = "product", by_version = true, keep = "1h" }]
"#;
    let answer = answer_to(scenario, "", 0);

    let said = verdict(&answer);
    assert!(said[0].contains(r#""users" flow"#), "{said:?}");
    assert!(!said.concat().contains(r#""editor" flows"#), "{said:?}");
    let names = row_names(&answer);
    assert!(names.contains(&r#"broken flows for "users""#), "{names:?}");
    assert!(names.contains(&r#"broken flows for "editor""#), "{names:?}");
}

#[test]
fn the_table_does_not_repeat_the_broken_flows_as_stale_reads() {
    let answer = answer_to(SIGNUP, "", 0);
    let names = row_names(&answer);
    assert!(names.contains(&"broken flows"), "{names:?}");
    assert!(!names.iter().any(|it| it.starts_with("stale")), "{names:?}");
}

/// The changes of a writer that waits meet other flows, so the curve promises nothing for it.
#[test]
fn the_wait_of_a_writer_is_not_cut_to_a_goal() {
    let said = verdict(&answer_to(INDEX, "--require flow_failures<5%", 1));
    assert!(said[2].starts_with("With a wait of 4.1 s"), "{said:?}");
}

/// 2 % break at a `keep` of 304 s, and 0.3 % at 480 s.
#[test]
fn a_goal_that_is_met_needs_no_remedy() {
    let said = lines(DEPLOYMENT, "--require flow_failures<2% --set keep=8min");
    assert!(said[2].ends_with("would still meet the goal."), "{said:?}");
}

/// Assets are not cached, so they are there as soon as they are written.
#[test]
#[ignore = "slow"]
fn the_right_order_needs_no_wait_for_the_present_gap() {
    let reversed = DEPLOYMENT.replace(
        r#"{ write = "assets" }, { write = "pages" }"#,
        r#"{ write = "pages" }, { write = "assets", after = "5min" }"#,
    );
    let said = lines(&reversed, "--set keep=1h");
    assert!(
        said[1].contains(r#"with "assets" written before "pages""#),
        "{said:?}"
    );
}

#[test]
#[ignore = "slow"]
fn the_cause_of_the_whole_run_is_not_given_for_a_fault() {
    let fault = indoc! {r#"
        [fault.down]
        what.replica-down.namespaces = ["assets"]
        start = "2h"
        for = "10min""#};
    let said = lines(&format!("{DEPLOYMENT}{fault}"), "").join(" ");
    assert!(said.contains("flows break. In the whole run, "), "{said}");
}

#[test]
#[ignore = "slow"]
fn several_times_name_their_steps_and_several_clients_are_not_lost() {
    let third = r#"keep = "1min" }, { read = "assets", keep = "1min", after = "20min" }"#;
    let said = lines(&DEPLOYMENT.replace(r#"keep = "1min" }"#, third), "");
    assert!(said[1].contains(r#""assets" for step 2 kept"#), "{said:?}");

    let (_, client) = SIGNUP.split_once("[client.signup]").unwrap();
    let mut scenario = SIGNUP.to_owned();
    for name in ["b", "c", "d", "e"] {
        scenario += &format!("[client.{name}]{client}");
    }
    let said = lines(&scenario, "");
    assert!(said.last().unwrap().ends_with("break, too."), "{said:?}");
}

/// Pages never expire, so flows break from 50 h on. That time passes before the measurement.
#[test]
#[ignore = "slow"]
fn a_short_run_sees_what_breaks_after_keep() {
    let options = "--set ttl=never --set keep=50h --duration 3h --require flow_failures<50%";
    answer_to(DEPLOYMENT, options, 1);
}
