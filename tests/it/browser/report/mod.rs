//! The report page of every published scenario, and of odd ones: it can be read on a phone and on a
//! desk. With `EDGELAG_PICTURES`, the tests save screenshots to that folder.

mod odd;

use std::path::Path;

use super::DESK;
use super::driver::{Browser, Screen};
use crate::edgelag::Folder;
use crate::repository::{has_extension, root};

const PHONE: Screen = Screen {
    width: 390,
    height: 844,
    is_dark: false,
};

/// Opens the page in `out` on both screens, and returns what is wrong with it.
fn faults(browser: &Browser, folder: &Folder, name: &str) -> Vec<String> {
    let page = folder.at("out/report.html");
    let mut faults = Vec::new();
    for screen in [DESK, PHONE] {
        save_pictures(browser, &page, name, screen);
        browser.open(&page, screen);

        let script = format!(
            "const WIDTH = {};\n{}",
            screen.width,
            include_str!("faults.js")
        );
        let result = browser.eval(&script);
        let mut found: Vec<String> =
            serde_json::from_value(result.clone()).unwrap_or_else(|_| panic!("{name}: {result}"));
        found.extend(browser.console());
        found.extend(
            browser
                .requests()
                .into_iter()
                .filter(|url| url.starts_with("http")),
        );

        for fault in found {
            faults.push(format!("{name} at {} px: {fault}", screen.width));
        }
    }

    faults
}

#[expect(
    clippy::disallowed_methods,
    reason = "who wants the pictures names their folder"
)]
fn save_pictures(browser: &Browser, page: &Path, name: &str, screen: Screen) {
    let Some(folder) = std::env::var_os("EDGELAG_PICTURES") else {
        return;
    };

    for (scheme, is_dark) in [("light", false), ("dark", true)] {
        browser.open(page, Screen { is_dark, ..screen });
        let file = Path::new(&folder).join(format!("{name}-{}-{scheme}.png", screen.width));
        std::fs::write(file, browser.picture()).expect("the folder exists");
    }
}

/// Runs a scenario with two trials, too few to decide every goal.
fn run(folder: &Folder, scenario: &Path, options: &str) {
    let command = format!("run -q -o out --trials 2 {options}");
    let ran = folder.edgelag(command.trim_end()).arg(scenario).run();
    assert!(
        [0, 1, 3].contains(&ran.code()),
        "{}: {}",
        scenario.display(),
        ran.stderr()
    );
}

/// Shortens the runs that take several seconds. Those with faults or peaks need their whole length.
fn shortening(name: &str) -> &'static str {
    match name {
        "capacity-plan" | "global-kv" => "--set warmup=10s --set horizon=30s",
        "capacity-plan-cheapest" | "policies-side-by-side" => "--set warmup=30s --set horizon=2min",
        "edge-cache-ttl" | "pbs" => "--set horizon=20min",
        "large-service" => "--set horizon=2h",
        _ => "",
    }
}

#[test]
#[ignore = "needs Chromium"]
fn the_published_pages_are_readable() {
    let browser = Browser::start();
    let scenarios = root().join("scenarios");
    let entries = std::fs::read_dir(&scenarios).expect("the folder exists");
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .filter(|name| has_extension(name, "toml"))
        .collect();
    names.sort();

    let mut all = Vec::new();
    for file in &names {
        let name = file.trim_end_matches(".toml");
        let folder = Folder::empty();
        run(&folder, &scenarios.join(file), shortening(name));
        all.extend(faults(&browser, &folder, name));
    }
    assert!(all.is_empty(), "{}", all.join("\n"));
}

#[test]
#[ignore = "needs Chromium"]
fn the_pages_of_odd_scenarios_are_readable() {
    let browser = Browser::start();
    let mut all = Vec::new();
    for odd::Odd {
        name,
        text,
        options,
    } in odd::scenarios()
    {
        let file = format!("{name}.toml");
        let folder = Folder::empty().file(&file, text);
        run(&folder, Path::new(&file), options);
        all.extend(faults(&browser, &folder, name));
    }

    assert!(all.is_empty(), "{}", all.join("\n"));
}

/// The other tests would pass, too, if the script found nothing.
#[test]
#[ignore = "needs Chromium"]
fn the_faults_of_a_spoiled_page_are_found() {
    let folder = Folder::with_small();
    run(&folder, Path::new("small.toml"), "");

    let label = "<text x='4300' y='200' font-size='50'>far too small</text>";
    let additions = format!(
        "<p class='lead'>99.9 % of reads are stale</p><svg width='2000' height='900'></svg>\
         <svg class='chart' viewBox='0 0 4400 400'>{label}{label}</svg></header>"
    );
    let page = folder
        .text("out/report.html")
        .replace("</header>", &additions);
    let folder = folder.file("out/report.html", page);

    let found = faults(&Browser::start(), &folder, "spoiled").join("\n");
    for fault in [
        "begins at",
        "sideways",
        "small\" has 4.",
        "leaves",
        "overlap",
        "no table has",
    ] {
        assert!(found.contains(fault), "{fault}: {found}");
    }
}
