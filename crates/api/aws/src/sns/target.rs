//! Loads the topic or subscription that a request refers to, so that the request can be authorized.

use std::sync::Arc;

use serde_json::Value;
use squorum_aws_protocol::query::model;
use squorum_aws_protocol::truncate;
use squorum_functions::EndpointUrl;
use squorum_identities::is_same_secret;
use squorum_pipeline::{AccessRequest, Call, ConditionKeys, Requirement, Resource};
use squorum_proto::topic::Subscription;
use squorum_records::Records;
use squorum_records::TypedRecords;
use squorum_topics::{SubscriptionArn, TopicArn, notification, records};
use squorum_types::{Caller, QueueArn};

use super::Action;
use super::Sns;
use super::actions::{new_topic_arn, publish_target, subscription_of_token};
use super::catalog::ParsedTopic;
use super::declarations::Scope;
use super::error::{SnsError, invalid};
use super::topic::Topic;

pub(super) const KIND: &str = "AWS::SNS::Topic";
const ARN_PARTS: usize = 6;

/// The topic or subscription that a request applies to. A `Target` can be loaded even if the
/// resource does not exist. Returning an error before authorization would let unauthorized callers
/// discover which resources exist.
#[derive(Debug)]
pub(crate) struct Target {
    pub(super) action: Action,
    /// The ARN of the topic, or `None` if the action applies to the caller's whole account.
    pub(super) topic_arn: Option<TopicArn>,
    pub(super) subscription_arn: Option<SubscriptionArn>,
    pub(super) topic: Option<Topic>,
    pub(super) subscription: Option<Subscription>,
    /// The cached topic and its subscribers. Publish requests use this field instead of `topic`.
    pub(super) parsed_topic: Option<Arc<ParsedTopic>>,
    keys: ConditionKeys,
    has_tags: bool,
    /// The `Token` parameter from an `UnsubscribeURL`.
    token: Option<String>,
}

type Arns = (Option<TopicArn>, Option<SubscriptionArn>);

impl Target {
    fn new(action: Action, (topic_arn, subscription_arn): Arns, request: &Value) -> Target {
        Target {
            action,
            topic_arn,
            subscription_arn,
            topic: None,
            subscription: None,
            parsed_topic: None,
            keys: condition_keys(action, request),
            has_tags: model::elements(request, "Tags").next().is_some(),
            token: request
                .get("Token")
                .and_then(Value::as_str)
                .map(str::to_owned),
        }
    }

    pub(super) async fn load(
        call: &Call<'_>,
        sns: &Sns,
        action: Action,
        request: &Value,
    ) -> Result<Target, SnsError> {
        let arns = target_arns(&call.caller, action, request)?;
        let mut target = Target::new(action, arns, request);
        if let (Action::Publish | Action::PublishBatch, Some(arn)) = (action, &target.topic_arn) {
            target.parsed_topic = sns
                .catalog
                .parsed_topic(call.backend, arn, &sns.filtering.threads)
                .await?;
            return Ok(target);
        }
        target.reload(call.backend)
    }

    /// Reads the current topic and subscription records.
    ///
    /// The topic must be read before the subscription. Every change to a subscription also updates
    /// the topic's revision. If the subscription changes after we read it, the topic revision that
    /// we read earlier will be out of date, so the change can be detected.
    pub(super) fn reload(&self, records: &dyn Records) -> Result<Target, SnsError> {
        let topic = self.topic_arn.as_ref().map(|arn| Topic::read(records, arn));
        let topic = topic.transpose()?.flatten();
        let key = self
            .subscription_arn
            .as_ref()
            .map(|arn| records::subscription(&arn.to_string()));
        let record = key
            .map(|key| records.get::<Subscription>(&key))
            .transpose()?;
        let subscription = record.flatten().map(|record| record.value);
        let is_active =
            |it: &Subscription| topic.is_some() && !records::has_expired(it, records.now());
        Ok(Target {
            topic_arn: self.topic_arn.clone(),
            subscription_arn: self.subscription_arn.clone(),
            subscription: subscription.filter(is_active),
            topic,
            parsed_topic: None,
            keys: self.keys.clone(),
            token: self.token.clone(),
            ..*self
        })
    }

