//! CDN and web server log formats, shared by trace replay and measurement parsing.
//!
//! - nginx and Apache: <https://httpd.apache.org/docs/current/logs.html#common>
//! - CloudFront: <https://docs.aws.amazon.com/AmazonCloudFront/latest/DeveloperGuide/standard-logs-reference.html>
//! - Cloudflare: <https://developers.cloudflare.com/logs/logpush/logpush-job/datasets/zone/http_requests/>

use jiff::Timestamp;
use serde::Deserialize;
use serde_json::Value;

/// The directive that opens a CloudFront log. It repeats in concatenated logs.
pub const CLOUDFRONT_VERSION: &str = "#Version:";
/// The CloudFront directive that lists the column names for subsequent lines.
pub const CLOUDFRONT_FIELDS: &str = "#Fields:";

/// An entry in Cloudflare's `http_requests` dataset. Most fields are optional because each Logpush
/// job selects its own.
///
/// `Number` is the type of the numeric response fields. Use [`IgnoredAny`](serde::de::IgnoredAny)
/// if you don't need them, so that a bad value can't fail the line.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct CloudflareLine<Number> {
    /// The request's start time, as a date string or Unix timestamp depending on the job's
    /// `timestamp_format`.
    pub edge_start_timestamp: Value,
    /// The end time, in the same format as `edge_start_timestamp`.
    pub edge_end_timestamp: Option<Value>,
    /// The edge data center's airport code.
    pub edge_colo_code: Option<String>,
    /// The HTTP method, such as `GET`.
    pub client_request_method: Option<String>,
    client_request_host: Option<String>,
    #[serde(rename = "ClientRequestURI")]
    client_request_uri: Option<String>,
    client_request_path: Option<String>,
    /// The cache status, such as `hit` or `expired`.
    pub cache_cache_status: Option<String>,
    /// The HTTP status code.
    pub edge_response_status: Option<Number>,
    /// The response size, excluding headers.
    pub edge_response_body_bytes: Option<Number>,
    /// The response size, including headers.
    pub edge_response_bytes: Option<Number>,
    /// The time to first byte at the edge, which excludes network latency to the client.
    pub edge_time_to_first_byte_ms: Option<Number>,
    /// The origin's response time, or 0 on a cache hit.
    pub origin_response_duration_ms: Option<Number>,
}

impl<Number> CloudflareLine<Number> {
    /// Reconstructs Cloudflare's default cache key (host, path, and query) from whichever parts
    /// were logged. Returns `None` if the path is missing.
    pub fn cache_key(&self) -> Option<String> {
        let host = self.client_request_host.as_deref().unwrap_or_default();
        let path_and_query = self.client_request_uri.as_deref();
        let uri = path_and_query.or(self.client_request_path.as_deref())?;
        Some(format!("{host}{uri}"))
    }
}

/// An access log line in Common or Combined Log Format, such as:
/// `192.0.2.1 - - [21/Dec/2026:08:40:09 +0530] "GET /a HTTP/1.1" 200 512 "-" "curl"`.
#[derive(Clone, Copy, Debug)]
pub struct AccessLine<'l> {
    /// The fields before the date: client address, user, and optional virtual host.
    pub sender: &'l str,
    /// The timestamp, with brackets stripped.
    pub date: &'l str,
    /// The HTTP method, such as `GET`.
    pub method: &'l str,
    /// The path and query string, or `None` if the request is malformed.
    pub path: Option<&'l str>,
    /// The rest of the line, starting with the status code and response size.
    pub response: &'l str,
}

impl<'l> AccessLine<'l> {
    /// Splits `line` into its parts, or returns `None` if it isn't an access log line.
    pub fn split(line: &'l str) -> Option<AccessLine<'l>> {
        let (sender, rest) = line.split_once(" [")?;
        let (date, rest) = rest.split_once("] \"")?;
        let (request, response) = rest.split_once("\" ")?;

        let mut words = request.split(' ');
        Some(AccessLine {
            sender,
            date,
            method: words.next()?,
            path: words.next(),
            response,
        })
    }

    /// Parses the date into seconds since the Unix epoch. Returns `None` for an invalid or pre-1970
    /// date.
    pub fn seconds(&self) -> Option<u64> {
        let timestamp = Timestamp::strptime("%d/%b/%Y:%H:%M:%S %z", self.date).ok()?;
        u64::try_from(timestamp.as_second()).ok()
    }
}
