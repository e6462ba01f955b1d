//! Follows the cluster's health and the FIFO queue's leader through the admin ports.

use std::cell::RefCell;
use std::time::Duration;

use futures::future::join_all;
use serde::de::DeserializeOwned;
use squorum_admin_api::QueueLocation;
use squorum_admin_api::SERVICE;
use squorum_admin_api::status::{ClusterStatus, NodeState, NodeStatus, Severity};
use squorum_load::{CallError, Connection};
use tokio::time::sleep;

use crate::error::Error;
use crate::history::{Record, Recorder, Status};
use crate::text::shorten;
use crate::workload::Route;

const INTERVAL: Duration = Duration::from_millis(250);
const TIMEOUT: Duration = Duration::from_secs(3);
const SETUP_TIMEOUT: Duration = Duration::from_secs(15);
/// The findings that show that replication is impaired. Others, such as a certificate that expires
/// soon, have nothing to do with the faults.
const FINDINGS: [&str; 12] = [
    "node-starting",
    "no-quorum",
    "no-leader",
    "group-stalled",
    "node-not-serving",
    "node-impaired",
    "link-cut",
    "round-trip-exceeded",
    "shard-unavailable",
    "shard-under-replicated",
    "replica-lagging",
    "replicas-diverged",
];

/// The latest response of one admin port.
#[derive(Clone, Debug, Default)]
struct View {
    requested_at: f64,
    /// The term and the name of the FIFO queue's leader.
    leader: Option<(u64, String)>,
    problem: Option<String>,
}

#[derive(Debug)]
pub(super) struct Monitor {
    admins: Vec<Route>,
    /// The Raft group that stores the FIFO queue.
    group: String,
    views: RefCell<Vec<View>>,
}

impl Monitor {
    pub(super) async fn new(
        admins: &[Route],
        queue_url: &str,
        region: &str,
    ) -> Result<Monitor, Error> {
        let mut group = String::new();
        if let Some(admin) = admins.first() {
            let mut segments = queue_url.rsplit('/');
            let (name, account) = (
                segments.next().unwrap_or_default(),
                segments.next().unwrap_or_default(),
            );
            let path = format!("/status/queue?account={account}&name={name}&region={region}");
            let location =
                get::<QueueLocation>(admin, &mut admin.connect(SETUP_TIMEOUT), &path).await;
            let partitions = location.map_err(Error::Setup)?.partitions;
            group.extend(
                partitions
                    .first()
                    .map(|partition| format!("shard-{}", partition.shard)),
            );
        }
        Ok(Monitor {
            admins: admins.to_vec(),
            group,
            views: RefCell::new(vec![View::default(); admins.len()]),
        })
    }

    /// Polls every admin port independently, so that a node that hangs does not hide the others.
    pub(super) async fn run(&self, recorder: &Recorder) {
        join_all(
            self.admins
                .iter()
                .enumerate()
                .map(|(index, admin)| self.poll(index, admin, recorder)),
        )
        .await;
    }

    async fn poll(&self, index: usize, admin: &Route, recorder: &Recorder) {
        let mut connection = admin.connect(TIMEOUT);
        loop {
            let requested_at = recorder.now();
            let (leader, problem) = match get(admin, &mut connection, "/status").await {
                Ok(status) => (leader(&status, &self.group), problem(admin, &status)),
                Err(problem) => (None, Some(problem)),
            };
            self.views.borrow_mut()[index] = View {
                requested_at,
                leader,
                problem,
            };
            self.record_change(recorder);
            sleep(INTERVAL).await;
        }
    }

    fn record_change(&self, recorder: &Recorder) {
        let views = self.views.borrow();
        let leader = views
            .iter()
            .filter_map(|view| view.leader.clone())
            .max()
            .map(|(_, name)| name);
        let problems: Vec<String> = views
            .iter()
            .filter_map(|view| view.problem.clone())
            .collect();
        let is_same = |last: &Status| last.leader == leader && last.problems == problems;
        if !recorder.history().statuses.last().is_some_and(is_same) {
            recorder.add(Record::Status(Status {
                at: recorder.now(),
                leader,
                problems,
            }));
        }
    }

    /// Returns a problem unless every admin port has reported a healthy cluster since the given time.
    pub(super) fn problem(&self, since: f64) -> Option<String> {
        self.views.borrow().iter().find_map(|view| {
            let outdated =
                || (view.requested_at < since).then(|| "the status is unknown".to_owned());
            view.problem.clone().or_else(outdated)
        })
    }
}

pub(super) async fn first_problem(admins: &[Route]) -> Option<String> {
    for admin in admins {
        let status = get(admin, &mut admin.connect(SETUP_TIMEOUT), "/status").await;
        if let Some(problem) = status.map_or_else(Some, |status| problem(admin, &status)) {
            return Some(problem);
        }
    }
    None
}

async fn get<T: DeserializeOwned>(
    admin: &Route,
    connection: &mut Connection,
    path: &str,
) -> Result<T, String> {
    let port = format!("the admin port of {}", admin.name);
    let response = connection
        .get(path, SERVICE)
        .await
        .map_err(|error| match error {
            // TLS errors have this kind.
            CallError::Connect { source, .. }
                if source.kind() == std::io::ErrorKind::InvalidData =>
            {
                format!("{port} is not usable: {source}")
            }
            _ => format!("{port} is not responding"),
        })?;
    serde_json::from_slice(&response.body).map_err(|_| {
        let body = shorten(String::from_utf8_lossy(&response.body).trim(), 200);
        format!(
            "{port} returned HTTP {} instead of a status: {body}",
            response.status
        )
    })
}

fn problem(admin: &Route, status: &ClusterStatus) -> Option<String> {
    if let Some(node) = status
        .nodes
        .iter()
        .find(|node| node.state != NodeState::Alive)
    {
        return Some(format!("{} cannot reach {}", admin.name, name(node)));
    }
    if status.groups.is_empty() || status.groups.iter().any(|group| group.leader.is_none()) {
        return Some(format!(
            "{} reports a Raft group without a leader",
            admin.name
        ));
    }
    let code = FINDINGS.iter().find(|code| {
        status.findings.iter().any(|it| {
            it.kind().is_some_and(|kind| kind.code() == **code) && it.severity > Severity::Info
        })
    })?;
    Some(format!("{} reports {code}", admin.name))
}

fn leader(status: &ClusterStatus, group: &str) -> Option<(u64, String)> {
    let group = status.groups.iter().find(|it| it.name == group)?;
    let node = status
        .nodes
        .iter()
        .find(|node| Some(&node.id) == group.leader.as_ref())?;
    Some((group.term, name(node).to_owned()))
}

fn name(node: &NodeStatus) -> &str {
    node.name.as_deref().unwrap_or(&node.id)
}
