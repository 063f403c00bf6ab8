//! The live page in a real browser. Without Chromium, the test prints a note and passes.

use super::analysis::session_with_a_stale_read;
use super::server::json;
use crate::browser::driver::{Browser, Screen};

const DESK: Screen = Screen {
    width: 1440,
    height: 900,
    is_dark: false,
};
const PHONE: Screen = Screen {
    width: 390,
    height: 844,
    is_dark: true,
};

#[test]
#[ignore = "needs Chromium"]
fn the_page_controls_time_and_explains_reads() {
    let browser = Browser::start();
    let server = session_with_a_stale_read("--no-traffic");
    server.put("NRT", "other", "1");
    let url = format!("{}/edgelag/", server.address);
    let clock = || json(&server.request("GET", "/edgelag/clock").send().unwrap());
    browser.open_address(&url, DESK);
    browser.wait_for("document.querySelectorAll('#log tr').length === 5");

    // Time.
    browser.click("[data-pace='1x']");
    browser.wait_for("document.querySelector(\"[data-pace='1x']\").ariaPressed === 'true'");
    browser.click("[data-pace='manual']");
    browser.wait_for("document.querySelector(\"[data-pace='manual']\").ariaPressed === 'true'");
    let now = || clock()["now"].as_f64().unwrap();
    let before = now();
    browser.click("[data-step='10']");
    // Time has a resolution of 1 ns. The sum is rounded twice.
    browser.until("the step", || (now() - before - 10.0).abs() < 0.5e-9);

    // The newest operation is first. The old value is still in the cache in Tokyo.
    browser.click("#log tr:nth-child(2) td.key button");
    assert_eq!(
        browser.eval("return document.getElementById('key').value"),
        "user123"
    );
    browser.wait_for(
        "document.querySelector('#locations .stale')?.textContent.startsWith('NRT: stale: version 1')",
    );

    browser.click("#log .stale .result button");
    browser.wait_for("document.querySelectorAll('#events li').length > 2");
    let heading = browser.eval("return document.getElementById('heading').textContent");
    assert!(
        heading
            .as_str()
            .unwrap()
            .contains("version 1 instead of version 2"),
        "{heading}"
    );
    browser.wait_for("document.getElementById('diagram').naturalWidth > 0");
    browser.click("#why form button");

    browser.open_address(&url, PHONE);
    browser.wait_for("document.querySelectorAll('#log tr').length === 5");
    let overflow =
        "return document.documentElement.scrollWidth - document.documentElement.clientWidth";
    assert_eq!(browser.eval(overflow), 0);
    assert_eq!(browser.console(), Vec::<String>::new());
}

/// The page asks for new operations every second and after each click. Here, each answer takes
/// 0.3 s, so that several are awaited at once.
#[test]
#[ignore = "needs Chromium"]
fn slow_answers_are_shown_once() {
    let browser = Browser::start();
    let server = session_with_a_stale_read("--no-traffic");
    browser.open_address(&format!("{}/edgelag/", server.address), DESK);
    browser.wait_for("document.querySelectorAll('#log tr').length === 4");
    browser.eval(
        "const send = window.fetch;
         window.awaited = 0;
         window.fetch = async (...request) => {
             awaited += 1;
             const answer = await send(...request);
             await new Promise((done) => setTimeout(done, 300));
             awaited -= 1;
             return answer;
         };",
    );
    for rows in 5..8 {
        server.put("NRT", "other", "1");
        browser
            .eval("document.querySelectorAll('[data-step]').forEach((button) => button.click())");
        browser.wait_for(&format!(
            "awaited === 0 && document.querySelectorAll('#log tr').length >= {rows}"
        ));
        assert_eq!(
            browser.eval("return document.querySelectorAll('#log tr').length"),
            rows
        );
    }
}
