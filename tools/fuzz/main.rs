//! A fuzzer on stable Rust. It damages scenarios and the files that they name, then checks that
//! edgelag neither panics nor exceeds its limits of time and memory. See `tools/fuzz/README.md`.

#![allow(
    clippy::disallowed_methods,
    reason = "it measures time, and reads the command line"
)]

mod corpus;
mod folders;
mod goals;
mod judge;
mod mutate;
mod process;
mod random;
mod requests;
mod tables;
mod tree;
mod values;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use edgelag_core::base::RngStream;

use corpus::{Input, read_corpus};
use folders::Folders;
use judge::{Finding, Judge};
use mutate::Mutator;
use requests::Requests;

/// Command-line options.
struct Plan {
    seed: u64,
    /// Number of the first input.
    from: u64,
    /// Maximum number of inputs to check.
    checks: u64,
    /// Maximum number of valid inputs to run.
    runs: u64,
    /// Time limit.
    time: Duration,
}

const HELP: &str = "\
fuzz [--seed N] [--from N] [--checks N] [--runs N] [--seconds N]

Replays the corpus, then checks damaged scenarios, and runs those that are small and accepted.
Also lets commands read damaged folders of results and trials, and sends damaged HTTP requests to
an `edgelag serve` of its own.
  --checks N   how many inputs to check (0: the corpus only)
  --runs N     how many of them to run at most
  --seconds N  when to stop at the latest
  --from N     the first input, to see one again: --from N --checks 1";

/// The plan of the command line; `None` if an argument is wrong.
fn plan() -> Option<Plan> {
    let mut plan = Plan {
        seed: 1,
        from: 0,
        checks: 1_000,
        runs: 100,
        time: Duration::from_hours(24),
    };

    let mut args = std::env::args().skip(1);
    while let Some(name) = args.next() {
        let number = args.next()?.parse().ok()?;
        match name.as_str() {
            "--seed" => plan.seed = number,
            "--from" => plan.from = number,
            "--checks" => plan.checks = number,
            "--runs" => plan.runs = number,
            "--seconds" => plan.time = Duration::from_secs(number),
            _ => return None,
        }
    }
    Some(plan)
}

/// One input in this many is a damaged folder, and one a series of HTTP requests. They take much
/// longer than scenarios.
const PERIOD: u64 = 50;

fn main() -> ExitCode {
    let Some(plan) = plan() else {
        eprintln!("{HELP}");
        return ExitCode::from(2);
    };

    let corpus = read_corpus();
    let mut judge = Judge::new();
    let mut findings = 0;
    for input in &corpus {
        judge.begins(&input.name, input);
        if let Some(finding) = judge.check_and_run(input) {
            println!("FOUND {}: {}", input.name, finding.with_input(input).what);
            findings += 1;
        }
    }
    println!("corpus: {} inputs, {findings} findings", corpus.len());

    findings += fuzz(&plan, &corpus, &mut judge);
    println!("{judge}");
    if findings == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

/// Tries the damaged inputs of a plan. Prints each finding, and returns their number.
fn fuzz(plan: &Plan, corpus: &[Input], judge: &mut Judge) -> u64 {
    let begun = Instant::now();
    let mutator = Mutator::new(corpus);
    let mut folders = Folders::new();
    let mut requests = Requests::new();
    let runs_of_corpus = judge.runs();

    let mut findings = 0;
    for number in plan.from..plan.from + plan.checks {
        if begun.elapsed() > plan.time {
            break;
        }

        // Each input depends only on the seed and its number, so it can be reproduced.
        let mut rng = RngStream::of_trial(plan.seed, 0)
            .named("fuzz")
            .substream(number)
            .rng();
        let name = format!("--seed {} --from {number} --checks 1", plan.seed);

        let finding = match number % PERIOD {
            0 => folders.try_one(&mut rng),
            1 => requests.try_session(&mut rng),
            _ => {
                let input = mutator.input(&mut rng);
                judge.begins(&name, &input);
                let finding = if judge.runs() - runs_of_corpus < plan.runs {
                    judge.check_and_run(&input)
                } else {
                    judge.check(&input).finding
                };
                finding.map(|finding| finding.with_input(&input))
            }
        };
        if let Some(Finding { what }) = finding {
            println!("FOUND {name}: {what}");
            findings += 1;
        }
    }

    println!(
        "{} damaged folders, {} HTTP requests",
        folders.tried(),
        requests.tried()
    );
    findings
}
