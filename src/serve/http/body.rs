//! Reads request bodies under size, time, and memory limits.

use std::time::Duration;

use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::StatusCode;
use hyper::body::Incoming;
use serde::de::DeserializeOwned;
use tokio::time::timeout;

use super::rejection::Rejection;
use crate::store::MemoryLimit;

/// Time limit for receiving an entire request body.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The server drains a rejected body up to this size, so the client can read the error response.
const MAX_DRAIN_BYTES: usize = 200 << 20;

/// Buffers a request body, rejecting it if it exceeds `limit` bytes.
///
/// Only bytes already received count against `memory`, and uploads never wait on each other, so a
/// stalled client can't cause head-of-line blocking.
pub(crate) async fn read(
    body: Incoming,
    limit: usize,
    memory: MemoryLimit,
) -> Result<Bytes, Rejection> {
    match timeout(TIMEOUT, collect(body, limit, memory)).await {
        Ok(result) => result,
        Err(_) => Err(Rejection::new(
            StatusCode::REQUEST_TIMEOUT,
            "The body did not arrive in time",
        )),
    }
}

/// Reads and deserializes a JSON body of up to `limit` bytes.
pub(crate) async fn read_json<T: DeserializeOwned>(
    body: Incoming,
    limit: usize,
    memory: MemoryLimit,
) -> Result<T, Rejection> {
    let bytes = read(body, limit, memory).await?;
    serde_json::from_slice(&bytes)
        .map_err(|error| Rejection::bad_request(format!("Invalid request: {error}")))
}

async fn collect(
    mut body: Incoming,
    limit: usize,
    memory: MemoryLimit,
) -> Result<Bytes, Rejection> {
    let mut bytes = Vec::new();
    let mut size = 0;
    let mut memory_check = Ok(());
    while size <= MAX_DRAIN_BYTES
        && let Some(frame) = body.frame().await
    {
        let frame = frame.map_err(|_| Rejection::bad_request("The body is incomplete"))?;
        let Ok(data) = frame.into_data() else {
            continue;
        };

        size += data.len();
        memory_check = memory_check.and_then(|()| memory.check());
        if size <= limit && memory_check.is_ok() {
            bytes.extend_from_slice(&data);
        } else {
            bytes = Vec::new();
        }
    }

    if size > limit {
        return Err(Rejection::too_large(format!(
            "Value length of {size} exceeds limit of {limit}."
        )));
    }
    memory_check?;
    // Drop excess capacity, because the store's byte quota counts a value's length, not its
    // allocation size.
    Ok(bytes.into_boxed_slice().into())
}

/// Extracts the named parts from a `multipart/form-data` body. Returns `None` if the body is
/// malformed.
pub(crate) fn form_parts<'b, const N: usize>(
    content_type: &str,
    body: &'b [u8],
    names: [&str; N],
) -> Option<[Option<&'b [u8]>; N]> {
    let boundary = content_type
        .split(';')
        .find_map(|parameter| parameter.trim().strip_prefix("boundary="))?;
    let separator = format!("\r\n--{}", boundary.trim_matches('"'));
    let separator = separator.as_bytes();

    let mut parts = [None; N];
    // The first boundary has no leading CRLF.
    let mut rest = body.strip_prefix(&separator[2..])?;
    while let Some(remaining_parts) = rest.strip_prefix(b"\r\n") {
        let (part, after) = split_once(remaining_parts, separator)?;
        let (head, content) = split_once(part, b"\r\n\r\n")?;

        let head = String::from_utf8_lossy(head);
        let position = names
            .iter()
            .position(|name| head.contains(&format!(" name=\"{name}\"")));
        if let Some(position) = position {
            parts[position] = Some(content);
        }
        rest = after;
    }
    Some(parts)
}

/// Splits `bytes` around the first occurrence of `separator`.
fn split_once<'b>(bytes: &'b [u8], separator: &[u8]) -> Option<(&'b [u8], &'b [u8])> {
    let start = bytes
        .windows(separator.len())
        .position(|window| window == separator)?;
    Some((&bytes[..start], &bytes[start + separator.len()..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that a form splits only at a complete boundary. The body uses the format that
    /// browsers send (RFC 7578, section 4).
    #[test]
    fn splits_form_at_boundary() {
        let body = b"--xy\r\nContent-Disposition: form-data; name=\"value\"; filename=\"blob\"\r\n\
                     Content-Type: a/b\r\n\r\n\
                     one\r\n--x\r\n--xy\r\nContent-Disposition: form-data; name=\"metadata\"\r\n\
                     \r\n{}\r\n\
                     --xy--\r\n";
        let parts = form_parts(
            "multipart/form-data; boundary=xy",
            body,
            ["metadata", "value"],
        );
        assert_eq!(parts, Some([Some(&b"{}"[..]), Some(&b"one\r\n--x"[..])]));
        assert_eq!(
            form_parts("multipart/form-data; boundary=z", body, ["value"]),
            None
        );
    }
}
