//! Fetches the data of one frame.

use std::time::Duration;

use serde::Serialize;
use squorum_admin_api::queues::{Order, QueueList, QueueSummary};
use squorum_admin_api::status::ClusterStatus;
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;

use crate::status;

const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Serialize)]
pub(super) struct Snapshot {
    /// `None` if the user may see queues but not the cluster.
    pub(super) status: Option<ClusterStatus>,
    /// `None` if the node reports its status but cannot list queues.
    pub(super) queues: Option<QueueList>,
    /// The reason that one of the two parts is missing.
    pub(super) error: Option<String>,
    #[serde(skip)]
    pub(super) order: Order,
}

impl Snapshot {
    /// Fails only if neither the status nor the queues are available.
    pub(super) fn fetch(
        admin: &AdminClient,
        order: Order,
        limit: u16,
    ) -> Result<Snapshot, RequestError> {
        let status = match status::fetch(admin) {
            Err(error) if !error.is_denied() => return Err(error),
            status => status,
        };
        let (status, queues) = match (status, worst_and_busiest(admin, order, limit)) {
            (Err(error), Err(_)) => return Err(error),
            parts => parts,
        };
        let error = status.as_ref().err().or(queues.as_ref().err());
        Ok(Snapshot {
            error: error.map(ToString::to_string),
            status: status.ok(),
            queues: queues.ok(),
            order,
        })
    }
}

/// Lists the queues. In the order by problem, the healthy queues follow by traffic.
fn worst_and_busiest(
    admin: &AdminClient,
    order: Order,
    limit: u16,
) -> Result<QueueList, RequestError> {
    let mut all = list(admin, order, limit)?;
    let is_healthy = |queue: &QueueSummary| queue.problem.is_none();
    if order == Order::Problem && all.queues.iter().any(is_healthy) {
        all.queues.retain(|queue| !is_healthy(queue));
        let mut busiest = list(admin, Order::Traffic, limit)?;
        let key = |it: &QueueSummary| (it.account.clone(), it.region.clone(), it.name.clone());
        let listed = Vec::from_iter(all.queues.iter().map(key));
        busiest.queues.retain(|it| !listed.contains(&key(it)));
        all.queues.extend(busiest.queues);
        all.queues.truncate(limit.into());
    }
    Ok(all)
}

fn list(admin: &AdminClient, order: Order, limit: u16) -> Result<QueueList, RequestError> {
    let path = format!("/queues?order={}&limit={limit}", order.parameter());
    admin.get(&path, TIMEOUT)
}
