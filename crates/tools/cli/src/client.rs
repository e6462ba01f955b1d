//! Asks the admin port of a node: what the commands beside `squorum serve` stand on.

use std::str::FromStr;
use std::time::Duration;

use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, HOST, HeaderValue};
use hyper::{Method, Request};
use serde::Serialize;
use squorum_admin_api::{OWNER_HEADER, SERVICE};
use thiserror::Error;

use crate::credentials::{CredentialsError, Signer, configured_sts};
use crate::exchange::{Address, Trust, exchange};

pub(crate) use crate::exchange::{AskError, NEXT_STEP_UNSIGNED, NodeResponse};
use crate::owner::local_owner_token;

const PORT_DEFAULT: u16 = 9325;
const SQS_PORT_DEFAULT: u16 = 9324;

/// What every command takes that asks a node.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct AdminArguments {
    /// The admin port of the node to ask
    #[arg(
        long,
        env = "SQUORUM_ADMIN",
        value_name = "URL",
        default_value = "http://localhost:9325"
    )]
    pub admin: AdminUrl,

    #[command(flatten)]
    pub trust: Trust,
}

/// `http://host:port` or `https://host:port`; the port may be left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AdminUrl(Address);

#[derive(Debug, Error)]
#[error("must be a URL such as http://localhost:9325")]
pub(crate) struct AdminUrlError;

impl FromStr for AdminUrl {
    type Err = AdminUrlError;

    fn from_str(text: &str) -> Result<AdminUrl, AdminUrlError> {
        let address = Address::parse(text, |_| PORT_DEFAULT);
        address.map(AdminUrl).ok_or(AdminUrlError)
    }
}

impl std::fmt::Display for AdminArguments {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.admin.0.fmt(f)
    }
}

impl AdminArguments {
    /// Loads the user's credentials. The admin port does not serve STS, so a role is assumed at the
    /// configured endpoint, or else at the default SQS port of the same host.
    fn signer(&self) -> Result<Option<Signer>, CredentialsError> {
        let sts = configured_sts().unwrap_or_else(|| Address {
            port: SQS_PORT_DEFAULT,
            ..self.admin.0.clone()
        });
        Signer::load(&sts, self.trust.file().as_deref())
    }
}

impl AdminUrl {
    /// Adds the owner token of a node on this machine, and a signature.
    fn prove(
        &self,
        request: Request<Bytes>,
        owner_token: Option<String>,
        signer: Option<&Signer>,
    ) -> Result<Request<Bytes>, AskError> {
        let (mut head, body) = request.into_parts();
        // No other machine is told the token of this one.
        let is_here = matches!(self.0.host.as_str(), "localhost" | "127.0.0.1" | "[::1]");
        let token = owner_token.or_else(|| is_here.then(local_owner_token).flatten());
        if let Some(token) = token {
            let token = HeaderValue::try_from(token).map_err(local)?;
            head.headers.insert(OWNER_HEADER, token);
        }
        if let Some(signer) = signer {
            signer.sign(&mut head, &body, SERVICE);
        }
        Ok(Request::from_parts(head, body))
    }
}

/// Gets `path` (with its query). Returns by the deadline, whatever hangs.
pub(crate) fn get(
    admin: &AdminArguments,
    path: &str,
    timeout: Duration,
) -> Result<NodeResponse, AskError> {
    ask(
        admin,
        request(Method::GET, path, Bytes::new()),
        None,
        timeout,
    )
}

/// The same with the proof that the node is the asker's.
pub(crate) fn get_as_owner(
    admin: &AdminArguments,
    path: &str,
    token: &str,
    timeout: Duration,
) -> Result<NodeResponse, AskError> {
    let request = request(Method::GET, path, Bytes::new());
    ask(admin, request, Some(token.to_owned()), timeout)
}

/// Posts a body as JSON. Returns by the deadline, whatever hangs.
pub(crate) fn post(
    admin: &AdminArguments,
    path: &str,
    body: &impl Serialize,
    timeout: Duration,
) -> Result<NodeResponse, AskError> {
    let body = serde_json::to_vec(body).map_err(local)?;
    ask(
        admin,
        request(Method::POST, path, body.into()),
        None,
        timeout,
    )
}

/// The same with the proof that the node is the asker's.
pub(crate) fn post_as_owner(
    admin: &AdminArguments,
    path: &str,
    token: &str,
    body: &impl Serialize,
    timeout: Duration,
) -> Result<NodeResponse, AskError> {
    let body = serde_json::to_vec(body).map_err(local)?;
    let request = request(Method::POST, path, body.into());
    ask(admin, request, Some(token.to_owned()), timeout)
}

fn request(method: Method, path: &str, body: Bytes) -> Result<Request<Bytes>, hyper::http::Error> {
    let mut request = Request::builder().method(method).uri(path);
    if !body.is_empty() {
        request = request.header(CONTENT_TYPE, "application/json");
    }
    request.body(body)
}

