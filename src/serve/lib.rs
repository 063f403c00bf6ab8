//! `edgelag serve`: the simulated store behind the protocol of Workers KV.
//!
//! ```text
//!  Workers, wrangler, tests ──HTTP──► connections ► binding, rest_api, control
//!                                                  │ requests, by a channel
//!                                                  ▼
//!                                     store: for each session, the only thread that uses its
//!                                            simulation, clock and values
//! ```

mod analysis;
mod args;
mod binding;
mod clock;
mod connections;
mod control;
mod kv_limits;
mod lists;
mod log;
mod miniflare;
mod places;
mod recording;
mod rejection;
mod request;
mod rest_api;
mod server;
mod session;
mod sessions;
mod store;
mod store_client;
mod values;
mod workerd_config;

use std::net::TcpListener;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

pub use args::ServeArgs;
use connections::{Connections, accept};
use edgelag_command::failure::CliError;
use edgelag_command::output::{print_document, print_message};
use edgelag_command::signals::Signals;
use edgelag_core::base::LocationIx;
use log::Log;
use server::Server;
use session::Session;
use sessions::Sessions;

/// How often the server checks whether it should end.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// An open port, and the location whose requests enter there.
type Entrance = (TcpListener, Option<LocationIx>);

/// Serves until a signal arrives or the simulation fails.
///
/// # Errors
/// The scenario is invalid or cannot be served, a port or the log cannot be opened, or the
/// simulation fails.
pub fn serve(args: &ServeArgs) -> Result<ExitCode, CliError> {
    let session = Arc::new(Session::load(args)?);
    let log_file = args.force.claim_if_given(args.log.as_deref())?;
    let signals = Signals::listen()?;
    let locations = session
        .client_locations
        .iter()
        .filter(|_| args.port_per_location)
        .copied()
        .map(Some);
    let entrances = (0..).zip([None].into_iter().chain(locations));
    let entrances = entrances.map(|(offset, location)| Ok((bind(args, offset)?, location)));
    let entrances: Vec<Entrance> = entrances.collect::<Result<_, CliError>>()?;
    let address = entrances[0].0.local_addr().unwrap_or(args.address);
    let log = Log::create(log_file.as_ref(), format!("http://{address}/edgelag/why"))?;
    let sessions = Arc::new(Sessions::new(Arc::clone(&session), args.clock, log)?);
    announce(args, &session, &entrances)?;
    let server = Server::new(Arc::clone(&sessions), Arc::clone(&session), args);
    let served = run_server(entrances, server, || {
        sessions.has_failed() || signals.exit_code().is_some()
    });
    sessions.finish()?;
    served.map_err(|error| CliError::io("starting the server", &error))?;
    Ok(signals
        .exit_code()
        .map_or(ExitCode::SUCCESS, ExitCode::from))
}

/// Accepts connections until `has_ended`.
fn run_server(
    entrances: Vec<Entrance>,
    server: Server,
    has_ended: impl Fn() -> bool,
) -> std::io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let served = runtime.block_on(async {
        let (server, connections) = (
            Arc::new(server),
            Arc::new(Connections::new(entrances.len())),
        );
        for (listener, location) in entrances {
            listener.set_nonblocking(true)?;
            let listener = tokio::net::TcpListener::from_std(listener)?;
            tokio::spawn(accept(
                listener,
                location,
                Arc::clone(&server),
                Arc::clone(&connections),
            ));
        }
        while !has_ended() {
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
        Ok(())
    });
    // Analyses in progress have nobody to report to.
    runtime.shutdown_background();
    served
}

/// Opens the port that is `offset` after the first one; any free port if the first one is 0.
fn bind(args: &ServeArgs, offset: u16) -> Result<TcpListener, CliError> {
    let mut address = args.address;
    if address.port() != 0 {
        let port = address.port().checked_add(offset);
        address.set_port(
            port.ok_or_else(|| CliError::user("there are not enough ports after `--address`"))?,
        );
    }
    TcpListener::bind(address)
        .map_err(|error| CliError::io(format!("listening on {address}"), &error))
}

/// Prints the address. With a port for each location, the output is a configuration for workerd.
fn announce(args: &ServeArgs, session: &Session, entrances: &[Entrance]) -> Result<(), CliError> {
    if !args.address.ip().is_loopback() {
        print_message(
            "warning: other machines and pages in their browsers can reach this server, which has \
             no authentication",
        );
    }
    let address = |(listener, _): &Entrance| listener.local_addr().unwrap_or(args.address);
    let listening = format!("listening on http://{}\n", address(&entrances[0]));
    let port = |entrance: &Entrance| Some((session.location(entrance.1?), address(entrance)));
    let ports: Vec<_> = entrances.iter().filter_map(port).collect();
    if ports.is_empty() {
        print_document(&listening)
    } else {
        print_document(&format!("# {listening}{}", workerd_config::text(&ports)))
    }
}
