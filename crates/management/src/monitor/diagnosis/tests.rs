#![allow(clippy::unwrap_used)]

use std::sync::Arc;

use squorum_node::traffic::LastCall;
use squorum_types::QueueAttributes;
use squorum_types::controls::Control;
use squorum_types::service::QueueInfo;

use super::*;

const NOW: Timestamp = Timestamp(1_000_000_000);

fn seconds_ago(seconds: u64) -> Timestamp {
    Timestamp(NOW.0 - seconds * 1_000)
}

fn called(seconds: u64) -> RecentCalls {
    let last = LastCall {
        ago: Duration::from_secs(seconds),
        principal: "worker".into(),
        address: [10, 0, 0, 7].into(),
    };
    RecentCalls {
        last: Some(last),
        ..RecentCalls::default()
    }
}

/// A queue with a retention period of 1,000 seconds.
struct Queue {
    entry: Entry,
    messages: QueueMessages,
    traffic: QueueTraffic,
    unfinished: Vec<UnfinishedMessage>,
    processing_time: Duration,
    expired: Option<Expiry>,
    uptime_seconds: u64,
}

impl Queue {
    fn new(visible: u64, in_flight: u64, oldest_seconds: u64) -> Queue {
        let queue = Arc::new(QueueInfo {
            attributes: QueueAttributes {
                message_retention_seconds: 1_000,
                ..QueueAttributes::standard()
            },
            ..squorum_node::testing::queue(1, "jobs")
        });
        let oldest_age = (visible + in_flight > 0).then(|| Duration::from_secs(oldest_seconds));
        Queue {
            entry: Entry {
                queue,
                is_dead_letter_queue: false,
                redrive: Redrive::NoPolicy,
                inactive_tags: Vec::new(),
                paused_mapping: None,
            },
            messages: QueueMessages {
                visible,
                in_flight,
                delayed: 0,
                oldest_age,
            },
            traffic: QueueTraffic::default(),
            unfinished: Vec::new(),
            processing_time: WAIT_MAX,
            expired: None,
            uptime_seconds: 1_000,
        }
    }

    /// Adds an in-flight message, with the seconds since its first and its last receive.
    fn holding(
        mut self,
        receive_count: u64,
        [first, last]: [u64; 2],
        blocked_messages: u64,
    ) -> Queue {
        let delivery = UnfinishedMessage {
            receive_count,
            first_received_at_ms: seconds_ago(first).0,
            in_flight_since_ms: Some(seconds_ago(last).0),
            blocked_messages,
            ..UnfinishedMessage::default()
        };
        self.unfinished.push(delivery);
        self
    }

    fn with(mut self, control: Control, text: &str) -> Queue {
        let queue = Arc::make_mut(&mut self.entry.queue);
        queue.controls.set(control, text).unwrap();
        self
    }

    fn receiving(mut self, messages_last_minute: u64) -> Queue {
        self.traffic.received = RecentCalls {
            messages_last_minute,
            ..called(1)
        };
        self
    }

    /// Returns the name of each problem, and the number of seconds since it began.
    fn problems(&self) -> Vec<String> {
        let found = diagnose(&Evidence {
            entry: &self.entry,
            messages: &self.messages,
            traffic: &self.traffic,
            unfinished: &self.unfinished,
            processing_time: self.processing_time,
            expired: self.expired,
            dead_letters: 0,
            failing_mapping: None,
            stalled_move: None,
            previous: seconds_ago(5),
            first: seconds_ago(self.uptime_seconds),
            now: NOW,
        });
        let describe = |it: ObservedSymptom| {
            let name = format!("{:?}", it.symptom);
            let name = name.split(['(', ' ']).next().unwrap();
            format!("{name} {}", NOW.ms_since(it.since) / 1_000)
        };
        found.into_iter().map(describe).collect()
    }
}

#[test]
fn a_message_is_poison_only_if_nothing_will_remove_it() {
    assert!(
        Queue::new(0, 1, 40)
            .holding(9, [30, 1], 0)
            .problems()
            .is_empty()
    );
    let mut queue = Queue::new(0, 1, 40).holding(66, [30, 1], 0);
    assert_eq!(queue.problems(), ["PoisonMessage 30"]);
    queue.entry.redrive = Redrive::TargetMissing;
    assert_eq!(
        queue.problems(),
        ["DeadLetterQueueMissing 5", "PoisonMessage 30"]
    );
    queue.entry.redrive = Redrive::Works {
        target: squorum_types::QueueId(2),
        target_retention_seconds: 1_000,
    };
    assert!(queue.problems().is_empty());
    (queue.entry.redrive, queue.entry.is_dead_letter_queue) = (Redrive::NoPolicy, true);
    assert!(queue.problems().is_empty());
}

#[test]
fn a_consumer_is_hung_if_it_holds_a_message_and_nothing_is_deleted() {
    assert!(
        Queue::new(0, 5, 300)
            .holding(1, [59, 59], 0)
            .problems()
            .is_empty()
    );
    let mut queue = Queue::new(0, 5, 300).holding(1, [200, 200], 0);
    assert_eq!(queue.problems(), ["HungConsumer 200"]);
    queue.traffic.deleted = called(59);
    assert!(queue.problems().is_empty());
    (queue.traffic.deleted, queue.processing_time) = (called(400), Duration::from_secs(201));
    assert!(queue.problems().is_empty());
}

