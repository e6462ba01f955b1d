//! Runs the pipeline steps that follow authentication.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use crate::Backend;
use parking_lot::Mutex;
use squorum_identities::{AccessState, Credential, ObservedDenial};
use squorum_policy::{Identity, Principal};
use squorum_types::service::Authorized;
use squorum_types::{AccountId, Caller};
use tracing::Instrument;

use crate::audit::{Audit, AuditEvent};
use crate::authorize::Evaluator;
use crate::caller::caller_of;
use crate::{
    AccessError, AccessRequest, Action, Authentication, Category, Operation, Options, Outcome,
    Permission, Pipeline, Request, Requester, Signature,
};

/// An authenticated request that is passing through the pipeline.
pub struct Call<'a> {
    pub backend: &'a dyn Backend,
    pub request: Request<'a>,
    pub caller: Caller,
    pub pipeline: &'a Pipeline,
    pub(crate) requester: Requester,
    /// The pending audit event, or `None` if the audit log is disabled.
    audit: Option<Box<Audit<'a>>>,
    delay: Duration,
}

/// A response that the pipeline has produced.
#[derive(Debug)]
#[non_exhaustive]
pub struct Served<R> {
    pub response: R,
    /// How long to wait before sending the response. The HTTP handler frees the request body before
    /// it starts waiting.
    pub delay: Duration,
}

impl<'a> Call<'a> {
    pub(crate) fn new(
        pipeline: &'a Pipeline,
        backend: &'a dyn Backend,
        request: Request<'a>,
        requester: Requester,
        action: Action<'_>,
    ) -> Self {
        let mut call = Call::unaudited(pipeline, backend, request, requester);
        if let Some(connection) = request.connection
            && call.requester.identifies_caller()
        {
            connection.identify(call.caller.claimant());
        }
        if pipeline.audit().is_enabled() {
            let event = AuditEvent::new(call.requester.clone(), &call.caller, action);
            call.audit = Some(Box::new(Audit {
                log: pipeline.audit(),
                clock: backend,
                request,
                event: Mutex::new(event),
            }));
        }
        call
    }

    pub(crate) fn unaudited(
        pipeline: &'a Pipeline,
        backend: &'a dyn Backend,
        request: Request<'a>,
        requester: Requester,
    ) -> Self {
        Call {
            backend,
            request,
            caller: caller_of(request, &requester),
            pipeline,
            requester,
            audit: None,
            delay: Duration::ZERO,
        }
    }

    /// Loads the operation's resource, authorizes it, executes it, and encodes and audits the result.
    pub async fn run<O>(mut self, mut operation: O) -> Served<O::Response>
    where
        O: Operation<Response: Outcome>,
    {
        let (action, request_id) = (operation.action(), self.request.id);
        self.audit(|event| event.set_action(action));
        let span = tracing::debug_span!("request", action = action.name, request_id);
        let takes_turns = action.may_be_expensive() && self.request.connection.is_some();
        let (turns, claimant) = (
            &self.pipeline.turns,
            takes_turns.then(|| self.request.claimant()),
        );
        // Box the future because it is large, and we do not want to copy it around on every
        // request.
        let steps = Box::pin(self.steps(&mut operation).instrument(span));
        let result = match claimant {
            Some(claimant) => Box::pin(turns.run(claimant, catch_panic(steps))).await,
            None => catch_panic(steps).await,
        };
        let result = result.unwrap_or_else(|| {
            let action = operation.action().name;
            tracing::error!(action, request_id, "request panicked");
            Err(AccessError::Internal.into())
        });
        self.respond(operation.encode(request_id, result))
    }

    async fn steps<O: Operation>(&mut self, operation: &mut O) -> Result<O::Output, O::Error> {
        if let Err(error) = self.admit(operation.action()) {
            return Err(self.reject_early(error).into());
        }
        (self.pipeline.rate_limiter).admit(self, operation.action())?;
        let input = operation.decode()?;
        let action = operation.action();
        let is_audited = self.audit.is_some() && action.category.is_always_audited();
        if is_audited {
            self.audit(|event| event.parameters = operation.parameters(&input));
        }
        if action.signature == Signature::WebIdentity {
            let (token, account) = operation.web_identity_token(&input)?;
            Box::pin(self.authenticate_token(token, account)).await?;
        }
        let target = operation.load(self, &input).await?;
        if is_audited || self.requester.has_policies() {
            let access = operation.describe(self, &input, &target)?;
            if let Permission::Policy(permission) = action.permission
                && let Err(error) = self.authorize(permission, &access)
            {
                self.audit(|event| event.parameters = operation.parameters(&input));
                return Err(error.into());
            }
        }
        let _share = match action.changes_metadata() {
            true => Some(Box::pin(self.pipeline.admit_change(&self.caller)).await?),
            false => None,
        };
        self.audit(AuditEvent::set_authorized);
        let target = Authorized::new(target);
        let output = operation.execute(self, input, target).await?;
        if is_audited && action.category != Category::Read {
            self.audit(|event| event.response = operation.response_elements(&output));
        }
        Ok(output)
    }

    /// Performs the access checks that do not depend on a resource, such as whether the action
    /// requires a signature.
    fn admit(&mut self, action: Action<'_>) -> Result<(), AccessError> {
        self.requester.admit(action)?;
        let has_token = matches!(action.signature, Signature::Link | Signature::WebIdentity);
        if self.requester.is_verified() || has_token {
            return Ok(());
        }
        let allowed = &self.options().allowed_hosts;
        allowed.check(&self.request.head.headers, self.request.needs_known_host)
    }

