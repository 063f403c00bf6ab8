//! The README, the guide and ARCHITECTURE.md: every link leads somewhere, and the guide lists every
//! page.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use crate::repository::root;

/// All Markdown pages for readers.
fn pages() -> Vec<PathBuf> {
    let mut pages = vec![root().join("README.md"), root().join("ARCHITECTURE.md")];
    let mut folders = vec![root().join("docs/src")];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            match path.is_dir() {
                true => folders.push(path),
                false if path.extension().is_some_and(|extension| extension == "md") => {
                    pages.push(path);
                }
                false => {}
            }
        }
    }

    pages
}

/// The text without fenced code blocks.
fn prose(text: &str) -> String {
    let mut is_code = false;
    let lines = text.lines().filter(|line| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// The targets of `[text](target)` and `![text](target)`, and the sources of pictures in HTML.
fn links(text: &str) -> Vec<String> {
    let mut links = Vec::new();
    for (start, end) in [("](", ')'), (" src=\"", '"'), (" srcset=\"", '"')] {
        for rest in text.split(start).skip(1) {
            let target = rest.split_once(end).map(|(target, _)| target);
            links.extend(
                target
                    .and_then(|target| target.split_whitespace().next())
                    .map(str::to_owned),
            );
        }
    }
    links
}

/// The anchors of a page's headings, as GitHub and mdBook make them.
fn anchors(text: &str) -> BTreeSet<String> {
    let headings = text
        .lines()
        .filter(|line| line.starts_with('#'))
        .map(|line| line.trim_start_matches('#').trim());
    let anchor = |heading: &str| {
        let kept = heading
            .to_lowercase()
            .chars()
            .filter(|c| c.is_alphanumeric() || " -_".contains(*c))
            .collect::<String>();
        kept.replace(' ', "-")
    };
    headings.map(anchor).collect()
}

#[test]
fn every_link_leads_somewhere() {
    let mut broken = Vec::new();
    let mut count = 0;
    for page in pages() {
        let text = fs::read_to_string(&page).unwrap();
        for link in links(&prose(&text))
            .iter()
            .filter(|link| !link.contains("://"))
        {
            count += 1;
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() {
                page.clone()
            } else {
                page.parent().unwrap().join(file)
            };
            let has_anchor =
                || anchors(&prose(&fs::read_to_string(&target).unwrap())).contains(anchor);
            if !target.exists() || !anchor.is_empty() && !has_anchor() {
                broken.push(format!(
                    "{}: {link}",
                    page.strip_prefix(root()).unwrap().display()
                ));
            }
        }
    }

    assert!(count > 100, "only {count} links were found");
    assert!(broken.is_empty(), "\n{}", broken.join("\n"));
}

#[test]
fn the_guide_lists_every_page() {
    let folder = root().join("docs/src");
    let summary = fs::read_to_string(folder.join("SUMMARY.md")).unwrap();
    let listed: BTreeSet<PathBuf> = links(&summary)
        .iter()
        .map(|link| folder.join(link))
        .collect();
    let pages = pages()
        .into_iter()
        .filter(|page| page.starts_with(&folder) && !page.ends_with("SUMMARY.md"));
    let unlisted: Vec<PathBuf> = pages.filter(|page| !listed.contains(page)).collect();
    assert!(unlisted.is_empty(), "{unlisted:?}");
}

/// Files and folders that ARCHITECTURE.md names, relative to the folders that it describes.
#[test]
fn architecture_names_existing_files() {
    let text = fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let prose = prose(&text);
    let named = prose.split('`').skip(1).step_by(2).filter(|name| {
        let is_plain = name
            .chars()
            .all(|c| c.is_ascii_lowercase() || "._/-".contains(c));
        is_plain && name.contains('/') && !name.contains("//")
    });
    let bases = ["", "src", "src/world", "tests/it"].map(|base| root().join(base));

    let mut missing = Vec::new();
    let mut count = 0;
    for name in named {
        count += 1;
        if !bases.iter().any(|base| base.join(name).exists()) {
            missing.push(name);
        }
    }

    assert!(count > 50, "only {count} names were found");
    assert!(missing.is_empty(), "{missing:?}");
}

/// A figure in a sentence would go out of date unnoticed. Those in blocks are generated.
#[test]
fn the_sentences_of_the_readme_have_no_results() {
    let text = fs::read_to_string(root().join("README.md")).unwrap();
    let prose = prose(&text).replace("95 % intervals", "intervals");

    let words: Vec<&str> = prose.split_whitespace().collect();
    for [number, next] in words.array_windows() {
        let unit = next.trim_end_matches(['.', ',', ';', ':', ')']);
        let is_result = number.ends_with(|c: char| c.is_ascii_digit())
            && ["%", "ms", "s", "seconds", "USD"].contains(&unit);
        assert!(!is_result, "{number} {next}");
    }
}
