//! Loads the queue that a request refers to, so that the request can be authorized.

use std::sync::Arc;

use squorum_aws_protocol::truncate;
use squorum_pipeline::{AccessRequest, Call, Requirement, Resource};
use squorum_types::service::{Effect, QueueInfo, ServiceError};
use squorum_types::{AccountId, QueueName};

use super::actions::{SOURCE_ARN, TaskHandle, check_start_move, parse_arn, required};
use super::error::ApiError;
use super::generated::{Action, Request};
use super::validation::{QueueAddress, check_tasks_listed};
use crate::shape::{List, Map, Text};

#[derive(Debug)]
pub(crate) enum Target {
    Queue(Arc<QueueInfo>),
    /// The caller's account, which is the target of `CreateQueue` and `ListQueues`.
    Account,
    /// The queue no longer exists, but the request is a retry of an earlier request that has
    /// already been applied.
    Replayed(Box<(AccountId, QueueName, Effect)>),
}

impl Target {
    pub(super) async fn load(call: &Call<'_>, request: &Request<'_>) -> Result<Target, ApiError> {
        let Some((address, if_missing)) = address(call, request)? else {
            return Ok(Target::Account);
        };
        let (service, caller) = (call.backend, &call.caller);
        let account = address.account.as_ref().unwrap_or(&caller.account);
        match service.find_queue(caller, account, &address.name).await {
            Ok(queue) => Ok(Target::Queue(queue)),
            Err(ServiceError::QueueDoesNotExist) if caller.attempt.is_some() => {
                let effect = service.effect_of_attempts(caller).await?;
                let replayed = (account.clone(), address.name, effect.ok_or(if_missing)?);
                Ok(Target::Replayed(Box::new(replayed)))
            }
            Err(ServiceError::QueueDoesNotExist) => Err(if_missing),
            Err(error) => Err(error.into()),
        }
    }

    pub(super) fn describe<'a>(
        &'a self,
        call: &'a Call<'_>,
        request: &Request<'_>,
    ) -> Result<AccessRequest<'a>, ApiError> {
        let (account, region) = (&call.caller.account, &call.caller.region);
        let mut access = AccessRequest::from(match (self, request) {
            (Target::Queue(queue), _) => call.queue(queue)?,
            (Target::Account, Request::CreateQueue(request)) => {
                let name = request.queue_name.as_deref().unwrap_or_default();
                Resource::queue_name(account, region, truncate(name))
            }
            // As on AWS, ListQueues is authorized against a queue ARN with an empty name.
            (Target::Account, _) => Resource::queue_name(account, region, ""),
            (Target::Replayed(replayed), _) => {
                // A request only counts as a retry if it comes from the same principal as the
                // original request. The original was authorized, so we only need to check for an
                // explicit `Deny` here.
                let (account, name, _) = &**replayed;
                let mut access =
                    AccessRequest::from(Resource::queue_name(account, region, name.as_str()));
                access.requirement = Requirement::NotDenied;
                return Ok(access);
            }
        });
        if let (Target::Queue(queue), true) = (self, reads_or_writes_content(request))
            && queue.attributes.kms_master_key_id.is_some()
        {
            access.requirement = Requirement::AllowedAndSigned;
        }
        let further: &[Action] = match request {
            Request::CreateQueue(request)
                if request.tags.as_ref().is_some_and(|it| !it.is_empty()) =>
            {
                access.keys.add_request_tags(pairs(&request.tags));
                &[Action::TagQueue]
            }
            Request::TagQueue(request) => {
                access.keys.add_request_tags(pairs(&request.tags));
                &[]
            }
            Request::UntagQueue(request) => {
                let keys = request.tag_keys.iter().flat_map(|keys| &keys.items);
                access.keys.add_tag_keys(keys.map(|key| truncate(key)));
                &[]
            }
            Request::StartMessageMoveTask(_) => &[
                Action::ReceiveMessage,
                Action::DeleteMessage,
                Action::GetQueueAttributes,
            ],
            _ => &[],
        };
        let further = further
            .iter()
            .map(|it| (it.permission(), Requirement::Allowed));
        access.additional.extend(further);
        Ok(access)
    }

    pub(super) fn into_queue(self) -> Result<Arc<QueueInfo>, ApiError> {
        match self {
            Target::Queue(queue) => Ok(queue),
            Target::Account | Target::Replayed(_) => Err(ApiError::Internal),
        }
    }
}

