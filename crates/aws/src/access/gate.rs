use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use http::header::USER_AGENT;
use http::request::Parts;
use squorum_audit::{AuditLog, Failures};
use squorum_http::Origin;
use squorum_iam::{Authorized, Policy, Request, Verdict, judge};
use squorum_identities::{
    AccessState, Credential, CredentialError, Identities, Refusals, ScopedKey,
};
use squorum_sigv4::{Claim, SignatureError, is_normal_path, read_claim};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{QueueTags, Region};
use tokio::time::Instant;

use super::keys::{RequestKeys, RequestTags};
use super::queue_policies::QueuePolicies;
use super::{AccessError, Denial, Requester};

/// Judges requests. One for all ports of a node.
#[derive(Debug)]
pub struct Gate {
    pub(super) queue_policies: QueuePolicies,
    /// Where a cluster that takes anybody notes who would be refused.
    pub(super) refusals: Arc<Refusals>,
    nobody: Credential,
    audit: AuditLog,
    failures: Failures,
    started: Instant,
}

/// A request at the gate.
#[derive(Clone, Copy, Debug)]
pub struct Knock<'a> {
    pub head: &'a Parts,
    pub body: &'a [u8],
    pub origin: &'a Origin,
    /// Services that the signature may be for.
    pub services: &'a [&'static str],
}

/// What somebody wants to do.
#[derive(Clone, Copy)]
pub struct Demand<'a> {
    /// For example `sqs:SendMessage`.
    pub action: &'a str,
    /// The ARN of what it is done to, and the account that owns it.
    pub resource: &'a str,
    pub account: &'a str,
    pub region: &'a Region,
    pub policy: Option<&'a Policy>,
    pub(crate) tags: RequestTags<'a>,
    pub(crate) resource_tags: &'a (dyn Fn() -> QueueTags + Sync),
    /// Keys of the service that conditions may name, in lower case.
    pub(crate) service_keys: &'a [(&'a str, &'a str)],
}

impl<'a> Demand<'a> {
    /// On something that has neither a policy nor tags of its own.
    pub fn new(action: &'a str, resource: &'a str, account: &'a str, region: &'a Region) -> Self {
        Demand {
            action,
            resource,
            account,
            region,
            policy: None,
            tags: RequestTags::None,
            resource_tags: &QueueTags::new,
            service_keys: &[],
        }
    }
}

impl Gate {
    pub fn new(refusals: Arc<Refusals>, audit: AuditLog) -> Gate {
        Gate {
            queue_policies: QueuePolicies::default(),
            refusals,
            nobody: Credential::of_nobody(),
            audit,
            failures: Failures::default(),
            started: Instant::now(),
        }
    }

    pub fn audit(&self) -> &AuditLog {
        &self.audit
    }

    /// How long whoever is refused waits to hear of it: nobody tries out signatures at full speed.
    pub fn patience(&self, address: IpAddr, error: &AccessError) -> Duration {
        let now_ms = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        match error.is_failed_proof() {
            true => self.failures.note(address, now_ms),
            false => Duration::ZERO,
        }
    }

    /// Finds out who makes a request. An open cluster asks nobody; one that is prepared takes everybody, and
    /// notes who would be refused.
    pub async fn identify(
        &self,
        identities: &impl Identities,
        knock: Knock<'_>,
    ) -> Result<Requester, AccessError> {
        let mut requester = Requester {
            credential: None,
            region: None,
            service: None,
            is_noted: false,
            access: identities.access().await?,
            origin: knock.origin.clone(),
            user_agent: knock.head.headers.get(USER_AGENT).cloned(),
            now: identities.now(),
        };
        if requester.access.state == AccessState::Open {
            return Ok(requester);
        }
        match self.verify(identities, knock, &mut requester) {
            Err(error) if requester.access.state == AccessState::Prepared => {
                self.note_signature(knock, &requester, &error);
                requester.is_noted = true;
                Ok(requester)
            }
            Err(error) => Err(error),
            Ok(()) => Ok(requester),
        }
    }

    /// The same, for what nobody may do without proof even in a cluster that takes anybody.
    pub async fn identify_strictly(
        &self,
        identities: &impl Identities,
        knock: Knock<'_>,
    ) -> Result<Requester, AccessError> {
        let mut requester = self.identify(identities, knock).await?;
        match requester.access.state {
            AccessState::Open => return Err(AccessError::ClusterIsOpen),
            AccessState::Prepared => self.verify(identities, knock, &mut requester)?,
            AccessState::Closed => {}
        }
        match requester.credential {
            Some(_) => Ok(requester),
            None => Err(AccessError::MissingToken),
        }
    }

    /// The same, for scrapers of metrics, which cannot sign: they send the secret itself.
    pub async fn identify_by_secret(
        &self,
        identities: &impl Identities,
        knock: Knock<'_>,
        access_key_id: &str,
        secret: &str,
    ) -> Result<Requester, AccessError> {
        // First of all: a key that is gone elsewhere has to be gone here.
        let access = identities.access().await?;
        let credential = match identities.credential(access_key_id, None) {
            Ok(credential) => credential,
            Err(CredentialError::Unknown) => return Err(AccessError::InvalidToken),
            Err(CredentialError::Identity(error)) => return Err(error.into()),
        };
        if !credential.has_secret(secret) {
            return Err(AccessError::InvalidToken);
        }
        Ok(Requester {
            credential: Some(credential),
            region: None,
            service: None,
            is_noted: false,
            access,
            origin: knock.origin.clone(),
            user_agent: knock.head.headers.get(USER_AGENT).cloned(),
            now: identities.now(),
        })
    }

