//! A function that is defined in the node's settings and is called over HTTP.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE, USER_AGENT};
use http::{HeaderValue, Request, Response};
use squorum_aws_client::NodeCredentials;
use squorum_functions::{Format, FunctionSettings};
use squorum_outbound::HttpClient;
use squorum_shares::{Membership, Pool, Share};
use squorum_types::{Claimant, Region, Timestamp};
use tokio::time::{Instant, timeout_at};

use super::response::interpret;
use super::{Function, Invocation, Outcome, PAYLOAD_BYTES_MAX};
use crate::client::{BodyLimit, Network, Transport, TransportError, post_to};

/// Maximum time to wait for AWS credentials. It is short because messages are hidden meanwhile.
const CREDENTIALS_WAIT: Duration = Duration::from_secs(1);
const AGENT: &str = concat!("Squorum/", env!("CARGO_PKG_VERSION"));
/// Additional time for Lambda or an emulator to report the function's own timeout.
const INVOKE_GRACE: Duration = Duration::from_secs(2);
const CONNECT_TIMEOUT_MAX: Duration = Duration::from_secs(3);
/// Maximum time for which a call to the Runtime Interface Emulator keeps its slot.
const EMULATOR_CALL_MAX: Duration = Duration::from_secs(15 * 60);

/// A configured function, as seen by one job. All jobs share its concurrency limit and connections.
pub(crate) struct RemoteFunction {
    shared: Arc<Shared>,
    claimant: Claimant,
    /// Makes the jobs of other owners leave a tenth of the slots free.
    _membership: Option<Membership>,
}

struct Shared {
    settings: FunctionSettings,
    slots: Pool,
    transport: Arc<dyn Transport>,
    credentials: Option<NodeCredentials>,
}

impl RemoteFunction {
    /// Creates a function that is called through `transport`, or over the network if that is `None`.
    pub(crate) fn new(settings: FunctionSettings, transport: Option<Arc<dyn Transport>>) -> Self {
        // The attempt to connect must time out before the call does. Otherwise an unreachable
        // function would look like one that hangs, and its messages would become dead letters.
        let connect_timeout = CONNECT_TIMEOUT_MAX.min(settings.timeout / 2);
        let client = || Network::for_function(connect_timeout, settings.concurrency as usize);
        let shared = Shared {
            slots: Pool::fillable(settings.concurrency as usize),
            transport: transport.unwrap_or_else(|| Arc::new(client())),
            credentials: (settings.signing_region.as_ref()).map(|region| {
                NodeCredentials::new(HttpClient::trusting(None).into(), region.as_str())
            }),
            settings,
        };
        RemoteFunction {
            shared: Arc::new(shared),
            claimant: Claimant::default(),
            _membership: None,
        }
    }

    pub(crate) fn charged_to(&self, claimant: Claimant) -> RemoteFunction {
        RemoteFunction {
            shared: Arc::clone(&self.shared),
            claimant,
            _membership: Some(self.shared.slots.join(claimant)),
        }
    }

    pub(crate) fn settings(&self) -> &FunctionSettings {
        &self.shared.settings
    }

    async fn request(&self, invocation: Invocation) -> Result<Request<Bytes>, String> {
        let settings = self.settings();
        let mut request = post_to(&settings.url, invocation.payload)?;
        let headers = request.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        headers.insert(USER_AGENT, HeaderValue::from_static(AGENT));
        headers.extend(invocation.headers);
        if let Some((user, password)) = settings.url.credentials() {
            let value = http_auth::basic::encode_credentials(&user, &password);
            headers.extend(HeaderValue::try_from(value).map(|value| (AUTHORIZATION, value)));
        }
        match self
            .shared
            .credentials
            .as_ref()
            .zip(settings.signing_region.as_ref())
        {
            Some((credentials, region)) => Box::pin(Self::sign(request, credentials, region)).await,
            None => Ok(request),
        }
    }

    async fn sign(
        request: Request<Bytes>,
        credentials: &NodeCredentials,
        region: &Region,
    ) -> Result<Request<Bytes>, String> {
        let found = credentials.get(CREDENTIALS_WAIT).await;
        let found = found.map_err(|error| format!("cannot load AWS credentials: {error}"))?;
        let credentials = squorum_sigv4::Credentials {
            access_key_id: found.access_key_id().to_owned(),
            secret: found.secret_access_key().to_owned(),
            token: found.session_token().map(str::to_owned),
        };
        let Timestamp(now_ms) = SystemTime::now().into();
        let (mut head, body) = request.into_parts();
        squorum_sigv4::sign(
            &mut head,
            &body,
            &credentials,
            region.as_str(),
            "lambda",
            now_ms,
        );
        Ok(Request::from_parts(head, body))
    }

    /// Sends a request in a task that keeps `slot` until the call ends, even if the caller has stopped
    /// waiting. The emulator keeps working after a disconnect, and a second call would crash it.
    async fn post_to_emulator(
        &self,
        slot: &Arc<Share>,
        request: Request<Bytes>,
        limit: BodyLimit,
    ) -> Result<Response<Bytes>, TransportError> {
        let (shared, slot) = (Arc::clone(&self.shared), Arc::clone(slot));
        let call = tokio::spawn(async move {
            let longest = EMULATOR_CALL_MAX.max(shared.settings.timeout + INVOKE_GRACE);
            let response = shared.transport.post(request, limit);
            let response = timeout_at(Instant::now() + longest, response).await;
            drop(slot);
            response
        });
        let lost = || Err(TransportError::ConnectionLost("timed out".to_owned()));
        call.await.ok().and_then(Result::ok).unwrap_or_else(lost)
    }
}

impl Function for RemoteFunction {
    type Slot = Arc<Share>;

    async fn reserve(&self) -> Arc<Share> {
        Arc::new(self.shared.slots.acquire(self.claimant, 1).await)
    }

    async fn invoke(&self, slot: &mut Arc<Share>, invocation: Invocation) -> Outcome {
        // A large batch takes several calls, and an earlier one may have timed out.
        if Arc::strong_count(slot) > 1 {
            return Outcome::unavailable("the emulator is still working on a call".to_owned());
        }
        let FunctionSettings {
            format, timeout, ..
        } = *self.settings();
        let request = match self.request(invocation).await {
            Ok(request) => request,
            Err(reason) => return Outcome::unavailable(reason),
        };
        let grace = if format == Format::Invoke {
            INVOKE_GRACE
        } else {
            Duration::ZERO
        };
        let limit = match format {
            Format::Sqsd => BodyLimit::Start,
            Format::Invoke | Format::Http => BodyLimit::Bytes(PAYLOAD_BYTES_MAX),
        };
        let response = match self.settings().is_emulator() {
            true => Box::pin(self.post_to_emulator(slot, request, limit)),
            false => self.shared.transport.post(request, limit),
        };
        match timeout_at(Instant::now() + timeout + grace, response).await {
            Ok(Ok(response)) => {
                if response.status() == http::StatusCode::FORBIDDEN {
                    self.shared
                        .credentials
                        .iter()
                        .for_each(NodeCredentials::expire);
                }
                interpret(self.settings(), response)
            }
            Ok(Err(error @ TransportError::NotConnected(_))) => {
                Outcome::unavailable(error.to_string())
            }
            Ok(Err(error)) => Outcome::Failed(error.to_string().into()),
            Err(_) => {
                let seconds = timeout.as_secs();
                Outcome::Failed(format!("the function timed out after {seconds} s").into())
            }
        }
    }
}

impl fmt::Debug for RemoteFunction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.settings().fmt(f)
    }
}
