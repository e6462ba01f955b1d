//! The admin port: health for load balancers, status for people, metrics for Prometheus.
//!
//! | path | answer |
//! |---|---|
//! | `/health/live` | 200 while the process runs |
//! | `/health/ready` | 200 if the node can serve reads and writes, else 503 and why not |
//! | `/status` | JSON: nodes, groups, findings, verdict |
//! | `/status/queue?name=…` | JSON: where the queue's partitions are; `account`, `region` if need be |
//! | `/queues`, `/queues/{account}/{name}` | JSON: what queues hold and who uses them; see [`queues`] |
//! | `/queues/{account}/{name}/messages` | JSON: messages, without receiving them; see [`messages`] |
//! | `/topics`, `/topics/{account}/{name}` | JSON: topics, and whether their queues get messages; see [`topics`] |
//! | `POST /nodes` | a change of members: JSON in, JSON out once it is decided; 409 if it cannot be |
//! | `POST /upgrade` | the end of an update: JSON in, JSON out once it is decided; 409 if it cannot be |
//! | `/access` | JSON: who would be refused if the cluster were closed; `POST` prepares and closes it |
//! | `/keys` | JSON: which keys seal what is stored, and who has them; `POST` makes a new one for an account |
//! | `/policy/explain?…` | JSON: whether somebody may do something, and why; see [`policy`] |
//! | `/metrics` | text for Prometheus; see [`metrics`] |
//!
//! The port is served from before the node starts: a node that waits for its seeds is live, says what
//! it waits for, and shows what there is to see.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::{get, post};
use squorum_http::{BindError, Ingress, Limits, Server};
use squorum_store::Store;

use crate::handler::RouterHandler;
use crate::routes::{
    access, keys, messages, metrics, nodes, policy, queues, status, topics, upgrade,
};
use crate::state::AdminState;

/// The port's clients are few and ask seldom. A client that hangs makes room for others, and does not
/// keep the process from ending.
const LIMITS: Limits = Limits {
    connections_max: 64,
    body_bytes_max: 1 << 20,
    discarded_bytes_max: 1 << 20,
    request_bytes_max: 16 << 20,
    response_bytes_max: 256 << 20,
    // Between the usual polling intervals, so that a connection does not end just when its client asks
    // again.
    idle_timeout: Duration::from_secs(20),
    head_timeout: Duration::from_secs(20),
    body_timeout: Duration::from_secs(20),
    body_bytes_per_second_min: 64 << 10,
    write_timeout: Duration::from_secs(20),
    connection_time_max: Some(Duration::from_secs(70)),
    shutdown_grace: Duration::from_secs(5),
};

/// The port, taken and not served yet.
#[derive(Debug)]
pub struct AdminPort(Server);

impl AdminPort {
    /// Maximum number of connections, unless the open-file limit requires a lower one.
    pub const CONNECTIONS_MAX: usize = LIMITS.connections_max;

    pub async fn bind(ingress: Ingress, connections_max: usize) -> Result<AdminPort, BindError> {
        let limits = Limits {
            connections_max,
            ..LIMITS
        };
        Server::bind(ingress, limits).await.map(AdminPort)
    }

    pub fn local_address(&self) -> SocketAddr {
        self.0.handle().local_address()
    }

    /// Serves until `end` is ready.
    pub async fn serve<S: Store>(self, state: AdminState<S>, end: impl Future<Output = ()>) {
        let router = Router::new()
            .route("/health/live", get(|| async { "live\n" }))
            .route("/health/ready", get(ready))
            .route("/status", get(status::status))
            .route("/status/queue", get(status::queue))
            .route("/queues", get(queues::list))
            .route("/queues/{account}/{name}", get(queues::show))
            .route("/queues/{account}/{name}/messages", get(messages::messages))
            .route("/topics", get(topics::list))
            .route("/topics/{account}/{name}", get(topics::show))
            .route("/nodes", post(nodes::change))
            .route("/upgrade", post(upgrade::upgrade))
            .route("/access", get(access::report).post(access::change))
            .route("/keys", get(keys::show).post(keys::rotate))
            .route("/policy/explain", get(policy::explain))
            .route("/metrics", get(metrics::metrics))
            .with_state(state.clone());
        self.0
            .run(Arc::new(RouterHandler { router, state }), end)
            .await;
    }
}

async fn ready<S: Store>(State(state): State<AdminState<S>>) -> (StatusCode, String) {
    let health = state.health();
    if health.ready {
        return (StatusCode::OK, "ready\n".to_owned());
    }
    let reason = health.reason.unwrap_or_default();
    let text = format!("not ready: {reason}\n");
    (StatusCode::SERVICE_UNAVAILABLE, text)
}
