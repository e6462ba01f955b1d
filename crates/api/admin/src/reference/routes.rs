//! The purpose, parameters and body types of each route.

use schemars::JsonSchema;
use serde_json::{Map, Value};
use squorum_admin_api::access::{AccessReport, AccessStep, RootKeys};
use squorum_admin_api::backup::{BackupBegun, BackupEnded, BackupStep, ChunkList};
use squorum_admin_api::functions::FunctionList;
use squorum_admin_api::history::History;
use squorum_admin_api::keys::{ClusterKeysRotated, KeyReport, KeyRotated, KeyRotation};
use squorum_admin_api::policy::Explanation;
use squorum_admin_api::problems::ProblemList;
use squorum_admin_api::queues::{QueueClients, QueueLinks, QueueList, QueueSummary};
use squorum_admin_api::rebalance::{ClusterChange, RebalanceStatus, RebalanceStep};
use squorum_admin_api::recovery::{RecoveryRequest, ShardRecoveryPlan};
use squorum_admin_api::restore::{
    GroupProgress, RestoreFinished, RestoreNumber, RestoreStatus, RestoreStep,
};
use squorum_admin_api::status::StatusReport;
use squorum_admin_api::topics::{TopicDetails, TopicList};
use squorum_admin_api::{NodeChange, NodeChanged, QueueLocation, UpgradeStep, Upgraded};

use super::schema::{definitions, schema};

/// The name and description of a path or query parameter.
pub(super) type Parameter = (&'static str, &'static str);

pub(super) const ACCOUNT: Parameter = ("{account}", "The 12-digit account ID.");
pub(super) const QUEUE: Parameter = ("{name}", "The name of the queue.");
pub(super) const REGION: Parameter = ("region", "The region. Defaults to `us-east-1`.");

#[derive(Default)]
pub(super) struct RouteDoc {
    /// The method and path.
    pub(super) route: &'static str,
    pub(super) purpose: &'static str,
    pub(super) details: &'static str,
    pub(super) parameters: &'static [Parameter],
    pub(super) request: Option<Value>,
    pub(super) responses: Vec<Value>,
    /// The schemas of the request and response types and of all types that they use, by name.
    pub(super) definitions: Map<String, Value>,
}

pub(super) fn route(route: &'static str, purpose: &'static str) -> RouteDoc {
    RouteDoc {
        route,
        purpose,
        ..RouteDoc::default()
    }
}

impl RouteDoc {
    pub(super) fn details(self, details: &'static str) -> RouteDoc {
        RouteDoc { details, ..self }
    }

    pub(super) fn parameters(self, parameters: &'static [Parameter]) -> RouteDoc {
        RouteDoc { parameters, ..self }
    }

    pub(super) fn request<T: JsonSchema>(mut self) -> RouteDoc {
        self.request = Some(schema::<T>());
        self.definitions.extend(definitions::<T>());
        self
    }

    pub(super) fn response<T: JsonSchema>(mut self) -> RouteDoc {
        self.responses.push(schema::<T>());
        self.definitions.extend(definitions::<T>());
        self
    }
}

/// Returns the documentation of every route, in the order of the route table.
pub(super) fn all() -> Vec<RouteDoc> {
    let groups = [
        monitoring(),
        queues(),
        super::messages::routes(),
        topics(),
        security(),
        administration(),
        backups(),
        access(),
        super::console::routes(),
    ];
    groups.into_iter().flatten().collect()
}

