#![allow(clippy::unwrap_used)]

use clap::FromArgMatches;
use serde_json::{Value, json};
use squorum_admin_api::status::{Finding, NodeState};
use squorum_admin_api::{PartitionLocation, QueueLocation};
use squorum_client::admin::testing::{http, serve};

use super::*;
use crate::node_names::NodeNames;

pub(crate) const IDS: [&str; 3] = ["a100000000000000", "b200000000000000", "c300000000000000"];

fn node(index: usize, last_seen_ms: u64) -> Value {
    json!({
        "id": IDS[index], "name": format!("node{}", index + 1), "address": format!("host{}:9326", index + 1),
        "state": "alive", "membership": "active", "last_seen_ms": last_seen_ms, "version": "0.5.0",
        "replica_count": 1, "cut_members": [], "has_stop_permit": false,
        "leader_count": 1, "disk_free_bytes": 75_u64 << 30, "clock_offset_ms": index as i64 - 1,
    })
}

fn group(name: &str, leader: usize, lags: [u64; 3]) -> Value {
    let replicas = lags.iter().zip(IDS).map(|(lag, node)| {
        json!({"node": node, "is_voter": true, "applied_index": 1_000 - lag, "lag_entries": lag})
    });
    json!({
        "name": name, "leader": IDS[leader], "term": 4, "replicas": Vec::from_iter(replicas),
        "is_stalled": false, "condition": "healthy",
    })
}

fn finding(severity: &str, what: &str, why: &str, next_step: &str) -> Finding {
    let finding = json!({"code": "any", "severity": severity, "what": what, "why": why, "next_step": next_step});
    serde_json::from_value(finding).unwrap()
}

/// Returns the status of a healthy cluster.
pub(crate) fn healthy() -> ClusterStatus {
    let status = json!({
        "cluster_id": "0123456789abcdef0123456789abcdef", "this_node": IDS[0], "version": "0.5.0",
        "feature_level": 18, "health": "healthy", "nodes": [node(0, 0), node(1, 87), node(2, 1_250)],
        "waiting": [], "groups": [group("meta", 0, [0; 3]), group("shard-0", 1, [0, 0, 12])],
        "findings": [],
        "placement": {
            "replication_factor": 3, "is_paused": false, "shard_count": 1,
            "under_replicated_shards": 0, "unavailable_shards": 0, "moves_in_progress": 0,
        },
    });
    serde_json::from_value(status).unwrap()
}

#[test]
fn a_healthy_cluster_is_shown_with_its_conclusion_first() {
    let expected = "\
HEALTHY: 3 of 3 nodes are up and every shard has a leader.

 NODE   STATE  ID                ADDRESS     VERSION  LAST SEEN  GROUPS LED  DISK FREE  CLOCK OFFSET
 node1  up     a100000000000000  host1:9326  0.5.0    this node           1   75.0 GiB         -1 ms
 node2  up     b200000000000000  host2:9326  0.5.0    87 ms ago           1   75.0 GiB         +0 ms
 node3  up     c300000000000000  host3:9326  0.5.0    1.2 s ago           1   75.0 GiB         +1 ms

 RAFT GROUP  LEADER  VOTERS               TERM  APPLIED INDEX  LAG (ENTRIES)
 meta        node1   node1, node2, node3     4           1000  none
 shard-0     node2   node1, node2, node3     4           1000  node3: 12

Cluster 0123456789abcdef0123456789abcdef, feature level 18. Reported by node1 (version 0.5.0).
";
    assert_eq!(cluster_table::format(&healthy()), expected);
}

#[test]
fn findings_that_share_a_next_step_are_grouped() {
    let mut status = healthy();
    status.health = ClusterHealth::Degraded;
    status.nodes[2].state = NodeState::Unreachable;
    status.nodes[2].last_seen_ms = Some(754_000);
    status.findings = vec![
        finding("warning", "meta is behind", "the disk is slow", "wait"),
        finding(
            "warning",
            "node3 is unreachable",
            "connection refused",
            "restart it",
        ),
        finding("warning", "shard-0 is behind", "the disk is slow", "wait"),
        finding("info", "a note", "", ""),
    ];
    let expected = "\
DEGRADED: 2 of 3 nodes are up and every shard has a leader. 3 problems need attention.

Warning: meta is behind.
Warning: shard-0 is behind.
  Details: the disk is slow.
  Next step: wait.

Warning: node3 is unreachable.
  Details: connection refused.
  Next step: restart it.

Note: a note.

 NODE ";
    let text = cluster_table::format(&status);
    assert!(text.starts_with(expected), "{text}");
    let row = " node3  UNREACHABLE  c300000000000000  host3:9326  0.5.0    12 min ago";
    assert!(text.contains(row), "{text}");
}

#[test]
fn the_conclusion_reports_groups_without_a_leader() {
    let mut status = healthy();
    status.groups[0].leader = None;
    assert!(cluster_table::format(&status).contains("up and the metadata group has no leader."));
    status.groups[1].leader = None;
    assert!(cluster_table::format(&status).contains("up and no shard has a leader."));
}

