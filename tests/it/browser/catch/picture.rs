//! The picture of the game in the README. `SNAPSHOTS=overwrite` takes it again.

use std::fs;

use super::{Page, Screen};
use crate::repository::root;

const FILE: &str = "docs/src/images/game.png";
const MAX_BYTES: usize = 120_000;

/// So narrow that the words stay readable on a phone. The game's paper sets the picture off from
/// white and from dark pages.
const SCREEN: Screen = Screen {
    width: 680,
    height: 510,
    is_dark: false,
};

/// Asks all cities in the last second in which one of them has the cat, and that one at the end.
const ASK_ALL: &str = "
    let now = 0;
    performance.now = () => now;
    await map.onCity(TOKYO);

    const hasCat = (city, time) => answerAt(city, time, [time]).picture === 'cat';
    const seconds = [...Array(SPAN).keys()];
    const time = seconds.findLast((time) => CACHES.some((city) => hasCat(city, time)));
    const last = CACHES.find((city) => hasCat(city, time));
    now = 1000 * (time - FIRST_QUESTION);
    for (const city of [...CACHES, last]) await map.onCity(city);

    markCities('named', [last, PARIS]);
    document.activeElement.blur();";

/// Pixels depend on the fonts of the machine, so only the scene and the size are compared.
#[test]
#[ignore = "needs Chromium"]
#[expect(clippy::disallowed_methods, reason = "snapshots read this variable")]
fn the_picture_shows_old_and_new_at_once() {
    let page = Page::open("#ask", SCREEN);
    page.says("What does Tokyo see?");
    page.run(ASK_ALL);
    page.says("still sees the cat!");
    assert!(page.count(".city[data-picture=dog]") > 1);
    assert_eq!(page.count(".city[data-picture=cat]"), 1);

    page.run("for (const part of document.querySelectorAll('footer, #more')) part.remove()");
    page.says("seconds later");
    let picture = page.browser.picture();
    assert!(picture.len() < MAX_BYTES, "{} bytes", picture.len());

    if std::env::var("SNAPSHOTS").is_ok_and(|wish| wish == "overwrite") {
        fs::write(root().join(FILE), picture).unwrap();
    }
    assert!(root().join(FILE).exists());
}
