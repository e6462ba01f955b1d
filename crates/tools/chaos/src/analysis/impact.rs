//! Measures the effect of one fault on the cluster and its clients.

use std::collections::BTreeMap;

use serde::Serialize;

use super::sdk::SdkView;
use crate::history::{Action, Call, Failure, Fault, History, Queue};
use crate::text::count;

/// Minimum rise in the base latency that counts as evidence of a fault.
const LATENCY_RISE_SECONDS: f64 = 0.05;
const LATENCY_SAMPLES_MIN: usize = 5;
/// Minimum number of timeouts at one endpoint that counts as evidence. A single slow disk sync can
/// cause two, one for each queue.
const TIMEOUTS_MIN: usize = 3;

#[derive(Debug, Serialize)]
pub(crate) struct Impact<'a> {
    #[serde(flatten)]
    pub(crate) fault: &'a Fault,
    /// Sentences that show that the fault took effect.
    pub(crate) evidence: Vec<String>,
    /// The longest time in which one of the queues acknowledged no send at any endpoint.
    pub(crate) stall: f64,
    /// The longest such time at a single endpoint that had to keep serving.
    pub(crate) node_stall: Option<NodeStall<'a>>,
    /// The number of failed attempts, most of which are probes of a node that is down.
    pub(crate) failed_calls: usize,
    pub(crate) sdk: SdkView,
    /// Whether both queues accepted and delivered messages while the fault was in effect.
    pub(crate) has_progress: bool,
}

#[derive(Debug, Serialize)]
pub(crate) struct NodeStall<'a> {
    pub(crate) endpoint: &'a str,
    pub(crate) stall: f64,
}

impl<'a> Impact<'a> {
    pub(crate) fn new(history: &History, fault: &'a Fault) -> Impact<'a> {
        let (from, to) = (fault.started, fault.recovered.unwrap_or(fault.ended));
        let traces = [
            status_evidence(history, from, to).or_else(|| latency_evidence(history, fault)),
            error_evidence(history, from, to),
        ];
        let mut evidence: Vec<String> = traces.into_iter().flatten().collect();
        // A new leader proves nothing by itself, because a healthy cluster also balances leaders.
        if status_evidence(history, from, to).is_some()
            && let (Some(before), Some(after)) =
                (history.leader_at(from), history.leader_at(fault.ended))
            && before != after
        {
            evidence.push(format!("Leadership moved from {before} to {after}."));
        }
        let did = |action, queue| {
            history
                .within(fault.injected, fault.ended)
                .any(|call| call.completed(action, queue))
        };
        let stall = |endpoint| {
            let stalls = Queue::ALL.map(|queue| longest_stall(history, queue, endpoint, from, to));
            stalls.into_iter().fold(0.0, f64::max)
        };
        let node_stalls = fault.bystanders.iter().map(|endpoint| NodeStall {
            endpoint,
            stall: stall(Some(endpoint)),
        });
        Impact {
            fault,
            evidence,
            stall: stall(None),
            node_stall: node_stalls.max_by(|a, b| a.stall.total_cmp(&b.stall)),
            sdk: SdkView::new(history.ended_between(from, to)),
            failed_calls: history
                .ended_between(from, to)
                .iter()
                .filter(|call| !call.succeeded())
                .count(),
            has_progress: Queue::ALL
                .into_iter()
                .all(|queue| did(Action::Send, queue) && did(Action::Receive, queue)),
        }
    }
}

/// Returns the longest gap between acknowledged sends, counting from the last one before `from`.
fn longest_stall(
    history: &History,
    queue: Queue,
    endpoint: Option<&str>,
    from: f64,
    to: f64,
) -> f64 {
    let acknowledgements = |from, to| {
        let calls = history.ended_between(from, to).iter();
        calls
            .filter(|call| call.completed(Action::Send, queue))
            .filter(move |call| endpoint.is_none_or(|it| it == call.endpoint))
            .map(|call| call.ended)
    };
    let mut previous = acknowledgements(0.0, from).next_back().unwrap_or(from);
    let gaps = acknowledgements(from, to)
        .chain([to])
        .map(|at| at - std::mem::replace(&mut previous, at));
    gaps.fold(0.0, f64::max)
}

fn status_evidence(history: &History, from: f64, to: f64) -> Option<String> {
    let statuses = history
        .statuses
        .iter()
        .filter(|status| (from..=to).contains(&status.at));
    let problem = statuses.flat_map(|status| &status.problems).next()?;
    Some(format!("Status: {problem}."))
}

fn error_evidence(history: &History, from: f64, to: f64) -> Option<String> {
    let mut counts = BTreeMap::new();
    for call in history.within(from, to) {
        if let Some(error) = call.error.as_ref().filter(|error| !error.is_client_error()) {
            *counts
                .entry((&call.endpoint, error.code.as_str()))
                .or_insert(0) += 1;
        }
    }
    counts.retain(|(_, code), calls| *code != Failure::TIMEOUT || *calls >= TIMEOUTS_MIN);
    let ((endpoint, code), calls) = counts.into_iter().max_by_key(|(_, calls)| *calls)?;
    Some(format!(
        "{} to {endpoint} failed with {code}.",
        count(calls, "call")
    ))
}

fn latency_evidence(history: &History, fault: &Fault) -> Option<String> {
    let first_fault = history.faults.first().unwrap_or(fault).started;
    let before = base_latencies(history.within(0.0, first_fault));
    let during = base_latencies(history.within(fault.injected, fault.ended));
    during.into_iter().find_map(|(endpoint, during)| {
        let before = before
            .get(endpoint)
            .filter(|before| during - **before >= LATENCY_RISE_SECONDS)?;
        let (before_ms, during_ms) = (before * 1e3, during * 1e3);
        Some(format!(
            "The fastest sends to {endpoint} slowed from {before_ms:.0} ms to {during_ms:.0} ms."
        ))
    })
}

/// Returns the 10th percentile of each endpoint's send latency. Unlike the median, it rises when
/// delay is added but hardly at all when the machine is merely busy.
fn base_latencies<'a>(calls: impl Iterator<Item = &'a Call>) -> BTreeMap<&'a str, f64> {
    let mut samples: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
    for call in calls.filter(|call| call.action == Action::Send && call.succeeded()) {
        samples
            .entry(&call.endpoint)
            .or_default()
            .push(call.ended - call.started);
    }
    samples.retain(|_, latencies| latencies.len() >= LATENCY_SAMPLES_MIN);
    let percentiles = samples.into_iter().map(|(endpoint, mut latencies)| {
        latencies.sort_by(f64::total_cmp);
        (endpoint, latencies[latencies.len() / 10])
    });
    percentiles.collect()
}
