//! Checks the committed history of a queue with a model of its messages. The model knows nothing about
//! the ledger, its loans or its reports.

use std::collections::BTreeMap;

use squorum_types::controls::{Control, Controls, QueueLimits, Rate};

use super::PARTITIONS;
use crate::oracle::{Rule, Violation};

const HOUR_MS: u64 = 3_600_000;

/// The counters that show how much of each rule a run has tested.
const STATS: [&str; 16] = [
    "deliveries",
    "deliveries under max-rate",
    "deliveries that reach max-rate",
    "deliveries under max-in-flight",
    "deliveries that reach max-in-flight",
    "limited deliveries of other partitions",
    "redeliveries after a delay",
    "undone deliveries",
    "late changes",
    "sends under max-messages",
    "sends that reach max-messages",
    "refused sends",
    "limit changes",
    "confirmed changes",
    "pauses",
    "purges",
];

/// A part of a committed entry. A partition identifies its messages by sequence number.
#[derive(Clone, Copy, Debug)]
pub(super) enum Event {
    /// An entry begins at this time on the shard's log clock.
    Time {
        clock_ms: u64,
        wall_ms: u64,
    },
    /// The shard learns of a version of the queue.
    Configured(u64, Controls),
    /// The shard learns of the purge with this ID.
    Purged(u64),
    Sent(u64),
    Refused,
    Delivered {
        seq: u64,
        receive_count: u64,
        number: u64,
        timeout_ms: u64,
    },
    /// The delivery of a message with this delivery number is undone.
    Undone(u64, u64),
    Changed {
        seq: u64,
        timeout_ms: u64,
    },
    Deleted(u64),
    /// An entry ends, and the partition reports these counts to clients.
    Counted {
        stored: usize,
        in_flight: usize,
    },
}

#[derive(Debug, Default)]
struct Message {
    /// The number of messages that were sent to the queue before this one.
    position: u64,
    receive_count: u64,
    delivery_number: u64,
    /// The end of the visibility timeout, while the message is certain to be in flight.
    deadline_ms: Option<u64>,
    /// The time at which the last delivery failed, and the delay that must follow.
    retry: Option<(u64, u64)>,
}

#[derive(Debug, Default)]
struct Partition {
    clock_ms: u64,
    wall_ms: u64,
    version: u64,
    controls: Controls,
    purge_id: u64,
    messages: BTreeMap<u64, Message>,
    /// The highest in-flight count that deliveries can explain, if there is a limit on that count.
    in_flight_bound: Option<usize>,
}

/// A delivery, with bounds on its time. See [`Checker::check_rates`].
#[derive(Debug)]
struct Delivery {
    version: u64,
    earliest_ms: u64,
    latest_ms: u64,
}

#[derive(Debug)]
pub(super) struct Checker {
    partitions: [Partition; PARTITIONS],
    /// The versions of the queue that have reached any shard.
    versions: BTreeMap<u64, Controls>,
    deliveries: Vec<Delivery>,
    /// Number of deliveries that precede the latest entry of the first partition.
    timed_deliveries: usize,
    pub(super) sent: u64,
    pub(super) stats: BTreeMap<&'static str, u64>,
    pub(super) violations: Vec<Violation>,
}

impl Default for Checker {
    fn default() -> Checker {
        Checker {
            partitions: Default::default(),
            versions: BTreeMap::new(),
            deliveries: Vec::new(),
            timed_deliveries: 0,
            sent: 0,
            stats: STATS.map(|name| (name, 0)).into(),
            violations: Vec::new(),
        }
    }
}

impl Checker {
    pub(super) fn stored(&self) -> [usize; PARTITIONS] {
        self.partitions.each_ref().map(|it| it.messages.len())
    }

    pub(super) fn controls(&self) -> impl Iterator<Item = &Controls> {
        self.partitions.iter().map(|it| &it.controls)
    }

    /// Returns `true` if any of the first `count` messages of the queue still exists.
    pub(super) fn stores_any_of_first(&self, count: u64) -> bool {
        let mut oldest = self
            .partitions
            .iter()
            .filter_map(|it| it.messages.values().next());
        oldest.any(|it| it.position < count)
    }

