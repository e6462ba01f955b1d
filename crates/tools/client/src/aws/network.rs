//! Chooses the node for a request, signs the request and sends it.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::header::{CONTENT_TYPE, HOST, USER_AGENT};
use http::{HeaderValue, Request, Response, Uri};
use squorum_outbound::{ClientSettings, ExchangeError, HttpClient};
use squorum_tls::{CertificateError, ClientConfig, client_config};
use squorum_types::Region;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout};

use super::failover::{Failover, Node};
use super::identity::{Identity, Profile};
use super::{CallError, Client, Service, Transport, addresses, error};
use crate::Address;
use crate::credentials::{self, Signer};
use crate::transport::{RESPONSE_BYTES_MAX, TIMEOUT, shared_client};

/// The endpoints and credentials for [`Client::connect`].
#[derive(Clone, Debug)]
pub struct ClientOptions {
    pub sqs: Address,
    /// The default is the SQS endpoint or, for Amazon SQS, the service's host in the same region.
    pub sns: Option<Address>,
    /// The default is chosen in the same way as for `sns`.
    pub lambda: Option<Address>,
    /// The default is chosen in the same way as for `sns`.
    pub scheduler: Option<Address>,
    /// The default is the region in the host name of Amazon SQS, or else the user's configured region.
    pub region: Option<Region>,
    /// The AWS profile. The default is the credentials in the environment, or else `AWS_PROFILE`.
    pub profile: Option<String>,
    /// The default is `AWS_CA_BUNDLE`, the profile's `ca_bundle` or the system's CAs.
    pub ca: Option<PathBuf>,
    /// The time after which a call that keeps failing is no longer retried.
    pub retry_for: Duration,
}

impl ClientOptions {
    pub fn new(sqs: Address) -> ClientOptions {
        ClientOptions {
            sqs,
            sns: None,
            lambda: None,
            scheduler: None,
            region: None,
            profile: None,
            ca: None,
            retry_for: Duration::from_secs(20),
        }
    }
}

impl Client {
    /// Returns a client for Squorum, AWS or an emulator, which retries transient errors. This loads
    /// the credentials and the CA certificates. Connections are opened when they are needed.
    pub async fn connect(options: ClientOptions) -> Result<Client, CallError> {
        let (sqs, ca) = (options.sqs, options.ca.or_else(credentials::ca_bundle));
        let [sns, lambda, scheduler] = [
            (options.sns, "sns"),
            (options.lambda, "lambda"),
            (options.scheduler, "scheduler"),
        ]
        .map(|(given, service)| given.unwrap_or_else(|| addresses::of_service(&sqs, service)));
        let client = HttpClient::new(ClientSettings {
            tls: load_cas([&sqs, &sns, &lambda, &scheduler], ca.as_deref())?,
            connect_timeout: Duration::from_secs(10),
            ..ClientSettings::default()
        });
        let source = Profile {
            name: options.profile,
            sqs: sqs.clone(),
            ca,
        };
        let signer = source.load().await?;
        let region = (options.region).or_else(|| Some(addresses::aws_region(&sqs)?.0));
        let region = match region.or_else(|| Some(signer.as_ref()?.region.clone())) {
            Some(region) => region,
            None => (spawn_blocking(credentials::region).await).unwrap_or_default(),
        };
        let signer = signer.into();
        let network = Network {
            route: Route::ByService {
                sqs,
                sns,
                lambda,
                scheduler,
                client,
            },
            identity: Identity::Profile { source, signer },
            agent: Some(concat!("Squorum/", env!("CARGO_PKG_VERSION"), " resources")),
            response_timeout: TIMEOUT,
            may_be_misconfigured: true.into(),
            region,
        };
        Ok(Client::with_transport(Arc::new(network), options.retry_for))
    }

    /// Returns a client that makes one attempt at `path` on one node, in the signer's region.
    pub fn of_node(
        address: &Address,
        path: &'static str,
        ca: Option<&Path>,
        signer: Signer,
    ) -> Result<Client, CallError> {
        let client = shared_client(ca.filter(|_| address.is_encrypted)).map_err(invalid_cas)?;
        let network = Network {
            route: Route::Node(address.clone(), Uri::from_static(path), client),
            identity: Identity::Fixed(signer.credentials),
            agent: None,
            response_timeout: TIMEOUT,
            may_be_misconfigured: false.into(),
            region: signer.region,
        };
        Ok(Client::with_transport(Arc::new(network), Duration::ZERO))
    }