/// Returns `true` if the action sends or receives message content. If the queue has a KMS key, AWS
/// does not allow anonymous callers to use these actions, because it has to call the KMS on the
/// caller's behalf.
fn reads_or_writes_content(request: &Request<'_>) -> bool {
    use Request as R;
    matches!(
        request,
        R::SendMessage(_) | R::SendMessageBatch(_) | R::ReceiveMessage(_)
    )
}

fn pairs<'a>(
    tags: &'a Option<Map<'_, Text<'_>>>,
) -> impl Iterator<Item = (&'a str, &'a str)> + Clone {
    let entries = tags.as_ref().map_or(&[][..], |tags| &tags.entries);
    entries
        .iter()
        .map(|(key, value)| (truncate(key), truncate(value)))
}

/// Determines which queue a request refers to. Returns the queue's address, along with the error to
/// report if the queue does not exist.
///
/// This function also validates a few parameters, because AWS reports errors in those parameters
/// before it reports a missing queue.
pub(super) fn address(
    call: &Call<'_>,
    request: &Request<'_>,
) -> Result<Option<(QueueAddress, ApiError)>, ApiError> {
    use Request as R;
    let url = match request {
        R::TagQueue(request) if request.tags.as_ref().is_none_or(Map::is_empty) => {
            return Err(ApiError::missing("Tags"));
        }
        R::UntagQueue(request) if request.tag_keys.as_ref().is_none_or(List::is_empty) => {
            return Err(ApiError::missing("TagKeys"));
        }
        R::ListQueues(_) => return Ok(None),
        R::CreateQueue(request) => return required(&request.queue_name, "QueueName").map(|_| None),
        R::GetQueueUrl(request) => {
            let name = required(&request.queue_name, "QueueName")?;
            let name = QueueName::parse(name).map_err(|_| ApiError::QueueDoesNotExist)?;
            let account = match request.queue_owner_aws_account_id.as_deref() {
                None | Some("") => None,
                Some(owner) => Some(AccountId::parse(owner).ok_or(ApiError::QueueDoesNotExist)?),
            };
            return Ok(Some((
                QueueAddress { account, name },
                ApiError::QueueDoesNotExist,
            )));
        }
        R::StartMessageMoveTask(request) => {
            let source = required(&request.source_arn, SOURCE_ARN)?;
            check_start_move(request)?;
            return move_source(call, source);
        }
        R::ListMessageMoveTasks(request) => {
            let source = required(&request.source_arn, SOURCE_ARN)?;
            check_tasks_listed(request.max_results)?;
            return move_source(call, source);
        }
        R::CancelMessageMoveTask(request) => {
            let handle = TaskHandle::decode(required(&request.task_handle, "TaskHandle")?)?;
            return move_source(call, &handle.source_arn);
        }
        R::AddPermission(request) => &request.queue_url,
        R::ChangeMessageVisibility(request) => &request.queue_url,
        R::ChangeMessageVisibilityBatch(request) => &request.queue_url,
        R::DeleteMessage(request) => &request.queue_url,
        R::DeleteMessageBatch(request) => &request.queue_url,
        R::DeleteQueue(request) => &request.queue_url,
        R::GetQueueAttributes(request) => &request.queue_url,
        R::ListDeadLetterSourceQueues(request) => &request.queue_url,
        R::ListQueueTags(request) => &request.queue_url,
        R::PurgeQueue(request) => &request.queue_url,
        R::ReceiveMessage(request) => &request.queue_url,
        R::RemovePermission(request) => &request.queue_url,
        R::SendMessage(request) => &request.queue_url,
        R::SendMessageBatch(request) => &request.queue_url,
        R::SetQueueAttributes(request) => &request.queue_url,
        R::TagQueue(request) => &request.queue_url,
        R::UntagQueue(request) => &request.queue_url,
    };
    let address = QueueAddress::from_request(url.as_ref(), call.request.head.uri.path())?;
    Ok(Some((address, ApiError::QueueDoesNotExist)))
}

fn move_source(call: &Call<'_>, arn: &str) -> Result<Option<(QueueAddress, ApiError)>, ApiError> {
    let arn = parse_arn(arn, SOURCE_ARN)?;
    let parameter = SOURCE_ARN;
    let if_missing = ApiError::ResourceDoesNotExist { parameter };
    let (account, name) = (Some(arn.account), arn.name);
    match arn.region == call.caller.region {
        true => Ok(Some((QueueAddress { account, name }, if_missing))),
        false => Err(if_missing),
    }
}
