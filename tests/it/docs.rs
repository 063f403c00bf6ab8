//! Catches broken links, outdated paths, and unlisted pages in the README, the guide, and
//! `ARCHITECTURE.md`.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use edgelag_test_support::repository::root;

/// Returns the paths of the guide's pages, `ARCHITECTURE.md`, and the top-level and results
/// READMEs.
fn pages() -> Vec<PathBuf> {
    let mut pages = [
        "README.md",
        "ARCHITECTURE.md",
        ".github/CONTRIBUTING.md",
        "results/README.md",
    ]
    .map(|name| root().join(name))
    .to_vec();
    let mut pending_dirs = vec![root().join("docs/src")];
    while let Some(dir) = pending_dirs.pop() {
        for entry in fs::read_dir(dir).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                pending_dirs.push(path);
            } else if path.extension().is_some_and(|extension| extension == "md") {
                pages.push(path);
            }
        }
    }

    pages
}

/// Strips fenced code blocks from Markdown.
fn prose(text: &str) -> String {
    let mut in_code_block = false;
    let mut lines = Vec::new();
    for line in text.lines() {
        if line.trim_start().starts_with("```") {
            in_code_block = !in_code_block;
        } else if !in_code_block {
            lines.push(line);
        }
    }
    lines.join("\n")
}

/// Extracts the targets of Markdown links and images, and of HTML `src` and `srcset` attributes.
fn links(text: &str) -> Vec<String> {
    let mut links = Vec::new();
    for (start, end) in [("](", ')'), (" src=\"", '"'), (" srcset=\"", '"')] {
        for rest in text.split(start).skip(1) {
            let Some((inside, _)) = rest.split_once(end) else {
                continue;
            };
            if let Some(target) = inside.split_whitespace().next() {
                links.push(target.to_owned());
            }
        }
    }
    links
}

/// Returns the heading anchors that GitHub and mdBook generate for a page.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for heading in text.lines().filter(|line| line.starts_with('#')) {
        let mut anchor = heading.trim_start_matches('#').trim().to_lowercase();
        anchor.retain(|letter| letter.is_alphanumeric() || " -_".contains(letter));
        anchors.insert(anchor.replace(' ', "-"));
    }
    anchors
}

/// Returns whether a relative `link` on `page` points to an existing file and, if it has a
/// fragment, an existing heading.
fn link_resolves(page: &Path, link: &str) -> bool {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = match file {
        "" => page.to_owned(),
        _ => page.parent().unwrap().join(file),
    };
    if !target.exists() {
        return false;
    }
    anchor.is_empty() || anchors(&prose(&fs::read_to_string(target).unwrap())).contains(anchor)
}

#[test]
fn relative_links_resolve() {
    let mut broken = Vec::new();
    let mut count = 0;
    for page in pages() {
        let text = fs::read_to_string(&page).unwrap();
        for link in links(&prose(&text)) {
            if link.contains("://") {
                continue;
            }
            count += 1;
            if !link_resolves(&page, &link) {
                let name = page.strip_prefix(root()).unwrap().display();
                broken.push(format!("{name}: {link}"));
            }
        }
    }

    assert!(count > 100, "only {count} links were found");
    assert!(broken.is_empty(), "\n{}", broken.join("\n"));
}

#[test]
fn guide_lists_every_page() {
    let dir = root().join("docs/src");
    let summary = fs::read_to_string(dir.join("SUMMARY.md")).unwrap();
    let listed: BTreeSet<PathBuf> = links(&summary).iter().map(|link| dir.join(link)).collect();
    let pages = pages()
        .into_iter()
        .filter(|page| page.starts_with(&dir) && !page.ends_with("SUMMARY.md"));
    let unlisted: Vec<PathBuf> = pages.filter(|page| !listed.contains(page)).collect();
    assert!(unlisted.is_empty(), "{unlisted:?}");
}

/// A path in `ARCHITECTURE.md` may be relative to the repository root, `src`, `src/sim`, or
/// `tests/it`.
#[test]
fn architecture_paths_exist() {
    let text = ["ARCHITECTURE.md", ".github/CONTRIBUTING.md"]
        .map(|name| fs::read_to_string(root().join(name)).unwrap())
        .concat();
    let prose = prose(&text);
    let paths = prose.split('`').skip(1).step_by(2).filter(|name| {
        let is_plain = name
            .chars()
            .all(|c| c.is_ascii_lowercase() || "._/-".contains(c));
        is_plain && name.contains('/') && !name.contains("//")
    });
    let bases = ["", "src", "src/sim", "tests/it"].map(|base| root().join(base));

    let mut missing = Vec::new();
    let mut count = 0;
    for name in paths {
        count += 1;
        if !bases.iter().any(|base| base.join(name).exists()) {
            missing.push(name);
        }
    }

    assert!(count > 50, "only {count} names were found");
    assert!(missing.is_empty(), "{missing:?}");
}

/// The guide cites test files as evidence for its claims, so moving a test must not break a
/// citation.
#[test]
fn cited_tests_exist() {
    let mut missing = Vec::new();
    let mut count = 0;
    for page in pages() {
        let prose = prose(&fs::read_to_string(&page).unwrap());
        for name in prose
            .split('`')
            .filter(|code| code.starts_with("tests/") || code.contains("/tests/it/"))
        {
            count += 1;
            if !root().join(name).exists() {
                missing.push(format!("{}: {name}", page.display()));
            }
        }
    }

    assert!(count > 10, "only {count} names were found");
    assert!(missing.is_empty(), "\n{}", missing.join("\n"));
}

/// The README's prose must not quote simulation results, which would silently go out of date. Code
/// blocks are exempt because their numbers are generated.
#[test]
fn readme_prose_has_no_results() {
    let text = fs::read_to_string(root().join("README.md")).unwrap();
    let prose = prose(&text);

    let words: Vec<&str> = prose.split_whitespace().collect();
    for [number, next] in words.array_windows() {
        let unit = next.trim_end_matches(['.', ',', ';', ':', ')']);
        let is_result = number.ends_with(|c: char| c.is_ascii_digit())
            && ["%", "ms", "s", "seconds", "USD"].contains(&unit);
        assert!(!is_result, "{number} {next}");
    }
}
