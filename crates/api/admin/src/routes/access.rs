//! Handlers for `/access`, which the node's owner uses to create root access keys, enable
//! authentication, and check which clients would be denied.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::access::{
    AccessReport, AccessStep, Authentication, DeniedRequest, QueueStatement, RootKey, RootKeys,
};
use squorum_identities::{
    AccessState, AuthSetupError, Identities, enable_authentication, new_root_key, prepare,
};
use squorum_management::ManagedNode;
use squorum_management::QueuesOverview;
use squorum_management::monitor::Freshness;
use squorum_policy::Policy;
use squorum_records::{ChangeError, RecordError};
use squorum_schedules::{GroupArn, groups};
use squorum_topics::TopicArn;
use squorum_topics::records::all_topics;
use squorum_types::AccountId;
use squorum_types::service::ServiceError;

use super::request::JsonBody;
use super::response::{json, rejection};
use super::{functions, schedule_access, topic_access};
use crate::state::AdminState;

pub(crate) async fn change(
    State(state): State<AdminState>,
    JsonBody(step): JsonBody<AccessStep>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    match apply_step(&running.node, step).await {
        Ok(keys) => json(&RootKeys {
            root_keys: keys.into_iter().map(to_root_key).collect(),
        }),
        Err(AccessChangeError::Account) => {
            rejection(StatusCode::BAD_REQUEST, "the account ID must be 12 digits")
        }
        Err(AccessChangeError::Securing(error)) => {
            let status = match &error {
                AuthSetupError::NotPrepared
                | AuthSetupError::Change(
                    ChangeError::FeatureNotEnabled | ChangeError::Conflict | ChangeError::Quota(_),
                ) => StatusCode::CONFLICT,
                AuthSetupError::Change(ChangeError::Store(RecordError::Unavailable { .. })) => {
                    StatusCode::SERVICE_UNAVAILABLE
                }
                AuthSetupError::Change(ChangeError::Store(RecordError::Internal { .. })) => {
                    StatusCode::INTERNAL_SERVER_ERROR
                }
            };
            rejection(status, &error.to_string())
        }
    }
}

enum AccessChangeError {
    Account,
    Securing(AuthSetupError),
}

impl<E: Into<AuthSetupError>> From<E> for AccessChangeError {
    fn from(error: E) -> AccessChangeError {
        AccessChangeError::Securing(error.into())
    }
}

async fn apply_step(
    node: &ManagedNode,
    step: AccessStep,
) -> Result<Vec<squorum_identities::RootKey>, AccessChangeError> {
    let gateway = &**node.gateway();
    // Wait for the local replica to catch up with changes that were made through other nodes.
    gateway.access().await?;
    match step {
        AccessStep::Prepare => {
            let accounts = accounts(node).await?;
            Ok(prepare(gateway, accounts).await?)
        }
        AccessStep::Enable => Ok(enable_authentication(gateway).await.map(|()| Vec::new())?),
        AccessStep::NewRootKey { account } => {
            let account = AccountId::parse(&account).ok_or(AccessChangeError::Account)?;
            if gateway.access().await?.state == AccessState::Open {
                return Err(AuthSetupError::NotPrepared.into());
            }
            Ok(vec![new_root_key(gateway, account).await?])
        }
    }
}

fn internal_error(error: ServiceError) -> RecordError {
    RecordError::Internal {
        reason: error.to_string(),
    }
}

/// Returns the accounts that own queues, topics or schedule groups.
async fn accounts(node: &ManagedNode) -> Result<BTreeSet<AccountId>, RecordError> {
    let overview = node
        .monitor
        .queues(Freshness::Current)
        .await
        .map_err(internal_error)?;
    let queues = overview.queues.iter();
    let mut accounts: BTreeSet<_> = queues.map(|queue| queue.queue.account.clone()).collect();
    for topic in all_topics(&**node.gateway()) {
        accounts.extend(TopicArn::parse(&topic?.arn).map(|arn| arn.account));
    }
    for group in groups::all(&**node.gateway()) {
        accounts.extend(GroupArn::parse(&group?.arn).map(|arn| arn.account));
    }
    Ok(accounts)
}

fn to_root_key(key: squorum_identities::RootKey) -> RootKey {
    RootKey {
        account: key.account.as_str().to_owned(),
        access_key_id: key.access_key_id,
        secret_access_key: key.secret,
    }
}

pub(crate) async fn report(State(state): State<AdminState>) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    let gateway = running.node.gateway();
    let (access, overview) = match (
        gateway.access().await,
        running.node.monitor.queues(Freshness::Current).await,
    ) {
        (Ok(access), Ok(overview)) => (access, overview),
        (Err(error), _) => return rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
        (_, Err(error)) => return rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    };
    let topics = match topic_access::examine(&running, access.revision).await {
        Ok(topics) => topics,
        Err(error) => return rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    };
    let triggers = match functions::triggers(&**gateway).await {
        Ok(triggers) => triggers,
        Err(error) => return rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    };
    let denied_schedules = match schedule_access::examine(&running).await {
        Ok(denied) => denied,
        Err(error) => return rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    };
    let (denials, unreachable) = running.node.inspector.denials().await;
    let denials = denials.into_iter().map(|denial| DeniedRequest {
        access_key_id: denial.access_key_id,
        source_address: denial.source_address,
        action: denial.action,
        resource: denial.resource,
        reason: denial.reason,
        count: denial.count,
        last_at_ms: denial.last_at.0,
    });
    json(&AccessReport {
        authentication: authentication(access.state),
        denials: denials.collect(),
        public_policies: statements(&overview, Policy::public_statements),
        conditional_policies: statements(&overview, Policy::conditionally_public_statements),
        public_topic_policies: topics.public_policies,
        denied_subscriptions: topics.denied_subscriptions,
        denied_schedules,
        triggers,
        unreachable_nodes: unreachable.iter().map(ToString::to_string).collect(),
    })
}

/// Collects policy statements from all queues. The `select` function chooses the statements to
/// include from each policy.
fn statements(
    overview: &QueuesOverview,
    select: fn(&Policy) -> Vec<String>,
) -> Vec<QueueStatement> {
    let selected = overview.queues.iter().flat_map(|queue| {
        let policy = queue.queue.attributes.policy.iter();
        let statements = policy.flat_map(move |text| select(&Policy::parse_stored(text)));
        statements.map(|statement| QueueStatement {
            queue: queue.queue.arn().to_string(),
            statement,
        })
    });
    selected.collect()
}

pub(crate) fn authentication(access: AccessState) -> Authentication {
    match access {
        AccessState::Open => Authentication::Disabled,
        AccessState::Prepared => Authentication::Prepared,
        AccessState::Closed => Authentication::Enabled,
    }
}
