//! The purpose, parameters and body types of each route.

use schemars::JsonSchema;
use serde_json::Value;
use squorum_admin_api::access::{AccessReport, AccessStep, RootKeys};
use squorum_admin_api::keys::{ClusterKeysRotated, KeyReport, KeyRotated, KeyRotation};
use squorum_admin_api::messages::MessagesPage;
use squorum_admin_api::policy::Explanation;
use squorum_admin_api::queues::{QueueList, QueueSummary};
use squorum_admin_api::topics::{TopicDetails, TopicList};
use squorum_admin_api::{NodeChange, NodeChanged, QueueLocation, UpgradeStep, Upgraded};

use super::schema::schema;
use super::status::Status;

/// The name and description of a path or query parameter.
type Parameter = (&'static str, &'static str);

const ACCOUNT: Parameter = ("{account}", "The 12-digit account ID.");
const QUEUE: Parameter = ("{name}", "The name of the queue.");
const REGION: Parameter = ("region", "The region. Defaults to `us-east-1`.");

#[derive(Default)]
pub(super) struct RouteDoc {
    /// The method and path.
    pub(super) route: &'static str,
    pub(super) purpose: &'static str,
    pub(super) details: &'static str,
    pub(super) parameters: &'static [Parameter],
    pub(super) request: Option<Value>,
    pub(super) responses: Vec<Value>,
}

fn route(route: &'static str, purpose: &'static str) -> RouteDoc {
    RouteDoc {
        route,
        purpose,
        ..RouteDoc::default()
    }
}

impl RouteDoc {
    fn details(self, details: &'static str) -> RouteDoc {
        RouteDoc { details, ..self }
    }

    fn parameters(self, parameters: &'static [Parameter]) -> RouteDoc {
        RouteDoc { parameters, ..self }
    }

    fn request<T: JsonSchema>(mut self) -> RouteDoc {
        self.request = Some(schema::<T>());
        self
    }

    fn response<T: JsonSchema>(mut self) -> RouteDoc {
        self.responses.push(schema::<T>());
        self
    }
}

/// Returns the documentation of every route, in the order of the route table.
pub(super) fn all() -> Vec<RouteDoc> {
    let groups = [
        monitoring(),
        queues(),
        topics(),
        security(),
        administration(),
    ];
    groups.into_iter().flatten().collect()
}

#[rustfmt::skip]
fn monitoring() -> Vec<RouteDoc> {
    vec![
        route("GET /health/live", "Checks that the process is running.")
            .details("The response is always 200 with the text `live`, even while the node is starting. \
                Both health checks accept plain HTTP on a node that otherwise requires TLS."),
        route("GET /health/ready", "Checks that the node can serve requests.")
            .details("The response is 200 with the text `ready` if every Raft group is available, the node has \
                the master key that the cluster uses, and its disk works. Otherwise the response is 503 with \
                the text `not ready:` followed by the reason."),
        route("GET /metrics", "Returns metrics for Prometheus.")
            .details("The response is OpenMetrics text, or the Prometheus text format if the `Accept` header \
                lists `text/plain` but not OpenMetrics. See [Metrics](metrics.md). This route also accepts HTTP \
                Basic authentication, with an access key ID as the user name and its secret as the password.")
            .parameters(&[("names", "Set to `cloudwatch` to get queue metrics under their CloudWatch names instead.")]),
        route("GET /status", "Returns the health of the cluster, as seen by this node.")
            .details("The HTTP status is 200 even if the cluster is unhealthy. `squorum status` uses this route.")
            .response::<Status>(),
        route("GET /status/queue", "Returns the shard and leader of each partition of a queue.")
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
        route("GET /queues", "Lists queues with their message counts, activity and problems.")
            .details("The response covers the whole cluster. Each node keeps activity counts in memory for its \
                16,384 most recently used queues, and resets them when it restarts.")
            .parameters(&[
                ("order", "The sort order: `problem` (the default), `age`, `size`, `traffic` or `name`."),
                ("limit", "The maximum number of queues to return, from 1 to 10,000. Defaults to 20."),
                ("account", "Lists only the queues of this account."),
                ("region", "Lists only the queues in this region."),
            ])
            .response::<QueueList>(),
        route("GET /queues/{account}/{name}", "Returns the message counts, activity and problem of one queue.")
            .parameters(&[ACCOUNT, QUEUE, REGION])
            .response::<QueueSummary>(),
        route("GET /queues/{account}/{name}/messages", "Reads messages without receiving them.")
            .details("Peeking does not change receive counts, visibility timeouts or message order. It is \
                recorded in the audit log. The request is denied if an identity policy or the queue's policy \
                denies `sqs:ReceiveMessage` to the caller.\n\n\
                Messages are returned one partition at a time. Within a partition, messages that were sent \
                without a delay or a tenant come first, followed by the others, and both groups are in the \
                order in which they were sent. A message that stays in the queue appears exactly once across \
                all pages.\n\n\
                A page ends after about 2 seconds, 50,000 scanned messages or 2 MiB of content, so a page can \
                be empty even though more messages follow. Continue until `next_token` is null. If you specify \
                several filters, a message must match all of them.")
            .parameters(&[
                ACCOUNT,
                QUEUE,
                REGION,
                ("state", "The state of the messages to return: `visible` (the default), `in-flight` or `delayed`."),
                ("limit", "The maximum number of messages to return, from 1 to 1,000. Defaults to 10."),
                ("token", "The `next_token` of the previous page."),
                ("body", "Returns only messages whose body contains this text."),
                ("attribute.NAME", "Returns only messages whose message attribute or system attribute `NAME` has \
                    exactly this value. Binary values are compared in base64. Can be repeated."),
            ])
            .response::<MessagesPage>(),
    ]
}

