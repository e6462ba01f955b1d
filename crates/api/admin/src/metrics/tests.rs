#![allow(clippy::unwrap_used)]

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use squorum_admin_api::status::TaskState;
use squorum_aws::ResponseClass;
use squorum_management::{
    DeliveryCounts, EncryptionObservation, GroupObservation, LogObservation, MemberCounts,
    MessageTotals, NamedQueue, PushObservation, QueueMessages, QueuesByName, ReplicaLag,
};
use squorum_node::{
    AdmissionObservation, CommandCounts, QueueCounters, QueueCounts, QueueKey, SnapshotCounts,
};
use squorum_topics::TopicArn;
use squorum_types::measure::DurationHistogram;
use squorum_types::{AccountId, NodeId, QueueName, Region};

use super::*;

fn observation() -> Observation {
    let histogram = DurationHistogram::default();
    histogram.record(Duration::from_micros(250));
    histogram.record(Duration::from_secs(60));
    let group = |name: &str, leads| GroupObservation {
        is_stalled: false,
        name: name.to_owned(),
        has_leader: true,
        is_leader: leads,
        term: 3,
        applied_index: 90,
        last_log_index: 100,
        leader_changes: 2,
        replicas: vec![ReplicaLag {
            node: NodeId(0xb2),
            entries: 7,
        }],
    };
    Observation {
        max_round_trip: std::time::Duration::from_millis(100),
        wires: vec![(NodeId(0xb2), Duration::from_millis(10))],
        pacing: vec![(squorum_types::ShardId(0), Default::default())],
        fitness: squorum_node::Fitness {
            cut_members: [NodeId(2)].into(),
            ..Default::default()
        },
        node: NodeId(0xa1),
        name: "node1".to_owned(),
        feature_level: 1,
        members: MemberCounts {
            all: 3,
            alive: 2,
            cut_off: false,
        },
        groups: vec![group("meta", false), group("shard-0", true)],
        log: LogObservation {
            disk_bytes: 64 << 20,
            sync_in_progress: Duration::from_millis(1500),
            sync_times: histogram.read(),
            ..LogObservation::default()
        },
        snapshots: SnapshotCounts {
            installed: 4,
            ..SnapshotCounts::default()
        },
        checkpoints: histogram.read(),
        commands: CommandCounts::default(),
        admission: AdmissionObservation {
            receives_rejected: 5,
            ..AdmissionObservation::default()
        },
        messages: MessageTotals {
            queued: QueueMessages {
                visible: 1_000_000,
                ..QueueMessages::default()
            },
            ..MessageTotals::default()
        },
        discards: Default::default(),
        scrub: Default::default(),
        encryption: EncryptionObservation {
            unreadable: vec![("arn:aws:sqs:us-east-1:000000000000:jobs".into(), 1)],
            ..Default::default()
        },
        queues: queues(),
        push: push(),
    }
}

fn push() -> PushObservation {
    let counts = DeliveryCounts {
        failing_jobs: 1,
        dropped: 4,
        ..DeliveryCounts::default()
    };
    let topic = TopicArn::parse("arn:aws:sns:us-east-1:000000000000:events").unwrap();
    PushObservation {
        functions: [("resize".to_owned(), counts.clone())].into(),
        topics: [(topic, counts)].into(),
        ..PushObservation::default()
    }
}

fn queues() -> QueuesByName {
    let jobs = QueueKey {
        account: AccountId::default(),
        region: Region::default(),
        name: QueueName::parse("jobs").unwrap(),
    };
    let counts = QueueCounts {
        sent: 9,
        ..QueueCounts::default()
    };
    let messages = QueueMessages {
        visible: 8,
        oldest_age: Some(Duration::from_secs(90)),
        ..QueueMessages::default()
    };
    QueuesByName {
        counters: QueueCounters {
            named: vec![(jobs.clone(), counts)],
            rest: QueueCounts::default(),
        },
        queues: vec![NamedQueue {
            key: jobs,
            messages,
            is_dead_letter_queue: false,
        }],
    }
}

