//! Queues at a glance: what `GET /queues` answers and `squorum queue list` and `show` show.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use squorum_types::{AccountId, Region};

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

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Order {
    /// The most troubled ones first
    Trouble,
    /// Those with the oldest message first
    Age,
    /// Those with the most messages first
    Size,
    /// Those with the most calls first
    Traffic,
    Name,
}

impl Order {
    /// As parameters and flags say it.
    pub fn name(self) -> &'static str {
        match self {
            Order::Trouble => "trouble",
            Order::Age => "age",
            Order::Size => "size",
            Order::Traffic => "traffic",
            Order::Name => "name",
        }
    }
}

/// The worst one first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Trouble {
    /// Messages wait, and nobody asks for them.
    NoConsumer,
    /// Messages wait although somebody asks for some.
    Backlog,
    /// Messages were received too often.
    DeadLetters,
    /// Others' dead letters lie here.
    HoldsDeadLetters,
}

impl Trouble {
    pub fn text(self) -> &'static str {
        match self {
            Trouble::NoConsumer => "no consumer",
            Trouble::Backlog => "backlog",
            Trouble::DeadLetters => "dead letters",
            Trouble::HoldsDeadLetters => "holds dead letters",
        }
    }
}
