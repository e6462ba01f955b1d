use std::time::Duration;

use squorum_types::NodeId;
use tokio::time::Instant;

use super::Gossip;

const INTERVAL: Duration = Duration::from_secs(1);
/// Minimum time that a member with a known incarnation must be unreachable before other addresses
/// are tried. The delay prevents a copy from displacing a member that is only restarting.
const SILENCE_MIN: Duration = Duration::from_secs(5);

/// Searches for a member that no longer responds at its known address. Each step tries the
/// addresses of all processes that claim to be the member, followed by the next seed.
#[derive(Debug, Default)]
pub(super) struct Search {
    last: Option<Instant>,
    turn: usize,
}

impl Search {
    pub(super) async fn step(&mut self, gossip: &Gossip, node: NodeId) {
        let is_early = self.last.is_some_and(|last| last.elapsed() < INTERVAL);
        let is_known = gossip.peers.admitted(node).is_some();
        if is_early || (is_known && gossip.view.silence(node) < SILENCE_MIN) {
            return;
        }
        self.last = Some(Instant::now());
        let former = gossip.peers.address(node);
        let mut places = gossip.starts.claims.addresses(node);
        places.extend(self.next_seed(gossip.seeds.addresses()));
        for place in places {
            if former.as_ref() == Some(&place) {
                continue;
            }
            let connection = gossip.peers.connection_at(node, &place);
            // The exchange fails if nothing responds, or if the process is rejected as a copy of
            // the member.
            if let Ok(address) = gossip.ask_at(node, &place, connection).await {
                let address = address.unwrap_or(place);
                tracing::info!(%node, former, address, "member address changed");
                gossip.peers.set_address(node, address);
                return;
            }
        }
    }

    fn next_seed(&mut self, seeds: &[String]) -> Option<String> {
        self.turn = (self.turn + 1) % seeds.len().max(1);
        seeds.get(self.turn).cloned()
    }
}
