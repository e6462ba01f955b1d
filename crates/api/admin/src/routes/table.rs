//! The route table, which declares the path, access rule, handler, types and description of every
//! route. The router and the OpenAPI document are both built from it.

use squorum_admin_api::access::{AccessReport, AccessStep, RootKeys};
use squorum_admin_api::backup::{
    BackupBegun, BackupEnded, BackupStep, CHUNK_CONTENT_TYPE, ChunkList,
};
use squorum_admin_api::causes::CausesPage;
use squorum_admin_api::functions::FunctionList;
use squorum_admin_api::groups::GroupsPage;
use squorum_admin_api::history::{History, OutcomeHistory};
use squorum_admin_api::keys::{ClusterKeysRotated, KeyReport, KeyRotated, KeyRotation};
use squorum_admin_api::message_actions::{MessageResults, MessageSelection};
use squorum_admin_api::messages::MessagesPage;
use squorum_admin_api::policy::Explanation;
use squorum_admin_api::problems::ProblemList;
use squorum_admin_api::queues::{QueueClients, QueueLinks, QueueList, QueueSummary};
use squorum_admin_api::rebalance::{ClusterChange, RebalanceStatus, RebalanceStep};
use squorum_admin_api::recovery::{RecoveryRequest, ShardRecoveryPlan};
use squorum_admin_api::restore::{
    GroupProgress, RestoreFinished, RestoreNumber, RestoreStatus, RestoreStep,
};
use squorum_admin_api::schedules::{RoleCheck, ScheduleDetails, ScheduleList, ScheduleSummary};
use squorum_admin_api::scrub::{ScrubOverview, ScrubStarted, ScrubStep};
use squorum_admin_api::session::{PermissionChecks, Permissions, Session as SessionReport};
use squorum_admin_api::status::StatusReport;
use squorum_admin_api::topic_match::{MatchRequest, TopicMatches};
use squorum_admin_api::topics::{TopicDetails, TopicList};
use squorum_admin_api::{
    NodeChange, NodeChanged, PrepareStop, QueueLocation, StopPrepared, UpgradeStep, Upgraded,
};
use squorum_proto::queue::MessageAction;

use super::description::Parameter;
use super::description::ParameterKind::{Boolean, Family, Integer, List, Text};
use super::route::Rule::{
    Cluster, Messages, Metrics, Owner, Public, Queue, Queues, Schedule, Schedules, Session, Status,
    Topics,
};
use super::route::{CallHandler, Route};
use super::{
    access, backup, functions, health, history, keys, messages, metrics, nodes, permissions,
    policy, problems, queues, rebalance, recovery, restore, schedules, scrub, session, status,
    stop, topic_match, topics, upgrade,
};
use crate::hosts::Hosts;

pub(crate) const GET_STATUS: &str = "squorum:GetStatus";
pub(crate) const CHANGE_MEMBERS: &str = "squorum:ChangeMembers";
const PEEK_MESSAGES: &str = "squorum:PeekMessages";
pub(crate) const BACKUP: &str = "squorum:Backup";
pub(crate) const BACKUP_SECRETS: &str = "squorum:BackupSecrets";
const RESTORE: &str = "squorum:Restore";
const SCRUB: &str = "squorum:Scrub";

const ACCOUNT: Parameter = Text.named("{account}", "The 12-digit account ID.");
const REGION: Parameter = Text.named("region", "The region. Defaults to `us-east-1`.");
const QUEUE: &[Parameter] = &[
    ACCOUNT,
    Text.named("{name}", "The name of the queue."),
    REGION,
];
const TOPIC: &[Parameter] = &[
    ACCOUNT,
    Text.named("{name}", "The name of the topic."),
    REGION,
];
/// The parameters that identify a position in a backup's snapshot.
#[rustfmt::skip]
const PLACE: &[Parameter] = &[
    Text.named("snapshot", "The ID that `POST /backup` returned.").required(),
    Text.named("node", "The ID of the node that holds the group's rows.").required(),
    Integer.named("group", "0 for the metadata group, or the shard number plus 1.").required(),
    Text.named("start", "The key at which to start, in hexadecimal. Defaults to the group's first \
        row."),
];

