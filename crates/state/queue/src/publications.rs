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

use crate::keys::ShardKeys;
use crate::rows::{self, corrupt};

/// Assigns a sequence number to a message that is published to a FIFO topic. If the message is a
/// duplicate, returns the sequence number and ID of the original instead.
pub(crate) fn deduplicate<T: Txn>(
    txn: &mut T,
    keys: ShardKeys,
    now: Timestamp,
    publication: &Publication,
) -> Result<SentMessage, StoreError> {
    let key = keys.publication(&publication.deduplication_hash);
    if let Some(first) = rows::get::<DeduplicationRow, _>(txn, &key)?
        && first.expires_at_ms > now.0
    {
        return Ok(SentMessage {
            seq: first.seq,
            duplicate_of: first.id,
        });
    }
    let none = PublicationsRow {
        first_seq: 1,
        next_seq: 1,
    };
    let mut range = rows::get(txn, &keys.publications())?.unwrap_or(none);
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
        seq,
        duplicate_of: Bytes::new(),
    })
}

/// Removes up to `budget` expired deduplication records.
pub(crate) fn expire<T: Txn>(
    txn: &mut T,
    keys: ShardKeys,
    now: Timestamp,
    budget: usize,
) -> Result<(), StoreError> {
    let Some(before) = rows::get::<PublicationsRow, _>(txn, &keys.publications())? else {
        return Ok(());
    };
    let mut range = before;
    for seq in (before.first_seq..before.next_seq).take(budget) {
        let expiry: Option<PublicationExpiryRow> = rows::get(txn, &keys.publication_expiry(seq))?;
        let expiry = expiry.ok_or_else(|| corrupt("missing publication expiry row"))?;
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
