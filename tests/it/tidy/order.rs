//! The order of modules within a part: Cargo only forbids that parts use each other.

use std::collections::{BTreeMap, BTreeSet};

use super::{assert_none, code, files, modules_after, without_tests};

/// The folders and files within a part, the lowest first. Each may import only lower ones.
const SUBSYSTEMS: &[(&str, &[&str])] = &[
    (
        "core",
        &[
            "base", "engine", "dist", "stats", "model", "truth", "observe", "case",
        ],
    ),
    (
        "scenario",
        &[
            "text",
            "spec",
            "offered_load",
            "check",
            "start",
            "sampling",
            "resolve",
            "presets",
            "load",
            "schema",
        ],
    ),
    (
        "measurements",
        &[
            "error",
            "text",
            // What was measured.
            "places",
            "distribution",
            "observation",
            "measured",
            "outcome",
            "histograms",
            "request_log",
            // Files.
            "reading",
            "formats",
            "file",
            // Histories.
            "history",
            "verify",
            "visibility",
            // The results.
            "fragment",
            "observations",
        ],
    ),
    (
        "world",
        &[
            // What all subsystems share.
            "priority",
            "trace",
            "message",
            "event",
            "trial_error",
            "trial",
            "budget",
            "id_slab",
            "requests",
            "request_record",
            "weights",
            "write_log",
            "faults",
            "context",
            "namespace",
            "network",
            // The subsystems.
            "execution",
            "session",
            "flow",
            "replica",
            "tier",
            "service",
            "availability",
            "client",
            "observer",
            "change_streams",
            "polls",
            // The executions of a trial.
            "finish",
            "direct",
            "full_load",
            "runs",
            "live",
            "inspect",
        ],
    ),
    (
        "experiment",
        &[
            "trials",
            "scope",
            "faults",
            "curves",
            "summary",
            "decision",
            "run",
            "theory",
            "why",
            "recording",
            "results",
            "validation",
        ],
    ),
    (
        "report",
        &[
            "text",
            "contents",
            "charts",
            "part",
            "answer",
            "files",
            "page",
            "why",
            "validation",
            "verification",
            "bundle",
        ],
    ),
    (
        "api",
        &[
            "edits",
            "error",
            "estimate",
            "goal_check",
            "options",
            "query",
            "pipeline",
            "document",
            "results",
            "run",
            "why",
        ],
    ),
    (
        "command",
        &[
            // The terminal, the process and files.
            "escape",
            "terminal",
            "failure",
            "output",
            "signals",
            "progress",
            "hosts",
            "input",
            "measurement_files",
            "folder",
            // What several commands share.
            "args",
            "execution",
            "source",
            // The commands.
            "new",
            "check",
            "run",
            "report",
            "history",
            "why",
            "measure",
            "list",
            "renamed",
            "tests",
        ],
    ),
    (
        "serve",
        &[
            // The store.
            "clock",
            "args",
            "scenario",
            "store",
            "analysis",
            // The protocols.
            "http",
            "workers_kv",
            "control",
            "connections",
        ],
    ),
];

/// Methods of `World` that lower folders may call, because a request changes hands there.
struct HandOver {
    reason: &'static str,
    /// The calling folders, each with the method that it calls.
    calls: &'static [(&'static str, &'static str)],
}

const HAND_OVERS: &[HandOver] = &[
    HandOver {
        reason: "an answer returns to the client, cache or stream of changes that has asked",
        calls: &[
            ("replica", "answer"),
            ("replica", "acknowledge_write"),
            ("replica", "end_change"),
            ("replica", "fill"),
            ("tier", "answer"),
            ("service", "answer"),
        ],
    },
    HandOver {
        reason: "a hit waits for a server before it is answered",
        calls: &[("tier", "serve_edge_hit"), ("tier", "relay_hit")],
    },
    HandOver {
        reason: "a commit starts writes to the namespaces that receive its changes",
        calls: &[("replica", "announce"), ("replica", "send_changes")],
    },
    HandOver {
        reason: "observers are told what has happened",
        calls: &[
            ("replica", "notify_observers"),
            ("tier", "notify_observers"),
            ("tier", "serving_changed"),
            ("availability", "notify_observers"),
            ("client", "notify_observers"),
        ],
    },
    HandOver {
        reason: "the direct execution is offered a request before it becomes events",
        calls: &[
            ("replica", "read_ahead"),
            ("replica", "confirm_ahead"),
            ("client", "compute"),
        ],
    },
];

