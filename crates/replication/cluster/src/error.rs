use squorum_meta::ClusterId;
use squorum_store::StoreError;
use squorum_types::{GroupId, NodeId};
use thiserror::Error;

/// An error that prevents a node from participating in a cluster. The messages include advice for
/// the operator.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum BootstrapError {
    #[error(transparent)]
    Store(#[from] StoreError),

    /// The data directory contains the node's ID, but the rest of its data is missing.
    #[error(
        "seed {address} lists this node ({node}) as a member of cluster {cluster}, but \
         this node's data directory contains no data for that cluster; starting under the \
         same ID could lose acknowledged messages; restore the data directory; \
         alternatively, if the other members have a majority without this node, empty the \
         data directory, restart the node, and then run `squorum node replace {node}` on \
         another member"
    )]
    DataLost {
        address: String,
        cluster: ClusterId,
        node: NodeId,
    },

    #[error(
        "this node is a member of cluster {own}, but {address} belongs to cluster {other}; \
         check the seeds and the data directory of this node"
    )]
    OtherCluster {
        own: ClusterId,
        address: String,
        other: ClusterId,
    },

    #[error(
        "the member at {0} runs an earlier release, and its cluster is too old to be upgraded one \
         node at a time; stop all nodes and then start them with this version, or start this \
         node with 0.4.0, upgrade any older nodes to 0.4.0, and run `squorum upgrade finish` first"
    )]
    OlderCluster(String),

    #[error(
        "the member at {0} runs release 0.4.0, and its cluster cannot be upgraded while a node is \
         joining or leaving; finish the membership change with 0.4.0 on this node too, or stop all \
         nodes and then start them with this version"
    )]
    JoinBeforeUpgrade(String),

    /// A Raft group is missing from the write-ahead log, even though the cluster record shows that
    /// all groups had been started.
    #[error(
        "this node is a member of cluster {cluster}, but group {group} is missing from its \
         write-ahead log, so the log was lost or belongs to another node; starting without \
         the log could lose acknowledged messages; restore the whole data directory; \
         alternatively, if the other members have a majority without this node, empty the \
         data directory, restart the node, and then run `squorum node replace` on another \
         member, passing this node's old ID"
    )]
    LogLost { cluster: ClusterId, group: GroupId },

    #[error(
        "the state store was lost or belongs to another node: the write-ahead log contains \
         group {group}, but the state store has no record of a cluster; restore the whole \
         data directory"
    )]
    RecordLost { group: GroupId },

    #[error(
        "the `node-id` file contains {node}, but the state store does not list that node as a \
         member of cluster {cluster}; if the node has left the cluster, empty the data directory \
         to add it again; otherwise the data directory belongs to another member, so restore \
         all of it"
    )]
    OtherNode { cluster: ClusterId, node: NodeId },
}
