//! Stores the mappings and the subscription, as the AWS front end would.

use squorum_functions::{FunctionArn, MappingArn};
use squorum_node::Gateway;
use squorum_proto::push::{Mapping, PushSubscription};
use squorum_proto::topic::{Protocol, Subscription, Topic};
use squorum_records::{Change, ChangeError, Records, TypedRecords};
use squorum_topics::{SubscriptionArn, TopicArn, Topics, delivery_queue, records};
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, Region};

use super::plan::{ENDPOINT_URL, PushPlan, Route, SUBSCRIPTION_ID};
use crate::client::front_end::arn_of;

const DELIVERY_POLICY: &str =
    r#"{"healthyRetryPolicy":{"numRetries":2,"minDelayTarget":1,"maxDelayTarget":2}}"#;
const NOT_STORED: ServiceError = ServiceError::Unavailable {
    reason: "the records could not be stored",
};

/// Connects a route's queue or topic to its function or endpoint. The call can safely be repeated.
pub(in crate::queues) async fn connect(
    gateway: &Gateway,
    plan: &PushPlan,
    route: Route,
) -> Result<(), ServiceError> {
    gateway.catch_up().await?;
    match route.function() {
        Some(function) => {
            let stored = create_mapping(gateway, plan, route, function).await;
            stored.map_err(|_| NOT_STORED)
        }
        None => subscribe(gateway).await,
    }
}

async fn create_mapping(
    gateway: &Gateway,
    plan: &PushPlan,
    route: Route,
    function: &str,
) -> Result<(), ChangeError> {
    use squorum_functions::records;
    let arn = MappingArn {
        region: Region::default(),
        account: AccountId::default(),
        uuid: format!("{route:?}"),
    };
    let function = FunctionArn::resolve(function, &arn.region, &arn.account);
    let mapping = Mapping {
        uuid: arn.uuid.clone(),
        account: arn.account.to_string(),
        queue_arn: arn_of(&route.queue()).to_string(),
        function_arn: function.expect("the name should be valid").to_string(),
        is_enabled: true,
        batch_size: plan.batch_size,
        window_seconds: match route {
            Route::Fifo => 0,
            _ => plan.window_seconds,
        },
        reports_item_failures: plan.reports_item_failures,
        ..Mapping::default()
    };
    let old = gateway.get(&records::mapping(&arn))?;
    let change = records::replace(&arn, old.as_ref(), Some(&mapping));
    gateway.commit(change).await
}

/// Creates the topic and a confirmed subscription with raw message delivery.
async fn subscribe(gateway: &Gateway) -> Result<(), ServiceError> {
    let topic = TopicArn::new(Region::default(), AccountId::default(), "push");
    let arn = SubscriptionArn {
        topic: topic.expect("the name should be valid"),
        id: SUBSCRIPTION_ID,
    };
    let topic = Topic {
        arn: arn.topic.to_string(),
        ..Topic::default()
    };
    let subscription = Subscription {
        arn: arn.to_string(),
        protocol: Protocol::Http.into(),
        endpoint: ENDPOINT_URL.to_owned(),
        owner: arn.topic.account.to_string(),
        is_raw: true,
        dead_letter_queue: arn_of(&Route::Topic.dead_letter_queue()).to_string(),
        delivery_policy: DELIVERY_POLICY.to_owned(),
        ..Subscription::default()
    };
    let marker = PushSubscription {
        arn: arn.to_string(),
        function_arn: String::new(),
    };
    let change = Change::default()
        .overwrite(&records::topic(&topic.arn), &topic)
        .overwrite(&records::push_subscription(&marker.arn), &marker);
    let change = records::put_subscription(change, &arn.topic, &subscription);
    gateway.commit(change).await.map_err(|_| NOT_STORED)?;
    delivery_queue::create(gateway, &arn).await.map(drop)
}
