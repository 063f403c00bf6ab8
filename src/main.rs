//! Entry point for the `edgelag` binary. Parses arguments and dispatches each subcommand to its
//! crate.

use std::io::ErrorKind;
use std::process::ExitCode;

use anstream::ColorChoice;
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;

use edgelag_cli::failure::{IO_ERROR, USER_ERROR};
use edgelag_cli::output::print_json;
use edgelag_cli::signals::{exit_with_parent, signal_exit_code};
use edgelag_cli::{CliError, handle_limits, print_bytes, write_message};

/// Simulate latency and stale reads in geo-replicated key-value stores.
#[derive(Debug, Parser)]
#[command(version, max_term_width = 100, after_help = AFTER_HELP, help_template = HELP_TEMPLATE)]
struct Args {
    #[command(subcommand)]
    command: Command,
    /// When to color the output
    #[arg(
        long,
        global = true,
        value_enum,
        default_value_t = Color::Auto,
        value_name = "WHEN",
        display_order = 900
    )]
    color: Color,
}

const AFTER_HELP: &str = "Start with `edgelag new my.toml`, then `edgelag run my.toml`.";

/// clap can't group subcommands under headings, so we render the list ourselves and inject it
/// through the `before-help` slot.
const HELP_TEMPLATE: &str = "\
{about-with-newline}
{usage-heading} {usage}

{before-help}Options:
{options}{after-help}";

/// Help headings and their subcommands, in display order.
const COMMAND_GROUPS: [(&str, &[&str]); 4] = [
    ("Simulate", &["new", "check", "run", "why", "report"]),
    ("Measure a real store", &["probe", "calibrate", "validate"]),
    ("Test your code", &["serve", "history"]),
    ("Learn and look up", &["play", "list", "generate"]),
];

/// The core subcommands, plus those enabled by Cargo features.
#[derive(Debug, Subcommand)]
enum Command {
    #[command(flatten)]
    Simulate(Box<edgelag_cli::CoreCommand>),
    #[cfg(feature = "measure")]
    #[command(flatten)]
    Measure(edgelag_measure::MeasureCommand),
    /// Serve the simulated store to Workers, wrangler and tests
    ///
    /// Implements the Workers KV protocol for workerd, miniflare and `wrangler dev`, and
    /// the REST API that `wrangler kv` uses. Your code sees the scenario's latency and stale reads.
    /// The store starts empty.
    #[cfg(feature = "serve")]
    #[command(after_help = edgelag_serve::ServeArgs::EXAMPLES)]
    Serve(edgelag_serve::ServeArgs),
    /// Start the game, lessons, and playground for your browser
    ///
    /// The playground gives the same results as `edgelag run`, without a network connection. Build
    /// a system by clicking on the map, and share it by copying the URL.
    #[cfg(feature = "teach")]
    #[command(after_help = edgelag_teach::PlayArgs::EXAMPLES)]
    Play(edgelag_teach::PlayArgs),
    /// Print a JSON Schema, shell completions or manual pages
    #[command(subcommand)]
    Generate(Artifact),
}

/// An artifact that `edgelag generate` can print.
#[derive(Debug, Subcommand)]
enum Artifact {
    /// A JSON Schema for scenario files (for editor support) or results
    Schema {
        /// Schema to print
        #[arg(value_enum, default_value_t = SchemaSubject::Scenario)]
        subject: SchemaSubject,
    },
    /// A shell completion script
    Completions {
        /// The shell
        #[arg(value_enum)]
        shell: Shell,
    },
    /// The manual pages (roff)
    Man,
}

/// Selects the JSON Schema to print.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
enum SchemaSubject {
    /// Scenario files
    Scenario,
    /// The output of `--format json`
    Results,
}

/// When to color the output.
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
        return real_main();
    }
    // The input nesting limits assume the 8 MiB stack that is typical on Unix. The main thread on
    // Windows only gets 1 MiB.
    let thread = std::thread::Builder::new()
        .stack_size(8 << 20)
        .spawn(real_main);
    thread
        .ok()
        .and_then(|thread| thread.join().ok())
        .unwrap_or(ExitCode::from(IO_ERROR))
}

