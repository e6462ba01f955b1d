//! Prevents web pages from sending requests to a node through a user's browser.
//!
//! A malicious page can send cross-origin requests to any address that the browser can reach. By
//! using DNS rebinding, it can also read the responses. However, the page cannot control the
//! `Origin`, `Sec-Fetch-Site` and `Host` headers, so we can use those headers to detect both kinds
//! of attack. These checks are skipped for requests with verified credentials.

use std::net::IpAddr;

use http::header::{AUTHORIZATION, HOST, ORIGIN};
use http::request::Parts;
use http::uri::Authority;
use http::{HeaderMap, Method, Uri};

use crate::AccessError;

/// The host names that clients without credentials may use to reach a node.
#[derive(Clone, Debug, Default)]
pub struct AllowedHosts {
    /// The allowed host names, in lowercase. A pattern such as `*.example.com` matches any
    /// subdomain, and `*` matches any host.
    names: Vec<String>,
    public_url: Option<Authority>,
}

impl AllowedHosts {
    /// Creates the list of allowed hosts. On failure, returns a message that describes the first
    /// invalid name.
    pub fn new(names: &[String], public_url: Option<&str>) -> Result<AllowedHosts, String> {
        let is_valid = |name: &&String| {
            let name = name.strip_prefix("*.").unwrap_or(name);
            let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_');
            name == "*"
                || is_address(name)
                || (name.starts_with(|c| c != '.') && name.chars().all(is_allowed))
        };
        if let Some(name) = names.iter().find(|name| !is_valid(name)) {
            return Err(format!(
                "{name:?} is not a host name; specify a name without a scheme or a port, \
                 such as queues.example.com or *.example.com"
            ));
        }
        Ok(AllowedHosts {
            names: names.iter().map(|name| normalized(name)).collect(),
            public_url: public_url.and_then(authority_of),
        })
    }

    /// Rejects cross-origin requests and unknown host names. If `needs_known_host` is true, the
    /// `Host` header is checked even if the request does not appear to come from a browser.
    pub fn check(&self, headers: &HeaderMap, needs_known_host: bool) -> Result<(), AccessError> {
        let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or("?"));
        let (origin, site) = (text(ORIGIN.as_str()), text("sec-fetch-site"));
        let checks_host = needs_known_host || origin.is_some() || !self.names.is_empty();
        if (!checks_host && site.is_none()) || self.names.iter().any(|name| name == "*") {
            return Ok(());
        }
        let host = text(HOST.as_str());
        let authority = host.and_then(|host| host.parse::<Authority>().ok());
        let is_other_site = site.is_some_and(|site| !matches!(site, "same-origin" | "none"));
        let is_foreign = match origin.map(authority_of) {
            None => is_other_site,
            Some(None) => true,
            Some(Some(origin)) if self.is_listed(origin.host()) => false,
            Some(Some(origin)) => {
                let is_own = [&authority, &self.public_url].into_iter().flatten();
                is_other_site || !is_own.into_iter().any(|own| is_same(own, &origin))
            }
        };
        if is_foreign {
            return Err(AccessError::CrossOrigin);
        }
        // A request without a `Host` header cannot have come from a browser, so allow it.
        match checks_host
            && host.is_some()
            && !authority.is_some_and(|it| self.is_known_host(it.host()))
        {
            true => Err(AccessError::UnknownHost),
            false => Ok(()),
        }
    }

    fn is_known_host(&self, host: &str) -> bool {
        let host = normalized(host);
        let is_public = self
            .public_url
            .as_ref()
            .is_some_and(|url| normalized(url.host()) == host);
        let is_local = host == "localhost" || host.ends_with(".localhost");
        is_public || is_local || is_address(&host) || self.is_listed(&host)
    }

    fn is_listed(&self, host: &str) -> bool {
        let host = normalized(host);
        self.names.iter().any(|name| match name.strip_prefix('*') {
            Some(suffix) => host.ends_with(suffix),
            None => *name == host,
        })
    }
}

