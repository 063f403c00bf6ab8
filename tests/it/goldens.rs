//! The files in `results/` are golden files: the program must reproduce them exactly. To change
//! them, run the scenarios again, commit the results separately, and state the cause in the
//! CHANGELOG.

use std::fs;
use std::path::Path;

use serde_json::Value;

use super::edgelag::Folder;

/// Runs a published scenario and compares every file, byte for byte. Terminal and page must have
/// the published answer.
fn holds(scenario: &str) {
    holds_by("run", scenario);
}

fn holds_by(command: &str, scenario: &str) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folder = Folder::empty();
    let run = folder
        .edgelag(&format!("{command} scenarios/{scenario}.toml --out"))
        .within(root);
    let terminal = run.arg(folder.at("out")).run().exits(0).sentences();
    let published = root.join("results").join(scenario);
    let mut names: Vec<String> = fs::read_dir(&published)
        .unwrap_or_else(|error| panic!("{}: {error}", published.display()))
        .map(|entry| entry.unwrap().file_name().to_string_lossy().into_owned())
        .collect();
    // The page and the largest tables are not kept.
    let ignored = fs::read_to_string(root.join(".gitignore")).unwrap();
    let is_kept = |name: &String| {
        name != "report.html" && !ignored.contains(&format!("/{scenario}/{name}\n"))
    };
    names.retain(is_kept);
    names.sort();
    let written: Vec<String> = folder.names("out").into_iter().filter(is_kept).collect();
    assert_eq!(written, names, "{scenario}");
    for name in names {
        let (now, then) = (
            folder.bytes(&format!("out/{name}")),
            fs::read(published.join(&name)).unwrap(),
        );
        assert!(
            now == then,
            "results/{scenario}/{name} is not what the scenario gives today"
        );
    }
    let answer = published_answer(scenario);
    assert!(
        terminal.starts_with(&(answer.join("\n") + "\n")),
        "{terminal}\n{answer:#?}"
    );
    let page = folder
        .text("out/report.html")
        .replace("<code>", "`")
        .replace("</code>", "`");
    let places: Option<Vec<usize>> = answer
        .iter()
        .map(|line| page.find(&line.replace('<', "&lt;").replace('>', "&gt;")))
        .collect();
    assert!(
        places.is_some_and(|places| places.is_sorted()),
        "page of {scenario}: {answer:#?}"
    );
}

/// The sentences of the answer in the published `run.json`. They name the best systems.
fn published_answer(scenario: &str) -> Vec<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("results/{scenario}/run.json"));
    let mut run: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    serde_json::from_value(run["parts"][0]["lines"].take()).expect("the answer is the first part")
}

/// A run prints one format, so each further format needs another run. These are the two shortest
/// published comparisons.
#[test]
fn json_and_markdown_have_the_published_answer() {
    assert_published_formats(&[("compare", "partition"), ("run", "trace-replay")]);
}

/// All other published scenarios with several cases.
#[test]
#[ignore = "release: 170 s"]
fn json_and_markdown_have_all_published_answers() {
    assert_published_formats(&[
        ("compare", "flash-crowd"),
        ("compare", "policies-side-by-side"),
        ("run", "cost-of-ttl"),
        ("run", "edge-cache-ttl"),
        ("run", "outage-and-refill"),
        ("run", "quorum-n-r-w"),
        ("solve", "capacity-plan"),
        ("solve", "capacity-plan-cheapest"),
    ]);
}

fn assert_published_formats(published: &[(&str, &str)]) {
    for &(command, scenario) in published {
        let [json, markdown] = ["json", "markdown"].map(|format| {
            let folder = Folder::empty();
            let run = folder.edgelag(&format!(
                "{command} scenarios/{scenario}.toml --format {format} --out"
            ));
            run.within(Path::new(env!("CARGO_MANIFEST_DIR")))
                .arg(folder.at("out"))
                .run()
                .exits(0)
                .stdout()
        });
        let answer = published_answer(scenario);
        assert_eq!(
            serde_json::from_str::<Value>(&json).unwrap()["answer"],
            Value::from(answer.clone())
        );
        // The gates are a second list.
        let items = markdown
            .lines()
            .skip_while(|line| !line.starts_with("- "))
            .map_while(|line| line.strip_prefix("- "))
            .filter(|item| !item.starts_with("**Warning"));
        assert_eq!(
            items.map(|item| item.replace('\\', "")).collect::<Vec<_>>(),
            answer
        );
    }
}

