//! The playground, with the engine of the program that serves it.

use std::io::{BufRead, BufReader};
use std::process::Child;

use serde_json::Value;

use super::DESK;
use super::driver::Browser;
use crate::edgelag::{Edgelag, Folder, SMALL};
use crate::repository::root;

/// `edgelag play` with the address of its page. It ends with the test.
pub(super) struct Served {
    child: Child,
    pub(super) address: String,
}

impl Served {
    pub(super) fn start(command: Edgelag) -> Served {
        let mut child = command.start();
        let mut line = String::new();
        BufReader::new(child.stdout.take().expect("it is a pipe"))
            .read_line(&mut line)
            .unwrap();
        let address = line
            .trim()
            .strip_prefix("open ")
            .unwrap_or_else(|| panic!("{line}"))
            .to_owned();
        Served { child, address }
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The page in a browser, after its first complete run.
struct Playground {
    folder: Folder,
    browser: Browser,
    served: Served,
}

/// The figures of all trials are there.
pub(super) const FINISHED: &str =
    "/^\\d+ trials,/.test(document.getElementById('state').textContent)";

const QUICKSTART_TTL: &str = "namespace.preferences.cache.edge.ttl";

/// The values of the first curve.
const FIRST_CURVE: &str = "(document.querySelector('.plot').dataset.values ?? '').split(',')";

impl Playground {
    fn open(scenario: &str) -> Playground {
        let browser = Browser::start();
        let folder = Folder::empty();
        let scenario = root().join(format!("scenarios/{scenario}.toml"));
        let served = Served::start(folder.edgelag("play --address 127.0.0.1:0").arg(&scenario));
        browser.open_address(&served.address, DESK);
        browser.wait_for(FINISHED);
        Playground {
            folder,
            browser,
            served,
        }
    }

    fn eval(&self, expression: &str) -> Value {
        self.browser.eval(&format!("return {expression}"))
    }

    /// The value of a key figure.
    fn figure(&self, name: &str) -> f64 {
        let value = self.eval(&format!(
            "document.querySelector('[data-figure=\"{name}\"]').dataset.value"
        ));
        value
            .as_str()
            .and_then(|value| value.parse().ok())
            .unwrap_or_else(|| panic!("{name}: {value}"))
    }

    /// Moves a slider by a number of positions, as a mouse does.
    fn slide(&self, path: &str, by: i32) {
        self.browser.eval(&format!(
            "const slider = document.querySelector('[data-path=\"{path}\"]');
             slider.value = Number(slider.value) + {by};
             slider.dispatchEvent(new Event('input'));
             slider.dispatchEvent(new Event('change'));"
        ));
    }

    /// Chooses the figure of the first curve.
    fn pick_curve(&self, name: &str) {
        self.browser.eval(&format!(
            "const list = document.querySelector('.curve select');
             list.value = {name:?};
             list.dispatchEvent(new Event('change'));"
        ));
    }

    /// The console is empty, and the page asked only its own server.
    fn assert_silent(&self) {
        assert_eq!(self.browser.console(), Vec::<String>::new());
        let own = [&self.served.address, "data:", "blob:", "chrome"];
        let is_local = |url: &String| own.iter().any(|start| url.starts_with(start));
        let requests = self.browser.requests();
        assert_eq!(
            requests
                .iter()
                .filter(|url| !is_local(url))
                .collect::<Vec<_>>(),
            Vec::<&String>::new()
        );
    }
}

/// The published bytes of `summary.csv`, the report, and no request to the network.
#[test]
#[ignore = "needs Chromium"]
fn the_playground_gives_the_published_results() {
    let page = Playground::open("quickstart");
    page.browser.download_into(&page.folder.at(""));
    page.browser.click("#csv");
    page.browser
        .until("summary.csv", || page.folder.at("summary.csv").exists());
    let published = root().join("results/published/quickstart/summary.csv");
    assert!(
        page.folder.bytes("summary.csv") == std::fs::read(published).unwrap(),
        "the tables differ"
    );
    page.browser.click("#report-tab");
    page.browser
        .wait_for("document.querySelector('#report iframe')");
    page.assert_silent();
}

/// A page with the engine for browsers needs no server, and shows the same report.
#[test]
#[ignore = "needs Chromium and the engine of tools/wasm/build.sh"]
fn before_release_a_page_with_the_engine_shows_the_same_report() {
    let page = Playground::open("quickstart");
    let report = || {
        // The page of a file may not look into its frame, so this keeps what it puts there.
        page.browser.eval(
            "const create = URL.createObjectURL;
             URL.createObjectURL = (blob) => {
               if (blob.type === 'text/html') window.keptReport = blob;
               return create(blob);
             };",
        );
        page.browser.click("#report-tab");
        page.browser.wait_for("window.keptReport");
        page.eval("keptReport.text()")
    };
    let native = report();
    assert!(native.as_str().is_some_and(|page| page.contains("<svg")));

    let write = page
        .folder
        .edgelag("play -o page.html --only-playground --engine");
    let write = write.arg(root().join("target/wasm/engine.wasm"));
    write
        .arg(root().join("scenarios/quickstart.toml"))
        .run()
        .exits(0);
    page.browser.open(&page.folder.at("page.html"), DESK);
    page.browser.wait_for(FINISHED);
    assert!(report() == native, "the reports differ");

    page.slide(QUICKSTART_TTL, 2);
    page.browser
        .wait_for("document.querySelector('.curve .chart')");
    assert_eq!(page.browser.console(), Vec::<String>::new());
}

/// A slider changes the figures. Its link shows the same results, and Back returns to the earlier
/// ones.
#[test]
#[ignore = "needs Chromium"]
fn a_slider_changes_the_figures() {
    let page = Playground::open("user-preferences");
    let before = page.figure("Stale reads");
    page.slide("namespace.kv.cache.edge.ttl", 2);
    let value = "document.querySelector('[data-figure=\"Stale reads\"]').dataset.value";
    page.browser
        .wait_for(&format!("Number({value}) !== {before}"));
    page.browser.wait_for(FINISHED);
    let after = page.figure("Stale reads");
    assert!(
        after > before,
        "a longer TTL makes more reads stale: {after}"
    );
    let link = page.eval("location.href");
    page.browser.eval("history.back()");
    page.browser
        .wait_for(&format!("{FINISHED} && Number({value}) === {before}"));
    let other = Browser::start();
    other.open_address(link.as_str().expect("it is text"), DESK);
    other.wait_for(FINISHED);
    assert_eq!(other.eval(&format!("return Number({value})")), after);
    page.assert_silent();
}

/// Figures name their setting from the moment at which a slider leaves it. A curve has the same
/// trials in all points: the TTL cannot change the time of writes, so their curve is flat, although
/// the first setting has run more trials.
#[test]
#[ignore = "needs Chromium"]
fn figures_belong_to_their_setting() {
    let page = Playground::open("quickstart");
    let notes = page.browser.eval(
        "const slider = document.querySelector('[data-path$=ttl]');
         slider.value -= 1;
         slider.dispatchEvent(new Event('input'));
         return [...document.querySelectorAll('.tile .interval')].map((it) => it.textContent)",
    );
    let notes = notes.as_array().expect("it is a list");
    let is_named = |note: &Value| {
        note.as_str()
            .is_some_and(|it| it.starts_with("for ") && it.ends_with("10s"))
    };
    assert!(!notes.is_empty() && notes.iter().all(is_named), "{notes:?}");
    page.browser.wait_for(FINISHED);
    assert_eq!(
        page.eval("document.querySelector('#figures.outdated')"),
        Value::Null
    );
    page.browser.click("[data-path$=ttl] + .sweep");
    page.browser.wait_for(&format!("{FIRST_CURVE}.length > 2"));
    page.pick_curve("Write p99");
    page.browser
        .wait_for("document.querySelector('.plot').textContent.startsWith('The same at all')");
    assert_eq!(page.eval(&format!("new Set({FIRST_CURVE}).size")), 1);
    page.assert_silent();
}

/// The dots of a curve are the settings tried so far, and a click returns to one.
#[test]
#[ignore = "needs Chromium"]
fn a_dot_of_a_curve_leads_to_its_setting() {
    let page = Playground::open("quickstart");
    let before = page.figure("Stale reads");
    page.slide(QUICKSTART_TTL, 2);
    page.browser.wait_for(&format!(
        "{FINISHED} && {FIRST_CURVE}[0] === '{before}' && document.querySelector('.curve .chart')"
    ));
    assert!(page.figure("Stale reads") > before);

    page.browser.click(".curve .chart > rect");
    let value = "document.querySelector('[data-figure=\"Stale reads\"]').dataset.value";
    page.browser
        .wait_for(&format!("Number({value}) === {before}"));
    page.assert_silent();
}

/// Curves and the report in its frame obey the switch of the page, although the system stays light.
#[test]
#[ignore = "needs Chromium"]
fn charts_follow_the_switch_of_themes() {
    let page = Playground::open("quickstart");
    page.slide(QUICKSTART_TTL, 2);
    page.browser.click("#report-tab");

    let report = "document.querySelector('#report iframe')?.contentDocument";
    let wait_for_ink = |colour: &str| {
        for document in ["document", report] {
            let text = format!("{document}?.querySelector('.chart text[fill=\"#1F2328\"]')");
            page.browser.wait_for(&format!(
                "{text} && getComputedStyle({text}).fill === '{colour}'"
            ));
        }
    };
    wait_for_ink("rgb(31, 35, 40)");
    page.browser.click("#theme");
    wait_for_ink("rgb(232, 234, 237)");
    page.assert_silent();
}

/// An error appears below the editor, with its line, and disappears with its cause.
#[test]
#[ignore = "needs Chromium"]
fn errors_appear_while_typing() {
    let page = Playground::open("quickstart");
    let edit = |from: &str, to: &str| {
        page.browser.eval(&format!(
            "const editor = document.getElementById('editor');
             editor.value = editor.value.replace({from:?}, {to:?});
             editor.dispatchEvent(new Event('input'));"
        ));
    };
    edit("horizon", "horizn");
    page.browser
        .wait_for("document.querySelector('#errors button')?.textContent === 'Line 11'");
    assert_eq!(
        page.eval("document.querySelector('.marks mark').textContent"),
        "horizn"
    );
    edit("horizn", "horizon");
    page.browser.wait_for(&format!(
        "!document.querySelector('#errors li') && {FINISHED}"
    ));
    page.assert_silent();
}

/// The page contains the files that its scenario names.
#[test]
#[ignore = "needs Chromium"]
fn scenarios_can_name_files() {
    let browser = Browser::start();
    let folder = Folder::empty()
        .file("base.toml", SMALL)
        .file("mine.toml", "extends = \"base.toml\"\ntrials = 3\n");
    let served = Served::start(folder.edgelag("play mine.toml --address 127.0.0.1:0"));
    browser.open_address(&served.address, DESK);
    browser.wait_for(FINISHED);
    assert_eq!(browser.console(), Vec::<String>::new());
}
