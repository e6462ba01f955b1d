//! SNS action handlers, with one file per group of related actions.

mod confirmation;
mod destinations;
mod endpoint;
mod lists;
mod permissions;
mod publish;
mod subscribe;
mod subscriptions;
mod tags;
mod topics;
mod unsupported;

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::error::{SnsError, internal};
use super::xml::ResultElements;
use super::{Action, Context};

pub(super) use self::confirmation::subscription_of_token;
pub(super) use self::publish::publish_target;
pub(super) use self::topics::new_topic_arn;
pub(super) use self::unsupported::unknown_action;

type ActionResult = Result<ResultElements, SnsError>;

pub(super) async fn run(context: &Context<'_>, action: Action, request: Value) -> ActionResult {
    use Action as A;
    match action {
        A::Publish => publish::single(context, parse(request)?).await,
        A::PublishBatch => publish::batch(context, parse(request)?).await,

        A::CreateTopic => topics::create(context, parse(request)?).await,
        A::DeleteTopic => topics::delete(context).await,
        A::GetTopicAttributes => topics::get(context),
        A::SetTopicAttributes => topics::set(context, parse(request)?).await,
        A::GetDataProtectionPolicy => topics::get_data_protection(context),
        A::PutDataProtectionPolicy => topics::put_data_protection(context, parse(request)?).await,
        A::AddPermission => permissions::add(context, parse(request)?).await,
        A::RemovePermission => permissions::remove(context, parse(request)?).await,
        A::TagResource => tags::tag(context, parse(request)?).await,
        A::UntagResource => tags::untag(context, parse(request)?).await,
        A::ListTagsForResource => tags::list(context),

        A::Subscribe => subscribe::run(context, parse(request)?).await,
        A::ConfirmSubscription => confirmation::confirm(context, parse(request)?).await,
        A::Unsubscribe => subscriptions::unsubscribe(context).await,
        A::GetSubscriptionAttributes => subscriptions::get(context),
        A::SetSubscriptionAttributes => subscriptions::set(context, parse(request)?).await,

        A::ListTopics => lists::topics(context, &parse(request)?),
        A::ListSubscriptions => lists::subscriptions(context, &parse(request)?),
        A::ListSubscriptionsByTopic => lists::subscriptions_of_topic(context, &parse(request)?),

        _ => unsupported::respond(action),
    }
}

/// Deserializes a request that has already been validated against the service model.
fn parse<T: DeserializeOwned>(request: Value) -> Result<T, SnsError> {
    serde_json::from_value(request).map_err(internal)
}