#[test]
fn quickstart() {
    holds("quickstart");
}

#[test]
fn user_preferences() {
    holds("user-preferences");
}

#[test]
#[ignore = "slow: 3 s"]
fn edge_cache_ttl() {
    holds("edge-cache-ttl");
}

#[test]
#[ignore = "release: 7 s"]
fn quorum_n_r_w() {
    holds("quorum-n-r-w");
}

#[test]
#[ignore = "release: 17 s"]
fn policies_side_by_side() {
    holds_by("compare", "policies-side-by-side");
}

#[test]
fn two_namespaces() {
    holds("two-namespaces");
}

#[test]
fn partition() {
    holds_by("compare", "partition");
}

#[test]
#[ignore = "release: 13 s"]
fn outage_and_refill() {
    holds("outage-and-refill");
}

#[test]
#[ignore = "slow: 4 s"]
fn flash_crowd() {
    holds_by("compare", "flash-crowd");
}

#[test]
fn trace_replay() {
    holds("trace-replay");
}

#[test]
fn cost_of_ttl() {
    holds("cost-of-ttl");
}

#[test]
#[ignore = "release: 32 s"]
fn capacity_plan() {
    holds_by("solve", "capacity-plan");
}

#[test]
#[ignore = "release: 27 s"]
fn capacity_plan_cheapest() {
    holds_by("solve", "capacity-plan-cheapest");
}

/// The README shows the exact output of its first command.
#[test]
fn the_readme_shows_the_current_output() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folder = Folder::empty();
    let scenario = root.join("scenarios/quickstart.toml");
    let ran = folder
        .edgelag("run --out results/quickstart")
        .arg(scenario)
        .run()
        .exits(0);
    let readme = fs::read_to_string(root.join("README.md")).unwrap();
    assert!(
        readme.contains(ran.stdout().trim_end()),
        "the README should show:\n{}",
        ran.stdout()
    );
}

/// The guide shows the exact verdict and table of a comparison.
#[test]
#[ignore = "slow: 4 s"]
fn the_guide_shows_the_current_verdicts() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let folder = Folder::empty();
    let scenario = root.join("scenarios/quorum-or-cache.toml");
    let told = folder
        .edgelag("compare --out out")
        .arg(scenario)
        .run()
        .exits(0)
        .says_nothing()
        .stdout();
    // The title and the number of trials follow.
    let end = told[..told.find("\nseed ").unwrap()].rfind("\n\n").unwrap();
    let page = fs::read_to_string(root.join("docs/src/how-to/compare-policies.md")).unwrap();
    assert!(
        page.contains(&told[..end]),
        "compare-policies.md should show:\n{}",
        &told[..end]
    );
}

/// The share of stale reads in the text of the README matches the published results.
#[test]
fn the_readme_states_the_current_share_of_stale_reads() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let summary = fs::read_to_string(root.join("results/quickstart/summary.csv")).unwrap();
    let row = summary
        .lines()
        .find(|row| row.contains(",preferences,*,read,stale_rate,rate,"));
    let cells: Vec<&str> = row.expect("it is an estimate").split(',').collect();
    let cell = |at: usize| 100.0 * cells[at].parse::<f64>().expect("it is a number");
    let (value, low, high) = (cell(7), cell(9), cell(10));
    let half = (high - low) / 2.0;
    let interval = format!(
        "({value:.1} % ± {half:.1} points at 95 % confidence, over ten independent trials)"
    );
    let readme = fs::read_to_string(root.join("README.md")).unwrap();
    assert!(
        readme.contains(&interval),
        "the README should say: {interval}"
    );
}