#[rustfmt::skip]
fn monitoring() -> Vec<RouteDoc> {
    vec![
        route("GET /health/live", "Checks that the process is running.")
            .details("The response always has status 200 and the body `live`, even while the node \
                 is starting. The liveness and readiness checks accept plain HTTP even if the \
                 node requires TLS for other requests."),
        route("GET /health/ready", "Checks that the node can serve requests.")
            .details("If the node can serve requests, the response has status 200 and the body \
                 `ready`. Otherwise, the status is 503 and the body is `not ready:` followed by \
                 the reason. A ready node has a working disk, the cluster's master key, and a \
                 leader for the metadata group. Without a replication factor, every shard must \
                 also have a leader. With one, the node stays ready while a shard is unavailable. \
                 See [Health checks](../operate/monitoring.md#health-checks)."),
        route("GET /metrics", "Returns metrics for Prometheus.")
            .details("The response uses the OpenMetrics format by default. If the `Accept` header \
                 lists `text/plain` but not OpenMetrics, the Prometheus text format is used \
                 instead. See [Metrics](metrics.md). This route also accepts HTTP Basic \
                 authentication. Use an access key ID as the user name and the secret access \
                 key as the password.")
            .parameters(&[("names", "Set to `cloudwatch` to return queue metrics with CloudWatch names instead of \
                 the standard metrics.")]),
        route("GET /status", "Returns the health of the cluster, as seen by this node.")
            .details("The HTTP status is 200 even if the cluster is unhealthy. `squorum status` uses this route.")
            .response::<StatusReport>(),
        route("GET /status/queue", "Lists a queue's partitions, along with each partition's shard and leader.")
            .parameters(&[
                ("name", "The name of the queue. Required."),
                ("account", "The account ID. Defaults to `000000000000`."),
                REGION,
            ])
            .response::<QueueLocation>(),
    ]
}

#[rustfmt::skip]
fn queues() -> Vec<RouteDoc> {
    vec![
        route("GET /problems", "Lists the problems of all queues and subscriptions.")
            .details("See [Problems](../operate/inspecting-queues.md#problems). The response can be \
                      up to four seconds old.")
            .parameters(&[("limit", "The maximum number of problems to return, from 1 to 10,000. Defaults to 100.")])
            .response::<ProblemList>(),
        route("GET /history", "Returns the last hour of all queues together.")
            .details("Each node keeps the history of the whole cluster in memory. With a \
                      replication factor, only the voters of the metadata group keep it, and \
                      other nodes ask one of them. A node that restarts copies the history from \
                      another member.")
            .response::<History>(),
        route("GET /queues", "Lists queues with their message counts, activity and problems.")
            .details("The response covers the whole cluster. Each node tracks activity for the \
                 16,384 queues that it has served most recently. These counts are kept in \
                 memory, so they are reset when the node restarts. If there are more than 250 \
                      queues, or if `trends` is set, the counts can be up to four seconds old.\n\nA \
                      caller who does not have the permission on the cluster sees only the queues \
                      on which it has the permission. This route and `/problems` omit the queues for \
                      which the caller's own policies deny the permission.")
            .parameters(&[
                ("search", "Lists only the queues whose name contains this text, ignoring case."),
                ("problems", "Set to `true` to list only the queues that have a problem."),
                ("trends", "Set to `true` to include `trend`. In this case, `limit` must not exceed 1,000."),
                ("reverse", "Set to `true` to reverse the sort order."),
                ("offset", "The number of queues to skip. Defaults to 0."),
                ("order", "The sort order: `problem` (the default), `age`, `size`, `traffic` or `name`."),
                ("limit", "The maximum number of queues to return, from 1 to 10,000. Defaults to 20."),
                ("account", "Lists only the queues of this account."),
                ("region", "Lists only the queues in this region."),
            ])
            .response::<QueueList>(),
        route("GET /queues/{account}/{name}", "Returns a queue's message counts and recent activity, and reports whether it has \
             a problem.")
            .parameters(&[ACCOUNT, QUEUE, REGION])
            .response::<QueueSummary>(),
        route("GET /queues/{account}/{name}/history", "Returns the last hour of a queue.")
            .details("The 256 queues that are busiest or have problems have a sample every ten \
                      seconds. Other queues have one every minute, up to a limit of 12,000 queues \
                      that have had messages in the last hour.")
            .parameters(&[ACCOUNT, QUEUE, REGION])
            .response::<History>(),
        route("GET /queues/{account}/{name}/clients", "Lists a queue's ten busiest senders and receivers.")
            .parameters(&[ACCOUNT, QUEUE, REGION])
            .response::<QueueClients>(),
        route("GET /queues/{account}/{name}/links",
              "Lists the queues, topics and functions that are connected to a queue.")
            .parameters(&[ACCOUNT, QUEUE, REGION])
            .response::<QueueLinks>(),
    ]
}

