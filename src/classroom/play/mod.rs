//! `edgelag play`: "Catch the old value", and the playground, where a change of a scenario shows
//! its results at once.

mod args;
mod engine_process;
mod page;
mod server;

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;

pub use args::PlayArgs;
use edgelag_command::failure::CliError;
use edgelag_command::input;
use edgelag_command::output::{display_path, print_message};
use edgelag_command::source::Source;
use edgelag_core::base::SourceFile;
use edgelag_scenario::text::escape;

use crate::catch;
use crate::engine::Engine;

/// Maximum size of a file that the page contains.
const INPUT_BYTES: u64 = 16 << 20;

/// Maximum size of the engine for browsers; it has about 5 MB.
const ENGINE_BYTES: u64 = 64 << 20;

/// Writes the page, or serves it until a signal arrives.
///
/// # Errors
/// The scenario or the engine cannot be read, a playground as a file has no engine, or the page
/// cannot be written or served.
pub fn play(args: &PlayArgs) -> Result<ExitCode, CliError> {
    if args.answer {
        return engine_process::answer_standard_input();
    }

    let source = args.scenario.as_deref().map(Source::read).transpose()?;
    let start = source.as_ref().map(|source| {
        let (name, text) = source.name_and_text();
        json!({ "name": name, "text": text, "inputs": inputs(source) })
    });
    let packed = args.engine.as_deref().map(read_engine).transpose()?;
    let out = args.force.claim_if_given(args.out.as_deref())?;
    let engine = packed
        .as_deref()
        .map(Engine::Packed)
        .or(args.out.is_none().then_some(Engine::Server));
    let playground = engine.map(|engine| page::page(&start.unwrap_or_default(), engine));
    let address = args
        .playground
        .as_deref()
        .or(args.out.is_none().then_some("playground"));
    let first = if source.is_some() || args.only_playground {
        playground
            .clone()
            .ok_or_else(|| CliError::user("the playground as a file needs --engine"))?
    } else {
        catch::page(address, engine)
    };
    let Some(out) = out else {
        return server::serve(
            args.address,
            args.hosts.clone(),
            [first, playground.unwrap_or_default()],
        );
    };
    out.write(&first)?;
    print_message(&format!(
        "created {0}; open it in a browser",
        display_path(out.path())
    ));
    Ok(ExitCode::SUCCESS)
}

/// Reads the engine for browsers and packs it.
fn read_engine(path: &Path) -> Result<Vec<u8>, CliError> {
    let engine = input::read(path, ENGINE_BYTES);
    let engine = engine
        .map_err(|error| CliError::user(format!("cannot read {}: {error}", display_path(path))))?;
    if !engine.starts_with(b"\0asm") {
        let problem = format!("{} is not WebAssembly", display_path(path));
        return Err(CliError::user(format!(
            "{problem}\n  = help: `tools/wasm/build.sh` builds the engine"
        )));
    }
    let mut packed = GzEncoder::new(Vec::new(), Compression::best());
    let packed = packed.write_all(&engine).and_then(|()| packed.finish());
    packed.map_err(|error| CliError::io("packing the engine", &error))
}

/// The texts of the files that the scenario names. They are listed, because the page may be
/// published.
fn inputs(source: &Source) -> BTreeMap<String, String> {
    let text = |(name, file): (String, SourceFile)| {
        let problem = match file.read_up_to(INPUT_BYTES) {
            Ok(Some(bytes)) => match String::from_utf8(bytes) {
                Ok(text) => {
                    print_message(&format!("note: the page contains {}", escape(&name)));
                    return Some((name, text));
                }
                Err(_) => "it is not UTF-8 text".to_owned(),
            },
            Ok(None) => format!("it exceeds {} MiB", INPUT_BYTES >> 20),
            Err(error) => error.to_string(),
        };
        print_message(&format!(
            "warning: the page does not contain {}: {problem}",
            escape(&name)
        ));
        None
    };
    source.named_files().into_iter().filter_map(text).collect()
}