/// Returns every route, under the title of its section in the reference.
pub(crate) fn sections() -> Vec<(&'static str, Vec<Route>)> {
    vec![
        ("Monitoring", monitoring()),
        ("Queues", queues()),
        ("Messages", peeking()),
        ("Causes and message groups", grouping()),
        ("Actions on messages", message_actions()),
        ("Topics and functions", topics()),
        ("Schedules", schedules()),
        ("Security", security()),
        ("Administration", administration()),
        ("Scrubbing", scrubbing()),
        ("Backups", backups()),
    ]
}

#[rustfmt::skip]
fn monitoring() -> Vec<Route> {
    vec![
        Route::get("/health/live", Public, health::live)
            .hosts(Hosts::Any)
            .summary("Checks that the process is running.")
            .details("The response always has status 200 and the body `live`, even while the node \
                is starting. The liveness and readiness checks accept plain HTTP even if the node \
                requires TLS for other requests. Once the node has started, the header \
                `x-squorum-node` identifies its cluster and its ports for the command line.")
            .response_types(&["text/plain"]),
        Route::get("/health/ready", Public, health::ready)
            .hosts(Hosts::Any)
            .summary("Checks that the node can serve requests.")
            .details("If the node can serve requests, the response has status 200 and the body \
                `ready`. Otherwise, the status is 503 and the body is `not ready:` followed by \
                the reason. A ready node has a working disk, the cluster's master key, and a \
                leader for the metadata group. If the members do not exceed the replication \
                factor, every shard must also have a leader. In a larger cluster, the node stays \
                ready while a shard is unavailable. See \
                [Health checks](../operate/monitoring.md#health-checks).")
            .response_types(&["text/plain"]),
        Route::get("/metrics", Metrics("squorum:GetMetrics"), metrics::metrics)
            .hosts(Hosts::Any)
            .summary("Returns metrics for Prometheus.")
            .details("The response uses the OpenMetrics format by default. If the `Accept` header \
                lists `text/plain` but not OpenMetrics, the Prometheus text format is used \
                instead. See [Metrics](metrics.md). This route also accepts HTTP Basic \
                authentication. Use an access key ID as the user name and the secret access key \
                as the password.")
            .parameters(&[
                Text.named("names", "Set to `cloudwatch` to return queue metrics with CloudWatch \
                    names instead of the standard metrics."),
            ])
            .response_types(&["application/openmetrics-text", "text/plain"]),
        Route::get("/status", Status(GET_STATUS), status::status)
            .hosts(Hosts::Any)
            .summary("Returns the health of the cluster, as seen by this node.")
            .details("The HTTP status is 200 even if the cluster is unhealthy. `squorum status` \
                uses this route.")
            .response::<StatusReport>(),
        Route::get("/status/queue", Cluster(GET_STATUS), status::queue)
            .hosts(Hosts::Any)
            .summary("Lists a queue's partitions, along with each partition's shard and leader.")
            .parameters(&[
                Text.named("name", "The name of the queue.").required(),
                Text.named("account", "The account ID. Defaults to `000000000000`."),
                REGION,
            ])
            .response::<QueueLocation>(),
        Route::get("/problems", Cluster(GET_STATUS), problems::list)
            .without_quorum()
            .filters_queues()
            .summary("Lists the problems of all queues, subscriptions and schedule groups.")
            .details("See [Problems](../operate/inspecting-queues.md#problems). The response can \
                be up to eight seconds old.")
            .parameters(&[
                Integer.named("limit", "The maximum number of problems to return, from 1 to \
                    10,000. Defaults to 100."),
            ])
            .response::<ProblemList>(),
        Route::get("/history", Cluster(GET_STATUS), history::of_cluster)
            .without_quorum()
            .summary("Returns the last hour of all queues together.")
            .details("The voters of the metadata group keep the history of the whole cluster in \
                memory, and other nodes ask one of them. A node that restarts copies the \
                history from another member.")
            .response::<History>(),
    ]
}