    /// Returns the revision of the topic's record, or `None` if the topic does not exist.
    pub(super) fn revision(&self) -> Option<u64> {
        self.topic.as_ref().map(|topic| topic.record.revision)
    }

    pub(super) fn describe<'a>(&'a self, call: &'a Call<'_>) -> AccessRequest<'a> {
        let caller = &call.caller;
        let Some(arn) = &self.topic_arn else {
            let arn = TopicArn::prefix(&caller.region, &caller.account) + "*";
            return Resource::new(KIND, arn, caller.account.as_str(), &caller.region).into();
        };
        let mut resource = Resource::new(KIND, arn.to_string(), arn.account.as_str(), &arn.region);
        if self.belongs_to(caller) {
            resource.account = caller.account.as_str();
        }
        let cached = self
            .parsed_topic
            .as_ref()
            .map(|parsed_topic| &parsed_topic.topic);
        let scope = self.action.scope();
        if let Some(topic) = cached.or(self.topic.as_ref()) {
            topic.describe(&mut resource);
        }
        let mut access = AccessRequest::from(resource);
        access.keys = self.keys.clone();
        let is_anonymous = call.requester().credential().is_none();
        access.requirement = match (self.action, scope) {
            // An anonymous caller can confirm a subscription unless a policy explicitly denies it.
            // The handler verifies the confirmation token, so no `Allow` is needed.
            (Action::ConfirmSubscription, _) if is_anonymous => Requirement::NotDenied,
            (Action::Unsubscribe, _) if is_anonymous => match self.is_unsubscribe_link(call) {
                true => Requirement::NotDenied,
                false => Requirement::AllowedByIdentity,
            },
            (_, Scope::SharedTopic) => Requirement::AllowedAndSigned,
            _ => Requirement::AllowedByIdentity,
        };
        if self.action == Action::CreateTopic && self.has_tags {
            let tagging = Action::TagResource.qualified();
            access
                .additional
                .push((tagging, Requirement::AllowedByIdentity));
        }
        access
    }

    /// Returns `true` if an unsigned request counts as the link from a notification.
    fn is_unsubscribe_link(&self, call: &Call<'_>) -> bool {
        // The link of such a subscription has no token. The handler rejects it in the words of AWS.
        if self
            .subscription
            .as_ref()
            .is_some_and(|it| it.is_authenticated)
        {
            return true;
        }
        let (Some(topic), Some(arn), Some(token)) =
            (&self.topic, &self.subscription_arn, &self.token)
        else {
            return call.options().allows_unsigned_unsubscribe;
        };
        let expected = notification::unsubscribe_token(&topic.record.value.id, arn.id);
        is_same_secret(token, &expected) || call.options().allows_unsigned_unsubscribe
    }

    /// Returns `true` if the request should be authorized as if the caller's account owned the
    /// resource.
    ///
    /// Up to three accounts count as owners of a subscription: the account that owns the topic, the
    /// account that owns the queue, and the account that created the subscription. For
    /// `ConfirmSubscription`, this always returns `true`, because the confirmation token proves
    /// that the caller has access to the subscription.
    fn belongs_to(&self, caller: &Caller) -> bool {
        let is_own = |subscription: &Subscription| {
            let queue = QueueArn::parse(&subscription.endpoint);
            subscription.owner == caller.account.as_str()
                || queue.is_some_and(|queue| queue.account == caller.account)
        };
        self.action == Action::ConfirmSubscription
            || (self.subscription_arn.is_some() && self.subscription.as_ref().is_none_or(is_own))
    }
}