    /// Returns a client that tries every address of every endpoint once, and then fails with
    /// [`CallError::Unavailable`]. It signs with the user's credentials.
    pub fn with_failover(
        endpoints: Vec<Address>,
        ca: Option<PathBuf>,
        region: Region,
    ) -> Result<Client, CallError> {
        let tls = load_cas(&endpoints, ca.as_deref())?;
        let checked = None.into();
        let network = Network {
            route: Route::Failover(Failover::new(endpoints, tls)),
            identity: Identity::User { ca, checked },
            agent: Some(concat!(
                "Squorum/",
                env!("CARGO_PKG_VERSION"),
                " function-run"
            )),
            response_timeout: Duration::from_secs(5),
            may_be_misconfigured: false.into(),
            region,
        };
        Ok(Client::with_transport(Arc::new(network), Duration::ZERO))
    }
}

/// Loads the CA certificates if one of the endpoints needs them.
fn load_cas<'a>(
    endpoints: impl IntoIterator<Item = &'a Address>,
    ca: Option<&Path>,
) -> Result<Option<Arc<ClientConfig>>, CallError> {
    let needs_tls = endpoints.into_iter().any(|it| it.is_encrypted);
    (needs_tls.then(|| client_config(ca)).transpose()).map_err(invalid_cas)
}

fn invalid_cas(error: CertificateError) -> CallError {
    CallError::Setup(format!("cannot load the CA certificates: {error}"))
}

#[derive(Debug)]
enum Route {
    ByService {
        sqs: Address,
        sns: Address,
        lambda: Address,
        scheduler: Address,
        client: HttpClient,
    },
    /// One node that serves every API except the REST APIs at the given path.
    Node(Address, Uri, HttpClient),
    /// The nodes of one cluster.
    Failover(Failover),
}

#[derive(Debug)]
struct Network {
    route: Route,
    identity: Identity,
    region: Region,
    agent: Option<&'static str>,
    /// Maximum time for a response, in addition to the wait time of a long poll.
    response_timeout: Duration,
    /// While this is set, a failure to connect probably means a wrong URL and is not retried. The
    /// first connection clears it.
    may_be_misconfigured: AtomicBool,
}

struct Call {
    service: Service,
    request: Request<Bytes>,
    timeout: Duration,
}

impl Transport for Network {
    fn region(&self) -> &Region {
        &self.region
    }

    fn send(
        &self,
        service: Service,
        request: Request<Bytes>,
        wait: Duration,
    ) -> BoxFuture<'_, Result<Response<Bytes>, CallError>> {
        Box::pin(self.route(Call {
            service,
            request,
            timeout: wait + self.response_timeout,
        }))
    }
}

impl Network {
    async fn route(&self, mut call: Call) -> Result<Response<Bytes>, CallError> {
        let (endpoint, client) = match &self.route {
            Route::Failover(nodes) => return self.fail_over(nodes, &call).await,
            Route::Node(address, path, client) => {
                // A REST API selects the action by the path, so its requests keep their own.
                if !matches!(call.service, Service::Lambda | Service::Scheduler) {
                    *call.request.uri_mut() = path.clone();
                }
                (address, client)
            }
            Route::ByService {
                sqs,
                sns,
                lambda,
                scheduler,
                client,
            } => match call.service {
                Service::Sns => (sns, client),
                Service::Lambda => (lambda, client),
                Service::Scheduler => (scheduler, client),
                Service::Iam | Service::Sts if addresses::aws_region(sqs).is_some() => {
                    let problem =
                        "roles and users cannot be applied to AWS; move them to a separate file";
                    return Err(CallError::Setup(problem.to_owned()));
                }
                Service::Sqs | Service::Iam | Service::Sts => (sqs, client),
            },
        };
        // This deadline also covers renewing the credentials.
        let attempt = timeout(call.timeout, self.attempt(endpoint, client, &call)).await;
        attempt.map_err(|_| CallError::TimedOut(call.timeout))?
    }

    async fn fail_over(&self, nodes: &Failover, call: &Call) -> Result<Response<Bytes>, CallError> {
        let current = nodes.current.lock().clone();
        if let Some(node) = &current {
            if let Ok(result) = self.attempt_at(node, call).await {
                return result;
            }
            *nodes.current.lock() = None;
        }
        let (candidates, mut failures) = nodes.nodes().await;
        for node in candidates {
            match self.attempt_at(&node, call).await {
                Ok(result) => {
                    *nodes.current.lock() = result.is_ok().then_some(node);
                    return result;
                }
                Err(failure) => failures.push(failure),
            }
        }
        failures.dedup();
        Err(CallError::Unavailable(failures.join("; ")))
    }

