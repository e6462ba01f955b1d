//! Reports the state of the mappings and subscriptions to the other members and to operators.

use std::time::Duration;

use futures::future::join_all;
use squorum_proto::gateway::ReadJobsRequest;
use squorum_proto::push::{DropReport, JobReport, PushReport};
use squorum_records::Records;
use squorum_records::TypedRecords;
use squorum_topics::records;
use squorum_types::NodeId;
use tokio::time::Instant;

use crate::operations::Gateway;

/// Maximum number of idle or failing jobs, and of subscriptions with drops, that a node describes in
/// gossip.
const PROBLEMS_MAX: usize = 8;
const PAGE_LENGTH: usize = 1_000;
/// Timeout for fetching another member's jobs.
const TIMEOUT: Duration = Duration::from_secs(1);

impl Gateway {
    /// Returns the summary that this node sends to the other members.
    pub(crate) fn push_report(&self) -> PushReport {
        let (problems, problem_count) = self.push.activity.problems(PROBLEMS_MAX);
        let ports = self.push.settings.own_ports.iter();
        let mut drops = self.local_drops(PROBLEMS_MAX + 1);
        let has_more_drops = drops.len() > PROBLEMS_MAX;
        drops.truncate(PROBLEMS_MAX);
        PushReport {
            settings_digest: self.push.settings_digest,
            ports: ports.map(|port| u32::from(*port)).collect(),
            problems,
            problem_count,
            drops,
            has_more_drops,
        }
    }

    /// Returns this node's recent drops for up to `count_max` subscriptions. The drops of a
    /// subscription are forgotten when it is deleted.
    pub(crate) fn local_drops(&self, count_max: usize) -> Vec<DropReport> {
        let (drops, now) = (&self.push.drops, self.groups.meta.wall());
        let mut reports = drops.lock().recent(count_max, now);
        reports.retain(|it| {
            let is_deleted = matches!(
                self.read(&records::subscription(&it.subscription)),
                Ok(None)
            );
            if is_deleted {
                drops.lock().forget(&it.subscription);
            }
            !is_deleted
        });
        reports
    }

    /// Returns one page of the jobs that this node runs.
    pub(crate) fn local_jobs(&self, request: &ReadJobsRequest) -> Vec<JobReport> {
        self.push
            .activity
            .jobs(&request.prefix, &request.after, PAGE_LENGTH)
    }

    /// Collects the jobs whose IDs start with `prefix` from all members, each with its runner. The
    /// jobs of a member that does not respond are missing from the result.
    pub async fn jobs(&self, prefix: &str) -> Vec<(NodeId, JobReport)> {
        let members = Vec::from_iter(self.cluster.membership.get().active());
        let alive = members
            .into_iter()
            .filter(|node| self.cluster.view.is_alive(*node));
        let requests = alive.map(|node| self.jobs_of(node, prefix));
        join_all(requests).await.concat()
    }

    async fn jobs_of(&self, node: NodeId, prefix: &str) -> Vec<(NodeId, JobReport)> {
        let (mut jobs, deadline) = (Vec::<(NodeId, JobReport)>::new(), Instant::now() + TIMEOUT);
        loop {
            let request = ReadJobsRequest {
                prefix: prefix.to_owned(),
                after: jobs
                    .last()
                    .map(|(_, job)| job.id.clone())
                    .unwrap_or_default(),
            };
            let page = match node == self.cluster.view.node() {
                true => self.local_jobs(&request),
                false => {
                    let page = self.cluster.leaders.jobs(node, request, deadline).await;
                    page.unwrap_or_default()
                }
            };
            let is_last = page.len() < PAGE_LENGTH;
            jobs.extend(page.into_iter().map(|job| (node, job)));
            if is_last {
                return jobs;
            }
        }
    }
}
