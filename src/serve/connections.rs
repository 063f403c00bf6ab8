//! Accepts HTTP connections and routes requests by path.

use std::convert::Infallible;
use std::future::{Future, poll_fn};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::task::Poll;
use std::time::Duration;

use hyper::body::Incoming;
use hyper::header::{CONTENT_TYPE, HeaderValue, X_CONTENT_TYPE_OPTIONS};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};

use edgelag_base::LocationIx;

use crate::control;
use crate::http::rejection::Rejection;
use crate::http::response::{Response, error_response};
use crate::http::server::Server;
use crate::workers_kv::{binding, rest_api};

/// New clients wait once this many connections are open.
const MAX_CONNECTIONS: u64 = 16_384;
/// Grace period for a closing connection to finish sending its response.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);
/// The server disconnects a client that takes this long to send its request headers or leaves a
/// response unread for this long.
const IDLE_TIMEOUT: Duration = Duration::from_mins(1);
/// How often to try evicting an idle connection while a new client waits for a slot.
const EVICTION_INTERVAL: Duration = Duration::from_millis(1);
/// Size limit for the request line and headers combined.
const MAX_HEAD_BYTES: usize = 64 << 10;

/// Limits the number of open connections across all ports.
#[derive(Debug)]
pub(crate) struct Connections {
    slots: Arc<Semaphore>,
    /// Wakes the longest-waiting connection task, which closes its connection if idle.
    eviction: Notify,
}

impl Connections {
    pub(crate) fn new(ports: usize) -> Connections {
        Connections {
            slots: Arc::new(Semaphore::new(max_connections(ports))),
            eviction: Notify::new(),
        }
    }

    /// Acquires a connection slot, evicting idle connections until one frees up.
    async fn reserve(&self) -> Option<OwnedSemaphorePermit> {
        let mut acquire = pin!(Arc::clone(&self.slots).acquire_owned());
        loop {
            match timeout(EVICTION_INTERVAL, acquire.as_mut()).await {
                Ok(permit) => return permit.ok(),
                Err(_) => self.eviction.notify_one(),
            }
        }
    }
}

/// Returns how many concurrent connections to allow under the file descriptor limit.
///
/// The soft limit is often only 1,024 per process, so this function tries to raise it first.
#[cfg(unix)]
fn max_connections(ports: usize) -> usize {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    /// File descriptors set aside for anything other than connections and listeners.
    const RESERVED_FDS: u64 = 128;
    // Each port needs two descriptors: the listener and one connection waiting for a slot.
    let overhead = RESERVED_FDS + 2 * ports as u64;

    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let target = (MAX_CONNECTIONS + overhead).min(maximum.unwrap_or(u64::MAX));
    if current.is_some_and(|current| current < target) {
        // Best effort: on failure, the existing limit stays in effect.
        let _ = setrlimit(
            Resource::Nofile,
            Rlimit {
                current: Some(target),
                maximum,
            },
        );
    }

    let fd_limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    fd_limit.saturating_sub(overhead).clamp(1, MAX_CONNECTIONS) as usize
}

#[cfg(not(unix))]
fn max_connections(_ports: usize) -> usize {
    MAX_CONNECTIONS as usize
}

/// Runs the accept loop for one port, spawning a task per connection.
pub(crate) async fn accept(
    listener: TcpListener,
    location: Option<LocationIx>,
    server: Arc<Server>,
    connections: Arc<Connections>,
) {
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            // This usually means that file descriptors ran out or the client disconnected.
            sleep(Duration::from_millis(10)).await;
            continue;
        };
        let Some(permit) = connections.reserve().await else {
            return;
        };

        let server = Arc::clone(&server);
        let connections = Arc::clone(&connections);
        tokio::spawn(async move {
            serve_connection(stream, location, &server, &connections).await;
            drop(permit);
        });
    }
}

/// Serves requests until the connection closes or goes idle.
///
/// If the client disconnects, hyper drops the in-flight request's future, which cancels its work.
async fn serve_connection(
    stream: TcpStream,
    location: Option<LocationIx>,
    server: &Server,
    connections: &Connections,
) {
    // Disable Nagle's algorithm, which can delay the tail of a long response until an ACK arrives.
    // A failure here only costs latency.
    let _ = stream.set_nodelay(true);

    // Each request increments this counter on entry and exit, so an odd value means a handler is
    // running.
    let activity = AtomicU32::new(0);
    let service = service_fn(async |request| {
        activity.fetch_add(1, Ordering::Relaxed);
        let response = respond(server, request, location).await;
        activity.fetch_add(1, Ordering::Relaxed);
        Ok::<_, Infallible>(response)
    });
    let mut connection = pin!(
        http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(IDLE_TIMEOUT)
            .max_buf_size(MAX_HEAD_BYTES)
            .serve_connection(TokioIo::new(stream), service)
    );

    loop {
        let before = activity.load(Ordering::Relaxed);
        let mut eviction = pin!(connections.eviction.notified());
        // Ignore connection errors, since there's no client left to notify.
        let close_or_eviction = poll_fn(|context| match connection.as_mut().poll(context) {
            Poll::Ready(_) => Poll::Ready(true),
            Poll::Pending => eviction.as_mut().poll(context).map(|()| false),
        });
        let is_closed = timeout(IDLE_TIMEOUT, close_or_eviction)
            .await
            .unwrap_or(false);
        if is_closed {
            return;
        }

        let is_idle = before.is_multiple_of(2) && before == activity.load(Ordering::Relaxed);
        if is_idle {
            connection.as_mut().graceful_shutdown();
            let _ = timeout(SHUTDOWN_TIMEOUT, connection).await;
            return;
        }
    }
}

async fn respond(
    server: &Server,
    request: Request<Incoming>,
    location: Option<LocationIx>,
) -> Response {
    let mut response = match route(server, request, location).await {
        Ok(response) => response,
        Err(rejection) => error_response(&rejection),
    };

    // Prevent MIME sniffing, so a browser never runs a stored value as a page from this origin.
    let headers = response.headers_mut();
    headers
        .entry(CONTENT_TYPE)
        .or_insert(HeaderValue::from_static("application/octet-stream"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}

/// Dispatches a request by path to the control API, the REST API, or the Workers binding.
async fn route(
    server: &Server,
    request: Request<Incoming>,
    location: Option<LocationIx>,
) -> Result<Response, Rejection> {
    let header = |name: &str| request.headers().get(name).map(HeaderValue::as_bytes);
    let is_page = false;
    if let Err(reason) = server.hosts.check(header, is_page) {
        return Err(Rejection::new(StatusCode::FORBIDDEN, reason));
    }

    let path = request.uri().path();
    if path.starts_with("/edgelag/") {
        control::respond(server, &request).await
    } else if path.starts_with("/client/v4/") {
        Ok(rest_api::respond(server, request).await)
    } else {
        binding::respond(server, request, location).await
    }
}
