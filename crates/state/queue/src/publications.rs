//! Deduplication for FIFO topics.
//!
//! After a message is published, other messages with the same deduplication ID are discarded for
//! five minutes. Each published message gets a sequence number from a counter that is shared by all
//! topics on the shard. Because the log clock never goes backward, deduplication records expire in
//! the order of their sequence numbers.

use bytes::Bytes;
use squorum_proto::queue::{
    DeduplicationRow, Publication, PublicationExpiryRow, PublicationsRow, SentMessage,
};
use squorum_store::{StoreError, Txn};
use squorum_types::Timestamp;
use squorum_types::limits::DEDUPLICATION_WINDOW_MS;

use crate::garbage::keys_of;
use crate::keys::{ShardKeys, trailing_seq};
use crate::rows::{self, corrupt};

/// After a restore, publications use the shard's floor divided by this value. This keeps the
/// `SequenceNumber` that clients see at 20 digits.
const FLOOR_DIVISOR: u64 = 16;

/// Assigns a sequence number to a message that is published to a FIFO topic. If the message is a
/// duplicate, returns the sequence number and ID of the original instead.
pub(crate) fn deduplicate<T: Txn>(
    txn: &mut T,
    keys: ShardKeys,
    now: Timestamp,
    seq_floor: u64,
    publication: &Publication,
) -> Result<SentMessage, StoreError> {
    let key = keys.publication(&publication.deduplication_hash);
    if let Some(first) = rows::get::<DeduplicationRow, _>(txn, &key)?
        && first.expires_at_ms > now.0
    {
        return Ok(SentMessage {
            is_refused: false,
            seq: first.seq,
            duplicate_of: first.id,
        });
    }
    let none = PublicationsRow {
        first_seq: 1,
        next_seq: 1,
    };
    let mut range = rows::get(txn, &keys.publications())?.unwrap_or(none);
    range.next_seq = range.next_seq.max(seq_floor / FLOOR_DIVISOR);
    let (seq, id) = (range.next_seq, publication.id.clone());
    range.next_seq += 1;
    let expires_at_ms = now.plus_ms(DEDUPLICATION_WINDOW_MS).0;
    let expiry = PublicationExpiryRow {
        expires_at_ms,
        deduplication_hash: publication.deduplication_hash.clone(),
    };
    rows::put(
        txn,
        key,
        &DeduplicationRow {
            expires_at_ms,
            seq,
            id,
        },
    );
    rows::insert(txn, keys.publication_expiry(seq), &expiry);
    rows::put(txn, keys.publications(), &range);
    Ok(SentMessage {
        is_refused: false,
        seq,
        duplicate_of: Bytes::new(),
    })
}

/// Removes up to `budget` expired deduplication records.
pub(crate) fn expire<T: Txn>(
    txn: &mut T,
    keys: ShardKeys,
    now: Timestamp,
    seq_floor: u64,
    budget: usize,
) -> Result<(), StoreError> {
    let Some(before) = rows::get::<PublicationsRow, _>(txn, &keys.publications())? else {
        return Ok(());
    };
    let mut range = before;
    for _ in 0..budget {
        let seq = range.first_seq;
        if seq >= range.next_seq {
            break;
        }
        let expiry: Option<PublicationExpiryRow> = rows::get(txn, &keys.publication_expiry(seq))?;
        let Some(expiry) = expiry else {
            range.first_seq = after_gap(txn, keys, seq, seq_floor)?;
            continue;
        };
        if expiry.expires_at_ms > now.0 {
            break;
        }
        let key = keys.publication(&expiry.deduplication_hash);
        // Only delete the record if it is still the one that expired. A later message with the same
        // hash may have overwritten it.
        if rows::get::<DeduplicationRow, _>(txn, &key)?.is_some_and(|record| record.seq == seq) {
            txn.delete(key);
        }
        txn.delete(keys.publication_expiry(seq));
        range.first_seq += 1;
    }
    if range != before {
        rows::put(txn, keys.publications(), &range);
    }
    Ok(())
}

/// Returns the first sequence number after the gap that a restore left at `seq`.
fn after_gap<T: Txn>(txn: &T, keys: ShardKeys, seq: u64, floor: u64) -> Result<u64, StoreError> {
    let (start, end) = (
        keys.publication_expiry(seq),
        keys.publication_expiry(u64::MAX),
    );
    let next = keys_of(txn, &start, &end, 1)?.pop();
    let next = next
        .and_then(|key| trailing_seq(&key))
        .filter(|_| seq < floor);
    next.ok_or_else(|| corrupt("missing publication expiry row"))
}