fn requests() -> Requests {
    let actions = vec![ActionCounts {
        action: "SendMessage",
        responses: vec![(ResponseClass::Success, 11), (ResponseClass::Throttled, 2)],
        durations: observation().log.sync_times,
    }];
    Requests {
        connections: 6,
        connections_max: 10_000,
        actions,
        topics: Default::default(),
    }
}

fn sample_problems() -> Vec<ResourceProblem> {
    let resources = [
        "arn:aws:sqs:us-east-1:000000000000:jobs",
        "arn:aws:sns:us-east-1:000000000000:events:11111111-1111-1111-1111-111111111111",
        "arn:aws:scheduler:us-east-1:000000000000:schedule-group/default",
    ];
    let mut diagnosis = crate::diagnosis::of_job(&Default::default());
    diagnosis.kind = "paused".to_owned();
    let problem = |resource: &str| ResourceProblem {
        resource: resource.to_owned(),
        diagnosis: diagnosis.clone(),
        dead_letter_queue: None,
    };
    resources.map(problem).into()
}

pub(super) fn sample_scrape() -> Scrape {
    Scrape {
        problems: sample_problems(),
        tasks: vec![TaskStatus {
            name: "checkpointer".to_owned(),
            state: TaskState::Running,
            errors: 0,
            last_error: None,
            last_error_age_ms: None,
        }],
        certificate: None,
        cluster_certificate: None,
        lost_lines: LostLines::default(),
        audit_lost_lines: Some(3),
        rejections: None,
        limits: Some(super::LimitMetrics::default()),
        version: "0.1.0",
        ready: true,
        process: ProcessMetrics::read(),
        node: Some(observation()),
        requests: Some(requests()),
        placement: None,
        backup_age: Some(std::time::Duration::from_secs(60)),
    }
}

/// Parses a scrape response and returns the value of each series. This also checks that the
/// response is valid OpenMetrics. Each metric must have exactly one description, which must come
/// directly before the metric's series, and no series may appear twice.
fn parse(text: &str) -> BTreeMap<String, f64> {
    let body = text
        .strip_suffix("# EOF\n")
        .expect("the scrape should end with an EOF marker");
    let (mut described, mut series) = (BTreeSet::new(), BTreeMap::new());
    let (mut metric, mut kind) = ("", "");
    for line in body.lines() {
        if let Some(help) = line.strip_prefix("# HELP ") {
            metric = help.split_once(' ').unwrap().0;
            assert!(described.insert(metric), "duplicate description: {line}");
            continue;
        }
        if let Some(described_as) = line.strip_prefix("# TYPE ") {
            let (name, described_kind) = described_as.split_once(' ').unwrap();
            assert_eq!(name, metric);
            kind = described_kind;
            continue;
        }
        let (name, value) = line.rsplit_once(' ').unwrap();
        let suffix = name
            .strip_prefix(metric)
            .unwrap_or_else(|| panic!("{line} does not belong to metric {metric}"));
        let suffix = suffix.split('{').next().unwrap();
        let allowed: &[&str] = match kind {
            "gauge" => &[""],
            "counter" => &["_total"],
            "info" => &["_info"],
            "histogram" => &["_sum", "_count", "_bucket"],
            other => panic!("unknown metric type {other}"),
        };
        assert!(
            allowed.contains(&suffix),
            "{line} has an invalid suffix for a {kind}"
        );
        let value: f64 = value.parse().unwrap();
        let known = series.insert(name.to_owned(), value);
        assert_eq!(known, None, "duplicate series: {line}");
    }
    series
}

