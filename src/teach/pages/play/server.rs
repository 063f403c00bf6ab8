//! A local HTTP server that serves the pages and runs their requests on the native engine.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::pin::Pin;
use std::process::ExitCode;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use http_body_util::{BodyExt, Either, Full, Limited};
use hyper::body::{Body, Bytes, Frame, Incoming};
use hyper::header::{CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;

use edgelag_cli::AllowedHosts;
use edgelag_cli::failure::CliError;
use edgelag_cli::output::{print_document, print_message};
use edgelag_cli::signals::Signals;

use super::engine_process;

/// The interval between signal checks, and the retry delay after a failed `accept`.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Timeout for reading request headers. Doubles as the keep-alive idle timeout.
const HEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// Concurrency limit for engine processes. One page can request a check, a run, a comparison, and a
/// playback at once.
const MAX_ENGINES: usize = 4;
/// Size limit for a request body, which holds a scenario and its input files.
const MAX_REQUEST_BYTES: usize = 64 << 20;

const HTML: &str = "text/html; charset=utf-8";
const JSON: &str = "application/json";
const TEXT: &str = "text/plain";

/// The playground's URL, relative to the index page.
pub(super) const PLAYGROUND_PATH: &str = "playground";

type ResponseBody = Either<Full<Bytes>, StreamedBody>;

/// The prerendered HTML pages.
pub(super) struct Pages {
    /// The page served at `/`: either the game or the playground.
    pub(super) index: Bytes,
    pub(super) playground: Bytes,
}

impl Pages {
    fn get(&self, path: &str) -> Option<&Bytes> {
        match path.strip_prefix('/')? {
            "" => Some(&self.index),
            PLAYGROUND_PATH => Some(&self.playground),
            _ => None,
        }
    }
}

/// State shared by all connections.
struct ServerState {
    pages: Pages,
    hosts: AllowedHosts,
}

/// Serves `pages` on `address` until the process is interrupted.
pub(super) fn serve(
    address: SocketAddr,
    hosts: AllowedHosts,
    pages: Pages,
) -> Result<ExitCode, CliError> {
    let signals = Signals::listen()?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .max_blocking_threads(MAX_ENGINES)
        .enable_all()
        .build()
        .map_err(|error| CliError::io("starting the server", &error))?;

    let result = runtime.block_on(async {
        let listener = listen(address).await?;
        tokio::spawn(accept_loop(
            listener,
            Arc::new(ServerState { pages, hosts }),
        ));
        Ok(wait_for_signal(&signals).await)
    });

    // Don't wait for in-flight requests. Their child processes exit when this process does.
    runtime.shutdown_background();
    result
}

/// Binds to `address` and prints the URL to open.
async fn listen(address: SocketAddr) -> Result<TcpListener, CliError> {
    let listener = TcpListener::bind(address)
        .await
        .map_err(|error| CliError::io(format!("listening on {address}"), &error))?;
    if !address.ip().is_loopback() {
        print_message("note: other machines can open this page and run simulations here");
    }

    // If the user requested port 0, report the port that the OS assigned.
    let address = listener.local_addr().unwrap_or(address);
    print_document(&format!("open http://{address}\n"))?;
    Ok(listener)
}

async fn wait_for_signal(signals: &Signals) -> ExitCode {
    loop {
        if let Some(code) = signals.exit_code() {
            return ExitCode::from(code);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn accept_loop(listener: TcpListener, state: Arc<ServerState>) {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                tokio::spawn(serve_connection(stream, Arc::clone(&state)));
            }
            // Typically, the process ran out of file descriptors or the client disconnected. Back
            // off and retry.
            Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

async fn serve_connection(stream: TcpStream, state: Arc<ServerState>) {
    // Nagle's algorithm would hold a response back behind its progress. That only costs time.
    let _ = stream.set_nodelay(true);

    let service = service_fn(async |request| Ok::<_, Infallible>(route(request, &state).await));
    let mut server = http1::Builder::new();
    server
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT);

    // Ignore connection errors, since there's no client left to report them to.
    let _ = server.serve_connection(TokioIo::new(stream), service).await;
}

/// Routes a request to a page (`/` or `/playground`) or to the engine (`/answer`).
async fn route(request: Request<Incoming>, state: &ServerState) -> Response<ResponseBody> {
    let page = state.pages.get(request.uri().path());
    let header = |name: &str| request.headers().get(name).map(HeaderValue::as_bytes);
    if let Err(reason) = state.hosts.check(header, page.is_some()) {
        return response(StatusCode::FORBIDDEN, TEXT, reason);
    }

    if request.method() == Method::GET
        && let Some(page) = page
    {
        return response(StatusCode::OK, HTML, page.clone());
    }
    if !is_engine_request(&request) {
        return response(StatusCode::NOT_FOUND, TEXT, "not found\n");
    }

    match Limited::new(request, MAX_REQUEST_BYTES).collect().await {
        Ok(body) => {
            let output = query_engine(body.to_bytes());
            response(StatusCode::OK, JSON, "").map(|_| Either::Right(output))
        }
        Err(_) => response(StatusCode::PAYLOAD_TOO_LARGE, TEXT, "too large\n"),
    }
}

fn is_engine_request(request: &Request<Incoming>) -> bool {
    // Requiring JSON prevents CSRF: browsers won't send this content type cross-origin without CORS
    // approval.
    let media_type = request.headers().get(CONTENT_TYPE);
    let is_json = media_type.is_some_and(|media_type| media_type == JSON);

    is_json && request.method() == Method::POST && request.uri().path() == "/answer"
}

fn response(
    status: StatusCode,
    media_type: &'static str,
    body: impl Into<Bytes>,
) -> Response<ResponseBody> {
    let mut response = Response::new(Either::Left(Full::new(body.into())));
    *response.status_mut() = status;

    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}

/// Runs `request` in an engine process and streams its output. A client disconnect drops the body,
/// which kills the process.
fn query_engine(request: Bytes) -> StreamedBody {
    let (client, chunks) = mpsc::unbounded_channel();
    tokio::task::spawn_blocking(move || {
        let response = engine_process::run_request(&request, &client)
            .unwrap_or_else(|error| crate::playground::error_response(&error));
        // The client may have left.
        let _ = client.send(response.into());
    });
    StreamedBody(chunks)
}

/// A response body that ends when its channel closes.
struct StreamedBody(mpsc::UnboundedReceiver<Bytes>);

impl Body for StreamedBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let chunk = self.0.poll_recv(context);
        chunk.map(|chunk| chunk.map(|bytes| Ok(Frame::data(bytes))))
    }
}
