use std::time::Duration;

use squorum_types::NodeId;
use tokio::time::Instant;

use super::Gossip;

const INTERVAL: Duration = Duration::from_secs(1);
/// A member whose start is known may have moved when it was silent for so long: a machine that only restarts must
/// not lose its place to a copy.
const SILENCE_MIN: Duration = Duration::from_secs(5);

/// Looks for a member that does not answer where it was: where somebody says that it is the member, and at one
/// seed after the other.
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
            // Whoever does not answer is not there, and who is no member is told so.
            if let Ok(address) = gossip.ask_at(node, &place, connection).await {
                let address = address.unwrap_or(place);
                tracing::info!(%node, former, address, "member has moved");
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
