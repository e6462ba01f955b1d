//! Builds the queue summaries that the API returns.

use std::collections::BTreeMap;

use squorum_admin_api::queues::{Activity, LastRequest, QueueSummary};
use squorum_management::QueueOverview;
use squorum_node::RecentCalls;
use squorum_types::Timestamp;
use squorum_types::controls::{Control, Controls};

use crate::diagnosis::{explain, kind_of, reported};

pub(super) fn to_summary(
    overview: &QueueOverview,
    now: Timestamp,
    stale: Option<String>,
) -> QueueSummary {
    let (queue, messages, traffic) = (&overview.queue, &overview.messages, &overview.traffic);
    let policy = queue.attributes.redrive_policy.as_ref();
    QueueSummary {
        name: queue.name.to_string(),
        account: queue.account.to_string(),
        region: queue.region.to_string(),
        problem: overview.problems.first().map(|it| kind_of(&it.symptom)),
        problems: reported(overview)
            .map(|it| explain(overview, it, now))
            .collect(),
        visible: messages.visible,
        in_flight: messages.in_flight,
        delayed: messages.delayed,
        uncounted_shards: None,
        oldest_age_seconds: messages.oldest_age.map(|age| age.as_secs()),
        sent: to_activity(&traffic.sent),
        received: to_activity(&traffic.received),
        deleted: to_activity(&traffic.deleted),
        dead_letters_last_hour: traffic.dead_letters_last_hour,
        dead_letter_queue: policy.map(|policy| policy.target.name.to_string()),
        is_dead_letter_queue: overview.is_dead_letter_queue,
        controls: in_effect(&queue.controls, now),
        trend: None,
        stale,
    }
}

fn in_effect(controls: &Controls, now: Timestamp) -> BTreeMap<String, String> {
    let all = Control::ALL.into_iter();
    all.filter(|it| *it != Control::Paused || controls.is_paused_at(now))
        .filter_map(|it| Some((it.name().to_owned(), controls.text(it)?)))
        .collect()
}

fn to_activity(calls: &RecentCalls) -> Activity {
    Activity {
        messages_last_minute: calls.messages_last_minute,
        last: calls.last.as_ref().map(|last| LastRequest {
            seconds_ago: last.ago.as_secs(),
            address: last.address.to_string(),
            principal: last.principal.to_string(),
        }),
    }
}
