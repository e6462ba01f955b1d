use serde::Serialize;
use squorum_load::Latency;

use crate::arguments::Mode;
use crate::measurement::{Operation, Operations};
use crate::run::{Shared, Window};
use crate::timeline::Timeline;

/// The results of one run.
///
/// Rates, latencies and CPU usage cover the measurement window. The message and error counts cover
/// the whole run.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    pub mode: Mode,
    pub queue: String,
    pub producers: u64,
    pub consumers: u64,
    pub batch: u64,
    pub size: u64,
    /// Number of message groups, or 0 for a standard queue.
    pub groups: u64,
    /// The target rate in messages per second, if one was set.
    pub rate: Option<f64>,
    pub signed: bool,
    pub interrupted: bool,
    /// Length of the measurement window.
    pub seconds: f64,
    /// Number of messages processed during the measurement window. In `send` mode we count
    /// successful sends, and in the other modes we count deletes.
    pub messages: u64,
    pub messages_per_second: f64,
    pub send_ms: Option<Latency>,
    pub receive_ms: Option<Latency>,
    pub delete_ms: Option<Latency>,
    /// Time from when a send was scheduled until the message was received.
    pub end_to_end_ms: Option<Latency>,
    /// The latencies at each endpoint that completed a request.
    pub by_endpoint: Vec<EndpointReport>,
    /// CPU time per message, summed over all server processes.
    pub server_cpu_us_per_message: Option<f64>,
    pub server_cpu_us_per_message_by_process: Vec<Option<f64>>,
    pub server_cores: Option<f64>,
    pub client_cpu_us_per_message: Option<f64>,
    pub sent: u64,
    pub received: u64,
    pub deleted: u64,
    /// Number of lost messages, or `None` if loss could not be checked. That is the case when the
    /// run had no consumers, was interrupted early, or drained a queue of unknown size.
    pub lost: Option<u64>,
    pub duplicates: u64,
    pub disordered: u64,
    pub damaged: u64,
    /// Number of received messages that were sent by another run. They only fail the
    /// benchmark if it uses a temporary queue.
    pub foreign: u64,
    /// Number of legitimate redeliveries after the visibility timeout expired.
    pub redelivered: u64,
    /// Number of duplicates that are expected, because we retried a send without knowing whether
    /// the first attempt had succeeded.
    pub resent_duplicates: u64,
    pub violations: u64,
    pub errors: u64,
    pub last_error: Option<String>,
    /// The message counts per interval, if `--timeline` was given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeline: Option<Timeline>,
    #[serde(skip)]
    pub(crate) tolerates_errors: bool,
}

/// The latencies of the requests that one endpoint completed.
#[derive(Clone, Debug, Serialize)]
pub struct EndpointReport {
    /// The position in the list of endpoints, starting at 0.
    pub endpoint: usize,
    pub send_ms: Option<Latency>,
    pub receive_ms: Option<Latency>,
    pub delete_ms: Option<Latency>,
    /// Covers the messages that were received here, wherever they were sent.
    pub end_to_end_ms: Option<Latency>,
}

impl EndpointReport {
    fn new((&endpoint, operations): (&usize, &Operations)) -> EndpointReport {
        EndpointReport {
            endpoint,
            send_ms: operations.summary(Operation::Send),
            receive_ms: operations.summary(Operation::Receive),
            delete_ms: operations.summary(Operation::Delete),
            end_to_end_ms: operations.summary(Operation::EndToEnd),
        }
    }
}

impl Report {
    /// Returns `true` if every message is accounted for and no request failed. Failed requests are
    /// ignored with `--tolerate-errors`.
    pub fn passed(&self) -> bool {
        self.violations == 0 && (self.errors == 0 || self.tolerates_errors)
    }

