//! `GET /policy/explain`: whether somebody may do something, by the judge of requests.
//!
//! | parameter | |
//! |---|---|
//! | `user`, `role`, `access-key` or `anonymous` | who: one of them |
//! | `action` | `sqs:SendMessage` or `SendMessage` |
//! | `queue` | its name; needed for all actions but `ListQueues` |
//! | `account`, `region` | of the queue, and the account of the user or the role |
//! | `set.KEY` | what the request has for a condition, such as `set.aws:SourceIp`; any number of these |

mod keys;
mod question;

use std::sync::Arc;

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_iam::{Policy, Principal, Request, Verdict, judge};
use squorum_identities::{
    CredentialError, Identities, IdentityError, RecordKey, role_principal, user_principal,
};
use squorum_node::Gateway;
use squorum_proto::identity::{Role, User};
use squorum_store::Store;
use squorum_types::service::{QueueInfo, Queues, ServiceError};
use thiserror::Error;

use self::keys::ImaginedKeys;
use self::question::{Question, Who};
use super::access::name_of;
use super::response::{json, refusal};
use crate::api::policy::{DecidingStatement, Explanation, ShownVerdict};
use crate::state::AdminState;

pub(crate) async fn explain<S: Store>(
    State(state): State<AdminState<S>>,
    Query(parameters): Query<Vec<(String, String)>>,
) -> Response {
    let question = match Question::parse(parameters) {
        Ok(question) => question,
        Err(reason) => return refusal(StatusCode::BAD_REQUEST, &reason),
    };
    let Some(running) = state.running() else {
        return refusal(StatusCode::SERVICE_UNAVAILABLE, &state.waits_for());
    };
    match answer(running.node.gateway(), &question).await {
        Ok(explanation) => json(&explanation),
        Err(error) => {
            let status = match error {
                ExplainError::Unknown(_) => StatusCode::NOT_FOUND,
                ExplainError::Identity(IdentityError::Internal { .. })
                | ExplainError::Service(ServiceError::Internal { .. }) => {
                    StatusCode::INTERNAL_SERVER_ERROR
                }
                ExplainError::Identity(_) | ExplainError::Service(_) => {
                    StatusCode::SERVICE_UNAVAILABLE
                }
            };
            refusal(status, &error.to_string())
        }
    }
}

#[derive(Debug, Error)]
enum ExplainError {
    #[error("{0}")]
    Unknown(String),
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Service(#[from] ServiceError),
}

async fn answer<S: Store>(
    gateway: &Gateway<S>,
    question: &Question,
) -> Result<Explanation, ExplainError> {
    // Waits until this node knows what was changed lately.
    let access = gateway.access().await?;
    let principal = principal(gateway, question)?;
    let queue = match &question.queue {
        Some(name) if question.is_about_what_is_there() => {
            let (account, region) = (question.account.clone(), question.region.clone());
            let found = gateway.confirmed_queue(account, region, name.clone()).await;
            Some(found.map_err(|error| match error {
                ServiceError::QueueDoesNotExist => {
                    ExplainError::Unknown(format!("there is no queue {}", question.resource()))
                }
                error => error.into(),
            })?)
        }
        _ => None,
    };
    let tags = queue.as_ref().map(|queue| gateway.known_tags(queue));
    let tags = tags.transpose()?.unwrap_or_default();
    let keys = ImaginedKeys::new(question, gateway.now(), tags);
    let explanation = judged(question, &principal, queue.as_ref(), &keys);
    Ok(Explanation {
        access: name_of(access.state).to_owned(),
        missing_keys: keys.missing(),
        unused_keys: keys.unused(),
        ..explanation
    })
}

fn principal(identities: &impl Identities, question: &Question) -> Result<Principal, ExplainError> {
    let account = &question.account;
    let unknown = |what: String| ExplainError::Unknown(format!("there is no {what}"));
    let principal = match &question.who {
        Who::Anonymous => Ok(Principal::anonymous()),
        Who::User(name) => {
            let user = identities.get::<User>(&RecordKey::user(account, name))?;
            let user = user.ok_or_else(|| unknown(format!("user {name} in account {account}")))?;
            user_principal(identities, &user.value.entity.unwrap_or_default())
        }
        Who::Role(name) => {
            let role = identities.get::<Role>(&RecordKey::role(account, name))?;
            let role = role.ok_or_else(|| unknown(format!("role {name} in account {account}")))?;
            let session = role_principal(
                identities,
                &role.value.entity.unwrap_or_default(),
                "explained",
            );
            session.map(|session| Principal {
                token_issued_at_ms: Some(identities.now().0),
                ..session
            })
        }
        Who::AccessKey(id) => {
            let credential = identities.credential(id, None);
            credential.map(|credential| credential.principal.clone())
        }
    };
    principal.map_err(|error| match error {
        CredentialError::Unknown => unknown("such access key, or it is disabled".to_owned()),
        CredentialError::Identity(error) => error.into(),
    })
}

/// What a request of this kind would come to.
fn judged(
    question: &Question,
    principal: &Principal,
    queue: Option<&Arc<QueueInfo>>,
    keys: &ImaginedKeys<'_>,
) -> Explanation {
    let resource = question.resource();
    let policy = queue.and_then(|queue| queue.attributes.policy.as_deref());
    let policy = policy.map(Policy::parse_stored);
    let request = Request {
        principal,
        action: question.action,
        resource: &resource,
        resource_account: question.account.as_str(),
        resource_policy: policy.as_ref(),
        keys,
    };
    let verdict = judge(&request);
    let refusal = Some(verdict.refusal(&request)).filter(|text| !text.is_empty());
    let (shown, reason) = match verdict {
        Verdict::Allowed(reason) => (ShownVerdict::Allowed, reason),
        Verdict::Denied(reason) => (ShownVerdict::Denied, Some(reason)),
        Verdict::NotAllowed(_) => (ShownVerdict::NotAllowed, None),
    };
    Explanation {
        verdict: shown,
        principal: principal.arn(),
        action: question.action.to_owned(),
        refusal,
        decided_by: reason.map(|reason| DecidingStatement {
            policy_type: reason.policy_type.as_str().to_owned(),
            policy: reason.policy,
            sid: reason.sid,
        }),
        resource,
        missing_keys: Vec::new(),
        unused_keys: Vec::new(),
        access: String::new(),
    }
}