#[rustfmt::skip]
fn queues() -> Vec<Route> {
    vec![
        Route::get("/queues", Queues(GET_STATUS), queues::list)
            .hosts(Hosts::Any)
            .summary("Lists queues with their message counts, activity and problems.")
            .details("The response covers the whole cluster. Each node tracks activity for the \
                16,384 queues that it has served most recently. These counts are kept in memory, \
                so they are reset when the node restarts. If there are more than 250 queues, or \
                if `trends` is set, the counts can be up to eight seconds old.\n\n\
                A caller who does not have the permission on the cluster sees only the queues on \
                which it has the permission. This route and `/problems` omit the queues for which \
                the caller's own policies deny the permission.")
            .parameters(&[
                Text.named("search", "Lists only the queues whose name contains this text, \
                    ignoring case."),
                Text.named("tag", "Lists only the queues that have this tag, which is given as \
                    `KEY` or as `KEY=VALUE`."),
                Boolean.named("problems", "Set to `true` to list only the queues that have a \
                    problem."),
                Boolean.named("trends", "Set to `true` to include `trend`. In this case, `limit` \
                    must not exceed 1,000."),
                Boolean.named("reverse", "Set to `true` to reverse the sort order."),
                Integer.named("offset", "The number of queues to skip. Defaults to 0."),
                Text.named("order", "The sort order: `problem` (the default), `age`, `size`, \
                    `traffic` or `name`."),
                Integer.named("limit", "The maximum number of queues to return, from 1 to 10,000. \
                    Defaults to 20."),
                Text.named("account", "Lists only the queues of this account."),
                Text.named("region", "Lists only the queues in this region."),
            ])
            .response::<QueueList>(),
        Route::get("/queues/{account}/{name}", Queue(GET_STATUS), queues::show)
            .hosts(Hosts::Any)
            .summary("Returns a queue's message counts and recent activity, and reports whether \
                it has a problem.")
            .parameters(QUEUE)
            .response::<QueueSummary>(),
        Route::get("/queues/{account}/{name}/history", Queue(GET_STATUS), history::of_queue)
            .summary("Returns the last hour of a queue.")
            .details("The 256 queues that are busiest or have problems have a sample every ten \
                seconds. Other queues have one every minute, up to a limit of 12,000 queues that \
                have had messages in the last hour.")
            .parameters(QUEUE)
            .response::<History>(),
        Route::get("/queues/{account}/{name}/clients", Queue(GET_STATUS), queues::clients)
            .summary("Lists a queue's ten busiest senders and receivers.")
            .parameters(QUEUE)
            .response::<QueueClients>(),
        Route::get("/queues/{account}/{name}/links", Queue(GET_STATUS), queues::links)
            .summary("Lists the queues, topics and functions that are connected to a queue.")
            .parameters(QUEUE)
            .response::<QueueLinks>(),
    ]
}

#[rustfmt::skip]
fn peeking() -> Vec<Route> {
    vec![
        Route::get("/queues/{account}/{name}/messages", Messages(PEEK_MESSAGES), messages::messages)
            .audited_as(messages::search)
            .hosts(Hosts::Any)
            .summary("Reads messages without receiving them.")
            .details("Peeking does not change receive counts, visibility timeouts or message \
                order. Each request is recorded in the audit log. The request is denied if an \
                identity policy or the queue's policy denies `sqs:ReceiveMessage` to the \
                caller.\n\n\
                Messages are returned one partition at a time. Within a partition, messages that \
                have neither a delay nor a tenant are returned first, in the order in which they \
                were sent. The remaining messages follow, also in the order in which they were \
                sent. If a message stays in the queue while you page through the results, it \
                appears exactly once.\n\n\
                The node ends a page after it has reached the time limit, scanned 50,000 messages \
                or collected 2 MiB of content. This means that a page can be empty even though \
                there are more matching messages. Keep requesting pages until `next_token` is \
                null. If you specify several filters, a message must match all of them.")
            .parameters(QUEUE)
            .parameters(&[
                Text.named("state", "The state of the messages to return: `visible`, `in-flight`, \
                    `delayed` or `all`. Defaults to `all` if `id` is set, and to `visible` \
                    otherwise."),
                Text.named("id", "Returns only the messages whose ID is this text, or starts with \
                    these eight or more characters. The search needs no decryption."),
                Integer.named("limit", "The maximum number of messages to return, from 1 to \
                    1,000. Defaults to 10."),
                Integer.named("time_limit_ms", "The time after which the page ends, from 50 to \
                    2,000. Defaults to 2,000. Use a low value to show the progress of a search."),
                Text.named("token", "To fetch the next page, set this to the `next_token` value \
                    from the previous response."),
                Text.named("body", "Returns only messages whose body contains exactly this text."),
                Text.named("search", "Returns only messages whose ID starts with this text, or \
                    whose body contains it, ignoring case, JSON escapes and the amount of white \
                    space. Of an SNS notification, only the message, the subject and the attribute \
                    values are searched."),
                Text.named("cause", "Returns only the dead letters in the group with this `id`, as \
                    listed by the `causes` route."),
                Family.named("attribute.NAME", "Returns only messages in which the attribute \
                    `NAME` has exactly this value. Both message attributes and system attributes \
                    can be matched. Specify binary values in base64. Can be repeated."),
            ])
            .response::<MessagesPage>(),
    ]
}

