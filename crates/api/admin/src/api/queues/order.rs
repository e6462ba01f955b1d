//! Which queues come first.

use std::cmp::Reverse;

use clap::ValueEnum;

use super::ShownQueue;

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

    /// Queues that are equal come in the order of their names.
    pub(super) fn sort(self, queues: &mut [ShownQueue]) {
        queues.sort_by(|a, b| {
            (&a.name, &a.account, &a.region).cmp(&(&b.name, &b.account, &b.region))
        });
        let size = |queue: &ShownQueue| queue.visible + queue.in_flight + queue.delayed;
        let traffic = |queue: &ShownQueue| {
            let calls = [&queue.sent, &queue.received, &queue.deleted];
            calls.iter().map(|it| it.messages_last_minute).sum::<u64>()
        };
        match self {
            Order::Trouble => queues.sort_by_key(|queue| {
                let is_well = queue.trouble.is_none();
                (is_well, queue.trouble, Reverse(queue.oldest_age_seconds))
            }),
            Order::Age => queues.sort_by_key(|queue| Reverse(queue.oldest_age_seconds)),
            Order::Size => queues.sort_by_key(|queue| Reverse(size(queue))),
            Order::Traffic => queues.sort_by_key(|queue| Reverse(traffic(queue))),
            Order::Name => {}
        }
    }
}
