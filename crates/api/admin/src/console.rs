//! Serves the files of the web console, which are embedded in the binary.
//!
//! The files contain no data about the cluster, so they bypass the request pipeline. They are
//! available without credentials, during startup and without a quorum.

use bytes::Bytes;
use http::header::{
    ALLOW, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, IF_NONE_MATCH, LOCATION,
    REFERRER_POLICY, X_FRAME_OPTIONS,
};
use http::request::Parts;
use http::{HeaderName, HeaderValue, Method, Response, StatusCode};
use twox_hash::XxHash3_64;

use crate::reply::Reply;

macro_rules! bundled {
    ($name:literal) => {
        include_bytes!(concat!("../../../../console/dist/", $name))
    };
}

/// The path, content type and contents of each file.
#[rustfmt::skip]
const FILES: [(&str, &str, &[u8]); 4] = [
    ("/console/", "text/html; charset=utf-8", bundled!("index.html")),
    ("/console/app.js", "text/javascript; charset=utf-8", bundled!("app.js")),
    ("/console/app.css", "text/css; charset=utf-8", bundled!("app.css")),
    ("/console/icon.svg", "image/svg+xml", bundled!("icon.svg")),
];

const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
    img-src 'self' data:; connect-src 'self'; frame-ancestors 'none'; base-uri 'none'; \
    form-action 'none'";

#[rustfmt::skip]
const HEADERS: [(HeaderName, &str); 5] = [
    (CONTENT_SECURITY_POLICY, POLICY),
    (X_FRAME_OPTIONS, "DENY"),
    // With `no-referrer`, browsers would send `Origin: null` on the page's own POST requests.
    (REFERRER_POLICY, "same-origin"),
    (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
    // The file names do not change between versions, so browsers must revalidate their copies.
    (CACHE_CONTROL, "no-cache"),
];

struct File {
    path: &'static str,
    content_type: &'static str,
    contents: &'static [u8],
    etag: String,
}

pub(crate) struct Console([File; FILES.len()]);

impl Console {
    pub(crate) fn new() -> Console {
        Console(FILES.map(|(path, content_type, contents)| File {
            path,
            content_type,
            contents,
            etag: format!("\"{:016x}\"", XxHash3_64::oneshot(contents)),
        }))
    }

    /// Returns `true` if `path` belongs to the console or redirects to it.
    pub(crate) fn owns(path: &str) -> bool {
        matches!(path, "/" | "/console") || path.starts_with("/console/")
    }

    pub(crate) fn respond(&self, head: &Parts) -> Reply {
        if head.method != Method::GET && head.method != Method::HEAD {
            return Reply::text(StatusCode::METHOD_NOT_ALLOWED, "the method must be GET")
                .with_header(ALLOW, "GET,HEAD");
        }
        let path = head.uri.path();
        if matches!(path, "/" | "/console") {
            // The location is relative, so that it also works behind a proxy's path prefix.
            return Reply::text(StatusCode::FOUND, "the console is at console/")
                .with_header(LOCATION, "console/");
        }
        let path = path.strip_suffix("index.html").unwrap_or(path);
        match self.0.iter().find(|file| file.path == path) {
            Some(file) => file.respond(head),
            None => Reply::text(StatusCode::NOT_FOUND, "the console has no such file"),
        }
    }
}

impl File {
    fn respond(&self, head: &Parts) -> Reply {
        let cached = head.headers.get(IF_NONE_MATCH).map(HeaderValue::to_str);
        // A proxy that compresses the file turns its tag into a weak one by adding a prefix.
        let is_cached = matches!(cached, Some(Ok(tags)) if tags.contains(&self.etag));
        let mut response = Response::new(Bytes::new());
        match is_cached {
            true => *response.status_mut() = StatusCode::NOT_MODIFIED,
            false => *response.body_mut() = Bytes::from_static(self.contents),
        }
        let own = [(CONTENT_TYPE, self.content_type), (ETAG, &self.etag)];
        let headers = HEADERS.into_iter().chain(own);
        headers.fold(Reply::from(response), |reply, (name, value)| {
            reply.with_header(name, value)
        })
    }
}
