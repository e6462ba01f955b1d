//! Lists the jobs that the members run for mappings and subscriptions.

use std::time::Duration;

use futures::future::join_all;
use squorum_functions::PushHost;
use squorum_proto::gateway::ReadJobsRequest;
use squorum_proto::push::JobReport;
use squorum_types::NodeId;
use tokio::time::Instant;

use super::Inspector;

const PAGE_LENGTH: usize = 1_000;
/// Timeout for fetching another member's jobs.
const TIMEOUT: Duration = Duration::from_secs(1);

impl Inspector {
    /// Returns one page of the jobs that this node runs.
    pub(crate) fn local_jobs(&self, request: &ReadJobsRequest) -> Vec<JobReport> {
        self.node
            .gateway()
            .push_activity()
            .jobs(&request.prefix, &request.after, PAGE_LENGTH)
    }

    /// Collects the jobs whose IDs start with `prefix` from all members, each with its runner. The
    /// jobs of a member that does not respond are missing from the result.
    pub async fn jobs(&self, prefix: &str) -> Vec<(NodeId, JobReport)> {
        let members = Vec::from_iter(self.node.membership.get().active());
        let alive = members
            .into_iter()
            .filter(|node| self.node.view.is_alive(*node));
        let requests = alive.map(|node| self.jobs_of(node, prefix));
        join_all(requests).await.concat()
    }

    async fn jobs_of(&self, node: NodeId, prefix: &str) -> Vec<(NodeId, JobReport)> {
        let (mut jobs, deadline) = (
            Vec::<(NodeId, JobReport)>::new(),
            Instant::now() + self.node.gateway().time_limits().scale(TIMEOUT),
        );
        loop {
            let request = ReadJobsRequest {
                prefix: prefix.to_owned(),
                after: jobs
                    .last()
                    .map(|(_, job)| job.id.clone())
                    .unwrap_or_default(),
            };
            let page = match node == self.node.view.node() {
                true => self.local_jobs(&request),
                false => {
                    let page = self.node.leaders.jobs(node, request, deadline).await;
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
