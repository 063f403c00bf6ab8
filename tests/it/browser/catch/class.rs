//! What a teacher needs: the projector, the drawings of the class, and the way to the lessons.

use std::collections::BTreeSet;

use snapbox::str;

use super::{DESK, Page};
use crate::browser::playground::{FINISHED, Served};
use crate::edgelag::Folder;

const PAGE_DOWN: &str = "\u{E00F}";

/// Expected by hand: the codes are level lines at 0/63, 1/63, …, so the median of the first sixty
/// is 29.5/63.
#[test]
#[ignore = "needs Chromium"]
fn sixty_links_make_one_picture() {
    let page = Page::open("?present#draw", DESK);
    page.browser.press(PAGE_DOWN);
    page.says("your class");
    let link = "`Ann: https://example.org/#change/${digit.repeat(31)}, thanks`";
    let chat = format!("['#change/short', ...['A', ...DIGITS].map((digit) => {link})].join('\\n')");
    page.browser.eval(&format!(
        "byId('links').value = {chat}; byId('links').dispatchEvent(new Event('input'))"
    ));
    page.says("The first 60 of 64 drawings");
    let is_ink = |time: u32, share: &str| {
        // Chromium warns about repeated reads of one canvas.
        let copy = "const chart = new Chart(); current.layOut(); const copy = new \
                    OffscreenCanvas(1, 1).getContext('2d')";
        let corner = format!("-Math.floor(chart.x({time})), -Math.floor(chart.y({share}))");
        let colour = "`rgb(${copy.getImageData(0, 0, 1, 1).data.slice(0, 3).join(', ')})`";
        page.browser.eval(&format!(
            "{copy}; copy.drawImage(byId('plot'), {corner}); return {colour} === chart.ink.ink"
        ))
    };
    assert_eq!(
        [is_ink(100, "29.5 / 63"), is_ink(100, "31.5 / 63")],
        [true, false]
    );
    page.browser.click("#truth");
    page.says("Dotted: the truth.");

    // The drawings survive another scene, and a reload.
    page.browser.press(PAGE_DOWN);
    page.says("A straight line!");
    page.browser.click("#dots [href='#class']");
    page.says("60 of 64 drawings");
    page.load(page.value("location.hash").as_str().unwrap());
    page.says("60 drawings");
    page.assert_quiet();
}

/// Expected: the list of lessons.
#[test]
#[ignore = "needs Chromium"]
fn scenes_lead_to_all_lessons_and_old_links_to_the_playground() {
    let page = Page::open("", DESK);
    let served = Served::start(page.folder.edgelag("play --address 127.0.0.1:0"));
    page.browser.open_still(&served.address, DESK);
    page.says("This is you");
    let of_scene =
        "(go(id), [...document.querySelectorAll('#lessons a')].map((link) => link.hash.slice(1)))";
    let linked = page.value(&format!("ORDER.flatMap((id) => {of_scene})"));
    let linked: BTreeSet<String> = serde_json::from_value(linked).unwrap();
    assert_eq!(
        linked,
        edgelag_playground::lessons()
            .iter()
            .map(|lesson| lesson.name.to_owned())
            .collect()
    );
    page.browser.click("#deeper summary");
    page.browser.click("#lessons a");
    page.browser
        .wait_for(&format!("location.hash.startsWith('#02-') && {FINISHED}"));

    page.browser
        .open_address(&format!("{}#quickstart", served.address), DESK);
    page.browser.wait_for(&format!(
        "location.pathname === '/playground' && {FINISHED}"
    ));
    assert_eq!(page.browser.console(), [""; 0]);
}

#[test]
fn a_file_links_to_the_playground_that_it_is_given() {
    let folder = Folder::empty();
    folder
        .edgelag("play -o catch.html --playground more/</script>.html")
        .run()
        .exits(0);
    assert!(
        folder
            .text("catch.html")
            .contains(r#""playground":"more/\u003c/script>.html""#)
    );
    folder
        .edgelag("play preset:etcd -o other.html")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: the playground as a file needs --engine

"#]]);
}
