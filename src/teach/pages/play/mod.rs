//! The `edgelag play` command, which serves or exports the "Catch the old value" game and the
//! playground, a scenario editor with live results.

mod args;
mod embedded;
mod engine_process;
mod page;
mod server;

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;

use flate2::Compression;
use flate2::write::GzEncoder;

pub use args::PlayArgs;
use edgelag_base::SourceFile;
use edgelag_cli::failure::CliError;
use edgelag_cli::input;
use edgelag_cli::output::{display_path, print_message};
use edgelag_cli::source::ScenarioSource;
use edgelag_scenario::text::escape;

use crate::pages::engine::Engine;
use crate::pages::game;
use crate::playground::ScenarioText;
use server::Pages;

/// Size limit for each input file embedded in the page.
const MAX_INPUT_BYTES: u64 = 16 << 20;

/// Size limit for the WebAssembly engine. A typical build is about 5 MB.
const MAX_ENGINE_BYTES: u64 = 64 << 20;

/// Runs `edgelag play`, which serves the pages until interrupted, or writes one to the `--out`
/// file.
///
/// # Errors
/// Fails if the scenario or engine is unreadable, if the playground is exported without `--engine`,
/// or if the page can't be written or served.
pub fn play(args: &PlayArgs) -> Result<ExitCode, CliError> {
    if args.answer {
        return engine_process::handle_stdin_request();
    }

    let source = args
        .scenario
        .as_deref()
        .map(ScenarioSource::read)
        .transpose()?;
    let initial_scenario = source.as_ref().map(bundle_inputs);
    let wasm = args.engine.as_deref().map(read_engine).transpose()?;
    let wasm_engine = wasm.as_deref().map(Engine::Wasm);
    let starts_with_playground = initial_scenario.is_some() || args.only_playground;

    let Some(out) = args.force.claim_if_given(args.out.as_deref())? else {
        let engine = wasm_engine.unwrap_or(Engine::Server);
        let game_url = (!starts_with_playground).then_some("./");
        let playground = page::render(initial_scenario.as_ref(), game_url, engine);
        let index = if starts_with_playground {
            playground.clone()
        } else {
            game::render(Some(server::PLAYGROUND_PATH), Some(engine))
        };

        let pages = Pages {
            index: index.into(),
            playground: playground.into(),
        };
        return server::serve(args.address, args.hosts.clone(), pages);
    };

    let page = if starts_with_playground {
        let Some(engine) = wasm_engine else {
            return Err(CliError::user(
                "writing the playground to a file requires --engine",
            ));
        };
        page::render(initial_scenario.as_ref(), None, engine)
    } else {
        game::render(args.playground.as_deref(), wasm_engine)
    };
    out.write(&page)?;

    let path = display_path(out.path());
    print_message(&format!("created {path}; open it in a browser"));
    Ok(ExitCode::SUCCESS)
}

/// Reads the WebAssembly engine at `path` and gzips it.
fn read_engine(path: &Path) -> Result<Vec<u8>, CliError> {
    let name = display_path(path);
    let engine = input::read(path, MAX_ENGINE_BYTES)
        .map_err(|error| CliError::user(format!("cannot read {name}: {error}")))?;
    if !engine.starts_with(b"\0asm") {
        return Err(CliError::user(format!(
            "{name} is not WebAssembly\n  = help: `tools/wasm/build.sh` builds the engine"
        )));
    }

    gzip(&engine).map_err(|error| CliError::io("packing the engine", &error))
}

fn gzip(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    encoder.finish()
}

/// Bundles a scenario with the files it references. Prints each file name, since the user may
/// publish the page.
fn bundle_inputs(source: &ScenarioSource) -> ScenarioText {
    let mut inputs = BTreeMap::new();
    for (name, file) in source.referenced_files() {
        let display_name = escape(&name);
        match read_input(&file) {
            Ok(text) => {
                print_message(&format!("note: the page contains {display_name}"));
                inputs.insert(name, text);
            }
            Err(error) => {
                print_message(&format!(
                    "warning: the page does not contain {display_name}: {error}"
                ));
            }
        }
    }

    let (name, text) = source.name_and_text();
    ScenarioText {
        name: name.to_owned(),
        text,
        inputs,
    }
}

/// The reason an input file can't be embedded in the page.
#[derive(Debug, thiserror::Error)]
enum InputError {
    #[error("it exceeds {} MiB", MAX_INPUT_BYTES >> 20)]
    TooLarge,
    #[error("it is not UTF-8 text")]
    NotText,
    #[error(transparent)]
    Io(#[from] io::Error),
}

fn read_input(file: &SourceFile) -> Result<String, InputError> {
    let bytes = file
        .read_up_to(MAX_INPUT_BYTES)?
        .ok_or(InputError::TooLarge)?;
    String::from_utf8(bytes).map_err(|_| InputError::NotText)
}
