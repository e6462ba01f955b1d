//! URLs of functions and subscriptions, and the prefixes that `--push-allow` lists.
//!
//! A URL is normalized when it is parsed, and requests are sent to the normalized form. The path
//! that is checked against a prefix is therefore the path that the server receives.

use std::fmt;

use percent_encoding::percent_decode_str;
use thiserror::Error;
use url::{Position, Url};

const URL_BYTES_MAX: usize = 2_048;
const MASK: &str = "****";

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

/// Replaces the password in a URL with asterisks, and leaves the rest exactly as it is, as the lists
/// of the SNS API do. Use [`mask_secrets`] for any other output.
pub fn mask_password(url: &str) -> String {
    let masked = split_credentials(url).and_then(|(scheme, credentials, host)| {
        let (user, _) = credentials.split_once(':')?;
        Some(format!("{scheme}://{user}:{MASK}{host}"))
    });
    masked.unwrap_or_else(|| url.to_owned())
}

/// Replaces the parts of a URL that commonly hold a secret with asterisks: the password, a user name
/// without a password, the values in the query, and the fragment. The URL does not have to be valid.
pub fn mask_secrets(url: &str) -> String {
    let url = match split_credentials(url) {
        // In an invalid URL, the `@` may be part of the query, so the rest cannot be shown either.
        Some((scheme, credentials, _)) if credentials.contains(['?', '#']) => {
            return format!("{scheme}://{MASK}");
        }
        Some((scheme, credentials, host)) => match credentials.split_once(':') {
            None | Some((_, "")) => format!("{scheme}://{MASK}{host}"),
            Some((user, _)) => format!("{scheme}://{user}:{MASK}{host}"),
        },
        None => url.to_owned(),
    };
    let (url, fragment) = match url.split_once('#') {
        Some((url, _)) => (url, format!("#{MASK}")),
        None => (url.as_str(), String::new()),
    };
    let Some((path, query)) = url.split_once('?') else {
        return format!("{url}{fragment}");
    };
    let parameters = query.split('&').map(|it| match it.split_once('=') {
        // A token without a name may end in base64 padding.
        Some((name, value)) if !matches!(value, "" | "=") => format!("{name}={MASK}"),
        _ => MASK.to_owned(),
    });
    format!("{path}?{}{fragment}", Vec::from_iter(parameters).join("&"))
}

/// Applies [`mask_secrets`] to each URL in a text, such as an error message that quotes its input.
pub fn mask_urls(text: &str) -> String {
    let is_delimiter = |it: char| it.is_whitespace() || matches!(it, '"' | '`');
    let words = text.split_inclusive(is_delimiter).map(|part| {
        let (word, delimiter) = part.split_at(part.trim_end_matches(is_delimiter).len());
        match word.contains("://") {
            true => mask_secrets(word) + delimiter,
            false => part.to_owned(),
        }
    });
    words.collect()
}

/// Splits a URL into its scheme, its credentials and the rest, which starts with `@`.
fn split_credentials(url: &str) -> Option<(&str, &str, &str)> {
    let (scheme, rest) = url.split_once("://")?;
    // In an invalid URL, the password may contain an unescaped delimiter.
    let searched = match Url::parse(url) {
        Ok(_) => rest.split(['/', '?', '#']).next()?,
        Err(_) => rest,
    };
    let (credentials, host) = rest.split_at(searched.rfind('@')?);
    Some((scheme, credentials, host))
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
        self.0.fmt(f)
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
        assert_eq!(format!("{url:?}"), "http://u:****@[::1]:81/a?****#****");
    }

    #[test]
    fn tokens_are_masked_wherever_a_url_commonly_has_them() {
        for (url, masked) in [
            ("http://h/a", "http://h/a"),
            ("http://h/a?token=s&b=s", "http://h/a?token=****&b=****"),
            ("http://h?s&s=&s==", "http://h?****&****&****"),
            ("http://h/?a=s@s;b=s?s", "http://h/?a=****"),
            ("http://h/#a=s?b", "http://h/#****"),
            ("http://s@h/", "http://****@h/"),
            ("http://s:@h/", "http://****@h/"),
            ("http://u:s@h/?a=s", "http://u:****@h/?a=****"),
            ("http://u:s?s@h/", "http://****"),
            ("http://[/?a=s@s", "http://****"),
            ("h/hook?a=s", "h/hook?a=****"),
        ] {
            assert_eq!(mask_secrets(url), masked);
            assert_eq!(mask_secrets(masked), masked);
        }
        assert_eq!(
            mask_urls("why?\n2 | a=\"http://u:s@h/?b=s\" is `http://h?s`"),
            "why?\n2 | a=\"http://u:****@h/?b=****\" is `http://h?****`"
        );
        assert_eq!(mask_password("http://u:p@h?a=b"), "http://u:****@h?a=b");
    }
}
