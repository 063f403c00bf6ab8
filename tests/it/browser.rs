//! The report page in a real browser. Without Chromium the tests print a note and pass.

mod catch;
pub(crate) mod driver;
mod lessons;
mod numbers;
mod playground;
mod presentation;
mod world;

use serde_json::Value;

use crate::edgelag::Folder;
use driver::{Browser, Screen};

const DESK: Screen = Screen {
    width: 1440,
    height: 900,
    is_dark: false,
};

/// A scenario with data for every part of the page: three edges, two cache tiers, an outage and
/// sampled writes.
const WORLD: &str = r#"title = "Three cities"
seed = 3
trials = 3
warmup = "10s"
horizon = "2min"
[locations]
edges = ["FRA", "SIN", "GRU"]
[network.rtt.geo]
profile = "backbone"
[namespace.kv]
keys = { count = 20, popularity.zipf = 0.8 }
replicas = ["FRA", "IAD"]
replication.quorum = { r = 1, w = 2 }
timeout = "1s"
outages = [{ replicas = ["IAD"], at = "40s", for = "10s" }]
cache.edge = { ttl = "4s" }
cache.upper = { at = ["IAD", "SIN"], ttl = "4s" }
price = { list = "workers-kv-paid", origin_requests = { each_million = 0.20 } }
[namespace.kv.visibility]
delays = ["0s", "1s", "4s"]
[client.users]
at = "edges"
namespace = "kv"
arrivals.poisson = "40/s"
mix = { read = 0.9, write = 0.1 }
"#;

/// A results folder with its page, opened in a browser.
struct Opened {
    folder: Folder,
    browser: Browser,
}

impl Opened {
    fn new(scenario: &str) -> Opened {
        let browser = Browser::start();
        let folder = Folder::empty().file("world.toml", scenario);
        folder.edgelag("run world.toml -o out -q").run().exits(0);
        let opened = Opened { folder, browser };
        opened.open(DESK);
        opened
    }

    fn open(&self, screen: Screen) {
        self.browser
            .open(&self.folder.at("out/report.html"), screen);
    }

    fn text(&self, expression: &str) -> String {
        let value = self.browser.eval(&format!("return {expression}"));
        value
            .as_str()
            .unwrap_or_else(|| panic!("{expression}: {value}"))
            .to_owned()
    }

    fn texts(&self, selector: &str) -> Vec<String> {
        let all = self.browser.eval(&format!(
            "return [...document.querySelectorAll({selector:?})].map(e => e.textContent)"
        ));
        let all = all
            .as_array()
            .unwrap_or_else(|| panic!("{selector}: {all}"))
            .iter();
        all.map(|text| text.as_str().expect("it is text").to_owned())
            .collect()
    }

    /// The console is empty, and the page requested nothing but itself, its own data URLs and the
    /// browser's initial tab.
    fn assert_silent(&self) {
        assert_eq!(self.browser.console(), Vec::<String>::new());
        let asked = self.browser.requests();
        let elsewhere = asked.iter().filter(|url| {
            !["file:", "data:", "blob:", "chrome:", "chrome-untrusted:"]
                .iter()
                .any(|s| url.starts_with(s))
        });
        assert_eq!(elsewhere.collect::<Vec<_>>(), Vec::<&String>::new());
    }

    /// The page fits the width of the screen.
    fn assert_fits(&self) {
        let widths =
            "return [document.documentElement.scrollWidth, document.documentElement.clientWidth]";
        let widths = self.browser.eval(widths);
        assert!(widths[0].as_u64() <= widths[1].as_u64(), "{widths}");
    }
}

/// Screens from a phone to a wide desktop, light and dark, also with text at twice the size (half
/// as many CSS pixels). No element exceeds the width. Screenshots are saved to the folder in
/// `EDGELAG_PICTURES`.
#[test]
#[ignore = "needs Chromium"]
#[allow(
    clippy::disallowed_methods,
    reason = "who wants the pictures names their folder"
)]
fn the_page_fits_all_screens() {
    let page = Opened::new(WORLD);
    for (width, is_dark) in [
        (1440, false),
        (1440, true),
        (720, false),
        (390, false),
        (390, true),
        (320, false),
    ] {
        page.open(Screen {
            width,
            height: 900,
            is_dark,
        });
        page.browser
            .eval("document.querySelectorAll('details').forEach((part) => { part.open = true; })");
        page.assert_fits();
        if let Some(folder) = std::env::var_os("EDGELAG_PICTURES") {
            let name = format!("{width}-{}.png", if is_dark { "dark" } else { "light" });
            std::fs::write(
                std::path::Path::new(&folder).join(name),
                page.browser.picture(),
            )
            .expect("it can be written");
        }
    }
    page.assert_silent();
}

