//! State that is shared by all requests on a node.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::Backend;
use squorum_audit::{AuditLog, SignatureThrottle};
use squorum_identities::{Credential, ObservedDenials};
use squorum_shares::{Pool, Share};
use squorum_types::Caller;
use squorum_types::service::{Quota, QuotaUsage};
use tokio::time::{Instant, timeout};

use crate::metrics::Rejections;
use crate::queue::QueuePolicies;
use crate::rate_limit::RateLimiter;
use crate::turns::Turns;
use crate::{
    AccessError, AllowedHosts, AuthenticationRequired, Call, Port, RejectionCounts, Request,
    Requester, Served,
};

/// Maximum number of concurrent changes to the metadata. The metadata group applies changes in order
/// of arrival, so this limits how many changes of one caller can be ahead of another caller's.
const CHANGES_MAX: usize = 64;
const CHANGE_WAIT_MAX: Duration = Duration::from_secs(10);

/// Node settings that apply to every request.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The reason for which the node rejects all clients unless authentication is enabled.
    pub authentication_required: Option<AuthenticationRequired>,
    pub allowed_hosts: AllowedHosts,
    /// The OIDC issuers whose tokens authenticate a caller.
    pub issuers: squorum_oidc::Verifier,
    /// Whether to accept an unsigned `Unsubscribe` request even if it does not include the token
    /// from an `UnsubscribeURL`.
    pub allows_unsigned_unsubscribe: bool,
    /// Whether a request for a queue that does not exist creates the queue.
    pub auto_creates_queues: bool,
    /// Maximum number of requests per second for each access key.
    pub request_rate: Quota,
}

/// Authenticates, authorizes and audits requests. All ports of a node share a single pipeline.
#[derive(Debug)]
pub struct Pipeline {
    pub(crate) options: Options,
    pub(crate) rejections: Rejections,
    pub(crate) rate_limiter: RateLimiter,
    pub(crate) queue_policies: QueuePolicies,
    /// Records the requests that would have been denied if authentication were enabled.
    pub(crate) denials: Arc<ObservedDenials>,
    /// A dummy credential. If a request uses an unknown access key, we check its signature against
    /// this one, so that response times do not reveal whether the key exists.
    pub(crate) decoy: Credential,
    pub turns: Turns,
    changes: Pool,
    audit: AuditLog,
    failures: SignatureThrottle,
    started: Instant,
}

impl Pipeline {
    pub fn new(denials: Arc<ObservedDenials>, audit: AuditLog) -> Pipeline {
        Pipeline {
            options: Options::default(),
            rejections: Rejections::default(),
            rate_limiter: RateLimiter::default(),
            queue_policies: QueuePolicies::default(),
            denials,
            decoy: Credential::dummy(),
            turns: Turns::default(),
            changes: Pool::new(CHANGES_MAX),
            audit,
            failures: SignatureThrottle::default(),
            started: Instant::now(),
        }
    }

    pub fn with_options(self, options: Options) -> Pipeline {
        Pipeline { options, ..self }
    }

    pub fn rejections(&self) -> RejectionCounts {
        self.rejections.read()
    }

    /// Returns the number of requests that exceeded the rate limit of their access key.
    pub fn rate_rejections(&self) -> u64 {
        self.rate_limiter.rejected.get()
    }

    /// Returns the recent request rates of the callers that have a limit.
    pub fn rate_usage(&self) -> Vec<QuotaUsage> {
        self.rate_limiter.usage(Instant::now())
    }

    pub(crate) async fn admit_change(&self, caller: &Caller) -> Result<Share, AccessError> {
        let share = timeout(CHANGE_WAIT_MAX, self.changes.acquire(caller.claimant(), 1));
        share.await.map_err(|_| AccessError::Unavailable)
    }

    pub fn audit(&self) -> &AuditLog {
        &self.audit
    }

    /// Runs a request through all steps of the pipeline.
    pub async fn serve<P: Port>(
        &self,
        backend: &dyn Backend,
        port: P,
        request: Request<'_>,
    ) -> Served<P::Response> {
        let requester = match port.authentication(backend).await {
            Ok(method) => self.authenticate(backend, request, method).await,
            Err(error) => Err(error),
        };
        match requester {
            Ok(requester) => {
                let call = Call::new(self, backend, request, requester, port.action());
                port.route(call).await
            }
            Err(error) => {
                let requester = Requester::unchecked(backend);
                let mut call = Call::new(self, backend, request, requester, port.action());
                let error = call.reject_early(error);
                call.respond(port.reject(error))
            }
        }
    }

    /// Returns how long to delay the response to a rejected request. If the request failed
    /// authentication, we record the failure and delay the response in order to slow down attempts
    /// to guess a secret.
    pub(crate) fn backoff(&self, address: IpAddr, error: &AccessError) -> Duration {
        let now_ms = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        match error.is_failed_authentication() {
            true => self.failures.record_failure(address, now_ms),
            false => Duration::ZERO,
        }
    }
}
