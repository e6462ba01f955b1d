//! Fetches the traffic statistics, failing jobs and dropped notifications of every member.

use std::time::Duration;

use futures::future::join_all;
use squorum_cluster::merge_drops;
use squorum_functions::PushHost;
use squorum_node::traffic::{self, QueueTraffic};
use squorum_proto::gateway::{OutcomeSample, ReadTrafficRequest, ReadTrafficResponse, StalledMove};
use squorum_proto::push::{DropReport, JobReport};
use squorum_types::{NodeId, QueueId};
use tokio::time::Instant;

use super::Monitor;

/// Timeout for fetching another member's report.
const TIMEOUT: Duration = Duration::from_millis(200);
/// Maximum number of failing jobs, and of subscriptions with drops, that one member reports.
const JOBS_MAX: usize = 1_000;

/// The report of each active member, or `None` for a member that did not respond.
pub(super) type Responses = Vec<(NodeId, Option<Report>)>;

#[derive(Debug, Default)]
pub(crate) struct Report {
    pub(super) queues: Vec<(QueueId, QueueTraffic)>,
    pub(super) failing_jobs: Vec<JobReport>,
    pub(super) drops: Vec<DropReport>,
    pub(super) stalled_moves: Vec<StalledMove>,
    pub(super) outcomes: Vec<OutcomeSample>,
    /// A number that changes when the member restarts.
    pub(super) process: u64,
}

impl Monitor {
    /// Returns a queue's traffic statistics, including its busiest senders and receivers.
    pub async fn clients(&self, queue: QueueId) -> QueueTraffic {
        let request = ReadTrafficRequest {
            queue: Some(queue.0),
            ..ReadTrafficRequest::default()
        };
        let reports = self.ask_members(|_| request.clone()).await.into_iter();
        let queues = reports
            .filter_map(|(_, report)| report)
            .flat_map(|report| report.queues);
        let mut sum = QueueTraffic::default();
        for (_, traffic) in queues.filter(|(id, _)| *id == queue) {
            sum.add(&traffic, Duration::ZERO);
        }
        sum
    }

    /// Returns the notifications that the responding members have recently dropped, sorted by the
    /// ARN of the subscription.
    pub async fn drops(&self) -> Vec<DropReport> {
        let request = ReadTrafficRequest {
            changed_within_ms: Some(0),
            ..ReadTrafficRequest::default()
        };
        let responses = self.ask_members(|_| request.clone()).await;
        let reports = responses.iter().filter_map(|(_, report)| report.as_ref());
        merge_drops(reports.flat_map(|report| &report.drops))
    }

    pub(super) async fn ask_members(
        &self,
        request_for: impl Fn(NodeId) -> ReadTrafficRequest,
    ) -> Responses {
        let (view, deadline) = (
            &self.node.view,
            Instant::now() + self.node.gateway().time_limits().scale(TIMEOUT),
        );
        let members = Vec::from_iter(self.node.membership.get().active());
        let others = members.into_iter().filter(|node| *node != view.node());
        let requests = others.map(|node| {
            let request = request_for(node);
            async move {
                if !view.is_alive(node) {
                    return (node, None);
                }
                let response = self.node.leaders.traffic(node, request, deadline).await;
                (node, response.ok().map(Report::from))
            }
        });
        let mut responses = join_all(requests).await;
        responses.push((
            view.node(),
            Some(self.local_report(&request_for(view.node()))),
        ));
        responses
    }

    pub(crate) fn local_report(&self, request: &ReadTrafficRequest) -> Report {
        let traffic = &self.node.traffic;
        if let Some(query) = &request.outcomes {
            return Report {
                outcomes: self.outcomes.lock().read(query),
                ..Report::default()
            };
        }
        if let Some(queue) = request.queue.map(QueueId) {
            let queues = Vec::from_iter(traffic.read_clients(queue).map(|it| (queue, it)));
            return Report {
                queues,
                ..Report::default()
            };
        }
        let stalls = &self.node.stalled_moves;
        let stalled_moves = stalls.lock().values().cloned().collect();
        Report {
            stalled_moves,
            process: *self.process.get_or_init(|| self.node.entropy.next_u64()),
            queues: traffic.read(request.changed_within_ms.map(Duration::from_millis)),
            failing_jobs: self.node.gateway().push_activity().problems(JOBS_MAX).0,
            drops: self.node.gateway().local_drops(JOBS_MAX),
            outcomes: Vec::new(),
        }
    }
}

impl From<ReadTrafficResponse> for Report {
    fn from(response: ReadTrafficResponse) -> Report {
        Report {
            queues: response
                .queues
                .into_iter()
                .map(traffic::from_proto)
                .collect(),
            failing_jobs: response.failing_jobs,
            drops: response.drops,
            stalled_moves: response.stalled_moves,
            outcomes: response.outcomes,
            process: response.process,
        }
    }
}

impl From<Report> for ReadTrafficResponse {
    fn from(report: Report) -> ReadTrafficResponse {
        let queues = report.queues.into_iter();
        ReadTrafficResponse {
            queues: queues
                .map(|(queue, it)| traffic::to_proto(queue, it))
                .collect(),
            failing_jobs: report.failing_jobs,
            drops: report.drops,
            stalled_moves: report.stalled_moves,
            outcomes: report.outcomes,
            process: report.process,
        }
    }
}
