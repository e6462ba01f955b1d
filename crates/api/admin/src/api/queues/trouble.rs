//! What is wrong with a queue, as far as its figures tell.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use squorum_node::QueueOverview;

/// Consumers that keep up have received a message by then.
const WAIT_MAX: Duration = Duration::from_secs(60);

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
    pub(super) fn of(overview: &QueueOverview) -> Option<Trouble> {
        let (messages, traffic) = (&overview.messages, &overview.traffic);
        let has_messages = messages.visible > 0;
        if overview.takes_dead_letters {
            return has_messages.then_some(Trouble::HoldsDeadLetters);
        }
        let is_late = messages.oldest_age.is_some_and(|age| age >= WAIT_MAX);
        let received = traffic.received.last.as_ref();
        let is_asked = received.is_some_and(|last| last.ago < WAIT_MAX);
        // A consumer may work on a message for long before it asks again.
        let has_consumer = is_asked || messages.in_flight > 0;
        match (has_messages && is_late, has_consumer) {
            (true, false) => Some(Trouble::NoConsumer),
            (true, true) => Some(Trouble::Backlog),
            _ if traffic.dead_letters_last_hour > 0 => Some(Trouble::DeadLetters),
            _ => None,
        }
    }

    pub fn text(self) -> &'static str {
        match self {
            Trouble::NoConsumer => "no consumer",
            Trouble::Backlog => "backlog",
            Trouble::DeadLetters => "dead letters",
            Trouble::HoldsDeadLetters => "holds dead letters",
        }
    }
}
