//! A lesson as slides: one HTML file with large type, which works without a network connection.

use maud::{DOCTYPE, Markup, PreEscaped, html};

use super::LessonFigure;
use crate::page::{csp_hash, head, svg_element, with_code};
use edgelag_scenario::{Lesson, Prediction};

const STYLE: &str = include_str!("slides.css");
const SCRIPT: &str = include_str!("slides.js");

/// The page of a lesson. `figures` are its results; `pictures` are its chart and the diagram of its
/// read, in SVG.
pub fn lesson_slides(
    number: usize,
    lesson: &Lesson,
    figures: &[LessonFigure],
    pictures: [Option<&str>; 2],
) -> Vec<u8> {
    let policy = format!(
        "default-src 'none'; script-src {}; style-src {}; img-src data:; base-uri 'none'; form-action 'none'",
        csp_hash(SCRIPT),
        csp_hash(STYLE)
    );
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            (head(&format!("{} · edgelag", lesson.title), &policy, STYLE))
            body {
                main { (slides(number, lesson, figures, pictures)) }
                nav aria-label="Slides" {
                    button #back type="button" aria-label="Previous slide" { "←" }
                    span #position role="status" {}
                    button #next type="button" aria-label="Next slide" { "→" }
                }
                script { (PreEscaped(SCRIPT)) }
            }
        }
    };
    page.into_string().into_bytes()
}

fn slides(
    number: usize,
    lesson: &Lesson,
    figures: &[LessonFigure],
    pictures: [Option<&str>; 2],
) -> Markup {
    let [chart, diagram] = pictures.map(|svg| svg.and_then(svg_element));
    html! {
        section .title {
            p { "Lesson " (number) }
            h1 { (lesson.title) }
            p .fine { (lesson.minutes) " minutes · arrow keys turn the slides, N shows notes for the teacher" }
        }
        section { (paragraphs(&lesson.story)) }
        section .question {
            h2 { "What do you expect?" }
            (paragraphs(&lesson.question))
            @if let Prediction::Choice { options, .. } = &lesson.prediction {
                ol { @for option in options { li { (option) } } }
            }
            aside hidden {
                @for wrong in &lesson.wrong_answers { p { b { (wrong.answer) } ": " (wrong.because) } }
            }
        }
        section .result {
            h2 { "The answer: " (lesson.prediction.describe(lesson.prediction.right())) }
            dl { @for figure in figures { (result(figure)) } }
            aside hidden { (paragraphs(&lesson.teacher)) }
        }
        @for (title, text, picture) in [("Why?", &lesson.finding, chart), ("Inside one simulation", &lesson.why, diagram)] {
            section .pictured[picture.is_some()] {
                div { h2 { (title) } (paragraphs(text)) }
                (picture.unwrap_or_default())
            }
        }
        section {
            h2 { "Your turn" }
            (paragraphs(&lesson.change))
            p .fine { code { "edgelag learn " (number) } }
            aside hidden {
                p { (lesson.hint) }
                @for setting in &lesson.solution { p { code { (setting) } } }
            }
        }
        section {
            (paragraphs(&lesson.summary))
            p .guarantee { "Guarantee at stake: " b { (lesson.guarantee) } }
        }
    }
}

fn result(figure: &LessonFigure) -> Markup {
    html! {
        div {
            dt { (figure.label) }
            dd { (figure.value) }
            @if let Some(theory) = &figure.theory {
                dd .fine { "Formula: " (theory.value) " = " (theory.formula) }
                dd .fine { (theory.symbols) }
            }
        }
    }
}

/// Paragraphs, with code between backticks.
fn paragraphs(text: &str) -> Markup {
    html! {
        @for paragraph in text.trim().split("\n\n") {
            p { (with_code(paragraph)) }
        }
    }
}
