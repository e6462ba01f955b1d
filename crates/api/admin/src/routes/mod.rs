//! The route table. Each submodule implements a group of related handlers.

mod access;
mod backup;
mod cluster_keys;
mod deliveries;
mod functions;
mod health;
mod history;
mod keys;
mod messages;
mod metrics;
mod nodes;
mod policy;
mod problems;
mod queues;
mod rebalance;
mod recovery;
mod request;
mod response;
mod restore;
mod route;
mod session;
mod status;
mod topic_access;
mod topic_match;
mod topics;
mod upgrade;

use squorum_proto::queue::MessageAction;

pub(crate) use self::route::{AuditedResponse, Route, RouteHandler, Rule, Target};
pub(crate) use self::topic_access::all_topics;
use squorum_admin_api::access::AccessStep;
use squorum_admin_api::backup::BackupStep;
use squorum_admin_api::keys::KeyRotation;
use squorum_admin_api::rebalance::{ClusterChange, RebalanceStep};
use squorum_admin_api::recovery::RecoveryRequest;
use squorum_admin_api::restore::RestoreStep;
use squorum_admin_api::{NodeChange, UpgradeStep};

pub(crate) const GET_STATUS: &str = "squorum:GetStatus";
pub(crate) const CHANGE_MEMBERS: &str = "squorum:ChangeMembers";
const PEEK_MESSAGES: &str = "squorum:PeekMessages";
const BACKUP: &str = "squorum:Backup";
const RESTORE: &str = "squorum:Restore";

/// Returns every route. Each route must have an access rule, so that none is left unprotected by
/// accident.
#[rustfmt::skip]
pub(crate) fn all() -> Vec<Route> {
    use Rule::{Cluster, Messages, Metrics, Owner, Public, Queue, Status};
    vec![
        Route::get("/health/live", Public, health::live),
        Route::get("/health/ready", Public, health::ready),
        Route::get("/metrics", Metrics("squorum:GetMetrics"), metrics::metrics),
        Route::get("/status", Status(GET_STATUS), status::status),
        Route::get("/status/queue", Cluster(GET_STATUS), status::queue),
        Route::get("/problems", Cluster(GET_STATUS), problems::list),
        Route::get("/history", Cluster(GET_STATUS), history::of_cluster),
        Route::get("/queues", Rule::Queues(GET_STATUS), queues::list),
        Route::get("/queues/{account}/{name}", Queue(GET_STATUS), queues::show),
        Route::get("/queues/{account}/{name}/history", Queue(GET_STATUS), history::of_queue),
        Route::get("/queues/{account}/{name}/clients", Queue(GET_STATUS), queues::clients),
        Route::get("/queues/{account}/{name}/links", Queue(GET_STATUS), queues::links),
        Route::get("/queues/{account}/{name}/messages", Messages(PEEK_MESSAGES), messages::messages).audited_as(messages::search),
        Route::on_messages("/queues/{account}/{name}/messages/delete", &["sqs:DeleteMessage"], |call, request| Box::pin(messages::act(call, request, MessageAction::Delete))),
        Route::on_messages("/queues/{account}/{name}/messages/release", &["sqs:ChangeMessageVisibility"], |call, request| Box::pin(messages::act(call, request, MessageAction::Release))),
        Route::on_messages("/queues/{account}/{name}/messages/redrive", messages::REDRIVE_PERMISSIONS, |call, request| Box::pin(messages::act(call, request, MessageAction::Redrive))),
        Route::get("/queues/{account}/{name}/groups", Messages(PEEK_MESSAGES), messages::groups),
        Route::get("/topics", Cluster(GET_STATUS), topics::list),
        Route::get("/topics/{account}/{name}", Cluster(GET_STATUS), topics::show),
        Route::get("/functions", Cluster(GET_STATUS), functions::list),
        Route::get("/policy/explain", Cluster("squorum:ExplainPolicy"), policy::explain),
        Route::get("/keys", Cluster(GET_STATUS), keys::show),
        Route::post::<KeyRotation, _>("/keys", Cluster("squorum:RotateKeys"), keys::rotate),
        Route::post::<NodeChange, _>("/nodes", Cluster(CHANGE_MEMBERS), nodes::change),
        Route::post::<UpgradeStep, _>("/upgrade", Cluster(CHANGE_MEMBERS), upgrade::upgrade),
        Route::post::<ClusterChange, _>("/cluster", Cluster(CHANGE_MEMBERS), rebalance::change_cluster),
        Route::get("/rebalance", Cluster(GET_STATUS), rebalance::show),
        Route::post::<RebalanceStep, _>("/rebalance", Cluster(CHANGE_MEMBERS), rebalance::step),
        Route::get("/recovery", Cluster(GET_STATUS), recovery::plan),
        Route::post::<RecoveryRequest, _>("/recovery", Cluster(CHANGE_MEMBERS), recovery::recover),
        Route::post::<BackupStep, _>("/backup", Cluster(BACKUP), backup::step),
        Route::get("/backup/chunks", Cluster(BACKUP), backup::list_chunks),
        Route::get("/backup/chunk", Cluster(BACKUP), backup::read_chunk),
        Route::get("/restore", Cluster(RESTORE), restore::status),
        Route::post::<RestoreStep, _>("/restore", Cluster(RESTORE), restore::step),
        Route::post::<(), _>("/restore/chunk", Cluster(RESTORE), restore::load_chunk),
        Route::get("/access", Owner, access::report),
        Route::post::<AccessStep, _>("/access", Owner, access::change),
        Route::get("/session", Rule::Session, session::show),
        Route::post::<(), _>("/topics/{account}/{name}/match", Cluster(GET_STATUS), topic_match::test).read_only(),
    ]
}
