//! The answer gives a time to choose that works, and promises no more than the run shows.

use edgelag_report::Answer;
use serde_json::Value;

use crate::answers::{answer_to, number_after, verdict};
use crate::edgelag::Folder;

/// A page is cached for T = 600 s, and names assets that are not cached. With visits at the rate
/// λ = 0.1/s and assets kept for R, each deployment breaks λ²(T − R)² / (2(1 + λT)) of the 360
/// visits of an hour at an edge: a share of 2.277e-7 (600 − R)². There are over 100 deployments.
const DEPLOYMENT: &str = r#"
trials = 10
horizon = "13h"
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
arrivals.poisson = "6/min"
steps = [{ read = "pages" }, { read = "assets", keep = "1min" }]
"#;

/// A write reaches Frankfurt after 4.01 s and less than 80 ms on the way, and is answered at once.
const SIGNUP: &str = r#"
trials = 4
horizon = "200s"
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
horizon = "1000s"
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
fn old_versions_are_to_be_kept_for_the_ttl_of_the_page() {
    let said = lines(DEPLOYMENT, "");
    assert!((5.3..7.9).contains(&number_after(&said[0], "")), "{said:?}");
    let cause =
        r#"of "visitors" flows break, because "pages" needs a version of "assets" that is gone."#;
    assert!(said[0].ends_with(cause), "{said:?}");
    let kept = number_after(&said[1], r#"With old versions of "assets" kept for "#);
    assert!(said[1].ends_with("(now 60 s), none would."), "{said:?}");
    assert!(kept == 10.0 || kept == 590.0, "{said:?}");

    let said = lines(DEPLOYMENT, "--set client.visitors.steps.2.keep=1h");
    assert_eq!(said[0], r#"No "visitors" flow breaks."#);
    assert_eq!(number_after(&said[1], " for ").to_bits(), kept.to_bits());
    assert!(
        said[1].ends_with("(now 60 min) would be enough."),
        "{said:?}"
    );
}

/// The formula gives 2 % at R = 304 s, and the interval asks for a little more. `keep` changes no
/// random number, so a run with the recommended time meets the goal, and one with less does not.
#[test]
fn the_time_for_a_goal_is_the_shortest_that_meets_it() {
    let goal = "--require broken<2%";
    let said = verdict(&answer_to(DEPLOYMENT, goal, 1));
    assert!(said[0].starts_with("Goal missed: broken flows"), "{said:?}");
    assert!(said[2].ends_with("they would meet the goal."), "{said:?}");
    let kept = number_after(&said[2], " kept for ");
    assert!((270.0..=370.0).contains(&kept), "{said:?}");

    let folder = Folder::empty().file("s.toml", DEPLOYMENT);
    let status = |seconds: f64| {
        let keep = format!("--set client.visitors.steps.2.keep={seconds}s");
        let command = format!("run s.toml -o out -q {goal} {keep}");
        let _ = folder.edgelag(&command).run();
        folder.text("out/goals.csv").contains(",meets,")
    };
    assert!(status(kept));
    assert!(!status(kept - 10.0));
}

/// The trials are the independent part, so the tolerance is twice the interval: about four standard
/// errors. The last points rest on too few flows for that.
#[test]
fn the_curve_follows_the_formula_and_is_the_first_chart() {
    let folder = Folder::empty().file("s.toml", DEPLOYMENT);
    let options = "--set client.visitors.steps.2.keep=5min --require broken<50%";
    let command = format!("run s.toml -o out -q {options}");
    folder.edgelag(&command).run().exits(0);

    let table = folder.text("out/flow_times.csv");
    let mut checked = 0;
    for line in table.lines().skip(1) {
        let cells: Vec<&str> = line.split(',').collect();
        assert_eq!(cells[2..5], ["visitors", "2", "keep"]);
        let [kept, share, low, high] = [5, 6, 7, 8].map(|it| cells[it].parse::<f64>().unwrap());
        if kept < 500.0 {
            let expected = 2.277e-7 * (600.0 - kept).powi(2);
            assert!((share - expected).abs() < high - low, "{line}: {expected}");
            checked += 1;
        }
    }
    assert!(checked > 30, "{table}");

    let manifest: Value = serde_json::from_slice(&folder.bytes("out/run.json")).unwrap();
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
        "With a wait of 4.1 s (now 200 ms) before step 2, or retries for that long, none would."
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
        "With 1.9 s more of waiting or retrying at step 2, none would."
    );
}

/// The index takes the same way to Frankfurt as the data, so the editor must wait for the lag of
/// 4.01 s. Of 130 changes, some have a reader within the first 10 ms, or the answer is 4 s.
#[test]
fn the_writer_is_to_wait_between_its_writes() {
    let said = lines(INDEX, "");
    let cause = r#"because "index" needs a version of "data" that has not arrived yet."#;
    assert!(said[0].ends_with(cause), "{said:?}");
    let remedy = r#"With a wait of 4.1 s (now 1 s) before "editor" writes "index""#;
    let rest = "hardly any would. Or let step 2 retry for 3.1 s.";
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
        said[1].contains(r#" s before "index", hardly any would."#),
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
    assert!(remedy.ends_with("hardly any would."), "{remedy}");
    assert_warns(&answer, "Rerun with the new times.");

    let wait = number_after(remedy, "With a wait of ");
    let keep = number_after(remedy, r#"old versions of "data" kept for "#);
    let options = format!(
        "--set client.editor.steps.2.after={wait}s --set client.reader.steps.2.keep={keep}s"
    );
    assert_eq!(lines(&same, &options)[0], r#"No "reader" flow breaks."#);
}

#[test]
fn no_promise_goes_beyond_the_run() {
    // The trials end 30 min after the deployment, and pages are cached for 10 h.
    let options = "--horizon 90min --set namespace.pages.cache.edge.ttl=10h";
    let answer = answer_to(DEPLOYMENT, options, 0);
    let remedy = &verdict(&answer)[1];
    assert!(
        remedy.ends_with("too short to show what is enough."),
        "{remedy}"
    );
    assert_warns(&answer, "may need old versions for much longer");

    let answer = answer_to(DEPLOYMENT, "--trials 2", 0);
    assert_warns(&answer, "and the next may need more time");

    // The flows that the wait saves have never taken the third step.
    let third = r#""200ms" }, { read = "db", at = "IAD" }"#;
    let said = lines(&SIGNUP.replace(r#""200ms" }"#, third), "");
    assert!(said[1].ends_with("they would get past step 2."), "{said:?}");

    let fault =
        "[fault.down]\nwhat.store-down.namespaces = [\"db\"]\nat = \"50s\"\nfor = \"20s\"\n";
    let said = lines(&format!("{SIGNUP}{fault}"), "").join(" ");
    assert!(said.contains("still would"), "{said}");
    assert!(!said.contains("none would"), "{said}");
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
        assert!(
            !said.contains("breaks") && !said.contains("deploy"),
            "{said}"
        );
        assert_warns(&answer, &format!("is untested: {reason}"));
    }
}

#[test]
fn a_single_read_beside_a_flow_is_only_traffic() {
    let lists =
        "[client.lists]\nat = \"FRA\"\narrivals.poisson = \"1/s\"\nsteps = [{ read = \"db\" }]";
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
        r#""signup" (1 flow/s): write "db", then read "db" in Frankfurt after 200 ms (3 keys)"#
    );
}