#[rustfmt::skip]
fn topics() -> Vec<RouteDoc> {
    vec![
        route("GET /topics", "Lists topics with their subscription counts.")
            .parameters(&[("after", "To fetch the next page, set this to the `next` value from the previous response.")])
            .response::<TopicList>(),
        route("GET /topics/{account}/{name}", "Returns a topic's subscriptions and their delivery problems.")
            .parameters(&[ACCOUNT, ("{name}", "The name of the topic."), REGION])
            .response::<TopicDetails>(),
        route("GET /functions", "Lists functions with the mappings and subscriptions that invoke them.")
            .details("The response covers the whole cluster, but the settings are those of the \
                 responding node. Counts and errors are kept in the runner's memory, so they are \
                 reset when another node takes over. `squorum function list` uses this route.")
            .response::<FunctionList>(),
    ]
}

#[rustfmt::skip]
fn security() -> Vec<RouteDoc> {
    vec![
        route("GET /policy/explain", "Evaluates policies for a simulated request.")
            .details("To identify the caller, set exactly one of `user`, `role`, `access-key` or \
                 `anonymous`. You must also set `queue` or `topic`, unless the action applies \
                 to a whole account.")
            .parameters(&[
                ("user", "The name of the calling user."),
                ("role", "The name of the role that the caller has assumed."),
                ("access-key", "The ID of the caller's long-term access key."),
                ("anonymous", "Simulates an unsigned request. Takes no value."),
                ("action", "The action, such as `sqs:SendMessage`, `SendMessage` or `sns:Publish`. Required."),
                ("queue", "The name of the queue."),
                ("topic", "The name of the topic."),
                ("account", "The account that contains both the resource (the queue or topic) and the \
                     caller (the user or role). Defaults to `000000000000`."),
                REGION,
                ("set.KEY", "The value of a condition key, as in `set.aws:SourceIp=192.0.2.7`. Can be repeated."),
            ])
            .response::<Explanation>(),
        route("GET /keys", "Lists the encryption keys in use and the nodes that have them.")
            .details("The response never contains key material.")
            .parameters(&[("messages", "Set to `true` to scan the stored messages and report which KMS keys are \
                 needed to decrypt them.")])
            .response::<KeyReport>(),
        route("POST /keys", "Rotates either an account's key or the specified cluster keys.")
            .details("The request must set either `account` or `keys`, but not both. Existing \
                 messages remain readable after an account key is rotated.")
            .request::<KeyRotation>()
            .response::<KeyRotated>()
            .response::<ClusterKeysRotated>(),
    ]
}

