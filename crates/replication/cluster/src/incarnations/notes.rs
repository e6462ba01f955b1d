//! Persists what this node knows about the other members: their current incarnations, and the log
//! entries that they have acknowledged.
//!
//! The data is stored in a node-local row of the state store, next to the [cluster
//! record](crate::record).

use std::collections::BTreeMap;

use bytes::{BufMut, BytesMut};
use prost::Message;
use squorum_log::LogId;
use squorum_peer::Incarnation;
use squorum_proto::cluster as proto;
use squorum_store::{Store, StoreError, View, WriteBatch};
use squorum_types::{GroupId, NodeId};

use crate::record::{NOTES, own_row};

const FORMAT: u8 = 1;

/// The persisted state of the other members, keyed by node ID.
pub(super) type Notes = BTreeMap<NodeId, Note>;

/// The persisted state of one member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// The most recent incarnation of the member that this node has admitted.
    pub incarnation: Incarnation,
    /// The last committed entry that the member has acknowledged in each group.
    pub acknowledged: BTreeMap<GroupId, LogId>,
}

pub(super) fn read_notes<V: View>(store: &V) -> Result<Notes, StoreError> {
    let Some(value) = store.get(&own_row(NOTES))? else {
        return Ok(Notes::new());
    };
    let notes = match value.first() {
        Some(&FORMAT) => proto::MemberNotes::decode(value.slice(1..)).ok(),
        _ => None,
    };
    let notes = notes.ok_or_else(|| {
        StoreError::Corruption(
            "could not decode the stored information that is used to verify the identity \
             of other members"
                .to_owned(),
        )
    })?;
    let notes = notes.members.into_iter();
    Ok(notes.map(|note| (NodeId(note.node), note.into())).collect())
}

/// Writes `notes` to the store. The write becomes durable at the next flush.
pub(super) fn write_notes<S: Store>(store: &S, notes: &Notes) -> Result<(), StoreError> {
    let members = notes.iter().map(|(node, note)| proto::MemberNote {
        node: node.0,
        boot_count: note.incarnation.boot_count,
        nonce: note.incarnation.nonce,
        acknowledged: encode_entries(&note.acknowledged),
    });
    let notes = proto::MemberNotes {
        members: members.collect(),
    };
    let mut value = BytesMut::with_capacity(1 + notes.encoded_len());
    value.put_u8(FORMAT);
    value.put_slice(&notes.encode_to_vec());
    let mut batch = WriteBatch::new();
    batch.put(own_row(NOTES), value.freeze());
    store.commit(batch)
}

impl From<proto::MemberNote> for Note {
    fn from(note: proto::MemberNote) -> Note {
        Note {
            incarnation: Incarnation {
                boot_count: note.boot_count,
                nonce: note.nonce,
            },
            acknowledged: decode_entries(&note.acknowledged).collect(),
        }
    }
}

pub(super) fn encode_entries(entries: &BTreeMap<GroupId, LogId>) -> Vec<proto::EntryId> {
    let entries = entries.iter().map(|(group, id)| proto::EntryId {
        group: group.0,
        term: id.term,
        index: id.index,
    });
    entries.collect()
}

pub(super) fn decode_entries(
    entries: &[proto::EntryId],
) -> impl Iterator<Item = (GroupId, LogId)> + '_ {
    let entries = entries.iter();
    entries.map(|entry| (GroupId(entry.group), LogId::new(entry.term, entry.index)))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_store::memory::MemoryStore;

    use super::*;

    /// Pins the on-disk encoding. Any change to the encoding requires a new format version.
    #[test]
    fn golden() {
        let note = Note {
            incarnation: Incarnation {
                boot_count: 3,
                nonce: 5,
            },
            acknowledged: BTreeMap::from([(GroupId(1), LogId::new(2, 9))]),
        };
        let notes = Notes::from([(NodeId(7), note)]);
        let store = MemoryStore::new();
        assert_eq!(read_notes(&store).unwrap(), Notes::new());
        write_notes(&store, &notes).unwrap();
        store.flush().unwrap();
        let store = store.crash(1);
        assert_eq!(read_notes(&store).unwrap(), notes);
        let value = store.get(&[0xff, 0xff, 0xff, 0xff, 2]).unwrap().unwrap();
        let member = [
            &[0x08, 7, 0x10, 3, 0x19, 5, 0, 0, 0, 0, 0, 0, 0][..],
            &[0x22, 6, 0x08, 1, 0x10, 2, 0x18, 9],
        ]
        .concat();
        let expected = [&[1, 0x0a, member.len() as u8][..], &member].concat();
        assert_eq!(value, expected);
    }
}
