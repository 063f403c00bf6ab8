//! The lessons, solved as a student would. `tests/it/lessons/` holds their texts to the simulation;
//! these tests hold the screen to the texts.

use edgelag_playground::{Lesson, Prediction, Reading, lessons};
use serde_json::json;

use super::DESK;
use super::driver::{Browser, Screen};
use super::playground::Served;
use crate::edgelag::Folder;

const PHONE: Screen = Screen {
    width: 390,
    height: 844,
    is_dark: false,
};

/// What the map says first in some lessons. Expected: their `moments`.
const CAPTIONS: [(&str, &str); 6] = [
    (
        "04",
        "Berlin reads version 17, but 17.5 ms earlier it read version 18",
    ),
    (
        "07",
        "Marseille reads version 7, although a newer one committed 114 s before the read",
    ),
    ("09", "had read version 3, so it overwrites version 4"),
    ("10", "the purge from Toronto to Calgary was lost"),
    (
        "11",
        "the message with version 1 from Frankfurt am Main to Singapore was lost",
    ),
    ("13", "the write was lost when a backup became the primary"),
];

/// What the key events must include. Expected: the findings.
const CAUSES: [(&str, &str); 7] = [
    ("04", "replica “copy-3” receives version 18"),
    ("05", "Oslo stores version 17"),
    ("07", "upper cache in Madrid stores version 7"),
    ("09", "reads version 3, and makes version 4"),
    ("09", "reads version 3, and makes version 5"),
    ("13", "Washington down"),
    ("13", "30.000 s Atlanta takes over"),
];

/// The stores on the map that disagree with the clock, with their spoken label, or with the strip.
const CONTRADICTIONS: &str = r"
    const committed = Number(document.querySelector('.newest').textContent.match(/\d+/) ?? 0);

    function agrees(store) {
      if (store.matches('.down')) return document.querySelector('.bar.down') !== null;
      if (store.matches('.empty, .expired')) return true;

      const version = Number(store.textContent);
      const look = ['.outdated', '.current', '.pending'][1 + Math.sign(version - committed)];
      const name = version === 0 ? 'the initial value' : `version ${version}`;
      return store.matches(look) && store.closest('.place').ariaLabel.includes(name);
    }

    const stores = [...document.querySelectorAll('.map .store')];
    return stores.filter((store) => !agrees(store)).map((store) => store.parentNode.outerHTML);";

struct Student {
    browser: Browser,
    _served: Served,
}

impl Student {
    fn begin(lesson: &str, screen: Screen) -> Student {
        let browser = Browser::start();
        let served = Served::start(Folder::empty().edgelag("play --address 127.0.0.1:0"));
        browser.open_address(&format!("{}#{lesson}", served.address), screen);
        browser.wait_for("document.querySelector('#prediction')");
        Student {
            browser,
            _served: served,
        }
    }

    /// The visible text of an element, with plain spaces. Waits until it exists.
    fn reads(&self, selector: &str) -> String {
        let element = format!("document.querySelector({selector:?})");
        self.browser.wait_for(&element);
        let text = self.browser.eval(&format!("return {element}.innerText"));
        plain(text.as_str().expect("it is text"))
    }

    fn sees(&self, selector: &str) -> bool {
        let script = format!("return document.querySelector({selector:?})?.checkVisibility()");
        self.browser.eval(&script) == true
    }

    fn waits_for_run(&self) {
        self.browser
            .wait_for("document.querySelector('#task-results:not([data-state=running])')");
    }

    /// Gives the right answer.
    fn predicts(&self, lesson: &Lesson) {
        match &lesson.prediction {
            Prediction::Number { .. } => {
                self.browser.click("#prediction input");
                self.browser.press(&lesson.figure.value.to_string());
            }
            Prediction::Choice(options) => {
                let right = options.iter().position(|it| it.wrong_because.is_none());
                self.browser
                    .click(&format!("#prediction [value='{}']", right.unwrap()));
            }
        }

        // The end of the first run must neither clear the answer nor give it away.
        self.waits_for_run();
        let text = self.reads("#lesson");
        assert!(text.contains(&plain(&lesson.question)), "{text}");
        assert!(!self.sees("#figure") && !self.sees("#task-goals"), "{text}");

        self.browser.click("#prediction button");
        self.browser
            .wait_for("document.querySelector('#lesson.revealed')");
    }

    fn chooses(&self, control: usize, label: &str) {
        self.browser
            .click(&format!("[name='control-{control}'][value='{label}']"));
    }

    fn checks_the_result(&self, lesson: &Lesson) {
        assert_eq!(self.reads("#figure"), answer(lesson));
        assert!(
            self.reads("#feedback").starts_with("Right"),
            "{}",
            lesson.name
        );
        assert!(!self.sees("#app"), "{}", lesson.name);

        let has_chart = self.sees("[data-part=finding] svg");
        assert_eq!(has_chart, lesson.chart.is_some(), "{}", lesson.name);
    }

