//! "Catch the old value" in a browser. No test waits for an animation: motion is reduced, or the
//! test skips it.

mod class;
mod cut;
mod ending;
mod engine;
mod picture;
mod player;
mod scenes;
mod stored;
mod truth;

use serde::de::DeserializeOwned;

use self::engine::Read;
use super::DESK;
use super::driver::{Browser, Screen};
use super::playground::Served;
use crate::edgelag::Folder;

const PHONE: Screen = Screen {
    width: 390,
    height: 844,
    is_dark: true,
};

/// Without motion, a scene is complete after three frames.
const SETTLE: &str = "
    for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);";

/// Frames still come, but no time passes in them.
const STOP_THE_CLOCK: &str = "
    const request = requestAnimationFrame;
    window.requestAnimationFrame = (frame) => request(() => frame(0));";

/// What becomes of animations.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Motion {
    /// The user prefers reduced motion.
    Reduced,
    /// Animations begin, and end only if they are skipped.
    Endless,
}

/// The written page in a browser.
struct Page {
    folder: Folder,
    browser: Browser,
    screen: Screen,
    motion: Motion,
}

impl Page {
    /// `ending` follows the name of the file in the address.
    fn open(ending: &str, screen: Screen) -> Page {
        Page::open_with(Motion::Reduced, ending, screen)
    }

    fn open_with(motion: Motion, ending: &str, screen: Screen) -> Page {
        let page = Page {
            browser: Browser::start(),
            folder: Folder::empty(),
            screen,
            motion,
        };
        page.folder.edgelag("play -o catch.html").run().exits(0);
        page.load(ending);
        page
    }

    fn address(&self) -> String {
        format!("file://{}", self.folder.at("catch.html").display())
    }

    /// Loads the page anew, also if only the part after `#` differs.
    fn load(&self, ending: &str) {
        self.browser.open_address("about:blank", self.screen);

        let address = self.address() + ending;
        match self.motion {
            Motion::Reduced => self.browser.open_still(&address, self.screen),
            Motion::Endless => {
                self.browser.open_address(&address, self.screen);
                self.run(STOP_THE_CLOCK);
            }
        }
    }

    /// Replaces the file by the page of a server, which has an engine and a playground.
    fn serve(&self, ending: &str) -> Served {
        let served = Served::start(self.folder.edgelag("play --address 127.0.0.1:0"));
        let address = format!("{}{ending}", served.address);
        self.browser.open_still(&address, self.screen);
        served
    }

    /// The result of the body of an asynchronous function.
    #[track_caller]
    fn result<T: DeserializeOwned>(&self, body: &str) -> T {
        let script = format!("return (async () => {{ {body} }})()");
        let result = self.browser.eval(&script);
        match T::deserialize(&result) {
            Ok(result) => result,
            Err(error) => panic!("{body}\ngives {result}: {error}"),
        }
    }

    #[track_caller]
    fn value<T: DeserializeOwned>(&self, expression: &str) -> T {
        self.result(&format!("return {expression};"))
    }

    /// Runs statements, and lets the scene settle.
    #[track_caller]
    fn run(&self, statements: &str) {
        self.result::<()>(&format!("{statements}; {SETTLE}"));
    }

    /// Clicks an element, also if another one covers its middle.
    #[track_caller]
    fn activate(&self, id: &str) {
        self.run(&format!(
            "byId({id:?}).dispatchEvent(new MouseEvent('click', {{ bubbles: true }}))"
        ));
    }

    fn set_ttl(&self, seconds: u32) {
        self.run(&format!(
            "byId('ttl').value = TTLS.indexOf({seconds});
             byId('ttl').dispatchEvent(new Event('input'))"
        ));
    }

    /// The visible text of the first element that matches, with single spaces.
    #[track_caller]
    fn text(&self, selector: &str) -> String {
        let text: String = self.result(&format!(
            "{SETTLE}
             const element = document.querySelector({selector:?});
             const isVisible = element.checkVisibility({{ visibilityProperty: true }});
             return isVisible ? element.innerText : '';"
        ));
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// The number of elements that match.
    fn count(&self, selector: &str) -> usize {
        self.value(&format!("document.querySelectorAll({selector:?}).length"))
    }

    /// The picture that a city shows.
    fn picture_in(&self, city: &str) -> String {
        let glyph: String = self.value(&format!(
            "byId({city:?}).querySelector('.face use').getAttribute('href')"
        ));
        glyph.replace("#glyph-", "")
    }

    /// `answers` is an expression for answers of the page's cache rule.
    fn reads(&self, answers: &str) -> Vec<Read> {
        self.value(&format!(
            "{answers}.map(({{ time, picture }}) => ({{ ms: Math.round(time * 1000), picture }}))"
        ))
    }

    #[track_caller]
    fn shows(&self, selector: &str, words: &str) {
        let text = self.text(selector);
        assert!(
            text.contains(words),
            "{text:?} instead of {words:?}: {:?}",
            self.browser.console()
        );
    }

    /// The two lines at the top contain these words.
    #[track_caller]
    fn says(&self, words: &str) {
        self.shows("header", words);
    }

    /// Nothing is on the console, and nothing but the file was requested.
    #[track_caller]
    fn assert_quiet(&self) {
        assert_eq!(self.browser.console(), [""; 0]);

        let own = [&self.address(), "data:", "chrome", "about:"];
        let mut requests = self.browser.requests();
        requests.retain(|address| !own.iter().any(|start| address.starts_with(start)));
        assert_eq!(requests, [""; 0]);
    }
}
