//! A topic sends to a queue as a service, whoever has published: the queue's policy alone decides.

use std::borrow::Cow;
use std::cell::Cell;
use std::sync::Arc;

use squorum_iam::{Authorized, Identity, KeyValue, Keys, Principal, Request};
use squorum_identities::ObservedRefusal;
use squorum_topics::{SERVICE_PRINCIPAL, TopicArn};
use squorum_types::service::QueueInfo;

use super::{AccessError, Denial, Gate, Requester, iso_8601};
use crate::backend::Backend;

const ACTION: &str = "sqs:SendMessage";

impl Gate {
    /// Judges a delivery as the cluster takes callers. One that is prepared only notes a refusal.
    pub(crate) fn authorize_delivery(
        &self,
        service: &impl Backend,
        publisher: &Requester,
        topic: &TopicArn,
        queue: Arc<QueueInfo>,
    ) -> Result<Authorized<Arc<QueueInfo>>, AccessError> {
        if !publisher.is_known_anywhere() {
            return Ok(Authorized::unasked(queue));
        }
        match self.authorize_delivery_strictly(service, publisher.access.revision, topic, &queue) {
            Err(refusal) if !publisher.is_judged() => {
                self.refusals.note(ObservedRefusal {
                    access_key_id: SERVICE_PRINCIPAL.to_owned(),
                    source_address: topic.to_string(),
                    action: ACTION.to_owned(),
                    resource: queue.arn().to_string(),
                    reason: refusal.to_string(),
                    count: 1,
                    last_at: publisher.now,
                });
                Ok(Authorized::unasked(queue))
            }
            verdict => verdict,
        }
    }

    /// Judges a delivery as a closed cluster does. `revision` is that of users and roles.
    pub fn authorize_delivery_strictly(
        &self,
        service: &impl Backend,
        revision: u64,
        topic: &TopicArn,
        queue: &Arc<QueueInfo>,
    ) -> Result<Authorized<Arc<QueueInfo>>, AccessError> {
        let sender = Identity::Service {
            name: SERVICE_PRINCIPAL.to_owned(),
            source_arn: topic.to_string(),
            source_account: topic.account.to_string(),
        };
        let (policy, arn) = (
            self.queue_policies.of(service, queue, revision)?,
            queue.arn().to_string(),
        );
        let keys = DeliveryKeys {
            service,
            topic,
            queue,
            lacks_tags: Cell::new(false),
        };
        let request = Request {
            principal: &Principal::without_policies(String::new(), sender),
            action: ACTION,
            resource: &arn,
            resource_account: queue.account.as_str(),
            resource_policy: policy.as_deref(),
            keys: &keys,
        };
        match Authorized::judge(&request, Arc::clone(queue)) {
            // A Deny may depend on a tag that could not be read.
            _ if keys.lacks_tags.get() => Err(AccessError::Unavailable),
            Ok(queue) => Ok(queue),
            Err((verdict, _)) => Err(AccessError::Denied(Box::new(Denial {
                principal: SERVICE_PRINCIPAL.to_owned(),
                action: ACTION.to_ascii_lowercase(),
                resource: arn,
                verdict,
            }))),
        }
    }
}

/// A delivery comes from no address.
struct DeliveryKeys<'a, S> {
    service: &'a S,
    topic: &'a TopicArn,
    queue: &'a QueueInfo,
    lacks_tags: Cell<bool>,
}

impl<S: Backend> Keys for DeliveryKeys<'_, S> {
    fn value(&self, name: &str) -> Option<KeyValue<'_>> {
        let value: Cow<'_, str> = match name {
            "aws:currenttime" => iso_8601(self.service.now()).into(),
            "aws:epochtime" => (self.service.now().0 / 1000).to_string().into(),
            "aws:securetransport" => "true".into(),
            "aws:requestedregion" => self.queue.region.as_str().into(),
            "aws:sourceowner" => self.topic.account.as_str().into(),
            _ => {
                let key = name.strip_prefix("aws:resourcetag/")?;
                let tags = self.service.known_tags(self.queue);
                let mut tags = tags
                    .inspect_err(|_| self.lacks_tags.set(true))
                    .ok()?
                    .into_iter();
                tags.find(|(name, _)| name.eq_ignore_ascii_case(key))?
                    .1
                    .into()
            }
        };
        Some(KeyValue::One(value))
    }
}
