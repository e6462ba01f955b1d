//! What the audit log is told of requests to the admin port: every change, look at messages and refusal.

use std::time::Duration;

use http::StatusCode;
use http::header::USER_AGENT;
use http::request::Parts;
use serde_json::Value;
use squorum_audit::{ABANDONED, Event, EventError, UserIdentity};
use squorum_aws::{AccessError, Requester};
use squorum_http::Origin;
use squorum_iam::Principal;
use squorum_identities::Identities;
use squorum_store::Store;
use squorum_types::{AccountId, MessageId, Region};

use crate::door::{Refusal, SERVICE, Visitor, is_peek, is_read};
use crate::state::Running;

/// A request that was let in or not. Its line is written when it is dropped, so also if its client hangs up.
pub(crate) struct Visit<'a, S: Store> {
    pub(crate) running: Option<Running<S>>,
    pub(crate) head: &'a Parts,
    pub(crate) body: &'a [u8],
    pub(crate) origin: &'a Origin,
    pub(crate) admitted: &'a Result<Visitor, Refusal>,
    /// Of the response, once there is one.
    pub(crate) status: Option<StatusCode>,
}

impl<S: Store> Visit<'_, S> {
    pub(crate) fn answered(&mut self, status: StatusCode) {
        self.status = Some(status);
    }

    /// How long whoever is refused waits to hear of it.
    pub(crate) fn patience(&self, error: &AccessError) -> Duration {
        let gate = self.running.as_ref().map(|running| &running.gate);
        gate.map_or(Duration::ZERO, |gate| {
            gate.patience(self.origin.address, error)
        })
    }

    /// Code and message, unless the request has succeeded.
    fn error(&self) -> Option<(&'static str, String)> {
        match (self.admitted, self.status) {
            (Err(Refusal { error, .. }), _) => Some((error.code(), error.to_string())),
            (Ok(_), Some(status)) if status.is_success() => None,
            (Ok(_), Some(status)) => Some(("RequestFailed", status.to_string())),
            (Ok(_), None) => Some((ABANDONED.code, ABANDONED.message.to_owned())),
        }
    }
}

impl<S: Store> Drop for Visit<'_, S> {
    fn drop(&mut self) {
        if let Some(running) = &self.running {
            tell(running, self);
        }
    }
}

fn tell<S: Store>(running: &Running<S>, visit: &Visit<'_, S>) {
    let (head, admitted) = (visit.head, visit.admitted);
    let log = running.gate.audit();
    let (is_read_only, is_data) = (is_read(&head.method), is_peek(head));
    if !log.is_on() || (is_read_only && !is_data && admitted.is_ok()) {
        return;
    }
    let identities = &**running.node.gateway();
    let id = || {
        let mut random = [0; 16];
        identities.entropy().fill(&mut random);
        MessageId::from_random(random).to_string()
    };
    let owner = Principal::root(AccountId::DEFAULT);
    let identity = match admitted {
        Ok(Visitor::Known(requester))
        | Err(Refusal {
            requester: Some(requester),
            ..
        }) => known(requester),
        Ok(Visitor::Owner) => UserIdentity::of(&owner, None),
        Ok(Visitor::Anybody | Visitor::Early) | Err(_) => UserIdentity::unproven(None),
    };
    let error = visit.error();
    log.write(&Event {
        time_ms: identities.now().0,
        event_id: &id(),
        request_id: &id(),
        service: SERVICE,
        action: &format!("{} {}", head.method, head.uri.path()),
        region: Region::DEFAULT,
        source_address: Some(visit.origin.address),
        endpoint: None,
        user_agent: head
            .headers
            .get(USER_AGENT)
            .and_then(|agent| agent.to_str().ok()),
        identity,
        parameters: serde_json::from_slice::<Value>(visit.body).ok(),
        response: None,
        error: error
            .as_ref()
            .map(|(code, message)| EventError { code, message }),
        decided_by: None,
        resource: None,
        account: AccountId::DEFAULT,
        is_read_only,
        is_data,
    });
}

fn known(requester: &Requester) -> UserIdentity<'_> {
    let key = requester
        .credential()
        .map(|credential| &*credential.access_key_id);
    UserIdentity::of(requester.principal(), key)
}
