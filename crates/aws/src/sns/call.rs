//! One request, and what all actions do with theirs.

use std::time::Duration;

use http::request::Parts;
use squorum_iam::Authorized;
use squorum_identities::{Change, ChangeError};
use squorum_sigv4::SignatureError;
use squorum_topics::TopicArn;
use squorum_types::{AccountId, Caller, MessageId};
use tokio::time::{Instant, sleep};

use super::error::{SnsError, internal, invalid};
use super::topic::Topic;
use super::{Action, SERVICE, Sns, actions, is_link, xml};
use crate::access::{AccessError, Demand, Gate, RequestTags, Requester};
use crate::audited::Seen;
use crate::backend::Backend;
use crate::credential::ANONYMOUS;
use crate::front_end::caught;
use crate::protocol::Response;
use crate::protocol::query::{Parameter, model};
use crate::request_figures::OpenRequest;

/// A change is planned anew for so long, while others change the same topic.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(5);
const PAUSE_MS_MAX: u64 = 20;
const ARN_PARTS: usize = 6;

pub(crate) struct Call<'a, S> {
    pub(crate) service: &'a S,
    pub(crate) sns: &'a Sns,
    pub(crate) gate: &'a Gate,
    pub(crate) requester: &'a Requester,
    pub(crate) caller: &'a Caller,
    pub(crate) head: &'a Parts,
    /// Scheme and host that clients know this service by.
    pub(crate) base_url: &'a str,
}

/// What the caller wants to do, with all that conditions of policies may ask of it.
#[derive(Clone, Copy)]
pub(super) struct Wish<'a> {
    pub(super) action: Action,
    pub(super) tags: RequestTags<'a>,
    pub(super) keys: &'a [(&'a str, &'a str)],
    /// The account whose business it is, if not the topic's.
    pub(super) account: Option<&'a AccountId>,
}

impl From<Action> for Wish<'_> {
    fn from(action: Action) -> Self {
        Wish {
            action,
            tags: RequestTags::None,
            keys: &[],
            account: None,
        }
    }
}

