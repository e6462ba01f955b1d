//! Metrics for client connections and requests on the SQS port.

use std::fmt;

use super::Requests;
use super::encoder::MetricsEncoder;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, requests: &Requests) -> fmt::Result {
    encoder.gauge(
        "squorum_connections",
        "Number of open client connections",
        requests.connections as u64,
    )?;
    encoder.gauge(
        "squorum_connections_max",
        "Maximum number of client connections. Additional connections wait in the listen \
         backlog",
        requests.connections_max as u64,
    )?;
    let responses = requests.actions.iter().flat_map(|counts| {
        counts.responses.iter().map(|(class, count)| {
            let labels = [("action", counts.action), ("answer", class.as_str())];
            (labels, *count)
        })
    });
    encoder.counters(
        "squorum_requests",
        "Number of client requests, by action and outcome",
        responses,
    )?;
    let durations = requests.actions.iter();
    let durations = durations.map(|counts| ([("action", counts.action)], &counts.durations));
    encoder.duration_series(
        "squorum_request_duration_seconds",
        "Time taken to respond to a request after it has been fully read. For long polls, \
         this includes the time spent waiting for messages",
        durations,
    )
}