fn real_main() -> ExitCode {
    let parsed = with_grouped_commands(Args::command())
        .try_get_matches()
        .and_then(|matches| Args::from_arg_matches(&matches));
    let args = match parsed {
        Ok(args) => args,
        Err(error) => return print_help_or_usage(&error),
    };

    ColorChoice::from(args.color).write_global();
    if let Err(error) = handle_limits().and_then(|()| exit_with_parent()) {
        return CliError::io("installing signal handlers", &error).report();
    }

    match run(&args.command) {
        // Report a signal in the exit code even if it arrived too late to interrupt the command.
        Ok(code) => signal_exit_code().map_or(code, ExitCode::from),
        Err(error) => error.report(),
    }
}

/// Renders the grouped subcommand list and attaches it to `cli` for use by [`HELP_TEMPLATE`].
fn with_grouped_commands(cli: clap::Command) -> clap::Command {
    let heading_style = *cli.get_styles().get_header();
    let name_style = *cli.get_styles().get_literal();
    let names = COMMAND_GROUPS.iter().flat_map(|(_, names)| *names);
    let width = names.map(|name| name.len()).max().unwrap_or(0);

    let mut groups = Vec::new();
    for (heading, names) in COMMAND_GROUPS {
        // Skip subcommands whose feature is disabled in this build.
        let mut lines = String::new();
        for command in names.iter().filter_map(|name| cli.find_subcommand(name)) {
            let name = command.get_name();
            let about = command.get_about().map_or_default(ToString::to_string);
            lines.push_str(&format!(
                "\n  {name_style}{name:width$}{name_style:#}  {about}"
            ));
        }
        if !lines.is_empty() {
            groups.push(format!("{heading_style}{heading}:{heading_style:#}{lines}"));
        }
    }
    cli.before_help(groups.join("\n\n"))
}

/// Prints a clap error and returns the matching exit code. clap also reports `--help` and
/// `--version` as errors, but those aren't failures.
fn print_help_or_usage(error: &clap::Error) -> ExitCode {
    if error.use_stderr() {
        write_message(&error.render().ansi().to_string());
        return ExitCode::from(USER_ERROR);
    }
    match error.print() {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => ExitCode::from(IO_ERROR),
        _ => ExitCode::SUCCESS,
    }
}

fn run(command: &Command) -> Result<ExitCode, CliError> {
    match command {
        Command::Simulate(command) => command.run(),
        #[cfg(feature = "measure")]
        Command::Measure(command) => command.run(),
        #[cfg(feature = "serve")]
        Command::Serve(args) => edgelag_serve::serve(args),
        #[cfg(feature = "teach")]
        Command::Play(args) => edgelag_teach::play(args),
        Command::Generate(artifact) => generate(artifact).map(|()| ExitCode::SUCCESS),
    }
}

fn generate(artifact: &Artifact) -> Result<(), CliError> {
    match artifact {
        Artifact::Schema { subject } => print_json(match subject {
            SchemaSubject::Scenario => edgelag_api::SCENARIO_SCHEMA,
            SchemaSubject::Results => edgelag_api::RESULTS_SCHEMA,
        }),
        Artifact::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(*shell, &mut Args::command(), "edgelag", &mut script);
            print_bytes(&script)
        }
        Artifact::Man => {
            let pages = render_man_pages()
                .map_err(|error| CliError::io("writing the manual pages", &error))?;
            print_bytes(&pages)
        }
    }
}

/// Renders the man pages for the binary and its subcommands into one buffer.
fn render_man_pages() -> std::io::Result<Vec<u8>> {
    let mut cli = Args::command();
    cli.build();

    let mut pages = Vec::new();
    write_pages("edgelag", &cli, &mut pages)?;
    Ok(pages)
}

fn write_pages(name: &str, command: &clap::Command, pages: &mut Vec<u8>) -> std::io::Result<()> {
    clap_mangen::Man::new(command.clone().name(name.to_owned())).render(pages)?;
    for subcommand in command.get_subcommands() {
        if subcommand.get_name() != "help" && !subcommand.is_hide_set() {
            write_pages(
                &format!("{name}-{}", subcommand.get_name()),
                subcommand,
                pages,
            )?;
        }
    }
    Ok(())
}