#[rustfmt::skip]
fn grouping() -> Vec<Route> {
    vec![
        Route::get("/queues/{account}/{name}/causes", Messages(PEEK_MESSAGES), messages::causes)
            .hosts(Hosts::Any)
            .summary("Groups the visible messages of a dead-letter queue by cause.")
            .details("Messages form a group if they have the same source, the same kind of cause and \
                the same pattern, which is the error without its stack frames and data. A page \
                ends at the time limit or after 200 groups, so keep requesting pages until \
                `next_token` is null. The request is authorized and audited like a peek.")
            .parameters(QUEUE)
            .parameters(&[
                Integer.named("time_limit_ms", "The time after which the page ends, from 50 to \
                    2,000. Defaults to 2,000."),
                Text.named("token", "To fetch the next page, set this to the `next_token` value \
                    from the previous response."),
            ])
            .response::<CausesPage>(),
        Route::get("/queues/{account}/{name}/groups", Messages(PEEK_MESSAGES), messages::groups)
            .summary("Lists the message groups of a FIFO queue.")
            .details("Groups are returned one partition at a time, and are sorted by ID within a \
                partition. A page ends after about 2 seconds, so keep requesting pages until \
                `next_token` is null. The request is authorized and audited like a peek.")
            .parameters(QUEUE)
            .parameters(&[
                Boolean.named("locked", "If `true`, returns only the groups whose first message \
                    is in flight."),
                Integer.named("limit", "The maximum number of groups to return, from 1 to 1,000. \
                    Defaults to 100."),
                Text.named("token", "To fetch the next page, set this to the `next_token` value \
                    from the previous response."),
            ])
            .response::<GroupsPage>(),
    ]
}

/// Declares a route that acts on the messages that the caller selected from a peek.
///
/// The caller must be allowed to peek, because positions can be guessed. Otherwise, a consumer with
/// `sqs:DeleteMessage` could delete messages that it never received.
fn on_messages(
    path: &'static str,
    sqs_permissions: &'static [&'static str],
    handler: CallHandler,
) -> Route {
    Route::post_with_call(path, Messages(PEEK_MESSAGES), sqs_permissions, handler)
        .parameters(QUEUE)
        .request::<MessageSelection>()
        .response::<MessageResults>()
}