    /// Returns the result of the call, or a description of a failure that another node may not have.
    async fn attempt_at(
        &self,
        node: &Node,
        call: &Call,
    ) -> Result<Result<Response<Bytes>, CallError>, String> {
        let result = self.attempt(&node.endpoint, &node.client, call).await;
        let reason = match &result {
            Ok(response) => error::reported_by(response).and_then(|it| it.node_failure()),
            // A role is assumed at the node, so this may only mean that the node is down.
            Err(CallError::Setup(_)) => {
                let uri = node.endpoint.locate(&Uri::default()).unwrap_or_default();
                let probed = node.client.probe(&uri).await;
                probed.err().as_ref().map(ExchangeError::to_string)
            }
            Err(error) => error.node_failure(),
        };
        let Some(reason) = reason else {
            return Ok(result);
        };
        let address = node.socket.map(tracing::field::display);
        tracing::debug!(address, reason, "a request to a node failed");
        *node.failed_at.lock() = Some(Instant::now());
        Err(format!("{}: {reason}", node.endpoint))
    }

    async fn attempt(
        &self,
        address: &Address,
        client: &HttpClient,
        call: &Call,
    ) -> Result<Response<Bytes>, CallError> {
        let credentials = self.identity.credentials(address).await?;
        let is_anonymous = credentials.is_none();
        let (mut head, body) = call.request.clone().into_parts();
        head.headers.insert(HOST, self.host(address)?);
        if let Some(agent) = self.agent.map(HeaderValue::from_static) {
            head.headers.insert(USER_AGENT, agent);
        }
        if let Some(key) = credentials.or_else(|| self.identity.placeholder(&self.region)) {
            credentials::sign(&mut head, &body, &key, &self.region, call.service.name());
        }
        head.uri =
            (address.locate(&head.uri)).map_err(|error| CallError::Setup(error.to_string()))?;
        let response = client.exchange(Request::from_parts(head, body), RESPONSE_BYTES_MAX);
        let response = timeout(call.timeout, response).await;
        let response = response.map_err(|_| CallError::TimedOut(call.timeout))?;
        let is_unsent = response.as_ref().is_err_and(ExchangeError::is_unsent);
        let is_misconfigured = (self.may_be_misconfigured).fetch_and(is_unsent, Ordering::Relaxed);
        let response = match response.map_err(|error| CallError::Exchange(address.clone(), error)) {
            Err(error) if is_unsent && is_misconfigured => Err(CallError::Setup(error.to_string())),
            response => response,
        }?;
        if response.status().is_success() && !is_from_aws_api(&response) {
            let problem = format!("the server at {address} does not serve the AWS APIs");
            return Err(CallError::Setup(format!("{problem}; check --endpoint-url")));
        }
        // The endpoint's own message would be about the placeholder key.
        if is_anonymous
            && matches!(self.identity, Identity::Profile { .. })
            && error::reported_by(&response)
                .is_some_and(|it| it.is_denied() && !it.lacks_root_keys())
        {
            return Err(CallError::Setup(format!(
                "{address} requires authentication; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or select an AWS profile"
            )));
        }
        Ok(response)
    }

    /// Returns the `Host` header. Like the AWS SDKs, a client that may talk to AWS omits the
    /// default port.
    fn host(&self, address: &Address) -> Result<HeaderValue, CallError> {
        let host = match self.route {
            Route::ByService { .. } => address.host_header(),
            Route::Node(..) | Route::Failover(_) => address.authority(),
        };
        HeaderValue::try_from(host).map_err(|error| CallError::Setup(error.to_string()))
    }
}

/// Distinguishes AWS and its emulators from web servers that answer every request with status 200.
fn is_from_aws_api(response: &Response<Bytes>) -> bool {
    let headers = response.headers();
    let content_type = headers.get(CONTENT_TYPE).and_then(|it| it.to_str().ok());
    headers.contains_key("x-amzn-requestid")
        || content_type.is_some_and(|it| it.contains("x-amz-json"))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[tokio::test]
    async fn an_attempt_times_out_while_it_waits_for_credentials() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let address = Address::parse(&url, |_| 80).unwrap();
        let response_timeout = Duration::from_millis(50);
        let network = Network {
            route: Route::Node(address, Uri::from_static("/"), HttpClient::trusting(None)),
            identity: Identity::User {
                ca: None,
                checked: None.into(),
            },
            region: Region::default(),
            agent: None,
            response_timeout,
            may_be_misconfigured: false.into(),
        };
        let Identity::User { checked, .. } = &network.identity else {
            unreachable!()
        };
        let _renewal = checked.lock().await;

        let sent = network.send(Service::Sqs, Request::default(), Duration::ZERO);
        let error = timeout(TIMEOUT, sent).await.unwrap().unwrap_err();
        assert!(matches!(error, CallError::TimedOut(it) if it == response_timeout));
    }
}