#[rustfmt::skip]
fn administration() -> Vec<RouteDoc> {
    vec![
        route("POST /nodes", "Adds, replaces, decommissions or removes a member.")
            .details("The response is sent as soon as the membership change has been committed. \
                 Replicas are then added or removed in the background. Use `GET /status` to \
                 follow the progress.")
            .request::<NodeChange>()
            .response::<NodeChanged>(),
        route("POST /upgrade", "Finishes a rolling upgrade.")
            .details("After this request succeeds, you can no longer roll back to the previous \
                 version. The request fails with status 409 if any member is not ready for the \
                 new feature level.")
            .request::<UpgradeStep>()
            .response::<Upgraded>(),
        route("POST /cluster", "Sets the replication factor.")
            .details("Replicas are then added or removed in the background. The request fails with \
                 status 409 if an upgrade has not been finished. The first such request also fails \
                 while a member is joining or leaving.")
            .request::<ClusterChange>()
            .response::<RebalanceStatus>(),
        route("GET /rebalance", "Returns the moves of replicas that are in progress or planned.")
            .details("The parameters change only the prediction, not the cluster. See \
                 [Rebalancing](../operate/rebalancing.md).")
            .parameters(&[
                ("replication-factor", "Assumes that the replication factor is set to this value."),
                ("without", "Assumes that the member with this name or ID is drained or removed. Can be repeated."),
            ])
            .response::<RebalanceStatus>(),
        route("POST /rebalance", "Pauses or resumes rebalancing, or moves one replica.")
            .details("The request fails with status 409 if the cluster has no replication factor, or \
                 if the move is unsafe or would be reversed.")
            .request::<RebalanceStep>()
            .response::<RebalanceStatus>(),
        route("GET /recovery", "Returns the plan for recovering the shards that have lost their majority.")
            .details("The node polls every member first, which takes a few seconds if one is down. See \
                 [Disaster recovery](../operate/disaster-recovery.md#recover-a-shard).")
            .response::<ShardRecoveryPlan>(),
        route("POST /recovery", "Removes the lost members and restarts the shards that have lost their majority.")
            .details("The writes that only the lost members had are gone. The request fails with status \
                 409 if a listed member responds, or if the list differs from the current plan.")
            .request::<RecoveryRequest>()
            .response::<ShardRecoveryPlan>(),
    ]
}

const PLACE: &[Parameter] = &[
    ("snapshot", "The ID that `POST /backup` returned. Required."),
    (
        "node",
        "The ID of the node that holds the group's rows. Required.",
    ),
    (
        "group",
        "0 for the metadata group, or the shard number plus 1. Required.",
    ),
    (
        "start",
        "The key at which to start, in hexadecimal. Defaults to the group's first row.",
    ),
];

#[rustfmt::skip]
fn backups() -> Vec<RouteDoc> {
    vec![
        route("POST /backup", "Begins or ends a backup.")
            .details("`squorum backup create` uses this route and the next two. A snapshot is \
                      released if it is not read for two minutes. Status 503 means that the \
                      request can be repeated.")
            .request::<BackupStep>()
            .response::<BackupBegun>()
            .response::<BackupEnded>(),
        route("GET /backup/chunks", "Lists the chunks of one Raft group in a snapshot.")
            .parameters(PLACE)
            .response::<ChunkList>(),
        route("GET /backup/chunk", "Returns one chunk of a snapshot.")
            .details("The response has the content type `application/octet-stream`.")
            .parameters(PLACE),
        route("GET /restore", "Reports whether a restore is in progress.")
            .details("`squorum backup restore` uses this route and the next two.")
            .response::<RestoreStatus>(),
        route("POST /restore", "Performs one step of a restore.")
            .details("Every step can be repeated. Status 409 means that the cluster cannot accept \
                      the backup, and status 503 that the request may succeed later.")
            .request::<RestoreStep>()
            .response::<RestoreNumber>()
            .response::<GroupProgress>()
            .response::<RestoreFinished>(),
        route("POST /restore/chunk", "Loads one chunk of a backup.")
            .details("The body is the chunk, with the content type `application/octet-stream`. A \
                      chunk is ignored unless it is the group's next one.")
            .parameters(&[
                ("restore", "The number that the `begin` step returned. Required."),
                ("group", "0 for the metadata group, or the shard number plus 1. Required."),
                ("index", "The position of the chunk in its group, starting at 0. Required."),
            ])
            .response::<GroupProgress>(),
    ]
}

#[rustfmt::skip]
fn access() -> Vec<RouteDoc> {
    vec![
        route("GET /access", "Reports the clients, policies and subscriptions that authentication would affect.")
            .response::<AccessReport>(),
        route("POST /access", "Creates root access keys or enables authentication.")
            .request::<AccessStep>()
            .response::<RootKeys>(),
    ]
}