    fn verify(
        &self,
        identities: &impl Identities,
        knock: Knock<'_>,
        requester: &mut Requester,
    ) -> Result<(), AccessError> {
        let Some(claim) = read_claim(knock.head)? else {
            return Ok(());
        };
        // What is signed is the path that this one comes to, not the one that would be served.
        if !is_normal_path(knock.head.uri.path()) {
            return Err(mismatch(&claim, knock));
        }
        let service = knock
            .services
            .iter()
            .find(|service| **service == claim.service);
        claim.check_scope(service.unwrap_or(&knock.services[0]))?;
        claim.check_region(|region| Region::parse(region).is_some())?;
        claim.check_time(requester.now.0)?;
        let credential = match identities.credential(&claim.access_key_id, claim.token.as_deref()) {
            Ok(credential) => credential,
            Err(CredentialError::Unknown) => {
                // The same work as for a known key.
                let _ = check(&claim, knock, &self.nobody);
                return Err(AccessError::InvalidToken);
            }
            Err(CredentialError::Identity(error)) => return Err(error.into()),
        };
        check(&claim, knock, &credential)?.note_use(requester.now);
        if credential
            .expires_at
            .is_some_and(|end| end <= requester.now)
        {
            return Err(AccessError::ExpiredToken);
        }
        requester.region = Region::parse(&claim.region);
        requester.service = service.copied();
        requester.credential = Some(credential);
        Ok(())
    }

    /// Judges what somebody wants to do with a queue.
    pub(crate) fn authorize_queue(
        &self,
        identities: &impl Identities,
        requester: &Requester,
        action: &str,
        queue: Arc<QueueInfo>,
        tags: RequestTags<'_>,
        known_tags: &(dyn Fn() -> Result<QueueTags, ServiceError> + Sync),
    ) -> Result<Authorized<Arc<QueueInfo>>, AccessError> {
        if !requester.is_known_anywhere() {
            return Ok(Authorized::unasked(queue));
        }
        let revision = requester.access.revision;
        let policy = self.queue_policies.of(identities, &queue, revision)?;
        let (arn, info) = (queue.arn().to_string(), Arc::clone(&queue));
        let read = OnceLock::new();
        let demand = Demand {
            action,
            resource: &arn,
            account: info.account.as_str(),
            region: &info.region,
            policy: policy.as_deref(),
            tags,
            resource_tags: &|| read.get_or_init(known_tags).clone().unwrap_or_default(),
            service_keys: &[],
        };
        let verdict = self.authorize(requester, demand, queue);
        // A Deny may depend on a tag that could not be read.
        if let Some(Err(error)) = read.get() {
            tracing::error!(%error, queue = arn, "the tags that a policy asks for cannot be read");
            return Err(AccessError::Internal);
        }
        verdict
    }

    /// Judges what somebody wants to do, also in a cluster that takes anybody.
    pub fn authorize_strictly(
        &self,
        requester: &Requester,
        demand: Demand<'_>,
    ) -> Result<(), AccessError> {
        match judge(&request(requester, &keys(requester, &demand), &demand)) {
            Verdict::Allowed(_) => Ok(()),
            refusal => Err(denied(requester, demand, refusal)),
        }
    }

    /// Judges what somebody wants to do; `subject` is what it is done with.
    pub fn authorize<T>(
        &self,
        requester: &Requester,
        demand: Demand<'_>,
        subject: T,
    ) -> Result<Authorized<T>, AccessError> {
        if !requester.is_known_anywhere() {
            return Ok(Authorized::unasked(subject));
        }
        let keys = keys(requester, &demand);
        let judged = Authorized::judge(&request(requester, &keys, &demand), subject);
        judged.or_else(|(verdict, subject)| {
            let refusal = denied(requester, demand, verdict);
            if requester.is_judged() {
                return Err(refusal);
            }
            self.note(requester, demand.action, demand.resource, &refusal);
            Ok(Authorized::unasked(subject))
        })
    }
}

/// The key that a signature was made with, if it is right.
fn check(
    claim: &Claim<'_>,
    knock: Knock<'_>,
    credential: &Credential,
) -> Result<Arc<ScopedKey>, AccessError> {
    let key = credential.signing_key(&claim.day, &claim.region, &claim.service);
    match claim.check(knock.head, knock.body, &key.key) {
        Ok(()) => Ok(key),
        Err(SignatureError::DoesNotMatch) => Err(mismatch(claim, knock)),
        Err(error) => Err(error.into()),
    }
}

fn mismatch(claim: &Claim<'_>, knock: Knock<'_>) -> AccessError {
    let explanation = claim.explain(knock.head, knock.body);
    AccessError::SignatureMismatch { explanation }
}

fn keys<'a>(requester: &'a Requester, demand: &Demand<'a>) -> RequestKeys<'a> {
    RequestKeys {
        requester,
        region: demand.region,
        tags: demand.tags,
        resource_tags: demand.resource_tags,
        service_keys: demand.service_keys,
    }
}

fn request<'a>(
    requester: &'a Requester,
    keys: &'a RequestKeys<'_>,
    demand: &Demand<'a>,
) -> Request<'a> {
    Request {
        principal: requester.principal(),
        action: demand.action,
        resource: demand.resource,
        resource_account: demand.account,
        resource_policy: demand.policy,
        keys,
    }
}

fn denied(requester: &Requester, demand: Demand<'_>, verdict: Verdict) -> AccessError {
    AccessError::Denied(Box::new(Denial {
        principal: requester.principal().arn(),
        action: match demand.action.strip_prefix("sns:") {
            Some(name) => format!("SNS:{name}"),
            None => demand.action.to_ascii_lowercase(),
        },
        resource: demand.resource.to_owned(),
        verdict,
    }))
}

impl std::fmt::Debug for Demand<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Demand")
            .field("action", &self.action)
            .field("resource", &self.resource)
            .finish_non_exhaustive()
    }
}
