//! The scenes with the cut: pictures, counts and words against the engine, and the cables.

use super::engine::{self, CUT_MS, Policy, Read, Trial};
use super::{DESK, Motion, PHONE, Page, Screen};

/// The pictures that all cities have given during the cut.
#[derive(Debug, Default)]
struct Counts {
    new: usize,
    old: usize,
    refused: usize,
}

impl Counts {
    fn of(trial: &Trial) -> Counts {
        let mut counts = Counts::default();
        for read in trial.values().flatten().filter(|read| is_during_cut(read)) {
            match read.picture.as_str() {
                "dog" => counts.new += 1,
                "cat" => counts.old += 1,
                _ => counts.refused += 1,
            }
        }
        counts
    }
}

fn is_during_cut(read: &Read) -> bool {
    (0..CUT_MS).contains(&read.ms)
}

/// Expected: the history of the engine, for each cable and both policies. That refusing gives no
/// old answer, and answering no refusal, is what the page claims.
#[test]
#[ignore = "needs Chromium"]
fn pictures_and_counts_of_each_cut_are_those_of_the_engine() {
    let page = Page::open("", PHONE);
    let trial = engine::trial();

    for city in trial.keys() {
        page.load("#cable");
        page.activate(&format!("cut-{city}"));
        page.activate("next");
        page.says("cannot reach Paris");
        assert_eq!(page.picture_in(city), "wait");
        assert_eq!(page.count(".city[data-picture=dog]"), trial.len());

        let answering = choose(&page, &trial, city, Policy::Answer);
        assert!(answering.old > 0 && answering.refused == 0, "{answering:?}");
        page.says("Now try the other.");

        let refusing = choose(&page, &trial, city, Policy::Refuse);
        assert!(refusing.old == 0 && refusing.refused > 0, "{refusing:?}");
        assert_eq!(page.count("#map [href='#glyph-cat']"), 0);
        page.says("Serve every request, or never give an old answer: no system can promise both.");

        page.activate("next");
        assert_eq!(page.picture_in(city), "none");
        page.activate("again");
        page.says("everyone sees the dog");
        assert_eq!(page.count(".city:not([data-picture=dog])"), 0);
        assert_eq!(
            page.text("#names"),
            format!(
                "Answer: {} old, none refused. Eventually consistent Refuse: none old, {} refused. \
                 Strongly consistent",
                answering.old, refusing.refused
            )
        );
    }
    page.assert_quiet();
}

/// Chooses a policy on the page and in the engine, and holds the screen against the engine.
fn choose(page: &Page, trial: &Trial, cut_city: &str, policy: Policy) -> Counts {
    let expected = engine::trial_with_cut(trial, cut_city, policy);
    assert!(expected.keys().eq(trial.keys()));
    page.activate(policy.id());

    for (city, reads) in &expected {
        let context = format!("{city} while {cut_city} is cut off, with {policy:?}");
        let computed = page.reads(&format!("answersWithCut({city:?}, player.outage)"));
        assert_eq!(&computed, reads, "{context}");

        let shown = page.picture_in(city);
        for read in reads.iter().filter(|read| is_during_cut(read)) {
            assert_eq!(shown, read.picture, "{context}");
        }
    }

    let counts = Counts::of(&expected);
    let Counts { new, old, refused } = counts;
    assert_eq!(
        page.text("#counts"),
        format!("Reads in all cities, in 10 seconds {new} new {old} old {refused} refused")
    );
    assert_eq!(page.count(".angry"), old + refused);
    counts
}

/// The end of an animation is not enough: the cat of the other policy must go at once.
#[test]
#[ignore = "needs Chromium"]
fn refusing_shows_no_cat_from_its_first_moment() {
    let page = Page::open_with(Motion::Endless, "#cable", DESK);
    for id in ["cut-NRT", "next", "skip", "answer", "skip"] {
        page.activate(id);
    }
    assert_eq!(page.picture_in("NRT"), "cat");

    page.activate("refuse");
    page.shows("#skip", "Skip");
    assert_eq!(page.count("#map [href='#glyph-cat']"), 0);
    assert_eq!(page.count(".angry.answer"), 0);
    page.shows("#counts", " 0 old");
}

/// For each cable as it is drawn: the cities that it touches, from its start to its end.
const CITIES_ON_CABLES: &str = "
    const stage = byId('stage').getBoundingClientRect();
    const ringWidth = 5;

    function cityAt({ x, y }) {
      return [...document.querySelectorAll('.city')].find((city) => {
        const box = city.getBoundingClientRect();
        const middleX = box.x + box.width / 2 - stage.x;
        const middleY = box.y + box.height / 2 - stage.y;
        return Math.hypot(x - middleX, y - middleY) <= box.width / 2 + ringWidth;
      });
    }

    return [...document.querySelectorAll('#cables path')].map((cable) => {
      const touched = new Set();
      for (let length = 0; length < cable.getTotalLength(); length += 2) {
        const city = cityAt(cable.getPointAtLength(length));
        if (city) touched.add(city.id);
      }
      return [...touched];
    });";

/// Expected: `cities.toml`, in which each cache asks Paris and nobody else. A cable that only
/// passes behind a city would look like a way through it.
#[test]
#[ignore = "needs Chromium"]
fn each_cable_joins_paris_and_one_city() {
    let phone_on_its_side = Screen {
        width: PHONE.height,
        height: PHONE.width,
        ..PHONE
    };
    let tablet = Screen {
        width: 768,
        height: 1024,
        ..DESK
    };
    let trial = engine::trial();
    let expected: Vec<_> = trial.keys().map(|city| ["CDG", city]).collect();

    let mut page = Page::open("", DESK);
    for screen in [DESK, PHONE, phone_on_its_side, tablet] {
        page.screen = screen;
        page.load("#cable");
        page.says("Swipe across a cable");

        let mut cables: Vec<Vec<String>> = page.result(CITIES_ON_CABLES);
        cables.sort();
        assert_eq!(cables, expected, "{screen:?}");
    }
}

/// Expected: `cities.toml`, which has no purges. So the first thing to move after a change is a
/// question, and it starts in a city.
#[test]
#[ignore = "needs Chromium"]
fn a_picture_travels_only_after_a_question() {
    let page = Page::open_with(Motion::Endless, "#mend", DESK);
    page.says("Paris sends nothing by itself.");
    assert_eq!(page.count(".flying"), 0);

    page.activate("again");
    assert_eq!(page.count(".flying"), 1);
    assert_eq!(page.count(".flying [href='#glyph-question']"), 1);
    let start: String = page.value("document.querySelector('.flying').style.left");
    assert_eq!(start, page.value::<String>("byId('NRT').style.left"));
}
