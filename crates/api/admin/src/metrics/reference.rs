//! Generates `docs/reference/metrics.md` and checks that the committed page is up to date. The page
//! is built from a sample scrape that includes every optional metric.
#![allow(clippy::unwrap_used)]

use squorum_aws::ResponseClass;
use squorum_log::Space;
use squorum_types::AccountId;

use super::tests::sample_scrape;
use super::*;
use crate::generated::assert_page_is_current;

const INTRODUCTION: &str = "\
# Metrics

Every node exports Prometheus metrics at [`GET /metrics`](admin-api.md#get-metrics) on its admin port. Scrape
each node as a separate target. [`examples/monitoring`](../../examples/monitoring/README.md) contains a scrape
configuration, alert rules and a Grafana dashboard.

Counters start at zero when the process starts. While a node is starting, it exports only the metrics in the
sections \"Process\" and \"TLS for clients\". The labels of a metric follow its name in braces.
";

/// The sections of the page. Each is described by the name of its first metric, its heading and its
/// introduction. Metrics are listed in scrape order, so a section includes every metric until the
/// next section begins.
#[rustfmt::skip]
const SECTIONS: &[(&str, &str, &str)] = &[
    ("squorum_build_info", "Process", ""),
    ("squorum_tls_certificate_expires_at_seconds", "TLS for clients",
        "These metrics are exported only if the node is started with `--tls-certificate`."),
    ("squorum_cluster_tls_certificate_expires_at_seconds", "TLS between nodes",
        "These metrics are exported only if the node is started with \
         `--cluster-tls-directory`."),
    ("squorum_backup_age_seconds", "Backups", ""),
    ("squorum_audit_log_lost_lines_total", "Access control",
        "Rejected requests are counted whether or not the audit log is enabled."),
    ("squorum_limit_rejections_total", "Quotas and limits", ""),
    ("squorum_node_info", "Cluster and Raft groups",
        "The `group` label is `meta` for the metadata group and `shard-N` for a shard. The `replica` label is a \
         node ID. A node reports only the groups that it stores."),
    ("squorum_replication_factor", "Placement",
        "Except for the last two, these metrics describe the [placement](../deploy/scaling.md) in the whole \
         cluster as one node sees it. A node that is cut off considers most shards unavailable, so take \
         the minimum over all nodes."),
    ("squorum_disk_free_bytes", "Disk, log and snapshots", ""),
    ("squorum_scrub_completed_at_seconds", "Damaged data", ""),
    ("squorum_messages", "Messages and commands",
        "Each node counts only the partitions that it leads, so sum `squorum_messages` \
         over all nodes to get the cluster total. While a shard has no majority, one of its \
         surviving replicas counts it instead. The age of the oldest message omits the \
         partitions that have not been modified since the node started."),
    ("squorum_encryption_pending", "Encryption at rest", ""),
    ("squorum_queue_messages", "Queues",
        "Sum these metrics over all nodes, but take the maximum of the age.\n\nEach node keeps \
         separate counters for at most 1,000 queues: the first 500 to be used, and then the \
         busiest. A queue keeps its counters until the process exits. All other queues are \
         aggregated under `queue=\"(others)\"`. Gauges are exported for the queues that have \
         counters, the 200 queues with the most messages and the 200 with the oldest \
         messages.\n\nA counter is not exported until its queue or topic has been used, so its \
         first sample is often greater than zero. The Prometheus `increase()` function does not \
         count this initial value. The example alert rules show how to account for it."),
    ("squorum_queue_problem_start_time_seconds", "Problems",
        "A series exists for as long as its [problem](../operate/inspecting-queues.md#problems) \
         does. Every node reports the 500 most serious problems of the whole cluster, so take the \
         minimum over all nodes. The `group` label is the affected FIFO message group, if any."),
    ("squorum_task_errors_total", "Background tasks",
        "`squorum status --output json` shows the state and the last error of each task."),
    ("squorum_connections", "Connections and requests",
        "These metrics cover the SQS port."),
    ("squorum_topic_messages_published_total", "Topics",
        "When a message is published, each subscription gets its own copy, which is called \
         a notification. As with the queue metrics, only a limited number of topics have \
         their own series. All other topics are aggregated under `topic=\"(others)\"`."),
    ("squorum_function_invocations_total", "Functions",
        "One node, the runner, makes all calls to a function and reports its backlog. Sum these \
         metrics over all nodes, but take the maximum of the age. They are exported only if a \
         function is defined or in use."),
    ("squorum_subscription_invocations_total", "Subscriptions to URLs and functions",
        "These metrics cover the `http`, `https` and `lambda` subscriptions of each topic. A node \
         exports them once it has been the runner of such a subscription. It keeps separate series \
         for 500 topics, and aggregates the rest under `topic=\"(others)\"`."),
    ("squorum_schedule_runs_total", "Schedules",
        "One node executes the runs of a schedule group, so sum these metrics over all nodes. The \
         delay that a flexible time window chooses does not count as lateness."),
    ("aws_sqs_approximate_number_of_messages_visible_average", "CloudWatch names",
        "`GET /metrics?names=cloudwatch` returns the following metrics instead of the \
         standard ones. They use the same names as CloudWatch exporters, so that \
         dashboards written for Amazon SQS keep working. The response covers the 1,000 \
         queues with the oldest messages. Every node reports values for the whole cluster, \
         so scrape only one node.\n\nEach series has the labels `account_id`, `region`, \
         `queue_name` and `dimension_QueueName`."),
];

/// Labels that have a fixed set of values. For these labels, the page also lists the possible
/// values.
const ENUMERATED_LABELS: &[&str] = &[
    "answer",
    "limit",
    "operation",
    "outcome",
    "port",
    "reason",
    "result",
    "state",
];

fn complete_scrape() -> Scrape {
    use ResponseClass::{Abandoned, ClientError, Internal, Success, Throttled, Unavailable};
    let sample = sample_scrape();
    let (mut node, mut requests) = (sample.node.unwrap(), sample.requests.unwrap());
    node.log.space = Some(Space {
        free_bytes: 1,
        total_bytes: 1,
    });
    let classes = [
        Success,
        ClientError,
        Throttled,
        Unavailable,
        Internal,
        Abandoned,
    ];
    requests.actions[0].responses = classes.map(|class| (class, 1)).into();
    let mut limits = LimitMetrics::default();
    limits.quotas.stored_bytes_max = Some(1);
    limits.quotas.usage = vec![squorum_types::service::QuotaUsage {
        kind: squorum_types::service::QuotaKind::Queues,
        subject: AccountId::DEFAULT.to_owned(),
        used: 1,
        limit: 1,
    }];
    limits.quotas.stored_bytes = vec![(AccountId::default(), 1)];
    let counts = |names: &[&'static str]| names.iter().map(|name| (*name, 0)).collect();
    // List every field explicitly. That way, if someone adds a new group of metrics, this code
    // fails to compile until the group is added to the reference page.
    Scrape {
        problems: sample.problems,
        tasks: sample.tasks,
        version: "",
        ready: true,
        process: ProcessMetrics::read(),
        node: Some(node),
        requests: Some(requests),
        lost_lines: LostLines::default(),
        certificate: Some(CertificateMetrics::default()),
        cluster_certificate: Some(CertificateMetrics::default()),
        audit_lost_lines: Some(0),
        rejections: Some(RejectionCounts {
            authentication_failures: counts(&[
                "signature",
                "unknown_key",
                "expired_token",
                "unsigned",
                "web_identity",
            ]),
            denials: counts(&["policy", "owner_only", "tls_required", "browser"]),
        }),
        limits: Some(limits),
        placement: Some(PlacementObservation {
            cluster: squorum_node::PlacementStatus {
                replication_factor: 3,
                is_paused: false,
                shard_count: 24,
                under_replicated_shards: 0,
                unavailable_shards: 0,
                moves_in_progress: 0,
            },
            replica_count: 8,
            leader_count: 3,
        }),
        backup_age: Some(std::time::Duration::from_secs(60)),
    }
}

/// Returns the labels that occur in a metric's series, and sentences that list their values.
fn labels<'a>(series: impl Iterator<Item = &'a str>) -> (String, String) {
    let label_sets = series.filter_map(|line| line.split_once('{')?.1.split_once('}'));
    let pairs = label_sets.flat_map(|(set, _)| set.split(','));
    let mut labels: Vec<(&str, Vec<&str>)> = Vec::new();
    for (name, value) in pairs.filter_map(|pair| pair.split_once('=')) {
        let value = value.trim_matches('"');
        match labels.iter_mut().find(|(known, _)| *known == name) {
            Some((_, values)) if values.contains(&value) => {}
            Some((_, values)) => values.push(value),
            None if name == "le" => {}
            None => labels.push((name, vec![value])),
        }
    }
    let names = Vec::from_iter(labels.iter().map(|(name, _)| *name)).join(",");
    // If the sample has only one value of a label, it does not show them all.
    labels.retain(|(name, values)| ENUMERATED_LABELS.contains(name) && values.len() > 1);
    let values = labels
        .iter()
        .map(|(name, values)| format!(" Values of `{name}`: `{}`.", values.join("`, `")));
    (format!("{{{names}}}").replace("{}", ""), values.collect())
}

#[test]
fn the_metrics_reference_is_current() {
    let scrape = text(complete_scrape(), Format::Text).unwrap()
        + &cloud_watch_text(&[], Format::Text).unwrap();
    let mut page = INTRODUCTION.to_owned();
    let mut sections = SECTIONS.iter().peekable();
    let mut metrics = scrape.split("# HELP ").skip(1).peekable();
    let mut names = Vec::new();
    while let Some(metric) = metrics.next() {
        let mut lines = metric.lines();
        let (name, help) = lines.next().unwrap().split_once(' ').unwrap();
        let (_, kind) = lines.next().unwrap().rsplit_once(' ').unwrap();
        if let Some((_, heading, introduction)) = sections.next_if(|(first, ..)| *first == name) {
            page += &format!("\n## {heading}\n\n");
            if !introduction.is_empty() {
                page += &format!("{introduction}\n\n");
            }
        }
        let (labels, values) = labels(lines);
        names.push(format!("`{name}{labels}`"));
        // Consecutive metrics with the same description share an item.
        let same_help = format!(" {help}\n");
        if !metrics.peek().is_some_and(|next| next.contains(&same_help)) {
            page += &format!("- {} ({kind}): {help}.{values}\n", names.join(", "));
            names.clear();
        }
    }
    assert_eq!(
        sections.next(),
        None,
        "a section's first metric was not found"
    );
    assert_page_is_current("metrics.md", &page);
}
