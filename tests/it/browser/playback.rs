//! The playback in the browser: it shows the recorded messages and reads, and can go back.

use edgelag_classroom::{PLAYBACK_STYLE, playback_script};
use edgelag_experiment::recording::{RecordingSelector, record};
use indoc::formatdoc;
use serde_json::{Value, json};

use super::DESK;
use super::driver::{Browser, Screen};
use crate::edgelag::Folder;
use crate::lab::load;

/// The recording of the quickstart in a page that keeps the world and its selected read as
/// variables.
fn open(screen: Screen) -> (Folder, Browser) {
    let browser = Browser::start();
    let scenario = load(include_str!("../../../scenarios/quickstart.toml"));
    let recording =
        record(&scenario.cases[0], 0, &RecordingSelector::default()).expect("it has writes");
    let recording = serde_json::to_string(&recording).expect("it is valid JSON");

    let script = playback_script();
    let page = formatdoc! {"
        <!DOCTYPE html>
        <meta charset=utf-8>
        <meta name=viewport content='width=device-width'>
        <style>{PLAYBACK_STYLE}</style>
        <main></main>
        <script>
          {script}
          window.recording = {recording};
          window.selected = [];
          const onSelect = (read) => selected.push(read);
          window.world = createWorld(document.querySelector('main'), recording, {{ onSelect }});
        </script>
    "};

    let folder = Folder::empty().file("world.html", page);
    browser.open(&folder.at("world.html"), screen);
    browser.wait_for("window.world !== undefined");
    (folder, browser)
}

/// In the middle of each message's way, exactly the messages are drawn that the recording has under
/// way then.
#[test]
#[ignore = "needs Chromium"]
fn the_map_draws_the_recorded_messages() {
    let (_folder, browser) = open(DESK);
    let differences = browser.eval(
        "const { messages } = recording;
         const wrong = [];
         let drawn = 0;
         for (const message of messages) {
             const now = (message.sent_ns + message.arrives_ns) / 2;
             if (now < recording.from_ns || now > recording.until_ns) continue;
             world.seek(now / 1e9);
             const t = Math.round(world.time * 1e9);
             const expected = messages.filter((one) => one.sent_ns <= t && t < one.arrives_ns).length;
             const found = document.querySelectorAll('.flight').length;
             drawn += 1;
             if (found !== expected) wrong.push([now, found, expected]);
         }
         return { drawn, wrong }",
    );

    assert_eq!(differences["wrong"], json!([]));
    assert!(differences["drawn"].as_u64() > Some(5), "{differences}");
    assert_eq!(browser.console(), Vec::<String>::new());
}

/// Each stale read has a mark and a step of its own. The steps back show the same pictures again.
/// The selected read can be explained.
#[test]
#[ignore = "needs Chromium"]
fn playback_steps_to_stale_reads_and_back() {
    let (_folder, browser) = open(DESK);
    let stale = browser.eval(
        "return recording.operations.filter((one) => one.behind > 0 && one.ended_ns !== \
         null).length",
    );
    assert_eq!(
        browser.eval("return document.querySelectorAll('.stale-read').length"),
        stale
    );

    browser.click(".next-stale");
    let caption = browser.eval("return document.querySelector('.caption').textContent");
    assert!(
        caption
            .as_str()
            .is_some_and(|text| text.contains("although a newer one committed")),
        "{caption}"
    );

    let pictures = browser.eval(
        "const parts = () => [...document.querySelectorAll('.store, .flight, .note')];
         const picture = () => parts().map((part) => part.outerHTML).sort().join();
         const forward = [];
         for (let step = 0; step < 12; step += 1) { forward.push(picture()); world.step(1); }
         const back = [];
         for (let step = 0; step < 12; step += 1) { world.step(-1); back.unshift(picture()); }
         return forward.map((one, at) => one === back[at])",
    );

    assert_eq!(pictures, Value::from(vec![true; 12]));
    browser.eval("world.stepToStale(1)");
    browser.click(".caption .why");
    let selected = browser.eval("return selected");
    assert_eq!(selected[0]["namespace"], "preferences");

    let begun = &selected[0]["begun_ns"];
    let is_stale = format!(
        "return recording.operations.some((one) => one.begun_ns === {begun} && one.behind > 0)"
    );
    assert_eq!(browser.eval(&is_stale), json!(true));
    assert_eq!(browser.console(), Vec::<String>::new());
}

/// The last instant shows what the stores held just before. The write that the featured read misses
/// comes within two seconds, also after a change of size.
#[test]
#[ignore = "needs Chromium"]
fn playback_starts_before_the_write_and_ends_with_full_stores() {
    let (_folder, browser) = open(DESK);
    browser.eval("world.map.draw()");
    assert_eq!(
        browser.eval("return world.playback().atEnd()"),
        true,
        "Play starts at the beginning"
    );

    let lead =
        "const write = world.replay.operations.find((it) => it.committed === world.replay.featured.missed);
                return world.tempo.played(write.begun)";
    assert!(browser.eval(lead).as_f64().is_some_and(|lead| lead < 2.001));

    let stores = |before: f64| {
        browser.eval(&format!(
            "world.seek(world.replay.until - {before});
             return [...document.querySelectorAll('.map .store')].map((it) => it.classList + it.textContent)"
        ))
    };
    assert_eq!(stores(0.0), stores(1e-6));
}

/// An explanation never stays below another stale read.
#[test]
#[ignore = "needs Chromium"]
fn the_selection_follows_the_shown_read() {
    let (_folder, browser) = open(DESK);
    let selected = browser.eval(
        "const { stale } = world.replay;
         world.select(stale[0]);
         world.stepToStale(1);
         world.seek(stale[2].ended);
         return [selected.map((it) => it && it.begun_ns), [stale[0].begun_ns, stale[1].begun_ns, null]]",
    );
    assert_eq!(selected[0], selected[1]);
}

/// On a phone nothing is cut off, and messages travel when it plays.
#[test]
#[ignore = "needs Chromium"]
fn the_world_plays_on_a_phone() {
    let (_folder, browser) = open(Screen {
        width: 390,
        height: 844,
        is_dark: true,
    });
    browser.click(".play");
    browser.wait_for("document.querySelector('.flight') !== null");
    let fits =
        "return document.documentElement.scrollWidth <= document.documentElement.clientWidth";
    assert_eq!(browser.eval(fits), json!(true));
    assert_eq!(browser.console(), Vec::<String>::new());
}
