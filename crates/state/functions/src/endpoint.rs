//! URLs of functions and subscriptions, and the prefixes that `--push-allow` lists.
//!
//! A URL is normalized when it is parsed, and requests are sent to the normalized form. The path
//! that is checked against a prefix is therefore the path that the server receives.

use std::fmt;

use percent_encoding::percent_decode_str;
use thiserror::Error;
use url::{Position, Url};

use crate::mask::{MASK, mask_password, mask_secrets};

const URL_BYTES_MAX: usize = 2_048;
/// Minimum length of a path segment or a query value that is masked wherever a response has it.
const TOKEN_BYTES_MIN: usize = 16;

/// An `http` or `https` URL. `Display` and `Debug` [mask its secrets](mask_secrets).
#[derive(Clone, PartialEq, Eq)]
pub struct EndpointUrl(Url);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum UrlError {
    #[error("the URL must start with http:// or https://")]
    Scheme,
    #[error("the URL must not contain spaces, backslashes or control characters")]
    Characters,
    #[error("the URL must not be longer than {URL_BYTES_MAX} bytes")]
    TooLong,
    #[error("the URL is invalid: {0}")]
    Syntax(#[from] url::ParseError),
    #[error("a URL prefix must not contain a user name, a query, a fragment or a wildcard")]
    NotAPrefix,
}

impl EndpointUrl {
    pub fn parse(text: &str) -> Result<EndpointUrl, UrlError> {
        let (scheme, rest) = text.split_once("://").ok_or(UrlError::Scheme)?;
        if !matches!(scheme.to_ascii_lowercase().as_str(), "http" | "https") {
            return Err(UrlError::Scheme);
        }
        if text.len() > URL_BYTES_MAX {
            return Err(UrlError::TooLong);
        }
        // The parser would silently repair these mistakes, and the result could be another URL than
        // the one that the user intended.
        if text.contains(|it: char| it.is_whitespace() || it.is_control() || it == '\\') {
            return Err(UrlError::Characters);
        }
        if rest.starts_with('/') {
            return Err(url::ParseError::EmptyHost.into());
        }
        Ok(EndpointUrl(Url::parse(text)?))
    }

    pub fn is_https(&self) -> bool {
        self.0.scheme() == "https"
    }

    /// Returns the host name or IP address. An IPv6 address has no brackets.
    pub fn host(&self) -> &str {
        let host = self.0.host_str().unwrap_or_default();
        host.trim_matches(['[', ']'])
    }

    pub fn port(&self) -> u16 {
        self.0.port_or_known_default().unwrap_or_default()
    }

    pub fn path(&self) -> &str {
        self.0.path()
    }

    /// Returns the URL to request, which has no credentials and no fragment.
    pub fn request_url(&self) -> String {
        let rest = &self.0[Position::BeforeHost..Position::AfterQuery];
        format!("{}://{rest}", self.0.scheme())
    }

    /// Returns the URL with its query, but with the password masked.
    pub(crate) fn without_password(&self) -> String {
        mask_password(self.0.as_str())
    }

    /// Masks the secrets of this URL in a response, because error pages often quote the request.
    pub fn mask_in(&self, response: &str) -> String {
        let target = &self.0[Position::BeforePath..Position::AfterQuery];
        let whole = [target, self.path()].into_iter().filter(|it| *it != "/");
        let tokens = target.split(['/', '?', '&', '=']);
        let secrets = whole.chain(tokens.filter(|it| it.len() >= TOKEN_BYTES_MIN));
        secrets.fold(response.to_owned(), |text, it| text.replace(it, MASK))
    }

    /// Returns the decoded user name and password, if the URL has either.
    pub fn credentials(&self) -> Option<(String, String)> {
        let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let (user, password) = (self.0.username(), self.0.password());
        (!user.is_empty() || password.is_some())
            .then(|| (decode(user), decode(password.unwrap_or_default())))
    }
}

impl fmt::Display for EndpointUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&mask_secrets(self.0.as_str()))
    }
}

impl fmt::Debug for EndpointUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A scheme, host, port and path below which subscriptions may call any URL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AllowedPrefix(EndpointUrl);

impl AllowedPrefix {
    pub fn parse(text: &str) -> Result<AllowedPrefix, UrlError> {
        let url = EndpointUrl::parse(text)?;
        match url.credentials().is_some() || text.contains(['?', '#', '*']) {
            true => Err(UrlError::NotAPrefix),
            false => Ok(AllowedPrefix(url)),
        }
    }