    /// Replaces the caller with a verified identity that has no access key, and enforces policies.
    pub(crate) fn identify(&mut self, account: AccountId, identity: Identity) {
        let principal = Principal::without_policies(account.to_string(), identity);
        let credential = Credential::new(String::new(), String::new(), account, principal, None);
        self.requester.credential = Some(Arc::new(credential));
        self.requester.state = AccessState::Closed;
        self.caller = caller_of(self.request, &self.requester);
        self.audit(|event| event.requester = self.requester.clone());
    }

    /// Lets the node's owner call IAM as the root user of the request's account. This has no effect
    /// on any other caller, or before the cluster has root keys.
    pub async fn act_as_root(&mut self) -> Result<(), AccessError> {
        if self.requester.method == Authentication::Owner
            && self.backend.access().await?.state != AccessState::Open
        {
            self.identify(self.caller.account.clone(), Identity::Root);
        }
        Ok(())
    }

    pub fn options(&self) -> &Options {
        &self.pipeline.options
    }

    /// Records a response in the audit event, and returns the response. A [`Port`](crate::Port)
    /// calls this method directly for requests that do not correspond to any operation.
    pub fn respond<R: Outcome>(self, response: R) -> Served<R> {
        if let Some((code, message)) = response.error() {
            tracing::debug!(
                request_id = self.request.id,
                code,
                ?message,
                "request failed"
            );
        }
        self.audit(|event| event.set_outcome(&response));
        let delay = self.delay;
        Served { response, delay }
    }

    /// Records that the request was rejected before its parameters were decoded.
    pub(crate) fn reject_early(&mut self, error: AccessError) -> AccessError {
        self.delay = self.pipeline.backoff(self.request.origin.address, &error);
        self.pipeline.rejections.count(&error);
        self.audit(AuditEvent::set_rejected);
        error
    }

    pub fn requester(&self) -> &Requester {
        &self.requester
    }

    /// Checks that the caller has `permission` on a resource, and adds the resource to the audit
    /// event.
    pub fn authorize(
        &self,
        permission: &str,
        access: &AccessRequest<'_>,
    ) -> Result<(), AccessError> {
        self.audit(|event| event.add_resource(&access.resource));
        if !self.requester.has_policies() {
            return Ok(());
        }
        let evaluator = Evaluator::for_request(self.request, &self.requester);
        let Some(denial) = evaluator.evaluate(permission, access, None)?.denial() else {
            return Ok(());
        };
        if self.requester.is_enforced() {
            self.audit(|event| event.denial = Some(denial.clone()));
            let error = AccessError::Denied(denial);
            self.pipeline.rejections.count(&error);
            return Err(error);
        }
        // If the signature was invalid, we already recorded a denial during authentication, so do
        // not record another.
        if self.requester.signature_error.is_none() {
            let credential = self.requester.credential();
            let access_key_id = credential.map_or("anonymous", |it| &it.access_key_id);
            self.pipeline.denials.record(ObservedDenial {
                access_key_id: access_key_id.to_owned(),
                source_address: self.request.origin.address.to_string(),
                action: denial.permission.clone(),
                resource: access.resource.arn.clone(),
                reason: denial.to_string(),
                count: 1,
                last_at: self.requester.now,
            });
        }
        Ok(())
    }

    /// Returns `true` if the caller has `permission` on a resource. Unlike [`Call::authorize`],
    /// this does not affect the audit log or the metrics.
    pub fn allows(
        &self,
        permission: &str,
        access: &AccessRequest<'_>,
    ) -> Result<bool, AccessError> {
        let evaluator = Evaluator::for_request(self.request, &self.requester);
        Ok(evaluator
            .evaluate(permission, access, None)?
            .denial()
            .is_none())
    }

    /// Checks that a service principal has `permission` on a resource, for example when a topic
    /// delivers a message to a queue. The caller's own permissions are not considered.
    pub fn authorize_service(
        &self,
        service: &Principal,
        permission: &str,
        access: &AccessRequest<'_>,
    ) -> Result<(), AccessError> {
        let source = service.source_arn().unwrap_or_default();
        self.background()
            .authorize(service, source, permission, access)
    }

    /// Authenticates the request again, and returns a new `Call`.
    ///
    /// An access key or a policy may change while an operation such as a long poll is waiting.
    /// After the wait, the operation can use the new `Call` to check that it is still authorized.
    pub async fn reauthenticate(&self) -> Result<Call<'a>, AccessError> {
        let method = self.requester.method.clone();
        let requester = self
            .pipeline
            .authenticate(self.backend, self.request, method);
        let requester = requester.await?;
        Ok(Call::unaudited(
            self.pipeline,
            self.backend,
            self.request,
            requester,
        ))
    }

    pub(crate) fn audit(&self, update: impl FnOnce(&mut AuditEvent)) {
        if let Some(audit) = &self.audit {
            update(&mut audit.event.lock());
        }
    }
}

impl fmt::Debug for Call<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut call = f.debug_struct("Call");
        call.field("caller", &self.caller).finish_non_exhaustive()
    }
}

/// Runs a future, and returns `None` if it panics. The panic hook has already logged the panic by
/// then.
async fn catch_panic<T>(mut future: Pin<Box<impl Future<Output = T>>>) -> Option<T> {
    let poll = |cx: &mut std::task::Context<'_>| match catch_unwind(AssertUnwindSafe(|| {
        future.as_mut().poll(cx)
    })) {
        Ok(poll) => poll.map(Some),
        Err(_) => Poll::Ready(None),
    };
    std::future::poll_fn(poll).await
}
