//! Authorizes the work that the cluster performs as a service or as a role, such as the delivery of a
//! notification or the run of a schedule.

use std::fmt;

use squorum_audit::{AuditedDecision, Detail, Event, EventError, UserIdentity};
use squorum_identities::{Access, AccessState, ObservedDenial};
use squorum_policy::Principal;
use squorum_types::Caller;
use squorum_types::service::QueueInfo;

use crate::audit::stamp;
use crate::{AccessError, AccessRequest, Backend, Call, Denial, Pipeline, Resource};

/// The counterpart of [`Call`] for a principal that is not a network client.
#[derive(Clone, Copy)]
pub struct Background<'a> {
    pub pipeline: &'a Pipeline,
    pub backend: &'a dyn Backend,
    pub access: Access,
}

impl<'a> Call<'a> {
    /// Returns the context for the work that this request causes a service to perform.
    pub fn background(&self) -> Background<'a> {
        Background {
            pipeline: self.pipeline,
            backend: self.backend,
            access: Access {
                state: self.requester.state,
                revision: self.requester.revision,
            },
        }
    }
}

impl Background<'_> {
    /// Returns `true` if policies are evaluated, even if denials are only recorded.
    pub fn has_policies(&self) -> bool {
        self.access.state != AccessState::Open
    }

    /// Creates a resource for an existing queue, including its policy and tags.
    pub fn queue<'a>(&'a self, queue: &'a QueueInfo) -> Result<Resource<'a>, AccessError> {
        (self.pipeline).queue(self.backend, queue, self.access.revision)
    }

    /// Checks that `principal` has `permission` on a resource. Until authentication is enabled, a
    /// denial is only recorded, together with the ARN of the `source` of the work.
    pub fn authorize(
        &self,
        principal: &Principal,
        source: &str,
        permission: &str,
        access: &AccessRequest<'_>,
    ) -> Result<(), AccessError> {
        let (pipeline, now) = (self.pipeline, self.backend.now());
        match pipeline.evaluate_background(principal, now, permission, access) {
            Err(AccessError::Denied(denial)) if self.access.state == AccessState::Prepared => {
                pipeline.denials.record(ObservedDenial {
                    access_key_id: principal.arn(),
                    source_address: source.to_owned(),
                    action: permission.to_owned(),
                    resource: access.resource.arn.clone(),
                    reason: denial.to_string(),
                    count: 1,
                    last_at: now,
                });
                Ok(())
            }
            result => result,
        }
    }

    /// Counts a denial and writes its audit event, as for a request of `caller`.
    pub fn audit_denial(
        &self,
        principal: &Principal,
        (caller, source): (&Caller, &str),
        resource: &Resource<'_>,
        denial: &Denial,
    ) {
        let error = AccessError::Denied(Box::new(denial.clone()));
        self.pipeline.rejections.count(&error);
        let (service, action) = denial.permission.split_once(':').unwrap_or_default();
        let (now, id) = stamp(self.backend);
        let event = Event {
            time_ms: now.0,
            event_id: &id.to_string(),
            request_id: &caller.request_id,
            service,
            action,
            region: resource.region.as_str(),
            source_address: None,
            endpoint: None,
            user_agent: None,
            identity: UserIdentity::from_principal(principal, None),
            parameters: Some(serde_json::json!({"SourceArn": source})),
            response: None,
            error: Some(EventError {
                code: error.code(),
                message: &denial.message,
            }),
            decided_by: AuditedDecision::from_decision(&denial.decision),
            resources: &[squorum_audit::Resource {
                arn: resource.arn.clone(),
                account: resource.account.to_owned(),
                resource_type: resource.kind,
            }],
            account: resource.account,
            is_read_only: false,
            is_data: service != "sts",
            detail: Detail::Brief,
        };
        self.pipeline.audit().write(caller.claimant(), &event);
    }
}

impl fmt::Debug for Background<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut background = f.debug_struct("Background");
        background
            .field("access", &self.access)
            .finish_non_exhaustive()
    }
}