#[rustfmt::skip]
fn message_actions() -> Vec<Route> {
    vec![
        on_messages("/queues/{account}/{name}/messages/delete", &["sqs:DeleteMessage"],
            |call, request| Box::pin(messages::act(call, request, MessageAction::Delete)))
            .summary("Deletes selected messages.")
            .details("A message can be deleted in any state, and from any place in its FIFO \
                group. Messages that are in flight are skipped unless `include_in_flight` is \
                set.\n\n\
                The following also applies to releases and redrives. The response has status 200 \
                even if the action was not possible for some of the messages, so check each \
                outcome. Repeating a request never deletes or moves a message twice. If the first \
                attempt succeeded, the repeated one reports `not-found`. Each request is recorded \
                in the audit log with its message IDs and outcomes."),
        on_messages("/queues/{account}/{name}/messages/release", &["sqs:ChangeMessageVisibility"],
            |call, request| Box::pin(messages::act(call, request, MessageAction::Release)))
            .summary("Makes selected in-flight messages visible.")
            .details("The effect is the same as if the visibility timeout had expired. The \
                receive count does not change. A message that is waiting for the queue's retry \
                delay is released as well."),
        on_messages("/queues/{account}/{name}/messages/redrive", messages::REDRIVE_PERMISSIONS,
            |call, request| Box::pin(messages::act(call, request, MessageAction::Redrive)))
            .summary("Moves selected messages to another queue.")
            .details("Each message moves exactly once, even if nodes fail. As in a message move \
                task, it arrives as a new message with a new ID and a receive count of 0. It \
                loses any remaining delay, and stays encrypted with the same key. The queue does \
                not have to be a dead-letter queue, but the destination must be of the same type \
                and in the same region. If the destination is deleted while a message is on its \
                way, the message returns to the end of the queue that it left.\n\n\
                In a FIFO queue, a message can only be redriven after all earlier messages of its \
                group. The messages of a request are processed in sequence order, so you can \
                select the first few messages of a group together.\n\n\
                The caller also needs `sqs:SendMessage` on each destination. Without it, a \
                request that names a `destination` fails with status 403. If the request names \
                none, the affected messages have the outcome `denied`."),
    ]
}

#[rustfmt::skip]
fn topics() -> Vec<Route> {
    vec![
        Route::get("/topics", Topics(GET_STATUS), topics::list)
            .hosts(Hosts::Any)
            .summary("Lists topics with their subscription counts.")
            .parameters(&[
                Text.named("after", "To fetch the next page, set this to the `next` value from \
                    the previous response."),
            ])
            .response::<TopicList>(),
        Route::get("/topics/{account}/{name}", Topics(GET_STATUS), topics::show)
            .hosts(Hosts::Any)
            .summary("Returns a topic's subscriptions and their delivery problems.")
            .parameters(TOPIC)
            .response::<TopicDetails>(),
        Route::get("/topics/{account}/{name}/history", Topics(GET_STATUS), history::of_topic)
            .summary("Returns the last hour of a topic.")
            .details("Each node keeps the counts of its own work in memory, for up to 500 topics. \
                The counts of a node are missing while it does not respond, and after it restarts.")
            .parameters(TOPIC)
            .response::<OutcomeHistory>(),
        Route::get("/functions/{name}/history", Cluster(GET_STATUS), history::of_function)
            .summary("Returns the last hour of a function.")
            .details("The counts are kept like those of a topic.")
            .response::<OutcomeHistory>(),
        Route::get("/functions", Cluster(GET_STATUS), functions::list)
            .hosts(Hosts::Any)
            .summary("Lists functions with the mappings and subscriptions that invoke them.")
            .details("The response covers the whole cluster, but the settings are those of the \
                responding node. The counts of a trigger start at zero when its runner \
                fails, but a series of failures continues. `squorum function list` uses this route.")
            .response::<FunctionList>(),
        Route::post("/topics/{account}/{name}/match", Topics(GET_STATUS), topic_match::test)
            .read_only()
            .summary("Lists the subscriptions that a message matches, and their delivery problems.")
            .details("The message is tested against each subscription's filter policy, and is not \
                published. The request body may have up to 2 MiB. Because the route changes \
                nothing, it needs credentials only when a GET route does.")
            .parameters(TOPIC)
            .request::<MatchRequest>()
            // The request contains a message, which must stay out of the audit log.
            .audited_as(|_, _| None)
            .response::<TopicMatches>(),
    ]
}

