//! What a teacher needs: the projector, the drawings of the class, and the way to the lessons.

use snapbox::str;

use super::{DESK, Page};
use crate::browser::playground::FINISHED;
use crate::edgelag::Folder;

const PAGE_DOWN: &str = "\u{E00F}";

/// A chat with a damaged link, a link that is there twice, and a level line for each digit.
const PASTE_A_CHAT: &str = r"
    const messages = ['#change/short'];
    for (const digit of ['A', ...DIGITS]) {
      messages.push(`Ann: https://example.org/#change/${digit.repeat(31)}, thanks`);
    }
    byId('links').value = messages.join('\n');
    byId('links').dispatchEvent(new Event('input'))";

/// Whether the chart has the colour of the thick line at 100 s and this share.
fn has_ink_at(page: &Page, share: f64) -> bool {
    page.result(&format!(
        "const chart = new Chart();
         current.layOut();

         // Chromium warns about repeated reads of one canvas.
         const pixel = new OffscreenCanvas(1, 1).getContext('2d');
         pixel.drawImage(byId('plot'), -Math.floor(chart.x(100)), -Math.floor(chart.y({share})));
         const [red, green, blue] = pixel.getImageData(0, 0, 1, 1).data;
         return `rgb(${{red}}, ${{green}}, ${{blue}})` === chart.ink.ink;"
    ))
}

/// Expected by hand: the codes are level lines at 0/63, 1/63, …, so the median of the first sixty
/// is 29.5/63.
#[test]
#[ignore = "needs Chromium"]
fn sixty_links_make_one_picture() {
    let page = Page::open("?present#draw", DESK);
    page.browser.press(PAGE_DOWN);
    page.says("your class");

    page.run(PASTE_A_CHAT);
    page.says("The first 60 of 64 drawings");
    assert!(has_ink_at(&page, 29.5 / 63.0));
    assert!(!has_ink_at(&page, 31.5 / 63.0));
    page.browser.click("#truth");
    page.says("Dotted: the truth.");

    // The drawings survive another scene, and a reload.
    page.browser.press(PAGE_DOWN);
    page.says("A steady rise for one minute!");
    page.browser.click("#dots [href='#class']");
    page.says("60 of 64 drawings");
    page.load(&page.value::<String>("location.hash"));
    page.says("60 drawings");
    page.assert_quiet();
}

/// The name and the words of each link of "Go deeper", in all scenes.
const DEEPER_LINKS: &str = "
    const links = [];
    for (const scene of ORDER) {
      go(scene);
      for (const link of document.querySelectorAll('#lessons a')) {
        links.push([link.hash.slice(1), link.textContent]);
      }
    }
    return links;";

/// Expected: the list of lessons.
#[test]
#[ignore = "needs Chromium"]
fn scenes_lead_to_lessons_that_exist() {
    let page = Page::open("", DESK);
    let _served = page.serve("");

    let links: Vec<(String, String)> = page.result(DEEPER_LINKS);
    assert!(!links.is_empty());
    let lessons = edgelag_playground::lessons();
    for (name, words) in links {
        let index = lessons.iter().position(|lesson| lesson.name == name);
        let index = index.unwrap_or_else(|| panic!("no lesson is called {name}"));
        assert_eq!(
            words,
            format!("Lesson {} {}", index + 1, lessons[index].title)
        );
    }
}

#[test]
#[ignore = "needs Chromium"]
fn a_link_to_a_scenario_opens_the_playground() {
    let page = Page::open("", DESK);
    let _served = page.serve("#quickstart");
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

    let page = folder.text("catch.html");
    assert!(page.contains(r#""playground":"more/\u003c/script>.html""#));
}

#[test]
fn the_playground_as_a_file_needs_an_engine() {
    Folder::empty()
        .edgelag("play preset:etcd -o other.html")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: the playground as a file needs --engine

"#]]);
}
