//! Periodically exchanges status reports with the other members of the cluster.
//!
//! Each peer is polled by a separate loop, so an unresponsive peer does not delay the others. All
//! loops run in one task, and they start and stop as members join and leave. The view
//! decides how often each member is polled.

mod digests;
mod exchange;
mod histories;
mod member_lists;
mod schedule;
mod search;
mod service;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use squorum_peer::{Connection, Lane, MESSAGE_BYTES_MAX, Peers};
use squorum_proto::cluster as proto;
use squorum_proto::cluster::members_server::MembersServer;
use squorum_types::{NodeId, Timestamp};
use tokio::time::{Instant, MissedTickBehavior, interval};

pub(crate) use self::exchange::{GossipError, request_report};
use self::schedule::Schedule;
use self::search::Search;
use self::service::GossipService;
use super::Seeds;
use super::clocks::ClusterClock;
use super::incarnations::{Admission, Incarnations};
use super::report::Reporter;
use super::view::{ClockOffset, ClusterView, POLL_INTERVAL, Pace};

/// With sparse gossip, a connection is closed once it has been unused for this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

/// The task that polls the other members and records their reports in the [`ClusterView`].
#[derive(Clone, Debug)]
pub struct Gossip {
    pub peers: Peers,
    pub view: ClusterView,
    pub clocks: ClusterClock,
    pub reporter: Reporter,
    pub incarnations: Incarnations,
    /// Addresses to try when a member no longer responds at its known address.
    pub seeds: Seeds,
}