#[rustfmt::skip]
fn schedules() -> Vec<Route> {
    const OWNER: Parameter = Text.named("account", "The 12-digit account ID. Defaults to the \
        caller's account.");
    const SCHEDULE: &[Parameter] = &[
        Text.named("{group}", "The name of the schedule's group."),
        Text.named("{name}", "The name of the schedule."),
        OWNER,
        REGION,
    ];
    vec![
        Route::get("/schedules", Schedules("scheduler:ListSchedules"), schedules::list)
            .summary("Lists schedules with their next run and their last outcome.")
            .parameters(&[
                OWNER,
                REGION,
                Text.named("group", "Returns only the schedules of this group."),
                Text.named("prefix", "Returns only the schedules whose names start with this text."),
                Text.named("search", "Returns only the schedules whose names contain this text, \
                    in upper or lower case."),
                Text.named("state", "Returns only the schedules in this state: `enabled`, \
                    `disabled` or `completed`."),
                Text.named("outcome", "Returns only the schedules whose last run was `enqueued`, \
                    `dead_lettered` or `dropped`. `failing` selects the last two, and the \
                    schedules whose pending run is being retried."),
                Integer.named("limit", "The maximum number of schedules to return, from 1 to \
                    1,000. Defaults to 100."),
                Text.named("after", "To fetch the next page, set this to the `next` value from \
                    the previous response."),
            ])
            .response::<ScheduleList>(),
        Route::get("/schedules/{group}/{name}", Schedule("scheduler:GetSchedule"), schedules::show)
            .summary("Returns a schedule's definition, its next runs and its last failure.")
            .details("The response contains the schedule's input, so the audit log records every \
                request. Conditions on resource tags refer to the tags of the group.")
            .parameters(SCHEDULE)
            .response::<ScheduleDetails>(),
        Route::get("/schedules/{group}/{name}/check", Schedule("scheduler:CreateSchedule"), schedules::check)
            .summary("Checks that a role would let a schedule, which need not exist, send to a target.")
            .parameters(SCHEDULE)
            .parameters(&[
                Text.named("role", "The ARN of the role.").required(),
                Text.named("target", "The ARN of the queue or topic.").required(),
            ])
            .response::<RoleCheck>(),
        Route::post("/schedules/{group}/{name}/run", Schedule("squorum:RunSchedule"), schedules::run)
            .summary("Runs a schedule now, in addition to its scheduled runs.")
            .details("The body is `{}`. Status 200 means that the message has been enqueued, and 409 \
                that the run failed and nothing was sent. After status 503, the outcome is unknown.")
            .parameters(SCHEDULE)
            .request_type("application/json")
            .response::<ScheduleSummary>(),
    ]
}

#[rustfmt::skip]
fn security() -> Vec<Route> {
    vec![
        Route::get("/policy/explain", Cluster("squorum:ExplainPolicy"), policy::explain)
            .hosts(Hosts::Any)
            .summary("Evaluates policies for a simulated request.")
            .details("To identify the caller, set exactly one of `user`, `role`, `access-key` or \
                `anonymous`. You must also set `queue` or `topic`, unless the action applies to a \
                whole account.")
            .parameters(&[
                Text.named("user", "The name of the calling user."),
                Text.named("role", "The name of the role that the caller has assumed."),
                Text.named("access-key", "The ID of the caller's long-term access key."),
                Text.named("anonymous", "Simulates an unsigned request. Takes no value."),
                Text.named("action", "The action, such as `sqs:SendMessage`, `SendMessage` or \
                    `sns:Publish`.").required(),
                Text.named("queue", "The name of the queue."),
                Text.named("topic", "The name of the topic."),
                Text.named("account", "The account that contains both the resource (the queue or \
                    topic) and the caller (the user or role). Defaults to `000000000000`."),
                REGION,
                Family.named("set.KEY", "The value of a condition key, as in \
                    `set.aws:SourceIp=192.0.2.7`. Can be repeated."),
            ])
            .response::<Explanation>(),
        Route::get("/keys", Cluster(GET_STATUS), keys::show)
            .hosts(Hosts::Any)
            .summary("Lists the encryption keys in use and the nodes that have them.")
            .details("The response never contains key material.")
            .parameters(&[
                Boolean.named("messages", "Set to `true` to scan the stored messages and report \
                    which KMS keys are needed to decrypt them."),
            ])
            .response::<KeyReport>(),
        Route::post("/keys", Cluster("squorum:RotateKeys"), keys::rotate)
            .hosts(Hosts::Any)
            .summary("Rotates either an account's key or the specified cluster keys.")
            .details("The request must set either `account` or `keys`, but not both. Existing \
                messages remain readable after an account key is rotated.")
            .request::<KeyRotation>()
            .response::<KeyRotated>()
            .response::<ClusterKeysRotated>(),
        Route::get("/access", Owner, access::report)
            .summary("Reports the clients, policies and subscriptions that authentication would \
                affect.")
            .response::<AccessReport>(),
        Route::post("/access", Owner, access::change)
            .summary("Creates root access keys, grants deliveries or enables authentication.")
            .request::<AccessStep>()
            .response::<RootKeys>(),
        Route::get("/session", Session, session::show)
            .hosts(Hosts::AnyOnceAuthenticated)
            .summary("Returns the authentication mode and the caller's identity.")
            .details("An unsigned request needs no quorum. If the request is signed, the \
                signature is verified, but the caller needs no permission.")
            .response::<SessionReport>(),
        Route::post_with_call("/session/permissions", Session, &[],
            |call, request| Box::pin(permissions::check(call, request)))
            .read_only()
            .summary("Tells the caller which actions its policies allow.")
            .details("The console uses this route to decide which actions to offer. The caller \
                needs no permission, but must sign the request if authentication is enabled.")
            .request::<PermissionChecks>()
            .response::<Permissions>(),
    ]
}