impl<S: Backend> Call<'_, S> {
    pub(crate) async fn answer(
        self,
        parameters: Parameter,
        open: &mut OpenRequest,
        seen: &mut Seen,
    ) -> Response {
        seen.service = SERVICE;
        let answered = caught(Box::pin(self.run(parameters, open, seen))).await;
        let answered = answered.unwrap_or_else(|_| Err(internal("the request panicked")));
        answered.unwrap_or_else(|error| {
            if let SnsError::Access(error) = &error {
                seen.denial = Some(error.clone());
            }
            xml::failure(&error, &self.caller.request_id)
        })
    }

    async fn run(
        &self,
        parameters: Parameter,
        open: &mut OpenRequest,
        seen: &mut Seen,
    ) -> Result<Response, SnsError> {
        let name = parameters.text("Action").unwrap_or_default();
        let action = Action::parse(name).ok_or_else(|| actions::unknown_action(name))?;
        open.asks_for_topic(action);
        seen.action = action.as_str();
        if self
            .requester
            .service()
            .is_some_and(|service| service != SERVICE)
        {
            return Err(AccessError::from(SignatureError::Service(SERVICE.to_owned())).into());
        }
        if self.requester.is_judged() && !self.is_signed() && !is_link(name) {
            return Err(AccessError::MissingToken.into());
        }
        let request = model::read(action.members(), &parameters).map_err(|text| match action {
            Action::Unsubscribe => {
                invalid("SubscriptionArn Reason: no value for required parameter")
            }
            _ => SnsError::Validation(text),
        })?;
        drop(parameters);
        seen.asks_for_topic(action, &request);
        self.service.catch_up().await?;
        let members = actions::run(self, action, request).await?;
        Ok(xml::success(action, members, &self.caller.request_id))
    }

    pub(super) fn is_signed(&self) -> bool {
        self.caller.principal != ANONYMOUS
    }

    pub(super) fn new_id(&self) -> MessageId {
        let mut random = [0; 16];
        self.service.entropy().fill(&mut random);
        MessageId::from_random(random)
    }

    /// A topic of the caller's region. A request without a signature names no region.
    pub(super) fn topic_arn(&self, text: &str) -> Result<TopicArn, SnsError> {
        check_arn("TopicArn", text)?;
        let is_here = |arn: &TopicArn| arn.region == self.caller.region || !self.is_signed();
        TopicArn::parse(text)
            .filter(is_here)
            .ok_or_else(|| invalid("TopicArn"))
    }

    /// The topic that a request names, if the caller may do this with it.
    pub(super) fn topic<'w>(
        &self,
        arn: &str,
        wish: impl Into<Wish<'w>>,
    ) -> Result<Topic, SnsError> {
        self.find(&self.topic_arn(arn)?, wish)?
            .ok_or(SnsError::NotFound("Topic"))
    }

    /// The same where there may be none. Only who may do this learns whether there is one.
    pub(super) fn find<'w>(
        &self,
        arn: &TopicArn,
        wish: impl Into<Wish<'w>>,
    ) -> Result<Option<Topic>, SnsError> {
        let topic = Topic::read(self.service, arn)?;
        self.authorize(arn, topic.as_ref(), wish.into())?;
        Ok(topic)
    }

    pub(super) fn authorize(
        &self,
        arn: &TopicArn,
        topic: Option<&Topic>,
        wish: Wish<'_>,
    ) -> Result<Authorized<()>, SnsError> {
        let policy = topic.and_then(|topic| topic.policy.as_ref());
        let demand = Demand {
            action: wish.action.qualified(),
            resource: &arn.to_string(),
            account: wish.account.unwrap_or(&arn.account).as_str(),
            region: &arn.region,
            policy: policy.filter(|_| wish.action.is_shared()),
            tags: wish.tags,
            resource_tags: &|| {
                topic
                    .map(|it| it.record.value.tags.clone())
                    .unwrap_or_default()
            },
            service_keys: wish.keys,
        };
        Ok(self.gate.authorize(self.requester, demand, ())?)
    }

    /// For actions that are about no single topic.
    pub(super) fn authorize_in_account(&self, action: Action) -> Result<(), SnsError> {
        let Caller {
            account, region, ..
        } = self.caller;
        let resource = TopicArn::prefix(region, account) + "*";
        let demand = Demand::new(action.qualified(), &resource, account.as_str(), region);
        self.gate.authorize(self.requester, demand, ())?;
        Ok(())
    }

    /// Makes a change that `plan` derives from the records as they are: again, if somebody else was faster.
    pub(super) async fn change<T>(
        &self,
        plan: impl Fn() -> Result<(Change, T), SnsError>,
    ) -> Result<T, SnsError> {
        let deadline = Instant::now() + CHANGE_TIMEOUT;
        loop {
            let (change, answer) = plan()?;
            if change == Change::default() {
                return Ok(answer);
            }
            match self.service.change_topics(change).await {
                Err(ChangeError::Stale) if Instant::now() < deadline => {}
                changed => return Ok(changed.map(|()| answer)?),
            }
            let pause_ms = self.service.entropy().next_u64() % PAUSE_MS_MAX;
            sleep(Duration::from_millis(pause_ms)).await;
        }
    }

    /// Changes one topic, and nothing else. Such actions have no result.
    pub(super) async fn edit(
        &self,
        arn: &str,
        wish: Wish<'_>,
        edit: impl Fn(&mut Topic) -> Result<(), SnsError>,
    ) -> Result<xml::Members, SnsError> {
        let plan = || {
            let mut topic = self.topic(arn, wish)?;
            edit(&mut topic)?;
            Ok((topic.change(), Vec::new()))
        };
        self.change(plan).await
    }
}

pub(super) fn check_arn(parameter: &str, text: &str) -> Result<(), SnsError> {
    match text.split(':').count() {
        ARN_PARTS.. => Ok(()),
        count => Err(invalid(format_args!(
            "{parameter} Reason: An ARN must have at least 6 elements, not {count}"
        ))),
    }
}
