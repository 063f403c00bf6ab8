//! Settings as learners type them: `w=2` for `namespace.profiles.replication.quorum.w=2`.

/// The keys that a task names in backticks, such as `namespace.notes.cache.edge.ttl`.
pub(super) fn named_keys(task: &str) -> Vec<&str> {
    let mut keys = Vec::new();
    for code in task.split('`').skip(1).step_by(2) {
        let key = code.split('=').next().unwrap_or_default();
        if !keys.contains(&key) {
            keys.push(key);
        }
    }
    keys
}

/// The last word of a key.
pub(super) fn short(key: &str) -> &str {
    key.rsplit('.').next().unwrap_or(key)
}

/// The settings on a line, with the full names of the keys that the task names. If it names only
/// one, its value is enough.
pub(super) fn read(typed: &str, named: &[&str]) -> Vec<String> {
    split(typed)
        .into_iter()
        .map(|setting| complete(setting, named))
        .collect()
}

/// Separates settings such as `r=2 w=2`; an empty line has none. A line with spaces in values is
/// one setting.
fn split(typed: &str) -> Vec<&str> {
    let words = typed.split_whitespace().filter(|word| *word != "and");
    let words: Vec<&str> = words.map(|word| word.trim_matches(['`', ','])).collect();
    let is_list =
        words.iter().all(|word| word.contains('=')) && !typed.contains(['{', '[', '"', '\'']);
    if is_list {
        words
    } else {
        vec![typed.trim_matches('`')]
    }
}

fn complete(setting: &str, named: &[&str]) -> String {
    let (key, value) = match (setting.split_once('='), named) {
        (_, [only]) if setting.starts_with('{') => (*only, setting),
        (Some((key, value)), _) => (key.trim(), value.trim()),
        (None, [only]) => (*only, setting),
        (None, _) => return setting.to_owned(),
    };
    let is_named = |name: &&&str| {
        name.strip_suffix(key)
            .is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    };
    let mut matching = named.iter().filter(is_named);
    match (matching.next(), matching.next()) {
        (Some(name), None) => format!("{name}={value}"),
        _ => setting.to_owned(),
    }
}