#[rustfmt::skip]
fn topics() -> Vec<RouteDoc> {
    vec![
        route("GET /topics", "Lists topics with their subscription counts.")
            .parameters(&[("after", "The `next` value of the previous page.")])
            .response::<TopicList>(),
        route("GET /topics/{account}/{name}", "Returns a topic's subscriptions and their delivery problems.")
            .parameters(&[ACCOUNT, ("{name}", "The name of the topic."), REGION])
            .response::<TopicDetails>(),
    ]
}

#[rustfmt::skip]
fn security() -> Vec<RouteDoc> {
    vec![
        route("GET /policy/explain", "Evaluates policies for a simulated request.")
            .details("Specify the caller with exactly one of `user`, `role`, `access-key` and `anonymous`. \
                Specify `queue` or `topic` unless the action applies to a whole account.")
            .parameters(&[
                ("user", "The name of the calling user."),
                ("role", "The name of the role that the caller has assumed."),
                ("access-key", "The ID of the caller's long-term access key."),
                ("anonymous", "Simulates an unsigned request. Takes no value."),
                ("action", "The action, such as `sqs:SendMessage`, `SendMessage` or `sns:Publish`. Required."),
                ("queue", "The name of the queue."),
                ("topic", "The name of the topic."),
                ("account", "The account of the queue or topic, and of the user or role. Defaults to `000000000000`."),
                REGION,
                ("set.KEY", "The value of a condition key, as in `set.aws:SourceIp=192.0.2.7`. Can be repeated."),
            ])
            .response::<Explanation>(),
        route("GET /keys", "Lists the encryption keys in use and the nodes that have them.")
            .details("The response never contains key material.")
            .parameters(&[("messages", "Set to `true` to scan stored messages for the KMS keys that they depend on.")])
            .response::<KeyReport>(),
        route("POST /keys", "Rotates an account key or cluster keys.")
            .details("Set exactly one of `account` and `keys`. Existing messages remain readable after an \
                account key is rotated.")
            .request::<KeyRotation>()
            .response::<KeyRotated>()
            .response::<ClusterKeysRotated>(),
    ]
}

#[rustfmt::skip]
fn administration() -> Vec<RouteDoc> {
    vec![
        route("POST /nodes", "Adds, replaces, decommissions or removes a member.")
            .details("The response is sent once the change has been committed. Replicas then move in the \
                background, and `GET /status` reports the progress.")
            .request::<NodeChange>()
            .response::<NodeChanged>(),
        route("POST /upgrade", "Finishes a rolling upgrade.")
            .details("After this request succeeds, you can no longer roll back to the previous version. The \
                response is 409 if a member is not ready for the new feature level.")
            .request::<UpgradeStep>()
            .response::<Upgraded>(),
        route("GET /access", "Reports the clients, policies and subscriptions that authentication would affect.")
            .response::<AccessReport>(),
        route("POST /access", "Creates root access keys or enables authentication.")
            .request::<AccessStep>()
            .response::<RootKeys>(),
    ]
}
