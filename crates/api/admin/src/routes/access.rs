//! `/access`, for the node's owner: root keys, the door, and who would stand before it.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::access::{
    AccessReport, AccessStep, OpenPolicy, RootKey, RootKeys, WouldRefuse,
};
use squorum_identities::{AccessState, Identities, SecuringError, close, new_root_key, prepare};
use squorum_node::{Gateway, QueuesOverview};
use squorum_policy::Policy;
use squorum_records::{ChangeError, RecordError};
use squorum_store::Store;
use squorum_topics::TopicArn;
use squorum_types::AccountId;
use squorum_types::service::ServiceError;

use super::request::JsonBody;
use super::response::{json, rejection};
use super::topic_access;
use crate::state::AdminState;

pub(crate) async fn change<S: Store>(
    State(state): State<AdminState<S>>,
    JsonBody(step): JsonBody<AccessStep>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.waits_for());
    };
    match take(running.node.gateway(), step).await {
        Ok(keys) => json(&RootKeys {
            root_keys: keys.into_iter().map(shown).collect(),
        }),
        Err(AccessChangeError::Account) => {
            rejection(StatusCode::BAD_REQUEST, "an account has twelve digits")
        }
        Err(AccessChangeError::Securing(error)) => {
            let status = match &error {
                SecuringError::NotPrepared
                | SecuringError::Change(ChangeError::NotYet | ChangeError::Conflict) => {
                    StatusCode::CONFLICT
                }
                SecuringError::Change(ChangeError::Store(RecordError::Unavailable { .. })) => {
                    StatusCode::SERVICE_UNAVAILABLE
                }
                SecuringError::Change(ChangeError::Store(RecordError::Internal { .. })) => {
                    StatusCode::INTERNAL_SERVER_ERROR
                }
            };
            rejection(status, &error.to_string())
        }
    }
}

enum AccessChangeError {
    Account,
    Securing(SecuringError),
}

impl<E: Into<SecuringError>> From<E> for AccessChangeError {
    fn from(error: E) -> AccessChangeError {
        AccessChangeError::Securing(error.into())
    }
}

async fn take<S: Store>(
    gateway: &Gateway<S>,
    step: AccessStep,
) -> Result<Vec<squorum_identities::RootKey>, AccessChangeError> {
    // What other nodes did is known here first.
    gateway.access().await?;
    match step {
        AccessStep::Prepare => {
            let accounts = accounts(gateway).await?;
            Ok(prepare(gateway, accounts).await?)
        }
        AccessStep::Close => Ok(close(gateway).await.map(|()| Vec::new())?),
        AccessStep::NewRootKey { account } => {
            let account = AccountId::parse(&account).ok_or(AccessChangeError::Account)?;
            if gateway.access().await?.state == AccessState::Open {
                return Err(SecuringError::NotPrepared.into());
            }
            Ok(vec![new_root_key(gateway, account).await?])
        }
    }
}

fn unavailable(error: ServiceError) -> RecordError {
    RecordError::Internal {
        reason: error.to_string(),
    }
}

/// Returns the accounts that own queues or topics.
async fn accounts<S: Store>(gateway: &Gateway<S>) -> Result<BTreeSet<AccountId>, RecordError> {
    let queues = gateway
        .queues()
        .await
        .map_err(unavailable)?
        .queues
        .into_iter();
    let mut accounts: BTreeSet<_> = queues.map(|queue| queue.queue.account.clone()).collect();
    for topic in topic_access::all_topics(gateway) {
        accounts.extend(TopicArn::parse(&topic?.arn).map(|arn| arn.account));
    }
    Ok(accounts)
}

fn shown(key: squorum_identities::RootKey) -> RootKey {
    RootKey {
        account: key.account.as_str().to_owned(),
        access_key_id: key.access_key_id,
        secret_access_key: key.secret,
    }
}

pub(crate) async fn report<S: Store>(State(state): State<AdminState<S>>) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.waits_for());
    };
    let gateway = running.node.gateway();
    let (access, overview) = match (gateway.access().await, gateway.queues().await) {
        (Ok(access), Ok(overview)) => (access, overview),
        (Err(error), _) => return rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
        (_, Err(error)) => return rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    };
    let topics = match topic_access::examine(&running, access.revision).await {
        Ok(topics) => topics,
        Err(error) => return rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    };
    let (denials, silent) = gateway.denials().await;
    let denials = denials.into_iter().map(|rejection| WouldRefuse {
        access_key_id: rejection.access_key_id,
        source_address: rejection.source_address,
        action: rejection.action,
        resource: rejection.resource,
        reason: rejection.reason,
        count: rejection.count,
        last_at_ms: rejection.last_at.0,
    });
    json(&AccessReport {
        access: name_of(access.state).to_owned(),
        denials: denials.collect(),
        open_policies: statements(&overview, Policy::lets_strangers_in),
        conditional_policies: statements(&overview, Policy::lets_strangers_in_on_condition),
        open_topic_policies: topics.open_policies,
        denied_subscriptions: topics.denied_subscriptions,
        silent_nodes: silent.iter().map(ToString::to_string).collect(),
    })
}

/// The statements that `pick` finds in the policies of all queues.
fn statements(overview: &QueuesOverview, pick: fn(&Policy) -> Vec<String>) -> Vec<OpenPolicy> {
    let picked = overview.queues.iter().flat_map(|queue| {
        let policy = queue.queue.attributes.policy.iter();
        let statements = policy.flat_map(move |text| pick(&Policy::parse_stored(text)));
        statements.map(|statement| OpenPolicy {
            queue: queue.queue.arn().to_string(),
            statement,
        })
    });
    picked.collect()
}

pub(crate) fn name_of(access: AccessState) -> &'static str {
    match access {
        AccessState::Open => "open",
        AccessState::Prepared => "prepared",
        AccessState::Closed => "closed",
    }
}