#[test]
fn metrics_have_the_expected_names_labels_and_values() {
    let series = parse(&text(sample_scrape(), Format::OpenMetrics).unwrap());
    let expected = [
        ("squorum_build_info{version=\"0.1.0\"}", 1.0),
        ("squorum_ready", 1.0),
        ("squorum_output_lost_lines_total", 0.0),
        ("squorum_output_lost_bytes_total", 0.0),
        (
            "squorum_node_info{id=\"00000000000000a1\",name=\"node1\"}",
            1.0,
        ),
        ("squorum_members_alive", 2.0),
        ("squorum_group_leads{group=\"meta\"}", 0.0),
        ("squorum_group_leads{group=\"shard-0\"}", 1.0),
        ("squorum_group_unapplied_entries{group=\"shard-0\"}", 10.0),
        ("squorum_group_leader_changes_total{group=\"meta\"}", 2.0),
        (
            "squorum_group_replica_lag_entries{group=\"shard-0\",replica=\"00000000000000b2\"}",
            7.0,
        ),
        ("squorum_log_disk_bytes", 67_108_864.0),
        ("squorum_log_sync_in_progress_seconds", 1.5),
        (
            "squorum_log_sync_duration_seconds_bucket{le=\"0.0001\"}",
            0.0,
        ),
        (
            "squorum_log_sync_duration_seconds_bucket{le=\"0.00025\"}",
            1.0,
        ),
        ("squorum_log_sync_duration_seconds_bucket{le=\"30.0\"}", 1.0),
        ("squorum_log_sync_duration_seconds_bucket{le=\"+Inf\"}", 2.0),
        ("squorum_log_sync_duration_seconds_count", 2.0),
        ("squorum_log_sync_duration_seconds_sum", 60.00025),
        ("squorum_snapshots_installed_total", 4.0),
        (
            "squorum_admission_refusals_total{operation=\"receive\"}",
            5.0,
        ),
        ("squorum_messages{state=\"visible\"}", 1_000_000.0),
        (
            "squorum_queue_messages{account=\"000000000000\",region=\"us-east-1\",queue=\"jobs\",state=\"visible\"}",
            8.0,
        ),
        (
            "squorum_queue_oldest_message_age_seconds{account=\"000000000000\",region=\"us-east-1\",queue=\"jobs\"}",
            90.0,
        ),
        (
            "squorum_queue_messages_sent_total{account=\"000000000000\",region=\"us-east-1\",queue=\"jobs\"}",
            9.0,
        ),
        (
            "squorum_queue_messages_sent_total{account=\"\",region=\"\",queue=\"(others)\"}",
            0.0,
        ),
        ("squorum_connections", 6.0),
        (
            "squorum_requests_total{action=\"SendMessage\",answer=\"throttled\"}",
            2.0,
        ),
        (
            "squorum_request_duration_seconds_count{action=\"SendMessage\"}",
            2.0,
        ),
    ];
    for (name, value) in expected {
        assert_eq!(series.get(name), Some(&value), "{name} in {series:#?}");
    }
    assert!(series["process_resident_memory_bytes"] > 0.0);
}

#[test]
fn failed_push_deliveries_also_count_for_the_topic() {
    let series = parse(&text(sample_scrape(), Format::OpenMetrics).unwrap());
    let topic = r#"account="000000000000",region="us-east-1",topic="events""#;
    for name in [
        format!("squorum_topic_notifications_dropped_total{{{topic}}}"),
        format!("squorum_subscription_messages_total{{{topic},result=\"dropped\"}}"),
    ] {
        assert_eq!(series.get(&name), Some(&4.0), "{name}");
    }
}

#[test]
fn a_starting_node_exports_only_process_level_metrics() {
    let metrics = Scrape {
        ready: false,
        node: None,
        requests: None,
        ..sample_scrape()
    };
    let series = parse(&text(metrics, Format::OpenMetrics).unwrap());
    assert_eq!(series["squorum_ready"], 0.0);
    assert!(series.contains_key("process_cpu_seconds_total"));
    assert!(!series.contains_key("squorum_log_disk_bytes"));
}

/// Checks that every metric with a description also has at least one series. Otherwise, we would be
/// advertising a metric that never reports a value.
#[test]
fn every_described_metric_has_a_series() {
    let encoded = text(sample_scrape(), Format::OpenMetrics).unwrap();
    let metrics = encoded.matches("# TYPE ").count();
    let series = parse(&encoded);
    let with_series: BTreeSet<_> = encoded
        .lines()
        .filter_map(|line| line.strip_prefix("# TYPE "))
        .filter_map(|line| line.split_once(' '))
        .filter(|(metric, _)| series.keys().any(|name| name.starts_with(metric)))
        .collect();
    assert_eq!(with_series.len(), metrics);
}
