//! Runs a node together with its clients, and watches its health.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response};
use serde_json::Value;
use squorum_identities::{Profile, bootstrap_change};
use squorum_management::{ManagedNode, StopAnswer, StopMode};
use squorum_node::{BootstrapKeys, ChangeRecords, CheckpointOptions, ClusterHealth, NodeOptions};
use squorum_push::{BodyLimit, Transport, TransportError};
use squorum_types::{AccountId, Timestamp};
use tokio::time::sleep;

use super::Shared;
use super::plan::Plan;
use super::record::{Health, Leader};
use super::workload::{SHARDS, Workload};
use crate::client::body;
use crate::environment::{EPOCH_MS, SimEntropy, elapsed_ms};
use crate::machine::Machine;
use crate::node::{self, start_process};
use crate::runner::{self, NoSchedules};
use crate::trace::event;
use crate::world::SimDialer;

const HEALTH_INTERVAL: Duration = Duration::from_millis(400);
const LEADER_INTERVAL: Duration = Duration::from_millis(50);
const ASK_INTERVAL: Duration = Duration::from_millis(100);

/// Runs the node until the simulation kills its process.
pub(super) async fn run(machine: Machine, shared: Shared) -> turmoil::Result {
    let (process, number) = (machine.boot()?, machine.number());
    let dialer = SimDialer {
        has_handshake: shared.plan.has_handshake,
    };
    let node = start_process(&machine, process, options(&machine, &shared.plan), dialer).await?;
    let function = Arc::new(Function(shared.clone()));
    runner::start(&node, Some(function), Arc::new(NoSchedules));
    tokio::join!(
        watch_health(&node, number, &shared),
        watch_leaders(&node, &shared),
        ask_to_stop(&node, number, &shared),
        Workload::run(&node, number, &shared),
    );
    Ok(())
}

fn options(machine: &Machine, plan: &Plan) -> NodeOptions {
    let defaults = node::options(machine, plan.nodes, SHARDS);
    let mut options = NodeOptions {
        name: machine.name.to_owned(),
        replication_factor: Some(plan.replication_factor),
        time_limits: plan.limits,
        bootstrap_keys: plan.has_authentication.then(root_keys),
        push: Arc::new(plan.push.settings()),
        ..defaults
    };
    options.rebalance.replicas_per_node = Some(2);
    if let Some(rate) = plan.snapshot_bytes_per_second {
        // A restarted node needs snapshots, which take several seconds.
        options.snapshot_bytes_per_second_max = Some(rate);
        options.checkpoint = CheckpointOptions {
            log_bytes: 64 << 10,
            interval: Duration::from_secs(1),
            // With no retention at all, the leader would not keep the entries after a snapshot.
            log_bytes_kept: 1 << 10,
        };
    }
    options
}

fn root_keys() -> BootstrapKeys {
    let profile = Profile {
        name: "default".to_owned(),
        access_key_id: "AKIASIMULATION000000".to_owned(),
        secret: "s".repeat(40),
        account: None,
    };
    let keys = [(AccountId::default(), profile)];
    let change = bootstrap_change(&keys, &SimEntropy::new(0), Timestamp(EPOCH_MS));
    let puts = change.puts.into_iter();
    BootstrapKeys {
        digest: [0; 32],
        change: ChangeRecords {
            expected: change.expected,
            puts: puts.map(|(key, value)| (key, value.0)).collect(),
            deletes: change.deletes,
        },
    }
}

async fn watch_health(node: &ManagedNode, number: usize, shared: &Shared) {
    let mut reported = Vec::new();
    loop {
        let (status, at_ms) = (node.observer.status(), elapsed_ms());
        let findings = Vec::from_iter(status.findings.iter().map(|it| it.code.clone()));
        let fitness = node.members.view.fitness().unwrap_or_default();
        if findings != reported {
            let texts = Vec::from_iter(status.findings.iter().map(|it| &it.what));
            event!(shared.trace, at_ms, "node{} reports {texts:?}", number + 1);
            reported.clone_from(&findings);
        }
        shared.recorder.lock().health.push(Health {
            node: number,
            at_ms,
            is_healthy: status.health == ClusterHealth::Healthy,
            is_ready: node.health().ready,
            is_impaired: fitness.standing.is_impaired(),
            findings,
        });
        sleep(HEALTH_INTERVAL).await;
    }
}

async fn watch_leaders(node: &ManagedNode, shared: &Shared) {
    loop {
        for (group, leadership) in node.leaderships() {
            let (Some(leader), term) = (leadership.leader, leadership.term) else {
                continue;
            };
            let known_ms = elapsed_ms();
            let leaders = &mut shared.recorder.lock().leaders;
            leaders.entry((group, term)).or_insert_with(|| {
                let name = node.observer.member_names().label(leader);
                event!(
                    shared.trace,
                    known_ms,
                    "{name} leads {group} in term {term}"
                );
                Leader {
                    node: leader,
                    known_ms,
                }
            });
        }
        sleep(LEADER_INTERVAL).await;
    }
}

/// Asks whether the node may stop whenever the driver wants to know.
async fn ask_to_stop(node: &ManagedNode, number: usize, shared: &Shared) {
    let mode = match shared.plan.case.restarts_nodes() {
        true => StopMode::Permit,
        false => StopMode::Check,
    };
    loop {
        sleep(ASK_INTERVAL).await;
        if !shared.recorder.lock().asking.contains(&number) {
            continue;
        }
        let decision = node
            .administration
            .prepare_stop(node.members.node_id(), mode);
        let Ok(decision) = decision.await else {
            continue;
        };
        let answer = decision.answer;
        event!(shared.trace, elapsed_ms(), "node{} {answer}", number + 1);
        if !matches!(answer, StopAnswer::Wait { .. }) {
            node.transfer_leadership().await;
        }
        shared.recorder.lock().answers.insert(number, answer);
    }
}

/// A function that processes every message at once.
struct Function(Shared);

impl Transport for Function {
    fn post(
        &self,
        request: Request<Bytes>,
        _limit: BodyLimit,
    ) -> BoxFuture<'_, Result<Response<Bytes>, TransportError>> {
        let event: Value = serde_json::from_slice(request.body()).unwrap_or_default();
        let messages = event["Records"].as_array().into_iter().flatten();
        let parse = |message: &Value| {
            let tag = body::tag(&Bytes::from(message["body"].as_str()?.to_owned()))?;
            let count = message["attributes"]["ApproximateReceiveCount"].as_str()?;
            Some((tag, count.parse().ok()?))
        };
        let mut record = self.0.recorder.lock();
        for (tag, receive_count) in messages.filter_map(parse) {
            record.arrived.entry(tag).or_insert_with(elapsed_ms);
            record.receive_counts.entry(tag).or_insert(receive_count);
        }
        Box::pin(std::future::ready(Ok(Response::new(Bytes::from_static(
            b"{}",
        )))))
    }
}
