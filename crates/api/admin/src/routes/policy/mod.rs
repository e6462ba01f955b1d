//! `GET /policy/explain`: runs a hypothetical request through the pipeline, up to its authorization.
//!
//! | parameter | |
//! |---|---|
//! | `user`, `role`, `access-key` or `anonymous` | the caller; exactly one is required |
//! | `action` | for example `sqs:SendMessage`, `SendMessage` or `sns:Publish` |
//! | `queue` or `topic` | its name; required unless the action applies to a whole account |
//! | `account`, `region` | those of the queue or topic, and the account of the user or role |
//! | `set.KEY` | the value of a condition key, such as `set.aws:SourceIp`; may be repeated |

mod question;

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::policy::{DecidingStatement, Explanation, ShownDecision};
use squorum_identities::{CredentialError, Identities, role_principal, user_principal};
use squorum_pipeline::Simulation;
use squorum_policy::{PolicyDecision, Principal};
use squorum_proto::identity::{Role, User};
use squorum_records::{RecordError, RecordKey};
use squorum_store::Store;
use thiserror::Error;

use self::question::{Question, Who};
use super::access::name_of;
use super::response::{json, rejection};
use crate::state::{AdminState, Running};

pub(crate) async fn explain<S: Store>(
    State(state): State<AdminState<S>>,
    Query(parameters): Query<Vec<(String, String)>>,
) -> Response {
    let question = match Question::parse(parameters) {
        Ok(question) => question,
        Err(reason) => return rejection(StatusCode::BAD_REQUEST, &reason),
    };
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.waits_for());
    };
    answer(&running, question).await.map_or_else(
        |error| rejection(error.status(), &error.to_string()),
        |explanation| json(&explanation),
    )
}

#[derive(Debug, Error)]
enum ExplainError {
    #[error("{0}")]
    Unknown(String),
    #[error(transparent)]
    Store(#[from] RecordError),
    #[error(transparent)]
    Request(squorum_aws::ExplainError),
}

impl ExplainError {
    fn status(&self) -> StatusCode {
        match self {
            ExplainError::Unknown(_) => StatusCode::NOT_FOUND,
            ExplainError::Store(RecordError::Internal { .. }) => StatusCode::INTERNAL_SERVER_ERROR,
            ExplainError::Store(_) => StatusCode::SERVICE_UNAVAILABLE,
            ExplainError::Request(error) => {
                StatusCode::from_u16(error.status).unwrap_or(StatusCode::BAD_REQUEST)
            }
        }
    }
}

async fn answer<S: Store>(
    running: &Running<S>,
    question: Question,
) -> Result<Explanation, ExplainError> {
    let gateway = &**running.node.gateway();
    // This waits until the node knows about recent changes.
    let access = gateway.access().await?;
    let principal = principal(gateway, &question)?;
    let caller = principal.arn();
    let simulation = Simulation {
        principal,
        account: question.account,
        region: question.region,
        keys: question.keys,
    };
    let explained = question
        .action
        .explain(&running.pipeline, gateway, &question.name, simulation);
    let explained = Box::pin(explained).await.map_err(ExplainError::Request)?;
    let (decision, reason) = match explained.decision {
        PolicyDecision::Allowed(reason) => (ShownDecision::Allowed, reason),
        PolicyDecision::Denied(reason) => (ShownDecision::Denied, Some(reason)),
        PolicyDecision::NotAllowed(_) => (ShownDecision::NotAllowed, None),
    };
    Ok(Explanation {
        decision,
        principal: caller,
        action: explained.permission,
        resource: explained.resource,
        denial: explained.denial,
        decided_by: reason.map(|reason| DecidingStatement {
            policy_type: reason.policy_type.as_str().to_owned(),
            policy: reason.policy,
            sid: reason.sid,
        }),
        missing_keys: explained.missing_keys,
        unused_keys: explained.unused_keys,
        access: name_of(access.state).to_owned(),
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
        CredentialError::Unknown if matches!(&question.who, Who::AccessKey(id) if id.starts_with("ASIA")) => {
            let text = "sessions are not stored; name the session's role or user instead";
            ExplainError::Unknown(text.to_owned())
        }
        CredentialError::Unknown => unknown("such access key, or it is disabled".to_owned()),
        CredentialError::Identity(error) => error.into(),
    })
}
