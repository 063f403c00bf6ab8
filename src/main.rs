//! The `edgelag` program: its arguments, and which part answers them.

use std::io::ErrorKind;
use std::process::ExitCode;

use anstream::ColorChoice;
use clap::{CommandFactory, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use edgelag_classroom::PlayArgs;
use edgelag_command::{CliError, handle_limits, print_bytes, write_message};
use edgelag_serve::ServeArgs;

/// Simulate staleness and latency of a geo-distributed key-value store.
///
/// Reads a scenario file. Writes stale-read rates, latency distributions and the causes of stale
/// reads, with confidence intervals, as CSV tables and charts.
#[derive(Debug, Parser)]
#[command(
    version,
    max_term_width = 100,
    after_help = AFTER_HELP,
    after_long_help = AFTER_LONG_HELP
)]
struct Args {
    #[command(subcommand)]
    command: Command,
    /// When to colour the output
    #[arg(long, global = true, value_enum, default_value_t = Color::Auto, value_name = "WHEN")]
    color: Color,
}

const AFTER_HELP: &str = "Start with `edgelag new my.toml`, then `edgelag run my.toml`.";
const AFTER_LONG_HELP: &str = "Start with `edgelag new my.toml`, then `edgelag run my.toml`.

Exit codes:
  0    success; the goals are met
  1    a goal is missed; for `solve`: no point meets all goals; for `validate`: the simulation does \
        not fit;
       for `verify`: a guarantee is violated
  2    an error in the arguments or the scenario
  3    a goal is undecided; more trials or a longer horizon are needed; for `validate`: more \
        samples;
       for `verify`: a guarantee is undecided
  4    an I/O error
  5    `merge`: trials are missing, so the results are partial
  101  a bug in edgelag
  130  interrupted (143: terminated); `run` and `compare` write the finished trials, marked \
        partial;
       `sweep` and `solve` keep them: rerun the command to resume";

/// The commands that simulate and explain, and those that other parts add.
#[derive(Debug, Subcommand)]
enum Command {
    #[command(flatten)]
    Simulate(edgelag_command::Command),
    /// Serve the simulated store to Workers, wrangler and tests
    ///
    /// The server has the protocol of Workers KV, for workerd, miniflare and `wrangler dev`, and
    /// the REST API that `wrangler kv` uses. Your code runs against a store that is as stale and as
    /// slow as the scenario says: a value put at one location is read late at another. All values
    /// come from outside; none exists at first.
    #[command(after_help = ServeArgs::EXAMPLES)]
    Serve(ServeArgs),
    /// Catch an old value in the browser; then change a scenario and see its results at once
    ///
    /// The playground gives the same results as `edgelag run`, without a network connection. Its
    /// address contains the scenario, so a link shows the same results wherever the playground
    /// runs. Its list of scenarios starts with twelve lessons.
    #[command(after_help = PlayArgs::EXAMPLES)]
    Play(PlayArgs),
    /// Print a shell completion script
    Completions {
        /// The shell
        #[arg(value_enum)]
        shell: Shell,
    },
    /// Print the manual pages (roff)
    Man,
}

/// When to colour the output.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
enum Color {
    Auto,
    Always,
    Never,
}

impl From<Color> for ColorChoice {
    fn from(color: Color) -> ColorChoice {
        match color {
            Color::Auto => ColorChoice::Auto,
            Color::Always => ColorChoice::Always,
            Color::Never => ColorChoice::Never,
        }
    }
}

fn main() -> ExitCode {
    if !cfg!(windows) {
        return start();
    }
    // The limits for nested input assume the stack of Unix. On Windows, the first thread has an
    // eighth of it.
    let thread = std::thread::Builder::new().stack_size(8 << 20).spawn(start);
    thread
        .ok()
        .and_then(|thread| thread.join().ok())
        .unwrap_or(ExitCode::from(4))
}

fn start() -> ExitCode {
    let args = match Args::try_parse() {
        Ok(args) => args,
        Err(usage) if usage.use_stderr() => {
            write_message(&usage.render().ansi().to_string());
            return ExitCode::from(2);
        }
        Err(help) => {
            return match help.print() {
                Err(error) if error.kind() != ErrorKind::BrokenPipe => ExitCode::from(4),
                _ => ExitCode::SUCCESS,
            };
        }
    };
    ColorChoice::from(args.color).write_global();
    let handlers =
        handle_limits().map_err(|error| CliError::io("installing signal handlers", &error));
    match handlers.and_then(|()| run(&args.command)) {
        Ok(code) => code,
        Err(failure) => failure.report(),
    }
}

fn run(command: &Command) -> Result<ExitCode, CliError> {
    match command {
        Command::Simulate(command) => return command.run(),
        Command::Serve(args) => return edgelag_serve::serve(args),
        Command::Play(args) => return edgelag_classroom::play(args),
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(*shell, &mut Args::command(), "edgelag", &mut script);
            print_bytes(&script)?;
        }
        Command::Man => print_bytes(&manual()?)?,
    }
    Ok(ExitCode::SUCCESS)
}

/// The manual pages of the program and of each subcommand, concatenated.
fn manual() -> Result<Vec<u8>, CliError> {
    let mut pages = Vec::new();
    let mut command = Args::command();
    command.build();
    let write =
        |command: clap::Command, pages: &mut Vec<u8>| clap_mangen::Man::new(command).render(pages);
    write(command.clone(), &mut pages).map_err(|e| CliError::io("writing the manual pages", &e))?;
    for subcommand in command
        .get_subcommands()
        .filter(|c| c.get_name() != "help" && !c.is_hide_set())
    {
        let name = format!("edgelag-{}", subcommand.get_name());
        let page = subcommand.clone().name(name);
        write(page, &mut pages).map_err(|e| CliError::io("writing the manual pages", &e))?;
    }
    Ok(pages)
}