/// Files that define each other's types: a distribution may consist of distributions.
const MUTUAL: [&str; 2] = ["core/dist/sampler", "core/dist/spec"];

/// The folder or file within its part to which a file belongs: `tier` for `src/world/tier/read.rs`.
fn subsystem_of(file: &str) -> &str {
    file.split('/').nth(2).unwrap().trim_end_matches(".rs")
}

/// The position of a folder or file in the order of its part, from the lowest.
fn position(part: &str, module: &str) -> usize {
    let (_, order) = SUBSYSTEMS.iter().find(|(name, _)| *name == part).unwrap();
    let found = order.iter().position(|&other| other == module);
    found.unwrap_or_else(|| panic!("`{part}/{module}` has no place in the order; add it here"))
}

#[test]
fn subsystems_use_lower_subsystems_only() {
    let mut wrong = Vec::new();
    for &(part, order) in SUBSYSTEMS {
        for (name, text) in files(&format!("src/{part}"), &["rs"]) {
            let own = subsystem_of(&name);
            if own == "lib" {
                continue;
            }
            for (number, line) in code(without_tests(&text)) {
                let used = modules_after(line, "crate::");
                // Types of the part itself, such as `World`, are not modules.
                let used = used
                    .into_iter()
                    .filter(|used| used.starts_with(char::is_lowercase));
                let upward = used.filter(|&used| {
                    order.contains(&used) && position(part, used) > position(part, own)
                });
                wrong.extend(
                    upward.map(|used| format!("{name}:{number}: `{own}` is not above `{used}`")),
                );
            }
        }
    }

    assert_none(wrong);
}

/// The order keeps the store from our own protocols. This keeps it from their libraries.
#[test]
fn the_store_of_serve_knows_nothing_of_http() {
    let mut wrong = Vec::new();
    for (name, text) in files("src/serve", &["rs"]) {
        let own = subsystem_of(&name);
        if own == "lib" || position("serve", own) >= position("serve", "http") {
            continue;
        }

        for (number, line) in code(&text) {
            if ["hyper", "http::", "http_body", "tokio::net"]
                .iter()
                .any(|word| line.contains(word))
            {
                wrong.push(format!("{name}:{number}: {}", line.trim()));
            }
        }
    }

    assert_none(wrong);
}

/// The methods of `World` that a file defines, and the names of those that it may call.
#[derive(Default, Debug, PartialEq)]
struct WorldMethods {
    defined: Vec<String>,
    called: Vec<String>,
}

impl WorldMethods {
    /// Relies on the layout of rustfmt, and on the habit that a `World` is called `self` or `world`.
    fn in_file(text: &str) -> WorldMethods {
        // Lines are joined, because a call can be broken before its dot.
        let mut inside_impl = String::new();
        let mut everything = String::new();
        let mut is_inside = false;
        for (_, line) in code(without_tests(text)) {
            if line.starts_with("impl") || line == "}" {
                is_inside = line.contains(" World<");
            }

            let line = line.trim();
            let separator = if line.starts_with('.') { "" } else { " " };
            everything.extend([separator, line]);
            if is_inside {
                inside_impl.extend([separator, line]);
            }
        }

        let defined = modules_after(&inside_impl, " fn ");
        let mut called = calls_after(&inside_impl, "self.");
        called.extend(calls_after(&everything, "world."));
        called.extend(modules_after(&everything, "World::"));
        WorldMethods {
            defined: defined.into_iter().map(str::to_owned).collect(),
            called: called.into_iter().map(str::to_owned).collect(),
        }
    }
}

/// The methods that a text calls on a receiver, such as `self.`.
fn calls_after<'t>(text: &'t str, receiver: &str) -> Vec<&'t str> {
    let mut names = modules_after(text, receiver);
    names.retain(|name| text.contains(&format!("{receiver}{name}(")));
    names
}

#[test]
fn methods_of_the_world_are_found() {
    let text = "\
impl World<'_> {
    pub(crate) fn read(&mut self) {
        // self.commented();
        self.tiers.clear();
        self
            .answer();
    }
}

