//! Tests for a leader that has forgotten a later term, as after a restore from an older copy.

use squorum_peer::Lane;
use squorum_proto::raft as wire;
use squorum_proto::raft::raft_client::RaftClient;
use squorum_types::NodeId;

use crate::cluster::{Cluster, IDS, long_timeouts};
use crate::harness::{GROUP, entry, wait_until};

const FORGOTTEN_TERM: u64 = 1_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_steps_down_for_its_own_forgotten_campaign() {
    assert_elects_a_new_leader(false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_does_not_resume_its_own_forgotten_term() {
    assert_elects_a_new_leader(true).await;
}

async fn assert_elects_a_new_leader(committed: bool) {
    let mut cluster = Cluster::with(long_timeouts).await;
    cluster.converge().await;
    let leader = cluster.leader().await;
    let witness = IDS.into_iter().find(|id| *id != leader).unwrap();
    let vote = Some(wire::Vote {
        term: FORGOTTEN_TERM,
        node: leader,
        committed,
    });
    let peers = cluster.peers(leader);
    let connection = peers.connection(NodeId(witness), Lane::Control).unwrap();
    let mut client = RaftClient::new(connection.clone());
    if committed {
        let heartbeats = vec![wire::Heartbeat {
            group: GROUP.0,
            vote,
            ..wire::Heartbeat::default()
        }];
        let response = client.heartbeat(wire::HeartbeatRequest { heartbeats });
        let mut results = response.await.unwrap().into_inner();
        results.message().await.unwrap().unwrap();
    } else {
        let request = wire::VoteRequest {
            transfer_from: None,
            group: GROUP.0,
            vote,
            last: Some(wire::LogId {
                term: FORGOTTEN_TERM - 1,
                index: 1_000,
            }),
            leadership_transfer: true,
        };
        assert!(client.vote(request).await.unwrap().into_inner().granted);
    }
    wait_until("the leader to learn of the term", || {
        cluster.group(leader).leadership().term >= FORGOTTEN_TERM
    })
    .await;
    // The other two members must recover without a campaign by the witness.
    cluster.kill(witness).await;

    cluster.propose(&entry(1), None).await;
    let elected = cluster.group(cluster.leader().await).leadership();
    assert!(elected.term > FORGOTTEN_TERM, "{elected:?}");
    cluster.converge().await;
    cluster.shutdown().await;
}
