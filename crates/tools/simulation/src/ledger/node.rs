//! A simulated node that runs only the consensus layer, with a test state machine on top.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use squorum_consensus::testing::{Ledger, Outcome};
use squorum_consensus::{
    ApplyOn, EntryLog, FatalHook, Group, GroupOptions, InitializeError, ProposeError, RaftTransport,
};
use squorum_peer::{Peers, Services, serve};
use squorum_shares::PacedJob;
use squorum_store::{StateStore, Store};
use squorum_types::{NodeId, Random};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};

use super::{Call, GROUPS, LedgerError, Shared, entry};
use crate::endpoint::respond;
use crate::machine::{Machine, write_log};
use crate::world::{NODE_NAMES, SimDialer, address_of, listen};

const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// Minimum delay between checkpoints. We checkpoint often so that the log gets purged, which forces
/// lagging followers to catch up from a snapshot.
const CHECKPOINT_PAUSE_MS_MIN: u64 = 200;
const CHECKPOINT_PAUSE_MS_MAX: u64 = 2_000;

/// Runs the node until the simulation kills its process.
pub(super) async fn run(machine: Machine, shared: Shared) -> turmoil::Result {
    let number = machine.number();
    let mut process = machine.boot()?;
    let writer_random = Random::new(process.random.next_u64());
    tokio::spawn(write_log(
        process.stepper,
        process.slow_syncs,
        writer_random,
    ));
    let peers = Peers::new(node_id(number), 1, Arc::new(SimDialer::default()));
    peers.set_cluster(*b"simulated groups");
    for (other, name) in NODE_NAMES.iter().enumerate() {
        peers.set_address(node_id(other), address_of(name));
    }
    let transport = RaftTransport::new(peers.clone(), PacedJob::fixed(64 << 20));
    let services = Services::new().for_members(transport.service());
    tokio::spawn(serve(peers, listen().await?, services, pending()));

    let log: Arc<dyn EntryLog> = Arc::new(process.log.clone());
    let mut groups = Vec::new();
    for group in GROUPS {
        let options = GroupOptions {
            apply_on: ApplyOn::Caller,
            ..GroupOptions::new(group, node_id(number), machine.scratch())
        };
        let ledger = Ledger::open(&process.store, group)?;
        let on_fatal = {
            let machine = machine.clone();
            FatalHook::new(move |error| machine.fail(error.to_string()))
        };
        let (log, store) = (Arc::clone(&log), process.store.clone());
        let transport = Arc::clone(&transport);
        let group = Group::start(options, log, store, ledger, transport, on_fatal).await?;
        let members = (0..NODE_NAMES.len()).map(node_id);
        match group.initialize(members).await {
            Ok(()) | Err(InitializeError::AlreadyInitialized) => {}
            Err(error) => return Err(error.into()),
        }
        groups.push(group);
    }
    let calls = shared.endpoints[number].open();
    tokio::spawn(checkpoint(groups.clone(), process.store, process.random));
    take(calls, groups).await;
    Ok(())
}

pub(super) fn node_id(number: usize) -> NodeId {
    NodeId(number as u64 + 1)
}

async fn take(mut calls: mpsc::Receiver<Call>, groups: Vec<Group<Outcome>>) {
    while let Some(call) = calls.recv().await {
        match call {
            Call::Propose {
                group,
                number,
                respond: to,
            } => {
                let proposal = groups[group].propose(entry(number));
                tokio::spawn(respond(
                    to,
                    async move { proposal.await.map_err(rejection) },
                ));
            }
            Call::ReadLocally { group, respond: to } => {
                let group = groups[group].clone();
                let index = group.can_serve_locally().then(|| group.applied_index());
                let _ = to.send(index.flatten());
            }
            Call::ReadByQuorum { group, respond: to } => {
                let group = groups[group].clone();
                tokio::spawn(respond(to, async move {
                    let deadline = Instant::now() + READ_TIMEOUT;
                    group.confirm_leadership(deadline).await.ok()
                }));
            }
            Call::Transfer {
                group,
                to,
                respond: done,
            } => {
                let group = groups[group].clone();
                tokio::spawn(respond(done, async move {
                    // The transfer fails if this node is not the leader. That's fine here, so
                    // ignore the result.
                    let _ = group.transfer_leadership(node_id(to)).await;
                }));
            }
        }
    }
}

fn rejection(error: ProposeError) -> LedgerError {
    match error {
        ProposeError::OutcomeUnknown { .. } => LedgerError::Unknown,
        _ => LedgerError::NotAppended,
    }
}

/// Performs the same steps as a real node's checkpointer, but at random intervals.
async fn checkpoint(groups: Vec<Group<Outcome>>, store: StateStore, mut random: Random) {
    loop {
        let spread_ms = CHECKPOINT_PAUSE_MS_MAX - CHECKPOINT_PAUSE_MS_MIN;
        let pause_ms = CHECKPOINT_PAUSE_MS_MIN + random.below(spread_ms);
        sleep(Duration::from_millis(pause_ms)).await;
        let marks: Vec<_> = groups.iter().map(|it| it.begin_checkpoint()).collect();
        if store.flush().is_err() {
            return;
        }
        for (group, mark) in groups.iter().zip(marks) {
            if group.finish_checkpoint(mark).await.is_err() {
                return;
            }
        }
    }
}
