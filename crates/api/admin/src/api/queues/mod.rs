//! Queues at a glance: what `GET /queues` answers and `squorum queue list` and `show` show.

mod order;
mod trouble;

use serde::{Deserialize, Serialize};
use squorum_node::{QueueOverview, QueuesOverview, RecentCalls};
use squorum_types::{AccountId, Region};

pub use self::order::Order;
pub use self::trouble::Trouble;

/// Queues of one answer.
pub const LIMIT: std::ops::RangeInclusive<usize> = 1..=10_000;
pub const LIMIT_DEFAULT: usize = 20;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownQueues {
    pub queues: Vec<ShownQueue>,
    /// Queues that were looked at, whether or not they are shown.
    pub queue_count: usize,
    /// How many of those queues have trouble.
    pub troubled_count: usize,
    /// Nodes that did not say what their clients did.
    pub silent_nodes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownQueue {
    pub name: String,
    pub account: String,
    pub region: String,
    pub trouble: Option<Trouble>,
    pub visible: u64,
    pub in_flight: u64,
    pub delayed: u64,
    /// Of the oldest message that is not deleted; `None` without messages.
    pub oldest_age_seconds: Option<u64>,
    pub sent: ShownCalls,
    pub received: ShownCalls,
    pub deleted: ShownCalls,
    /// Dead letters that left this queue for another one.
    pub dead_letters_last_hour: u64,
    /// The queue that this queue's dead letters go to.
    pub dead_letter_queue: Option<String>,
    /// Other queues send their dead letters here.
    pub takes_dead_letters: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownCalls {
    pub messages_last_minute: u64,
    /// `None` if there was none since the nodes started.
    pub last: Option<ShownCall>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownCall {
    pub seconds_ago: u64,
    pub address: String,
    pub principal: String,
}

impl ShownQueues {
    pub fn new(
        overview: QueuesOverview,
        is_wanted: impl Fn(&QueueOverview) -> bool,
        order: Order,
        limit: usize,
    ) -> ShownQueues {
        let wanted = overview.queues.iter().filter(|queue| is_wanted(queue));
        let mut queues: Vec<ShownQueue> = wanted.map(ShownQueue::new).collect();
        let (queue_count, troubled) = (queues.len(), queues.iter());
        let troubled_count = troubled.filter(|queue| queue.trouble.is_some()).count();
        order.sort(&mut queues);
        queues.truncate(limit);
        ShownQueues {
            queues,
            queue_count,
            troubled_count,
            silent_nodes: overview.silent.iter().map(ToString::to_string).collect(),
        }
    }
}

impl ShownQueue {
    pub fn new(overview: &QueueOverview) -> ShownQueue {
        let (queue, messages, traffic) = (&overview.queue, &overview.messages, &overview.traffic);
        let policy = queue.attributes.redrive_policy.as_ref();
        ShownQueue {
            name: queue.name.to_string(),
            account: queue.account.to_string(),
            region: queue.region.to_string(),
            trouble: Trouble::of(overview),
            visible: messages.visible,
            in_flight: messages.in_flight,
            delayed: messages.delayed,
            oldest_age_seconds: messages.oldest_age.map(|age| age.as_secs()),
            sent: ShownCalls::new(&traffic.sent),
            received: ShownCalls::new(&traffic.received),
            deleted: ShownCalls::new(&traffic.deleted),
            dead_letters_last_hour: traffic.dead_letters_last_hour,
            dead_letter_queue: policy.map(|policy| policy.target.name.to_string()),
            takes_dead_letters: overview.takes_dead_letters,
        }
    }
}

impl ShownQueue {
    pub fn has_messages(&self) -> bool {
        self.visible + self.in_flight + self.delayed > 0
    }

    /// The name, with account and region unless they are those that commands assume.
    pub fn path(&self) -> String {
        let (account, region) = (self.account.as_str(), self.region.as_str());
        match (account, region) {
            (AccountId::DEFAULT, Region::DEFAULT) => self.name.clone(),
            _ => format!("{account}/{region}/{}", self.name),
        }
    }

    /// One that nobody uses.
    pub fn empty(name: &str, account: &str, region: &str) -> ShownQueue {
        ShownQueue {
            name: name.to_owned(),
            account: account.to_owned(),
            region: region.to_owned(),
            trouble: None,
            visible: 0,
            in_flight: 0,
            delayed: 0,
            oldest_age_seconds: None,
            sent: ShownCalls::default(),
            received: ShownCalls::default(),
            deleted: ShownCalls::default(),
            dead_letters_last_hour: 0,
            dead_letter_queue: None,
            takes_dead_letters: false,
        }
    }
}

impl ShownCalls {
    fn new(calls: &RecentCalls) -> ShownCalls {
        ShownCalls {
            messages_last_minute: calls.messages_last_minute,
            last: calls.last.as_ref().map(|last| ShownCall {
                seconds_ago: last.ago.as_secs(),
                address: last.address.to_string(),
                principal: last.principal.clone(),
            }),
        }
    }
}
