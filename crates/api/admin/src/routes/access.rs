//! Handlers for `/access`, which the node's owner uses to create root access keys, enable
//! authentication, and check which clients would be denied.

use std::collections::{BTreeMap, BTreeSet};

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::access::{
    AccessReport, AccessStep, Authentication, DeniedRequest, QueueStatement, RootKey, RootKeys,
};
use squorum_aws::MappingAuthorizer;
use squorum_functions::records::{each_mapping, is_granted};
use squorum_identities::{
    AccessState, AuthSetupError, Identities, enable_authentication, install_root_keys,
    new_root_key, prepare,
};
use squorum_management::QueuesOverview;
use squorum_management::monitor::Freshness;
use squorum_management::{AdministrationError, ManagedNode};
use squorum_policy::Policy;
use squorum_proto::identity::Root;
use squorum_records::{ChangeError, RecordError, RecordKey, RecordKind, TypedRecords};
use squorum_schedules::{GroupArn, groups};
use squorum_topics::records::all_topics;
use squorum_topics::{TopicArn, Topics};
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, QueueArn, Timestamp};

use super::request::JsonBody;
use super::response::{json, rejection};
use super::topics::Unavailable;
use super::{functions, grant, nodes, schedule_access, topic_access};
use crate::running::Running;
use crate::state::AdminState;

pub(crate) async fn change(
    State(state): State<AdminState>,
    JsonBody(step): JsonBody<AccessStep>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    match Box::pin(apply_step(&running, &state.authentication.root_keys, step)).await {
        Ok(keys) => json(&RootKeys {
            root_keys: keys.into_iter().map(to_root_key).collect(),
        }),
        Err(AccessChangeError::Account) => {
            rejection(StatusCode::BAD_REQUEST, "the account ID must be 12 digits")
        }
        Err(AccessChangeError::PeerPort(error)) => nodes::reject(&running.node, &error),
        Err(AccessChangeError::Grant(error)) => rejection(StatusCode::CONFLICT, &error.to_string()),
        Err(AccessChangeError::Securing(error)) => {
            let status = match &error {
                AuthSetupError::NotPrepared
                | AuthSetupError::Change(ChangeError::Conflict | ChangeError::Quota(_)) => {
                    StatusCode::CONFLICT
                }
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
    Grant(Unavailable),
    PeerPort(AdministrationError),
    Securing(AuthSetupError),
}

impl<E: Into<AuthSetupError>> From<E> for AccessChangeError {
    fn from(error: E) -> AccessChangeError {
        AccessChangeError::Securing(error.into())
    }
}

async fn apply_step(
    running: &Running,
    given_keys: &[squorum_identities::RootKey],
    step: AccessStep,
) -> Result<Vec<squorum_identities::RootKey>, AccessChangeError> {
    let gateway = &**running.node.gateway();
    // Wait for the local replica to catch up with changes that were made through other nodes.
    let is_enabled = gateway.access().await?.state == AccessState::Closed;
    if !is_enabled && matches!(step, AccessStep::Prepare | AccessStep::Enable) {
        let closed = running.node.administration.close_peer_port().await;
        closed.map_err(AccessChangeError::PeerPort)?;
    }
    match step {
        AccessStep::Prepare => {
            let accounts = accounts(&running.node).await?;
            let installed = install_root_keys(gateway, given_keys).await?;
            Ok([installed, prepare(gateway, accounts).await?].concat())
        }
        AccessStep::Grant => {
            let granted = async { grant::all(running, &examine(running).await?).await };
            granted.await.map_err(AccessChangeError::Grant)?;
            Ok(Vec::new())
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
    match Box::pin(examine(&running)).await {
        Ok(report) => json(&report),
        Err(error) => rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    }
}

async fn examine(running: &Running) -> Result<AccessReport, Unavailable> {
    let gateway = &**running.node.gateway();
    let access = gateway.access().await?;
    let overview = running.node.monitor.queues(Freshness::Current).await?;
    let topics = topic_access::examine(running, access.revision).await?;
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
    let key = |account: &str| RecordKey::new(RecordKind::Root, &[account.as_bytes()]);
    let roots = gateway.iterate(key(""), |it: &Root| key(&it.account));
    let ids = |it: Root| {
        (
            it.account,
            it.access_keys.into_iter().map(|it| it.id).collect(),
        )
    };
    let root_key_ids = roots.map(|it| it.map(ids)).collect::<Result<_, _>>()?;
    Ok(AccessReport {
        authentication: authentication(access.state),
        denials: denials.collect(),
        public_policies: statements(&overview, Policy::public_statements),
        conditional_policies: statements(&overview, Policy::conditionally_public_statements),
        public_topic_policies: topics.public_policies,
        denied_subscriptions: topics.denied_subscriptions,
        denied_schedules: schedule_access::examine(running).await?,
        denied_mappings: denied_mappings(running, access.revision).await?,
        triggers: functions::triggers(gateway).await?,
        root_key_ids,
        unreachable_nodes: unreachable.iter().map(ToString::to_string).collect(),
    })
}

async fn denied_mappings(
    running: &Running,
    revision: u64,
) -> Result<BTreeMap<String, String>, Unavailable> {
    let (gateway, pipeline) = (&**running.node.gateway(), &running.pipeline);
    let (authorizer, mut denied) = (MappingAuthorizer::default(), BTreeMap::new());
    for mapping in each_mapping(gateway) {
        let it = mapping?;
        if let Some(arn) = QueueArn::parse(&it.queue_arn).filter(|_| it.is_enabled)
            && let Ok(queue) = gateway.recipient(&arn).await
        {
            let is_granted = is_granted(&it, &queue, Timestamp(0));
            let denial = authorizer.denial(pipeline, gateway, revision, &it, &queue, is_granted)?;
            denied.extend(denial.map(|reason| (it.uuid, reason)));
        }
    }
    Ok(denied)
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