impl Gossip {
    /// Returns the service that handles gossip requests. The service can run before this node has
    /// joined its cluster.
    pub fn service(
        peers: Peers,
        reporter: Reporter,
        incarnations: Incarnations,
    ) -> MembersServer<impl proto::members_server::Members> {
        let service = GossipService {
            peers,
            reporter,
            incarnations,
        };
        MembersServer::new(service).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    #[inline(never)]
    pub fn run(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            futures::join!(self.poll_all_members(), self.publish_liveness());
        })
    }

    async fn poll_all_members(&self) {
        let mut others = self.view.watch_others();
        let mut polled = BTreeSet::new();
        let mut loops = FuturesUnordered::new();
        loop {
            let members = others.borrow_and_update().clone();
            for node in members.difference(&polled) {
                loops.push(self.poll_while_member(*node));
            }
            polled.extend(members);
            tokio::select! {
                Some(node) = loops.next() => {
                    polled.remove(&node);
                }
                changed = others.changed() => {
                    if changed.is_err() {
                        return;
                    }
                }
            }
        }
    }

    /// Polls `node` until it leaves the cluster, then returns its ID.
    async fn poll_while_member(&self, node: NodeId) -> NodeId {
        let mut others = self.view.watch_others();
        tokio::select! {
            () = self.poll_repeatedly(node) => {}
            // This cannot fail, because the view owns the sender and lives as long as the node.
            _ = others.wait_for(|others| !others.contains(&node)) => {}
        }
        node
    }

    /// Periodically publishes the set of live members and closes idle connections. A timer is
    /// needed because a member that stops responding triggers no event.
    async fn publish_liveness(&self) {
        let mut ticks = interval(POLL_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut closed_at = Instant::now();
        loop {
            ticks.tick().await;
            self.view.tick();
            self.view.publish_alive();
            self.clocks.check_for_jumps();
            self.incarnations
                .record_own_report(|| self.reporter.report());
            if closed_at.elapsed() >= IDLE_TIMEOUT {
                self.peers.close_idle_connections();
                closed_at = Instant::now();
            }
        }
    }

    async fn poll_repeatedly(&self, node: NodeId) {
        let mut schedule = Schedule::new(self, node);
        let mut search = Search::default();
        let mut was_alive = true;
        loop {
            let pace = schedule.next_poll().await;
            let result = Box::pin(self.poll(node, pace)).await;
            if result.is_err() {
                self.view.record_failure(node);
            }
            let is_alive = self.view.is_alive(node);
            // Don't warn about these errors. They only mean that this node or the peer has just
            // started and its identity is still being verified, or that one of them has stopped,
            // which is logged separately.
            let is_verifying = matches!(
                &result,
                Err(GossipError::NotParticipating
                    | GossipError::NotAdmitted
                    | GossipError::Stopped)
            );
            match &result {
                Ok(()) if !was_alive => tracing::info!(%node, "member is reachable again"),
                Err(error) if was_alive && !is_alive && !is_verifying => {
                    tracing::warn!(%node, %error, "member is unreachable");
                }
                _ => {}
            }
            if let Err(GossipError::Call(error)) = &result
                && error.reports_removal_of(self.peers.node())
            {
                self.view.mark_removed();
            }
            was_alive = is_alive || (was_alive && is_verifying);
            if result.is_err() && !is_alive {
                Box::pin(search.step(self, node)).await;
            }
        }
    }

    async fn poll(&self, node: NodeId, pace: Pace) -> Result<(), GossipError> {
        let shared = self.peers.connection(node, Lane::Request)?;
        let address = self.peers.address(node).unwrap_or_default();
        // Polls of a distant member must not keep a connection open, or the number of connections
        // would grow with the square of the cluster's size.
        let connection = match pace {
            Pace::Distant { .. } => self.peers.connection_at(node, &address),
            Pace::Constant | Pace::Direct(_) | Pace::Neighbor(_) => shared,
        };
        self.poll_at(node, &address, connection).await.map(drop)
    }

    /// Gossips with the member `node` at `address`. Returns the member's advertised address, if it
    /// has one.
    async fn poll_at(
        &self,
        node: NodeId,
        address: &str,
        connection: Connection,
    ) -> Result<Option<String>, GossipError> {
        if self.incarnations.histories.stop_reason().is_some() {
            return Err(GossipError::Stopped);
        }
        let connection = connection.to_any_incarnation();
        let report = self.report_for_request();
        let (sent_at, requested_at) = (Instant::now(), Timestamp(report.wall_clock_ms));
        let requested_ms = self.clocks.steady_ms();
        self.view.record_poll(node);
        let reply = self.exchange(node, &connection, report).await;
        let reply = reply.inspect_err(|error| self.record_admission(node, Err(error)))?;
        self.view.record_round_trip(node, sent_at.elapsed());
        let offset = clock_offset(requested_at, sent_at.elapsed(), reply.report.wall_clock);
        let polled = requested_ms..self.clocks.steady_ms();
        // Record the admission after the comparison, so that a node that has to stop does so before
        // it starts its Raft groups.
        let compared = self
            .compare_histories(node, address, &connection, &reply)
            .await;
        self.record_admission(node, Ok(&reply));
        compared?;
        self.verify_identity(node, &connection, reply.announcement)
            .await?;
        if let Some(announcement) = reply.announcement {
            let claims = &self.incarnations.claims;
            claims.record_running(node, announcement.incarnation, address, sent_at);
        }
        if reply.admission != Admission::Admitted {
            return Err(GossipError::NotAdmitted);
        }
        let report = reply.report;
        let address = report.address.clone();
        self.incarnations.record_report(&report);
        self.clocks
            .record_response(node, &polled, report.wall_clock);
        self.view.record_response(node, sent_at, report, offset);
        Ok(address)
    }
}

/// Estimates the offset of a peer's clock, assuming that the peer read its clock halfway through
/// the round trip.
fn clock_offset(requested_at: Timestamp, round_trip: Duration, peers: Timestamp) -> ClockOffset {
    let half_ms = round_trip.as_millis() as u64 / 2;
    let own_ms = requested_at.0.saturating_add(half_ms);
    ClockOffset {
        offset_ms: (i128::from(peers.0) - i128::from(own_ms))
            .clamp(i64::MIN.into(), i64::MAX.into()) as i64,
        uncertainty_ms: half_ms + 1,
    }
}