#[test]
fn duplicate_and_missing_names_fall_back_to_the_id() {
    let mut status = healthy();
    status.nodes[1].name = status.nodes[0].name.clone();
    status.nodes[2].name = None;
    let names = NodeNames::new(&status);
    assert_eq!(IDS.map(|id| names.get(id)), IDS);
}

#[test]
fn a_node_that_is_waiting_for_its_seeds_has_no_tables() {
    let status = ClusterStatus::waiting(Some("waiting for seed c:9326".to_owned()));
    let text = cluster_table::format(&status);
    assert!(
        text.starts_with("UNAVAILABLE: this node is still starting.\n"),
        "{text}"
    );
    assert!(
        text.contains("\n  Details: Startup has not completed: waiting for seed c:9326.\n"),
        "{text}"
    );
    assert!(!text.contains("GROUP"), "{text}");
}

/// Runs the command against a server that sends `response`.
fn report_for(response: &str, output: Output) -> (String, Condition) {
    let (admin, server) = serve(&[response]);
    let command = StatusArguments::augment_args(clap::Command::new("status"));
    let mut arguments =
        StatusArguments::from_arg_matches(&command.get_matches_from(["status"])).unwrap();
    arguments.format.output = output;
    let result = report(&admin, &arguments);
    assert_eq!(server.join().unwrap(), ["GET /status HTTP/1.1"]);
    result
}

#[test]
fn the_exit_code_reflects_the_health() {
    for (health, expected, code) in [
        (ClusterHealth::Healthy, Condition::Healthy, 0),
        (ClusterHealth::Degraded, Condition::Degraded, 1),
        (ClusterHealth::NoQuorum, Condition::Unavailable, 2),
    ] {
        let mut status = healthy();
        status.health = health;
        let body = serde_json::to_string(&status).unwrap();
        let response = http("200 OK", &body);
        assert_eq!(report_for(&response, Output::Json), (body, expected));
        assert_eq!(report_for(&response, Output::Text).1, expected);
        assert_eq!(ExitCode::from(expected), ExitCode::from(code));
    }
}

#[test]
fn a_node_without_a_valid_response_is_unreachable() {
    for response in [
        &*http("404 Not Found", ""),
        &*http("503 Service Unavailable", "no quorum"),
        &*http("200 OK", "<html>"),
        "not HTTP\n\n",
    ] {
        let (text, condition) = report_for(response, Output::Text);
        assert_eq!(condition, Condition::Unavailable);
        assert!(text.starts_with("UNREACHABLE: "), "{text}");
        assert!(text.contains("http://127.0.0.1:"), "{text}");
        assert!(text.contains("Next step: "), "{text}");
        let json: Value = serde_json::from_str(&report_for(response, Output::Json).0).unwrap();
        assert_eq!(json["health"], "unreachable");
    }
}

#[test]
fn a_denied_request_is_reported_with_advice() {
    let unsigned = http(
        "401 Unauthorized",
        "Request is missing Authentication Token\n",
    );
    let (text, condition) = report_for(&unsigned, Output::Text);
    assert_eq!(condition, Condition::Unavailable);
    assert!(
        text.starts_with("ACCESS DENIED: http://127.0.0.1:"),
        "{text}"
    );
    assert!(text.contains("Next step: set AWS_ACCESS_KEY_ID"), "{text}");
    let reason = "The security token included in the request is invalid.";
    let (text, _) = report_for(&http("403 Forbidden", reason), Output::Json);
    let json: Value = serde_json::from_str(&text).unwrap();
    assert_eq!([&json["health"], &json["error"]], ["access-denied", reason]);
}

#[test]
fn the_health_of_a_queue_depends_on_its_partition_leaders() {
    let partition = |partition, leader: Option<&str>| PartitionLocation {
        partition,
        shard: partition + 5,
        leader: leader.map(str::to_owned),
    };
    let queue = |leaders: [Option<&str>; 2]| QueueLocation {
        name: "jobs".to_owned(),
        account: "000000000000".to_owned(),
        active_partitions: None,
        partitions: vec![partition(0, leaders[0]), partition(1, leaders[1])],
    };
    let leader = Some(IDS[0]);
    assert_eq!(
        queue::condition(&queue([leader, leader])),
        Condition::Healthy
    );
    assert_eq!(
        queue::condition(&queue([leader, None])),
        Condition::Degraded
    );
    assert_eq!(
        queue::condition(&queue([None, None])),
        Condition::Unavailable
    );
    let expected = "\
DEGRADED: queue jobs in account 000000000000 has a leader for 1 of 2 partitions.

 PARTITION  SHARD    LEADER
 0          shard-5  node1
 1          shard-6  NONE
";
    let names = NodeNames::new(&healthy());
    assert_eq!(queue::format(&queue([leader, None]), &names), expected);
}
