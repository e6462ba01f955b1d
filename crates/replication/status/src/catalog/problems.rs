//! The catalog of the problems of queues, subscriptions and schedule groups.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The urgency of a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ProblemSeverity {
    /// Messages are being lost, or cannot be delivered until someone intervenes.
    Critical,
    /// The problem may resolve itself, or may be intentional.
    Warning,
}

macro_rules! problems {
    ($($(#[$doc:meta])+ $kind:ident($severity:ident, $title:literal),)+) => {
        /// A kind of problem. The variants are ordered from most to least serious.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
        )]
        #[serde(rename_all = "kebab-case")]
        pub enum Problem {
            $($(#[$doc])+ $kind,)+
        }

        impl Problem {
            /// Returns the name used in JSON and in metrics.
            pub fn name(self) -> String {
                self.text().replace(' ', "-")
            }

            /// Returns a short description for use in a table.
            pub fn text(self) -> &'static str {
                match self {
                    $(Problem::$kind => $title,)+
                }
            }

            pub fn severity(self) -> ProblemSeverity {
                match self {
                    $(Problem::$kind => ProblemSeverity::$severity,)+
                }
            }
        }
    };
}

problems! {
    /// The redrive policy names a queue that does not exist.
    DeadLetterQueueMissing(Critical, "dead-letter queue missing"),
    /// The queue's dead-letter queue leads back to the queue itself.
    DeadLetterLoop(Critical, "dead-letter loop"),
    /// The dead-letter queue does not allow this queue as a source.
    DeadLetterQueueDenied(Critical, "dead-letter queue denied"),
    /// The function of an event source mapping keeps failing or cannot be called.
    FailingFunction(Critical, "failing function"),
    /// A subscription cannot deliver messages, or has recently dropped some.
    FailingSubscription(Critical, "failing subscription"),
    /// The runs of a schedule group keep failing.
    FailingSchedules(Critical, "failing schedules"),
    /// No schedule in a group is running, because its runner is waiting.
    WaitingSchedules(Warning, "waiting schedules"),
    /// A schedule group has recently dropped or skipped runs.
    LostRuns(Critical, "lost runs"),
    /// Messages in a FIFO group are waiting behind one that keeps failing or is overdue.
    BlockedGroup(Critical, "blocked group"),
    /// A message has been received at least 10 times, and no dead-letter queue will take it.
    PoisonMessage(Critical, "poison message"),
    /// A message has been in flight for a minute, and no message was deleted in that time.
    HungConsumer(Warning, "hung consumer"),
    /// Messages have expired in the last hour, or are in the last fifth of their retention period.
    ExpiringMessages(Critical, "expiring messages"),
    /// A pause or a retry delay lasts so long that messages will expire.
    ExpiryRisk(Warning, "expiry risk"),
    /// The queue is paused, or its messages are waiting for a paused mapping.
    Paused(Warning, "paused"),
    /// The queue has reached its `max-messages`, so sends are throttled.
    QueueFull(Warning, "queue full"),
    /// A move task of the queue cannot make progress.
    StalledRedrive(Warning, "stalled redrive"),
    /// Messages have been waiting for at least a minute, no consumer has polled in that time, and
    /// no message is in flight.
    NoConsumer(Warning, "no consumer"),
    /// Messages have been waiting for at least a minute even though consumers are active.
    Backlog(Warning, "backlog"),
    /// Messages are waiting because of `max-rate` or `max-in-flight`.
    Limited(Warning, "limited"),
    /// Messages were moved to the dead-letter queue in the last hour.
    DeadLetters(Warning, "dead letters"),
    /// The queue is a dead-letter queue and contains visible messages.
    HoldsDeadLetters(Warning, "holds dead letters"),
    /// The queue has control tags that have no effect.
    InactiveControls(Warning, "inactive controls"),
}
