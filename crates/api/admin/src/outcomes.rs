//! Converts the outcomes of topics and functions between the counters, the monitor and the API.

use std::collections::BTreeMap;

use squorum_admin_api::history::{OutcomeHistory, Outcomes};
use squorum_aws::TopicCounters;
use squorum_management::monitor::{OutcomeCounts, OutcomeSeries};

/// Returns the totals of this node's publishes. The runners count the deliveries to URLs and functions.
pub(crate) fn published(topics: &TopicCounters) -> BTreeMap<String, OutcomeCounts> {
    let totals = topics.named.iter().map(|(arn, it)| {
        let (delivered, failed) = (it.delivered - it.queued, it.dead_letters + it.dropped);
        let counts = [
            it.published,
            delivered,
            it.filtered_out,
            failed,
            it.dead_letters,
            it.dropped,
        ];
        (arn.to_string(), counts)
    });
    totals.collect()
}

pub(crate) fn to_outcomes(counts: Option<&OutcomeCounts>) -> Outcomes {
    let [
        published,
        delivered,
        filtered,
        failed,
        dead_letters,
        dropped,
    ] = counts.copied().unwrap_or_default();
    Outcomes {
        published,
        delivered,
        filtered,
        failed,
        dead_letters,
        dropped,
    }
}

pub(crate) fn to_history(series: &OutcomeSeries) -> OutcomeHistory {
    let [
        published,
        delivered,
        filtered,
        failed,
        dead_letters,
        dropped,
    ] = std::array::from_fn(|index| series.samples.iter().map(|it| it[index]).collect());
    OutcomeHistory {
        start_ms: series.start.0,
        step_seconds: series.step_seconds,
        published,
        delivered,
        filtered,
        failed,
        dead_letters,
        dropped,
    }
}
