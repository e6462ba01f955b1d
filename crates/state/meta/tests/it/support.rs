use squorum_meta::command::{Bootstrap, CreateQueue};
use squorum_meta::{
    ClusterId, ClusterSettings, Command, FeatureLevel, Member, Meta, MetaApplyResult, MetaError,
    QueueKey, RequestId, plan,
};
use squorum_proto::meta as proto;
use squorum_store::memory::MemoryStore;
use squorum_store::{Overlay, Store};
use squorum_types::{
    AccountId, AttributeChanges, NodeId, QueueAttributes, QueueName, QueueTags, ReceiptHandleKey,
    Region,
};

pub(crate) const SHARD_COUNT: u16 = 8;

pub(crate) fn bootstrap() -> Bootstrap {
    Bootstrap {
        cluster_id: ClusterId([7; 16]),
        shard_count: SHARD_COUNT,
        receipt_handle_key: ReceiptHandleKey([9; 32]),
        node: NodeId(11),
        settings: ClusterSettings::default(),
        feature_level: FeatureLevel::at(1),
        members: [11, 12, 13].map(member).to_vec(),
        records: None,
        replication_factor: None,
    }
}

pub(crate) fn member(node: u64) -> Member {
    Member::active(NodeId(node), format!("node{node}:9326"))
}

pub(crate) fn key(account: &str, region: &str, name: &str) -> QueueKey {
    QueueKey {
        account: AccountId::parse(account).unwrap(),
        region: Region::parse(region).unwrap(),
        name: QueueName::parse(name).unwrap(),
    }
}

pub(crate) fn default_key(name: &str) -> QueueKey {
    key(AccountId::DEFAULT, Region::DEFAULT, name)
}

pub(crate) fn request(number: u64) -> RequestId {
    let mut id = [0xaa; 16];
    id[..8].copy_from_slice(&number.to_be_bytes());
    RequestId(id)
}

/// Builds a `CreateQueue` command in the same way as the API layer and the node.
pub(crate) fn create(key: QueueKey, given: AttributeChanges, request_id: RequestId) -> CreateQueue {
    let mut attributes = if key.name.is_fifo() {
        QueueAttributes::fifo()
    } else {
        QueueAttributes::standard()
    };
    given.apply_to(&mut attributes);
    CreateQueue {
        key,
        partition_count: plan::partition_count(
            &attributes,
            squorum_meta::ReplicationFactor::Three,
            3,
            64,
        ),
        attributes,
        given,
        request_id,
        tags: QueueTags::default(),
        allows_recent_deletion: false,
        deduplication_key: 0,
        shards: Vec::new(),
        controls: None,
    }
}

pub(crate) fn create_command(name: &str, given: AttributeChanges, number: u64) -> Command {
    let create = create(default_key(name), given, request(number));
    Command::CreateQueue(Box::new(create))
}

pub(crate) fn entry(now_ms: u64, commands: &[Command]) -> proto::Entry {
    proto::Entry {
        now_ms,
        first_stamp: false,
        wall_ahead_ms: 0,
        commands: commands.iter().map(Into::into).collect(),
    }
}

pub(crate) fn apply(
    store: &MemoryStore,
    meta: &mut Meta,
    entry: &proto::Entry,
) -> Result<MetaApplyResult, MetaError> {
    let mut txn = Overlay::new(store);
    let applied = meta.apply(&mut txn, entry)?;
    store.commit(txn.into_batch())?;
    Ok(applied)
}

/// Returns a cluster that was bootstrapped at 1,000,000 ms.
pub(crate) fn bootstrapped() -> (MemoryStore, Meta) {
    let store = MemoryStore::new();
    let mut meta = Meta::open(&store).unwrap();
    let entry = entry(1_000_000, &[Command::Bootstrap(bootstrap())]);
    apply(&store, &mut meta, &entry).unwrap();
    (store, meta)
}
