//! Generates flows in which the `changes` client group writes two keys and `visitors` reads them.

use super::part::{SettingsStrategy, all, array, fields, flag, maybe, nothing, one_of, set};
use super::settings::Settings;
use super::{Context, Scenarios, client};

/// A key that flow steps access: the namespace it's written to, the one it's read from, and an
/// optional name.
#[derive(Clone, Copy)]
struct Key {
    written_to: &'static str,
    read_from: &'static str,
    name: Option<&'static str>,
}

impl Key {
    const fn new(namespace: &'static str) -> Key {
        Key {
            written_to: namespace,
            read_from: namespace,
            name: None,
        }
    }

    fn named(name: &'static str) -> Key {
        Key {
            name: Some(name),
            ..Key::new("kv")
        }
    }

    fn write(self) -> SettingsStrategy {
        let operations = ["write", "write", "write", "update", "delete"];
        self.step(one_of(operations.map(|op| set(op, self.written_to))))
    }

    fn read(self) -> SettingsStrategy {
        self.step(set("read", self.read_from))
    }

    fn step(self, operation: SettingsStrategy) -> SettingsStrategy {
        let name = self.name.map_or_else(nothing, |name| set("key", name));
        all([
            operation,
            name,
            maybe(80, set("session", "user")),
            maybe(20, set("keys", one_of([2, 3]))),
        ])
    }
}

/// Generates the `changes` and `visitors` client groups. Their settings are optional, because the
/// loader rejects a flow whose namespace is missing or can't distinguish versions.
pub(super) fn flows(scenarios: &Scenarios, context: &Context) -> SettingsStrategy {
    let copied = Key {
        read_from: "copy",
        ..Key::new("kv")
    };
    let pairs = [
        [Key::new("kv"), Key::new("kv")],
        [Key::named("file"), Key::named("page")],
        [Key::named("file"), Key::named("page")],
        [Key::new("kv"), Key::new("other")],
        [Key::new("other"), Key::new("kv")],
        [copied, Key::new("kv")],
    ];

    let client_groups = one_of(pairs.map(|[first, second]| {
        let changes = array([
            all([first.write(), retries(context)]),
            all([second.write(), follow_up(context)]),
            maybe(
                60,
                all([first.read(), follow_up(context), requirement(context)]),
            ),
        ]);

        let visits = array([
            all([second.read(), retries(context)]),
            all([first.read(), follow_up(context), requirement(context)]),
            maybe(25, all([second.read(), follow_up(context)])),
        ]);
        all([
            set("changes", client::with_steps(changes, scenarios, context)),
            set("visitors", client::with_steps(visits, scenarios, context)),
        ])
    }));
    maybe(100, set("client", client_groups))
}

/// Generates the location, delay, and retry settings for any step after the first.
fn follow_up(context: &Context) -> SettingsStrategy {
    let at = one_of([context.city(), context.some_cities(), "edges".into()]);
    all([
        maybe(40, set("at", at)),
        maybe(60, set("after", context.delay())),
        retries(context),
    ])
}

fn retries(context: &Context) -> SettingsStrategy {
    let rule = client::retries(context)
        .without("budget")
        .overridden_by(set("retries", one_of([1, 2])));
    maybe(30, set("retries", rule))
}

fn requirement(context: &Context) -> SettingsStrategy {
    let keep = set("keep", context.ticks(&[0, 3, 10, 50]));
    let version = one_of([
        nothing(),
        fields("requires = 'at-least'"),
        fields("requires = 'same'"),
        keep,
    ]);
    let constraint = all([
        version,
        maybe(50, set("by_version", flag())),
        maybe(60, set("fallback", one_of(["primary", "quorum"]))),
    ]);
    one_of([
        constraint.clone(),
        constraint.clone(),
        constraint,
        fields("requires = 'nothing'"),
    ])
}

/// Gives every namespace the same even key count, which flows require. Does nothing if the scenario
/// has no `visitors`.
pub(super) fn align_keys(mut settings: Settings) -> Settings {
    let count = settings.get("namespace.kv.keys.count");
    let count = count.and_then(toml::Value::as_integer);
    let Some(count) = count.filter(|_| settings.has("client.visitors")) else {
        return settings;
    };

    for namespace in ["kv", "other", "copy"] {
        let key = format!("namespace.{namespace}.keys.count");
        if settings.has(&key) {
            let even = count + count % 2;
            settings = settings.overridden_by(Settings::parse(&format!("{key} = {even}")));
        }
    }
    settings
}