/// Returns `true` if a request may have come from a web page without an `Origin` header.
///
/// Browsers add that header to all but GET and HEAD requests, in which a page can also imitate a
/// signature. Only the other signed requests, which are those of the SDKs, are certain to reveal a page.
pub fn may_hide_browser(head: &Parts) -> bool {
    matches!(head.method, Method::GET | Method::HEAD) || !head.headers.contains_key(AUTHORIZATION)
}

fn authority_of(url: &str) -> Option<Authority> {
    let url = url.parse::<Uri>().ok()?;
    url.scheme().and(url.authority().cloned())
}

/// Returns `true` if two authorities are equal, ignoring ports 80 and 443. Browsers omit default
/// ports from `Origin`, but a proxy may add one to `Host`.
fn is_same(one: &Authority, other: &Authority) -> bool {
    let port = |it: &Authority| it.port_u16().filter(|port| !matches!(port, 80 | 443));
    normalized(one.host()) == normalized(other.host()) && port(one) == port(other)
}

fn normalized(host: &str) -> String {
    host.trim_matches(['[', ']'])
        .trim_end_matches('.')
        .to_ascii_lowercase()
}

fn is_address(host: &str) -> bool {
    normalized(host).parse::<IpAddr>().is_ok()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use http::HeaderName;

    use super::*;

    const FOREIGN: Result<(), AccessError> = Err(AccessError::CrossOrigin);
    const UNKNOWN: Result<(), AccessError> = Err(AccessError::UnknownHost);

    fn check(names: &[&str], headers: &str) -> Result<(), AccessError> {
        let names: Vec<_> = names.iter().map(ToString::to_string).collect();
        let allowed = AllowedHosts::new(&names, Some("https://public.example")).unwrap();
        let headers = headers.split(", ").map(|header| {
            let (name, value) = header.split_once(": ").unwrap();
            (name.parse::<HeaderName>().unwrap(), value.parse().unwrap())
        });
        allowed.check(&headers.collect(), false)
    }

    #[test]
    fn without_a_list_only_browsers_are_restricted() {
        for (headers, expected) in [
            ("host: node1:9324", Ok(())),
            ("host: node1:9324, sec-fetch-site: none", Ok(())),
            (
                "host: localhost:9324, origin: http://localhost:9324",
                Ok(()),
            ),
            ("host: [::1]:9324, origin: http://[::1]:9324", Ok(())),
            (
                "host: 10.0.0.1:9324, origin: https://public.example",
                Ok(()),
            ),
            (
                "host: public.example:443, origin: https://PUBLIC.example",
                Ok(()),
            ),
            (
                "host: localhost:9324, origin: http://localhost:3000",
                FOREIGN,
            ),
            ("host: localhost:9324, origin: null", FOREIGN),
            (
                "host: localhost:9324, origin: https://evil.example",
                FOREIGN,
            ),
            ("host: localhost:9324, sec-fetch-site: cross-site", FOREIGN),
            ("host: localhost:9324, sec-fetch-site: same-site", FOREIGN),
            (
                "host: evil.example:9324, origin: http://evil.example:9324",
                UNKNOWN,
            ),
            (
                "host: 127.0.0.1.evil.example, origin: http://127.0.0.1.evil.example",
                UNKNOWN,
            ),
        ] {
            assert_eq!(check(&[], headers), expected, "{headers}");
        }
    }

    #[test]
    fn a_list_applies_to_every_request() {
        for (headers, expected) in [
            ("host: node1:9324", Ok(())),
            ("host: NODE1.:9324", Ok(())),
            ("host: a.internal", Ok(())),
            ("host: 10.0.0.1", Ok(())),
            (
                "host: node1, origin: https://app.internal, sec-fetch-site: cross-site",
                Ok(()),
            ),
            ("host: node2", UNKNOWN),
            ("host: notinternal", UNKNOWN),
            ("host: a b", UNKNOWN),
        ] {
            assert_eq!(
                check(&["node1", "*.internal"], headers),
                expected,
                "{headers}"
            );
        }
        assert_eq!(check(&["*"], "host: x, origin: null"), Ok(()));
    }

    #[test]
    fn names_have_no_scheme_or_port() {
        for name in ["http://a", "a:9324", "a*", "*.", ".a", "a/b"] {
            assert!(
                AllowedHosts::new(&[name.to_owned()], None).is_err(),
                "{name}"
            );
        }
    }
}