    pub(super) fn record(&mut self, index: usize, event: Event) {
        let partition = &mut self.partitions[index];
        match event {
            Event::Time { clock_ms, wall_ms } => {
                (partition.clock_ms, partition.wall_ms) = (clock_ms, wall_ms);
                if index == 0 {
                    for it in &mut self.deliveries[self.timed_deliveries..] {
                        it.earliest_ms = it.earliest_ms.min(clock_ms);
                    }
                    self.timed_deliveries = self.deliveries.len();
                }
            }
            Event::Configured(version, controls) => self.configure(index, version, controls),
            Event::Purged(id) if id > partition.purge_id => {
                partition.purge_id = id;
                partition.messages.clear();
                self.count("purges", index == 0);
            }
            Event::Purged(_) => {}
            Event::Sent(seq) => self.send(index, seq),
            Event::Refused => self.count("refused sends", true),
            Event::Delivered {
                seq,
                receive_count,
                number,
                timeout_ms,
            } => {
                // A queue with a retry delay raises a timeout of zero to one millisecond.
                let timeout_ms = timeout_ms.max(partition.controls.retry_delay.is_some().into());
                let delivered = Message {
                    receive_count,
                    delivery_number: number,
                    deadline_ms: Some(partition.clock_ms + timeout_ms),
                    ..Message::default()
                };
                self.deliver(index, seq, delivered);
            }
            Event::Undone(seq, number) => {
                let message = partition.messages.get_mut(&seq);
                let was_in_flight = message.is_some_and(|it| it.undo(number));
                self.count("undone deliveries", was_in_flight);
            }
            Event::Changed { seq, timeout_ms } => {
                let message = partition.messages.get_mut(&seq);
                match message.and_then(|it| it.deadline_ms.as_mut()) {
                    Some(deadline_ms) => *deadline_ms = partition.clock_ms + timeout_ms,
                    None => self.count("late changes", true),
                }
            }
            Event::Deleted(seq) => drop(partition.messages.remove(&seq)),
            Event::Counted { stored, in_flight } => self.check_counts(index, stored, in_flight),
        }
        self.partitions[index].end_timeouts();
    }

    /// Checks that a change holds on every partition when its request succeeds. `values` has the
    /// requested value, and those of the earlier requests that may have overtaken it.
    pub(super) fn confirm(&mut self, control: Control, values: &[Option<String>]) {
        self.count("confirmed changes", true);
        let holds = |it: &Controls| values.contains(&it.text(control));
        let stale = self.controls().position(|it| !holds(it));
        if let Some(index) = stale {
            let text = format!(
                "has no {} in {values:?} after the call returned",
                control.name()
            );
            self.report(Rule::Limit, index, &text);
        }
    }

    fn configure(&mut self, index: usize, version: u64, controls: Controls) {
        self.versions.insert(version, controls);
        let partition = &mut self.partitions[index];
        if version <= partition.version {
            return;
        }
        partition.version = version;
        let old = std::mem::replace(&mut partition.controls, controls);
        partition.in_flight_bound = controls.limits.in_flight_max.and(partition.in_flight_bound);
        // The shard may only notice a timeout after the change, and then applies the new delay.
        for message in partition.messages.values_mut() {
            if let Some((_, delay_ms)) = &mut message.retry {
                *delay_ms = retry_delay_ms(&controls, message.receive_count).min(*delay_ms);
            }
        }
        self.count("limit changes", index == 0 && controls.limits != old.limits);
        self.count(
            "pauses",
            index == 0 && controls.paused_until > old.paused_until,
        );
    }

    /// Returns the limit that a partition must keep. Other partitions may already follow a later
    /// version of the queue, so this is the loosest limit from the partition's version on.
    fn limit(&self, index: usize, of: fn(&QueueLimits) -> Option<u32>) -> Option<usize> {
        let versions = self.versions.range(self.partitions[index].version..);
        let limits: Option<Vec<u32>> = versions.map(|(_, it)| of(&it.limits)).collect();
        Some(limits?.into_iter().max()? as usize)
    }

    fn send(&mut self, index: usize, seq: u64) {
        let message = Message {
            position: self.sent,
            ..Message::default()
        };
        self.sent += 1;
        self.partitions[index].messages.insert(seq, message);
        if let Some(limit) = self.limit(index, |it| it.messages_max) {
            let stored: usize = self.stored().iter().sum();
            self.count("sends under max-messages", true);
            self.count("sends that reach max-messages", stored == limit);
            if stored > limit {
                let text = format!("took the queue to {stored} messages, above {limit}");
                self.report(Rule::Limit, index, &text);
            }
        }
    }

    fn deliver(&mut self, index: usize, seq: u64, delivered: Message) {
        let first_clock_ms = self.partitions[0].clock_ms;
        let partition = &mut self.partitions[index];
        let (now_ms, controls) = (partition.clock_ms, partition.controls);
        let is_paused = controls
            .paused_until
            .is_some_and(|it| partition.wall_ms < it.0);
        let Some(message) = partition.messages.get_mut(&seq) else {
            return self.report(
                Rule::Returned,
                index,
                &format!("delivered the removed message {seq}"),
            );
        };
        let position = message.position;
        let old = std::mem::replace(
            message,
            Message {
                position,
                ..delivered
            },
        );
        partition.in_flight_bound = partition.in_flight_bound.map(|it| it + 1);
        self.deliveries.push(Delivery {
            version: partition.version,
            earliest_ms: now_ms,
            latest_ms: now_ms.max(first_clock_ms),
        });
        self.count("deliveries", true);
        let is_limited = controls.limits.limits_deliveries();
        self.count(
            "limited deliveries of other partitions",
            is_limited && index > 0,
        );
        self.count(
            "redeliveries after a delay",
            old.retry.is_some_and(|it| it.1 > 0),
        );
        if is_paused {
            self.report(Rule::Paused, index, &format!("delivered message {seq}"));
        }
        let retry_ms = old.retry.map(|(failed_ms, delay_ms)| failed_ms + delay_ms);
        if let Some(due_ms) = old.deadline_ms.or(retry_ms).filter(|it| *it > now_ms) {
            let text = format!("delivered message {seq} again {} ms early", due_ms - now_ms);
            self.report(Rule::Early, index, &text);
        }
        if let Some(limit) = self.limit(index, |it| it.in_flight_max) {
            let in_flight: usize = self.partitions.iter().map(Partition::in_flight).sum();
            self.count("deliveries under max-in-flight", true);
            self.count("deliveries that reach max-in-flight", in_flight == limit);
            if in_flight > limit {
                let text = format!("took the queue to {in_flight} in flight, above {limit}");
                self.report(Rule::Limit, index, &text);
            }
        }
    }

