//! Implements `edgelag serve`, which exposes the simulated store over the Workers KV protocol so
//! that real applications can be tested against it.
//!
//! ```text
//!  Workers, wrangler, tests
//!        │ HTTP
//!        ▼
//!  connections ► workers_kv, control     routes and Workers KV limits (shared helpers in `http`)
//!        │ StoreClient
//!        ▼
//!  store                                 one thread per session, which owns that session's
//!                                        simulation, clock and values
//! ```
//!
//! Start reading at `serve`. It loads a `ServedScenario` from `ServeArgs` and builds the `Server`
//! state that all connections share. Request handlers talk to a session through a `StoreClient`.

mod analysis;
mod args;
mod clock;
mod connections;
mod control;
mod http;
mod scenario;
mod store;
mod workers_kv;

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

pub use args::ServeArgs;
use edgelag_base::LocationIx;
use edgelag_cli::failure::CliError;
use edgelag_cli::output::{print_document, print_message};
use edgelag_cli::signals::Signals;

use connections::{Connections, accept};
use http::server::Server;
use scenario::ServedScenario;
use store::{Log, Sessions};
use workers_kv::workerd_config;

/// How often the server polls for a signal or a simulation failure.
const SHUTDOWN_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A listening TCP port.
struct Port {
    listener: TcpListener,
    address: SocketAddr,
    /// Default location for requests that don't specify one.
    location: Option<LocationIx>,
}

/// Runs the server until it receives a signal or the simulation fails.
///
/// # Errors
/// Returns an error if the scenario is invalid or unsupported, a port or the log file can't be
/// opened, or the simulation fails.
pub fn serve(args: &ServeArgs) -> Result<ExitCode, CliError> {
    let scenario = Arc::new(ServedScenario::load(args)?);
    let log_file = args.force.claim_if_given(args.log.as_deref())?;

    let ports = open_ports(args, &scenario)?;
    let address = ports[0].address;
    let log = Log::create(log_file.as_ref(), move |read| {
        control::print_stale_read(address, read);
    })?;

    // Open the log before installing signal handlers. If the log is a pipe, opening it blocks until
    // there's a reader, and a signal must be able to interrupt the wait.
    let signals = Signals::listen()?;
    let sessions = Sessions::new(Arc::clone(&scenario), args.clock, log)?;
    announce(&scenario, &ports)?;

    let server = Arc::new(Server::new(scenario, sessions, args.hosts.clone()));
    let result = run_server(ports, &server, &signals);
    server.sessions.finish()?;
    result.map_err(|error| CliError::io("starting the server", &error))?;

    Ok(signals
        .exit_code()
        .map_or(ExitCode::SUCCESS, ExitCode::from))
}

/// Accepts connections until a signal arrives or the main session fails.
fn run_server(ports: Vec<Port>, server: &Arc<Server>, signals: &Signals) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let connections = Arc::new(Connections::new(ports.len()));

    let result = runtime.block_on(async {
        for port in ports {
            port.listener.set_nonblocking(true)?;
            let listener = tokio::net::TcpListener::from_std(port.listener)?;
            tokio::spawn(accept(
                listener,
                port.location,
                Arc::clone(server),
                Arc::clone(&connections),
            ));
        }

        while !server.sessions.has_failed() && signals.exit_code().is_none() {
            tokio::time::sleep(SHUTDOWN_POLL_INTERVAL).await;
        }
        Ok(())
    });

    // Don't wait for in-flight analyses, since no client will receive their results.
    runtime.shutdown_background();
    result
}

/// Binds `--address`, then one port per client location if `--port-per-location` is set.
///
/// Location ports count up from the base port. If the base port is 0, they are all ephemeral.
fn open_ports(args: &ServeArgs, scenario: &ServedScenario) -> Result<Vec<Port>, CliError> {
    let mut address = args.address;
    let mut ports = vec![open_port(address, None)?];
    if !args.port_per_location {
        return Ok(ports);
    }

    for &location in &scenario.client_locations {
        if address.port() != 0 {
            let Some(next) = address.port().checked_add(1) else {
                return Err(CliError::user(
                    "there are not enough ports after `--address`",
                ));
            };
            address.set_port(next);
        }
        ports.push(open_port(address, Some(location))?);
    }
    Ok(ports)
}

fn open_port(address: SocketAddr, location: Option<LocationIx>) -> Result<Port, CliError> {
    let listener = TcpListener::bind(address)
        .map_err(|error| CliError::io(format!("listening on {address}"), &error))?;
    Ok(Port {
        address: listener.local_addr().unwrap_or(address),
        listener,
        location,
    })
}

/// Prints the listening address. With per-location ports, the output doubles as a workerd config.
fn announce(scenario: &ServedScenario, ports: &[Port]) -> Result<(), CliError> {
    let address = ports[0].address;
    if !address.ip().is_loopback() {
        print_message(
            "warning: other machines and pages in their browsers can reach this server, which has \
             no authentication",
        );
    }

    let mut locations = Vec::new();
    for port in ports {
        if let Some(location) = port.location {
            locations.push((scenario.location_name(location), port.address));
        }
    }

    let listening = format!("listening on http://{address}\n");
    if locations.is_empty() {
        print_document(&listening)
    } else {
        print_document(&format!(
            "# {listening}{}",
            workerd_config::render(&locations)
        ))
    }
}
