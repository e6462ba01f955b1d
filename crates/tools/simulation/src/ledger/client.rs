//! Simulated clients that propose entries to the Raft groups and read from them.

use std::sync::atomic::Ordering;
use std::time::Duration;

use squorum_types::Random;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::{Call, GROUPS, LedgerError, Proposed, Read, Shared, record_event};
use crate::Trace;
use crate::endpoint::CallResult;
use crate::environment::elapsed_ms;
use crate::world::NODE_NAMES;

const CLIENTS: u64 = 6;
const TIMEOUT: Duration = Duration::from_secs(5);
/// Delay between attempts when a client commits its final entries. These are retried until they
/// succeed.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

struct Client {
    shared: Shared,
    random: Random,
    trace: Trace,
    number: u64,
    /// The node that this client currently assumes to be the leader of each group.
    leaders: [usize; GROUPS.len()],
    next: u64,
}

/// Runs the clients. Once all faults have been healed, each client commits one last entry to every
/// Raft group and exits.
pub(super) async fn run(
    shared: Shared,
    seed: u64,
    slows_leader: bool,
    trace: Trace,
) -> turmoil::Result {
    let mut random = Random::new(seed);
    let mut clients = JoinSet::new();
    for number in 0..CLIENTS {
        let client = Client {
            shared: shared.clone(),
            random: Random::new(random.next_u64()),
            trace: trace.clone(),
            number,
            leaders: [number as usize % NODE_NAMES.len(); GROUPS.len()],
            next: 0,
        };
        clients.spawn(client.run());
    }
    while let Some(ended) = clients.join_next().await {
        let mut client = ended?;
        if slows_leader && clients.is_empty() {
            client.outlast_slow_leader().await;
        }
    }
    Ok(())
}

impl Client {
    async fn run(mut self) -> Client {
        while !self.shared.is_healed.load(Ordering::Relaxed) {
            let pause_ms = self.random.below(40);
            sleep(Duration::from_millis(pause_ms)).await;
            let group = self.random.below(GROUPS.len() as u64) as usize;
            let anyone = self.random.below(NODE_NAMES.len() as u64) as usize;
            match self.random.below(40) {
                0 => self.transfer(group, anyone).await,
                1..6 => self.read(group, anyone, true).await,
                6..9 => self.read(group, self.leaders[group], false).await,
                _ => {
                    self.propose(group).await;
                }
            }
        }
        for group in 0..GROUPS.len() {
            while !self.propose(group).await {
                sleep(RETRY_PAUSE).await;
            }
        }
        self
    }

    /// Keeps a leader with slow links busy until another node has replaced it. No balancer runs in
    /// this layer, so the leader must give up by itself.
    async fn outlast_slow_leader(&mut self) {
        while !self.propose(0).await {
            sleep(RETRY_PAUSE).await;
        }
        let slow = self.leaders[0];
        *self.shared.slow_leader.lock() = Some(slow);
        for node in (0..NODE_NAMES.len()).cycle() {
            self.leaders[0] = node;
            match self.propose(0).await {
                true if node != slow => return,
                false if node == slow => sleep(RETRY_PAUSE).await,
                _ => {}
            }
        }
    }

    /// Proposes an entry. Returns `true` if the entry was acknowledged.
    async fn propose(&mut self, group: usize) -> bool {
        self.next += 1;
        let number = self.next * CLIENTS + self.number;
        let began_ms = elapsed_ms();
        let endpoint = &self.shared.endpoints[self.leaders[group]];
        let make = |respond| Call::Propose {
            group,
            number,
            respond,
        };
        let result = match endpoint.call(TIMEOUT, make).await {
            CallResult::Response(result) => result,
            CallResult::Rejected => Err(LedgerError::NotAppended),
            CallResult::Crashed | CallResult::TimedOut => Err(LedgerError::Unknown),
        };
        let ended_ms = elapsed_ms();
        record_event(
            &self.trace,
            ended_ms,
            format_args!("entry {number} of group {group}: {result:?}"),
        );
        if result.is_err() {
            self.leaders[group] = self.random.below(NODE_NAMES.len() as u64) as usize;
        }
        self.shared.ledgers.lock().proposals.push(Proposed {
            group,
            number,
            began_ms,
            ended_ms,
            result,
        });
        result.is_ok()
    }

    async fn read(&mut self, group: usize, node: usize, is_local: bool) {
        let began_ms = elapsed_ms();
        let make = |respond| match is_local {
            true => Call::ReadLocally { group, respond },
            false => Call::ReadByQuorum { group, respond },
        };
        let respond = self.shared.endpoints[node].call(TIMEOUT, make).await;
        let ended_ms = elapsed_ms();
        if let CallResult::Response(Some(index)) = respond {
            record_event(
                &self.trace,
                ended_ms,
                format_args!("read of group {group} returned index {index}, local: {is_local}"),
            );
            self.shared.ledgers.lock().reads.push(Read {
                group,
                began_ms,
                ended_ms,
                index,
                is_local,
            });
        }
    }

    async fn transfer(&mut self, group: usize, to: usize) {
        let endpoint = &self.shared.endpoints[self.leaders[group]];
        let make = |respond| Call::Transfer { group, to, respond };
        let respond = endpoint.call(TIMEOUT, make).await;
        let at_ms = elapsed_ms();
        record_event(
            &self.trace,
            at_ms,
            format_args!("leadership transfer of group {group} to node {to}: {respond:?}"),
        );
    }
}
