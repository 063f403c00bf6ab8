//! Serves the page to browsers on this machine, and answers its requests with the engine of this
//! program.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::{CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use serde_json::json;
use tokio::net::{TcpListener, TcpStream};

use edgelag_command::Hosts;
use edgelag_command::failure::CliError;
use edgelag_command::output::{print_document, print_message};
use edgelag_command::signals::Signals;

use super::engine_process::{self, EngineError};

/// How often the server checks whether a signal has arrived.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// Maximum time for the head of a request, and for the next request of a connection.
const HEAD_TIMEOUT: Duration = Duration::from_secs(10);
/// Requests answered at the same time. A page asks for a check, a run and a sweep.
const ENGINES: usize = 4;
/// Maximum size of a request: a scenario with the files that it names.
const REQUEST_BYTES: usize = 64 << 20;

/// Serves the first page and the playground until a signal arrives.
pub(super) fn serve(
    address: SocketAddr,
    hosts: Hosts,
    pages: [String; 2],
) -> Result<ExitCode, CliError> {
    let signals = Signals::listen()?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .max_blocking_threads(ENGINES)
        .enable_all()
        .build();
    let runtime = runtime.map_err(|error| CliError::io("starting the server", &error))?;
    let served = runtime.block_on(async {
        let listener = TcpListener::bind(address).await;
        let listener =
            listener.map_err(|error| CliError::io(format!("listening on {address}"), &error))?;
        if !address.ip().is_loopback() {
            print_message("note: other machines can open this page and run simulations here");
        }
        print_document(&format!(
            "open http://{}\n",
            listener.local_addr().unwrap_or(address)
        ))?;
        let served = Served {
            pages: pages.map(Bytes::from),
            hosts,
        };
        tokio::spawn(accept(listener, Arc::new(served)));
        loop {
            match signals.exit_code() {
                Some(code) => return Ok(ExitCode::from(code)),
                None => tokio::time::sleep(CHECK_INTERVAL).await,
            }
        }
    });
    // Engines that still work end with this process.
    runtime.shutdown_background();
    served
}

/// What the server needs to answer.
struct Served {
    pages: [Bytes; 2],
    hosts: Hosts,
}

async fn accept(listener: TcpListener, served: Arc<Served>) {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => drop(tokio::spawn(serve_connection(stream, Arc::clone(&served)))),
            // The process has too many open files, or the client has gone.
            Err(_) => tokio::time::sleep(CHECK_INTERVAL).await,
        }
    }
}

async fn serve_connection(stream: TcpStream, served: Arc<Served>) {
    let service = service_fn(async |request| Ok::<_, Infallible>(answer(request, &served).await));
    let mut server = http1::Builder::new();
    server
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_TIMEOUT);
    // A connection that ends with an error has no client to report it to.
    let _ = server.serve_connection(TokioIo::new(stream), service).await;
}

/// The pages at `/` and `/playground`, and answers of the engine at `/answer`.
async fn answer(request: Request<Incoming>, served: &Served) -> Response<Full<Bytes>> {
    // Browsers let pages of other sites send requests, but not with this type.
    let is_json = request
        .headers()
        .get(CONTENT_TYPE)
        .is_some_and(|kind| kind == "application/json");
    let header = |name: &str| request.headers().get(name).map(HeaderValue::as_bytes);
    let page = ["/", "/playground"]
        .iter()
        .position(|path| *path == request.uri().path());
    let allowed = served.hosts.check(header, page.is_some());
    let (status, kind, body) = match (request.method(), request.uri().path()) {
        _ if let Err(refusal) = allowed => (StatusCode::FORBIDDEN, "text/plain", refusal.into()),
        (&Method::GET, _) if let Some(page) = page => (
            StatusCode::OK,
            "text/html; charset=utf-8",
            served.pages[page].clone(),
        ),
        (&Method::POST, "/answer") if is_json => {
            match Limited::new(request, REQUEST_BYTES).collect().await {
                Ok(request) => (
                    StatusCode::OK,
                    "application/json",
                    ask(request.to_bytes()).await,
                ),
                Err(_) => (
                    StatusCode::PAYLOAD_TOO_LARGE,
                    "text/plain",
                    Bytes::from_static(b"too large\n"),
                ),
            }
        }
        _ => (
            StatusCode::NOT_FOUND,
            "text/plain",
            Bytes::from_static(b"not found\n"),
        ),
    };
    let mut response = Response::new(Full::new(body));
    *response.status_mut() = status;
    response
        .headers_mut()
        .insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    response
        .headers_mut()
        .insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}

/// The answer of the engine. If the page no longer waits for it, this future is dropped, which
/// stops the engine.
async fn ask(request: Bytes) -> Bytes {
    struct Wanted(Arc<AtomicBool>);
    impl Drop for Wanted {
        fn drop(&mut self) {
            self.0.store(false, Ordering::Relaxed);
        }
    }

    let wanted = Wanted(Arc::new(AtomicBool::new(true)));
    let is_wanted = Arc::clone(&wanted.0);

    let engine = tokio::task::spawn_blocking(move || {
        engine_process::ask(&request, || is_wanted.load(Ordering::Relaxed))
    });
    match engine.await.unwrap_or(Err(EngineError::Crashed)) {
        Ok(answer) => answer.into(),
        Err(error) => json!({ "failure": error.to_string() }).to_string().into(),
    }
}
