//! The handler for `GET /policy/explain`, which runs a simulated request through the pipeline and
//! stops after authorization.

mod query;

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::policy::{DecidingStatement, Decision, Explanation};
use squorum_identities::{CredentialError, Identities, role_principal, user_principal};
use squorum_pipeline::Simulation;
use squorum_policy::{PolicyDecision, Principal};
use squorum_proto::identity::{Role, User};
use squorum_records::TypedRecords;
use squorum_records::{RecordError, RecordKey};
use thiserror::Error;

use self::query::{Caller, ExplainQuery};
use super::access::authentication;
use super::response::{json, rejection};
use crate::running::Running;
use crate::state::AdminState;

pub(crate) async fn explain(
    State(state): State<AdminState>,
    Query(parameters): Query<Vec<(String, String)>>,
) -> Response {
    let query = match ExplainQuery::parse(parameters) {
        Ok(query) => query,
        Err(reason) => return rejection(StatusCode::BAD_REQUEST, &reason),
    };
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    evaluate(&running, query).await.map_or_else(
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

async fn evaluate(running: &Running, query: ExplainQuery) -> Result<Explanation, ExplainError> {
    let gateway = &**running.node.gateway();
    // Wait for the local replica to catch up, so that recent policy changes are taken into account.
    let access = gateway.access().await?;
    let principal = principal(gateway, &query)?;
    let principal_arn = principal.arn();
    let simulation = Simulation {
        principal,
        account: query.account,
        region: query.region,
        keys: query.keys,
    };
    let explained = query
        .action
        .explain(&running.pipeline, gateway, &query.name, simulation);
    let explained = Box::pin(explained).await.map_err(ExplainError::Request)?;
    let (decision, reason) = match explained.decision {
        PolicyDecision::Allowed(reason) => (Decision::Allowed, reason),
        PolicyDecision::Denied(reason) => (Decision::Denied, Some(reason)),
        PolicyDecision::NotAllowed(_) => (Decision::NotAllowed, None),
    };
    Ok(Explanation {
        decision,
        principal: principal_arn,
        action: explained.permission,
        resource: explained.resource,
        denial_message: explained.denial,
        decided_by: reason.map(|reason| DecidingStatement {
            policy_type: reason.policy_type.as_str().to_owned(),
            policy: reason.policy,
            sid: reason.sid,
        }),
        missing_keys: explained.missing_keys,
        unused_keys: explained.unused_keys,
        authentication: authentication(access.state),
    })
}

fn principal(identities: &dyn Identities, query: &ExplainQuery) -> Result<Principal, ExplainError> {
    let account = &query.account;
    let unknown = |subject: String| {
        ExplainError::Unknown(format!("{subject} does not exist in account {account}"))
    };
    let principal = match &query.caller {
        Caller::Anonymous => Ok(Principal::anonymous()),
        Caller::User(name) => {
            let user = identities.get::<User>(&RecordKey::user(account, name))?;
            let user = user.ok_or_else(|| unknown(format!("user {name}")))?;
            user_principal(identities, &user.value.entity.unwrap_or_default())
        }
        Caller::Role(name) => {
            let role = identities.get::<Role>(&RecordKey::role(account, name))?;
            let role = role.ok_or_else(|| unknown(format!("role {name}")))?;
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
        Caller::AccessKey(id) => {
            let credential = identities.credential(id, None);
            credential.map(|credential| credential.principal.clone())
        }
    };
    let is_temporary = matches!(&query.caller, Caller::AccessKey(id) if id.starts_with("ASIA"));
    principal.map_err(|error| {
        let reason = match error {
            CredentialError::Unknown if is_temporary => {
                "cannot look up a temporary access key, because the cluster does not store \
                 temporary credentials; specify the role or user that the credentials were \
                 issued for instead"
            }
            CredentialError::Unknown => "the access key does not exist or is disabled",
            CredentialError::Identity(error) => return error.into(),
        };
        ExplainError::Unknown(reason.to_owned())
    })
}
