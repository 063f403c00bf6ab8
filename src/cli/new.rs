//! `edgelag new`: writes a short scenario about the user's workload, on a preset or on a small
//! store of its own.

use std::path::Path;

use edgelag_base::{Span, Time};
use edgelag_model::case::{Case, Namespace};
use edgelag_scenario::{Preset, compositions};

use crate::args::NewArgs;
use crate::failure::CliError;
use crate::folder::{ForeignFiles, OutputFile};
use crate::output::{display_path, print_message, print_scenario};
use crate::source::find_preset;

/// The scenario, with a name in braces for each value that depends on the store.
const TEMPLATE: &str = include_str!("new.toml");

/// The store of a scenario that extends no preset.
const OWN_STORE: &str = r#"replicas = ["Washington", "Frankfurt", "Singapore"]
replication.quorum = { r = 1, w = 2 }
cache.edge.ttl = "60s"
"#;

/// The size of each value, in bytes.
const VALUE_BYTES: u64 = 500;

/// The numbers of keys to choose from. With the largest, two writes of a key hardly ever meet in
/// one second, which some systems refuse.
const KEY_COUNTS: [u64; 3] = [10_000, 1_000, 100];

/// Reads for each write.
const READS_PER_WRITE: f64 = 500.0;

/// The length of a trial, and a rate of reads with which it still runs in about a second.
#[derive(Clone, Copy)]
struct TrialSize {
    minutes: u32,
    reads_per_second: u32,
}

/// The sizes to choose from, the shortest first.
const TRIAL_SIZES: [TrialSize; 8] = [
    TrialSize::new(5, 500),
    TrialSize::new(10, 500),
    TrialSize::new(15, 200),
    TrialSize::new(30, 100),
    TrialSize::new(90, 50),
    TrialSize::new(180, 20),
    TrialSize::new(300, 10),
    TrialSize::new(3_000, 1),
];

impl TrialSize {
    const fn new(minutes: u32, reads_per_second: u32) -> TrialSize {
        TrialSize {
            minutes,
            reads_per_second,
        }
    }

    /// The shortest size that is long enough for a preset, whose own case is `preset`.
    fn for_preset(preset: &Case) -> TrialSize {
        // One lifetime of old values to see writes, and another to see them spread. The horizon of
        // the preset covers its outages and the tail of its lag.
        let lifetime = cache_lifetime(&preset.namespaces[0]);
        let needed = preset.horizon.max(preset.warmup + lifetime + lifetime);
        let minutes = needed.since(Time::ZERO).as_secs_f64() / 60.0;

        let [.., longest] = TRIAL_SIZES;
        TRIAL_SIZES
            .into_iter()
            .find(|size| f64::from(size.minutes) >= minutes)
            .unwrap_or(longest)
    }

    /// The length as a scenario writes it.
    fn horizon(self) -> String {
        if self.minutes.is_multiple_of(60) {
            format!("{}h", self.minutes / 60)
        } else {
            format!("{}min", self.minutes)
        }
    }
}

/// How long all tiers of caches together can serve a value.
fn cache_lifetime(namespace: &Namespace) -> Span {
    let mut lifetime = Span::ZERO;
    for tier in namespace.lifetimes() {
        lifetime += tier.max_until_renewal();
    }
    lifetime
}

/// The largest number of keys whose values the system can hold, and that fill its caches in time.
fn key_count(namespace: &Namespace, size: TrialSize) -> u64 {
    let [most, fewer, fewest] = KEY_COUNTS;
    let max_data = namespace.limits.as_ref().and_then(|limits| limits.data);

    // Caches whose entries outlast a trial settle only when nearly every key has been read.
    let outlast_trial = cache_lifetime(namespace).as_secs_f64() > 60.0 * f64::from(size.minutes);
    let limit = if outlast_trial { fewer } else { most };

    KEY_COUNTS
        .into_iter()
        .filter(|&count| count <= limit)
        .find(|count| max_data.is_none_or(|max| count * VALUE_BYTES <= max.as_u64()))
        .unwrap_or(fewest)
}

/// The values of the template that depend on the store.
struct Draft {
    /// The line that names the preset, if there is one.
    extends: String,
    /// The lines that define the store, if no preset does.
    store: &'static str,
    size: TrialSize,
    keys: u64,
}

impl Draft {
    fn with_own_store() -> Draft {
        Draft {
            extends: String::new(),
            store: OWN_STORE,
            size: TRIAL_SIZES[0],
            keys: KEY_COUNTS[0],
        }
    }

    fn on_preset(preset: &Preset) -> Draft {
        let no_files = |_: &str| Err("presets name no files".to_owned());
        let scenario = edgelag_scenario::load(preset.name, preset.text.as_bytes(), &[], &no_files)
            .expect("the tests load every preset");
        let case = &scenario.cases[0];
        let size = TrialSize::for_preset(case);

        Draft {
            extends: format!("extends = \"preset:{}\"\n", preset.name),
            store: "",
            size,
            keys: key_count(&case.namespaces[0], size),
        }
    }

    fn to_toml(&self) -> String {
        let reads = f64::from(self.size.reads_per_second);
        TEMPLATE
            .replace("{extends}", &self.extends)
            .replace("{horizon}", &self.size.horizon())
            .replace("{keys}", &self.keys.to_string())
            .replace("{size}", &VALUE_BYTES.to_string())
            .replace("{store}", self.store)
            .replace("{reads}", &reads.to_string())
            .replace("{writes}", &(reads / READS_PER_WRITE).to_string())
    }
}

pub(super) fn new(args: &NewArgs) -> Result<(), CliError> {
    let draft = match &args.on {
        Some(name) => Draft::on_preset(find_system(name)?),
        None => Draft::with_own_store(),
    };
    let text = draft.to_toml();

    let Some(path) = &args.file else {
        return print_scenario(&text);
    };
    args.force.claim(path)?.write(&text)?;
    print_message(&format!(
        "created {0}; run it with: edgelag run {0}",
        display_path(path)
    ));
    add_schema(path)
}

/// Finds the preset that `--on` names. It must be able to run any workload.
fn find_system(name: &str) -> Result<&'static Preset, CliError> {
    if name.contains(',') {
        return Err(
            CliError::user("a new scenario starts on one system").with_help(format!(
                "name one, and compare them later: edgelag run my.toml --on {}",
                name.escape_debug()
            )),
        );
    }

    let preset = find_preset(name.strip_prefix("preset:").unwrap_or(name))?;
    if compositions().iter().any(|other| other.name == preset.name) {
        return Err(CliError::user(format!(
            "`{}` has several stores with clients of their own, so it cannot run another \
             workload",
            preset.name
        ))
        .with_help(format!(
            "to change it, start a file with: extends = \"preset:{}\"",
            preset.name
        )));
    }
    Ok(preset)
}

/// Writes the JSON Schema that the first line of the scenario refers to, unless the file exists.
fn add_schema(scenario: &Path) -> Result<(), CliError> {
    let path = scenario.with_file_name("scenario.schema.json");
    if path.symlink_metadata().is_err() {
        OutputFile::claim(&path, ForeignFiles::Refuse)?.write(edgelag_scenario::SCHEMA)?;
        print_message(&format!(
            "created {}, the JSON Schema for editor support",
            display_path(&path)
        ));
    }
    Ok(())
}
