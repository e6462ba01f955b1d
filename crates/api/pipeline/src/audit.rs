//! Builds up the audit event for a request as the request passes through the pipeline.

use parking_lot::Mutex;
use serde_json::Value;
use squorum_audit::{
    ABANDONED, AuditLog, AuditedDecision, Detail, Event, EventError, UserIdentity,
};
use squorum_policy::Principal;
use squorum_records::Records;
use squorum_sigv4::read_claim;
use squorum_types::{AccountId, Caller, MessageId, Timestamp};

use crate::{
    Action, Authentication, Call, Category, Denial, Outcome, Request, Requester, Resource,
};

/// Maximum number of resources to list in one audit event. A limit is needed because a move task
/// can involve many queues.
const RESOURCES_MAX: usize = 16;

/// A guard that writes a request's audit event when dropped. This ensures that the request is
/// audited even if the client disconnects.
pub(crate) struct Audit<'a> {
    pub(crate) log: &'a AuditLog,
    pub(crate) clock: &'a dyn Records,
    pub(crate) request: Request<'a>,
    pub(crate) event: Mutex<AuditEvent>,
}

/// The information that has been collected so far for a request's audit event.
pub(crate) struct AuditEvent {
    pub(crate) requester: Requester,
    account: String,
    region: String,
    service: &'static str,
    name: String,
    category: Category,
    resources: Vec<squorum_audit::Resource>,
    /// Whether the request failed authentication or authorization. Such requests are always
    /// audited.
    is_rejected: bool,
    /// Whether the request was authorized and has not been found to be invalid since.
    may_have_effect: bool,
    /// The outcome of the request. This is `None` if there is no response yet, and `Some(None)` if
    /// the request succeeded. If the request failed, it contains the error code and message.
    outcome: Option<Option<(&'static str, String)>>,
    pub(crate) parameters: Option<Value>,
    pub(crate) response: Option<Value>,
    pub(crate) denial: Option<Box<Denial>>,
}

/// Returns the timestamp and the ID of a new audit event.
pub(crate) fn stamp(records: &dyn Records) -> (Timestamp, MessageId) {
    let mut random = [0; 16];
    records.entropy().fill(&mut random);
    (records.now(), MessageId::from_random(random))
}

impl AuditEvent {
    pub(crate) fn new(requester: Requester, caller: &Caller, action: Action<'_>) -> Self {
        AuditEvent {
            requester,
            account: caller.account.to_string(),
            region: caller.region.to_string(),
            service: action.service,
            name: action.name.to_owned(),
            category: action.category,
            resources: Vec::new(),
            is_rejected: false,
            may_have_effect: false,
            outcome: None,
            parameters: None,
            response: None,
            denial: None,
        }
    }

    pub(crate) fn set_action(&mut self, action: Action<'_>) {
        (self.service, self.category) = (action.service, action.category);
        action.name.clone_into(&mut self.name);
    }

    pub(crate) fn set_rejected(&mut self) {
        self.is_rejected = true;
    }

    pub(crate) fn set_authorized(&mut self) {
        self.may_have_effect = true;
    }

    pub(crate) fn add_resource(&mut self, resource: &Resource<'_>) {
        if self.resources.iter().any(|known| known.arn == resource.arn) {
            return;
        }
        // If the list is full, drop its last entry to make space. We must always record the newest
        // resource, because if access is denied, that is the resource that caused the denial.
        self.resources.truncate(RESOURCES_MAX - 1);
        let owner = resource.arn.split(':').nth(4);
        self.resources.push(squorum_audit::Resource {
            arn: resource.arn.clone(),
            account: owner.unwrap_or(resource.account).to_owned(),
            resource_type: resource.kind,
        });
    }

    pub(crate) fn set_outcome(&mut self, response: &impl Outcome) {
        self.is_rejected |= matches!(response.status(), 401 | 403);
        self.may_have_effect &= !(400..500).contains(&response.status());
        let error = response.error();
        self.outcome = Some(error.map(|(code, message)| (code, message.into_owned())));
    }

    fn detail(&self) -> Detail {
        match self.category {
            Category::Write | Category::Peek if self.may_have_effect => Detail::Full,
            _ => Detail::Brief,
        }
    }

    fn write(&mut self, log: &AuditLog, clock: &dyn Records, request: Request<'_>) {
        let claim = read_claim(request.head).ok().flatten();
        let owner = Principal::root(AccountId::DEFAULT);
        let requester = &self.requester;
        let identity = match requester.credential() {
            _ if requester.method == Authentication::Owner => {
                UserIdentity::from_principal(&owner, None)
            }
            Some(it) => UserIdentity::from_principal(&it.principal, Some(&it.access_key_id)),
            None if requester.is_enforced() => {
                UserIdentity::from_principal(requester.principal(), None)
            }
            None => UserIdentity::unverified(claim.as_ref().map(|claim| &*claim.access_key_id)),
        };
        let error = self.outcome.as_ref().map_or(Some(ABANDONED), |outcome| {
            let (code, message) = outcome.as_ref()?;
            Some(EventError { code, message })
        });
        let owner_account = self
            .resources
            .iter()
            .find(|it| AccountId::parse(&it.account).is_some());
        let (now, id) = stamp(clock);
        log.write(
            request.claimant(),
            &Event {
                time_ms: now.0,
                event_id: &id.to_string(),
                request_id: request.id,
                service: self.service,
                action: &self.name,
                region: &self.region,
                source_address: Some(request.origin.address),
                endpoint: request.origin.endpoint.as_deref(),
                user_agent: request.user_agent(),
                identity,
                parameters: self.parameters.take(),
                response: self.response.take(),
                error,
                decided_by: self
                    .denial
                    .as_ref()
                    .and_then(|it| AuditedDecision::from_decision(&it.decision)),
                resources: &self.resources,
                account: owner_account.map_or(&self.account, |it| &it.account),
                is_read_only: self.category.is_read_only(),
                is_data: self.category.is_data(),
                detail: self.detail(),
            },
        );
    }
}

impl Call<'_> {
    /// Returns `true` if the node has an audit log.
    pub fn has_audit_log(&self) -> bool {
        self.pipeline.audit().is_enabled()
    }

    /// Adds a field to the `requestParameters` of the audit event. Unlike the response, the field is
    /// recorded even if the client disconnects.
    pub fn audit_parameter(&self, name: &str, value: Value) {
        self.audit(|event| {
            if let Some(Value::Object(parameters)) = &mut event.parameters {
                parameters.insert(name.to_owned(), value);
            }
        });
    }
}

impl Drop for Audit<'_> {
    fn drop(&mut self) {
        let event = self.event.get_mut();
        if event.is_rejected || event.category.is_always_audited() {
            event.write(self.log, self.clock, self.request);
        }
    }
}