impl Other {
    fn look(&self) {
        self.own();
        self.world.step();
    }
}";

    let found = WorldMethods::in_file(text);
    assert_eq!(found.defined, ["read"]);
    assert_eq!(found.called, ["answer", "step"]);
}

/// All folders of `world` add methods to `World`, and call those of others without an import.
#[test]
fn methods_of_the_world_are_called_upwards_only_to_hand_over() {
    let mut sources = Vec::new();
    for (name, text) in files("src/world", &["rs"]) {
        // The event loop calls all folders, and all may call it.
        if subsystem_of(&name) != "lib" {
            sources.push((name, WorldMethods::in_file(&text)));
        }
    }

    let mut owners = BTreeMap::new();
    for (name, methods) in &sources {
        for method in &methods.defined {
            owners.insert(method.as_str(), subsystem_of(name));
        }
    }

    let mut upward = BTreeMap::new();
    for (name, methods) in &sources {
        let caller = subsystem_of(name);
        for method in &methods.called {
            if let Some(owner) = owners.get(method.as_str())
                && position("world", owner) > position("world", caller)
            {
                let problem = format!("{name} calls `World::{method}` of the higher `{owner}`");
                upward.insert((caller, method.as_str()), problem);
            }
        }
    }

    let mut wrong = Vec::new();
    for HandOver { reason, calls } in HAND_OVERS {
        for &(caller, method) in *calls {
            if upward.remove(&(caller, method)).is_none() {
                wrong.push(format!(
                    r#"`{caller}` no longer calls `{method}` upwards; remove it from "{reason}""#
                ));
            }
        }
    }
    wrong.extend(upward.into_values());
    assert_none(wrong);
}

/// The modules of its own part that a file imports, as paths below `src`.
fn imports(own: &str, text: &str, modules: &BTreeSet<String>) -> BTreeSet<String> {
    let part = own.split('/').next().unwrap();
    let mut used = BTreeSet::new();
    for statement in without_tests(text).split(';') {
        let Some((_, path)) = statement.rsplit_once("use ") else {
            continue;
        };
        let parent = own.rsplit_once('/').map_or("", |(parent, _)| parent);
        let path = match (path.strip_prefix("crate::"), path.strip_prefix("super::")) {
            (Some(path), _) => format!("{part}::{path}"),
            (_, Some(path)) if !path.starts_with("super") => format!("{parent}::{path}"),
            _ => continue,
        };
        let (base, group) = path.split_once('{').unwrap_or((&path, ""));
        let base = base.replace("::", "/");
        let members = group
            .split([',', '}'])
            .map(|member| member.trim().split("::").next().unwrap());

        for path in members
            .map(|member| format!("{base}{member}"))
            .chain([base.clone()])
        {
            let mut path = path.trim_end_matches('/').to_owned();
            while !modules.contains(&path) && path.contains('/') {
                path.truncate(path.rfind('/').unwrap());
            }
            used.insert(path);
        }
    }

    let is_mutual = |used: &str| MUTUAL.contains(&own) && MUTUAL.contains(&used);
    // A folder's `mod.rs` imports from its files to export them.
    let is_below = |used: &str| used.starts_with(&format!("{own}/"));
    used.retain(|used| {
        modules.contains(used) && used != own && !is_below(used) && !is_mutual(used)
    });
    used
}

#[test]
fn no_files_import_each_other_in_a_circle() {
    let files = files("src", &["rs"]).into_iter().map(|(name, text)| {
        let name = name
            .trim_start_matches("src/")
            .trim_end_matches(".rs")
            .trim_end_matches("/mod")
            .trim_end_matches("/lib");
        (name.to_owned(), text)
    });

    let files: BTreeMap<String, String> = files.collect();
    let modules: BTreeSet<String> = files.keys().cloned().collect();
    let mut open: BTreeMap<&str, BTreeSet<String>> = files
        .iter()
        .map(|(name, text)| (name.as_str(), imports(name, text, &modules)))
        .collect();

    // Removes files that import no remaining file, until only circles and their users remain.
    while let Some(free) = open
        .iter()
        .find(|(_, used)| used.is_empty())
        .map(|(&name, _)| name)
    {
        open.remove(free);
        for used in open.values_mut() {
            used.remove(free);
        }
    }

    assert_none(
        open.iter()
            .map(|(name, used)| format!("{name} imports {used:?}")),
    );
}