fn ask(
    admin: &AdminArguments,
    request: Result<Request<Bytes>, hyper::http::Error>,
    owner_token: Option<String>,
    timeout: Duration,
) -> Result<NodeResponse, AskError> {
    let mut request = request.map_err(local)?;
    let address = &admin.admin.0;
    let authority = HeaderValue::try_from(address.authority()).map_err(local)?;
    request.headers_mut().insert(HOST, authority);
    // Unusable credentials matter only if the node turns out to require a signature.
    let mut unusable = None;
    if !request.uri().path().starts_with("/health/") {
        let signer = admin.signer().unwrap_or_else(|error| {
            unusable = Some(error);
            None
        });
        request = admin.admin.prove(request, owner_token, signer.as_ref())?;
    }
    let answer = exchange(address, &admin.trust, request, timeout)?;
    match answer.status {
        401 => Err(unusable.map_or(AskError::Unsigned, |error| {
            AskError::Rejected(format!("the node requires a signature: {error}"))
        })),
        403 => {
            let reason = String::from_utf8_lossy(&answer.body).trim().to_owned();
            Err(AskError::Rejected(reason))
        }
        _ => Ok(answer),
    }
}

/// Escapes a part of a path, or a query's value. Valid names of queues and accounts need no escapes;
/// names that a user mistypes may.
pub(crate) fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for byte in text.bytes() {
        match byte {
            b'A'..=b'Z' | b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_' | b'.' => {
                escaped.push(byte.into());
            }
            _ => escaped.push_str(&format!("%{byte:02X}")),
        }
    }
    escaped
}

fn local(error: impl std::fmt::Display) -> AskError {
    AskError::Local(error.to_string())
}

#[cfg(test)]
pub(crate) mod tests {
    #![allow(clippy::unwrap_used)]
    use std::io::{Read, Write};
    use std::net::TcpListener;
    use std::thread::JoinHandle;
    use std::time::Instant;

    use super::*;

    fn asking(url: &str) -> AdminArguments {
        AdminArguments {
            admin: url.parse().unwrap(),
            trust: Trust::default(),
        }
    }

    /// Answers one request with `answer`, byte for byte; gives the request's first line.
    pub(crate) fn answer_once(answer: &str) -> (AdminArguments, JoinHandle<String>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let answer = answer.to_owned();
        let served = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                let mut byte = [0];
                stream.read_exact(&mut byte).unwrap();
                request.push(byte[0]);
            }
            stream.write_all(answer.as_bytes()).unwrap();
            let request = String::from_utf8(request).unwrap();
            request.lines().next().unwrap().to_owned()
        });
        (asking(&format!("http://127.0.0.1:{port}")), served)
    }

    pub(crate) fn http(status: &str, body: &str) -> String {
        let length = body.len();
        format!("HTTP/1.1 {status}\r\ncontent-length: {length}\r\n\r\n{body}")
    }

    #[test]
    fn urls() {
        let parse = |text: &str| text.parse::<AdminUrl>().map(|url| url.0.to_string());
        assert_eq!(parse("http://a:1").unwrap(), "http://a:1");
        assert_eq!(parse("http://a/").unwrap(), "http://a:9325");
        assert_eq!(parse("http://[::1]:2").unwrap(), "http://[::1]:2");
        assert_eq!(parse("https://a").unwrap(), "https://a:9325");
        for wrong in [
            "",
            "a",
            "a:9325",
            "ftp://a:1",
            "http://a:1/status",
            "http://:1",
        ] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn what_a_user_mistypes_stays_one_value() {
        assert_eq!(escaped("jobs-1.fifo"), "jobs-1.fifo");
        assert_eq!(escaped("a b&c=é/"), "a%20b%26c%3D%C3%A9%2F");
    }

    #[test]
    fn answers_of_any_status_are_answers() {
        let (url, served) = answer_once(&http("503 Service Unavailable", "not ready: why\n"));
        let answer = get(&url, "/health/ready", Duration::from_secs(60)).unwrap();
        assert_eq!(
            (answer.status, &answer.body[..]),
            (503, &b"not ready: why\n"[..])
        );
        assert_eq!(served.join().unwrap(), "GET /health/ready HTTP/1.1");
    }

    #[test]
    fn a_node_that_hangs_is_left_at_the_deadline() {
        // Takes connections into its queue and never answers, as a stopped process does.
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let url = asking(&format!("http://{address}"));
        let begun = Instant::now();
        let error = get(&url, "/", Duration::from_millis(200)).unwrap_err();
        assert!(matches!(error, AskError::TimedOut(_)), "{error}");
        assert!(begun.elapsed() >= Duration::from_millis(200));
    }

    #[test]
    fn who_is_not_there_is_told_from_who_breaks_off() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        drop(listener);
        let error = get(&asking(&url), "/", Duration::from_secs(60)).unwrap_err();
        assert!(matches!(error, AskError::Connect(_)), "{error}");

        let (url, served) = answer_once("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf");
        let error = get(&url, "/", Duration::from_secs(60)).unwrap_err();
        assert!(matches!(error, AskError::Unusable(_)), "{error}");
        served.join().unwrap();
    }
}
