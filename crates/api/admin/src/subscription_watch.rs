//! Finds the subscriptions that cannot deliver to their queue or are not confirmed, and remembers
//! since when.
//!
//! Whether a queue exists and admits a topic depends only on the metadata, so the subscriptions are
//! examined again only after the metadata has changed.

use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;

use squorum_admin_api::topics::SubscriptionProblem;
use squorum_aws::may_deliver;
use squorum_identities::AccessState;
use squorum_identities::Identities;
use squorum_node::{Finding, FindingKind};
use squorum_records::Records;
use squorum_topics::{TopicArn, Topics, records};
use squorum_types::service::ServiceError;
use squorum_types::{QueueArn, Timestamp};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::running::Running;

const INTERVAL: Duration = Duration::from_secs(2);
/// After a scan, we pause for this multiple of its duration, which limits the CPU time used.
const PAUSE_FACTOR: u32 = 100;
const PAUSE_MAX: Duration = Duration::from_secs(60);
const SUBSCRIPTIONS_MAX: usize = 1_000;
/// Maximum number of unconfirmed subscriptions that the finding names.
const NAMED_MAX: usize = 3;

type Failure = Box<dyn Error + Send + Sync>;

#[derive(Debug, Default)]
pub struct SubscriptionWatch {
    broken: watch::Sender<BTreeMap<String, BrokenSubscription>>,
    /// The ARN and the expiry time of each unconfirmed subscription.
    unconfirmed: watch::Sender<Vec<(String, Timestamp)>>,
}

#[derive(Clone, Debug)]
pub(crate) struct BrokenSubscription {
    pub(crate) queue: String,
    pub(crate) problem: SubscriptionProblem,
    pub(crate) since: Timestamp,
}

impl SubscriptionWatch {
    /// Returns the broken subscriptions, keyed by ARN.
    pub(crate) fn all(&self) -> BTreeMap<String, BrokenSubscription> {
        self.broken.borrow().clone()
    }

    pub(crate) fn since(&self, subscription: &str) -> Option<Timestamp> {
        self.broken
            .borrow()
            .get(subscription)
            .map(|broken| broken.since)
    }

    /// Returns the finding about unconfirmed subscriptions, if there are any.
    pub(crate) fn unconfirmed_finding(&self, now: Timestamp) -> Option<Finding> {
        let unconfirmed = self.unconfirmed.borrow();
        let unexpired = unconfirmed
            .iter()
            .filter(|(_, expires_at)| *expires_at > now);
        let arns = Vec::from_iter(unexpired.map(|(arn, _)| arn.as_str()));
        let what = match arns.len() {
            0 => return None,
            1 => "1 subscription is not confirmed".to_owned(),
            count => format!("{count} subscriptions are not confirmed"),
        };
        let named = arns[..arns.len().min(NAMED_MAX)].join(", ");
        let others = if arns.len() > NAMED_MAX {
            " and others"
        } else {
            ""
        };
        Some(Finding::new(
            FindingKind::SubscriptionUnconfirmed,
            what,
            format!("No messages are delivered to {named}{others}."),
            "Start the endpoint. Then subscribe it again, or run `squorum apply FILE` if a resources \
             file declares it. `squorum topic show NAME` shows the endpoint and the last error.",
        ))
    }

    /// Keeps the lists current. The future never completes.
    pub(crate) async fn run(&self, running: &Running) {
        let mut scanned = None;
        loop {
            let (version, started_at) = (running.node.monitor.metadata_version(), Instant::now());
            if scanned != Some(version) {
                match self.scan(running).await {
                    Ok(()) => scanned = Some(version),
                    Err(error) => tracing::debug!(%error, "could not examine the subscriptions"),
                }
            }
            sleep((started_at.elapsed() * PAUSE_FACTOR).clamp(INTERVAL, PAUSE_MAX)).await;
        }
    }

    async fn scan(&self, running: &Running) -> Result<(), Failure> {
        let (gateway, mut broken) = (&**running.node.gateway(), BTreeMap::new());
        let mut unconfirmed = Vec::new();
        for topic in records::all_topics(gateway) {
            let topic = TopicArn::parse(&topic?.arn).ok_or("a stored topic has an invalid ARN")?;
            for subscription in records::subscriptions_of(gateway, &topic)? {
                // A deactivated subscription is also pending, but its endpoint chose to leave.
                if subscription.pending_until_ms > gateway.now().0
                    && !subscription.is_deactivated
                    && unconfirmed.len() < SUBSCRIPTIONS_MAX
                {
                    let expires_at = Timestamp(subscription.pending_until_ms);
                    unconfirmed.push((subscription.arn.clone(), expires_at));
                }
                let queue = QueueArn::parse(&subscription.endpoint);
                if let Some(queue) = queue.filter(|_| !records::is_pending(&subscription))
                    && broken.len() < SUBSCRIPTIONS_MAX
                    && let Some(problem) = check_queue(running, &topic, &queue).await?
                {
                    let since = self.since(&subscription.arn).unwrap_or(gateway.now());
                    let queue = subscription.endpoint;
                    broken.insert(
                        subscription.arn,
                        BrokenSubscription {
                            queue,
                            problem,
                            since,
                        },
                    );
                }
                tokio::task::consume_budget().await;
            }
            tokio::task::consume_budget().await;
        }
        self.broken.send_replace(broken);
        self.unconfirmed.send_replace(unconfirmed);
        Ok(())
    }
}

/// Checks that a queue exists, and that its policy allows a topic to send messages.
pub(crate) async fn check_queue(
    running: &Running,
    topic: &TopicArn,
    queue: &QueueArn,
) -> Result<Option<SubscriptionProblem>, Failure> {
    let gateway = &**running.node.gateway();
    let queue = match gateway.recipient(queue).await {
        Err(ServiceError::QueueDoesNotExist) => return Ok(Some(SubscriptionProblem::NoQueue)),
        found => found?,
    };
    let access = gateway.access_now()?;
    let is_forbidden = access.state == AccessState::Closed
        && !may_deliver(&running.pipeline, gateway, access.revision, topic, &queue)?;
    Ok(is_forbidden.then_some(SubscriptionProblem::Forbidden))
}
