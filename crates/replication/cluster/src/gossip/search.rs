use std::time::Duration;

use squorum_types::NodeId;
use tokio::time::Instant;

use super::Gossip;

const INTERVAL: Duration = Duration::from_secs(1);
/// How long a previously admitted member must be unreachable before we look for it at other
/// addresses. Without this delay, a copy of the member could take its place during a restart.
const SEARCH_DELAY: Duration = Duration::from_secs(5);

/// Searches for a member that no longer responds at its known address.
///
/// Each attempt first tries the address of every process that claims to be the member, and then one
/// of the seeds. The seeds are tried in rotation.
#[derive(Debug, Default)]
pub(super) struct Search {
    last: Option<Instant>,
    seed_index: usize,
}

impl Search {
    pub(super) async fn step(&mut self, gossip: &Gossip, node: NodeId) {
        let is_early = self.last.is_some_and(|last| last.elapsed() < INTERVAL);
        let is_known = gossip.peers.admitted(node).is_some();
        if is_early || (is_known && gossip.view.silence(node) < SEARCH_DELAY) {
            return;
        }
        self.last = Some(Instant::now());
        let old_address = gossip.peers.address(node);
        let mut candidates = gossip.incarnations.claims.addresses(node);
        candidates.extend(self.next_seed(gossip.seeds.addresses()));
        for candidate in candidates {
            if old_address.as_ref() == Some(&candidate) {
                continue;
            }
            let connection = gossip.peers.connection_at(node, &candidate);
            // The exchange fails if nothing is listening at this address, or if the process there
            // turns out to be a copy of the member. In either case, try the next address.
            if let Ok(address) = gossip.poll_at(node, &candidate, connection).await {
                let address = address.unwrap_or(candidate);
                tracing::info!(%node, old_address, address, "member address changed");
                gossip.peers.set_address(node, address);
                return;
            }
        }
    }

    fn next_seed(&mut self, seeds: &[String]) -> Option<String> {
        self.seed_index = (self.seed_index + 1) % seeds.len().max(1);
        seeds.get(self.seed_index).cloned()
    }
}
