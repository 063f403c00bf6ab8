//! Protects the local servers from DNS rebinding and cross-site request forgery (CSRF). Any page
//! open in the user's browser can send requests to localhost.

use std::net::IpAddr;

use clap::Args;

const LOCALHOST: &str = "localhost";
/// Hostnames that are always safe because nobody can register them. workerd, the Cloudflare Workers
/// runtime, uses `fake-host` in KV namespace requests.
const RESERVED_NAMES: [&str; 2] = [LOCALHOST, "fake-host"];

/// The hostname allowlist for a local server.
#[derive(Clone, Debug, Args)]
pub struct AllowedHosts {
    /// Accept requests for this hostname, in addition to localhost and IP addresses; repeatable
    #[arg(long, value_name = "NAME")]
    allow_host: Vec<String>,
}

impl AllowedHosts {
    /// Validates a request's `Host`, `Origin`, and fetch metadata headers. Set `is_page` to let
    /// other sites link to the requested URL.
    ///
    /// # Errors
    /// Returns the rejection reason if the host isn't allowed (possible DNS rebinding) or the
    /// request is cross-site.
    pub fn check<'h>(
        &self,
        header: impl Fn(&str) -> Option<&'h [u8]>,
        is_page: bool,
    ) -> Result<(), String> {
        let request = RequestHeaders::read(header);

        let name = strip_port(&request.host);
        if !is_canonical_ip(name) && !self.allows_name(name) {
            return Err(format!(
                "Unknown host; to allow it, start edgelag with --allow-host {}",
                name.escape_default()
            ));
        }

        let follows_link = is_page && request.is_navigation();
        if request.is_cross_origin() || (request.is_cross_site() && !follows_link) {
            return Err("Cross-site requests are not allowed".to_owned());
        }
        Ok(())
    }

    fn allows_name(&self, name: &str) -> bool {
        let allowed = self.allow_host.iter().map(String::as_str);
        allowed
            .chain(RESERVED_NAMES)
            .any(|allowed| allowed.eq_ignore_ascii_case(name))
    }
}

/// The browser-set headers that identify a request's target and initiator. All values are
/// lowercased.
struct RequestHeaders {
    /// The `Host` header, including any port.
    host: String,
    origin: Option<String>,
    fetch_site: Option<String>,
    fetch_destination: Option<String>,
}

impl RequestHeaders {
    fn read<'h>(header: impl Fn(&str) -> Option<&'h [u8]>) -> RequestHeaders {
        let text = |name| header(name).map(|value| String::from_utf8_lossy(value).to_lowercase());
        RequestHeaders {
            // Browsers always send `Host`, so a request without it can't come from a malicious
            // page.
            host: text("host").unwrap_or_else(|| LOCALHOST.to_owned()),
            origin: text("origin"),
            fetch_site: text("sec-fetch-site"),
            fetch_destination: text("sec-fetch-dest"),
        }
    }

    fn is_cross_origin(&self) -> bool {
        let Some(origin) = &self.origin else {
            return false;
        };
        match origin.split_once("://") {
            Some((_scheme, host)) => host != self.host,
            None => true,
        }
    }

    /// Returns `true` if `Sec-Fetch-Site` reports an initiator from another origin. The value
    /// `none` is safe: it means the user typed the URL or opened a bookmark.
    fn is_cross_site(&self) -> bool {
        !matches!(
            self.fetch_site.as_deref(),
            None | Some("same-origin" | "none")
        )
    }

    fn is_navigation(&self) -> bool {
        self.fetch_destination.as_deref() == Some("document")
    }
}

fn strip_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        // Don't mistake a colon inside an IPv6 literal like `[::1]` for the port separator.
        Some((name, port)) if !port.contains(']') => name,
        _ => host,
    }
}

/// Returns `true` if `name` is an IP address that is neither unspecified (`0.0.0.0`) nor
/// IPv4-mapped. Both forms can reach this machine, but browsers don't send them the fetch metadata
/// headers that reveal a cross-site request.
fn is_canonical_ip(name: &str) -> bool {
    let Ok(address) = name.trim_matches(['[', ']']).parse::<IpAddr>() else {
        return false;
    };
    !address.is_unspecified() && address == address.to_canonical()
}
