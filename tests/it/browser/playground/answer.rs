//! The answer and the charts are those of `edgelag run`, for the setting that the controls show.

use serde_json::Value;

use super::{FINISHED, Playground};
use crate::browser::DESK;
use crate::edgelag::Folder;
use crate::repository::root;

const QUICKSTART: &str = include_str!("../../../../scenarios/quickstart.toml");

/// The page sets the first sentence as a headline, without its full stop.
fn words(text: &str) -> Vec<&str> {
    let words = text.split_whitespace();
    words.map(|word| word.trim_end_matches('.')).collect()
}

impl Playground {
    /// Has the command run the text of the editor, and compares its answer and its charts with
    /// those of the page.
    fn assert_same_as_command(&self, options: &str, answer: &str, charts: &str) {
        let text = self.eval("document.getElementById('editor').value");
        let folder = Folder::empty().file("mine.toml", text.as_str().expect("it is text"));
        let command = folder.edgelag(&format!("run mine.toml --out out {options}"));
        let printed = command.run().exits(0).stdout();

        let (verdict, _) = printed.split_once("\n\n").expect("a table follows");
        let shown = self.eval(&format!(
            "[...document.querySelectorAll('{answer} > :is(h1, p)')].map((it) => it.innerText).join(' ')"
        ));
        assert_eq!(words(shown.as_str().expect("it is text")), words(verdict));

        let report = Value::from(folder.text("out/report.html"));
        let drawings = |parent: &str| {
            self.eval(&format!(
                "[...{parent}.querySelectorAll('figure')].map((it) => it.innerHTML)"
            ))
        };
        let on_page = drawings(&format!("document.querySelector('{charts}')"));
        let in_report = drawings(&format!(
            "new DOMParser().parseFromString({report}.replace(/<style>.*?<.style>/s, ''), 'text/html')"
        ));
        assert!(on_page[0].is_string(), "{charts} has no chart");
        assert!(on_page == in_report, "the charts differ");
    }
}

#[test]
#[ignore = "needs Chromium"]
fn answer_and_charts_are_those_of_the_command() {
    let page = Playground::open();
    page.assert_same_as_command("", "#answer", "#charts");

    page.slide();
    page.assert_same_as_command("", "#answer", "#charts");

    page.browser.click("#values-tab");
    page.browser
        .wait_for("document.querySelector('#values .chart')");
    let vary = "--vary ttl=1s,2s,5s,10s,20s,30s";
    page.assert_same_as_command(vary, "#values .report", "#values");
    page.assert_silent();
}

#[test]
#[ignore = "needs Chromium"]
fn the_playground_gives_the_published_results() {
    let page = Playground::open();
    page.go_to("quickstart");
    page.browser.download_into(&page.folder.at(""));
    page.browser.click("#csv");
    page.browser
        .until("summary.csv", || page.folder.at("summary.csv").exists());

    let published = root().join("results/published/quickstart/summary.csv");
    assert!(
        page.folder.bytes("summary.csv") == std::fs::read(published).unwrap(),
        "the tables differ"
    );
    page.assert_silent();
}

/// A page with the engine for browsers needs no server, and shows the same answer and charts.
#[test]
#[ignore = "needs Chromium and the engine of tools/wasm/build.sh"]
fn before_release_a_page_with_the_engine_shows_the_same_report() {
    let page = Playground::of_mine(Folder::empty().file("mine.toml", QUICKSTART));
    let after_a_move = || {
        page.slide();
        page.eval("['answer', 'evidence'].map((id) => document.getElementById(id).innerHTML)")
    };
    let native = after_a_move();
    assert!(native[1].as_str().is_some_and(|html| html.contains("<svg")));

    let write = page.folder.edgelag("play mine.toml -o page.html --engine");
    let write = write.arg(root().join("target/wasm/engine.wasm"));
    write.run().exits(0);
    page.browser.open(&page.folder.at("page.html"), DESK);
    page.browser.wait_for(FINISHED);

    assert!(after_a_move() == native, "the reports differ");
    assert_eq!(page.browser.console(), Vec::<String>::new());
}

/// The earlier answer stays beside the new one. Back returns to it, and a link to the new one.
#[test]
#[ignore = "needs Chromium"]
fn each_setting_has_its_answer_and_its_address() {
    let page = Playground::open();
    let first = page.text("#answer h1");
    page.slide();
    let second = page.text("#answer h1");
    assert!(first.contains("up to 10 s") && second.contains("up to 20 s"));
    assert_eq!(
        page.text("#before"),
        format!("Before your change: {first}. Edge cache TTL was 10 s.")
    );

    page.browser.wait_for("location.hash.includes('~')");
    let link = page.eval("location.href");
    page.eval("history.back()");
    page.browser
        .until("the first answer", || page.text("#answer h1") == first);
    assert_eq!(page.text("#controls output"), "10 s");

    page.browser.open_address("about:blank", DESK);
    page.browser
        .open_address(link.as_str().expect("it is text"), DESK);
    page.browser.wait_for(FINISHED);
    assert_eq!(page.text("#answer h1"), second);
    page.assert_silent();
}

/// While a slider is dragged, answers of earlier positions arrive. None may pass for the answer to
/// the position that the slider shows. The longest staleness tells which TTL an answer belongs to.
#[test]
#[ignore = "needs Chromium"]
fn no_answer_passes_for_that_of_another_setting() {
    let page = Playground::open();
    let wrong = page.browser.eval(
        "const slider = document.querySelector('[type=range]');
         const wrong = new Set();
         const look = () => {
           const ttl = parseInt(slider.getAttribute('aria-valuetext'));
           const answer = document.querySelector('#answer h1').textContent;
           const longest = Math.floor(answer.match(/up to ([\\d.]+)/)[1]);
           const isOutdated = document.documentElement.dataset.state === 'outdated';
           if (!isOutdated && longest !== ttl) wrong.add(`${ttl}: ${answer}`);
         };
         const changes = { subtree: true, childList: true, attributes: true };
         new MutationObserver(look).observe(document.documentElement, changes);

         const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
         return (async () => {
           for (const [at, ms] of [[2, 0], [1, 50], [3, 0], [4, 400], [5, 10], [3, 0], [0, 0]]) {
             slider.value = at;
             slider.dispatchEvent(new Event('input'));
             await pause(ms);
           }
           while (document.documentElement.dataset.state !== 'finished') await pause(20);
           return [...wrong];
         })();",
    );
    assert_eq!(wrong, Value::Array(Vec::new()));
    page.assert_silent();
}
