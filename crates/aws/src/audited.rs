//! What the audit log is told of a request: every call that manages something, and every refusal.

use bytes::Bytes;
use http::header::USER_AGENT;
use http::request::Parts;
use serde_json::Value;
use squorum_audit::{ABANDONED, AuditLog, Decision, Event, EventError, Resource, UserIdentity};
use squorum_identities::Identities;
use squorum_sigv4::read_claim;
use squorum_types::{Caller, MessageId};

use crate::access::{AccessError, Requester};
use crate::front_end::From;
use crate::hex::uuid;
use crate::iam_call::IamCall;
use crate::protocol::Response;
use crate::sns;
use crate::sqs::Action;

/// A request under way. It gets its line also if its client hangs up: what it asks for may happen all the same.
pub(crate) struct Visit<'a, I: Identities> {
    pub(crate) log: &'a AuditLog,
    pub(crate) identities: &'a I,
    pub(crate) request: (&'a Parts, &'a From, &'a str),
    pub(crate) seen: Seen,
    pub(crate) is_answered: bool,
}

impl<I: Identities> Visit<'_, I> {
    pub(crate) fn answered(&mut self, response: &Response) {
        self.is_answered = true;
        self.seen
            .tell(self.log, self.identities, self.request, Some(response));
    }
}

impl<I: Identities> Drop for Visit<'_, I> {
    fn drop(&mut self) {
        if !self.is_answered && !self.seen.action.is_empty() {
            self.seen
                .tell(self.log, self.identities, self.request, None);
        }
    }
}

/// What was found out of a request on its way.
#[derive(Debug)]
pub(crate) struct Seen {
    /// `None`: he was refused before anybody knew who he is.
    pub(crate) requester: Option<Requester>,
    pub(crate) service: &'static str,
    /// Empty: unknown.
    pub(crate) action: &'static str,
    /// The request's structure in JSON.
    pub(crate) parameters: Bytes,
    /// Of the account that is asked.
    pub(crate) account: String,
    pub(crate) region: String,
    pub(crate) is_read_only: bool,
    /// It is about messages.
    pub(crate) is_data: bool,
    pub(crate) denial: Option<AccessError>,
}

impl Default for Seen {
    fn default() -> Seen {
        Seen {
            requester: None,
            service: "sqs",
            action: "",
            parameters: Bytes::new(),
            account: String::new(),
            region: String::new(),
            is_read_only: false,
            is_data: false,
            denial: None,
        }
    }
}

impl Seen {
    pub(crate) fn comes_from(&mut self, requester: &Requester, caller: &Caller) {
        self.requester = Some(requester.clone());
        self.account = caller.account.as_str().to_owned();
        self.region = caller.region.as_str().to_owned();
    }

    pub(crate) fn asks_for(&mut self, action: Action, parameters: &Bytes) {
        self.action = action.as_str();
        self.parameters = parameters.clone();
        self.is_read_only =
            action.as_str().starts_with("Get") || action.as_str().starts_with("List");
        self.is_data = matches!(
            action,
            Action::SendMessage
                | Action::SendMessageBatch
                | Action::ReceiveMessage
                | Action::DeleteMessage
                | Action::DeleteMessageBatch
                | Action::ChangeMessageVisibility
                | Action::ChangeMessageVisibilityBatch
        );
    }

    /// The same for IAM and STS.
    pub(crate) fn asks_for_identity(&mut self, call: &IamCall) {
        self.action = call.name();
        self.parameters = call.parameters().to_string().into();
        self.is_read_only = call.is_read();
    }

    /// The same for SNS. What is published stays out of the log.
    pub(crate) fn asks_for_topic(&mut self, action: sns::Action, parameters: &Value) {
        self.action = action.as_str();
        self.is_read_only = ["Check", "Get", "List"]
            .iter()
            .any(|it| self.action.starts_with(it));
        self.is_data = matches!(action, sns::Action::Publish | sns::Action::PublishBatch);
        if !self.is_data {
            self.parameters = parameters.to_string().into();
        }
    }

    /// Writes what became of the request, if anybody wants to know.
    fn tell(
        &self,
        log: &AuditLog,
        identities: &impl Identities,
        (head, from, request_id): (&Parts, &From, &str),
        response: Option<&Response>,
    ) {
        let is_refusal = response.is_some_and(|response| matches!(response.status, 401 | 403));
        if !log.is_on() || (self.is_data && !is_refusal) {
            return;
        }
        let claim = read_claim(head).ok().flatten();
        let claimed_key = claim.as_ref().map(|claim| &*claim.access_key_id);
        let identity = match &self.requester {
            Some(requester) if requester.is_judged() || requester.credential().is_some() => {
                UserIdentity::of(requester.principal(), claimed_key)
            }
            _ => UserIdentity::unproven(claimed_key),
        };
        let mut random = [0; 16];
        identities.entropy().fill(&mut random);
        let event_id = uuid(&MessageId::from_random(random).0);
        let error = response.map_or(Some(ABANDONED), |response| {
            let (code, message) = response.error.as_ref()?;
            Some(EventError { code, message })
        });
        let denied = match &self.denial {
            Some(AccessError::Denied(denial)) => Some(denial),
            _ => None,
        };
        log.write(&Event {
            time_ms: identities.now().0,
            event_id: &event_id,
            request_id,
            service: self.service,
            action: self.action,
            region: &self.region,
            source_address: Some(from.origin.address),
            endpoint: from.origin.endpoint.as_deref(),
            user_agent: head
                .headers
                .get(USER_AGENT)
                .and_then(|agent| agent.to_str().ok()),
            identity,
            parameters: serde_json::from_slice(&self.parameters).ok(),
            response: response
                .filter(|_| !self.is_read_only && error.is_none())
                .and_then(|response| serde_json::from_slice::<Value>(&response.body).ok()),
            error,
            decided_by: denied.and_then(|denial| Decision::of(&denial.verdict)),
            resource: denied.map(|denial| Resource {
                arn: &denial.resource,
                account: &self.account,
                resource_type: match self.service {
                    sns::SERVICE => "AWS::SNS::Topic",
                    _ => "AWS::SQS::Queue",
                },
            }),
            account: &self.account,
            is_read_only: self.is_read_only,
            is_data: self.is_data,
        });
    }
}