/// Returns `true` if the caller may call `GetSubscriptionAttributes`, which reveals the whole URL.
pub(super) fn may_read_attributes(call: &Call<'_>, arn: &str) -> Result<bool, SnsError> {
    if !call.requester().is_enforced() {
        return Ok(true);
    }
    let (action, arn) = (
        Action::GetSubscriptionAttributes,
        SubscriptionArn::parse(arn),
    );
    let topic_arn = arn.as_ref().map(|it| it.topic.clone());
    let target = Target::new(action, (topic_arn, arn), &Value::Null).reload(call.backend)?;
    Ok(call.allows(action.qualified(), &target.describe(call))?)
}

/// Returns the ARNs of the topic and subscription that a request refers to.
fn target_arns(caller: &Caller, action: Action, request: &Value) -> Result<Arns, SnsError> {
    let text = |name| request.get(name).and_then(Value::as_str);
    let subscription = match (action, action.scope()) {
        (_, Scope::Account) => return Ok((None, None)),
        (Action::CreateTopic, _) => return Ok((Some(new_topic_arn(caller, request)?), None)),
        (Action::Publish, _) => {
            let arn = publish_target(text("TopicArn"), text("TargetArn"), text("PhoneNumber"))?;
            return Ok((Some(topic_arn(caller, arn)?), None));
        }
        (_, Scope::SharedTopic | Scope::Topic) => {
            let arn = text("TopicArn").or(text("ResourceArn")).unwrap_or_default();
            return Ok((Some(topic_arn(caller, arn)?), None));
        }
        // A real `ConfirmSubscription` request always includes a token. A simulated request does
        // not, so it is handled by the next match arm.
        (Action::ConfirmSubscription, _) if text("Token").is_some() => {
            let topic = topic_arn(caller, text("TopicArn").unwrap_or_default());
            let topic = topic.map_err(|_| invalid("Topic"))?;
            let subscription = subscription_of_token(text("Token").unwrap_or_default())?;
            // AWS compares the region with the token's, but ignores the name of the topic.
            if topic.region != subscription.topic.region {
                return Err(invalid("Topic"));
            }
            subscription
        }
        (_, Scope::Subscription) => {
            let arn = text("SubscriptionArn").unwrap_or_default();
            check_arn("SubscriptionArn", arn)?;
            SubscriptionArn::parse(arn).ok_or_else(|| invalid("SubscriptionId"))?
        }
    };
    Ok((Some(subscription.topic.clone()), Some(subscription)))
}

/// Parses a topic ARN and checks that it is in the caller's region. The region is not checked for
/// unsigned requests, because they do not specify one.
fn topic_arn(caller: &Caller, text: &str) -> Result<TopicArn, SnsError> {
    check_arn("TopicArn", text)?;
    let is_in_region = |arn: &TopicArn| arn.region == caller.region || !caller.is_signed();
    let arn = TopicArn::parse(text).filter(is_in_region);
    arn.ok_or_else(|| invalid("TopicArn"))
}

fn check_arn(parameter: &str, text: &str) -> Result<(), SnsError> {
    match text.splitn(ARN_PARTS, ':').count() {
        ARN_PARTS.. => Ok(()),
        count => Err(invalid(format_args!(
            "{parameter} Reason: An ARN must have at least 6 elements, not {count}"
        ))),
    }
}

fn condition_keys(action: Action, request: &Value) -> ConditionKeys {
    let mut keys = model::tag_condition_keys(request);
    if action == Action::Subscribe {
        for (key, name) in [("sns:protocol", "Protocol"), ("sns:endpoint", "Endpoint")] {
            if let Some(value) = request.get(name).and_then(Value::as_str) {
                // A condition must see the URL that will be called, without credentials and with
                // `..` resolved.
                let url = EndpointUrl::parse(value).map(|url| url.request_url());
                keys.add(key, truncate(url.as_deref().unwrap_or(value)));
            }
        }
    }
    keys
}
