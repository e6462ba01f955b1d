//! The admin API client that the commands share.

mod owner;
pub mod testing;

use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use http::header::{CONTENT_TYPE, HOST, HeaderValue};
use http::{Method, Request};
use serde::Serialize;
use serde::de::DeserializeOwned;
use squorum_admin_api::session::Session;
use squorum_admin_api::{OWNER_HEADER, SERVICE};
use squorum_aws_client::variable;

use self::owner::read_owner_token;
use crate::credentials::{CredentialsError, Signer, configured_endpoint, endpoint_address, sign};
use crate::probe::check_origin;
use crate::reference::Reference;
use crate::runtime::outside_runtime;
use crate::transport::{NodeResponse, TIMEOUT, TlsArguments, exchange, while_throttled};
use crate::{Address, RequestError};

const SQS_PORT_DEFAULT: u16 = 9324;

/// A client for one node's admin port.
#[derive(Clone, Debug)]
pub struct AdminClient {
    address: Address,
    tls: TlsArguments,
    data_dir: PathBuf,
    /// An owner token that is sent even to another machine.
    owner_token: Option<OwnerToken>,
    signing: Signing,
}

#[derive(Clone, Debug)]
enum Signing {
    /// Sign with the credentials from the environment or the AWS profile.
    User,
    Fixed(Option<Signer>),
}

#[derive(Clone)]
struct OwnerToken(String);

impl std::fmt::Debug for OwnerToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OwnerToken")
    }
}

/// Returns the endpoint at which a profile's role is assumed for a request to the admin port. This is
/// the configured STS endpoint, or else the default SQS port on the same host.
pub fn sts_address(admin: &Address) -> Address {
    let sts = configured_endpoint("AWS_ENDPOINT_URL_STS").and_then(|url| endpoint_address(&url));
    sts.unwrap_or_else(|| Address {
        port: SQS_PORT_DEFAULT,
        ..admin.clone()
    })
}

impl AdminClient {
    pub(crate) fn new(address: Address, tls: TlsArguments, data_dir: PathBuf) -> AdminClient {
        AdminClient {
            address,
            tls,
            data_dir,
            owner_token: None,
            signing: Signing::User,
        }
    }

    pub fn address(&self) -> &Address {
        &self.address
    }

    /// Fails if `reference` is the URL of a queue in another cluster.
    pub fn check_reference(&self, reference: &Reference) -> Result<(), RequestError> {
        let mut origin = reference.origin.iter();
        origin.try_for_each(|origin| check_origin(origin, &self.address, &self.tls))
    }

    pub fn session(&self) -> Result<Session, RequestError> {
        self.get("/session", TIMEOUT)
    }

    /// Returns a client that authenticates with the owner token in `--data-dir`.
    pub fn as_owner(&self) -> Result<AdminClient, RequestError> {
        let token = read_owner_token(&self.data_dir).map_err(RequestError::Other)?;
        Ok(AdminClient {
            owner_token: Some(OwnerToken(token)),
            ..self.clone()
        })
    }

    /// Returns a client for the same port on `host`. It ignores the user's credentials, and signs
    /// with `signer` if there is one.
    pub fn for_host(&self, host: String, signer: Option<Signer>) -> AdminClient {
        let mut client = self.clone();
        client.address.host = host;
        client.signing = Signing::Fixed(signer);
        client
    }