#[test]
fn a_group_is_blocked_if_messages_wait_behind_a_failing_or_overdue_one() {
    assert!(
        Queue::new(4, 1, 9)
            .holding(2, [8, 1], 4)
            .problems()
            .is_empty()
    );
    assert!(
        Queue::new(4, 1, 9)
            .holding(3, [8, 1], 0)
            .problems()
            .is_empty()
    );
    assert_eq!(
        Queue::new(4, 1, 9).holding(3, [8, 1], 4).problems(),
        ["BlockedGroup 8"]
    );
    assert_eq!(
        Queue::new(4, 1, 9).holding(66, [8, 1], 4).problems(),
        ["BlockedGroup 8"]
    );
    let mut queue = Queue::new(4, 1, 90).holding(1, [80, 80], 4);
    queue.traffic.deleted = called(0);
    assert_eq!(queue.problems(), ["BlockedGroup 80", "Backlog 90"]);
}

#[test]
fn expiry_is_reported_before_and_after_it_happens() {
    assert_eq!(Queue::new(1, 0, 799).problems(), ["NoConsumer 799"]);
    assert_eq!(
        Queue::new(1, 0, 830).problems(),
        ["Expiring 30", "NoConsumer 830"]
    );
    let mut queue = Queue::new(0, 0, 0);
    queue.expired = Some(Expiry {
        messages: 3,
        first_at: seconds_ago(70),
        last_at: seconds_ago(2),
    });
    assert_eq!(queue.problems(), ["Expiring 70"]);
}

#[test]
fn a_queue_has_no_consumer_from_the_last_poll_onward() {
    let mut queue = Queue::new(1, 0, 500);
    queue.traffic.received = called(100);
    assert_eq!(queue.problems(), ["NoConsumer 100"]);
    queue.traffic.received = called(59);
    assert_eq!(queue.problems(), ["Backlog 500"]);
    queue.entry.is_dead_letter_queue = true;
    assert_eq!(queue.problems(), ["HoldsDeadLetters 5"]);
}

#[test]
fn a_pause_or_a_limit_is_reported_instead_of_the_consumers() {
    let backlog = || Queue::new(500, 0, 100);
    let paused = backlog().with(Control::Paused, "true");
    assert_eq!(paused.problems(), ["Paused 5"]);
    let limited = |received| backlog().with(Control::MaxRate, "1/s").receiving(received);
    assert_eq!(limited(58).problems(), ["Limited 100"]);
    assert_eq!(limited(40).problems(), ["Limited 100"]);
    assert_eq!(limited(10).problems(), ["Backlog 100"]);
    let slow = backlog().with(Control::MaxRate, "30/m").receiving(5);
    assert_eq!(slow.problems(), ["Limited 100"]);
    let mut restarted = limited(10);
    restarted.uptime_seconds = 10;
    assert_eq!(restarted.problems(), ["Limited 100"]);
    let busy = Queue::new(500, 5, 100).with(Control::MaxInFlight, "5");
    assert_eq!(busy.problems(), ["Limited 100"]);
    let full = Queue::new(5, 0, 1).with(Control::MaxMessages, "5");
    assert_eq!(full.problems(), ["Full 5"]);
    let mut unmapped = backlog();
    unmapped.entry.paused_mapping = Some("function".to_owned());
    assert_eq!(unmapped.problems(), ["MappingPaused 100"]);
}

#[test]
fn a_group_that_waits_for_a_retry_is_not_blamed_on_the_consumers() {
    let queue = Queue::new(2, 0, 70).holding(1, [70, 70], 2);
    let mut queue = queue.with(Control::RetryDelay, "min=10m max=10m");
    (
        queue.messages.delayed,
        queue.unfinished[0].in_flight_since_ms,
    ) = (1, None);
    assert_eq!(queue.problems(), ["BlockedGroup 70"]);
    assert_eq!(queue.receiving(0).problems(), ["BlockedGroup 70"]);
}

#[test]
fn a_message_that_keeps_failing_is_not_a_backlog() {
    let problems = |visible| {
        let queue = Queue::new(visible, 1, 100).holding(5, [100, 1], 0);
        queue.receiving(50).problems()
    };
    assert_eq!(problems(3), [""; 0]);
    assert_eq!(problems(500), ["Backlog 100"]);
}

#[test]
fn a_pause_or_a_retry_delay_that_lets_messages_expire_is_reported_in_advance() {
    let paused = |age, until| {
        Queue::new(1, 0, age)
            .with(Control::Paused, until)
            .problems()
    };
    assert_eq!(paused(499, "true"), ["Paused 5"]);
    let risk = ["PauseOutlastsRetention 5", "Paused 5"];
    assert_eq!(paused(500, "true"), risk);
    assert_eq!(paused(1, "2027-01-01T00:00:00Z"), risk);

    let retried = |receives_max, target_retention_seconds| {
        let mut queue = Queue::new(0, 0, 0).with(Control::RetryDelay, "min=100s");
        let info = Arc::make_mut(&mut queue.entry.queue);
        info.attributes.redrive_policy = Some(squorum_types::RedrivePolicy {
            text: String::new(),
            target: info.arn(),
            receives_max,
        });
        queue.entry.redrive = Redrive::Works {
            target: squorum_types::QueueId(2),
            target_retention_seconds,
        };
        queue.problems()
    };
    assert_eq!(retried(4, 1_000), [""; 0]);
    assert_eq!(retried(4, 700), ["RetriesOutlastRetention 5"]);
    assert_eq!(retried(5, 9_000), ["RetriesOutlastRetention 5"]);
}
