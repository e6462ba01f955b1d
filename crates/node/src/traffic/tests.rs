#![allow(clippy::unwrap_used)]

use squorum_types::{AccountId, Region};

use super::*;
use crate::testing::queue;

fn caller(principal: &str) -> Caller {
    Caller {
        account: AccountId::default(),
        region: Region::default(),
        principal: principal.to_owned(),
        sender_id: principal.to_owned(),
        source_address: "10.0.0.7".parse().unwrap(),
        request_id: String::new(),
        attempt: None,
    }
}

fn send(traffic: &Traffic, queue: &QueueInfo, messages: usize) {
    traffic.sent(queue, &caller("a"), std::iter::repeat_n(10, messages));
}

/// Returns the number of sent messages in the queue's own counter, if it has one, and the number in
/// the shared counter.
fn counted(traffic: &Traffic, name: &str) -> (Option<u64>, u64) {
    let counters = traffic.counters();
    let mut named = counters.named.iter();
    let named = named.find(|(key, _)| key.name.as_str() == name);
    (named.map(|(_, counts)| counts.sent), counters.rest.sent)
}

#[tokio::test(start_paused = true)]
async fn merging_keeps_the_most_recent_caller() {
    let (local, remote) = (Traffic::default(), Traffic::default());
    let jobs = queue(1, "jobs");
    send(&local, &jobs, 3);
    tokio::time::advance(Duration::from_secs(5)).await;
    remote.sent(&jobs, &caller("b"), [7].into_iter());
    local.received(&jobs, &caller("c"), 0);
    tokio::time::advance(Duration::from_secs(2)).await;
    let (_, mut traffic) = local.read(None).pop().unwrap();
    let (id, reported) = remote.read(None).pop().unwrap();
    let (id, reported) = from_proto(to_proto(id, reported));
    assert_eq!(id, jobs.id);
    traffic.add(&reported, Duration::ZERO);
    assert_eq!(traffic.sent.messages_last_minute, 4);
    let last = traffic.sent.last.unwrap();
    assert_eq!((&*last.principal, last.ago), ("b", Duration::from_secs(2)));
    assert_eq!(&*traffic.received.last.unwrap().principal, "c");
    assert_eq!(traffic.deleted, RecentCalls::default());
}

#[tokio::test(start_paused = true)]
async fn counters_never_decrease() {
    let traffic = Traffic::default();
    for number in 0..500 {
        send(&traffic, &queue(number, &format!("first-{number}")), 1);
    }
    let late = queue(1_000, "late");
    send(&traffic, &late, 5);
    // The queue is given its own counter when the metrics are read. That counter starts at zero, so
    // the five earlier messages stay in the shared counter.
    assert_eq!(counted(&traffic, "late"), (Some(0), 5));
    send(&traffic, &late, 2);
    assert_eq!(counted(&traffic, "late"), (Some(2), 5));
    // Recreate the queue with the same name and a different ID.
    send(&traffic, &queue(1_001, "late"), 3);
    assert_eq!(counted(&traffic, "late"), (Some(5), 5));
    for number in 0..QUEUES_MAX as u64 {
        send(
            &traffic,
            &queue(10_000 + number, &format!("more-{number}")),
            1,
        );
    }
    assert!(traffic.read(None).len() <= QUEUES_MAX);
    let (named, _) = counted(&traffic, "late");
    assert_eq!(named, Some(5));
    let counters = traffic.counters();
    assert_eq!(counters.named.len(), 1_000);
    let sent: u64 = counters.named.iter().map(|(_, counts)| counts.sent).sum();
    assert_eq!(sent + counters.rest.sent, 500 + 10 + QUEUES_MAX as u64);
}

#[tokio::test(start_paused = true)]
async fn occasional_clients_do_not_displace_the_busiest_ones() {
    let (local, remote, jobs) = (Traffic::default(), Traffic::default(), queue(1, "jobs"));
    send(&local, &jobs, 30);
    send(&remote, &jobs, 12);
    for number in 0..100 {
        local.sent(&jobs, &caller(&format!("once-{number}")), [1].into_iter());
    }
    let mut traffic = local.read_clients(jobs.id).unwrap();
    let (_, reported) = from_proto(to_proto(jobs.id, remote.read_clients(jobs.id).unwrap()));
    traffic.add(&reported, Duration::ZERO);
    let busiest = &traffic.sent.clients[0];
    assert_eq!(
        (&*busiest.last.principal, busiest.messages_last_minute),
        ("a", 42)
    );
    assert_eq!(
        (traffic.sent.clients.len(), traffic.sent.messages_total),
        (10, 142)
    );
}

#[tokio::test(start_paused = true)]
async fn a_queue_is_reported_as_changed_until_its_rates_are_zero() {
    let (traffic, interval) = (Traffic::default(), Duration::from_secs(10));
    send(&traffic, &queue(1, "jobs"), 1_000);
    let mut reported = Vec::new();
    for _ in 0..30 {
        tokio::time::advance(interval).await;
        let changed = traffic.read(Some(interval));
        reported.extend(changed.iter().map(|(_, it)| it.sent.messages_last_minute));
    }
    assert_eq!((reported.len(), reported[0], reported[12]), (13, 1_000, 0));
}