#[rustfmt::skip]
fn administration() -> Vec<Route> {
    vec![
        Route::post("/nodes", Cluster(CHANGE_MEMBERS), nodes::change)
            .hosts(Hosts::Any)
            .summary("Adds, replaces, decommissions or removes a member, or cancels a drain.")
            .details("The response is sent as soon as the membership change has been committed. \
                Replicas are then added or removed in the background. Use `GET /status` to follow \
                the progress.")
            .request::<NodeChange>()
            .response::<NodeChanged>(),
        Route::post("/nodes/prepare-stop", Cluster(CHANGE_MEMBERS), stop::prepare)
            .hosts(Hosts::Any)
            .summary("Answers whether a member may stop now, and grants it a stop permit.")
            .details("The HTTP status is 200 even if the member must wait. A permit ends when its \
                holder starts again, when it is canceled, or after five minutes.")
            .request::<PrepareStop>()
            .response::<StopPrepared>(),
        Route::post("/upgrade", Cluster(CHANGE_MEMBERS), upgrade::upgrade)
            .hosts(Hosts::Any)
            .summary("Finishes a rolling upgrade.")
            .details("After this request succeeds, you can no longer roll back to the previous \
                version. The request fails with status 409 if any member is not ready for the new \
                feature level.")
            .request::<UpgradeStep>()
            .response::<Upgraded>(),
        Route::post("/cluster", Cluster(CHANGE_MEMBERS), rebalance::change_cluster)
            .summary("Sets the replication factor.")
            .details("Replicas are then added or removed in the background.")
            .request::<ClusterChange>()
            .response::<RebalanceStatus>(),
        Route::get("/rebalance", Cluster(GET_STATUS), rebalance::show)
            .without_quorum()
            .summary("Returns the moves of replicas that are in progress or planned.")
            .details("The parameters change only the prediction, not the cluster. See \
                [Rebalancing](../deploy/scaling.md#rebalancing).")
            .parameters(&[
                Integer.named("replication-factor", "Assumes that the replication factor is set \
                    to this value."),
                List.named("without", "Assumes that the member with this name or ID is drained or \
                    removed. Can be repeated."),
            ])
            .response::<RebalanceStatus>(),
        Route::post("/rebalance", Cluster(CHANGE_MEMBERS), rebalance::step)
            .summary("Pauses or resumes rebalancing, or moves one replica.")
            .details("The request fails with status 409 if the move is unsafe or would be \
                reversed.")
            .request::<RebalanceStep>()
            .response::<RebalanceStatus>(),
        Route::get("/recovery", Cluster(GET_STATUS), recovery::plan)
            .summary("Returns the plan for recovering the shards that have lost their majority.")
            .details("The node polls every member first, which takes a few seconds if one is \
                down. See [Disaster recovery](../operate/disaster-recovery.md#recover-a-shard).")
            .response::<ShardRecoveryPlan>(),
        Route::post("/recovery", Cluster(CHANGE_MEMBERS), recovery::recover)
            .summary("Removes the lost members and restarts the shards that have lost their \
                majority.")
            .details("The writes that only the lost members had are gone. The request fails with \
                status 409 if a listed member responds, or if the list differs from the current \
                plan.")
            .request::<RecoveryRequest>()
            .response::<ShardRecoveryPlan>(),
    ]
}

