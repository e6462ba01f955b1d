//! One file for the actions on one subject.

mod absent;
mod confirmation;
mod lists;
mod permissions;
mod publish;
mod subscribe;
mod subscriptions;
mod tags;
mod topics;

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::error::{SnsError, internal};
use super::xml::Members;
use super::{Action, Call};
use crate::backend::Backend;

pub(super) use self::absent::unknown_action;

type Answer = Result<Members, SnsError>;

pub(super) async fn run(call: &Call<'_, impl Backend>, action: Action, request: Value) -> Answer {
    use Action as A;
    match action {
        A::Publish => publish::one(call, parse(request)?).await,
        A::PublishBatch => publish::batch(call, parse(request)?).await,

        A::CreateTopic => topics::create(call, parse(request)?).await,
        A::DeleteTopic => topics::delete(call, parse(request)?).await,
        A::GetTopicAttributes => topics::get(call, &parse(request)?),
        A::SetTopicAttributes => topics::set(call, parse(request)?).await,
        A::GetDataProtectionPolicy => topics::get_data_protection(call, &parse(request)?),
        A::PutDataProtectionPolicy => topics::put_data_protection(call, parse(request)?).await,
        A::AddPermission => permissions::add(call, parse(request)?).await,
        A::RemovePermission => permissions::remove(call, parse(request)?).await,
        A::TagResource => tags::tag(call, parse(request)?).await,
        A::UntagResource => tags::untag(call, parse(request)?).await,
        A::ListTagsForResource => tags::list(call, &parse(request)?),

        A::Subscribe => subscribe::run(call, parse(request)?).await,
        A::ConfirmSubscription => confirmation::confirm(call, parse(request)?).await,
        A::Unsubscribe => subscriptions::unsubscribe(call, parse(request)?).await,
        A::GetSubscriptionAttributes => subscriptions::get(call, &parse(request)?),
        A::SetSubscriptionAttributes => subscriptions::set(call, parse(request)?).await,

        A::ListTopics => lists::topics(call, &parse(request)?),
        A::ListSubscriptions => lists::subscriptions(call, &parse(request)?),
        A::ListSubscriptionsByTopic => lists::subscriptions_of_topic(call, &parse(request)?),

        _ => absent::answer(call, action),
    }
}

/// A request whose members the model has checked.
fn parse<T: DeserializeOwned>(request: Value) -> Result<T, SnsError> {
    serde_json::from_value(request).map_err(internal)
}