    /// Sends a GET request and parses the JSON response. `path` may include a query string.
    pub fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        timeout: Duration,
    ) -> Result<T, RequestError> {
        self.parse(&self.get_raw(path, timeout)?)
    }

    /// Sends a GET request and returns the response without parsing it. An error status is returned
    /// like any other response, except for 401 and 403.
    pub fn get_raw(&self, path: &str, timeout: Duration) -> Result<NodeResponse, RequestError> {
        outside_runtime(|| self.send(Method::GET, path, None, timeout))
    }

    /// Sends a POST request with a JSON body and parses the JSON response.
    pub fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
        timeout: Duration,
    ) -> Result<T, RequestError> {
        let body = serde_json::to_vec(body).map_err(RequestError::other)?;
        self.post_bytes(path, "application/json", body.into(), timeout)
    }

    /// Sends a POST request with a body of any type and parses the JSON response.
    pub fn post_bytes<T: DeserializeOwned>(
        &self,
        path: &str,
        content_type: &str,
        body: Bytes,
        timeout: Duration,
    ) -> Result<T, RequestError> {
        self.parse(&self.send(Method::POST, path, Some((content_type, body)), timeout)?)
    }

    /// Parses the body of a successful response, or converts any other response into an error.
    pub fn parse<T: DeserializeOwned>(&self, response: &NodeResponse) -> Result<T, RequestError> {
        let body = self.successful(response.clone())?;
        serde_json::from_slice(&body).map_err(|error| {
            let reason = match error.is_data() {
                true => format!("{error}; use the `squorum` command of the node's version"),
                false => error.to_string(),
            };
            RequestError::InvalidResponse(self.address().clone(), reason)
        })
    }

    /// Returns the body of a successful response, or converts any other response into an error.
    pub fn successful(&self, response: NodeResponse) -> Result<Bytes, RequestError> {
        if response.status == 200 {
            return Ok(response.body);
        }
        let (status, message) = (response.status, response.text().trim().to_owned());
        let (address, status_text) = (self.address().clone(), format!("HTTP status {status}"));
        Err(match (status, &*message) {
            // Only the response to an unknown route has no body.
            (404, "") => RequestError::UnknownRequest(address, status_text),
            (400, text) if text.contains("unknown parameter") || text.contains("unknown field") => {
                RequestError::UnknownRequest(address, message)
            }
            (_, "") => RequestError::InvalidResponse(address, status_text),
            _ => RequestError::Rejected { status, message },
        })
    }

    fn send(
        &self,
        method: Method,
        path: &str,
        content: Option<(&str, Bytes)>,
        timeout: Duration,
    ) -> Result<NodeResponse, RequestError> {
        let address = self.address();
        let mut request = Request::builder()
            .method(method)
            .uri(path)
            .header(HOST, address.authority());
        let (content_type, body) = content.unzip();
        if let Some(content_type) = content_type {
            request = request.header(CONTENT_TYPE, content_type);
        }
        let body = body.unwrap_or_default();
        let mut request = request.body(body).map_err(|error| {
            RequestError::Other(format!("cannot build the request to {address}: {error}"))
        })?;
        // The node may not require authentication. If we can't load the credentials, save the error
        // and report it only if the node responds with 401.
        let mut credentials_error = None;
        if !path.starts_with("/health/") {
            let signer = self.signer().unwrap_or_else(|error| {
                credentials_error = Some(error);
                None
            });
            request = self.authenticate(request, signer.as_ref())?;
        }
        let response = while_throttled(
            || exchange(address, &self.tls, request.clone(), timeout),
            |result| result.as_ref().is_ok_and(|it| it.status == 429),
        )?;
        // Only check 4xx responses, because a proxy for the admin port may add the same header.
        if response.has_request_id && (400..500).contains(&response.status) {
            return Err(RequestError::NotAdminPort(address.clone()));
        }
        match (response.status, credentials_error) {
            (401, None) => Err(RequestError::Unauthenticated(address.clone())),
            (401, Some(error)) => Err(RequestError::AccessDenied(format!(
                "{address} requires authentication, but the credentials could not be loaded: {error}"
            ))),
            (403, _) => Err(RequestError::AccessDenied(
                response.text().trim().to_owned(),
            )),
            _ => Ok(response),
        }
    }

    /// Loads the user's credentials.
    pub fn signer(&self) -> Result<Option<Signer>, CredentialsError> {
        if let Signing::Fixed(signer) = &self.signing {
            return Ok(signer.clone());
        }
        // This variable leaves the AWS credential chain to another service, such as S3.
        if let Some(file) = variable("SQUORUM_CREDENTIALS_FILE") {
            return Ok(Signer::from_file(file.into())?);
        }
        Signer::load(&sts_address(self.address()), self.tls.ca.as_deref())
    }

    /// Adds an owner token and a signature to the request, if they are available.
    fn authenticate(
        &self,
        request: Request<Bytes>,
        signer: Option<&Signer>,
    ) -> Result<Request<Bytes>, RequestError> {
        let (mut head, body) = request.into_parts();
        // Only fall back to the token in the local data directory when connecting to localhost. We
        // must not send it to another machine unless the user asked us to.
        let is_local = matches!(
            self.address().host.as_str(),
            "localhost" | "127.0.0.1" | "[::1]"
        );
        let token = self.owner_token.clone().map(|OwnerToken(token)| token);
        let local_token = || is_local.then(|| read_owner_token(&self.data_dir).ok())?;
        if let Some(token) = token.or_else(local_token) {
            let token = HeaderValue::try_from(token)
                .map_err(|_| RequestError::other("the owner token contains invalid characters"))?;
            head.headers.insert(OWNER_HEADER, token);
        }
        if let Some(signer) = signer {
            sign(
                &mut head,
                &body,
                &signer.credentials,
                &signer.region,
                SERVICE,
            );
        }
        Ok(Request::from_parts(head, body))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::net::TcpListener;
    use std::time::Instant;

    use super::testing::{client, http, serve};
    use super::*;

    /// Sends a request that must fail, and checks that the error message contains the address.
    fn failure(admin: &AdminClient, timeout: Duration) -> RequestError {
        let error = admin.get::<()>("/", timeout).unwrap_err();
        assert!(
            error.to_string().contains(&admin.address().to_string()),
            "{error}"
        );
        error
    }

    #[test]
    fn get_raw_returns_error_responses() {
        let (admin, server) = serve(&[&http("503 Service Unavailable", "not ready: why\n")]);
        let response = admin
            .get_raw("/health/ready", Duration::from_secs(60))
            .unwrap();
        assert_eq!(
            (response.status, &*response.text()),
            (503, "not ready: why\n")
        );
        assert_eq!(server.join().unwrap(), ["GET /health/ready HTTP/1.1"]);
    }

    #[test]
    fn a_client_error_with_a_request_id_is_reported_as_the_wrong_port() {
        for status in ["404 Not Found", "403 Forbidden"] {
            let response = format!(
                "HTTP/1.1 {status}\r\nx-amzn-requestid: 1\r\ncontent-length: 2\r\n\r\n{{}}"
            );
            let (admin, server) = serve(&[&response]);
            let error = failure(&admin, Duration::from_secs(60));
            assert!(matches!(error, RequestError::NotAdminPort(_)), "{error}");
            server.join().unwrap();
        }
    }

    #[test]
    fn an_unknown_route_or_parameter_suggests_an_older_version() {
        for (status, body) in [
            ("404 Not Found", ""),
            ("400 Bad Request", "unknown field `a`"),
        ] {
            let (admin, server) = serve(&[&http(status, body)]);
            let error = failure(&admin, Duration::from_secs(60)).to_string();
            assert!(error.contains("older version"), "{error}");
            server.join().unwrap();
        }
    }

    #[test]
    fn a_request_to_a_hung_node_times_out() {
        // Simulate a suspended process. The kernel accepts the connection, but nothing ever
        // responds.
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let admin = client(&format!("http://{}", listener.local_addr().unwrap()));
        let start = Instant::now();
        let error = failure(&admin, Duration::from_millis(200));
        assert!(matches!(error, RequestError::TimedOut(..)), "{error}");
        assert!(start.elapsed() >= Duration::from_millis(200));
    }

    #[test]
    fn connection_errors_are_distinguished_and_include_the_address() {
        let timeout = Duration::from_secs(60);
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        drop(listener);
        let error = failure(&client(&format!("http://{address}")), timeout);
        assert!(matches!(error, RequestError::Connect(..)), "{error}");

        let mut admin = client(&format!("https://{address}"));
        admin.tls.ca = Some("no-such-file.pem".into());
        let error = failure(&admin, timeout);
        assert!(matches!(error, RequestError::Certificate(..)), "{error}");

        let (admin, server) = serve(&[
            "HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf",
            &http("502 Bad Gateway", ""),
            "",
        ]);
        for _ in 0..2 {
            let error = failure(&admin, timeout);
            assert!(
                matches!(error, RequestError::InvalidResponse(..)),
                "{error}"
            );
        }
        let error = failure(&admin, timeout);
        assert!(matches!(error, RequestError::ConnectionLost(..)), "{error}");
        server.join().unwrap();
    }
}