    pub(crate) fn new(shared: &Shared, window: &Window) -> Report {
        let (workload, ledger) = (&shared.workload, shared.ledger.borrow());
        let errors = shared.errors.borrow();
        let (start, end) = (&window.start, &window.end);
        let (total, by_endpoint) = (&window.measurement.total, &window.measurement.by_endpoint);
        let seconds = (end.at - start.at).as_secs_f64().max(1e-9);
        let messages = match workload.mode {
            Mode::Send => end.sent - start.sent,
            _ => end.deleted - start.deleted,
        };
        let per_message =
            |used_us: u64| (messages > 0).then(|| round(used_us as f64 / messages as f64, 2));
        let server_us = server_cpu_us(window);
        let all_server_us: Option<u64> = server_us.iter().copied().sum();
        let all_server_us = all_server_us.filter(|_| !server_us.is_empty());
        let lost = lost(shared);
        let foreign = if workload.uses_temporary_queue() {
            ledger.foreign
        } else {
            0
        };
        let violations =
            lost.unwrap_or(0) + ledger.duplicates + ledger.disordered + ledger.damaged + foreign;
        Report {
            mode: workload.mode,
            queue: shared.queue.clone(),
            producers: workload.producers,
            consumers: workload.consumers,
            batch: workload.batch,
            size: workload.size as u64,
            groups: workload.groups,
            rate: workload.rate,
            signed: workload.credentials.is_some(),
            interrupted: shared.interrupt.count() > 0,
            seconds: round(seconds, 3),
            messages,
            messages_per_second: round(messages as f64 / seconds, 1),
            send_ms: total.summary(Operation::Send),
            receive_ms: total.summary(Operation::Receive),
            delete_ms: total.summary(Operation::Delete),
            end_to_end_ms: total.summary(Operation::EndToEnd),
            by_endpoint: by_endpoint.iter().map(EndpointReport::new).collect(),
            server_cpu_us_per_message: all_server_us.and_then(per_message),
            server_cpu_us_per_message_by_process: server_us
                .iter()
                .map(|used_us| used_us.and_then(per_message))
                .collect(),
            server_cores: all_server_us.map(|us| round(us as f64 / 1e6 / seconds, 3)),
            client_cpu_us_per_message: per_message(end.client_cpu_us - start.client_cpu_us),
            sent: ledger.acknowledged_count,
            received: ledger.received_count,
            deleted: ledger.deleted_count,
            lost,
            duplicates: ledger.duplicates,
            disordered: ledger.disordered,
            damaged: ledger.damaged,
            foreign: ledger.foreign,
            redelivered: ledger.redelivered,
            resent_duplicates: ledger.resent_duplicates,
            violations,
            errors: errors.count,
            last_error: errors.last.clone(),
            timeline: window.timeline.clone(),
            tolerates_errors: workload.tolerates_errors,
        }
    }
}

/// Returns the CPU time that each server process used during the window, or `None` for a process
/// that exited.
fn server_cpu_us(window: &Window) -> Vec<Option<u64>> {
    let (start, end) = (&window.start.server_cpu_us, &window.end.server_cpu_us);
    let used = |(from, to): (&Option<u64>, &Option<u64>)| (*to)?.checked_sub((*from)?);
    start.iter().zip(end).map(used).collect()
}

fn lost(shared: &Shared) -> Option<u64> {
    let workload = &shared.workload;
    // If the user interrupted the run before the outstanding messages could arrive, we can't tell
    // whether they were lost.
    let interrupts_max = if workload.mode == Mode::Drain { 1 } else { 2 };
    if workload.consumers == 0 || shared.interrupt.count() >= interrupts_max {
        return None;
    }
    let ledger = shared.ledger.borrow();
    if workload.drains_existing_messages() {
        let expected = workload.messages?;
        return Some(ledger.lost(Some(expected)));
    }
    Some(ledger.lost(None))
}

fn round(value: f64, digits: i32) -> f64 {
    let scale = 10f64.powi(digits);
    (value * scale).round() / scale
}