    /// Checks that no message vanishes, and that only a delivery puts one in flight under a limit.
    fn check_counts(&mut self, index: usize, stored: usize, in_flight: usize) {
        let partition = &mut self.partitions[index];
        let (expected, bound) = (partition.messages.len(), partition.in_flight_bound);
        partition.in_flight_bound = partition.controls.limits.in_flight_max.map(|_| in_flight);
        if stored != expected {
            self.report(
                Rule::Lost,
                index,
                &format!("stores {stored} messages instead of {expected}"),
            );
        }
        if bound.is_some_and(|bound| in_flight > bound) {
            self.report(
                Rule::Limit,
                index,
                "put a message in flight without a receive",
            );
        }
    }

    /// Checks every window of deliveries, across all consecutive versions that have the same rate.
    ///
    /// A delivery has the time of its own shard. The rate is measured on the first partition's shard, so
    /// the time is widened only where the commit order proves that the two clocks disagree. That is the
    /// case if an earlier entry of that shard has a later time, or the next one has an earlier time.
    pub(super) fn check_rates(&mut self) {
        let versions = Vec::from_iter(self.versions.iter().map(|(at, it)| (*at, it.limits.rate)));
        for span in versions.chunk_by(|a, b| a.1 == b.1) {
            if let Some(rate) = span[0].1 {
                self.check_rate(rate, span[0].0..=span[span.len() - 1].0);
            }
        }
    }

    fn check_rate(&mut self, rate: Rate, versions: std::ops::RangeInclusive<u64>) {
        let all = std::mem::take(&mut self.deliveries);
        let deliveries = Vec::from_iter(all.iter().filter(|it| versions.contains(&it.version)));
        for (end, last) in deliveries.iter().enumerate() {
            let windows = deliveries[..=end]
                .iter()
                .rev()
                .zip(1_i64..)
                .map(|(first, count)| {
                    let length_ms = last.latest_ms.saturating_sub(first.earliest_ms);
                    let allowed = u64::from(rate.burst()) + rate.per_hour() * length_ms / HOUR_MS;
                    (allowed.cast_signed() - count, count, length_ms)
                });
            let (spare, count, length_ms) = windows.min().unwrap_or_default();
            self.count("deliveries under max-rate", true);
            self.count("deliveries that reach max-rate", spare == 0);
            if spare < 0 {
                let end_ms = last.latest_ms;
                let text = format!(
                    "{count} deliveries in the {length_ms} ms up to {end_ms} exceed {rate}"
                );
                self.violations.push(Violation::new(Rule::Limit, text));
                break;
            }
        }
        self.deliveries = all;
    }

    fn count(&mut self, name: &'static str, has_happened: bool) {
        *self.stats.entry(name).or_default() += u64::from(has_happened);
    }

    fn report(&mut self, rule: Rule, index: usize, text: &str) {
        let clock_ms = self.partitions[index].clock_ms;
        let text = format!("at {clock_ms} partition {index} {text}");
        self.violations.push(Violation::new(rule, text));
    }
}

impl Message {
    /// Takes back a delivery, which may have timed out. Returns `true` if it was still in flight.
    fn undo(&mut self, delivery_number: u64) -> bool {
        self.receive_count = self.receive_count.saturating_sub(1);
        if self.delivery_number != delivery_number {
            return false;
        }
        self.retry = None;
        self.deadline_ms.take().is_some()
    }
}

impl Partition {
    fn in_flight(&self) -> usize {
        self.messages
            .values()
            .filter_map(|it| it.deadline_ms)
            .count()
    }

    fn end_timeouts(&mut self) {
        for message in self.messages.values_mut() {
            if let Some(at_ms) = message.deadline_ms.take_if(|it| *it <= self.clock_ms) {
                message.retry =
                    Some((at_ms, retry_delay_ms(&self.controls, message.receive_count)));
            }
        }
    }
}

/// Returns the shortest wait that the manual allows after a message's last delivery has failed.
fn retry_delay_ms(controls: &Controls, receive_count: u64) -> u64 {
    controls.retry_delay.map_or(0, |it| {
        let grow = |delay_ms: u64, _| (delay_ms * u64::from(it.factor())).min(it.max_ms());
        (1..receive_count).fold(it.min_ms(), grow)
    })
}