    /// Returns `true` if `url` has the same scheme, host and port as the prefix, and its path starts
    /// with all segments of the prefix's path.
    pub fn covers(&self, url: &EndpointUrl) -> bool {
        let prefix = self.0.path().trim_end_matches('/');
        let is_below = |rest: &str| {
            let is_at_boundary = rest.is_empty() || rest.starts_with('/');
            is_at_boundary && (prefix.is_empty() || !may_traverse(rest))
        };
        self.0.0.origin() == url.0.origin() && url.path().strip_prefix(prefix).is_some_and(is_below)
    }
}

impl fmt::Display for AllowedPrefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.0.fmt(f)
    }
}

/// Returns `true` if some servers would resolve this normalized path to a parent directory. Such
/// servers decode a path before they split it, decode it twice, or ignore parameters after a `;`.
fn may_traverse(path: &str) -> bool {
    path.split('/').any(|segment| {
        let once = percent_decode_str(segment).decode_utf8_lossy();
        let twice = percent_decode_str(&once).decode_utf8_lossy();
        twice.contains(['/', '\\']) || twice.split(';').next() == Some("..")
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn covers(prefix: &str, url: &str) -> bool {
        let prefix = AllowedPrefix::parse(prefix).unwrap();
        EndpointUrl::parse(url).is_ok_and(|url| prefix.covers(&url))
    }

    #[test]
    fn a_prefix_covers_whole_path_segments_of_the_same_origin() {
        for url in [
            "https://example.com/hooks",
            "https://EXAMPLE.com:443/hooks/a?next=/../x",
            "https://user:secret@example.com/hooks/",
            "https://example.com/other/../hooks/a",
        ] {
            assert!(covers("https://example.com/hooks/", url), "{url}");
        }
        for url in [
            "http://example.com/hooks",
            "https://example.com:8443/hooks",
            "https://example.com.test/hooks",
            "https://example.com@other.test/hooks",
            "https://other.test\\@example.com/hooks",
            "https://other.test#@example.com/hooks",
            "https://example.com/",
            "https://example.com/hooks-old",
            "https://example.com/hooks/../admin",
            "https://example.com/hooks/%2E%2e/admin",
            "https://example.com/hooks/..%2Fadmin",
            "https://example.com/hooks/..%5cadmin",
            "https://example.com/hooks/%252e%252e/admin",
            "https://example.com/hooks/..;/admin",
        ] {
            assert!(!covers("https://example.com/hooks", url), "{url}");
        }
        assert!(covers("http://example.com", "http://example.com/a%2Fb"));
        // Nodes of different versions compare a digest of this text.
        let prefix = AllowedPrefix::parse("http://h/hooks").unwrap();
        assert_eq!(prefix.to_string(), "http://h/hooks");
    }

    #[test]
    fn a_prefix_has_only_an_origin_and_a_path() {
        for text in [
            "example.com",
            "*",
            "https://*.example.com",
            "http://a:b@c",
            "http://a/?b",
        ] {
            assert!(AllowedPrefix::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn passwords_are_masked_even_in_invalid_urls() {
        for (url, masked) in [
            ("http://u:p@h/a@b", "http://u:****@h/a@b"),
            ("http://u:p@q@h", "http://u:****@h"),
            ("http://u:p/q@h", "http://u:****@h"),
            ("http://h:80/a@b", "http://h:80/a@b"),
            (
                "arn:aws:sqs:us-east-1:000000000000:q",
                "arn:aws:sqs:us-east-1:000000000000:q",
            ),
        ] {
            assert_eq!(mask_password(url), masked);
        }
        let url = EndpointUrl::parse("http://u:p%40@[::1]:81/a?b#c").unwrap();
        assert_eq!(url.credentials(), Some(("u".to_owned(), "p@".to_owned())));
        assert_eq!(url.request_url(), "http://[::1]:81/a?b");
        let path = mask_secrets("/a");
        assert_eq!(
            format!("{url:?}"),
            format!("http://u:****@[::1]:81{path}?****#****")
        );
    }

    #[test]
    fn a_response_does_not_quote_the_secrets() {
        let url = EndpointUrl::parse("http://h/a/0123456789abcdef?b=c").unwrap();
        let response = r"/a/0123456789abcdef?b=c, /a/0123456789abcdef or \/a\/0123456789abcdef";
        assert_eq!(url.mask_in(response), r"****, **** or \/a\/****");
        assert_eq!(
            EndpointUrl::parse("http://h").unwrap().mask_in("a/b"),
            "a/b"
        );
    }
}