    fn checks_the_map(&self, lesson: &Lesson) {
        if lesson.moments.is_none() {
            assert!(!self.sees("[data-part=world]"), "{}", lesson.name);
            return;
        }

        let subtitle = self.reads("#lesson .world .sub");
        assert!(subtitle.ends_with("settings of the story."), "{subtitle}");

        let story = self.reads("#lesson .story");
        for (number, cause) in CAUSES {
            assert!(
                !lesson.name.starts_with(number) || story.contains(cause),
                "{story}"
            );
        }
        assert_eq!(
            self.browser.eval(CONTRADICTIONS),
            json!([]),
            "{}",
            lesson.name
        );

        // The lost order of lesson 13 never leaves the primary, so it is not under way.
        assert!(!(lesson.name.starts_with("13") && self.sees("#lesson .flight.write")));

        let caption = self.reads("#lesson .caption");
        for (number, event) in CAPTIONS {
            let is_told = caption.contains(event);
            assert_eq!(is_told, lesson.name.starts_with(number), "{caption}");
            if is_told && event.ends_with("was lost") {
                assert!(self.reads(".story .lost").ends_with("The message is lost."));
            }
        }
    }

    fn solves_the_task(&self, lesson: &Lesson) {
        assert_eq!(self.reads("#task-status"), "With the settings of the story");
        assert!(self.sees("#task-goals li:not([data-status=meets])"));
        assert!(!self.sees("[data-part=summary]"), "{}", lesson.name);

        // The task of lesson 1 is about another figure than its question.
        if lesson.figure.reading != Reading::Setting && !lesson.name.starts_with("01") {
            assert_eq!(self.reads("#task-goals .value"), lesson.figure.text());
        }

        for (position, control) in lesson.controls.iter().enumerate() {
            self.chooses(position, &control.solution);
        }
        self.waits_for_run();
        assert_eq!(
            self.reads("#task-status"),
            "Task solved ✓",
            "{}",
            lesson.name
        );
        assert!(!self.sees("#task-goals li:not([data-status=meets])"));
        assert!(self.sees("[data-part=summary]"), "{}", lesson.name);

        // The answer to the question stays that of the story.
        let figure = &lesson.figure;
        let headline = figure.yes_or_no.clone().unwrap_or_else(|| figure.text());
        assert_eq!(self.reads("#figure b"), headline);
        assert_eq!(self.reads("#figure"), answer(lesson));
    }

    fn need_not_scroll_sideways(&self) -> bool {
        let script = "return [document.documentElement, document.querySelector('#lesson')]
            .every((element) => element.scrollWidth <= element.clientWidth)";
        self.browser.eval(script) == true
    }
}

fn answer(lesson: &Lesson) -> String {
    let figure = &lesson.figure;
    let yes_or_no = figure.yes_or_no.as_deref().unwrap_or_default();
    plain(&format!("{yes_or_no} {} {}", figure.text(), figure.label))
}

fn plain(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn solve_all(screen: Screen) {
    let student = Student::begin(lessons()[0].name, screen);

    for (position, lesson) in lessons().iter().enumerate() {
        if position > 0 {
            student.browser.click("#next");
        }
        assert_eq!(student.reads("#lesson h1"), lesson.title);
        student.predicts(lesson);
        student.checks_the_result(lesson);
        student.checks_the_map(lesson);
        student.solves_the_task(lesson);
        assert!(student.need_not_scroll_sideways(), "{}", lesson.name);
    }

    assert!(!student.sees("#next"));
    student.browser.click("#browse");
    let marks = "return document.querySelector('#groups').textContent.split('✓').length - 1";
    assert_eq!(student.browser.eval(marks), json!(lessons().len()));
    assert_eq!(student.browser.console(), Vec::<String>::new());
}

#[test]
#[ignore = "needs Chromium"]
fn all_lessons_are_solved_at_a_desk() {
    solve_all(DESK);
}

#[test]
#[ignore = "needs Chromium"]
fn all_lessons_are_solved_on_a_phone() {
    solve_all(PHONE);
}

/// A wrong prediction, the explanation of a read, a wrong attempt after the right one, and the way
/// to the playground and back.
#[test]
#[ignore = "needs Chromium"]
fn a_student_who_errs_is_never_told_that_all_is_well() {
    let student = Student::begin("07-do-tiers-add", DESK);
    let browser = &student.browser;
    browser.click("#prediction input");
    browser.press("60\u{E007}");
    assert_eq!(
        student.reads("[data-grade]"),
        "Too low: you predicted 60 s."
    );
    let feedback = student.reads("#feedback");
    assert!(feedback.contains("the limit of one cache"), "{feedback}");
    assert!(feedback.contains("117 s"), "{feedback}");

    student.reads("#lesson .caption");
    browser.click("#lesson .caption .why");
    student.reads("#why p");
    let why = student.reads("#why");
    assert!(
        why.contains("in Marseille") && !why.contains("MRS"),
        "{why}"
    );

    student.chooses(2, "Washington was read");
    student.waits_for_run();
    assert_eq!(student.reads("#task-status"), "Task solved ✓");
    student.chooses(0, "5 s");
    student.waits_for_run();
    assert_eq!(student.reads("#task-status"), "Not solved yet");

    browser.click("#explore");
    browser.wait_for("document.querySelector('#answer').textContent.includes('117')");
    assert!(!student.sees("#lesson"));
    browser.eval("history.back()");
    assert_eq!(student.reads("#lesson h1"), "Do tiers add?");
    assert_eq!(browser.console(), Vec::<String>::new());
}
