//! `edgelag learn`: the way through a lesson, the answers of a class, the key and the slides.

use edgelag_scenario::lessons;

use super::words;
use crate::edgelag::Folder;

/// A student predicts 33 %, tries a TTL that is too long, asks for a hint, and solves the task.
#[test]
fn a_student_walks_through_a_lesson() {
    let folder = Folder::empty();
    let input = "many\n33 %\n\nnamespace.ratings.cache.edge.ttl=30s\nhint\nnamespace.ratings.cache.edge.tl=5s\n\
                 5s\n";
    let ran = folder
        .edgelag("learn 5")
        .stdin(input.as_bytes())
        .run()
        .exits(0);
    let words = words(&ran.stdout());
    for expected in [
        "Please type a number with its unit",
        // The longer bar has 30 characters.
        &format!(
            "You predicted: {} 33 % The answer: {} 66 %",
            "█".repeat(15),
            "█".repeat(30)
        ),
        "20 of 60 seconds",
        "819.686 s: A vote changes it.",
        "edgelag why learn/05-what-a-ttl-costs/lesson.toml -o learn/05-what-a-ttl-costs/why",
        "Type `ttl=` and the new value.",
        "fail stale_rate",
        "The TTL must be much shorter",
        "unknown key `tl`",
        "All gates pass",
        "Guarantee at stake: linearizability",
    ] {
        assert!(words.contains(expected), "`{expected}` is not in: {words}");
    }
    folder
        .edgelag("why learn/05-what-a-ttl-costs/lesson.toml -o learn/05-what-a-ttl-costs/why")
        .run()
        .exits(0);
    let list = folder
        .edgelag("learn")
        .run()
        .exits(0)
        .says_nothing()
        .stdout();
    let line = list
        .lines()
        .find(|line| line.contains("What a TTL costs"))
        .expect("it is listed");
    assert_eq!(
        line.split_whitespace().rev().take(2).collect::<Vec<_>>(),
        ["✓", "✗"]
    );
    assert_eq!(
        folder.names("learn"),
        ["05-what-a-ttl-costs", "answers.toml"]
    );
}

/// Settings that the task names can be typed in short, several on one line.
#[test]
fn settings_can_be_typed_in_short() {
    let folder = Folder::empty();
    let ran = folder
        .edgelag("learn 2")
        .stdin(b"75\n\n2\nr=3\nr=2 and w=2\n")
        .run()
        .exits(0);
    let words = words(&ran.stdout());
    let quorum = "namespace.profiles.replication.quorum";
    for expected in [
        "█ 76 % That is close enough.",
        "Type `r=` or `w=` and the new value. Earlier changes stay.",
        // Two settings are possible.
        "error: expected `key.path=value`",
        &format!("With {quorum}.r=3: pass fresh_at_commit"),
        &format!("With {quorum}.r=2 and {quorum}.w=2: pass"),
        "All gates pass",
    ] {
        assert!(words.contains(expected), "`{expected}` is not in: {words}");
    }
    let answers = folder.text("learn/answers.toml");
    assert!(answers.contains(&format!("\"{quorum}.r=2\"")), "{answers}");
}

/// A value at the limit is inconclusive, and the learner reads what to do about it.
#[test]
fn an_inconclusive_gate_is_explained() {
    let folder = Folder::empty();
    let ran = folder
        .edgelag("learn 6")
        .stdin(b"8\n\n8s\n6s\n")
        .run()
        .exits(0);
    let words = words(&ran.stdout());
    for expected in [
        "With your answer, 8 s:",
        "█ 8 s That is right.",
        "Inconclusive: the value is too close",
        "All gates pass",
    ] {
        assert!(words.contains(expected), "`{expected}` is not in: {words}");
    }
}

/// The end of the input ends the lesson; what was answered is kept.
#[test]
fn a_lesson_can_be_stopped() {
    let folder = Folder::empty();
    folder
        .edgelag("learn 4")
        .stdin(b"2\n")
        .run()
        .exits(0)
        .says("to start this lesson again: edgelag learn 4");
    assert!(
        folder
            .text("learn/answers.toml")
            .contains("prediction = \"2\"")
    );
    folder
        .edgelag("learn 13")
        .run()
        .exits(2)
        .says("there is no lesson 13");
}

/// Two students; both fell into the same trap.
#[test]
fn a_class_is_compared() {
    let answers = "[lesson.05-what-a-ttl-costs]\nprediction = \"5 %\"\nsolved = true\n";
    let folder = Folder::empty()
        .file("anna.toml", answers)
        .file("ben.toml", answers);
    let text = folder
        .edgelag("learn --class .")
        .run()
        .exits(0)
        .says_nothing()
        .stdout();
    assert!(text.contains("anna") && text.contains("✗✓"), "{text}");
    let text = words(&text);
    assert!(
        text.contains("0 of 2 predictions right; most common mistake: 5 % (2 times)"),
        "{text}"
    );
    assert!(text.contains("Now and then"), "{text}");
    let folder = folder.file("damaged.toml", "[lesson");
    assert_eq!(
        words(
            &folder
                .edgelag("learn --class .")
                .run()
                .exits(0)
                .says("damaged.toml")
                .stdout()
        ),
        text
    );
    Folder::empty()
        .edgelag("learn --class .")
        .run()
        .exits(2)
        .says("contains no answers");
}

#[test]
fn the_key_and_the_slides_have_every_answer() {
    let folder = Folder::empty();
    let key = folder
        .edgelag("learn --key")
        .run()
        .exits(0)
        .says_nothing()
        .stdout();
    assert_eq!(key.matches("Solution of the task").count(), lessons().len());
    folder.edgelag("learn 9 --slides slides").run().exits(0);
    assert_eq!(folder.names("slides"), ["09-vanishing-likes.html"]);
    let page = folder.text("slides/09-vanishing-likes.html");
    assert!(
        page.contains("62.5 %") && page.contains("1 / (1 + LD)"),
        "{page}"
    );
    assert!(!page.contains("://"), "it loads nothing");
}

/// The slides have the chart that the lesson names, and the diagram of the read that its moments
/// describe.
#[test]
#[ignore = "slow: 5 s"]
fn slides_have_the_pictures_of_their_lesson() {
    let folder = Folder::empty();
    folder.edgelag("learn --slides slides").run().exits(0);
    for (lesson, number) in lessons().iter().zip(1..) {
        let page = folder.text(&format!("slides/{}.html", lesson.name));
        let has_stale_read = ![4, 9, 12].contains(&number);
        let pictures = usize::from(lesson.chart.is_some()) + usize::from(has_stale_read);
        assert_eq!(
            page.matches("<svg width").count(),
            pictures,
            "{}",
            lesson.name
        );
    }
    assert!(
        folder
            .text("slides/07-do-tiers-add.html")
            .contains("Marseille at 815.735 s")
    );
}

/// Code in a text stays on one line, so that it can be copied.
#[test]
fn settings_are_not_broken() {
    let ran = Folder::empty()
        .edgelag("learn 8")
        .stdin(b"80\n\n")
        .run()
        .exits(0);
    assert!(
        ran.stdout()
            .contains("`namespace.notes.cache.edge.purge={ by = \"key\" }`"),
        "{}",
        ran.stdout()
    );
}