/// A click on the name of the second system fades the blue lines of the first, not the orange ones.
/// The pointer shows the text that the SVG has for a point. Each step of the zoom doubles the
/// width.
#[test]
#[ignore = "needs Chromium"]
fn charts_have_pointer_selection_and_zoom() {
    let variants = "[variant.short]\n[variant.long]\nnamespace.kv.cache.edge.ttl = '20s'\n";
    let page = Opened::new(&format!("{WORLD}{variants}"));
    let chart = "[data-file='staleness_cdf.svg']";
    let first = |selector: &str| format!("document.querySelector(\"{chart} {selector}\")");
    page.browser
        .eval(&format!("{}.closest('details').open = true", first("svg")));
    let faded = || {
        let count = |colour| {
            page.texts(&format!("{chart} polyline.faded[stroke='{colour}']"))
                .len()
        };
        ["#0072B2", "#D55E00"].map(|colour| count(colour) > 0)
    };
    for expected in [[true, false], [false, false]] {
        page.browser
            .click(&format!("{chart} polyline[stroke='#D55E00'] + text"));
        assert_eq!(faded(), expected);
    }
    page.browser.eval(&format!(
        "const {{ x, y }} = {}.getBoundingClientRect();
         {}.dispatchEvent(new MouseEvent('mousemove', {{ clientX: x + 7, clientY: y + 7 }}))",
        first(".hint:last-child"),
        first("svg")
    ));
    assert_eq!(
        page.texts("#pointed:not([hidden])"),
        page.texts(&format!("{chart} .pointed title"))
    );
    assert_eq!(page.texts(".pointed").len(), 1);
    let width = || {
        page.browser
            .eval(&format!("return {}.clientWidth", first("svg")))
            .as_u64()
            .unwrap()
    };
    let before = width();
    page.browser
        .click(&format!("{chart} + .tools button:enabled"));
    assert_eq!(width(), 2 * before);
    page.assert_fits();
    page.assert_silent();
}

/// Malicious names and right-to-left names.
const HOSTILE: [&str; 5] = [
    "<script>alert(1)</script>",
    "=HYPERLINK(\"http://example.org\",\"x\")",
    "שלום עולם",
    "🦊 & <b>",
    "<img src=x onerror=alert(1)>",
];

/// Names appear as text and are never executed.
#[test]
#[ignore = "needs Chromium"]
fn hostile_names_do_no_harm() {
    let [script, formula, hebrew, fox, image] =
        HOSTILE.map(|name| serde_json::to_string(name).expect("text is JSON"));
    let scenario = format!(
        "title = {script}\nseed = 1\ntrials = 2\nwarmup = \"5s\"\nhorizon = \"40s\"\n\
         [locations]\nedges = [{script}, {formula}, {hebrew}]\n[locations.own.{script}]\n\
         [locations.own.{formula}]\n[locations.own.{hebrew}]\n[network]\n\
         rtt.constant = \"80ms\"\n[namespace.{fox}]\nkeys.count = 5\n\
         replicas = [{script}, {hebrew}]\nreplication.quorum = {{ r = 1, w = 2 }}\n\
         cache.edge = {{ ttl = \"2s\" }}\n[client.{formula}]\nat = \"edges\"\nnamespace = {fox}\n\
         arrivals.poisson = \"20/s\"\nmix = {{ read = 0.9, write = 0.1 }}\n[variant.{image}]\n\
         [variant.{hebrew}.network]\nrtt.constant = \"90ms\"\n"
    );
    let scenario = format!("# Question: is {} harmless?\n{scenario}", HOSTILE[0]);
    let page = Opened::new(&scenario);
    let scripts = page
        .browser
        .eval("return document.querySelectorAll('script:not([data-file])').length");
    assert_eq!(scripts.as_u64(), Some(1), "the page's own");
    assert_eq!(
        page.text("document.querySelector('h1').textContent"),
        HOSTILE[0]
    );
    let headings = page.texts("#answer tbody th");
    assert!(
        [HOSTILE[2], HOSTILE[4]]
            .iter()
            .all(|name| headings.iter().any(|it| it == name)),
        "{headings:?}"
    );
    // The space-time diagram is an image within the page: an SVG in `img` runs no script and
    // requests nothing.
    let elsewhere = page.browser.eval(
        "return document.querySelectorAll(
             '[href^=http],[src]:not(img[src^=\"data:image/svg+xml;base64,\"]),iframe,object,embed').length",
    );
    assert_eq!(elsewhere, Value::from(0));
    page.assert_fits();
    page.assert_silent();
}
