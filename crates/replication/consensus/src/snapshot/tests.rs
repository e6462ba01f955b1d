#![allow(clippy::unwrap_used)]

use std::path::PathBuf;

use bytes::Bytes;
use squorum_store::memory::MemoryStore;
use squorum_store::{Store, StoreError, WriteBatch};
use squorum_types::GroupId;

use super::data::Content;
use super::decoder::Rows;
use super::{ChunkSource, GroupStore, SnapshotData, SnapshotError, SnapshotStore};
use crate::codec;
use crate::codec::AppliedState;
use crate::raft_types::log_id;
use crate::rows::{applied_key, first_state_key, group_key_range, installed_key};

const GROUP: GroupId = GroupId(7);

/// A chunk source that replays chunks as if they had been received from a peer.
struct Received(std::vec::IntoIter<Bytes>);

impl ChunkSource for Received {
    fn next_chunk(&mut self) -> Result<Option<Bytes>, SnapshotError> {
        Ok(self.0.next())
    }
}

fn applied() -> AppliedState {
    AppliedState {
        log_id: Some(log_id(4, 99)),
        ..AppliedState::default()
    }
}

/// Creates a store with three chunks' worth of rows. The neighboring groups also have rows, which
/// must not appear in the snapshot.
fn store() -> (MemoryStore, Vec<(Bytes, Bytes)>) {
    let store = MemoryStore::new();
    let mut batch = WriteBatch::new();
    batch.put(applied_key(GROUP), codec::encode_applied(&applied()));
    batch.put(installed_key(GROUP), codec::encode_applied(&applied()));
    batch.put(first_state_key(GroupId(GROUP.0 - 1)), &b"before"[..]);
    batch.put(group_key_range(GROUP).end, &b"after"[..]);
    let mut rows = Vec::new();
    for row in 0..25_u8 {
        let key = Bytes::from([&first_state_key(GROUP)[..], &[row]].concat());
        let value = Bytes::from(vec![row; usize::from(row % 3) * 60_000]);
        batch.put(key.clone(), value.clone());
        rows.push((key, value));
    }
    // Add a value that is larger than a whole chunk.
    let key = Bytes::from([&first_state_key(GROUP)[..], &[200]].concat());
    batch.put(key.clone(), vec![1; 3 << 20]);
    rows.push((key, vec![1; 3 << 20].into()));
    store.commit(batch).unwrap();
    (store, rows)
}

fn group_store(store: &MemoryStore) -> GroupStore {
    GroupStore {
        store: store.handle(),
        group: GROUP,
        scratch: PathBuf::new(),
        repair: None,
    }
}

fn chunks(store: &MemoryStore) -> Vec<Bytes> {
    let mut source = group_store(store).open().unwrap();
    std::iter::from_fn(|| source.next_chunk().unwrap()).collect()
}

fn read(chunks: Vec<Bytes>) -> Result<(AppliedState, Vec<(Bytes, Bytes)>), SnapshotError> {
    let snapshot = SnapshotData::new(Box::new(Received(chunks.into_iter())))?;
    let (
        header,
        Content::Chunks {
            header: first,
            source,
        },
    ) = snapshot.into_content()
    else {
        panic!("expected an unprepared snapshot");
    };
    assert_eq!(header.group, GROUP);
    let rows = Rows::new(source, &first);
    let rows: Result<Vec<_>, StoreError> = rows.collect();
    Ok((header.applied, rows?))
}

#[test]
fn a_snapshot_is_a_point_in_time_copy_of_its_group() {
    let (store, rows) = store();
    let mut source = group_store(&store).open().unwrap();
    let mut batch = WriteBatch::new();
    batch.put(
        applied_key(GROUP),
        codec::encode_applied(&AppliedState::default()),
    );
    batch.delete(rows[3].0.clone());
    store.commit(batch).unwrap();
    let chunks: Vec<_> = std::iter::from_fn(|| source.next_chunk().unwrap()).collect();
    assert!(chunks.len() >= 4, "{} chunks", chunks.len());
    assert_eq!(read(chunks).unwrap(), (applied(), rows));
}

#[test]
fn an_empty_group_has_a_snapshot() {
    let chunks = chunks(&MemoryStore::new());
    assert_eq!(chunks.len(), 2);
    assert_eq!(read(chunks).unwrap(), (AppliedState::default(), Vec::new()));
}

#[test]
fn a_corrupt_snapshot_fails_to_decode() {
    let (store, _) = store();
    let whole = chunks(&store);
    for at in 0..whole.len() {
        let mut missing = whole.clone();
        missing.remove(at);
        assert!(read(missing).is_err(), "without chunk {at}");
        let mut doubled = whole.clone();
        doubled.insert(at, whole[at].clone());
        // A duplicate end chunk is harmless, because reading stops at the first one.
        assert_eq!(
            read(doubled).is_err(),
            at + 1 < whole.len(),
            "chunk {at} twice"
        );
        assert!(read(whole[..at].to_vec()).is_err(), "{at} chunks only");
        for byte in [0, 4, 5, whole[at].len() / 2, whole[at].len() - 1] {
            let mut flipped = whole.clone();
            let mut bytes = whole[at].to_vec();
            bytes[byte] ^= 1;
            flipped[at] = bytes.into();
            assert!(read(flipped).is_err(), "byte {byte} of chunk {at} flipped");
        }
    }
    let mut swapped = whole;
    swapped.swap(1, 2);
    assert!(read(swapped).is_err());
}

/// The chunk format must never change, because nodes running other versions depend on it.
#[test]
fn golden() {
    let store = MemoryStore::new();
    let mut batch = WriteBatch::new();
    batch.put(applied_key(GROUP), codec::encode_applied(&applied()));
    batch.put(first_state_key(GROUP), &b"value"[..]);
    store.commit(batch).unwrap();
    let hex: Vec<String> = chunks(&store)
        .iter()
        .map(|chunk| chunk.iter().map(|byte| format!("{byte:02x}")).collect())
        .collect();
    let golden = [
        "51c2ff3c01000807120a0a040804106312021200",
        "8a3fc15701010500000005000000000000070176616c7565",
        "1609774901020801112fa0770cfaebd249",
    ];
    assert_eq!(hex, golden);
}
