//! Members ask each other all the time how they are.
//!
//! Each peer has a loop of its own, all in one task: one that does not answer delays no other.
//! Loops begin and end as members come and go.

mod exchange;
mod search;
mod service;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use squorum_peer::{Connection, Lane, MESSAGE_BYTES_MAX, Peers};
use squorum_proto::cluster as proto;
use squorum_proto::cluster::members_server::MembersServer;
use squorum_types::{NodeId, Timestamp};
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};

pub(crate) use self::exchange::{GossipError, report_of};
use self::search::Search;
use self::service::GossipService;
use super::Seeds;
use super::clocks::MembersClock;
use super::report::Reporter;
use super::starts::{Admission, Incarnations};
use super::view::{ClockOffset, ClusterView};
use crate::stopped;

const INTERVAL: Duration = Duration::from_millis(200);
/// Pause before asking again a member that has yet to check who this node is.
const UNDECIDED_PAUSE: Duration = Duration::from_millis(50);

/// Asks the other members how they are, and tells the [`ClusterView`].
#[derive(Clone, Debug)]
pub struct Gossip {
    pub peers: Peers,
    pub view: ClusterView,
    pub clocks: MembersClock,
    pub reporter: Reporter,
    pub starts: Incarnations,
    /// Where members that moved are looked for.
    pub seeds: Seeds,
}

impl Gossip {
    /// Answers the other members; also before this node has come to its cluster.
    pub fn service(
        peers: Peers,
        reporter: Reporter,
        starts: Incarnations,
    ) -> MembersServer<impl proto::members_server::Members> {
        let answering = GossipService {
            peers,
            reporter,
            starts,
        };
        MembersServer::new(answering).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Runs until `shutdown`.
    pub async fn run(self, mut shutdown: watch::Receiver<bool>) {
        tokio::select! {
            () = self.ask_all() => {}
            () = self.publish_silence() => {}
            () = stopped(&mut shutdown) => {}
        }
    }

    async fn ask_all(&self) {
        let mut others = self.view.watch_others();
        let mut asked = BTreeSet::new();
        let mut loops = FuturesUnordered::new();
        loop {
            let members = others.borrow_and_update().clone();
            for node in members.difference(&asked) {
                loops.push(self.ask_while_member(*node));
            }
            asked.extend(members);
            tokio::select! {
                Some(node) = loops.next() => {
                    asked.remove(&node);
                }
                changed = others.changed() => {
                    if changed.is_err() {
                        return;
                    }
                }
            }
        }
    }

    /// Asks `node` how it is until `node` is no member any more; then returns its id.
    async fn ask_while_member(&self, node: NodeId) -> NodeId {
        let mut others = self.view.watch_others();
        tokio::select! {
            () = self.ask_repeatedly(node) => {}
            // The view lives as long as this node.
            _ = others.wait_for(|others| !others.contains(&node)) => {}
        }
        node
    }

    /// Silence makes no event by itself.
    async fn publish_silence(&self) {
        let mut ticks = interval(INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            self.view.publish_alive();
            self.clocks.look_for_jumps();
        }
    }

    async fn ask_repeatedly(&self, node: NodeId) {
        let mut ticks = interval(INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut search = Search::default();
        let mut was_alive = true;
        loop {
            tokio::select! {
                _ = ticks.tick() => {}
                () = self.is_waited_for(node) => {}
            }
            let result = self.ask(node).await;
            let is_alive = self.view.is_alive(node);
            // One of the two has just started, and is being recognised.
            let is_there = matches!(&result, Err(GossipError::Waits | GossipError::NotReceived));
            match &result {
                Ok(()) if !was_alive => tracing::info!(%node, "member is heard again"),
                Err(error) if was_alive && !is_alive && !is_there => {
                    tracing::warn!(%node, %error, "member is not heard any more");
                }
                _ => {}
            }
            if let Err(GossipError::Call(error)) = &result
                && error.says_removed(self.peers.node())
            {
                self.view.set_expelled();
            }
            was_alive = is_alive || (was_alive && is_there);
            if result.is_err() && !is_alive {
                search.step(self, node).await;
            }
        }
    }

    /// Returns when the next question to `node` should not wait: somebody has yet to be recognised.
    async fn is_waited_for(&self, node: NodeId) {
        let own = async {
            match self.starts.admissions.is_undecided(node) {
                true => sleep(UNDECIDED_PAUSE).await,
                false => std::future::pending().await,
            }
        };
        tokio::select! {
            () = own => {}
            () = self.starts.claims.woken() => {}
        }
    }

    async fn ask(&self, node: NodeId) -> Result<(), GossipError> {
        let connection = self.peers.connection(node, Lane::Request)?;
        let address = self.peers.address(node).unwrap_or_default();
        self.ask_at(node, &address, connection).await.map(drop)
    }

    /// Asks whoever is at `address` by the member's name. Answers where the member wants to be reached.
    async fn ask_at(
        &self,
        node: NodeId,
        address: &str,
        connection: Connection,
    ) -> Result<Option<String>, GossipError> {
        let connection = connection.to_any_start();
        let report = self.reporter.report();
        self.starts.note_own(&report);
        let (sent_at, asked_at) = (Instant::now(), report.wall_clock);
        let asked_ms = self.clocks.steady_ms();
        let answer = self.exchange(node, &connection, report).await?;
        let offset = clock_offset(asked_at, sent_at.elapsed(), answer.report.wall_clock);
        let asked = asked_ms..self.clocks.steady_ms();
        self.recognise(node, &connection, answer.told).await?;
        if let Some(told) = answer.told {
            let claims = &self.starts.claims;
            claims.runs(node, told.start, address, sent_at);
        }
        if answer.admission != Admission::Fine {
            return Err(GossipError::NotReceived);
        }
        let report = answer.report;
        let address = report.address.clone();
        self.starts.note(&report);
        self.clocks.heard(node, &asked, report.wall_clock);
        self.view.heard(node, sent_at, report, offset);
        Ok(address)
    }
}

/// The peer read its clock at some moment of the round trip; the middle is the best guess.
fn clock_offset(asked_at: Timestamp, round_trip: Duration, peers: Timestamp) -> ClockOffset {
    let half_ms = round_trip.as_millis() as u64 / 2;
    let own_ms = asked_at.0.saturating_add(half_ms);
    ClockOffset {
        offset_ms: (i128::from(peers.0) - i128::from(own_ms))
            .clamp(i64::MIN.into(), i64::MAX.into()) as i64,
        uncertainty_ms: half_ms + 1,
    }
}