#[rustfmt::skip]
fn scrubbing() -> Vec<Route> {
    vec![
        Route::get("/scrub", Cluster(GET_STATUS), scrub::overview)
            .without_quorum()
            .summary("Returns the progress of each member's scrubber, and lists the damaged messages.")
            .details("See [Damaged data](../operate/damaged-data.md).")
            .response::<ScrubOverview>(),
        Route::post("/scrub", Cluster(SCRUB), scrub::step)
            .summary("Starts a scrub on every member.")
            .details("A member that is in the middle of a pass finishes that pass first.")
            .request::<ScrubStep>()
            .response::<ScrubStarted>(),
    ]
}

#[rustfmt::skip]
fn backups() -> Vec<Route> {
    vec![
        Route::post("/backup", Cluster(BACKUP), backup::step)
            .hosts(Hosts::Any)
            .summary("Begins or ends a backup.")
            .details("`squorum backup create` uses this route and the next two. A node \
                releases its snapshot if it is not read for two minutes, so the command regularly \
                reads the empty chunk at `start=ff` from each node. Status 503 means that the \
                request can be repeated. Unless a master key encrypts every secret, all three routes \
                also require `squorum:BackupSecrets`.")
            .request::<BackupStep>()
            .response::<BackupBegun>()
            .response::<BackupEnded>(),
        Route::get("/backup/chunks", Cluster(BACKUP), backup::list_chunks)
            .hosts(Hosts::Any)
            .summary("Lists the chunks of one Raft group in a snapshot.")
            .parameters(PLACE)
            .response::<ChunkList>(),
        Route::get("/backup/chunk", Cluster(BACKUP), backup::read_chunk)
            .hosts(Hosts::Any)
            .summary("Returns one chunk of a snapshot.")
            .details("The response has the content type `application/octet-stream`.")
            .parameters(PLACE)
            .response_types(&[CHUNK_CONTENT_TYPE]),
        Route::get("/restore", Cluster(RESTORE), restore::status)
            .hosts(Hosts::Any)
            .summary("Reports whether a restore is in progress.")
            .details("`squorum backup restore` uses this route and the next two.")
            .response::<RestoreStatus>(),
        Route::post("/restore", Cluster(RESTORE), restore::step)
            .hosts(Hosts::Any)
            .summary("Performs one step of a restore.")
            .details("Every step can be repeated. Status 409 means that the cluster cannot accept \
                the backup, and status 503 that the request may succeed later.")
            .request::<RestoreStep>()
            .response::<RestoreNumber>()
            .response::<GroupProgress>()
            .response::<RestoreFinished>(),
        Route::post("/restore/chunk", Cluster(RESTORE), restore::load_chunk)
            .hosts(Hosts::Any)
            .summary("Loads one chunk of a backup.")
            .details("The body is the chunk, with the content type `application/octet-stream`. A \
                chunk is ignored unless it is the group's next one.")
            .parameters(&[
                Integer.named("restore", "The number that the `begin` step returned.")
                    .required(),
                Integer.named("group", "0 for the metadata group, or the shard number plus 1.")
                    .required(),
                Integer.named("index", "The position of the chunk in its group, starting at 0.")
                    .required(),
            ])
            .request_type(CHUNK_CONTENT_TYPE)
            .response::<GroupProgress>(),
    ]
}
